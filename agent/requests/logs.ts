import { hasCode, sleep } from '#lib';
import type { LogOrigin, LogPosition, WorkLogs } from '#proto';
import { KeptLog, LogChunk, LogOptions, TaskState, compileLogFilter } from '#proto';
import { namesIn, originOf } from '../logs/origin.ts';
import { LogSearch } from '../logs/search.ts';
import { containerId, containersOf, isFinal } from '../task/task-spec.ts';
import type { TaskView } from '../task/task-record.ts';
import { sendUp } from './request-context.ts';
import type { RequestContext } from './request-context.ts';

/** How often `follow` checks for the log of a container that has not started yet. */
const startPollMs = 200;

interface Reading extends RequestContext {
  readonly search: LogSearch;
  /** The request's options with the positions of one container. */
  readonly optionsFor: (containerId: string) => LogOptions;
}

/**
 * Lines of all containers of the requested tasks, in order for each container, after those of the service's earlier tasks.
 * Tasks that this node does not know are skipped. Returns when the logs end or, with `follow`, when the request is
 * cancelled.
 */
export async function streamLogs(request: WorkLogs, context: RequestContext): Promise<void> {
  const options = request.options ?? LogOptions.create();
  const keyOf = (one: LogPosition): string => containerId(one.taskId, one.containerName);
  const positions = Map.groupBy(options.positions, keyOf);
  const wanted = new Set(request.taskIds);
  const views = context.tasks.filter(({ task }) => wanted.has(task.id));
  const current = new Map(views.flatMap((view) => containerIdsOf(view).map((id) => [id, view])));
  const reading: Reading = {
    ...context,
    search: new LogSearch({
      ...context,
      mayRestart: (id) => {
        const view = current.get(id);
        return view?.task.spec?.containerRestart !== undefined && mayStart(view);
      },
      matches: await compileLogFilter(options),
      onBusy: () => sendUp(context, { kind: 'log', log: LogChunk.create() }),
    }),
    optionsFor: (id) => ({ ...options, positions: positions.get(id) ?? [] }),
  };
  // The managers may have removed a task since they sent the request.
  const kept = [...(context.runtime.logStore?.kept.keys() ?? [])];
  const ids = new Set([...current.keys(), ...kept.filter((id) => wanted.has(namesIn(id).taskId))]);
  if (request.serviceId !== '')
    await sendEarlier(earlierLogs(request.serviceId, wanted, context), options, reading);
  await Promise.all([...ids].map((id) => streamOne(id, current.get(id), reading)));
}

const containerIdsOf = ({ task }: TaskView): readonly string[] =>
  containersOf(task).map(({ name }) => containerId(task.id, name));

/** By container id, oldest first: the logs of the service's ended tasks that the request does not name. */
function earlierLogs(
  serviceId: string,
  named: ReadonlySet<string>,
  { runtime, tasks, clock }: RequestContext,
): readonly (readonly [string, KeptLog])[] {
  const logs = new Map(runtime.logStore?.kept);
  for (const view of tasks) {
    if (view.task.serviceId !== serviceId) continue;
    if (!view.isDropped && !isFinal(view.status.state)) continue;
    const endedAtMs = isFinal(view.status.state) ? view.status.changedAtMs : clock.now();
    const kept = KeptLog.create({ origin: originOf(view.task), endedAtMs });
    for (const id of containerIdsOf(view)) logs.set(id, kept);
  }
  return [...logs]
    .filter(([id, { origin }]) => origin?.serviceId === serviceId && !named.has(namesIn(id).taskId))
    .toSorted(([, a], [, b]) => a.endedAtMs - b.endedAtMs);
}

/** There may be thousands of these logs, so `tail` counts their lines together. */
async function sendEarlier(
  logs: readonly (readonly [string, KeptLog])[],
  { tail }: LogOptions,
  reading: Reading,
): Promise<void> {
  const { search, optionsFor } = reading;
  const tails = new Map<string, number>();
  let rest = tail ?? 0;
  for (const [id] of logs.toReversed()) {
    if (rest <= 0) break;
    const count = await search.count(id, { ...optionsFor(id), tail: rest });
    if (count > 0) tails.set(id, count);
    rest -= count;
    await search.pause();
  }
  for (const [id, { origin }] of logs) {
    if (tail !== undefined && !tails.has(id)) continue;
    await sendLines(id, { ...optionsFor(id), follow: false, tail: tails.get(id) }, reading, origin);
    await search.pause();
  }
}

/** Whether a task that has no log yet may get one. */
const mayStart = ({ status, isDropped, task }: TaskView): boolean =>
  !isDropped && status.state <= TaskState.RUNNING && task.desiredState <= TaskState.RUNNING;

async function streamOne(id: string, view: TaskView | undefined, reading: Reading): Promise<void> {
  const options = reading.optionsFor(id);
  while (!(await sendLines(id, options, reading))) {
    if (!options.follow || view === undefined || !mayStart(view)) return;
    await sleep(reading.clock, startPollMs, reading.signal);
  }
}

/** False if nothing was written yet, or the log is already removed. */
async function sendLines(
  id: string,
  options: LogOptions,
  reading: Reading,
  origin?: LogOrigin,
): Promise<boolean> {
  const source = { ...namesIn(id), nodeId: reading.nodeId, origin };
  try {
    for await (const record of reading.search.lines(id, options))
      await sendUp(reading, { kind: 'log', log: LogChunk.create({ ...source, ...record }) });
    return true;
  } catch (error) {
    if (!hasCode(error, 'NOT_FOUND')) throw error;
    return false;
  }
}
