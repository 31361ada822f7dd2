/** Turns a service, its tasks and their measurements into the input of a decision. Pure. */
import type { Ms } from '#lib';
import { AutoscaleSpec, HealthState, TaskState, UpdateState, reservationsOf } from '#proto';
import { mountText, replicasOf } from '#proto';
import type { Service, Task } from '#proto';
import { stackOf } from '#spec/stack-label';
import type { ServiceDemand } from '../ingress/demand.ts';
import { contestedMountOf } from '../workloads/services/service-autoscale.ts';
import { isInProgress } from '../workloads/stacks/deployment-outcome.ts';
import type { ReadTransaction } from '../store/types.ts';
import { isWaiting } from '../base/tasks/dependencies.ts';
import { pastTime } from '../base/tasks/past-time.ts';
import { createdAtMs, isRunning, isStopped, isWanted, stateOf } from '../base/tasks/task-state.ts';
import { isUpdatePaused, isUpdating, updateStateOf } from '../base/tasks/update-state.ts';
import type { TaskUsage } from '../monitoring/usage/index.ts';
import { windowsOf } from './decide.ts';
import type { Situation } from './decide.ts';
import type { TaskUse } from './hpa.ts';
import { requestsProposal, resourceProposal } from './proposals.ts';
import type { Proposal } from './proposals.ts';

/**
 * A task of an update, or one that follows a failure, counts as unready for this long. What it uses to start, and perhaps
 * to crash again, is no reason to grow.
 */
const warmUpMs: Ms = 60_000;
/** After a fall, the samples of the remaining tasks show their former, lower load for this long. */
const settleMs: Ms = 45_000;

export interface Measurements {
  /** By task id. */
  readonly samples: ReadonlyMap<string, TaskUsage>;
  /** Undefined if the service has no route, or does not scale on requests. */
  readonly demand: ServiceDemand | undefined;
  /** By the wall clock, like the times of tasks. */
  readonly nowMs: Ms;
}

/** The tasks that run or are about to. */
export const liveTasksOf = (tx: ReadTransaction, { id }: Service): readonly Task[] =>
  [...tx.tasksOfService(id)].filter((task) => isWanted(task) && !isStopped(task));

/** A task is RUNNING only once it is ready, so only a later loss of readiness has a time of its own. */
function readinessChangedAtMs({ status }: Task): Ms {
  const failing = status?.containers.find((one) => one.readiness?.state === HealthState.UNHEALTHY);
  return failing?.readiness?.failures[0]?.atMs ?? status?.runningAtMs ?? 0;
}

function isFromUpdate(service: Service, task: Task): boolean {
  // During a rollback, the young tasks of another version are those of the update that has failed.
  if (task.specVersion !== service.specVersion)
    return updateStateOf(service) === UpdateState.ROLLBACK_STARTED;
  if (isUpdating(service) || isUpdatePaused(service)) return true;
  return createdAtMs(task) <= (service.updateStatus?.completedAtMs ?? 0);
}

const pending: Omit<TaskUse, 'reservation'> = {
  startedAtMs: undefined,
  isReady: false,
  readinessChangedAtMs: 0,
  sample: undefined,
};

/** Slots that have no task yet, or whose task has failed, count as pending. */
function usesOf(
  service: Service,
  tasks: readonly Task[],
  field: 'cpuNano' | 'memoryBytes',
  { samples, nowMs }: Measurements,
): readonly TaskUse[] {
  const uses = tasks.map((task): TaskUse => {
    const reservation = reservationsOf(task.spec)?.[field] ?? 0;
    const startedAtMs = pastTime(task.status?.runningAtMs ?? 0, nowMs);
    const isNew = task.restartCount > 0 || isFromUpdate(service, task);
    if (stateOf(task) !== TaskState.RUNNING || (isNew && nowMs - startedAtMs < warmUpMs))
      return { ...pending, reservation };
    const sample = samples.get(task.id);
    return {
      startedAtMs,
      isReady: isRunning(task),
      readinessChangedAtMs: readinessChangedAtMs(task),
      reservation,
      sample: sample && {
        use: Math.round(sample[field]),
        sinceMs: sample.sampledAtMs - sample.windowMs,
      },
    };
  });
  const reservation = reservationsOf(service.spec?.task)?.[field] ?? 0;
  while (uses.length < replicasOf(service)) uses.push({ ...pending, reservation });
  return uses;
}

/** Why the service is between two versions. A fall could then remove its canary, or the last tasks that work. */
function changeOf(
  tx: ReadTransaction,
  service: Service,
  tasks: readonly Task[],
): string | undefined {
  const isAboutToStart =
    updateStateOf(service) === UpdateState.NONE &&
    tasks.some(({ specVersion }) => specVersion !== service.specVersion);
  if (isUpdating(service) || isAboutToStart) return 'an update is in progress';
  if (isUpdatePaused(service)) return 'its update is paused';
  if (isWaiting(service)) return 'it waits for other services';
  const stack = tx.byName('stack', stackOf(service.spec));
  return stack !== undefined && isInProgress(stack) ? 'its stack is being deployed' : undefined;
}

function whyNoRise(
  tx: ReadTransaction,
  service: Service,
  tasks: readonly Task[],
): string | undefined {
  // Refused with the spec, but a volume can stop being shared later.
  const mount = service.spec && contestedMountOf(tx, service.spec);
  if (mount !== undefined) return `its replicas would share ${mountText(mount)}`;
  // Requests pile up in front of a version that crashes, and more of its tasks would not answer them.
  const isFailing =
    !tasks.some(isRunning) && (tasks.length === 0 || tasks.some((one) => one.restartCount > 0));
  return isFailing ? 'none of its tasks is running' : undefined;
}

export function observe(
  tx: ReadTransaction,
  service: Service,
  measurements: Measurements,
): Omit<Situation, 'nowMs' | 'scheduledMin'> {
  const { demand, nowMs } = measurements;
  const spec = service.spec?.autoscale ?? AutoscaleSpec.create();
  const current = replicasOf(service);
  const tasks = liveTasksOf(tx, service);
  const ready = tasks.filter(isRunning);
  const proposals: Proposal[] = [];
  for (const [metric, field] of [
    ['cpu', 'cpuNano'],
    ['memory', 'memoryBytes'],
  ] as const) {
    const target = spec[metric];
    if (target === undefined) continue;
    const uses = usesOf(service, tasks, field, measurements);
    proposals.push(resourceProposal(metric, target, uses, current, nowMs));
  }
  const { previousReplicas = 0, changedAtMs = 0 } = service.autoscaleStatus ?? {};
  const isSettling =
    proposals.length > 0 &&
    previousReplicas > current &&
    nowMs - pastTime(changedAtMs, nowMs) < settleMs;
  if (spec.requests > 0 && demand !== undefined)
    proposals.push(
      requestsProposal(spec.requests, demand, windowsOf(spec).downMs, ready.length, current),
    );
  const change = changeOf(tx, service, tasks);
  const readySinceMs = ready.reduce(
    (first, { status }) => Math.min(first, pastTime(status?.runningAtMs ?? 0, nowMs)),
    nowMs,
  );
  return {
    spec,
    current,
    proposals,
    held: demand?.held ?? 0,
    quietForMs: demand?.idleMs ?? 0,
    readyForMs: ready.length === 0 ? undefined : nowMs - readySinceMs,
    noFall: change ?? (isSettling ? 'the samples are older than its last fall' : undefined),
    noRise: whyNoRise(tx, service, tasks),
    noStop: change ?? (demand?.gap || undefined),
    noWake: demand === undefined ? 'it has no route' : demand.obstacle || undefined,
  };
}
