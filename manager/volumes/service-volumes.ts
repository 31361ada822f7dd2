/** Which services mount which volumes, and of which kind. */
import { ClusterError } from '#lib';
import { MountKind, clusterMountsOf, isServed, replicasMaxOf } from '#proto';
import { clusterVolumesOf } from '#spec/template/task-templates';
import type { ContainerSpec, Mount, Service, ServiceSpec, TaskSpec, Volume } from '#proto';
import { invalid } from '#spec/validation';
import { stackOf } from '#spec/stack-label';
import type { ReadTransaction } from '../store/types.ts';
import { slotMounting } from './claims.ts';
import { clientsOf } from './served-volumes.ts';
import { isGlobal, replicasOf } from '../base/tasks/service-config.ts';
import { isOnNode } from '../base/tasks/task-state.ts';
import { isMountedAnywhere } from '../base/tasks/volume-location.ts';

const namedMax = 5;

export const isSameName = (a: string, b: string): boolean => a.toLowerCase() === b.toLowerCase();

/** Whether one of the tasks mounts the volume, given the mounts with type=cluster in `spec`. */
function isMounting(service: Service, spec: TaskSpec | undefined, name: string): boolean {
  const mounts = clusterMountsOf(spec);
  if (mounts.some(({ source }) => isSameName(source, name))) return true;
  if (!mounts.some(({ source }) => source.includes('{{'))) return false;
  const task = {
    serviceId: service.id,
    serviceName: service.spec?.name ?? '',
    labels: service.spec?.labels ?? {},
    spec,
  };
  for (let slot = 1; slot <= replicasOf(service); slot++)
    if (clusterVolumesOf({ ...task, slot }).some((one) => isSameName(one, name))) return true;
  return false;
}

/** Names of the services that mount the volume, or whose tasks still do, ascending. */
export function servicesMounting(tx: ReadTransaction, volume: Volume): string[] {
  const { id, nodeId, spec } = volume;
  const users = new Set(clientsOf(tx, volume).map(({ serviceName }) => serviceName));
  for (const service of tx.list('service'))
    if (isMounting(service, service.spec?.task, spec?.name ?? ''))
      users.add(service.spec?.name ?? service.id);
  for (const task of nodeId === '' ? [] : tx.tasksOfNode(nodeId))
    if (isOnNode(task) && task.volumes.some(({ volumeId }) => volumeId === id))
      users.add(task.serviceName);
  return [...users].toSorted();
}

/** What keeps a volume from being pruned: services that mount it now, after scaling up or after a rollback, and its stack. */
export function ownersOf(
  tx: ReadTransaction,
  volume: Volume,
): { readonly services: readonly string[]; readonly stack: string } {
  const { name = '', labels = {} } = volume.spec ?? {};
  const services = new Set(servicesMounting(tx, volume));
  for (const service of tx.list('service'))
    for (const spec of [service.spec, service.previousSpec])
      if (slotMounting(service, spec, name) !== undefined) services.add(spec?.name ?? service.id);
  const stack = tx.byName('stack', stackOf({ labels }))?.name ?? '';
  return { services: [...services].toSorted(), stack };
}

/** FAILED_PRECONDITION naming the services. */
export function requireUnusedVolume(tx: ReadTransaction, volume: Volume): void {
  const users = servicesMounting(tx, volume);
  if (users.length === 0) return;
  const shown = users.slice(0, namedMax).join(', ');
  const more = users.length > namedMax ? ' and others' : '';
  throw new ClusterError(
    'FAILED_PRECONDITION',
    `volume ${volume.spec?.name ?? volume.id} is in use by ${users.length === 1 ? 'service' : 'services'} ${shown}${more}:` +
      ' remove the mount or the service first',
    { details: { volume: volume.id } },
  );
}

/** The spec with only its named type=volume mounts, converted to cluster mounts so that `isMounting` can match them. */
function withLocalMounts(spec: TaskSpec | undefined): TaskSpec | undefined {
  if (spec === undefined) return undefined;
  const converted = (container: ContainerSpec): ContainerSpec => ({
    ...container,
    mounts: container.mounts.flatMap((mount) =>
      mount.kind === MountKind.VOLUME && mount.source !== ''
        ? [{ ...mount, kind: MountKind.CLUSTER }]
        : [],
    ),
  });
  return {
    ...spec,
    containers: spec.containers.map(converted),
    initContainers: spec.initContainers.map(converted),
  };
}

/**
 * FAILED_PRECONDITION if a service uses local volumes with this name: its next update would replace them with the
 * cluster volume.
 */
export function requireNoLocalVolume(tx: ReadTransaction, name: string): void {
  for (const service of tx.list('service')) {
    const specs = [service.spec?.task, service.previousSpec?.task].map(withLocalMounts);
    if (!specs.some((spec) => isMounting(service, spec, name))) continue;
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `service ${service.spec?.name ?? service.id} uses ${name} as a separate volume on each node: choose another name, or run 'tsctl volume convert ${name}'`,
    );
  }
}

/**
 * FAILED_PRECONDITION if a node reports a local volume whose name a new cluster volume would get: tasks would start
 * on the empty one. `isWanted` tells the names that are about to be used.
 */
export function requireNoHiddenData(
  tx: ReadTransaction,
  isWanted: (name: string) => boolean,
): void {
  const nodes = [...tx.list('node')].flatMap(({ description }) => description ?? []);
  for (const name of new Set(nodes.flatMap(({ volumes }) => volumes))) {
    if (tx.byName('volume', name) !== undefined || !isWanted(name)) continue;
    const hosts = nodes.filter(({ volumes }) => volumes.includes(name)).map((one) => one.hostname);
    const more = hosts.length > namedMax ? ' and others' : '';
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `a new, empty cluster volume would hide the local volume ${name} on ${hosts.slice(0, namedMax).join(', ')}${more}:` +
        ` keep its data with 'tsctl volume convert ${name}', delete it with 'tsctl volume rm --local ${name}', or choose another name`,
    );
  }
}

/** Missing cluster volumes are created with their first task. Higher slots are checked when the service is scaled up. */
function requireNoHidingMount(tx: ReadTransaction, spec: ServiceSpec): void {
  const service = { id: tx.serviceByName(spec.name)?.id ?? '', spec } as Service;
  if (isGlobal(service) || clusterMountsOf(spec.task).length === 0) return;
  const slotMax = Math.max(1, replicasMaxOf(spec));
  requireNoHiddenData(tx, (name) => (slotMounting(service, spec, name) ?? Infinity) <= slotMax);
}

/** The spec with type=volume mounts converted to type=cluster where a cluster volume with that name exists. */
export function resolveVolumes(tx: ReadTransaction, spec: ServiceSpec): ServiceSpec {
  const { task } = spec;
  if (task === undefined) return spec;
  requireNoHidingMount(tx, spec);
  const volumeOf = ({ kind, source }: Mount): Volume | undefined =>
    source !== '' && (kind === MountKind.VOLUME || kind === MountKind.CLUSTER)
      ? tx.byName('volume', source)
      : undefined;
  const resolve = (container: ContainerSpec): ContainerSpec => {
    const isConverted = (mount: Mount): boolean =>
      mount.kind === MountKind.VOLUME && volumeOf(mount) !== undefined;
    if (!container.mounts.some(isConverted)) return container;
    const mounts = container.mounts.map((mount) =>
      isConverted(mount) ? { ...mount, kind: MountKind.CLUSTER } : mount,
    );
    return { ...container, mounts };
  };
  const hasConverted = [...task.containers, ...task.initContainers].some(
    (container) => resolve(container) !== container,
  );
  const resolved = hasConverted
    ? {
        ...task,
        containers: task.containers.map(resolve),
        initContainers: task.initContainers.map(resolve),
      }
    : task;
  for (const mount of clusterMountsOf(resolved)) {
    const volume = volumeOf(mount);
    const isEverywhere = volume !== undefined && (isMountedAnywhere(volume) || isServed(volume));
    if (isGlobal({ spec } as Service) && !isEverywhere)
      throw invalid(
        'spec.task.containers.mounts',
        `volume ${mount.source} has its data on one node, so a global service cannot use it: use type=volume with a name that no cluster volume has`,
      );
    if (mount.isExisting && volume === undefined)
      throw new ClusterError(
        'NOT_FOUND',
        `volume ${mount.source} not found: create it with 'tsctl volume create ${mount.source}'`,
      );
  }
  return hasConverted ? { ...spec, task: resolved } : spec;
}
