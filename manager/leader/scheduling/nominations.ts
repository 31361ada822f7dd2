import type { Task } from '#proto';
import { priorityOf } from '#scheduler';
import type { ClusterView } from '#scheduler';

interface Nomination {
  readonly task: Task;
  readonly nodeId: string;
  /** Whether the view currently reserves its resources. */
  isHeld: boolean;
}

/**
 * Tasks waiting for preemption victims to stop, and their nominated nodes. The view reserves the
 * resources against tasks of the same or lower priority; tasks of higher priority ignore them.
 */
export class Nominations {
  readonly #view: ClusterView;
  readonly #all = new Map<string, Nomination>();
  /** Task ids by node. */
  readonly #byNode = new Map<string, Set<string>>();

  constructor(view: ClusterView) {
    this.#view = view;
  }

  nodeOf(taskId: string): string | undefined {
    return this.#all.get(taskId)?.nodeId;
  }

  /** Nominates the task for a node, replacing an earlier nomination. */
  set(task: Task, nodeId: string): void {
    const nomination = { task, nodeId, isHeld: false };
    this.delete(task.id);
    this.#all.set(task.id, nomination);
    const here = this.#byNode.get(nodeId);
    if (here === undefined) this.#byNode.set(nodeId, new Set([task.id]));
    else here.add(task.id);
    this.#hold(nomination);
  }

  /** Returns the node whose resources are free now. */
  delete(taskId: string): string | undefined {
    const nodeId = this.nodeOf(taskId);
    if (nodeId === undefined) return undefined;
    this.release(taskId);
    this.#all.delete(taskId);
    const here = this.#byNode.get(nodeId);
    here?.delete(taskId);
    if (here?.size === 0) this.#byNode.delete(nodeId);
    return nodeId;
  }

  /** Releases the task's reservation while the task itself is being scheduled. */
  release(taskId: string): void {
    const nomination = this.#all.get(taskId);
    if (nomination === undefined || !nomination.isHeld) return;
    nomination.isHeld = false;
    this.#view.release(taskId);
  }

  hold(taskId: string): void {
    const nomination = this.#all.get(taskId);
    if (nomination !== undefined) this.#hold(nomination);
  }

  /** Reserves resources for nominated tasks of at least this priority, and no others. */
  holdFrom(priority: number): void {
    for (const [taskId, nomination] of this.#all)
      if (priorityOf(nomination.task) >= priority) this.#hold(nomination);
      else this.release(taskId);
  }

  /** Tasks nominated for this node. */
  on(nodeId: string): Iterable<string> {
    return this.#byNode.get(nodeId) ?? [];
  }

  /** Tasks of lower priority nominated for this node. */
  lowerOn(nodeId: string, priority: number): readonly string[] {
    const lower: string[] = [];
    for (const taskId of this.on(nodeId)) {
      const nomination = this.#all.get(taskId);
      if (nomination !== undefined && priorityOf(nomination.task) < priority) lower.push(taskId);
    }
    return lower;
  }

  #hold(nomination: Nomination): void {
    if (nomination.isHeld) return;
    nomination.isHeld = true;
    this.#view.nominate(nomination.task, nomination.nodeId);
  }
}
