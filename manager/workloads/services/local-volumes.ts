/** Local volumes and the services that mount them: when one may be removed, and its conversion to a cluster volume. */
import { ClusterError } from '#lib';
import type { Ms } from '#lib';
import {
  MountKind,
  NodeState,
  TaskState,
  VolumeSpec,
  isMissing,
  mountsLocalVolume,
  nodeNotReady,
} from '#proto';
import { anonymousVolumesOf } from '#proto';
import { fillValidTemplates } from '#spec/template/task-templates';
import type { ContainerSpec, Mount, Node, Service, ServiceSpec, Task, TaskSpec } from '#proto';
import { findNode, findVolume } from '../../base/objects/refs.ts';
import { reviseService } from '../../base/objects/revisions.ts';
import { applyStep } from '../../leader/orchestrator/apply-step.ts';
import { desire } from '../../leader/orchestrator/plan-slot.ts';
import type { ReadTransaction, WriteTransaction } from '../../store/types.ts';
import { isWaiting } from '../../base/tasks/dependencies.ts';
import { isJob } from '../../base/tasks/job-config.ts';
import { isGlobal } from '../../base/tasks/service-config.ts';
import { isOnNode, isStopped, isWanted } from '../../base/tasks/task-state.ts';
import { isUpdatePaused, isUpdating } from '../../base/tasks/update-state.ts';
import { storeVolume } from '../../volumes/write-volume.ts';
import { serviceAfter } from './write-service.ts';

/** The epoch of a converted volume. */
export const firstEpoch = 1;

export const hostOf = (node: Node): string => node.description?.hostname || node.id;
const refused = (message: string): ClusterError => new ClusterError('FAILED_PRECONDITION', message);

/** The task's spec with the templates filled in as on its node. */
function specOnNode(
  { id: taskId, spec, serviceId, serviceName, labels, slot }: Task,
  node: Node,
): TaskSpec | undefined {
  const { hostname = '', platform } = node.description ?? {};
  const facts = { taskId, serviceId, serviceName, serviceLabels: labels, slot };
  return spec && fillValidTemplates(spec, { ...facts, nodeId: node.id, hostname, platform });
}

function usersOn(tx: ReadTransaction, node: Node, name: string): readonly Task[] {
  return [...tx.tasksOfNode(node.id)].filter(
    (task) =>
      isOnNode(task) &&
      (mountsLocalVolume(specOnNode(task, node), name) ||
        [...anonymousVolumesOf(task).values()].includes(name)),
  );
}

/** The nodes that have the volume, among all or only `nodeRef`. NOT_FOUND if none does. */
function holdersOf(tx: ReadTransaction, name: string, nodeRef: string): readonly Node[] {
  const nodes = nodeRef === '' ? [...tx.list('node')] : [findNode(tx, nodeRef)];
  // A node's description may not list a new volume yet.
  const holders = nodes.filter(
    (node) =>
      node.description?.volumes.includes(name) === true || usersOn(tx, node, name).length > 0,
  );
  if (holders.length > 0) return holders;
  const where = nodeRef === '' ? '' : ` on ${nodeRef}`;
  throw new ClusterError(
    'NOT_FOUND',
    `local volume ${name} not found${where}: see 'tsctl volume ls'`,
  );
}

function requireCapable(node: Node, name: string): void {
  const has = `node ${hostOf(node)} has volume ${name}`;
  if (node.status?.state !== NodeState.READY)
    throw new ClusterError(
      'UNAVAILABLE',
      `${has}, and is not ready: start it, or choose another with --node`,
      { details: node.status?.state === NodeState.DOWN ? {} : nodeNotReady },
    );
  if ((node.description?.storeVersion ?? 0) < 3) throw refused(`${has}: update its tesserad first`);
}

const servicesUsing = (tx: ReadTransaction, name: string): readonly Service[] =>
  [...tx.list('service')].filter(({ spec }) => mountsLocalVolume(spec?.task, name));

/** With `nodeRef`, a copy that the tasks of a service have left behind can be removed. */
export function removableOn(tx: ReadTransaction, name: string, nodeRef: string): readonly Node[] {
  const holders = holdersOf(tx, name, nodeRef);
  const [task] = holders.flatMap((node) => usersOn(tx, node, name));
  const user =
    task?.serviceName ?? (nodeRef === '' ? servicesUsing(tx, name)[0]?.spec?.name : undefined);
  if (user !== undefined)
    throw refused(
      `volume ${name} is in use by service ${user}: remove the mount or the service first`,
    );
  for (const node of holders) requireCapable(node, name);
  return holders;
}

function requireConvertible(service: Service, name: string): void {
  const uses = `service ${service.spec?.name ?? service.id} uses volume ${name}`;
  if (isGlobal(service)) throw refused(`${uses} on every node, which a cluster volume cannot be`);
  // Their slots would get new tasks with the earlier spec, and with it an empty local volume.
  if (isUpdating(service) || isUpdatePaused(service) || isWaiting(service))
    throw refused(`${uses}, and its update is not finished: complete it or roll it back first`);
  if ((service.spec?.update?.canary ?? 0) > 0)
    throw refused(`${uses}, and all its tasks must restart at once: set --update-canary 0 first`);
}

/** The node whose data becomes the cluster volume. */
export function sourceOf(tx: ReadTransaction, name: string, nodeRef: string): Node {
  const holders = holdersOf(tx, name, nodeRef);
  const [node] = holders;
  if (node === undefined || holders.length > 1)
    throw refused(
      `nodes ${holders.slice(0, 5).map(hostOf).join(', ')} each have their own volume ${name}: choose the one with the right data with --node`,
    );
  requireCapable(node, name);
  for (const service of servicesUsing(tx, name)) requireConvertible(service, name);
  for (const task of usersOn(tx, node, name).filter(isWanted)) {
    const service = tx.get('service', task.serviceId);
    if (!mountsLocalVolume(task.spec, name))
      throw refused(
        `service ${task.serviceName} mounts volume ${name} by a template: remove that service first`,
      );
    if (service !== undefined && isJob(service))
      throw refused(
        `job ${task.serviceName} is using volume ${name}: try again when it has finished`,
      );
  }
  return node;
}

function withClusterMounts(spec: ServiceSpec | undefined, name: string): ServiceSpec | undefined {
  if (spec?.task === undefined) return spec;
  const mountOf = (mount: Mount): Mount =>
    mount.kind === MountKind.VOLUME && mount.source === name
      ? { ...mount, kind: MountKind.CLUSTER }
      : mount;
  const convert = (one: ContainerSpec): ContainerSpec => ({
    ...one,
    mounts: one.mounts.map(mountOf),
  });
  const { containers, initContainers } = spec.task;
  const task = {
    ...spec.task,
    containers: containers.map(convert),
    initContainers: initContainers.map(convert),
  };
  return { ...spec, task };
}

/** No spec keeps the local mount, so that a rollback cannot return to it. A job is not run again. */
function switchService(tx: WriteTransaction, service: Service, name: string, nowMs: Ms): void {
  const { id: serviceId, imageDigests, dependencyStatus } = service;
  const spec = withClusterMounts(service.spec, name);
  if (spec === undefined || isJob(service) || !mountsLocalVolume(service.spec?.task, name)) {
    const previousSpec = withClusterMounts(service.previousSpec, name);
    tx.update('service', { ...service, spec, previousSpec });
    return;
  }
  const next = serviceAfter(service, { spec, imageDigests, nowMs });
  reviseService(tx, service, { ...next, previousSpec: spec, dependencyStatus }, nowMs);
  // All at once: a rolling update could pause with tasks that still have the local mount.
  const changes = [...tx.tasksOfService(serviceId)]
    .filter((task) => isWanted(task) && !isStopped(task))
    .map((task) => desire(task, TaskState.SHUTDOWN, `volume ${name} became a cluster volume`));
  applyStep(tx, { serviceId, specVersion: undefined, changes });
}

interface Conversion {
  readonly id: string;
  readonly spec: VolumeSpec;
  readonly nodeId: string;
}

export function convert(tx: WriteTransaction, { id, spec, nodeId }: Conversion, nowMs: Ms): void {
  const { name } = spec;
  sourceOf(tx, name, nodeId);
  const users = [...tx.list('service')].filter((service) =>
    [service.spec, service.previousSpec].some((one) => mountsLocalVolume(one?.task, name)),
  );
  for (const service of users) switchService(tx, service, name, nowMs);
  storeVolume(tx, id, spec);
  tx.update('volume', { ...findVolume(tx, id), nodeId, epoch: firstEpoch, sinceEpoch: firstEpoch });
}

/** An earlier call may have created the volume and then lost its node. ALREADY_EXISTS for any other volume with the name. */
export function interrupted(
  tx: ReadTransaction,
  name: string,
): { readonly id: string; readonly node: Node } | undefined {
  const volume = tx.byName('volume', name);
  if (volume === undefined) return undefined;
  const node = tx.get('node', volume.nodeId);
  if (
    node !== undefined &&
    volume.epoch === firstEpoch &&
    isMissing(volume, node) &&
    node.description?.volumes.includes(name) === true
  )
    return { id: volume.id, node };
  throw new ClusterError('ALREADY_EXISTS', `there is already a cluster volume named ${name}`);
}
