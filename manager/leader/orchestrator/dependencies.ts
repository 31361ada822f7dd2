/** Lets services start once their dependencies are satisfied. A condition that was met once is not rechecked. */
import type { Ms } from '#lib';
import { DependencyCondition, DependencyStatus, NodeState, TaskState } from '#proto';
import { RestartCondition, UpdateState } from '#proto';
import type { JobStatus, Service, ServiceDependency, Task } from '#proto';
import type { LeaderLoop, LoopDependencies } from '../../base/loops/leader-loops.ts';
import { ReconcileLoop } from '../../base/loops/reconcile-loop.ts';
import type { Commit, StoreEvent, Subscription } from '../../store/types.ts';
import type { ReadTransaction, WriteTransaction } from '../../store/types.ts';
import { isWaiting } from '../../base/tasks/dependencies.ts';
import { isSkipped } from '../../base/tasks/halted.ts';
import { isJob } from '../../base/tasks/job-config.ts';
import { isGlobal, replicasOf, restartConfigOf } from '../../base/tasks/service-config.ts';
import { slotKeyOf } from '../../base/tasks/slot.ts';
import { TaskComparer } from '../../base/tasks/task-comparer.ts';
import { isWanted, stateOf } from '../../base/tasks/task-state.ts';
import { isUpdating, updateStateOf } from '../../base/tasks/update-state.ts';
import { isExpectedOn } from './global.ts';
import { isActive } from './job-runs.ts';
import { isRelevantNodeChange } from '../../base/loops/node-table.ts';
import { isGivenUp } from './restart.ts';
import { filledSlots, hasFailedForGood, progressOf } from './service-progress.ts';
import type { ServiceProgress } from './service-progress.ts';

/** Whether every slot has a task that has been started with the current spec. It may have exited since. */
function hasStarted(tx: ReadTransaction, service: Service, tasks: readonly Task[]): boolean {
  if (isWaiting(service)) return false;
  if (isSkipped(service)) return true;
  const run = service.jobStatus?.lastRun ?? 0;
  const started = new Set(isJob(service) ? [] : finishedSlots(tx, service, tasks));
  let isOldLeft = false;
  for (const task of tasks) {
    const hasBegun = stateOf(task) >= TaskState.STARTING && stateOf(task) <= TaskState.COMPLETE;
    if (task.jobRun === run && isWanted(task) && hasBegun) started.add(slotKeyOf(task));
    const isOnDownNode =
      isGlobal(service) && tx.get('node', task.nodeId)?.status?.state === NodeState.DOWN;
    if (isWanted(task) && !isOnDownNode && awaitsUpdate(service, task)) isOldLeft = true;
  }
  if (isJob(service)) return started.size > 0 || service.jobStatus?.runs.some(isActive) === false;
  if (isOldLeft) return false;
  const nodes = isGlobal(service)
    ? [...tx.list('node')].filter((node) => isExpectedOn(service, node)).length
    : replicasOf(service);
  return started.size >= nodes;
}

/** The keys of the slots whose task has run with the current spec, has exited, and is not restarted. */
function finishedSlots(
  tx: ReadTransaction,
  service: Service,
  tasks: readonly Task[],
): readonly string[] {
  const restart = restartConfigOf(service.spec?.task);
  if (restart.condition === RestartCondition.ANY && restart.attemptsMax === 0) return [];
  const comparer = new TaskComparer(service, (id) => tx.get('node', id));
  return [...filledSlots(tasks)].flatMap(([key, members]) => {
    const last = members.at(-1);
    if (last === undefined || comparer.isOutdated(last)) return [];
    const hasExited = stateOf(last) === TaskState.COMPLETE || stateOf(last) === TaskState.FAILED;
    return hasExited && isGivenUp(members, last, restart) ? key : [];
  });
}

/** Whether the task is waiting to be replaced by an update. */
function awaitsUpdate(service: Service, { specVersion }: Task): boolean {
  const isOpen = isUpdating(service) || updateStateOf(service) === UpdateState.NONE;
  return isOpen && specVersion !== service.specVersion;
}

/** `failed`: it cannot be met until the service is changed. */
export function judgeDependency(
  tx: ReadTransaction,
  { service: name, condition, isOptional }: ServiceDependency,
  nowMs: Ms,
): ServiceProgress {
  const service = tx.serviceByName(name);
  // Jobs with a time to live may be removed as soon as they have completed.
  if (service === undefined || (service.isRemoving && !isJob(service)))
    return isOptional
      ? { kind: 'done' }
      : { kind: 'failed', message: 'it does not exist', task: undefined };
  if (service.isStopped) return { kind: 'under-way', recheckAtMs: Infinity };
  const tasks = [...tx.tasksOfService(service.id)];
  if (condition === DependencyCondition.STARTED) {
    if (hasStarted(tx, service, tasks)) return { kind: 'done' };
    if (!hasFailedForGood(service, tasks)) return { kind: 'under-way', recheckAtMs: Infinity };
  }
  const progress = progressOf({
    service,
    tasks,
    nowMs,
    sinceMs: service.meta?.createdAtMs ?? 0,
    // A service that was rolled back still satisfies the dependency.
    isRollback: true,
    isMonitored: false,
    node: (id) => tx.get('node', id),
    nodes: () => tx.list('node'),
  });
  return progress.kind === 'failed' && isOptional ? { kind: 'done' } : progress;
}

type Judge = (tx: ReadTransaction, dependency: ServiceDependency) => ServiceProgress;

/** Evaluates each version of a service once, however many others wait for it. */
function judgeOnce(nowMs: Ms): Judge {
  const known = new Map<string, ServiceProgress>();
  return (tx, dependency) => {
    const { service, condition, isOptional } = dependency;
    const { id = '', meta } = tx.serviceByName(service) ?? {};
    const key = `${id}/${meta?.version ?? 0}/${condition}/${isOptional}`;
    const progress = known.get(key) ?? judgeDependency(tx, dependency, nowMs);
    known.set(key, progress);
    return progress;
  };
}

interface Waiting {
  /** Names of services. */
  readonly left: readonly string[];
  readonly recheckAtMs: Ms;
}

/** The dependencies whose condition does not hold yet. */
function waitingOf(
  tx: ReadTransaction,
  { spec, dependencyStatus }: Service,
  judge: Judge,
): Waiting {
  const dependencies = new Map(spec?.dependsOn.map((one) => [one.service, one]));
  let recheckAtMs = Infinity;
  const left = (dependencyStatus?.waitingFor ?? []).filter((name) => {
    const dependency = dependencies.get(name);
    // The user has removed it.
    if (dependency === undefined) return false;
    const progress = judge(tx, dependency);
    if (progress.kind === 'under-way') recheckAtMs = Math.min(recheckAtMs, progress.recheckAtMs);
    return progress.kind !== 'done';
  });
  return { left, recheckAtMs };
}

/** Resets the start time of active runs: time spent waiting for dependencies does not count. */
function released(status: JobStatus | undefined, nowMs: Ms): JobStatus | undefined {
  return (
    status && {
      ...status,
      runs: status.runs.map((run) => (isActive(run) ? { ...run, startedAtMs: nowMs } : run)),
    }
  );
}

function update(tx: WriteTransaction, serviceId: string, judge: Judge, nowMs: Ms): void {
  const service = tx.get('service', serviceId);
  if (service === undefined || service.isRemoving || !isWaiting(service)) return;
  const { left: waitingFor } = waitingOf(tx, service, judge);
  if (waitingFor.length === service.dependencyStatus?.waitingFor.length) return;
  const isOver = waitingFor.length === 0;
  tx.update('service', {
    ...service,
    dependencyStatus: DependencyStatus.create(
      isOver ? { endedAtMs: nowMs } : { ...service.dependencyStatus, waitingFor },
    ),
    jobStatus: isOver ? released(service.jobStatus, nowMs) : service.jobStatus,
  });
}

export class Dependencies implements LeaderLoop {
  readonly #options: LoopDependencies;
  readonly #loop: ReconcileLoop;
  #watch: Subscription | undefined;
  /** Names of services that others wait for, in lower case. */
  #awaited: ReadonlySet<string> = new Set();

  constructor(options: LoopDependencies) {
    this.#options = options;
    this.#loop = new ReconcileLoop({
      ...options,
      name: 'dependencies',
      pass: () => this.#pass(),
      onFailure: () => undefined,
      catchUp: (signal) => options.store.readBarrier(signal),
    });
  }

  start(): void {
    this.#watch = this.#options.store.watch((commit) => this.#onCommit(commit), {
      name: 'dependencies',
    });
    this.#loop.start();
  }

  async stop(): Promise<void> {
    this.#watch?.cancel();
    await this.#loop.stop();
  }

  #onCommit({ events }: Commit): void {
    if (events.some((event) => this.#isOfInterest(event))) this.#loop.trigger();
  }

  #isOfInterest(event: StoreEvent): boolean {
    const { table, kind, object } = event;
    if (table === 'service' && isWaiting(object)) return true;
    if (this.#awaited.size === 0) return false;
    if (table === 'service') return this.#awaited.has((object.spec?.name ?? '').toLowerCase());
    if (table === 'task') return this.#awaited.has(object.serviceName.toLowerCase());
    return table === 'node' && (kind !== 'update' || isRelevantNodeChange(event.old, object));
  }

  async #pass(): Promise<Ms> {
    const { store, clock } = this.#options;
    const startedAtMs = clock.monotonic();
    const nowMs = clock.now();
    const judge = judgeOnce(nowMs);
    const ready: string[] = [];
    const awaited = new Set<string>();
    store.view((tx) => {
      for (const service of tx.byIndex('service', 'state', 'waiting')) {
        if (service.isRemoving) continue;
        for (const name of service.dependencyStatus?.waitingFor ?? [])
          awaited.add(name.toLowerCase());
        const { left, recheckAtMs } = waitingOf(tx, service, judge);
        this.#loop.triggerAt(recheckAtMs);
        if (left.length < (service.dependencyStatus?.waitingFor.length ?? 0))
          ready.push(service.id);
      }
    });
    this.#awaited = awaited;
    const costMs = clock.monotonic() - startedAtMs;
    if (ready.length > 0) await store.batch(ready, (tx, id) => update(tx, id, judge, nowMs));
    return costMs;
  }
}
