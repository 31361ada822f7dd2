/** Reads the events that the managers have recorded. */
import { ControlService, EventGapReason, ListEventsRequest } from '#proto';
import type { EventGap } from '#proto';
import type { ClusterEvent, EventType } from '#spec/events/describe';
import type { Connection } from '../connection.ts';
import { whileTransient } from '../reconnect.ts';
import type { WaitContext } from '../reconnect.ts';

/** What is missing and why, as a sentence without a full stop. */
export function gapText({ reason, fromMs, toMs }: EventGap): string {
  const [from, to] = [fromMs, toMs].map((atMs) => new Date(atMs).toISOString());
  if (reason === EventGapReason.EXPIRED) return `events before ${to} are no longer kept`;
  return reason === EventGapReason.TOO_MANY
    ? `only some events from ${from} to ${to} were recorded, because there were too many`
    : `events from ${from} to ${to} may be missing: the leader has not recorded them, and has not got them from another manager`;
}

/** Oldest first, from all pages. `warn` is called once for each gap. */
export async function* pastEvents(
  context: WaitContext,
  connection: Connection,
  range: Pick<ListEventsRequest, 'sinceMs' | 'untilMs' | 'afterVersion' | 'beforeVersion'>,
  warn: (text: string) => void,
): AsyncGenerator<ClusterEvent & { readonly version: number }> {
  const { signal } = context;
  const warned = new Set<string>();
  let { afterVersion } = range;
  do {
    const request = ListEventsRequest.create({ ...range, afterVersion, limit: 2_000 });
    const { events, gaps, nextVersion } = await whileTransient(context, () =>
      connection.call(ControlService.listEvents, request, { signal }),
    );
    for (const text of gaps.map(gapText)) {
      if (!warned.has(text)) warn(text);
      warned.add(text);
    }
    for (const event of events) yield { ...event, type: event.type as EventType };
    afterVersion = nextVersion;
  } while (afterVersion > 0);
}
