/** `docker create`: stores a job that does not run yet. */
import { clusterImages, imagesNamed } from '#client/images/cluster-images';
import { hasCode } from '#lib';
import { ControlService, LocalService, MountKind, Placement, TaskSpec } from '#proto';
import type { ServiceSpec } from '#proto';
import { checkedServiceSpec } from '#spec/validation';
import {
  badRequest,
  conflict,
  notFound,
  replacing,
  unlessRefused,
  unsupported,
} from '../http/errors.ts';
import { json } from '../http/reply.ts';
import type { Reply } from '../http/reply.ts';
import type { DockerRequest } from '../http/route.ts';
import { afterRemovals } from '../objects/after-removals.ts';
import { createMountedVolumes } from '../objects/volumes.ts';
import { warningsOf } from '../specs/from-docker.ts';
import { createSchema } from './create-schema.ts';
import { ifFound } from './find.ts';
import { containerIdOf } from './ids.ts';
import { asService, jobSpec } from './job-spec.ts';

/** Whether it uses something of its host, which for Docker's clients is the one that they are connected to. */
async function needsThisNode({ connection }: DockerRequest, spec: ServiceSpec): Promise<boolean> {
  const { containers: [main] = [], networks = [] } = spec.task ?? {};
  const { mounts = [], devices = [] } = main ?? {};
  if (spec.endpoint !== undefined || devices.length > 0) return true;
  if (networks.some(({ network }) => network === 'host')) return true;
  for (const { kind, source: ref } of mounts) {
    if (kind === MountKind.BIND) return true;
    if (kind !== MountKind.VOLUME || ref === '') continue;
    const found = await ifFound(connection.call(ControlService.getVolume, { ref }));
    if (found?.volume?.spec?.name !== ref) return true;
  }
  return false;
}

async function placed(request: DockerRequest, spec: ServiceSpec): Promise<ServiceSpec> {
  const [os = '', architecture = '', variant] = request.query.text('platform').split('/');
  if (variant !== undefined) throw badRequest('invalid platform: use OS/ARCHITECTURE');
  const platforms = os === '' ? [] : [{ os, architecture }];
  const constraints: string[] = [];
  if (await needsThisNode(request, spec)) {
    const info = await unlessRefused(request.connection.call(LocalService.info));
    if (info === undefined)
      throw unsupported(
        "a host's ports and volumes through this socket",
        "use 'docker service create'",
      );
    constraints.push(`node.id==${info.nodeId}`);
  }
  if (platforms.length + constraints.length === 0) return spec;
  const placement = Placement.create({ platforms, constraints });
  return { ...spec, task: TaskSpec.create({ ...spec.task, placement }) };
}

/**
 * Whether nodes use the image that they have under this name, without asking its registry. 404 if no node can get it: the
 * client then pulls it, with its own credentials.
 */
async function isPulled(request: DockerRequest, image: string): Promise<boolean> {
  const [known] = imagesNamed(
    (await unlessRefused(clusterImages(request.connection))) ?? [],
    image,
  );
  if (known !== undefined) return known.loadedAtMs === 0;
  if (image.includes('@')) return false;
  try {
    await unlessRefused(request.connection.call(ControlService.resolveImage, { image }));
    return false;
  } catch (error) {
    if (request.signal.aborted || hasCode(error, 'INVALID_ARGUMENT')) throw error;
    throw notFound(`No such image: ${image}`);
  }
}

export async function createContainer(request: DockerRequest): Promise<Reply> {
  const given = await request.json(createSchema);
  const name = request.query.text('name').replace(/^\//, '');
  const common = asService(given);
  const wanted = jobSpec(name, given, common);
  const check = (): unknown => checkedServiceSpec({ ...wanted, name: name || 'unnamed' });
  check();
  const isImageUnresolved = await isPulled(request, given.Image ?? '');
  await createMountedVolumes(request, common.TaskTemplate?.ContainerSpec?.Mounts ?? [], check);
  const spec = await placed(request, wanted);
  const created = afterRemovals(
    request,
    ({ spec: other }) => other?.name.toLowerCase() === name.toLowerCase(),
    () => request.connection.call(ControlService.createService, { spec, isImageUnresolved }),
  );
  // With 404, the client would pull the image.
  const found = replacing(created, 'NOT_FOUND', ({ message }) => badRequest(message));
  const { service, warnings } = await replacing(found, 'ALREADY_EXISTS', () =>
    conflict(
      `Conflict. The container name "/${name}" is already in use by container or service ${name}: remove that, or choose another name`,
    ),
  );
  return json(
    { Id: containerIdOf(service?.id ?? ''), Warnings: [...warningsOf(common), ...warnings] },
    201,
  );
}
