/** What Docker's clients see as a container: the main container of a task, or a job that `docker create` has made. Pure. */
import { taskName } from '#client/lists';
import { ContainerSpec, Mount, MountKind, TaskSpec, TaskState, mainContainer } from '#proto';
import {
  JobRunState,
  RestartCondition,
  anonymousVolumesOf,
  isForCopying,
  isStandalone,
} from '#proto';
import type { ContainerStatus, Service, Task } from '#proto';
import { containerIdOf, runLabel } from './ids.ts';

export interface Container {
  readonly id: string;
  readonly name: string;
  readonly serviceId: string;
  readonly createdAtMs: number;
  readonly spec: TaskSpec;
  readonly main: ContainerSpec;
  /** Undefined until a job is started. */
  readonly task: Task | undefined;
  /** Only if `docker create` has made it. */
  readonly job: Service | undefined;
  /** The names of its anonymous volumes, by target. */
  readonly anonymousVolumes: ReadonlyMap<string, string>;
}

export const isRunJob = ({ spec }: Service): boolean =>
  spec?.mode?.kind === 'replicatedJob' && spec.task?.containers[0]?.labels[runLabel] !== undefined;

export const mayBeOfRunJob = ({ jobRun, spec }: Task): boolean =>
  jobRun > 0 && spec?.containers[0]?.labels[runLabel] !== undefined;

export function containerOfTask(task: Task): Container {
  const spec = task.spec ?? TaskSpec.create();
  return {
    id: containerIdOf(task.id),
    name: `${taskName(task)}.${task.id}`,
    serviceId: task.serviceId,
    createdAtMs: task.meta?.createdAtMs ?? 0,
    spec,
    main: mainContainer(task.serviceName, spec) ?? ContainerSpec.create(),
    task,
    job: undefined,
    anonymousVolumes: new Map(),
  };
}

/** For the tasks of a job: each `docker start` is a run, and each restart by the policy a further task of that run. */
export const byStart = (a: Task, b: Task): number =>
  a.jobRun - b.jobRun ||
  a.jobFailures - b.jobFailures ||
  (a.meta?.createdAtMs ?? 0) - (b.meta?.createdAtMs ?? 0);

/** The first run is that of `docker create`, and has no task. */
export const isFirstStart = ({ jobRun, jobFailures }: Task): boolean =>
  jobRun <= 2 && jobFailures === 0;

/** Not a task that waits for its turn, or was stopped while it did. */
const wasTried = ({ status }: Task): boolean =>
  status !== undefined &&
  status.state >= TaskState.STARTING &&
  (status.state !== TaskState.SHUTDOWN || status.runningAtMs > 0);

export function containerOfJob(job: Service, tasks: readonly Task[]): Container {
  const spec = job.spec?.task ?? TaskSpec.create();
  const started = tasks.filter((one) => !isForCopying(one.spec)).toSorted(byStart);
  const number = isForCopying(spec) ? started.at(-1)?.jobRun : job.jobStatus?.lastRun;
  const run = started.filter(({ jobRun }) => jobRun === number);
  const { status } = tasks.find((one) => one.status?.imageVolumes.length) ?? {};
  return {
    id: containerIdOf(job.id),
    name: job.spec?.name ?? '',
    serviceId: job.id,
    createdAtMs: job.meta?.createdAtMs ?? 0,
    spec,
    main: spec.containers[0] ?? ContainerSpec.create(),
    task: run.findLast(wasTried) ?? run.at(-1),
    job,
    anonymousVolumes: anonymousVolumesOf({ serviceId: job.id, spec, status }),
  };
}

/** With the names of its anonymous volumes, including those that its image declares. */
export function mountsOf({ main, anonymousVolumes }: Container): readonly Mount[] {
  const ofImage = [...anonymousVolumes.keys()]
    .filter((target) => !main.mounts.some((one) => one.target === target))
    .map((target) => Mount.create({ kind: MountKind.VOLUME, target }));
  return [...main.mounts, ...ofImage].map((one) => ({
    ...one,
    source: anonymousVolumes.get(one.target) ?? one.source,
  }));
}

export const hasContainer = ({ status }: Task): boolean =>
  status !== undefined && status.state >= TaskState.STARTING && status.state !== TaskState.REJECTED;

/** Newest first. */
export function containersOf(
  services: readonly Service[],
  tasks: readonly Task[],
): readonly Container[] {
  const jobs = new Map(services.filter(isRunJob).map((job) => [job.id, job]));
  const byService = Map.groupBy(tasks, ({ serviceId }) => serviceId);
  return [
    ...tasks.filter((one) => !jobs.has(one.serviceId) && hasContainer(one)).map(containerOfTask),
    ...[...jobs.values()]
      .filter(({ isRemoving }) => !isRemoving)
      .map((job) => containerOfJob(job, byService.get(job.id) ?? [])),
  ].toSorted((a, b) => b.createdAtMs - a.createdAtMs);
}

export const hasRunFlag = (
  { job, main }: Container,
  flag: 'stdin' | 'rm' | 'unless-stopped',
): boolean => job !== undefined && (main.labels[runLabel] ?? '').split(',').includes(flag);

/** Whether it is a job that nobody has started yet. */
export const isUnstarted = ({ job, spec, task }: Container): boolean =>
  job?.spec?.mode?.kind === 'replicatedJob' &&
  (job.spec.mode.replicatedJob.completions === 0 || (isForCopying(spec) && task === undefined));

export const mainName = ({ main }: Container): string => main.name || 'main';

export const statusOf = (container: Container): ContainerStatus | undefined =>
  container.task?.status?.containers.find(({ name }) => name === mainName(container));

export function restartPolicyOf(container: Container) {
  const { spec, job } = container;
  const { condition = RestartCondition.NONE } = (isStandalone(spec) && spec.restart) || {};
  if (condition === RestartCondition.ON_FAILURE)
    return { Name: 'on-failure', MaximumRetryCount: job?.spec?.job?.backoffLimit ?? 0 } as const;
  const always = hasRunFlag(container, 'unless-stopped') ? 'unless-stopped' : 'always';
  return {
    Name: condition === RestartCondition.ANY ? always : 'no',
    MaximumRetryCount: 0,
  } as const;
}

export const isRunActive = ({ job }: Container): boolean =>
  job?.jobStatus?.runs.at(-1)?.state === JobRunState.RUNNING;

/** Whether the managers will follow its task, which has ended, with another one. */
function isDueAgain(container: Container): boolean {
  const { job, task } = container;
  const { Name, MaximumRetryCount } = restartPolicyOf(container);
  if (Name === 'no' || job?.isRemoving || job?.spec?.job?.isRestartDisabled) return false;
  if (!isRunActive(container) || isForCopying(container.spec)) return false;
  if (Name !== 'on-failure') return true;
  return (
    statusOf(container)?.exitCode !== 0 &&
    (task?.jobFailures ?? 0) < (MaximumRetryCount || Infinity)
  );
}

/** The state of its present task. */
export function processStateOf(container: Container): 'created' | 'running' | 'exited' {
  const { state = TaskState.NEW } = container.task?.status ?? {};
  const { exitCode, pid = 0 } = statusOf(container) ?? {};
  if (state > TaskState.RUNNING || exitCode !== undefined) return 'exited';
  return state === TaskState.RUNNING || pid > 0 ? 'running' : 'created';
}

export function stateOf(container: Container): 'created' | 'running' | 'restarting' | 'exited' {
  const { job, task } = container;
  const state = processStateOf(container);
  if (state === 'exited') return isDueAgain(container) ? 'restarting' : state;
  if (state === 'running' || job === undefined || isUnstarted(container)) return state;
  // It was stopped before it had a process.
  if (job.spec?.job?.isRestartDisabled && !isRunActive(container)) return 'exited';
  return task?.jobFailures ? 'restarting' : state;
}

/** Restarts by its policy since `docker start`. */
export function restartCountOf(container: Container): number {
  const { job, task } = container;
  if (job === undefined) return task?.status?.localRestarts?.count ?? 0;
  const isDue = processStateOf(container) === 'exited' && isDueAgain(container);
  return (task?.jobFailures ?? 0) + Number(isDue);
}

/** In the words of runc, by which Docker's CLI chooses its exit code. crun has others. */
export const startErrorOf = ({ task }: Container): string =>
  (task?.status?.error ?? '')
    .replace(/executable file `(.*)` not found/, 'exec: "$1": executable file not found')
    .replace(/No such file or directory|Permission denied/, (words) => words.toLowerCase());

/** As in Docker, 126 to 128 stand for a container that could not be started, and 255 for one whose end nobody saw. */
export function exitCodeOf(container: Container): number {
  if (processStateOf(container) !== 'exited') return 0;
  const { exitCode } = statusOf(container) ?? {};
  if (exitCode !== undefined || container.task?.status?.runningAtMs) return exitCode ?? 255;
  const error = startErrorOf(container);
  if (/executable file not found|no such file or directory/.test(error)) return 127;
  return error.includes('permission denied') ? 126 : 128;
}
