/**
 * Reconciles the tasks of all services, replicated and global, with their specs. On start it checks
 * everything, afterwards only services, slots and nodes affected by events. It is the only loop that
 * creates tasks, writes a service's update status and rolls back; the constraint enforcer and
 * preemption also raise a task's desired state.
 */
import { Pacer } from '#lib';
import type { Counter, Metrics, Ms } from '#lib';
import type { Service, Task } from '#proto';
import { JobRunState, TaskState } from '#proto';
import type { Commit, ReadTransaction, StoreEvent, Subscription } from '../../store/types.ts';
import { applyStep } from './apply-step.ts';
import type { LeaderLoop, LoopDependencies } from '../../base/loops/leader-loops.ts';
import { InitialSync } from '../../base/loops/initial-sync.ts';
import { isPreparationOver } from './lost-tasks.ts';
import { isKnownToAll } from '../../store/version-gate.ts';
import { isRelevantNodeChange, NodeTable } from '../../base/loops/node-table.ts';
import type { Plan, Step, PlanContext } from './plan.ts';
import { planOneNode, planOneSlot, planRemoval, planService } from './plan-service.ts';
import { ReconcileLoop } from '../../base/loops/reconcile-loop.ts';
import { isWaiting } from '../../base/tasks/dependencies.ts';
import { isHalted } from '../../base/tasks/halted.ts';
import { isJob } from '../../base/tasks/job-config.ts';
import { isGlobal, isOrdered, replicasOf } from '../../base/tasks/service-config.ts';
import { isFilled, slotKeyOf } from '../../base/tasks/slot.ts';
import { TaskIndex } from './task-index.ts';
import { isRunning, stateOf } from '../../base/tasks/task-state.ts';
import { isLeaving } from '../../base/tasks/volume-location.ts';
import { sharedVolumesIn } from '../../volumes/sole-writer.ts';
import { affectsClients, volumeVerdict } from '../../volumes/task-verdict.ts';
import { isInDeployment } from '../../base/tasks/update-order.ts';
import { isUpdatePaused, isUpdating } from '../../base/tasks/update-state.ts';
import { DelayQueue } from '../../base/loops/delay-queue.ts';
import { DisruptionBudgets } from '../../base/tasks/disruption-budgets.ts';
import { isActive } from './job-runs.ts';

/** Steps per pass; a pass also ends when its time slice is over. The rest follows in the next. */
export const stepsPerPass = 250;
/** Slots checked per pass; the current service is always finished. */
export const slotsPerPass = 5_000;
/** After a pass with this many steps the loop yields before the next. */
const manySteps = 25;
/**
 * A large service may use more steps, in proportion to its slots, since checking it is expensive.
 */
const stepsPerSlot = 1 / 10;
/** Upper limit of steps per pass. */
const stepsPerPassMax = 5_000;

/** Steps left for a service in a pass that has `steps` already. */
function stepQuota(slots: number, steps: number): number {
  const forSize = Math.min(stepsPerPassMax, Math.floor(slots * stepsPerSlot));
  return Math.max(1, stepsPerPass - steps, forSize);
}

const isOpen = (service: Service): boolean =>
  isUpdating(service) || isUpdatePaused(service) || isWaiting(service) || isHalted(service);

/** Counts job runs by result, for alerts on failed or skipped runs. */
class JobMetrics {
  readonly #ended: Counter;

  constructor(metrics: Metrics) {
    this.#ended = metrics.counter(
      'tessera_job_runs_total',
      'Job runs that have finished, and scheduled runs that were skipped.',
      ['result'],
    );
  }

  count(steps: readonly Step[]): void {
    for (const { changes } of steps)
      for (const change of changes) {
        if (change.kind !== 'service' || change.jobBefore === undefined) continue;
        const { jobBefore: before, set } = change;
        const active = new Set(before.runs.filter(isActive).map(({ number }) => number));
        for (const { number, state } of set.jobStatus?.runs ?? [])
          if (active.has(number) && state !== JobRunState.RUNNING)
            this.#ended.inc({ result: state === JobRunState.COMPLETE ? 'complete' : 'failed' });
        if ((set.jobStatus?.skippedAtMs ?? 0) !== before.skippedAtMs)
          this.#ended.inc({ result: 'skipped' });
      }
  }
}

export class ServiceOrchestrator implements LeaderLoop {
  readonly #options: LoopDependencies;
  readonly #loop: ReconcileLoop;
  readonly #index = new TaskIndex();
  readonly #nodes: NodeTable;
  readonly #globals = new Set<string>();
  /** Services with an update in progress: the start timeout of their tasks runs from the state STARTING. */
  readonly #updating = new Set<string>();
  readonly #rechecks = new DelayQueue();
  readonly #dirtyServices = new Set<string>();
  /** Slot keys by service id. */
  readonly #dirtySlots = new Map<string, Set<string>>();
  readonly #dirtyNodes = new Set<string>();
  /** Slots waiting for their disruption budget, by service. */
  readonly #budgetWaits = new Map<string, Set<string>>();
  readonly #created: Counter;
  readonly #jobs: JobMetrics;
  readonly #pacer: Pacer;
  /** Steps in the last pass. */
  #stepCount = 0;
  #held: ReadonlySet<string> = new Set();
  #first: InitialSync | undefined;
  #watch: Subscription | undefined;

  constructor(options: LoopDependencies) {
    this.#options = options;
    this.#nodes = new NodeTable(() => options.clock.monotonic());
    this.#pacer = new Pacer(options.clock, { itemsMax: 1, bytesMax: Infinity });
    this.#jobs = new JobMetrics(options.metrics);
    this.#created = options.metrics.counter(
      'tessera_orchestrator_tasks_created_total',
      'Tasks created by the orchestrator.',
    );
    this.#loop = new ReconcileLoop({
      ...options,
      name: 'orchestrator',
      pass: (signal) => this.#pass(signal),
      onFailure: () => this.#markAll(),
      catchUp: (signal) => options.store.readBarrier(signal),
    });
  }

  start(): void {
    const { store, clock } = this.#options;
    this.#first = new InitialSync(store, clock);
    this.#watch = store.watch((commit) => this.#onCommit(commit), { name: 'orchestrator' });
    this.#loop.start();
  }

  async stop(): Promise<void> {
    this.#watch?.cancel();
    await this.#loop.stop();
  }

  #noteService(service: Service): void {
    if (isGlobal(service)) this.#globals.add(service.id);
    if (isUpdating(service)) this.#updating.add(service.id);
    else this.#updating.delete(service.id);
    this.#dirtyServices.add(service.id);
  }

  #markAll(): void {
    this.#options.store.view((tx) => {
      for (const { id } of tx.list('service')) this.#dirtyServices.add(id);
    });
    for (const id of this.#index.serviceIds()) this.#dirtyServices.add(id);
    this.#loop.trigger();
  }

  async #load(tx: ReadTransaction, pacer: Pacer, signal: AbortSignal): Promise<void> {
    await this.#index.load(tx, pacer, signal);
    this.#nodes.load(tx);
    for (const service of tx.list('service')) this.#noteService(service);
    for (const id of this.#index.serviceIds()) this.#dirtyServices.add(id);
    this.#held = this.#nodes.held;
  }

  #onCommit(commit: Commit): void {
    if (this.#first?.defer(commit) !== true) this.#apply(commit);
  }

  #apply(commit: Commit): void {
    for (const event of commit.events) {
      this.#index.apply(event);
      this.#nodes.apply(event);
      this.#mark(event);
    }
    if (this.#nodes.held !== this.#held) this.#onHoldChanged();
    const isDirty = this.#dirtyServices.size + this.#dirtySlots.size + this.#dirtyNodes.size > 0;
    if (isDirty) this.#loop.trigger();
  }

  #onHoldChanged(): void {
    const { log } = this.#options;
    const count = this.#nodes.held.size;
    if (count > this.#held.size)
      log.error('more than half of the nodes went down at once: their tasks are not replaced', {
        nodes: count,
      });
    else log.info('fewer nodes down at once', { held: count });
    this.#held = this.#nodes.held;
    for (const id of this.#nodes.downIds()) this.#dirtyNodes.add(id);
  }

  #mark(event: StoreEvent): void {
    switch (event.table) {
      case 'service':
        if (event.kind === 'remove') {
          this.#globals.delete(event.object.id);
          this.#updating.delete(event.object.id);
          this.#budgetWaits.delete(event.object.id);
        }
        if (event.kind !== 'remove') this.#noteService(event.object);
        else this.#dirtyServices.add(event.object.id);
        break;
      case 'node':
        if (event.kind !== 'update' || isRelevantNodeChange(event.old, event.object))
          this.#dirtyNodes.add(event.object.id);
        break;
      case 'task':
        this.#markTask(event.kind, event.object, event.old);
        break;
      case 'volume':
        if (event.kind !== 'update' || event.old.nodeId === '') break;
        if (affectsClients(event.old, event.object))
          this.#options.store.view((tx) => {
            for (const { id } of tx.list('node')) this.#dirtyNodes.add(id);
          });
        if (
          isLeaving(event.object) ||
          event.object.operation?.isStopping === true ||
          event.object.epoch !== event.old.epoch ||
          event.object.nodeId !== event.old.nodeId
        )
          this.#dirtyNodes.add(event.old.nodeId);
        break;
      case 'cluster':
        break;
    }
  }

  #markTask(kind: 'create' | 'update' | 'remove', task: Task, old: Task | undefined): void {
    if (kind === 'remove') {
      // Nothing to do if the removal was intended.
      if (task.desiredState < TaskState.REMOVE) this.#dirtyServices.add(task.serviceId);
      return;
    }
    const watchedFrom = this.#updating.has(task.serviceId) ? TaskState.STARTING : TaskState.RUNNING;
    const isOfInterest =
      kind === 'create'
        ? task.desiredState === TaskState.READY
        : task.desiredState !== old?.desiredState ||
          (stateOf(task) !== old?.status?.state && stateOf(task) >= watchedFrom) ||
          (task.desiredState === TaskState.READY && isPreparationOver(task)) ||
          task.status?.localRestarts?.count !== old?.status?.localRestarts?.count ||
          isRunning(task) !== (old !== undefined && isRunning(old));
    if (!isOfInterest) return;
    this.#markSlot(task.serviceId, slotKeyOf(task));
    const waits = this.#budgetWaits.get(task.serviceId);
    if (waits === undefined) return;
    for (const key of waits) this.#markSlot(task.serviceId, key);
    this.#budgetWaits.delete(task.serviceId);
  }

  #markSlot(serviceId: string, key: string): void {
    const keys = this.#dirtySlots.get(serviceId);
    if (keys === undefined) this.#dirtySlots.set(serviceId, new Set([key]));
    else keys.add(key);
  }

  async #pass(signal: AbortSignal): Promise<Ms> {
    const { clock, store } = this.#options;
    await this.#first?.run(
      (tx, pacer) => this.#load(tx, pacer, signal),
      (commit) => this.#apply(commit),
    );
    // A large pass ended in a turn that also applied its entry and notified watchers: yield first.
    if (this.#stepCount >= manySteps) await this.#pacer.yield(signal);
    const startedAt = clock.monotonic();
    for (const key of this.#rechecks.takeDue(clock.now())) this.#wake(key);
    const steps: Step[] = [];
    store.view((tx) => this.#plan(tx, steps));
    const costMs = clock.monotonic() - startedAt;
    this.#loop.triggerAt(this.#rechecks.nextAtMs);
    this.#stepCount = steps.length;
    if (steps.length > 0) await store.batch(steps, applyStep);
    const createCount = steps.reduce(
      (sum, { changes }) => sum + changes.filter(({ kind }) => kind === 'create').length,
      0,
    );
    if (createCount > 0) this.#created.inc({}, createCount);
    this.#jobs.count(steps);
    return costMs;
  }

  #wake(key: string): void {
    const at = key.indexOf('/');
    if (at < 0) this.#dirtyServices.add(key);
    else this.#markSlot(key.slice(0, at), key.slice(at + 1));
  }

  #plan(tx: ReadTransaction, steps: Step[]): void {
    const context = this.#context(tx);
    const slice = new Pacer(this.#options.clock, { itemsMax: slotsPerPass, bytesMax: Infinity });
    this.#markSlotsOfNodes(tx);
    this.#planSlots(tx, context, steps, slice);
    let checked = 0;
    let isFull = false;
    // At least one service, however many slots were planned.
    for (const serviceId of this.#dirtyServices) {
      if (isFull) break;
      this.#dirtyServices.delete(serviceId);
      const slots = this.#index.slots(serviceId);
      const slotsMax = stepQuota(slots.size, steps.length);
      checked += slots.size;
      const service = tx.get('service', serviceId);
      const plan =
        service === undefined
          ? planRemoval(serviceId, slots)
          : planService(context, service, slots, { slotsMax, isLate: () => slice.isLate() });
      this.#take(serviceId, plan, steps);
      this.#rechecks.set(serviceId, plan.recheckAtMs);
      // Continues once these steps are written.
      if (plan.isUnfinished) this.#dirtyServices.add(serviceId);
      isFull = steps.length >= stepsPerPass || checked >= slotsPerPass || slice.shouldYield();
    }
    if (this.#dirtyServices.size > 0 || this.#dirtySlots.size > 0) this.#loop.trigger();
  }

  #planSlots(tx: ReadTransaction, context: PlanContext, steps: Step[], slice: Pacer): void {
    for (const [serviceId, keys] of this.#dirtySlots) {
      const service = tx.get('service', serviceId);
      // For these services, any task change can affect the whole service.
      if (service === undefined || isOpen(service) || isJob(service) || isOrdered(service))
        this.#dirtyServices.add(serviceId);
      const isWhole = service === undefined || this.#dirtyServices.has(serviceId);
      if (!isWhole && !service.isRemoving) {
        for (const key of keys) {
          if (steps.length >= stepsPerPass || slice.shouldYield()) return;
          keys.delete(key);
          this.#planSlot(context, service, key, steps);
        }
      }
      this.#dirtySlots.delete(serviceId);
    }
  }

  #planSlot(context: PlanContext, service: Service, key: string, steps: Step[]): void {
    const slot = this.#index.slot(service.id, key);
    if (slot === undefined || !isFilled(slot)) {
      // Possibly a node that became eligible for a global service.
      if (isGlobal(service)) this.#take(service.id, planOneNode(context, service, key), steps);
      else if (this.#index.filledCount(service.id) < replicasOf(service))
        this.#dirtyServices.add(service.id);
      return;
    }
    this.#take(service.id, planOneSlot(context, service, slot), steps);
  }

  #take(serviceId: string, plan: Plan, steps: Step[]): void {
    for (const step of plan.steps) steps.push(step);
    for (const { key, atMs, isForBudget } of plan.slotRechecks) {
      this.#rechecks.set(`${serviceId}/${key}`, atMs);
      if (!isForBudget) continue;
      const waits = this.#budgetWaits.get(serviceId);
      if (waits === undefined) this.#budgetWaits.set(serviceId, new Set([key]));
      else waits.add(key);
    }
  }

  /**
   * Marks the slots affected by changed nodes: those of their tasks, and of every global service.
   */
  #markSlotsOfNodes(tx: ReadTransaction): void {
    for (const nodeId of this.#dirtyNodes) {
      for (const task of tx.tasksOfNode(nodeId)) this.#markSlot(task.serviceId, slotKeyOf(task));
      for (const serviceId of this.#globals) this.#markSlot(serviceId, nodeId);
    }
    this.#dirtyNodes.clear();
  }

  #context(tx: ReadTransaction): PlanContext {
    const { clock, random } = this.#options;
    return {
      nowMs: clock.now(),
      random,
      node: (id) => this.#nodes.get(id),
      nodes: () => this.#nodes.all(),
      tasksOfNode: (id) => tx.tasksOfNode(id),
      isInDeployment: (service) => isInDeployment(tx, service),
      replaceAtMs: (node) => this.#nodes.replaceAtMs(node),
      downForMs: (node) => this.#nodes.downForMs(node),
      keepsLostTasks: tx.count('cluster') === 0 || isKnownToAll(tx, 'Task.isLost'),
      budgets: DisruptionBudgets.of(tx),
      isSharedVolume: sharedVolumesIn(tx),
      volumeVerdict: (task) => volumeVerdict(tx, task),
    };
  }
}
