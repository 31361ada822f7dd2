import { hasCode, sleep } from '#lib';
import type { WorkLogs } from '#proto';
import { LogChunk, LogOptions, TaskState } from '#proto';
import { containerId, containersOf } from '../task/task-spec.ts';
import type { TaskView } from '../task/task-record.ts';
import { sendUp } from './request-context.ts';
import type { RequestContext } from './request-context.ts';

/** How often `follow` checks for the log of a container that has not started yet. */
const startPollMs = 200;

/**
 * Lines of all containers of the requested tasks, in order for each container. Tasks that this node does not know are
 * skipped. Returns when the logs end or, with `follow`, when the request is cancelled.
 */
export async function streamLogs(request: WorkLogs, context: RequestContext): Promise<void> {
  const wanted = new Set(request.taskIds);
  const options = request.options ?? LogOptions.create();
  const streams = context.tasks
    .filter(({ task }) => wanted.has(task.id))
    .flatMap((view) =>
      containersOf(view.task).map(({ name }) => streamOne(view, name, options, context)),
    );
  await Promise.all(streams);
}

/** Whether a task that has no log yet may get one. */
const mayStart = ({ status, isDropped, task }: TaskView): boolean =>
  !isDropped && status.state <= TaskState.RUNNING && task.desiredState <= TaskState.RUNNING;

async function streamOne(
  view: TaskView,
  containerName: string,
  options: LogOptions,
  context: RequestContext,
): Promise<void> {
  const { id } = view.task;
  const isOwn = (position: LogOptions['positions'][number]): boolean =>
    position.taskId === id && position.containerName === containerName;
  const own = { ...options, positions: options.positions.filter(isOwn) };
  for (;;) {
    try {
      await sendLines(id, containerName, own, context);
      return;
    } catch (error) {
      // Nothing was written yet, or the logs are already removed.
      if (!hasCode(error, 'NOT_FOUND')) throw error;
    }
    if (!options.follow || !mayStart(view)) return;
    await sleep(context.clock, startPollMs, context.signal);
  }
}

async function sendLines(
  taskId: string,
  containerName: string,
  options: LogOptions,
  context: RequestContext,
): Promise<void> {
  const { runtime, nodeId, signal } = context;
  for await (const record of runtime.logs(containerId(taskId, containerName), options, signal)) {
    const log = LogChunk.create({ taskId, nodeId, containerName, ...record });
    await sendUp(context, { kind: 'log', log });
  }
}
