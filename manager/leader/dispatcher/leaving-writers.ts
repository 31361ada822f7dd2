/**
 * An agent starts a task only after the stopping tasks of its node have left its volumes and bind mounts. It does not know
 * that a task is stopping while the stop is deferred, so the leader defers the next writer's start for as long.
 */
import { TaskState, writtenMountsOf } from '#proto';
import type { Task } from '#proto';
import type { ReadTransaction } from '../../store/types.ts';
import { stateOf } from '../../base/tasks/task-state.ts';
import { isToStop } from './network-content.ts';

/** A source with a template names other data in each task. */
const sourcesOf = ({ spec }: Task): ReadonlySet<string> =>
  new Set(
    writtenMountsOf(spec).flatMap(({ source, isShared }) =>
      isShared || source.includes('{{') ? [] : source,
    ),
  );

const isAboutToStart = (task: Task): boolean =>
  task.desiredState >= TaskState.RUNNING && !isToStop(task) && stateOf(task) < TaskState.STARTING;

/**
 * Whether the stop of a removed task must not be deferred: its node may already have been told to start the next writer, or
 * its service is going, so that it has no routes and another service may take its data over.
 */
export function isHandingOver(tx: ReadTransaction, task: Task): boolean {
  if (task.desiredState !== TaskState.REMOVE) return false;
  const sources = sourcesOf(task);
  if (sources.size === 0) return false;
  if (tx.get('service', task.serviceId)?.isRemoving !== false) return true;
  return [...tx.tasksOfNode(task.nodeId)].some(
    (other) => isAboutToStart(other) && !sources.isDisjointFrom(sourcesOf(other)),
  );
}

interface OfNode {
  /** The sources of each removed task whose stop is deferred. */
  readonly writers: Map<string, ReadonlySet<string>>;
  readonly waitingIds: Set<string>;
}

export class LeavingWriters {
  readonly #nodes = new Map<string, OfNode>();
  /** By task id. */
  readonly #nodeIds = new Map<string, string>();

  /** The task's stop is deferred. The orchestrator itself makes the replacement of a task that is shut down wait. */
  add(task: Task): void {
    const sources = task.desiredState === TaskState.REMOVE ? sourcesOf(task) : undefined;
    if (sources === undefined || sources.size === 0) return;
    const own = this.#nodes.getOrInsert(task.nodeId, { writers: new Map(), waitingIds: new Set() });
    own.writers.set(task.id, sources);
    this.#nodeIds.set(task.id, task.nodeId);
  }

  /** Its stop is no longer deferred. Returns the tasks that may have waited for it. */
  delete(taskId: string): readonly string[] {
    const nodeId = this.#nodeIds.get(taskId);
    const own = nodeId === undefined ? undefined : this.#nodes.get(nodeId);
    if (nodeId === undefined || own === undefined) return [];
    this.#nodeIds.delete(taskId);
    own.writers.delete(taskId);
    if (own.writers.size === 0) this.#nodes.delete(nodeId);
    return [...own.waitingIds];
  }

  /** Whether the task may only be prepared for now. If so, `delete` names it later. */
  defersStart(task: Task): boolean {
    const own = this.#nodes.get(task.nodeId);
    if (own === undefined || !isAboutToStart(task)) return false;
    const sources = sourcesOf(task);
    if (own.writers.values().every((written) => written.isDisjointFrom(sources))) return false;
    own.waitingIds.add(task.id);
    return true;
  }

  clear(): void {
    this.#nodes.clear();
    this.#nodeIds.clear();
  }
}
