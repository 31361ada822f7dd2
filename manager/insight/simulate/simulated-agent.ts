import type { Ms } from '#lib';
import { NetworkAddress, NodeState, TaskState } from '#proto';
import type { Node, Service, Task } from '#proto';
import { attachmentsOf, publishesThroughIngress } from '../../allocator/needs.ts';
import { isStopped, isWanted, stateOf, statusWith } from '../../tasks/task-state.ts';

/** The task in another state. */
export function inState(task: Task, state: TaskState, nowMs: Ms): Task {
  const runningAtMs = state === TaskState.RUNNING ? nowMs : (task.status?.runningAtMs ?? 0);
  return { ...task, status: statusWith(task, { state, changedAtMs: nowMs, runningAtMs }) };
}

/** The new task after allocation. It needs addresses: updates replace tasks that lack an ingress address. */
export function allocated(task: Task, services: ReadonlyMap<string, Service>, nowMs: Ms): Task {
  const isOnIngress = publishesThroughIngress(services.get(task.serviceId));
  const length = attachmentsOf(task.spec).length + Number(isOnIngress);
  const networks = Array.from({ length }, () => NetworkAddress.create());
  return inState({ ...task, networks }, TaskState.PENDING, nowMs);
}

/** The task after its agent has acted; undefined when it is removed. `node`: its assigned node, if that exists. */
export function afterAgent(task: Task, node: Node | undefined, nowMs: Ms): Task | undefined {
  if (task.desiredState >= TaskState.REMOVE) return undefined;
  const isNodeLost = task.nodeId !== '' && node === undefined;
  if (!isWanted(task) || isNodeLost) {
    const end = isNodeLost ? TaskState.ORPHANED : TaskState.SHUTDOWN;
    return isStopped(task) ? task : inState(task, end, nowMs);
  }
  const state = stateOf(task);
  const isNodeReady = node?.status?.state === NodeState.READY;
  const isStarting = state >= TaskState.ASSIGNED && state < TaskState.RUNNING;
  if (!isStarting || !isNodeReady || task.desiredState < TaskState.RUNNING) return task;
  return inState(task, TaskState.RUNNING, nowMs);
}
