/**
 * Evicts tasks whose node no longer suits them after a change; the orchestrator replaces them.
 * Deadlines of NoExecute taints are computed from stored values, so that a new leader continues
 * where the last one stopped.
 */
import type { Counter, Ms } from '#lib';
import { TaintEffect, TaskState } from '#proto';
import type { Node, Service } from '#proto';
import type { Commit, ReadTransaction, StoreEvent, Subscription } from '../../store/types.ts';
import { applyStep } from './apply-step.ts';
import type { LeaderLoop, LoopDependencies } from '../../base/loops/leader-loops.ts';
import { isRelevantNodeChange } from '../../base/loops/node-table.ts';
import type { Step } from './plan.ts';
import { planEvictions } from './plan-evictions.ts';
import { desire } from './plan-slot.ts';
import { ReconcileLoop } from '../../base/loops/reconcile-loop.ts';
import { tolerationsOf } from '../../base/tasks/service-config.ts';
import { isSame } from '../../base/tasks/task-comparer.ts';
import { DelayQueue } from '../../base/loops/delay-queue.ts';

/** Tasks checked per pass; the current node is always finished. */
const tasksPerPass = 5_000;

export class ConstraintEnforcer implements LeaderLoop {
  readonly #options: LoopDependencies;
  readonly #loop: ReconcileLoop;
  readonly #dirtyNodes = new Set<string>();
  /** Nodes with a NoExecute taint: newly assigned tasks must be checked. */
  readonly #tainted = new Set<string>();
  /** When the next task must leave a node. */
  readonly #rechecks = new DelayQueue();
  readonly #evicted: Counter;
  #watch: Subscription | undefined;

  constructor(options: LoopDependencies) {
    this.#options = options;
    this.#evicted = options.metrics.counter(
      'tessera_enforcer_tasks_evicted_total',
      'Tasks evicted because their node no longer suits them.',
    );
    this.#loop = new ReconcileLoop({
      ...options,
      name: 'enforcer',
      pass: () => this.#pass(),
      onFailure: () => this.#markAll(),
      catchUp: (signal) => options.store.readBarrier(signal),
    });
  }

  start(): void {
    this.#watch = this.#options.store.watch((commit) => this.#onCommit(commit), {
      name: 'constraint enforcer',
    });
    this.#markAll();
    this.#loop.start();
  }

  async stop(): Promise<void> {
    this.#watch?.cancel();
    await this.#loop.stop();
  }

  #markAll(): void {
    this.#options.store.view((tx) => {
      for (const node of tx.list('node')) {
        this.#noteTaints(node);
        this.#dirtyNodes.add(node.id);
      }
    });
    this.#loop.trigger();
  }

  #onCommit(commit: Commit): void {
    for (const event of commit.events) this.#apply(event);
    if (this.#dirtyNodes.size > 0) this.#loop.trigger();
  }

  #apply(event: StoreEvent): void {
    if (event.table === 'node') {
      if (event.kind === 'remove') {
        this.#tainted.delete(event.object.id);
        this.#rechecks.set(event.object.id, Infinity);
        return;
      }
      this.#noteTaints(event.object);
      if (event.kind === 'update' && isRelevantNodeChange(event.old, event.object))
        this.#dirtyNodes.add(event.object.id);
      return;
    }
    if (this.#tainted.size === 0 || event.kind === 'remove') return;
    if (event.table === 'task') {
      const { nodeId, assignedAtMs } = event.object;
      const isAssigned = event.kind === 'create' || event.old.assignedAtMs !== assignedAtMs;
      if (isAssigned && this.#tainted.has(nodeId)) this.#dirtyNodes.add(nodeId);
    } else if (event.table === 'service' && event.kind === 'update') {
      const [before, after] = [event.old, event.object].map(({ spec }) =>
        tolerationsOf(spec?.task),
      );
      if (!isSame(before, after)) for (const id of this.#tainted) this.#dirtyNodes.add(id);
    }
  }

  #noteTaints(node: Node): void {
    const taints = node.spec?.taints ?? [];
    if (taints.some(({ effect }) => effect === TaintEffect.NO_EXECUTE)) this.#tainted.add(node.id);
    else this.#tainted.delete(node.id);
  }

  async #pass(): Promise<Ms> {
    const { clock, store } = this.#options;
    const startedAt = clock.monotonic();
    const nowMs = clock.now();
    for (const nodeId of this.#rechecks.takeDue(nowMs)) this.#dirtyNodes.add(nodeId);
    const steps = store.view((tx) => this.#plan(tx, nowMs));
    if (this.#dirtyNodes.size > 0) this.#loop.trigger();
    this.#loop.triggerAt(this.#rechecks.nextAtMs);
    const costMs = clock.monotonic() - startedAt;
    if (steps.length > 0) {
      await store.batch(steps, applyStep);
      this.#evicted.inc({}, steps.length);
    }
    return costMs;
  }

  #plan(tx: ReadTransaction, nowMs: Ms): readonly Step[] {
    const serviceOf = (id: string): Service | undefined => tx.get('service', id);
    const steps: Step[] = [];
    let checked = 0;
    for (const nodeId of this.#dirtyNodes) {
      if (checked >= tasksPerPass) break;
      this.#dirtyNodes.delete(nodeId);
      const node = tx.get('node', nodeId);
      if (node === undefined) continue;
      const tasks = [...tx.tasksOfNode(nodeId)];
      checked += tasks.length;
      const enforcing = planEvictions(node, tasks, serviceOf, nowMs);
      this.#rechecks.set(nodeId, enforcing.recheckAtMs);
      for (const { task, message } of enforcing.evictions)
        steps.push({
          serviceId: task.serviceId,
          specVersion: undefined,
          changes: [desire(task, TaskState.SHUTDOWN, message)],
        });
    }
    return steps;
  }
}
