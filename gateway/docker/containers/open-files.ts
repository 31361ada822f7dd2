/** Access to the files of a container. One that does not run gets a task that is prepared, but never started. */
import { listTasks } from '#client/lists';
import { hasCode, sleep } from '#lib';
import type { Ms } from '#lib';
import { TaskState, isForCopying, isStandalone } from '#proto';
import type { Task } from '#proto';
import { conflict, unsupported } from '../http/errors.ts';
import type { DockerRequest } from '../http/route.ts';
import { isRunActive, isUnstarted, stateOf } from './container.ts';
import type { Container } from './container.ts';
import { findContainer, isRunning } from './find.ts';
import type { RunningContainer } from './find.ts';
import { runOf, schedulingMsMax, updateJob, withJobConfig, withNewRun } from './update-job.ts';

export interface OpenFiles {
  readonly container: RunningContainer;
  readonly close: () => Promise<void>;
}

const pauseMs: Ms = 100;
/** How long a copy waits for the end of another one. */
const turnMsMax: Ms = 30_000;
/** After this time a copy counts as abandoned, for example by a manager that was restarted. */
const copyMsMax: Ms = 600_000;

async function preparedTask(
  { connection, clock, signal }: DockerRequest,
  { serviceId: serviceRef }: Container,
  run: number,
): Promise<Task> {
  const assignedByMs = clock.monotonic() + schedulingMsMax;
  for (;;) {
    const tasks = await listTasks(connection, { serviceRef, includeHistory: true });
    const own = tasks.filter(({ jobRun }) => jobRun === run);
    const task = own.find(({ status }) => (status?.state ?? 0) > TaskState.READY) ?? own[0];
    const { state = TaskState.NEW, error = '', message = '' } = task?.status ?? {};
    if (task !== undefined && state === TaskState.READY) return task;
    const isLate = state <= TaskState.ASSIGNED && clock.monotonic() > assignedByMs;
    if (state > TaskState.READY || isLate)
      throw conflict(
        `the container's files cannot be reached: ${error || message || 'it has no task'}`,
      );
    await sleep(clock, pauseMs, signal);
  }
}

function isBeingCopied({ clock }: DockerRequest, container: Container): boolean {
  const { spec, job } = container;
  const isOpen = isForCopying(spec) && isRunActive(container) && !job?.spec?.job?.isRestartDisabled;
  return isOpen && clock.now() < (job?.jobStatus?.lastStartAtMs ?? 0) + copyMsMax;
}

export async function openFiles(request: DockerRequest): Promise<OpenFiles> {
  const untilMs = request.clock.monotonic() + turnMsMax;
  let found = await findContainer(request);
  while (isBeingCopied(request, found) && request.clock.monotonic() < untilMs) {
    await sleep(request.clock, pauseMs, request.signal);
    found = await findContainer(request);
  }
  const container = found;
  if (isRunning(container)) return { container, close: () => Promise.resolve() };
  if (!isStandalone(container.spec))
    throw unsupported(
      'copying files of a task that is not running',
      'keep the files in a volume, or copy them while it runs',
    );
  const isCopying = isBeingCopied(request, container);
  const isStill = !isCopying && (isUnstarted(container) || stateOf(container) === 'exited');
  const opened = await updateJob(request, container, (spec, job) =>
    isStill && runOf(job) === runOf(container.job) ? withNewRun(spec, 'copy') : undefined,
  );
  if (opened === undefined)
    throw conflict(
      `container ${container.id} is starting, or its files are being copied: try again`,
    );
  const close = async (): Promise<void> => {
    try {
      await updateJob(request, container, (spec, job) =>
        runOf(job) === runOf(opened) ? withJobConfig(spec, { isRestartDisabled: true }) : undefined,
      );
    } catch (error) {
      if (!hasCode(error, 'NOT_FOUND')) throw error;
    }
  };
  try {
    const task = await preparedTask(request, container, runOf(opened));
    return { container: { ...container, task }, close };
  } catch (error) {
    await close();
    throw error;
  }
}
