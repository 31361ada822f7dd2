/** `docker images`, `image inspect`, `history`, `rmi` and `image prune`, for the images of all nodes. */
import { clusterImages, findImage, imagesNamed } from '#client/images/cluster-images';
import type { ClusterImage, FoundImage } from '#client/images/cluster-images';
import { imageHistory, inspectImage, repositoryNames } from '#client/images/read-image';
import { ClusterError } from '#lib';
import { ControlService, isImageMissing } from '#proto';
import { conflict, unsupported } from '../http/errors.ts';
import { json } from '../http/reply.ts';
import type { DockerRequest, Routes } from '../http/route.ts';
import { untilMsOf } from '../objects/prune-filters.ts';

export const imageOf = async (request: DockerRequest, ref = request.ref): Promise<FoundImage> =>
  findImage(await clusterImages(request.connection), ref);

/** `*` and `?` match within one part of a path, as in Go. */
function matchesGlob(pattern: string, text: string): boolean {
  let ends = new Set([0]);
  for (const letter of pattern) {
    const next = new Set<number>();
    for (let at = 0; at <= text.length; at++) {
      const isPlain = at > 0 && text[at - 1] !== '/';
      const isReached =
        letter === '*'
          ? ends.has(at) || (isPlain && next.has(at - 1))
          : ends.has(at - 1) && (letter === '?' ? isPlain : letter === text[at - 1]);
      if (isReached) next.add(at);
    }
    if (next.size === 0) return false;
    ends = next;
  }
  return ends.has(text.length);
}

function selected({ query, clock }: DockerRequest, all: readonly ClusterImage[]) {
  const filters = query.filters(['reference', 'dangling', 'before', 'since', 'until']);
  const patterns = [...filters.values('reference'), ...query.list('filter').filter(Boolean)];
  const timesOf = (name: 'before' | 'since'): readonly number[] =>
    filters.values(name).map((ref) => findImage(all, ref).createdAtMs);
  const beforeMs = Math.min(untilMsOf(filters, clock.now()), ...timesOf('before'));
  const sinceMs = Math.max(-1, ...timesOf('since'));
  const isDangling = filters.flag('dangling');
  const isWanted = (name: string): boolean =>
    patterns.length === 0 ||
    patterns.some(
      (one) => matchesGlob(one, name) || matchesGlob(one, name.replace(/@.*|:[^/]*$/, '')),
    );
  return all
    .filter(({ createdAtMs }) => createdAtMs < beforeMs && createdAtMs > sinceMs)
    .filter((image) => isDangling !== repositoryNames(image).RepoTags.length > 0)
    .map((image) => ({
      ...image,
      names: new Map([...image.names].filter(([one]) => isWanted(one))),
    }))
    .filter(({ names }) => names.size > 0);
}

async function removeImage(request: DockerRequest): Promise<readonly object[]> {
  const { connection, ref } = request;
  const force = request.query.flag('force');
  const all = await clusterImages(connection);
  const named = imagesNamed(all, ref);
  const image = findImage(all, ref);
  const targets =
    named.length > 0
      ? named
      : [...image.names].map(([name, nodeIds]) => ({ ...image, name, nodeIds }));
  if (named.length === 0 && repositoryNames(image).RepoTags.length > 1 && !force)
    throw conflict(
      `conflict: unable to delete ${ref} (must be forced) - image is referenced in multiple repositories`,
    );
  for (const { name, nodeIds: nodeRefs } of targets) {
    const removal = { image: name, nodeRefs, force };
    const { results } = await connection.call(ControlService.removeImage, removal);
    // Removing the last tag of an image also removes its other names.
    const failed = results.find((one) => one.error !== '' && !isImageMissing(one));
    if (failed !== undefined)
      throw conflict(
        `conflict: unable to remove ${name} on ${failed.nodeHostname}: ${failed.error}`,
      );
  }
  const left = new Set((await clusterImages(connection)).map(({ digest }) => digest));
  const deleted = new Set(targets.map(({ digest }) => digest)).difference(left);
  return [
    ...[...new Set(targets.map(({ name }) => name))].map((Untagged) => ({ Untagged })),
    ...[...deleted].map((Deleted) => ({ Deleted })),
  ];
}

export const listedImageJson = (request: DockerRequest, image: ClusterImage) => ({
  Id: image.digest,
  ParentId: '',
  ...repositoryNames(image),
  Created: Math.floor(image.createdAtMs / 1000),
  Size: image.sizeBytes,
  VirtualSize: request.version < 44 ? image.sizeBytes : undefined,
  SharedSize: -1,
  Containers: -1,
  Labels: null,
});

export const imageRoutes: Routes = {
  async 'GET /images/json'(request) {
    const images = selected(request, await clusterImages(request.connection));
    return json(images.map((image) => listedImageJson(request, image)));
  },

  async 'GET /images/{ref...}/json'(request) {
    const image = await inspectImage(request.connection, await imageOf(request));
    return json({ ...image, VirtualSize: request.version < 44 ? image.Size : undefined });
  },

  async 'GET /images/{ref...}/history'(request) {
    return json(await imageHistory(request.connection, await imageOf(request)));
  },

  async 'DELETE /images/{ref...}'(request) {
    if (request.query.text('platforms') !== '')
      throw unsupported('removing one platform', "use 'tsctl image rm --node'");
    return json(await removeImage(request));
  },

  async 'POST /images/prune'({ connection, query, clock }) {
    const filters = query.filters(['dangling', 'until']);
    const { nodes } = await connection.call(ControlService.pruneImages, {
      isAll: filters.flag('dangling') === false,
      untilMs: filters.has('until') ? Math.max(1, Math.floor(untilMsOf(filters, clock.now()))) : 0,
    });
    const failed = nodes.find(({ error }) => error !== '');
    if (failed !== undefined)
      throw new ClusterError('UNAVAILABLE', `${failed.nodeHostname}: ${failed.error}`);
    const digests = new Set(nodes.flatMap(({ images }) => images.map(({ digest }) => digest)));
    return json({
      ImagesDeleted: [...digests].map((Deleted) => ({ Deleted })),
      SpaceReclaimed: nodes.reduce((sum, { freedBytes }) => sum + freedBytes, 0),
    });
  },
};
