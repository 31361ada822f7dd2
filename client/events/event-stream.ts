/** Streams events from any manager; continues on another one when it is lost. */
import { hasCode, sleep } from '#lib';
import { ControlService } from '#proto';
import { eventsOf } from '#spec/events/describe';
import type { ClusterEvent } from '#spec/events/describe';
import type { Connection } from '../connection.ts';
import { isTransient, reconnectDelayMs, reconnectMax, isTooOld } from '../reconnect.ts';
import { wholeCommits } from '../progress/whole-commits.ts';
import { pastEvents } from './past-events.ts';
import type { WaitContext } from '../reconnect.ts';

/** Later than any commit: only new changes. */
const never = Number.MAX_SAFE_INTEGER;

export interface EventRange {
  /** Undefined = new events only. */
  readonly sinceMs: number | undefined;
  /** Undefined = until the signal is aborted. */
  readonly untilMs: number | undefined;
}

const missedText = 'some events were missed while the connection was down';

/** Warns with `missing` if the events cannot be read, as from a leader of an older version. */
async function* recorded(
  context: WaitContext,
  connection: Connection,
  range: Parameters<typeof pastEvents>[2],
  warn: (text: string) => void,
  missing: string,
): AsyncGenerator<ClusterEvent> {
  try {
    yield* pastEvents(context, connection, range, warn);
  } catch (error) {
    if (context.signal.aborted) return;
    if (!hasCode(error, 'UNIMPLEMENTED')) throw error;
    warn(missing);
  }
}

/** `warn` is called for each gap in the stream. */
export async function* readEvents(
  context: WaitContext,
  connection: Connection,
  { sinceMs = never, untilMs = never }: EventRange,
  warn: (text: string) => void,
): AsyncGenerator<ClusterEvent> {
  const end = new AbortController();
  const leftMs = untilMs - context.clock.now();
  // Timers have a maximum of 24 days.
  const timer =
    leftMs > 0 && leftMs < 2 ** 31 ? context.clock.after(leftMs, () => end.abort()) : null;
  const signal = AbortSignal.any([context.signal, end.signal]);
  let fromVersion = 0;
  let from = sinceMs;
  /** The version at which a watch was lost that cannot be resumed. */
  let missedAfter = 0;
  try {
    for (let tries = 0; !signal.aborted; tries++) {
      try {
        const request = { fromVersion, sinceMs: fromVersion > 0 ? 0 : from, isDetailed: true };
        const stream = connection.stream(ControlService.watch, request, signal);
        let isFirst = fromVersion === 0;
        for await (const { version, events, atMs, isSnapshot } of wholeCommits(stream)) {
          // A watch has only the recent commits: those after `version`.
          if (isFirst && (missedAfter > 0 || (from < context.clock.now() && atMs > from))) {
            const times = { sinceMs: missedAfter > 0 ? 0 : from, untilMs };
            const range = { ...times, afterVersion: missedAfter, beforeVersion: version + 1 };
            const missing =
              missedAfter > 0
                ? missedText
                : `events before ${new Date(atMs).toISOString()} are no longer kept`;
            yield* recorded(context, connection, range, warn, missing);
          }
          missedAfter = 0;
          const isCaughtUp = !isFirst && events.length === 0;
          isFirst = false;
          fromVersion = version;
          tries = 0;
          if (atMs > untilMs || (isCaughtUp && context.clock.now() >= untilMs)) return;
          // Sent by a manager that does not support since_ms.
          if (isSnapshot) continue;
          for (const event of events) yield* eventsOf(event, atMs || context.clock.now());
        }
      } catch (error) {
        if (signal.aborted) return;
        if (isTooOld(error)) {
          if (hasCode(error, 'VERSION_COMPACTED')) missedAfter = fromVersion;
          else warn(missedText);
          [fromVersion, from] = [0, never];
        } else if (
          !isTransient(error) ||
          (fromVersion || missedAfter) === 0 ||
          tries >= reconnectMax
        )
          throw error;
      }
      await sleep(context.clock, reconnectDelayMs, signal).catch(() => undefined);
    }
  } finally {
    timer?.cancel();
    end.abort();
  }
}
