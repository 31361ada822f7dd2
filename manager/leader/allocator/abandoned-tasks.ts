import { NodeState } from '#proto';
import type { Node, Task } from '#proto';
import { isStopped, isWanted } from '../../base/tasks/task-state.ts';

/**
 * Whether the task has been replaced and its node is DOWN: nobody can confirm that it has exited, so
 * it is not waited for. A stopped task is not abandoned.
 */
export function isAbandoned(task: Task, node: Node | undefined): boolean {
  return isLeaving(task) && node?.status?.state === NodeState.DOWN;
}

const isLeaving = (task: Task): boolean =>
  task.nodeId !== '' && !isWanted(task) && !isStopped(task);

/** Finds abandoned tasks that still have addresses. */
export class AbandonedTasks {
  readonly #down = new Set<string>();
  /** Tasks that have addresses and are being stopped, by node. */
  readonly #leaving = new Map<string, Set<string>>();
  readonly #nodeOf = new Map<string, string>();
  /** Found and not returned yet. */
  readonly #found = new Set<string>();

  get count(): number {
    return this.#found.size;
  }

  isDown(nodeId: string): boolean {
    return this.#down.has(nodeId);
  }

  /** Returns the tasks that are no longer abandoned. */
  noteNode({ id, status }: Node): Iterable<string> {
    const isDown = status?.state === NodeState.DOWN;
    if (isDown === this.#down.has(id)) return [];
    if (isDown) this.#down.add(id);
    else this.#down.delete(id);
    for (const taskId of this.#leaving.get(id) ?? [])
      if (isDown) this.#found.add(taskId);
      else this.#found.delete(taskId);
    return isDown ? [] : (this.#leaving.get(id) ?? []);
  }

  forgetNode(nodeId: string): void {
    this.#down.delete(nodeId);
    for (const taskId of this.#leaving.get(nodeId) ?? []) this.#found.delete(taskId);
  }

  /** Adds or updates a task. */
  noteTask(task: Task): void {
    const { id, nodeId } = task;
    this.forgetTask(id);
    if (task.networks.length === 0 || !isLeaving(task)) return;
    this.#nodeOf.set(id, nodeId);
    const leaving = this.#leaving.get(nodeId);
    if (leaving === undefined) this.#leaving.set(nodeId, new Set([id]));
    else leaving.add(id);
    if (this.#down.has(nodeId)) this.#found.add(id);
  }

  forgetTask(taskId: string): void {
    if (this.#nodeOf.size === 0) return;
    this.#found.delete(taskId);
    const nodeId = this.#nodeOf.get(taskId);
    if (nodeId === undefined) return;
    this.#nodeOf.delete(taskId);
    const leaving = this.#leaving.get(nodeId);
    leaving?.delete(taskId);
    if (leaving?.size === 0) this.#leaving.delete(nodeId);
  }

  /** Returns up to `max` abandoned tasks, each only once until the task or its node changes. */
  take(max: number): readonly string[] {
    const taken: string[] = [];
    for (const taskId of this.#found) {
      if (taken.length >= max) break;
      taken.push(taskId);
    }
    for (const taskId of taken) this.#found.delete(taskId);
    return taken;
  }
}
