/** `docker create`: stores a job that does not run yet. */
import { clusterImages, findImage, imagesNamed } from '#client/images/cluster-images';
import type { FoundImage } from '#client/images/cluster-images';
import { listNodes } from '#client/lists';
import { hasCode } from '#lib';
import { ControlService, LocalService, MountKind, Placement, TaskSpec } from '#proto';
import { Availability } from '#proto';
import type { Node, ServiceSpec } from '#proto';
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
import { settingsOfImage } from './image-settings.ts';
import { asService, jobSpec } from './job-spec.ts';
import { withWritten } from './written.ts';

/** Whether it uses something of its host, which for Docker's clients is the one that they are connected to. */
function needsThisNode({ task, endpoint }: ServiceSpec): boolean {
  const { containers: [main] = [], networks = [] } = task ?? {};
  const { mounts = [], devices = [] } = main ?? {};
  return (
    endpoint !== undefined ||
    devices.length > 0 ||
    networks.some(({ network }) => network === 'host') ||
    mounts.some(({ kind }) => kind === MountKind.BIND)
  );
}

async function localVolumesOf({ connection }: DockerRequest, { task }: ServiceSpec) {
  const names: string[] = [];
  for (const { kind, source: ref } of task?.containers[0]?.mounts ?? []) {
    if (kind !== MountKind.VOLUME || ref === '') continue;
    const found = await ifFound(connection.call(ControlService.getVolume, { ref }));
    if (found?.volume?.spec?.name !== ref) names.push(ref);
  }
  return names;
}

const hostOf = ({ description, id }: Node): string => description?.hostname || id;

/** `docker volume ls` lists the volumes of all nodes, so a name must not lead to a new, empty one on this node. */
function nodeWith(
  volumes: readonly string[],
  nodes: readonly Node[],
  ownId: string,
  isBound: boolean,
): string {
  const has = (node: Node, name: string): boolean =>
    node.description?.volumes.includes(name) === true;
  const existing = volumes.filter((name) => nodes.some((node) => has(node, name)));
  const fitting = nodes.filter((node) => existing.every((name) => has(node, name)));
  if (existing.length === 0 || fitting.some(({ id }) => id === ownId)) return ownId;
  const [only, other] = fitting;
  if (only !== undefined && other === undefined && !isBound) return only.id;
  const places = existing.map(
    (name) =>
      `volume ${name} is on ${nodes
        .filter((node) => has(node, name))
        .slice(0, 5)
        .map(hostOf)
        .join(', ')}`,
  );
  const reason = isBound
    ? "the container's ports, bind mounts or devices are on this node"
    : 'no single node follows from that';
  throw conflict(
    `${places.join('; ')}, and ${reason}: use 'tsctl run --constraint node.hostname==NODE', or 'tsctl volume convert'`,
  );
}

/** Undefined if any node will do. */
async function nodeIdFor(request: DockerRequest, spec: ServiceSpec): Promise<string | undefined> {
  const { connection } = request;
  const [isBound, volumes] = [needsThisNode(spec), await localVolumesOf(request, spec)];
  if (!isBound && volumes.length === 0) return undefined;
  const info = await unlessRefused(connection.call(LocalService.info));
  if (info === undefined)
    throw unsupported(
      "a host's ports and volumes through this socket",
      "use 'docker service create'",
    );
  const nodes = (await unlessRefused(listNodes(connection))) ?? [];
  const nodeId = nodeWith(volumes, nodes, info.nodeId, isBound);
  const node = nodes.find(({ id }) => id === nodeId);
  if (node?.spec !== undefined && node.spec.availability !== Availability.ACTIVE)
    throw conflict(
      `the container needs the ports, mounts or devices of node ${hostOf(node)}, which takes no tasks: run 'docker node update --availability active ${hostOf(node)}' first`,
    );
  return nodeId;
}

async function placed(request: DockerRequest, spec: ServiceSpec): Promise<ServiceSpec> {
  const [os = '', architecture = '', variant] = request.query.text('platform').split('/');
  if (variant !== undefined) throw badRequest('invalid platform: use OS/ARCHITECTURE');
  const platforms = os === '' ? [] : [{ os, architecture }];
  const nodeId = await nodeIdFor(request, spec);
  const constraints = nodeId === undefined ? [] : [`node.id==${nodeId}`];
  if (platforms.length + constraints.length === 0) return spec;
  const placement = Placement.create({ platforms, constraints });
  return { ...spec, task: TaskSpec.create({ ...spec.task, placement }) };
}

/** The image that nodes have under this name or ID, and a name for it in a spec. */
async function knownImage({ connection }: DockerRequest, ref: string) {
  const all = (await unlessRefused(clusterImages(connection))) ?? [];
  const [named] = imagesNamed(all, ref);
  const id = `sha256:${ref.replace(/^sha256:/, '')}`;
  const isId = id.length > 10 && all.some(({ digest }) => digest.startsWith(id));
  if (named !== undefined || !isId) return { known: named, Image: ref };
  const known = findImage(all, ref);
  return { known, Image: `${known.name.replace(/@.*/, '')}@${known.digest}` };
}

/**
 * Whether nodes use the image that they have under this name, without asking its registry. 404 if no node can get it: the
 * client then pulls it, with its own credentials.
 */
async function isPulled(
  request: DockerRequest,
  image: string,
  known: FoundImage | undefined,
): Promise<boolean> {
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
  const { known, Image } = await knownImage(request, given.Image ?? '');
  const common = asService({ ...given, Image });
  const wanted = jobSpec(name, given, common);
  const check = (): unknown => checkedServiceSpec({ ...wanted, name: name || 'unnamed' });
  check();
  const isImageUnresolved = await isPulled(request, Image, known);
  const image = known === undefined ? {} : await settingsOfImage(request, known);
  await createMountedVolumes(request, common.TaskTemplate?.ContainerSpec?.Mounts ?? [], check);
  const spec = await placed(request, withWritten(wanted, { given, image }));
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
