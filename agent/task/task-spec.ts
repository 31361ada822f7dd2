/** Reads a task's spec: its containers' names, order and defaults, and its desired state. */
import { ContainerSpec, Task, TaskSpec, TaskState, TaskStatus } from '#proto';
import type { ImageDigest, NodeDescription } from '#proto';
import type { TaskFacts } from '#spec/template/task-templates';
import type { NetworkAttachment } from '../runtime/network-port.ts';
import type { ContainerState } from '../runtime/port.ts';

export interface TaskContainer {
  /** Unique in the task. */
  readonly name: string;
  /** Starts before the main containers, and runs to completion unless it is a sidecar. */
  readonly isInit: boolean;
  /** Runs alongside the main containers, and stops after them. */
  readonly isSidecar: boolean;
  readonly spec: ContainerSpec;
}

export function containerName(spec: ContainerSpec): string {
  return spec.name === '' ? 'main' : spec.name;
}

/** The key of the payload file that holds the container's OCI spec, if that has secrets. */
export const specKeyOf = (containerName: string): string => `${containerName}/spec`;

/** The spec's user, else the image's. */
export function userOf({ user }: ContainerSpec, imageUser: string): string {
  return user.startsWith(':') ? imageUser.replace(/:.*/, '') + user : user || imageUser;
}

/** `<task id>.<container name>`: the same on every attempt, which makes the steps idempotent. */
export function containerId(taskId: string, name: string): string {
  return `${taskId}.${name}`;
}

/**
 * Init containers first, in the order in which they start. Images are pinned to the digest that the managers resolved,
 * if they did: `web:1@sha256:...`.
 */
export function containersOf(task: Task): readonly TaskContainer[] {
  const read = (isInit: boolean) => (spec: ContainerSpec) => ({
    name: containerName(spec),
    isInit,
    isSidecar: isInit && spec.isSidecar,
    spec: withDigest(spec, task.imageDigests),
  });
  return [
    ...(task.spec?.initContainers ?? []).map(read(true)),
    ...(task.spec?.containers ?? []).map(read(false)),
  ];
}

function withDigest(spec: ContainerSpec, digests: readonly ImageDigest[]): ContainerSpec {
  const found = digests.find(({ image }) => image === spec.image)?.digest ?? '';
  return found === '' || spec.image.includes('@')
    ? spec
    : { ...spec, image: `${spec.image}@${found}` };
}

/** The task's data that is available to templates. */
export function factsOf(
  task: Task,
  node: NodeDescription,
  nodeAddress: string,
  network: NetworkAttachment | undefined,
): TaskFacts {
  return {
    nodeAddress,
    taskAddress:
      task.spec?.networks[0]?.network === 'host' ? nodeAddress : (network?.address ?? ''),
    serviceId: task.serviceId,
    serviceName: task.serviceName,
    serviceLabels: task.labels,
    nodeId: task.nodeId,
    hostname: node.hostname,
    platform: node.platform,
    taskId: task.id,
    slot: task.slot,
  };
}

/** The desired state, as far as an agent distinguishes it. */
export type Goal = 'prepare' | 'run' | 'stop';

export function goalOf(task: Task): Goal {
  if (task.desiredState > TaskState.COMPLETE) return 'stop';
  if (task.spec?.standalone?.isForCopying === true) return 'prepare';
  return task.desiredState > TaskState.READY ? 'run' : 'prepare';
}

export function isFinal(state: TaskState): boolean {
  return state >= TaskState.COMPLETE;
}

/** A placeholder for a task that is no longer known: enough to stop and remove its containers. */
export function orphanTask(id: string, containers: readonly ContainerState[]): Task {
  return Task.create({
    id,
    desiredState: TaskState.REMOVE,
    status: TaskStatus.create({ state: TaskState.ORPHANED }),
    spec: TaskSpec.create({
      containers: containers.map(({ containerName: name }) => ContainerSpec.create({ name })),
    }),
  });
}
