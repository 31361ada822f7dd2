import { ClusterError, Wakeup, hasCode, sleep } from '#lib';
import { ControlService, LogPositions, hasLogFilter } from '#proto';
import type { LogChunk, LogOptions } from '#proto';
import type { Connection } from '../connection.ts';
import { isTransient, reconnectDelayMs, reconnectMax } from '../reconnect.ts';
import type { WaitContext } from '../reconnect.ts';

const filterVersion = 5;

/** An older leader would pass the filter on to nodes that ignore it. */
async function requireFilters({ signal }: WaitContext, connection: Connection): Promise<void> {
  const { cluster } = await connection.call(ControlService.getCluster, {}, { signal });
  if ((cluster?.storeVersion ?? 0) < filterVersion)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `searching logs needs cluster version ${filterVersion}: update tesserad on all managers, see 'tsctl cluster status'`,
    );
}

/**
 * Streams the logs of a service or task. If the connection is lost or the manager loses leadership, the stream continues
 * on another manager without gaps or duplicates.
 */
export async function* readLogs(
  context: WaitContext,
  connection: Connection,
  ref: string,
  first: LogOptions,
): AsyncGenerator<LogChunk> {
  if (hasLogFilter(first)) await requireFilters(context, connection);
  const positions = new LogPositions(first, context.clock.now());
  let options = first;
  let hasBegun = false;
  for (let tries = 0; ; tries++) {
    try {
      for await (const chunk of connection.stream(
        ControlService.serviceLogs,
        { ref, options },
        context.signal,
      )) {
        hasBegun = true;
        tries = 0;
        if (chunk.error !== '' || positions.accept(chunk)) yield chunk;
      }
      return;
    } catch (error) {
      // It was removed in the meantime.
      if (hasBegun && hasCode(error, 'NOT_FOUND')) return;
      // Retry while there is no leader, but not if the daemon could never be reached.
      const isLost = hasCode(error, 'NOT_LEADER') || (isTransient(error) && hasBegun);
      if (!isLost || context.signal.aborted || tries >= reconnectMax) throw error;
    }
    await sleep(context.clock, reconnectDelayMs, context.signal);
    options = positions.resume();
  }
}

type Source = AsyncIterator<LogChunk>;

interface Arrival {
  readonly source: Source;
  /** Undefined at the end of the source. */
  readonly chunk: LogChunk | undefined;
}

/** Merges log streams by timestamp, or in order of arrival when they are followed. */
export async function* mergedChunks(
  streams: readonly AsyncIterable<LogChunk>[],
  isFollowed: boolean,
  signal: AbortSignal,
): AsyncGenerator<LogChunk> {
  const arrivals: Arrival[] = [];
  const errors: unknown[] = [];
  const wakeup = new Wakeup();
  const ask = (source: Source): void => {
    source
      .next()
      .then(
        ({ done, value }) =>
          arrivals.push({ source, chunk: done === true ? undefined : (value as LogChunk) }),
        (error: unknown) => errors.push(error),
      )
      .finally(() => wakeup.trigger());
  };
  let open = streams.length;
  for (const stream of streams) ask(stream[Symbol.asyncIterator]());
  while (open > 0) {
    if (errors.length > 0) throw errors[0];
    const ended = arrivals.findIndex(({ chunk }) => chunk === undefined);
    if (ended >= 0) {
      arrivals.splice(ended, 1);
      open--;
      continue;
    }
    if (arrivals.length === 0 || (!isFollowed && arrivals.length < open)) {
      await wakeup.wait(signal);
      continue;
    }
    const first = arrivals.reduce((a, b) => ((b.chunk?.atMs ?? 0) < (a.chunk?.atMs ?? 0) ? b : a));
    arrivals.splice(arrivals.indexOf(first), 1);
    if (first.chunk !== undefined) yield first.chunk;
    ask(first.source);
  }
}
