/**
 * The control loop that moves tasks, either on request (recorded in cluster.rebalance, so that a
 * new leader continues) or automatically once a new node has been ready for a minute.
 * Level-triggered: each round plans from the current state, starts the moves that disruption
 * budgets allow, and ends when none is left.
 */
import type { Counter, Ms } from '#lib';
import { NodeState, RebalanceStatus, TaskState } from '#proto';
import type { Cluster, Task } from '#proto';
import type { Move } from '#scheduler';
import type { LeaderLoop, LoopDependencies } from '../../base/loops/leader-loops.ts';
import { applyStep } from '../orchestrator/apply-step.ts';
import { isRelevantNodeChange } from '../../base/loops/node-table.ts';
import { stepOf } from '../orchestrator/plan.ts';
import type { PlanContext } from '../orchestrator/plan.ts';
import { desire } from '../orchestrator/plan-slot.ts';
import { ReconcileLoop } from '../../base/loops/reconcile-loop.ts';
import { ClusterSnapshot } from '../../base/objects/cluster-snapshot.ts';
import { replaceSlot } from '../orchestrator/replace-slot.ts';
import { sharedVolumesIn } from '../../volumes/sole-writer.ts';
import { orderOf } from '../../base/tasks/update-order.ts';
import { bySuccession, slotKeyOf } from '../../base/tasks/slot.ts';
import { isRunning, isWanted } from '../../base/tasks/task-state.ts';
import type {
  ReadTransaction,
  StoreEvent,
  Subscription,
  WriteTransaction,
} from '../../store/types.ts';
import { DisruptionBudgets } from '../../base/tasks/disruption-budgets.ts';
import { gainDescriptions, planMoves } from './plan-moves.ts';
import { beginRound, movesInProgress } from './round.ts';

/** Minimum time a node must be ready before tasks move to it automatically. */
export const stableMs: Ms = 60_000;
/** Interval between rounds while tasks are moving. */
const roundMs: Ms = 1_000;
/** Moves planned per round: more than can start, so that blocked services do not hold up others. */
const movesPerPlan = 100;

export class Rebalancer implements LeaderLoop {
  readonly #options: LoopDependencies;
  readonly #loop: ReconcileLoop;
  readonly #started: Counter;
  readonly #givenUp: Counter;
  /** Automatic mode: nodes have changed since the last plan that found nothing to move. */
  #isDirty = true;
  #cluster: Cluster | undefined;
  #offset = 0;
  #watch: Subscription | undefined;

  constructor(options: LoopDependencies) {
    this.#options = options;
    const { metrics } = options;
    this.#started = metrics.counter(
      'tessera_rebalance_moves_total',
      'Moves started by rebalancing.',
      ['gain'],
    );
    this.#givenUp = metrics.counter(
      'tessera_rebalance_moves_given_up_total',
      'Moves that timed out; the task stayed on its node.',
    );
    this.#loop = new ReconcileLoop({
      ...options,
      name: 'rebalancer',
      pass: (signal) => this.#pass(signal),
      onFailure: () => {
        this.#isDirty = true;
        this.#loop.trigger();
      },
      catchUp: (signal) => options.store.readBarrier(signal),
    });
  }

  start(): void {
    this.#options.store.view((tx) => {
      for (const cluster of tx.list('cluster')) this.#cluster = cluster;
    });
    this.#watch = this.#options.store.watch(
      ({ events }) => {
        for (const event of events) this.#note(event);
      },
      { name: 'rebalancer' },
    );
    this.#loop.start();
  }

  async stop(): Promise<void> {
    this.#watch?.cancel();
    await this.#loop.stop();
  }

  #note(event: StoreEvent): void {
    if (event.table === 'cluster' && event.kind !== 'remove') {
      this.#cluster = event.object;
      const isNew = event.old?.rebalance?.requestedAtMs !== event.object.rebalance?.requestedAtMs;
      const isAuto = this.#isAuto && event.old?.spec?.scheduling?.autoRebalance !== true;
      if (isAuto) this.#isDirty = true;
      if (isNew || isAuto) this.#loop.trigger();
    } else if (event.table === 'node') {
      const isOfInterest = event.kind !== 'update' || isRelevantNodeChange(event.old, event.object);
      if (!isOfInterest) return;
      this.#isDirty = true;
      if (this.#isAuto) this.#loop.trigger();
    }
  }

  get #isAuto(): boolean {
    return this.#cluster?.spec?.scheduling?.autoRebalance === true;
  }

  get #isRequested(): boolean {
    const { requestedAtMs = 0, finishedAtMs = 0 } = this.#cluster?.rebalance ?? {};
    return requestedAtMs > 0 && finishedAtMs === 0;
  }

  async #pass(signal: AbortSignal): Promise<Ms> {
    const { clock, store } = this.#options;
    if (!this.#isRequested && !(this.#isAuto && this.#isDirty)) return 0;
    const startedAt = clock.monotonic();
    if (!this.#isRequested) {
      const stableAtMs = store.view((tx) => stableAt(tx));
      if (stableAtMs > clock.now()) {
        this.#loop.triggerAt(stableAtMs);
        return clock.monotonic() - startedAt;
      }
    }
    // Later changes set it again.
    this.#isDirty = false;
    const hasMore = await this.#round(signal);
    if (hasMore) {
      this.#isDirty = true;
      this.#loop.triggerAt(clock.now() + roundMs);
    }
    return clock.monotonic() - startedAt;
  }

  /** Returns whether there is more to do. */
  async #round(signal: AbortSignal): Promise<boolean> {
    const { clock, store, images } = this.#options;
    const isRequested = this.#isRequested;
    const snapshot = await ClusterSnapshot.of(
      { image: store.readSnapshot(), images },
      clock,
      signal,
    );
    const inProgress = movesInProgress(snapshot.image, snapshot.nowMs);
    const late = inProgress.filter(({ isLate }) => isLate).map(({ task }) => task);
    if (late.length > 0) await this.#giveUp(late);
    const plan = planMoves(snapshot, {
      movesMax: movesPerPlan,
      offset: this.#offset,
      // Automatic rebalancing leaves recently started tasks alone.
      runMinMs: isRequested ? 0 : stableMs,
    });
    const { begun, blocked } = beginRound(snapshot.image, plan.moves, inProgress);
    if (begun.length > 0) await this.#begin(begun, snapshot);
    const isRotating =
      !plan.isWhole && plan.moves.length === 0 && this.#offset < snapshot.view.nodeCount;
    this.#offset = isRotating ? this.#offset + offsetStep : 0;
    const hasMore = begun.length + inProgress.length > 0 || isRotating;
    if (!hasMore && isRequested) await this.#finish(plan.moves.length, [...blocked], snapshot);
    return hasMore;
  }

  async #begin(moves: readonly Move[], snapshot: ClusterSnapshot): Promise<void> {
    const { store, log, clock, random } = this.#options;
    const nowMs = clock.now();
    const world = (tx: ReadTransaction): PlanContext => ({
      nowMs,
      random,
      node: (id) => tx.get('node', id),
      nodes: () => tx.list('node'),
      replaceAtMs: () => Infinity,
      budgets: DisruptionBudgets.of(tx),
      isSharedVolume: sharedVolumesIn(tx),
    });
    let count = 0;
    await store.batch(moves, (tx, move) => {
      if (!beginMove(tx, world(tx), move, snapshot)) return;
      count++;
      this.#started.inc({ gain: move.gain });
    });
    if (count === 0) return;
    log.info('moving tasks', { count });
    if (!this.#isRequested) return;
    await store.update((tx) => {
      for (const cluster of tx.list('cluster')) {
        const status = cluster.rebalance ?? RebalanceStatus.create();
        const rebalance = { ...status, moved: status.moved + count };
        tx.update('cluster', { ...cluster, rebalance });
      }
    });
  }

  async #giveUp(tasks: readonly Task[]): Promise<void> {
    const { store } = this.#options;
    await store.batch(tasks, (tx, { id, serviceId }) => {
      const service = tx.get('service', serviceId);
      if (service === undefined) return;
      const message = 'the move timed out';
      applyStep(tx, stepOf(service, [desire({ id } as Task, TaskState.SHUTDOWN, message)]));
    });
    this.#givenUp.inc({}, tasks.length);
  }

  async #finish(
    leftCount: number,
    blocked: readonly string[],
    snapshot: ClusterSnapshot,
  ): Promise<void> {
    const names = blocked.map((id) => snapshot.image.get('service', id)?.spec?.name ?? id);
    const message =
      leftCount === 0
        ? ''
        : `${leftCount === 1 ? '1 task was' : `${leftCount} tasks were`} not moved: ` +
          (names.length > 0
            ? `the disruption budget of ${names.slice(0, 5).join(', ')} does not allow it`
            : 'the cluster has changed in the meantime');
    await this.#options.store.update((tx) => {
      for (const cluster of tx.list('cluster')) {
        const status = cluster.rebalance;
        // Requested again in the meantime: that request is not finished.
        if (
          status === undefined ||
          status.requestedAtMs !== this.#cluster?.rebalance?.requestedAtMs
        )
          continue;
        const rebalance = { ...status, finishedAtMs: this.#options.clock.now(), message };
        tx.update('cluster', { ...cluster, rebalance });
      }
    });
  }
}

/** Start offset added after an incomplete plan. */
const offsetStep = 64;

/**
 * When every ready node will have been ready for `stableMs`; nodes in UNKNOWN state delay it
 * likewise.
 */
function stableAt(tx: ReadTransaction): Ms {
  let atMs = 0;
  for (const { status } of tx.list('node'))
    if (status?.state === NodeState.READY || status?.state === NodeState.UNKNOWN)
      atMs = Math.max(atMs, status.changedAtMs + stableMs);
  return atMs;
}

/** Rechecks the task in the transaction; returns whether the move started. */
function beginMove(
  tx: WriteTransaction,
  world: PlanContext,
  move: Move,
  snapshot: ClusterSnapshot,
): boolean {
  const { task: planned, toNodeId, gain } = move;
  const task = tx.get('task', planned.id);
  const service = tx.get('service', planned.serviceId);
  if (task === undefined || service === undefined || service.isRemoving) return false;
  if (!isRunning(task) || !isWanted(task) || task.nodeId !== planned.nodeId) return false;
  const key = slotKeyOf(task);
  const tasks = [...tx.tasksOfService(service.id)]
    .filter((one) => slotKeyOf(one) === key)
    .toSorted(bySuccession);
  if (tasks.some((one) => one !== task && isWanted(one))) return false;
  const slot = { key, number: task.slot, nodeId: '', tasks };
  const step = replaceSlot(world, service, slot, {
    order: orderOf(service, false),
    message: `moved to ${snapshot.nodeName(toNodeId)} by rebalancing: ${gainDescriptions[gain]}`,
    restartCount: task.restartCount,
    movedFromNodeId: task.nodeId,
  });
  applyStep(tx, step);
  return true;
}
