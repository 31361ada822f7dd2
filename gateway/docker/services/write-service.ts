/** Creates, updates and rolls back services. */
import { ClusterError, hasCode } from '#lib';
import { CanaryState, ControlService, ServiceSpec, UpdateState, mainContainer } from '#proto';
import type { ContainerSpec, RegistryAuth, Service } from '#proto';
import { autoscaledNote } from '#spec/service/syntax/autoscale';
import { checkedServiceSpec, isNodeNetwork } from '#spec/validation';
import { badRequest, conflict, notFound, replacing } from '../http/errors.ts';
import { json } from '../http/reply.ts';
import type { Reply } from '../http/reply.ts';
import type { DockerRequest } from '../http/route.ts';
import { afterRemovals } from '../objects/after-removals.ts';
import { registryAuthOf } from '../objects/distribution.ts';
import { createMountedVolumes } from '../objects/volumes.ts';
import { specFromDocker, warningsOf, withTaskNetworks } from '../specs/from-docker.ts';
import { isSame } from '../specs/is-same.ts';
import { mergedSpec, withNewerFields } from '../specs/merge.ts';
import { familiarImage, networkIdOf, networkOfId } from '../specs/names.ts';
import { withNotes, withUpdatedNotes } from '../specs/notes.ts';
import { serviceSpecSchema } from '../specs/schema.ts';
import type { DockerMount, DockerSpec } from '../specs/schema.ts';
import { socketWarnings, withSocketsAsRead } from '../specs/task-socket.ts';
import { findService } from './find-service.ts';
import { specOfService } from './service-json.ts';

const imageOf = ({ TaskTemplate }: DockerSpec): string => TaskTemplate?.ContainerSpec?.Image ?? '';

/** The spec in the body, with the ids of its networks. `known`: ids that need no look. */
async function writtenSpec(request: DockerRequest, known: readonly string[]): Promise<DockerSpec> {
  const spec = withTaskNetworks(await request.json(serviceSpecSchema));
  const { TaskTemplate: task = {} } = spec;
  const Networks = [];
  for (const one of task.Networks ?? []) {
    const ref = networkOfId(one.Target ?? '');
    if (isNodeNetwork(ref) || known.includes(ref)) {
      Networks.push({ ...one, Target: networkIdOf(ref) });
      continue;
    }
    const found = request.connection.call(ControlService.getNetwork, { ref });
    const missing = (): Error => notFound(`network ${ref} not found`);
    Networks.push({ ...one, Target: (await replacing(found, 'NOT_FOUND', missing)).network?.id });
  }
  return { ...spec, TaskTemplate: { ...task, Networks } };
}

function withAuth(spec: ServiceSpec, registryAuth: RegistryAuth | undefined): ServiceSpec {
  const { task } = spec;
  if (registryAuth === undefined || task === undefined) return spec;
  const main = mainContainer(spec.name, task);
  const next = (one: ContainerSpec): ContainerSpec =>
    one === main ? { ...one, registryAuth } : one;
  const [containers, initContainers] = [task.containers.map(next), task.initContainers.map(next)];
  return { ...spec, task: { ...task, containers, initContainers } };
}

/**
 * Docker's clients look up digests themselves, so an image without one is resolved by each node. A loaded image is the
 * exception: nodes need its digest to get it from each other. Undefined if the caller may not ask.
 */
async function isLoaded(
  { connection }: DockerRequest,
  image: string,
): Promise<boolean | undefined> {
  if (image.includes('@')) return false;
  try {
    await connection.call(ControlService.resolveImage, { image, isLoadedOnly: true });
    return true;
  } catch (error) {
    if (hasCode(error, 'NOT_FOUND')) return false;
    if (hasCode(error, 'PERMISSION_DENIED') || hasCode(error, 'UNIMPLEMENTED')) return undefined;
    throw error;
  }
}

const mountsOf = ({ TaskTemplate }: DockerSpec) => TaskTemplate?.ContainerSpec?.Mounts ?? [];

/** For the mounts that the client has added or changed. An invalid spec leaves no volume behind. */
function createVolumes(
  request: DockerRequest,
  spec: ServiceSpec,
  written: DockerSpec,
  read: DockerSpec = {},
): Promise<void> {
  const keyOf = ({ Source, VolumeOptions }: DockerMount): string =>
    JSON.stringify([
      Source,
      Object.entries(VolumeOptions?.DriverConfig?.Options ?? {}).toSorted(([a], [b]) =>
        a < b ? -1 : 1,
      ),
    ]);
  const known = new Set(mountsOf(read).map(keyOf));
  const added = mountsOf(written).filter((one) => !known.has(keyOf(one)));
  return createMountedVolumes(request, added, () =>
    checkedServiceSpec({ ...spec, name: spec.name || 'unnamed' }),
  );
}

export async function createService(request: DockerRequest): Promise<Reply> {
  const written = await writtenSpec(request, []);
  const spec = withAuth(withNotes(specFromDocker(written), written), registryAuthOf(request));
  const isImageUnresolved = (await isLoaded(request, imageOf(written))) === false;
  await createVolumes(request, spec, written);
  const ports = (spec.endpoint?.ports ?? []).map(({ publishedPort }) => publishedPort);
  const created = afterRemovals(
    request,
    ({ spec: other, endpoint }) =>
      other?.name.toLowerCase() === spec.name.toLowerCase() ||
      [...(other?.endpoint?.ports ?? []), ...(endpoint?.ports ?? [])].some(
        ({ publishedPort }) => publishedPort > 0 && ports.includes(publishedPort),
      ),
    () => request.connection.call(ControlService.createService, { spec, isImageUnresolved }),
  );
  const { service, warnings } = await replacing(created, 'ALREADY_EXISTS', ({ message }) =>
    conflict(`name conflicts with an existing object: ${message}`),
  );
  return json({ ID: service?.id, Warnings: [...warningsOf(written), ...warnings] }, 201);
}

/** Go's client respells the image with every update. */
function withImageAsRead(read: DockerSpec, written: DockerSpec): DockerSpec {
  if (familiarImage(imageOf(read)) !== familiarImage(imageOf(written))) return written;
  const { TaskTemplate: task } = written;
  const ContainerSpec = { ...task?.ContainerSpec, Image: imageOf(read) };
  return { ...written, TaskTemplate: { ...task, ContainerSpec } };
}

/**
 * The autoscaler keeps deciding the replicas. A client may send back the count that it has read, or the one that it has
 * always deployed, but no other.
 */
function withAutoscaledMode(stored: ServiceSpec, read: DockerSpec, written: DockerSpec) {
  const { autoscale, mode } = stored;
  const { Replicated, ...otherModes } = written.Mode ?? {};
  if (autoscale === undefined || mode?.kind !== 'replicated' || Object.keys(otherModes).length > 0)
    return { written, warnings: [] };
  const count = Replicated?.Replicas;
  const note = autoscaledNote(stored.name, autoscale);
  const isAsRead = count === undefined || count === read.Mode?.Replicated?.Replicas;
  if (!isAsRead && count !== mode.replicated.replicas) throw badRequest(note);
  return { written: { ...written, Mode: read.Mode }, warnings: isAsRead ? [] : [note] };
}

async function imageWish(request: DockerRequest, image: string, isChanged: boolean) {
  const loaded = await isLoaded(request, image);
  return { isImageUnresolved: loaded === false, isImageUpdated: isChanged || loaded === true };
}

/** In Docker, an update that changes nothing continues a paused one. A canary waits for its promotion. */
async function resume({ connection }: DockerRequest, { id, updateStatus }: Service): Promise<void> {
  if (updateStatus?.state === UpdateState.PAUSED && updateStatus.canary !== CanaryState.WAITING)
    await connection.call(ControlService.resumeUpdate, { ref: id });
}

async function applySpec(request: DockerRequest, service: Service): Promise<readonly string[]> {
  const { spec: stored = ServiceSpec.create() } = service;
  const read = specOfService(service);
  const given = await writtenSpec(request, stored.task?.networks.map((one) => one.network) ?? []);
  const whole = withNewerFields(request.version, read, { ...given, Name: given.Name || read.Name });
  const { written, warnings } = withAutoscaledMode(
    stored,
    read,
    withSocketsAsRead(stored, withImageAsRead(read, whole)),
  );
  const merged = mergedSpec(stored, read, written);
  const spec = withAuth(withUpdatedNotes(merged, read, written), registryAuthOf(request));
  const isImageChanged = imageOf(read) !== imageOf(written);
  // Changed tasks get the image that was loaded last, as in Docker.
  const isTaskChanged =
    isImageChanged ||
    !isSame({ ...merged.task, placement: undefined }, { ...stored.task, placement: undefined });
  const wish = isTaskChanged ? await imageWish(request, imageOf(written), isImageChanged) : {};
  await createVolumes(request, spec, written, read);
  const update = { ref: service.id, version: service.meta?.version ?? 0, spec, ...wish };
  const answer = await request.connection.call(ControlService.updateService, update);
  if (isSame(merged, stored) && !isImageChanged) await resume(request, answer.service ?? service);
  const known = isTaskChanged ? [] : warningsOf(read);
  const news = warningsOf(written).filter((one) => !known.includes(one));
  return [...warnings, ...news, ...socketWarnings(stored, merged), ...answer.warnings];
}

export async function updateService(request: DockerRequest): Promise<Reply> {
  const { query, connection } = request;
  const version = query.objectVersion('service');
  const [rollback, authFrom] = [query.text('rollback'), query.text('registryAuthFrom')];
  if (!['', 'none', 'previous'].includes(rollback))
    throw badRequest(`unrecognized rollback option ${rollback}: use previous`);
  if (!['', 'spec', 'previous-spec'].includes(authFrom))
    throw badRequest('unsupported registryAuthFrom value: use spec or previous-spec');
  if (authFrom === 'previous-spec' && rollback !== 'previous')
    throw badRequest(
      'registryAuthFrom=previous-spec needs rollback=previous: or send X-Registry-Auth',
    );
  const service = await findService(request, request.ref);
  if (version !== service.meta?.version)
    throw new ClusterError('STALE_VERSION', 'update out of sequence');
  if (rollback !== 'previous') return json({ Warnings: await applySpec(request, service) });
  const undo = { ref: service.id, version, rollback: true };
  return json({ Warnings: (await connection.call(ControlService.updateService, undo)).warnings });
}
