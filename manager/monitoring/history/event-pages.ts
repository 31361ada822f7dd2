/** Reads the journal in pages, in both directions. */
import { EventGap, EventGapReason, ListEventsResponse, RecordedEvent } from '#proto';
import type { ListEventsRequest } from '#proto';
import type { EventJournal, Span } from './event-journal.ts';

const pageEventsDefault = 500;
const pageEventsMax = 2_000;
const pageBytesMax = 1 << 20;
/** Bounds the work of a call whose filters match little. */
const pageSegmentsMax = 32;

/** The event as the caller may see it; undefined if it is hidden. */
type Show = (event: RecordedEvent) => RecordedEvent | undefined;

const isInTime = ({ sinceMs, untilMs }: ListEventsRequest, fromMs: number, toMs: number): boolean =>
  toMs >= sinceMs && fromMs <= (untilMs || Infinity);

const isInVersions = (request: ListEventsRequest, first: number, last: number): boolean =>
  last > request.afterVersion && first < (request.beforeVersion || Infinity);

function matches(request: ListEventsRequest, event: RecordedEvent): boolean {
  const { types, service, nodeId, stack } = request;
  return (
    isInTime(request, event.atMs, event.atMs) &&
    isInVersions(request, event.version, event.version) &&
    (types.length === 0 || types.includes(event.type)) &&
    (service === '' || service === event.serviceId || service === event.serviceName) &&
    (nodeId === '' || nodeId === event.nodeId) &&
    (stack === '' || stack === event.stack)
  );
}

function gapOf({ afterVersion, firstMs: fromMs, lastMs: toMs }: Span): EventGap {
  const reason = afterVersion === 0 ? EventGapReason.EXPIRED : EventGapReason.MISSED;
  return EventGap.create({ reason, fromMs, toMs });
}

export async function readEventPage(
  journal: EventJournal,
  request: ListEventsRequest,
  show: Show,
): Promise<ListEventsResponse> {
  const { isNewestFirst } = request;
  const inOrder = <T>(items: readonly T[]): readonly T[] =>
    isNewestFirst ? items.toReversed() : items;
  const limit = Math.min(request.limit || pageEventsDefault, pageEventsMax);
  const holes = new Set(journal.holes);
  const spans = [...holes, ...journal.spans]
    .filter((span) => isInTime(request, span.firstMs, span.lastMs))
    .filter((span) => isInVersions(request, span.afterVersion + 1, span.lastVersion))
    .toSorted((a, b) => a.afterVersion - b.afterVersion);
  const events: RecordedEvent[] = [];
  const gaps: EventGap[] = [];
  const page = (nextVersion: number) => ListEventsResponse.create({ events, gaps, nextVersion });
  let bytes = 0;
  for (const [at, span] of inOrder(spans).entries()) {
    if (at === pageSegmentsMax)
      return page(isNewestFirst ? span.lastVersion + 1 : span.afterVersion);
    const segment = holes.has(span) ? undefined : await journal.read(span);
    if (segment === undefined) {
      gaps.push(gapOf(span));
      continue;
    }
    gaps.push(...segment.gaps.filter(({ fromMs, toMs }) => isInTime(request, fromMs, toMs)));
    for (const encoded of inOrder(segment.events)) {
      const event = show(RecordedEvent.decode(encoded));
      if (event === undefined || !matches(request, event)) continue;
      const last = events.at(-1)?.version ?? 0;
      const isFull = events.length >= limit || bytes >= pageBytesMax;
      // The next page starts at this commit, so that it does not repeat the holes before it.
      if (isFull && last !== event.version) return page(event.version + (isNewestFirst ? 1 : -1));
      events.push(event);
      bytes += encoded.length;
    }
  }
  return page(0);
}
