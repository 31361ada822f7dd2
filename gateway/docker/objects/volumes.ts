/** The routes of volumes: those of the cluster, and the local ones that nodes create for the mounts of tasks. */
import * as v from 'valibot';
import { listNodes, listServices, listTasks, listVolumes } from '#client/lists';
import { UsageError, hasCode, newId } from '#lib';
import { ControlService, MountKind, VolumeSpec } from '#proto';
import type { Service, TaskSpec, Volume } from '#proto';
import { fillValidTemplates } from '#spec/template/task-templates';
import { fieldsOfStorage, storageFields, storageInFile, withoutResets } from '#spec/volume-storage';
import { usageOf } from '#spec/volume-text';
import { badRequest, conflict, notFound, replacing, unsupported } from '../http/errors.ts';
import { empty, json } from '../http/reply.ts';
import type { DockerRequest, Routes } from '../http/route.ts';
import { struct } from '../http/schema.ts';
import { timeText } from '../http/times.ts';
import { refuse } from '../specs/refuse.ts';
import { isSame } from '../specs/is-same.ts';
import { shownSpec } from '../specs/notes.ts';
import { textMap } from '../specs/schema.ts';
import type { DockerMount } from '../specs/schema.ts';
import { afterRemovals } from './after-removals.ts';
import {
  anonymousVolumeOwners,
  isAnonymousName,
  removeAnonymousVolumes,
} from './anonymous-volumes.ts';
import { isPruned } from './prune-filters.ts';

type Labels = Readonly<Record<string, string>>;

/** Marks a volume that was created without a name. */
const anonymousLabel = 'com.docker.volume.anonymous';

const schema = struct({
  Name: v.string(),
  Driver: v.string(),
  DriverOpts: textMap,
  Labels: textMap,
  ClusterVolumeSpec: v.unknown(),
});

/** The data is not on the client's node in general, so there is no mount point. */
const volumeJson = (Name: string, Labels: Labels, volume?: Volume) => ({
  Name,
  Driver: 'local',
  Mountpoint: '',
  CreatedAt: volume && timeText(volume.meta?.createdAtMs ?? 0),
  Labels: isAnonymousName(Name) ? { ...Labels, [anonymousLabel]: '' } : Labels,
  Options: { ...volume?.spec?.options, ...fieldsOfStorage(volume?.spec?.storage) },
  Scope: volume === undefined ? 'local' : 'global',
});

const clusterVolumeJson = (volume: Volume) =>
  volumeJson(volume.spec?.name ?? '', volume.spec?.labels ?? {}, volume);

const volumesOf = (task: TaskSpec | undefined): readonly string[] =>
  [...(task?.containers ?? []), ...(task?.initContainers ?? [])]
    .flatMap(({ mounts }) => mounts)
    .filter(({ kind }) => kind === MountKind.VOLUME || kind === MountKind.CLUSTER)
    .map(({ source }) => source);

/** The name of a service for each volume that it mounts. Its tasks, also ended ones, tell what its templates mean. */
async function volumeUsers(
  request: DockerRequest,
  services: readonly Service[],
): Promise<ReadonlyMap<string, string>> {
  const { connection } = request;
  const kept = services.filter(({ isRemoving }) => !isRemoving);
  const users = new Map(
    kept.flatMap(({ spec }) => volumesOf(spec?.task).map((name) => [name, spec?.name ?? ''])),
  );
  if (kept.some(({ spec }) => spec?.task?.standalone))
    for (const [name, owner] of await anonymousVolumeOwners(request)) users.set(name, owner);
  if (!users.keys().some((name) => name.includes('{{'))) return users;
  const ids = new Set(kept.map(({ id }) => id));
  const nodes = new Map((await listNodes(connection)).map((one) => [one.id, one.description]));
  for (const task of await listTasks(connection, { includeHistory: true })) {
    const { id: taskId, spec, labels: serviceLabels, serviceId, serviceName, slot, nodeId } = task;
    if (spec === undefined || !ids.has(serviceId)) continue;
    const { hostname = '', platform } = nodes.get(nodeId) ?? {};
    const facts = {
      taskId,
      serviceId,
      serviceName,
      serviceLabels,
      slot,
      nodeId,
      hostname,
      platform,
    };
    for (const name of volumesOf(fillValidTemplates(spec, facts))) users.set(name, serviceName);
  }
  return users;
}

/** Only by its name, as in Docker. */
async function clusterVolume(
  { connection }: DockerRequest,
  name: string,
): Promise<Volume | undefined> {
  try {
    const { volume } = await connection.call(ControlService.getVolume, { ref: name });
    return volume?.spec?.name === name && !volume.isRemoving ? volume : undefined;
  } catch (error) {
    if (hasCode(error, 'NOT_FOUND')) return undefined;
    throw error;
  }
}

/** The host names of the nodes that have each local volume. */
async function localVolumes({ connection }: DockerRequest): Promise<ReadonlyMap<string, string[]>> {
  const hosts = new Map<string, string[]>();
  for (const { description } of await listNodes(connection))
    for (const name of description?.volumes ?? [])
      hosts.set(name, [...(hosts.get(name) ?? []), description?.hostname ?? '']);
  return hosts;
}

/** A local volume has the labels that the mounts of services give it. */
function mountLabels(services: readonly Service[]): ReadonlyMap<string, Labels> {
  const mounts = services.flatMap(({ spec }) =>
    spec === undefined ? [] : (shownSpec(spec, []).TaskTemplate?.ContainerSpec?.Mounts ?? []),
  );
  return new Map(
    mounts.flatMap(({ Source = '', VolumeOptions }) =>
      VolumeOptions?.Labels === undefined ? [] : [[Source, VolumeOptions.Labels] as const],
    ),
  );
}

/** Docker's local driver has the option `size` too. */
function settingsOf(given: Labels): Pick<VolumeSpec, 'options' | 'storage'> {
  const others = Object.entries(given).filter(([key]) => !storageFields.includes(key));
  try {
    const storage = storageInFile(
      (field) => given[field],
      (field) => `--opt ${field}`,
    );
    return { options: Object.fromEntries(others), storage: withoutResets(storage) };
  } catch (error) {
    throw error instanceof UsageError ? badRequest(error.message) : error;
  }
}

/** Whether the volume has these settings, or has grown since. */
function hasStorage({ spec }: Volume, { storage }: VolumeSpec): boolean {
  const { size: _, ...wanted } = fieldsOfStorage(storage);
  const present: Labels = { filesystem: 'btrfs', copies: '1', ...fieldsOfStorage(spec?.storage) };
  return (
    (spec?.storage?.sizeBytes ?? 0) >= (storage?.sizeBytes ?? 0) &&
    Object.entries(wanted).every(([field, text]) => present[field] === text)
  );
}

/** The bytes in use of the volumes with a size that are mounted, by name. */
export async function usedBytesOf({
  connection,
}: DockerRequest): Promise<ReadonlyMap<string, number | undefined>> {
  const [volumes, nodes] = await Promise.all([listVolumes(connection), listNodes(connection)]);
  const byId = new Map(nodes.map((node) => [node.id, node]));
  return new Map(
    volumes.map((one) => [one.spec?.name ?? '', usageOf(one, byId.get(one.nodeId))?.usedBytes]),
  );
}

/** As in Docker, a volume that exists is used, with the labels that it has. */
async function ensureVolume(request: DockerRequest, spec: VolumeSpec): Promise<Volume | undefined> {
  try {
    return (await request.connection.call(ControlService.createVolume, { spec })).volume;
  } catch (error) {
    const volume = hasCode(error, 'ALREADY_EXISTS') && (await clusterVolume(request, spec.name));
    if (!volume) throw error;
    if (!hasStorage(volume, spec))
      throw conflict(
        `volume ${spec.name} exists with another size or other schedules: change it with 'tsctl volume update ${spec.name}'`,
      );
    if (isSame(spec.options, {}) || isSame(spec.options, volume.spec?.options)) return volume;
    throw conflict(
      `volume ${spec.name} exists with other options: remove it first, or choose another name`,
    );
  }
}

/** Creates the volumes for which the mounts have options, such as an NFS server. `check` runs before the first. */
export async function createMountedVolumes(
  request: DockerRequest,
  mounts: readonly DockerMount[],
  check: () => unknown,
): Promise<void> {
  const specs = mounts.flatMap(({ Source: name = '', VolumeOptions: given = {} }) => {
    const { Options: options = {} } = given.DriverConfig ?? {};
    return isSame(options, {})
      ? []
      : VolumeSpec.create({ name, ...settingsOf(options), labels: given.Labels ?? {} });
  });
  if (specs.length > 0) check();
  for (const spec of specs) await ensureVolume(request, spec);
}

async function removeVolume(request: DockerRequest): Promise<void> {
  const { connection, ref: name } = request;
  const volume = await clusterVolume(request, name);
  const hosts = volume === undefined ? ((await localVolumes(request)).get(name) ?? []) : [];
  if (volume === undefined && hosts.length === 0) {
    if (request.query.flag('force')) return;
    throw notFound(`get ${name}: no such volume`);
  }
  if (volume === undefined) {
    const user = (await volumeUsers(request, (await listServices(connection)).services)).get(name);
    if (user !== undefined)
      throw conflict(
        `remove ${name}: volume is in use - remove container or service ${user} first`,
      );
  }
  // Docker would delete the data of one node.
  if (hosts.length > 1)
    throw conflict(
      `volume ${name} has separate data on ${hosts.length} nodes: remove it with 'tsctl volume rm --local ${name}'`,
    );
  const removed = afterRemovals<unknown>(
    request,
    (service) => volumesOf(service.spec?.task).includes(name),
    () =>
      volume === undefined
        ? connection.call(ControlService.removeLocalVolume, { name, nodeRef: hosts[0] ?? '' })
        : connection.call(ControlService.removeVolume, { ref: volume.id }),
  );
  await replacing(removed, 'FAILED_PRECONDITION', ({ message }) =>
    conflict(`remove ${name}: volume is in use - ${message}`),
  );
}

/** `used`: the names of those that a container or a service mounts. */
export async function allVolumes(request: DockerRequest) {
  const [volumes, locals, { services }] = await Promise.all([
    listVolumes(request.connection),
    localVolumes(request),
    listServices(request.connection),
  ]);
  const [labels, used] = [mountLabels(services), await volumeUsers(request, services)];
  const byName = new Map(
    [...locals.keys()].map((name) => [name, volumeJson(name, labels.get(name) ?? {})]),
  );
  for (const volume of volumes)
    if (!volume.isRemoving) byName.set(volume.spec?.name ?? '', clusterVolumeJson(volume));
  return { volumes: [...byName.values()], used };
}

export const volumeRoutes: Routes = {
  async 'GET /volumes'(request) {
    const filters = request.query.filters(['dangling', 'driver', 'label', 'name']);
    const isDangling = filters.flag('dangling');
    const { volumes, used } = await allVolumes(request);
    const Volumes = volumes.filter(
      (one) =>
        filters.equals('driver', one.Driver) &&
        filters.pattern('name', one.Name) &&
        filters.labels('label', one.Labels) &&
        (isDangling === undefined || isDangling !== used.has(one.Name)),
    );
    return json({ Volumes, Warnings: [] });
  },

  async 'GET /volumes/{ref}'(request) {
    const { ref: name } = request;
    const volume = await clusterVolume(request, name);
    if (volume !== undefined) return json(clusterVolumeJson(volume));
    if (!(await localVolumes(request)).has(name)) throw notFound(`get ${name}: no such volume`);
    const { services } = await listServices(request.connection);
    return json(volumeJson(name, mountLabels(services).get(name) ?? {}));
  },

  async 'POST /volumes/create'(request) {
    const {
      Name = '',
      Driver = '',
      DriverOpts = {},
      Labels = {},
      ...more
    } = await request.json(schema);
    refuse(
      'ClusterVolumeSpec',
      more.ClusterVolumeSpec,
      'leave it out: a volume moves with its tasks',
    );
    refuse('this Driver', !['', 'local'].includes(Driver), 'use local');
    const isLocal = Name !== '' && (await localVolumes(request)).has(Name);
    if (isLocal && isSame(DriverOpts, {}) && (await clusterVolume(request, Name)) === undefined)
      return json(volumeJson(Name, {}), 201);
    const spec = VolumeSpec.create({
      name: Name || newId(request.random),
      driver: Driver,
      ...settingsOf(DriverOpts),
      labels: Name === '' ? { ...Labels, [anonymousLabel]: '' } : Labels,
    });
    const volume = await ensureVolume(request, spec);
    return json(volume && clusterVolumeJson(volume), 201);
  },

  async 'POST /volumes/prune'(request) {
    const { connection, query, version } = request;
    const filters = query.filters(['label', 'label!', 'all']);
    const isAll = filters.flag('all') ?? version < 42;
    const VolumesDeleted: string[] = [];
    for (const { id, spec = VolumeSpec.create(), isRemoving } of await listVolumes(connection)) {
      const isWanted = (isAll || anonymousLabel in spec.labels) && isPruned(filters, spec.labels);
      if (isRemoving || !isWanted) continue;
      try {
        await connection.call(ControlService.removeVolume, { ref: id, isPruning: true });
        VolumesDeleted.push(spec.name);
      } catch (error) {
        if (!hasCode(error, 'FAILED_PRECONDITION') && !hasCode(error, 'NOT_FOUND')) throw error;
      }
    }
    const anonymous = [...(await localVolumes(request)).keys()].filter(isAnonymousName);
    if (isPruned(filters, { [anonymousLabel]: '' }))
      VolumesDeleted.push(...(await removeAnonymousVolumes(request, anonymous)));
    return json({ VolumesDeleted, SpaceReclaimed: 0 });
  },

  async 'DELETE /volumes/{ref}'(request) {
    await removeVolume(request);
    return empty(204);
  },

  'PUT /volumes/{ref}'() {
    throw unsupported('updates of CSI volumes', "use 'tsctl volume update'");
  },
};
