/**
 * Plans a job: the tasks of its runs, the end of a run, and the next scheduled start. Everything is
 * decided from stored objects and the time, so that a new leader continues without repeating a run.
 */
import { shortId } from '#lib';
import type { Ms } from '#lib';
import { JobRunState, JobStatus, TaskState, containerRestartCount, isStandalone } from '#proto';
import type { ContainerSpec, JobRun, Service, Task } from '#proto';
import { limitOf, remainingConcurrency } from './job-concurrency.ts';
import { divideCompletions, divideNodes, failuresOf, isFailed, slotsByRun } from './job-slots.ts';
import type { RunSlots } from './job-slots.ts';
import { isActive, withDueStart, withoutOldRuns } from './job-runs.ts';
import { openSlots } from './open-slots.ts';
import { emptyPlan, never, stepOf } from './plan.ts';
import type { Change, PlanContext, ServicePlan, SlotQuota, SlotRecheck, Step } from './plan.ts';
import { desire, isSettled, planSlot } from './plan-slot.ts';
import { removalSteps } from './removal-steps.ts';
import { isGivenUp } from './restart.ts';
import { isWaiting } from '../../base/tasks/dependencies.ts';
import { backoffLimitOf, deadlineMsOf, scheduleOf, ttlMsOf } from '../../base/tasks/job-config.ts';
import { pastTime } from '../../base/tasks/past-time.ts';
import { isGlobal, replicasOf, restartConfigOf } from '../../base/tasks/service-config.ts';
import { membersOf } from '../../base/tasks/slot.ts';
import type { Slot } from '../../base/tasks/slot.ts';
import { keptTasksOf, onNodeOf, withoutResources } from '../../base/tasks/standalone.ts';
import {
  changedAtMs,
  crashStreakOf,
  isStopped,
  isWanted,
  stateOf,
} from '../../base/tasks/task-state.ts';

/** Failed tasks of an earlier run stay this long, so that their logs can be read after a rollback has begun the next run. */
const keepFailedMs: Ms = 15_000;
/** Longer delays are split into several rechecks, since timers have a limit of 24 days. */
const recheckMaxMs: Ms = 24 * 3_600_000;

interface RunPlan {
  /** The updated run; the same object if nothing changes. */
  readonly run: JobRun;
  readonly steps: readonly Step[];
  readonly slotRechecks: readonly SlotRecheck[];
  readonly isUnfinished: boolean;
}

interface RunQuota extends SlotQuota {
  /** How many tasks of the run may run at once. */
  readonly room: number;
  /** Of a standalone container: a task on the node that has its files. */
  readonly holder: Task | undefined;
}

export function planJob(
  context: PlanContext,
  service: Service,
  slots: ReadonlyMap<string, Slot>,
  quota: SlotQuota,
): ServicePlan {
  const before = service.jobStatus ?? JobStatus.create();
  const { known, forgotten } = slotsByRun(slots.values(), before.runs);
  const kept = isStandalone(service.spec?.task)
    ? keptTasksOf(service, [...slots.values()].flatMap(membersOf))
    : [];
  const [holder] = kept;
  const keptUntilMs = (slot: Slot): Ms =>
    kept.some((task) => slot.tasks.includes(task)) ? never : logsUntilMs(slot, context.nowMs);
  // They are not removed, but must make way for the next run.
  const held = forgotten.filter((slot) => keptUntilMs(slot) === never);
  const removals = removalSteps(
    service.id,
    forgotten.filter((slot) => keptUntilMs(slot) <= context.nowMs),
  );
  const removalAtMs = forgotten
    .map(keptUntilMs)
    .reduce((min, atMs) => (atMs > context.nowMs ? Math.min(min, atMs) : min), never);
  if (isWaiting(service))
    return { ...emptyPlan, steps: removals, recheckAtMs: removalAtMs, isUnfinished: false };
  const slotsOf = ({ number }: JobRun): readonly Slot[] => known.get(number) ?? [];
  const ended = before.runs.filter((run) => !isActive(run)).map(slotsOf);
  const room = [forgotten, ...ended].reduce(
    (left, past) => remainingConcurrency(context, left, past),
    limitOf(service),
  );
  const plans: RunPlan[] = [];
  let { slotsMax } = quota;
  for (const run of before.runs) {
    const plan = planRun(context, service, run, slotsOf(run), { ...quota, slotsMax, room, holder });
    slotsMax -= plan.steps.length;
    plans.push(plan);
  }
  const after = nextStatus(context.nowMs, service, before, plans);
  const isRemoving = endsAtMs(service, after) <= context.nowMs;
  const set = isRemoving ? { jobStatus: after, isRemoving } : { jobStatus: after };
  const isChanged = after !== before || isRemoving;
  return {
    steps: [
      ...removals,
      ...stopAll(service, held, 'the container is started again'),
      ...plans.flatMap(({ steps }) => steps),
      ...(isChanged ? [stepOf(service, [{ kind: 'service', set, jobBefore: before }])] : []),
    ],
    slotRechecks: plans.flatMap(({ slotRechecks }) => slotRechecks),
    recheckAtMs: Math.min(removalAtMs, recheckAtMs(context.nowMs, service, after)),
    isUnfinished: plans.some(({ isUnfinished }) => isUnfinished),
  };
}

/** Until when a slot of an earlier run is kept; 0 = its tasks are removed. */
function logsUntilMs(slot: Slot, nowMs: Ms): Ms {
  const members = membersOf(slot);
  const last = members.findLast(isFailed);
  return last === undefined || !members.every(isStopped)
    ? 0
    : pastTime(changedAtMs(last), nowMs) + keepFailedMs;
}

function nextStatus(
  nowMs: Ms,
  service: Service,
  before: JobStatus,
  plans: readonly RunPlan[],
): JobStatus {
  const isChanged = plans.some(({ run }, at) => run !== before.runs[at]);
  const status = isChanged ? { ...before, runs: plans.map(({ run }) => run) } : before;
  const schedule = scheduleOf(service.spec);
  if (schedule === undefined) return status;
  const started = withDueStart(service, status, nowMs);
  return withoutOldRuns(started, schedule, ttlMsOf(service), nowMs);
}

/** When an unscheduled job is removed. */
function endsAtMs(service: Service, { runs }: JobStatus): Ms {
  const last = runs.at(-1);
  const isOver = scheduleOf(service.spec) === undefined && last !== undefined && !isActive(last);
  return isOver ? last.finishedAtMs + ttlMsOf(service) : never;
}

function recheckAtMs(nowMs: Ms, service: Service, status: JobStatus): Ms {
  const times = status.runs.map((run) =>
    isActive(run) ? run.startedAtMs + deadlineMsOf(service) : run.finishedAtMs + ttlMsOf(service),
  );
  const atMs = Math.min(status.nextStartAtMs || never, ...times);
  return atMs === never ? never : Math.min(atMs, nowMs + recheckMaxMs);
}

function planRun(
  context: PlanContext,
  service: Service,
  run: JobRun,
  slots: readonly Slot[],
  quota: RunQuota,
): RunPlan {
  const isContinuing =
    isGlobal(service) && !run.isSkipped && scheduleOf(service.spec) === undefined;
  const isOver = !isActive(run) && !(isContinuing && run.state === JobRunState.COMPLETE);
  const still: RunPlan = { run, steps: [], slotRechecks: [], isUnfinished: false };
  if (isOver) return { ...still, steps: stopAll(service, slots, 'the run has ended') };
  const divided = isGlobal(service)
    ? divideNodes(context, service, slots)
    : divideCompletions(context, service, slots, quota.room);
  if (!isActive(run)) {
    // New nodes run the job too.
    const started = { state: JobRunState.RUNNING, startedAtMs: context.nowMs, finishedAtMs: 0 };
    return divided.isBusy
      ? { ...still, run: { ...run, ...started, completed: 0 } }
      : { ...still, steps: stopUnneeded(service, divided) };
  }
  const end = endOf(context.nowMs, service, run, divided);
  return end === undefined
    ? { run, ...planTasks(context, service, run, divided, quota) }
    : { ...still, run: { ...run, ...end, finishedAtMs: context.nowMs } };
}

/** How the run has ended; undefined if it has not. */
function endOf(
  nowMs: Ms,
  service: Service,
  run: JobRun,
  { completed, failures, repeated, open, missing, isBusy, isWaiting }: RunSlots,
): Pick<JobRun, 'state' | 'completed' | 'message'> | undefined {
  // Without any eligible node a global job waits for one.
  const isComplete = !isBusy && !isWaiting && (completed > 0 || !isGlobal(service));
  if (isComplete) return { state: JobRunState.COMPLETE, completed, message: '' };
  const failed = (message: string) => ({ state: JobRunState.FAILED, completed, message });
  const isLast = service.spec?.job?.isRestartDisabled === true;
  if (isLast && !open.some(({ slot }) => membersOf(slot).some(hasProcess)))
    return { state: JobRunState.COMPLETE, completed, message: '' };
  for (const { slot } of open) {
    const lost = lostTask(service, slot);
    if (lost !== undefined) return failed(`${describe(lost)}, and it is not restarted`);
  }
  const size = isGlobal(service) ? completed + open.length + missing.length : replicasOf(service);
  const limit = backoffLimitOf(service, size);
  if (failures > limit) {
    const slots = [...repeated, ...open.map(({ slot }) => slot)];
    const last = slots
      .flatMap(
        (slot) =>
          membersOf(slot).findLast((task) => isFailed(task) || crashStreakOf(task) > 0) ?? [],
      )
      .at(-1);
    const why = last === undefined ? '' : `; the last: ${describe(last)}`;
    const tasks = failures === 1 ? '1 task' : `${failures} tasks`;
    const what =
      containerRestartCount(last?.status) > 0
        ? `its containers failed ${failures === 1 ? 'once' : `${failures} times`}`
        : `${tasks} failed`;
    return failed(`${what}, and the back-off limit is ${limit}${why}`);
  }
  const deadlineMs = deadlineMsOf(service);
  return run.startedAtMs + deadlineMs <= nowMs
    ? failed(`it did not complete within its deadline of ${deadlineMs / 1_000} s`)
    : undefined;
}

const hasProcess = (task: Task): boolean => stateOf(task) >= TaskState.STARTING && !isStopped(task);

/** The last task of a slot, if the restart policy allows no replacement. */
function lostTask(service: Service, slot: Slot): Task | undefined {
  const members = membersOf(slot);
  const last = members.at(-1);
  if (last === undefined || (isWanted(last) && !isStopped(last))) return undefined;
  return isGivenUp(members, last, restartConfigOf(service.spec?.task)) ? last : undefined;
}

function describe(task: Task): string {
  const { error, message } = task.status ?? {};
  const what = isFailed(task) ? 'failed' : 'was stopped';
  return `task ${shortId(task.id)} ${what}: ${error || message || 'unknown reason'}`;
}

function planTasks(
  context: PlanContext,
  service: Service,
  run: JobRun,
  divided: RunSlots,
  quota: RunQuota,
): Omit<RunPlan, 'run'> {
  const { open, missing } = divided;
  const steps = stopUnneeded(service, divided);
  const slotRechecks: SlotRecheck[] = [];
  for (const { slot, mayCreate } of open) {
    if (isSettled(context, service, slot)) continue;
    const plan = planSlot(context, service, slot, mayCreate);
    const { recheckAtMs: atMs, isForBudget } = plan;
    if (atMs < never) slotRechecks.push({ key: slot.key, atMs, isForBudget });
    const changes = plan.changes.map((change) => ofRun(run, change, quota, slot));
    if (changes.length > 0) steps.push(stepOf(service, changes));
  }
  const opened = openSlots(context, service, missing, quota);
  for (const { changes } of opened)
    steps.push(
      stepOf(
        service,
        changes.map((change) => ofRun(run, change, quota)),
      ),
    );
  return { steps, slotRechecks, isUnfinished: opened.length < missing.length };
}

/**
 * Adds the job's run and index to a task's environment. They go into its spec, since nodes running
 * older versions do not set them; --env overrides them.
 */
function withJobEnv(task: Task): Task {
  const { spec, slot, jobRun } = task;
  if (spec === undefined) return task;
  const own = [
    `TESSERA_JOB_RUN=${jobRun}`,
    // As in Kubernetes, from 0.
    ...(slot > 0 ? [`JOB_COMPLETION_INDEX=${slot - 1}`] : []),
  ];
  const add = (container: ContainerSpec): ContainerSpec => ({
    ...container,
    env: [...own, ...container.env],
  });
  const { containers, initContainers } = spec;
  const changed = { containers: containers.map(add), initContainers: initContainers.map(add) };
  return { ...task, spec: { ...spec, ...changed } };
}

/** The change for a task that belongs to a run and is meant to complete. `slot`: unset if it is new. */
function ofRun(
  { number: jobRun }: JobRun,
  change: Change,
  { holder }: RunQuota,
  slot?: Slot,
): Change {
  const complete = (state: TaskState): TaskState =>
    state === TaskState.RUNNING ? TaskState.COMPLETE : state;
  if (change.kind === 'desire') return { ...change, state: complete(change.state) };
  if (change.kind !== 'create') return change;
  const jobFailures = slot === undefined ? 0 : failuresOf(slot);
  const desiredState = complete(change.task.desiredState);
  const task = withJobEnv({ ...change.task, jobRun, jobFailures, desiredState });
  return {
    kind: 'create',
    task: withoutResources(onNodeOf(holder, task)),
    earlier: slot?.tasks ?? [],
  };
}

function stopUnneeded(service: Service, { left, repeated }: RunSlots): Step[] {
  return [
    ...stopAll(service, left, 'no longer part of the job'),
    ...stopAll(service, repeated, 'another task has completed'),
  ];
}

/** Stops the remaining tasks of these slots; completed tasks stay as they are. */
function stopAll(service: Service, slots: readonly Slot[], message: string): readonly Step[] {
  return slots.flatMap((slot) => {
    const changes = membersOf(slot)
      .filter((task) => isWanted(task) && stateOf(task) !== TaskState.COMPLETE)
      .map((task) => desire(task, TaskState.SHUTDOWN, message));
    return changes.length === 0 ? [] : [stepOf(service, changes)];
  });
}
