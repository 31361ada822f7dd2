/** Jobs in the simulated cluster: which ones users create, what must always hold, and how they end. */
import type { Random } from '#lib';
import type { StoreEvent } from '#manager';
import {
  ConcurrencyPolicy,
  ContainerSpec,
  JobConfig,
  JobRunState,
  JobSchedule,
  ReplicatedJobMode,
  TaskState,
} from '#proto';
import type { JobRun, Service, ServiceSpec, Task } from '#proto';
import { check } from './sim-failure.ts';

/** Faults make tasks fail, but never the job. */
const backoffLimit = 1_000_000;

/** Turns one in three services into a job; some run every few seconds. */
export function jobFor(spec: ServiceSpec, random: Random): ServiceSpec | undefined {
  const [first] = spec.task?.containers ?? [];
  // A run that starts while the final state is checked is RUNNING immediately.
  const { readiness: _, ...container } = first ?? ContainerSpec.create();
  if (random.below(3) !== 0 || spec.task === undefined || first === undefined) return undefined;
  const completions = 1 + random.below(5);
  const replicatedJob = ReplicatedJobMode.create({ completions, maxConcurrent: random.below(3) });
  const isGlobal = random.below(4) === 0;
  const env = [...container.env, `SIM_EXIT_AFTER_MS=${10 + random.below(3_000)}`];
  // Without overlaps: a run may take longer than the schedule interval.
  const times = { cron: '*/7 * * * * *', concurrency: ConcurrencyPolicy.FORBID };
  const schedule = random.below(3) === 0 ? JobSchedule.create(times) : undefined;
  return {
    ...spec,
    endpoint: undefined,
    update: undefined,
    disruption: undefined,
    task: { ...spec.task, containers: [{ ...container, env }] },
    mode: isGlobal
      ? { kind: 'globalJob', globalJob: {} }
      : { kind: 'replicatedJob', replicatedJob },
    job: JobConfig.create({ backoffLimit, schedule }),
  };
}

interface State {
  readonly services: ReadonlyMap<string, Service>;
  readonly tasks: ReadonlyMap<string, Task>;
}

const stateOf = (task: Task): TaskState => task.status?.state ?? TaskState.NEW;
const isComplete = (task: Task): boolean => stateOf(task) === TaskState.COMPLETE;
const isLive = (task: Task): boolean =>
  task.desiredState <= TaskState.COMPLETE && stateOf(task) < TaskState.COMPLETE;
const placeOf = (task: Task): string => (task.slot > 0 ? String(task.slot) : task.nodeId);

export function checkJobs(state: State, events: readonly StoreEvent[]): void {
  // A task may complete in the same commit, after its successor was created.
  const changed = new Set(events.map(({ object }) => object.id));
  for (const [at, event] of events.entries()) {
    if (event.table === 'task' && event.kind === 'create' && event.object.jobRun > 0) {
      checkNewTask(state, event.object, changed);
      checkLimit(state, event.object, serviceAt(state, events.slice(at), event.object.serviceId));
    }
    if (event.table === 'service' && event.kind === 'update') checkRuns(event.old, event.object);
  }
}

/** The service as it was before the later events of a commit. */
export function serviceAt(
  { services }: Pick<State, 'services'>,
  later: readonly StoreEvent[],
  id: string,
): Service | undefined {
  for (const event of later)
    if (event.table === 'service' && event.object.id === id) return event.old;
  return services.get(id);
}

const sameRun = ({ tasks }: State, task: Task): readonly Task[] =>
  [...tasks.values()].filter(
    ({ serviceId, jobRun }) => serviceId === task.serviceId && jobRun === task.jobRun,
  );

/** A slot gets a task only if it has no completed task and no live one. */
function checkNewTask(state: State, task: Task, changed: ReadonlySet<string>): void {
  const what = `${task.serviceName} run ${task.jobRun} slot ${placeOf(task)}`;
  const others = sameRun(state, task).filter(
    (one) => one.id !== task.id && placeOf(one) === placeOf(task),
  );
  const isDone = others.some((one) => isComplete(one) && !changed.has(one.id));
  check(!isDone, () => `${what} is complete and runs again`);
  check(!others.some(isLive), () => `${what} has two tasks`);
}

export function limitOf(service: Service | undefined): number {
  const mode = service?.spec?.mode;
  return (mode?.kind === 'replicatedJob' && mode.replicatedJob.maxConcurrent) || Infinity;
}

function checkLimit(state: State, task: Task, service: Service | undefined): void {
  const atOnce = limitOf(service);
  const live = sameRun(state, task).filter(isLive).length;
  check(live <= atOnce, () => `${task.serviceName} runs ${live} of at most ${atOnce} tasks`);
}

/** Runs are numbered without gaps, start once per scheduled time, and end once. */
function checkRuns(old: Service, { jobStatus, spec }: Service): void {
  const before = old.jobStatus;
  if (before === undefined || jobStatus === undefined || before === jobStatus) return;
  const name = spec?.name ?? '';
  const started = jobStatus.lastRun - before.lastRun;
  check(started === 0 || started === 1, () => `${name} started ${started} runs at once`);
  const times = jobStatus.runs.map(({ scheduledAtMs }) => scheduledAtMs).filter((ms) => ms > 0);
  check(new Set(times).size === times.length, () => `${name} ran twice for one time`);
  for (const run of jobStatus.runs) {
    const past = before.runs.find(({ number }) => number === run.number);
    const isOver = past !== undefined && past.state !== JobRunState.RUNNING;
    const mayContinue = spec?.mode?.kind === 'globalJob';
    check(!isOver || mayContinue || run.state === past.state, () => `${name} ended a run twice`);
  }
}

/** The first difference from a job that has done its work; `open`: nodes that accept tasks. */
export function wrongJob(
  { spec, jobStatus }: Service,
  tasks: readonly Task[],
  open: ReadonlySet<string>,
): string | undefined {
  const runs = jobStatus?.runs ?? [];
  for (const run of runs) {
    const wrong = wrongRun(spec, run, tasks, open);
    if (wrong !== undefined) return `run ${run.number} ${wrong}`;
  }
  return tasks.some(({ jobRun }) => runs.every(({ number }) => number !== jobRun))
    ? 'a task of a forgotten run is left'
    : undefined;
}

function wrongRun(
  spec: ServiceSpec | undefined,
  run: JobRun,
  tasks: readonly Task[],
  open: ReadonlySet<string>,
): string | undefined {
  if (run.state !== JobRunState.COMPLETE) return `is not complete: ${run.message}`;
  const own = tasks.filter(({ jobRun }) => jobRun === run.number);
  if (own.some((task) => isLive(task) && open.has(task.nodeId))) return 'is complete, but runs';
  const places = new Set(own.filter(isComplete).map(placeOf));
  const { mode, job } = spec ?? {};
  if (mode?.kind === 'replicatedJob' && job?.schedule === undefined) {
    const { completions } = mode.replicatedJob;
    return places.size === completions ? undefined : `has ${places.size} of ${completions} slots`;
  }
  if (mode?.kind !== 'globalJob' || job?.schedule !== undefined) return undefined;
  const missing = [...open].find((nodeId) => !places.has(nodeId));
  return missing === undefined ? undefined : `did not run on ${missing}`;
}

/** An unscheduled job has run once for each creation and update by its user. */
export function checkRunCount(
  { spec, jobStatus }: Service,
  { done, unknown }: { readonly done: number; readonly unknown: number },
): void {
  if (jobStatus === undefined || spec?.job?.schedule !== undefined) return;
  const { lastRun } = jobStatus;
  const isRight = lastRun >= done && lastRun <= done + unknown;
  check(
    isRight,
    () => `${spec?.name} ran ${lastRun} times for ${done} to ${done + unknown} changes`,
  );
}
