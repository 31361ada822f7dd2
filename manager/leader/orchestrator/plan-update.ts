/**
 * Rolling updates and rollbacks, computed from the store alone: which slots are outdated, in
 * progress or failed. The update status names its spec version; a newer version starts a new
 * update, whatever the state of the old one.
 */
import { assertNever, shortId } from '#lib';
import type { Ms } from '#lib';
import { CanaryState, FailureAction, NodeState, TaskState, UpdateState } from '#proto';
import { containerRestartCount, localRestartsText, pauseOf } from '#proto';
import { UpdateStatus } from '#proto';
import type { CanaryCounts, Service, ServiceSpec, Task, UpdateConfig } from '#proto';
import { kindLabel } from '#spec/namespace';
import { canaryText } from '#spec/service/canary-text';
import { canaryMaxOf, isHeld } from './held-slots.ts';
import { emptyPlan, never, stepOf } from './plan.ts';
import type { Change, Plan, Step, PlanContext } from './plan.ts';
import { desire } from './plan-slot.ts';
import { planRoom } from './make-room.ts';
import { replaceSlot } from './replace-slot.ts';
import { replicasOf, updateConfigOf } from '../../base/tasks/service-config.ts';
import { isWaiting } from '../../base/tasks/dependencies.ts';
import { membersOf } from '../../base/tasks/slot.ts';
import type { Slot } from '../../base/tasks/slot.ts';
import { isStopped, isWanted } from '../../base/tasks/task-state.ts';
import { isActionAutomatic, isOrderAutomatic, orderOf } from '../../base/tasks/update-order.ts';
import { isUpdating, updateStateOf } from '../../base/tasks/update-state.ts';
import { classify } from './update-slot.ts';
import type { SlotProgress } from './update-slot.ts';
import type { TaskComparer } from '../../base/tasks/task-comparer.ts';

/** A task that stays pending causes no event that would start its timeout. */
const firstTaskRecheckMs: Ms = 1_000;

export interface UpdateInput {
  readonly service: Service;
  /** Slots of the service, without excess ones. */
  readonly slots: readonly Slot[];
  /** Slots that already change in this plan; they count as in progress. */
  readonly busy: ReadonlySet<Slot>;
  readonly comparer: TaskComparer;
  /** Whether a new task may be created in the slot; false on a paused node. */
  readonly mayCreate: (slot: Slot) => boolean;
}

/** Combined progress of all slots. */
interface Progress {
  readonly outdated: SlotProgress[];
  readonly failed: SlotProgress[];
  readonly stuck: SlotProgress[];
  underWayCount: number;
  /** Slots of a global service that wait for their lost node. They do not block the other slots. */
  onDownNodeCount: number;
  /** Slots that are outdated or were updated. */
  totalCount: number;
  recheckAtMs: Ms;
  /** When the monitoring period of the last new task ends. */
  watchedAtMs: Ms;
}

export function planUpdate(context: PlanContext, input: UpdateInput): Plan {
  const { service } = input;
  if (isWaiting(service)) return emptyPlan;
  const state = updateStateOf(service);
  const isRollback = state === UpdateState.ROLLBACK_STARTED;
  const config = { ...updateConfigOf(service, isRollback), order: orderOf(service, isRollback) };
  const isCanary = service.updateStatus?.canary === CanaryState.WAITING;
  if (state === UpdateState.PAUSED && isCanary) return planWaiting(context, input, config);
  if (state !== UpdateState.NONE && !isUpdating(service)) return emptyPlan;
  // An autoscaled service was updated at 0 replicas, and the task that tests the update is being created.
  const isFromZero = service.spec?.autoscale !== undefined && input.slots.length === 0;
  if (isFromZero && isUpdating(service) && replicasOf(service) > 0)
    return { ...emptyPlan, recheckAtMs: context.nowMs + firstTaskRecheckMs };
  if (state === UpdateState.NONE && !isAnyOutdated(input)) {
    // All tasks match the new spec already: report completion, or clients would wait for it
    // forever.
    if (!hasTaskOfOlderVersion(input)) return emptyPlan;
    const step = withStatus(service, {
      state: UpdateState.COMPLETED,
      startedAtMs: context.nowMs,
      completedAtMs: context.nowMs,
      message: 'update completed: no task had to be replaced',
    });
    return { ...emptyPlan, steps: [step] };
  }
  const progress = measure(context, input, config);
  const failure = failureOf(progress, config);
  const steps: Step[] = [];
  if (state === UpdateState.NONE || service.updateStatus?.specVersion !== service.specVersion)
    steps.push(started(context, service, isRollback));
  if (failure !== undefined) {
    const end = failed(context, service, config, isRollback, failure);
    if (end !== undefined) return { steps: [end], recheckAtMs: never, slotRechecks: [] };
  }
  for (const { slot, giveUp } of progress.stuck)
    if (giveUp.length > 0)
      steps.push(
        stepOf(
          service,
          giveUp.map((task) =>
            input.comparer.isOutdated(task)
              ? desire(task, TaskState.SHUTDOWN, 'replaced by an update')
              : giveUpTask(slot, task),
          ),
        ),
      );
  const canary = canaryOf(service, progress);
  const begun = begin(context, input, config, progress, canary.room);
  const room = isOrderAutomatic(service, isRollback)
    ? planRoom(context, service, input.slots)
    : emptyPlan;
  steps.push(...begun, ...room.steps);
  if (canary.isDone && begun.length === 0 && context.nowMs >= progress.watchedAtMs)
    return { ...emptyPlan, steps: [...steps, waiting(service, progress)] };
  const { underWayCount, outdated, onDownNodeCount } = progress;
  const isDone = begun.length + underWayCount + outdated.length + onDownNodeCount === 0;
  if (!isDone) {
    const watchedAtMs = canary.isDone ? progress.watchedAtMs : never;
    const recheckAtMs = Math.min(progress.recheckAtMs, watchedAtMs, room.recheckAtMs);
    return { steps, recheckAtMs, slotRechecks: [] };
  }
  if (context.nowMs < progress.watchedAtMs)
    return { steps, recheckAtMs: progress.watchedAtMs, slotRechecks: [] };
  steps.push(completed(context, service, isRollback));
  return { steps, recheckAtMs: never, slotRechecks: [] };
}

/** The first failure if there are too many. */
function failureOf({ failed, totalCount }: Progress, config: UpdateConfig): Task | undefined {
  const ratio = failed.length / Math.max(1, totalCount);
  return ratio > config.maxFailureRatio ? failed[0]?.failure : undefined;
}

/** Until the update is promoted, all canary failures count, not only those in their monitoring periods. */
function planWaiting(context: PlanContext, input: UpdateInput, config: UpdateConfig): Plan {
  const { service } = input;
  const failure = failureOf(measure(context, input, { ...config, monitorMs: Infinity }), config);
  const noted = service.updateStatus && pauseOf(service.updateStatus).failure;
  const isNoted = failure === undefined || noted === reasonOf(failure);
  const end = isNoted ? undefined : failed(context, service, config, false, failure);
  return end === undefined ? emptyPlan : { ...emptyPlan, steps: [end] };
}

/** Whether any slot is outdated: a fast check without allocations that settles most plans. */
function isAnyOutdated({ service, slots, comparer }: UpdateInput): boolean {
  for (const slot of slots) {
    if (!isOneOutdated(slot.tasks, comparer) || isHeld(service, slot)) continue;
    const members = membersOf(slot);
    const wanted = members.filter(isWanted);
    const newest = members[members.length - 1];
    const standing = wanted.length > 0 || newest === undefined ? wanted : [newest];
    if (isOneOutdated(standing, comparer)) return true;
  }
  return false;
}

function isOneOutdated(tasks: readonly Task[], comparer: TaskComparer): boolean {
  for (const task of tasks) if (comparer.isOutdated(task)) return true;
  return false;
}

function hasTaskOfOlderVersion({ service, slots }: UpdateInput): boolean {
  for (const { tasks } of slots)
    for (const task of tasks)
      if (isWanted(task) && task.specVersion !== service.specVersion) return true;
  return false;
}

function measure(context: PlanContext, input: UpdateInput, config: UpdateConfig): Progress {
  const progress: Progress = {
    outdated: [],
    failed: [],
    stuck: [],
    underWayCount: 0,
    onDownNodeCount: 0,
    totalCount: 0,
    recheckAtMs: never,
    watchedAtMs: 0,
  };
  for (const slot of input.slots) {
    if (isHeld(input.service, slot)) continue;
    const one = classify(context, input.service, slot, input.comparer, config);
    const isBusy = input.busy.has(slot);
    if (isBusy) progress.underWayCount++;
    if (one.kind === 'untouched') continue;
    if (one.kind !== 'done' && context.node(slot.nodeId)?.status?.state === NodeState.DOWN) {
      progress.onDownNodeCount++;
      continue;
    }
    progress.totalCount++;
    if (one.failure !== undefined) progress.failed.push(one);
    if (one.giveUp.length > 0) progress.stuck.push(one);
    progress.recheckAtMs = Math.min(progress.recheckAtMs, one.recheckAtMs);
    progress.watchedAtMs = Math.max(progress.watchedAtMs, one.watchedAtMs);
    if (isBusy) continue;
    if (one.kind === 'outdated') progress.outdated.push(one);
    else if (one.kind === 'under-way') progress.underWayCount++;
  }
  return progress;
}

const versionIn = ({ tasks }: Slot): number => tasks.at(-1)?.specVersion ?? 0;

interface Canary {
  /** How many more slots may be updated before the promotion. */
  readonly room: number;
  /** Only the promotion is missing, once the last new task has been monitored. */
  readonly isDone: boolean;
}

/** Slots whose new task failed are tried again before others. */
const isTried = ({ failure }: SlotProgress): boolean => failure !== undefined;

function canaryOf(service: Service, { outdated, totalCount, underWayCount }: Progress): Canary {
  const open = outdated.filter((one) => !isTried(one));
  const room = Math.max(0, canaryMaxOf(service) - (totalCount - open.length));
  const isDone = room === 0 && underWayCount === 0 && open.length > 0 && !outdated.some(isTried);
  return { room, isDone };
}

/** Updates as many outdated slots as the parallelism allows. `roomMax`: limit on slots that were not tried yet. */
function begin(
  context: PlanContext,
  input: UpdateInput,
  config: UpdateConfig,
  progress: Progress,
  roomMax: number,
): readonly Step[] {
  const width = config.parallelism === 0 ? Infinity : config.parallelism;
  const ready = progress.outdated.filter(
    (one) => one.retryAtMs <= context.nowMs && one.giveUp.length === 0 && input.mayCreate(one.slot),
  );
  // A bad version must not reach the first pod of a StatefulSet, which is usually the primary.
  const direction = input.service.spec?.labels[kindLabel] === 'StatefulSet' ? -1 : 1;
  // First slots without a running task, then those of an unfinished update. Deterministic: change plans name nodes.
  ready.sort(
    (a, b) =>
      Number(a.isServing) - Number(b.isServing) ||
      versionIn(b.slot) - versionIn(a.slot) ||
      direction * (a.slot.number - b.slot.number) ||
      (a.slot.nodeId < b.slot.nodeId ? -1 : 1),
  );
  const room = Math.max(0, width - progress.underWayCount);
  const fresh = ready.filter((one) => !isTried(one)).slice(0, roomMax);
  const allowed = roomMax === Infinity ? ready : [...ready.filter(isTried), ...fresh];
  return allowed.slice(0, room).map(({ slot, attempt }) =>
    replaceSlot(context, input.service, slot, {
      order: config.order,
      message: 'replaced by an update',
      restartCount: attempt,
    }),
  );
}

function giveUpTask(slot: Slot, task: Task): Change {
  return desire(task, TaskState.SHUTDOWN, `did not start in time in slot ${slot.key}`);
}

function withStatus(service: Service, status: Partial<UpdateStatus>): Step {
  const present = service.updateStatus ?? UpdateStatus.create();
  const updateStatus = {
    ...present,
    specVersion: service.specVersion,
    pause: undefined,
    ...status,
  };
  return stepOf(service, [{ kind: 'service', set: { updateStatus } }]);
}

function started(context: PlanContext, service: Service, isRollback: boolean): Step {
  return withStatus(service, {
    state: isRollback ? UpdateState.ROLLBACK_STARTED : UpdateState.UPDATING,
    startedAtMs: context.nowMs,
    completedAtMs: 0,
    message: isRollback ? 'rollback in progress' : 'update in progress',
    // Left over from an earlier update.
    resumedAtMs: undefined,
    canary: undefined,
    canaryCounts: undefined,
    cause: undefined,
  });
}

function completed(context: PlanContext, service: Service, isRollback: boolean): Step {
  const counts = service.updateStatus?.canaryCounts;
  const why = counts === undefined ? service.updateStatus?.cause : canaryText(counts);
  const cause = why === undefined ? '' : `: ${why}`;
  return withStatus(service, {
    state: isRollback ? UpdateState.ROLLBACK_COMPLETED : UpdateState.COMPLETED,
    completedAtMs: context.nowMs,
    message: isRollback ? `rollback completed${cause}` : 'update completed',
  });
}

/** The canary tasks are running: the rest follow when a user promotes the update. */
function waiting(service: Service, { outdated, totalCount }: Progress): Step {
  const name = service.spec?.name ?? '';
  return withStatus(service, {
    state: UpdateState.PAUSED,
    canary: CanaryState.WAITING,
    message:
      `${totalCount - outdated.length} of ${totalCount} tasks are updated: continue with` +
      ` 'tsctl service promote ${name}', or go back with 'tsctl service rollback ${name}'`,
  });
}

/** The failure action; undefined if the update continues. */
function failed(
  context: PlanContext,
  service: Service,
  config: UpdateConfig,
  isRollback: boolean,
  failure: Task,
): Step | undefined {
  const why = reasonOf(failure);
  const paused = (state: UpdateState, what: string): Step =>
    withStatus(service, {
      state,
      completedAtMs: 0,
      message: `${what} after a failure: ${why}`,
      pause: { isByUser: false, failure: why },
    });
  if (config.failureAction === FailureAction.CONTINUE) return undefined;
  // A failed rollback is never rolled back.
  if (isRollback) return paused(UpdateState.ROLLBACK_PAUSED, 'rollback paused');
  const spec = service.previousSpec;
  const isAutomatic = isActionAutomatic(service) && context.isInDeployment?.(service) !== true;
  if (isAutomatic && spec !== undefined) return rollbackStep(service, spec, context.nowMs, why);
  if (config.failureAction === FailureAction.PAUSE)
    return paused(UpdateState.PAUSED, 'update paused');
  if (config.failureAction !== FailureAction.ROLLBACK) return assertNever(config.failureAction);
  if (spec === undefined)
    return paused(UpdateState.PAUSED, 'update paused, no previous spec to roll back to,');
  return rollbackStep(service, spec, context.nowMs, why);
}

/** Goes back to `spec`, the service's previous one. */
export function rollbackStep(
  service: Service,
  spec: ServiceSpec,
  nowMs: Ms,
  why: string,
  canaryCounts?: CanaryCounts,
): Step {
  const specVersion = Math.max(service.specVersion, service.meta?.version ?? 0) + 1;
  const updateStatus = UpdateStatus.create({
    state: UpdateState.ROLLBACK_STARTED,
    startedAtMs: nowMs,
    message: `rolling back after a failure: ${why}`,
    canaryCounts,
    cause: isActionAutomatic(service) ? why : undefined,
    specVersion,
  });
  const set = {
    spec,
    previousSpec: undefined,
    imageDigests: service.previousImageDigests,
    previousImageDigests: [],
    specVersion,
    updateStatus,
  };
  return stepOf(service, [{ kind: 'service', set }]);
}

function reasonOf(task: Task): string {
  const { status } = task;
  if (containerRestartCount(status) > 0 && !isStopped(task))
    return `task ${shortId(task.id)}: ${localRestartsText(status)}`;
  const reason = status?.error || status?.message || 'task exited';
  const why = isStopped(task) ? reason : `did not start in time: ${reason}`;
  return `task ${shortId(task.id)}: ${why}`;
}
