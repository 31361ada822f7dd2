/** What Docker's clients see as a container: the main container of a task, or a job that `docker create` has made. Pure. */
import { taskName } from '#client/lists';
import { ContainerSpec, TaskSpec, TaskState, mainContainer } from '#proto';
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
  };
}

export function containerOfJob(job: Service, tasks: readonly Task[]): Container {
  const spec = job.spec?.task ?? TaskSpec.create();
  return {
    id: containerIdOf(job.id),
    name: job.spec?.name ?? '',
    serviceId: job.id,
    createdAtMs: job.meta?.createdAtMs ?? 0,
    spec,
    main: spec.containers[0] ?? ContainerSpec.create(),
    task: tasks.find(({ jobRun }) => jobRun === job.jobStatus?.lastRun),
    job,
  };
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

export const hasRunFlag = ({ job, main }: Container, flag: 'stdin' | 'rm'): boolean =>
  job !== undefined && (main.labels[runLabel] ?? '').split(',').includes(flag);

/** Whether it is a job that nobody has started yet. */
export const isUnstarted = ({ job }: Container): boolean =>
  job?.spec?.mode?.kind === 'replicatedJob' && job.spec.mode.replicatedJob.completions === 0;

export const mainName = ({ main }: Container): string => main.name || 'main';

export const statusOf = (container: Container): ContainerStatus | undefined =>
  container.task?.status?.containers.find(({ name }) => name === mainName(container));

export function stateOf(container: Container): 'created' | 'running' | 'exited' {
  const { state = TaskState.NEW } = container.task?.status ?? {};
  const { exitCode, pid = 0 } = statusOf(container) ?? {};
  if (state > TaskState.RUNNING || exitCode !== undefined) return 'exited';
  return state === TaskState.RUNNING || pid > 0 ? 'running' : 'created';
}

/** In the words of runc, by which Docker's CLI chooses its exit code. crun has others. */
export const startErrorOf = ({ task }: Container): string =>
  (task?.status?.error ?? '')
    .replace(/executable file `(.*)` not found/, 'exec: "$1": executable file not found')
    .replace(/No such file or directory|Permission denied/, (words) => words.toLowerCase());

/** As in Docker, 126 to 128 stand for a container that could not be started, and 255 for one whose end nobody saw. */
export function exitCodeOf(container: Container): number {
  if (stateOf(container) !== 'exited') return 0;
  const { exitCode } = statusOf(container) ?? {};
  if (exitCode !== undefined || container.task?.status?.runningAtMs) return exitCode ?? 255;
  const error = startErrorOf(container);
  if (/executable file not found|no such file or directory/.test(error)) return 127;
  return error.includes('permission denied') ? 126 : 128;
}
