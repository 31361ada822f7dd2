/**
 * Connects the scheduler to the store: schedules pending tasks by priority, writes the results, and
 * records why the rest stays pending. Owns a task's node and nomination and its transitions PENDING
 * to ASSIGNED, and PENDING to SHUTDOWN for tasks that are no longer needed; also stops preempted
 * tasks.
 *
 * A pass runs in slices so that the event loop stays responsive. Commits that arrive during a pass are
 * queued until the next pass: every decision is based on one state of the cluster.
 */
import { Pacer } from '#lib';
import type { Ms, Timer } from '#lib';
import { Meter, requeueHint } from '#scheduler';
import type { FilterName, Pause, Placement, RequeueHint } from '#scheduler';
import type { Task } from '#proto';
import type { LeaderLoop, LoopDependencies } from '../../base/loops/leader-loops.ts';
import { ReconcileLoop } from '../../base/loops/reconcile-loop.ts';
import type { Commit, ReadTransaction, StoreEvent, Subscription } from '../../store/types.ts';
import { DisruptionBudgets } from '../../base/tasks/disruption-budgets.ts';
import { attempt } from './attempt.ts';
import type { Attempt, AttemptContext, PlannedPreemption } from './attempt.ts';
import { Debounce } from './debounce.ts';
import { SchedulingState, isPending } from './scheduling-state.ts';
import { SchedulingMetrics } from './scheduling-metrics.ts';
import type { TaskGroup } from './task-queue.ts';
import { applyWrite } from './scheduling-writes.ts';
import type { SchedulingWrite } from './scheduling-writes.ts';

/** Maximum tasks scheduled per pass; the rest follows in the next. */
const triedPerPass = 5_000;
/** Maximum explanations written per pass; the rest follows a moment later. */
const explainedPerPass = 200;
const explainAgainMs: Ms = 1_000;
/** Maximum searches for preemption victims per pass: each checks every node. */
const preemptionsPerPass = 100;
/** Bursts of events are handled together. */
const debounceLimits = { quietMs: 50, latestMs: 1_000 };
/** With this many active tasks a pass starts without waiting for more. */
const enoughTasks = 1_000;
/** Work units per turn of the event loop; a few milliseconds. */
export const unitsPerSlice = 50_000;
/** With this many writes the loop yields before writing them. */
const writesWithoutPause = 100;
/** Objects loaded per turn of the event loop. */
export const intakePerSlice = 500;

export class SchedulingLoop implements LeaderLoop {
  readonly #options: LoopDependencies;
  readonly #loop: ReconcileLoop;
  readonly #state: SchedulingState;
  readonly #metrics: SchedulingMetrics;
  readonly #debounce: Debounce;
  readonly #pacer: Pacer;
  /** Commits received during a pass. */
  readonly #inbox: Commit[] = [];
  /** Explanations not written yet. */
  readonly #unexplained = new Map<string, string>();
  /** State at the start of the term, until it is loaded. */
  #first: ReadTransaction | undefined;
  /** Whether commits are queued in the inbox. */
  #isBusy = true;
  #costMs: Ms = 0;
  #explainTimer: Timer | undefined;
  #watch: Subscription | undefined;

  constructor(options: LoopDependencies) {
    this.#options = options;
    const { clock, store } = options;
    this.#state = new SchedulingState(options.images);
    this.#metrics = new SchedulingMetrics(options.metrics);
    this.#pacer = new Pacer(clock, { itemsMax: intakePerSlice, bytesMax: Infinity });
    this.#loop = new ReconcileLoop({
      ...options,
      name: 'scheduler',
      pass: (signal) => this.#pass(signal),
      onFailure: () => this.#state.queue.wakeAll(),
      catchUp: (signal) => store.readBarrier(signal),
    });
    this.#debounce = new Debounce(clock, debounceLimits, () => this.#loop.trigger());
  }

  start(): void {
    const { store } = this.#options;
    this.#first = store.readSnapshot();
    this.#watch = store.watch((commit) => this.#onCommit(commit), { name: 'scheduler' });
    this.#loop.start();
  }

  async stop(): Promise<void> {
    this.#watch?.cancel();
    this.#debounce.stop();
    this.#explainTimer?.cancel();
    await this.#loop.stop();
  }

  #onCommit(commit: Commit): void {
    if (this.#isBusy || commit.events.length > intakePerSlice) {
      this.#inbox.push(commit);
      if (!this.#isBusy) this.#loop.trigger();
      return;
    }
    const { arrivalCount } = this.#state;
    for (const event of commit.events) this.#state.apply(event);
    // Only new tasks extend the wait: other events may keep arriving forever.
    if (this.#state.arrivalCount > arrivalCount)
      this.#debounce.touch(this.#state.queue.sizes.active >= enoughTasks);
    else if (this.#state.isDue) this.#debounce.nudge();
  }

  async #pass(signal: AbortSignal): Promise<Ms> {
    const { clock, store } = this.#options;
    this.#debounce.handled();
    this.#isBusy = true;
    this.#costMs = 0;
    await this.#sync(signal);
    const nowMs = clock.now();
    const { queue } = this.#state;
    queue.wakeDue(nowMs);
    queue.wake(this.#state.takeWakes(), nowMs, (group, nodeId) =>
      this.#requeueHintOf(group, nodeId),
    );
    const writes = await this.#decide(signal, nowMs);
    this.#metrics.queued(queue.sizes);
    if (writes.length > 0) {
      const decidedOn = (nodeId: string) => this.#state.view.node(nodeId)?.node;
      const context = { nowMs, decidedOn, random: this.#options.random };
      // The batch is submitted at once, and its first transactions run in the same turn.
      if (writes.length >= writesWithoutPause) await this.#pacer.yield(signal);
      try {
        await store.batch(writes, (tx, write) => applyWrite(tx, write, context));
      } finally {
        await this.#settle(writes, signal);
      }
    }
    this.#isBusy = this.#inbox.length > 0;
    if (this.#isBusy || this.#state.isDue) this.#loop.trigger();
    this.#loop.triggerAt(queue.nextAtMs);
    return this.#costMs;
  }

  /** Loads the state at the start of the term, then applies queued commits. */
  async #sync(signal: AbortSignal): Promise<void> {
    const first = this.#first;
    const state = this.#state;
    if (first !== undefined) {
      for (const { spec } of first.list('cluster')) state.setScoring(spec?.scheduling);
      for (const node of first.list('node')) {
        state.setNode(node);
        if (this.#pacer.shouldYield()) await this.#pacer.yield(signal);
      }
      for (const volume of first.list('volume')) state.setVolume(volume);
      for (const task of first.list('task')) {
        state.note(task);
        if (this.#pacer.shouldYield()) await this.#pacer.yield(signal);
      }
      this.#first = undefined;
    }
    // Commits that arrive in the meantime are left for the next pass.
    for (const { events } of this.#inbox.splice(0)) await this.#applyAll(events, signal);
  }

  async #applyAll(events: readonly StoreEvent[], signal: AbortSignal): Promise<void> {
    for (const event of events) {
      this.#state.apply(event);
      if (this.#pacer.shouldYield()) await this.#pacer.yield(signal);
    }
  }

  /** A nominated task is retried as soon as a task leaves its node. */
  #requeueHintOf(group: TaskGroup, nodeId: string): RequeueHint {
    const { view, nominations } = this.#state;
    for (const taskId of nominations.on(nodeId)) if (group.tasks.has(taskId)) return 'immediately';
    for (const task of group.tasks.values()) {
      if (task.nodeId === '' || task.nodeId === nodeId) return requeueHint(view, task, nodeId);
    }
    return 'skip';
  }

  async #decide(signal: AbortSignal, nowMs: Ms): Promise<readonly SchedulingWrite[]> {
    const { queue, nominations, unwanted } = this.#state;
    const writes: SchedulingWrite[] = [...unwanted.keys()].map((taskId) => ({
      kind: 'end',
      taskId,
    }));
    unwanted.clear();
    const context = this.#context(nowMs);
    let triedCount = 0;
    while (triedCount < triedPerPass) {
      const group = queue.next();
      if (group === undefined) break;
      triedCount += await this.#tryGroup(context, group, triedPerPass - triedCount, writes, signal);
    }
    nominations.holdFrom(-Infinity);
    this.#writeExplanations(writes);
    return writes;
  }

  /**
   * Schedules up to `countMax` tasks of the group. If tasks bound to nodes are refused, the others
   * are tried too, since each has its own node; unbound tasks are all refused for the same reasons.
   * Returns the number of tasks tried.
   */
  async #tryGroup(
    context: AttemptContext,
    group: TaskGroup,
    countMax: number,
    writes: SchedulingWrite[],
    signal: AbortSignal,
  ): Promise<number> {
    const { queue } = this.#state;
    const all = [...group.tasks.values()];
    const isBound = all[0]?.nodeId !== '';
    const placed: string[] = [];
    let refusedBy: ReadonlySet<FilterName> | undefined;
    let isUnfinished = false;
    let triedCount = 0;
    do {
      const tasks = all.slice(triedCount, triedCount + countMax);
      triedCount += tasks.length;
      const costBefore = this.#costMs;
      const result = await this.#inSlices(attempt(context, tasks), signal);
      this.#note(result, writes);
      this.#metrics.attempted(result, this.#costMs - costBefore);
      for (const { task } of result.placed) placed.push(task.id);
      if (result.filters !== undefined) refusedBy = (refusedBy ?? new Set()).union(result.filters);
      isUnfinished ||= result.isUnfinished;
      if (!isBound) this.#noteAlike(all.slice(triedCount), result);
    } while (isBound && refusedBy !== undefined && triedCount < all.length);
    queue.endTry(group.key, { placed, refusedBy, isUnfinished }, context.nowMs);
    return triedCount;
  }

  /** Tasks that were not tried get the same explanation as those that were. */
  #noteAlike(others: readonly Task[], { refused }: Attempt): void {
    const { nominations } = this.#state;
    const explanation = refused.findLast(
      ({ task }) => nominations.nodeOf(task.id) === undefined,
    )?.explanation;
    if (explanation === undefined) return;
    for (const { id, status } of others)
      if (status?.error !== explanation && nominations.nodeOf(id) === undefined)
        this.#unexplained.set(id, explanation);
  }

  #context(nowMs: Ms): AttemptContext {
    const { store, random } = this.#options;
    const { view, nominations, scoring } = this.#state;
    let image: ReadTransaction | undefined;
    let budgets: DisruptionBudgets | undefined;
    const imageOf = (): ReadTransaction => (image ??= store.readSnapshot());
    return {
      view,
      nominations,
      scoring,
      nowMs,
      meter: new Meter(unitsPerSlice, () => this.#pacer.isLate()),
      tasksOfNode: (nodeId) => imageOf().tasksOfNode(nodeId),
      budgets: () => (budgets ??= DisruptionBudgets.of(imageOf())),
      mayPreempt: this.#state.areAllNodesKnown,
      chosenVictims: new Set(),
      offset: (nodeCount) => random.below(Math.max(1, nodeCount)),
      preemptionsLeft: preemptionsPerPass,
    };
  }

  /** Runs a sliced decision to completion, yielding to the event loop at each pause. */
  async #inSlices<R>(steps: Generator<Pause, R>, signal: AbortSignal): Promise<R> {
    const { clock } = this.#options;
    for (;;) {
      const startedAt = clock.monotonic();
      const { done, value } = steps.next();
      this.#costMs += clock.monotonic() - startedAt;
      if (done === true) return value;
      await this.#pacer.yield(signal);
    }
  }

  #note(result: Attempt, writes: SchedulingWrite[]): void {
    for (const placement of result.placed) writes.push({ kind: 'assign', placement });
    for (const preemption of result.preemptions) writes.push({ kind: 'preempt', preemption });
    const unnominated = new Set(result.unnominated);
    for (const { task, explanation } of result.refused) {
      this.#unexplained.delete(task.id);
      if (unnominated.has(task.id)) {
        const taskId = task.id;
        writes.push({ kind: 'explain', taskId, explanation, isUnnominated: true });
      } else if (task.status?.error !== explanation) this.#unexplained.set(task.id, explanation);
    }
  }

  /**
   * Explanations are for users only and may be delayed so that many of them do not hold up
   * placements.
   */
  #writeExplanations(writes: SchedulingWrite[]): void {
    let count = 0;
    for (const [taskId, explanation] of this.#unexplained) {
      if (++count > explainedPerPass) break;
      this.#unexplained.delete(taskId);
      if (this.#state.queue.has(taskId))
        writes.push({ kind: 'explain', taskId, explanation, isUnnominated: false });
    }
    if (this.#unexplained.size === 0) return;
    this.#explainTimer ??= this.#options.clock.after(explainAgainMs, () => {
      this.#explainTimer = undefined;
      this.#loop.trigger();
    });
  }

  /** Reverts decisions that the store rejected; they are tried again. */
  async #settle(writes: readonly SchedulingWrite[], signal: AbortSignal): Promise<void> {
    const { store } = this.#options;
    let assignedCount = 0;
    for (const write of writes) {
      store.view((tx) => {
        if (write.kind === 'assign' && this.#isAssigned(tx, write.placement)) assignedCount++;
        else if (write.kind === 'preempt') this.#settlePreemption(tx, write.preemption);
        else if (write.kind === 'end') this.#settleEnd(tx, write.taskId);
      });
      if (this.#pacer.shouldYield()) await this.#pacer.yield(signal);
    }
    if (assignedCount > 0) this.#metrics.assigned(assignedCount);
  }

  #settleEnd(tx: ReadTransaction, taskId: string): void {
    const present = tx.get('task', taskId);
    if (present !== undefined && isPending(present)) this.#state.note(present);
  }

  #isAssigned(tx: ReadTransaction, { task: { id }, nodeId }: Placement): boolean {
    const { view } = this.#state;
    const present = tx.get('task', id);
    if (present !== undefined && !isPending(present)) return true;
    view.forget(id, present);
    // Other tasks may have been refused because of it.
    this.#state.wake('task-left', nodeId);
    if (present !== undefined) this.#state.note(present);
    return false;
  }

  #settlePreemption(tx: ReadTransaction, { task, victims, nodeId }: PlannedPreemption): void {
    const state = this.#state;
    // The search has removed the victims from the view; restore them.
    for (const { id } of victims) {
      const victim = tx.get('task', id);
      if (victim !== undefined) state.note(victim);
    }
    const present = tx.get('task', task.id);
    if (present !== undefined) state.note(present);
    if (present?.nominatedNodeId === nodeId) this.#metrics.preempted(victims.length);
    else state.queue.retry(task.id);
  }
}
