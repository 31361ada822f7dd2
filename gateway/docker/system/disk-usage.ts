/** `docker system df`, for the whole cluster. */
import { clusterImages } from '#client/images/cluster-images';
import { imageIdOf, summaryJson } from '../containers/container-json.ts';
import type { Container } from '../containers/container.ts';
import { listContainers } from '../containers/find.ts';
import { badRequest } from '../http/errors.ts';
import { json } from '../http/reply.ts';
import type { DockerRequest, Routes } from '../http/route.ts';
import { listedImageJson } from '../images/images.ts';
import { networksById } from '../objects/network-json.ts';
import { allVolumes, usedBytesOf } from '../objects/volumes.ts';
import { familiarImage } from '../specs/names.ts';

const types = ['container', 'image', 'volume', 'build-cache'];

/** Docker's value for a size that is not known. */
const unknownSize = -1;

async function imagesJson(request: DockerRequest, containers: readonly Container[]) {
  const users = Map.groupBy(containers, (one) => imageIdOf(one) || familiarImage(one.main.image));
  return (await clusterImages(request.connection)).map((image) => {
    const refs = [image.digest, ...image.names.keys().map(familiarImage)];
    const Containers = refs.reduce((sum, ref) => sum + (users.get(ref)?.length ?? 0), 0);
    return { ...listedImageJson(request, image), Containers, SharedSize: 0 };
  });
}

async function volumesJson(request: DockerRequest, containers: readonly Container[]) {
  const mounts = Map.groupBy(
    containers.flatMap(({ main }) => main.mounts),
    ({ source }) => source,
  );
  const { volumes, used } = await allVolumes(request);
  const usedBytes = await usedBytesOf(request);
  return volumes.map((one) => {
    // A service without tasks keeps its volume in use too.
    const RefCount = mounts.get(one.Name)?.length ?? Number(used.has(one.Name));
    return { ...one, UsageData: { RefCount, Size: usedBytes.get(one.Name) ?? unknownSize } };
  });
}

async function containersJson({ connection, clock }: DockerRequest, all: readonly Container[]) {
  const networks = await networksById(connection);
  return all.map((one) => summaryJson(one, networks, clock.now()));
}

export const diskUsageRoutes: Routes = {
  async 'GET /system/df'(request) {
    const given = request.version < 42 ? [] : request.query.list('type');
    for (const type of given)
      if (!types.includes(type)) throw badRequest(`unknown object type: ${type}`);
    const wants = (type: string): boolean => given.length === 0 || given.includes(type);
    const all = await listContainers(request);
    const [Images, Containers, Volumes] = await Promise.all([
      wants('image') ? imagesJson(request, all) : null,
      wants('container') ? containersJson(request, all) : null,
      wants('volume') ? volumesJson(request, all) : null,
    ]);
    const LayersSize = (Images ?? []).reduce((sum, { Size }) => sum + Size, 0);
    const BuildCache = wants('build-cache') ? [] : null;
    return json({ LayersSize, Images, Containers, Volumes, BuildCache });
  },
};
