/** A task that has a service's surroundings, but takes no part in the service. */
import { HealthCheck, MountKind, Placement, Platform } from '#proto';
import { ServiceSpec, TaskSpec, TaskState, NetworkAttachmentConfig } from '#proto';
import { fillText } from '../template/task-templates.ts';
import type { ContainerSpec, Service, Task } from '#proto';
import type { TaskFacts } from '../template/task-templates.ts';
import { containerOf } from './edit.ts';

/** The task whose volumes the command gets: the newest in the lowest slot, or in `slot`. Running tasks come first. */
export function modelTask(tasks: readonly Task[], slot: number | undefined): Task | undefined {
  const isUp = ({ status }: Task): number => Number(status?.state === TaskState.RUNNING);
  return tasks
    .filter((task) => task.desiredState < TaskState.REMOVE && (slot ?? task.slot) === task.slot)
    .toSorted(
      (a, b) =>
        a.slot - b.slot ||
        isUp(b) - isUp(a) ||
        Number(b.nodeId !== '') - Number(a.nodeId !== '') ||
        (b.meta?.createdAtMs ?? 0) - (a.meta?.createdAtMs ?? 0),
    )[0];
}

/** Fields that only the node can fill in. */
const nodeFields = /\0([\w.]+)\0/g;
const later = (field: string): string => `\0${field}\0`;

/** Fills in the service's name, labels and slot: with the job's own, a template would name another volume. */
function filled(text: string, flag: string, { id, spec }: Service, slot: number): string {
  if (!text.includes('{{')) return text;
  const facts: TaskFacts = {
    serviceId: id,
    serviceName: spec?.name ?? '',
    serviceLabels: spec?.labels ?? {},
    slot,
    nodeId: later('Node.ID'),
    hostname: later('Node.Hostname'),
    taskId: later('Task.ID'),
    taskAddress: later('Task.Address'),
    nodeAddress: later('Node.Address'),
    platform: Platform.create({
      os: later('Node.Platform.OS'),
      architecture: later('Node.Platform.Architecture'),
    }),
  };
  return fillText(text, flag, facts).replaceAll('{{', '{{"{{"}}').replaceAll(nodeFields, '{{.$1}}');
}

/** The rules that choose among nodes, without those about the service's other tasks. */
function placementOf(task: TaskSpec, container: ContainerSpec, nodeId: string): Placement {
  const { constraints, platforms, tolerations, nodeSelector, nodeAffinity } = Placement.create(
    task.placement,
  );
  const hasLocalData = container.mounts.some(
    ({ kind, source }) => kind === MountKind.BIND || (kind === MountKind.VOLUME && source !== ''),
  );
  return Placement.create({
    constraints:
      hasLocalData && nodeId !== '' ? [...constraints, `node.id==${nodeId}`] : constraints,
    platforms,
    tolerations,
    nodeSelector,
    nodeAffinity,
  });
}

/** Only the main container runs. `model`: as from `modelTask`. `flag` is for errors. */
export function oneOffSpec(
  service: Service,
  model: Pick<Task, 'slot' | 'nodeId'>,
  flag: string,
): ServiceSpec {
  const spec = ServiceSpec.create(service.spec);
  const task = TaskSpec.create(spec.task);
  const main = containerOf(spec);
  const fill = (text: string): string => filled(text, flag, service, model.slot);
  const container: ContainerSpec = {
    ...main,
    env: main.env.map(fill),
    mounts: main.mounts.map((one) => ({
      ...one,
      source: fill(one.source),
      target: fill(one.target),
      subpath: fill(one.subpath),
    })),
    // Proxies and affinity rules find a service by its labels.
    labels: {},
    health: HealthCheck.create({ test: { kind: 'isDisabled', isDisabled: true } }),
    readiness: undefined,
    startup: undefined,
    postStart: [],
    preStop: [],
    isSidecar: false,
    tty: false,
  };
  const { resources } = task;
  // It must fit on the node that has the volumes.
  const reservations = resources?.reservations && {
    ...resources.reservations,
    cpuNano: 0,
    memoryBytes: 0,
  };
  return ServiceSpec.create({
    task: TaskSpec.create({
      containers: [container],
      resources: resources && { ...resources, reservations },
      placement: placementOf(task, container, model.nodeId),
      // Aliases and fixed addresses would bring it the service's traffic.
      networks: task.networks.map(({ network }) => NetworkAttachmentConfig.create({ network })),
      dns: task.dns,
      hosts: task.hosts,
    }),
  });
}
