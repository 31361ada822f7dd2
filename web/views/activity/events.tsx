/** What has happened in the cluster, newest first. */
import type { JSX } from 'preact';
import { useMemo, useRef, useState } from 'preact/hooks';
import { gapText } from '#client/events/past-events';
import { ControlService, EventGapReason } from '#proto';
import type { ListEventsResponse, RecordedEvent } from '#proto';
import { eventTypes } from '#spec/events/describe';
import { titleCase } from '#spec/units';
import { call, useQuery } from '../../api/index.ts';
import { eventDetails, eventPath, eventState, isRoutine, withNewer } from '../../model/activity.ts';
import { sentence, tsctl } from '../../model/format.ts';
import { rangeFlags, timesOf } from '../../model/time-range.ts';
import { nodesById } from '../../ui/cluster.ts';
import { Choice, Filter } from '../../ui/controls.tsx';
import { query, setQuery } from '../../ui/location.ts';
import { Page } from '../../ui/page.tsx';
import { Empty, Loaded } from '../../ui/states.tsx';
import { Notice, Status } from '../../ui/status.tsx';
import { Table } from '../../ui/table.tsx';
import type { Column } from '../../ui/table.tsx';
import { Command } from '../../ui/text.tsx';
import { RangeChoice, timeRange } from '../../ui/time-range.tsx';
import { Moment } from './moment.tsx';

const periodMs = 2_000;
const pageEvents = 1_000;
/** Beyond this, a period has to be chosen. */
const pagesMax = 20;

const hostOf = (text: string): string => nodesById.value.get(text)?.name ?? text;
/** The task of a global service is named after its node's id. */
const nameOf = ({ attributes, id, nodeId }: RecordedEvent): string =>
  (attributes['name'] || id).replace(nodeId, () => hostOf(nodeId));

const columns: readonly Column<RecordedEvent>[] = [
  { title: 'Time', cell: ({ atMs }) => <Moment atMs={atMs} /> },
  { title: 'Event', cell: (event) => <Status {...eventState(event)} /> },
  {
    title: 'Object',
    cell: (event) => (
      <span class="clip">
        <span class="muted">{event.type}</span>{' '}
        <a class="name" href={eventPath(event)}>
          {nameOf(event)}
        </a>
      </span>
    ),
  },
  {
    title: 'Details',
    isWideOnly: true,
    cell: (event) => (
      <span class="details">
        {eventDetails(event, hostOf).map(([field, value]) => (
          <span>
            <span class="muted">{field}</span> {value}
          </span>
        ))}
      </span>
    ),
  },
];

const textOf = (event: RecordedEvent): string =>
  [event.type, nameOf(event), eventState(event).text, ...eventDetails(event, hostOf).flat()].join(
    ' ',
  );

/** Reads only what is new since the last answer, and as many older pages as were asked for. */
function reader(request: object): (pages: number) => Promise<ListEventsResponse> {
  const read = (more: object) =>
    call(ControlService.listEvents, {
      ...request,
      isNewestFirst: true,
      limit: pageEvents,
      ...more,
    });
  let shown: ListEventsResponse | undefined;
  let pagesRead = 1;
  return async (pages) => {
    const afterVersion = shown?.events[0]?.version ?? 0;
    if (shown === undefined || afterVersion === 0) [shown, pagesRead] = [await read({}), 1];
    else shown = withNewer(shown, await read({ afterVersion }), (pages + 1) * pageEvents);
    for (; pagesRead < pages && shown.nextVersion > 0; pagesRead++) {
      const { events, gaps, nextVersion } = await read({ beforeVersion: shown.nextVersion });
      shown = { events: [...shown.events, ...events], gaps: [...shown.gaps, ...gaps], nextVersion };
    }
    return shown;
  };
}

/** Rows keep their elements when newer ones arrive above them. */
const keys = new WeakMap<RecordedEvent, string>();
let lastKey = 0;
const keyOf = (event: RecordedEvent): string =>
  keys.get(event) ?? (keys.set(event, String(++lastKey)), String(lastKey));

function Events({ type }: { readonly type: string }): JSX.Element {
  const [pages, setPages] = useState(1);
  const read = useMemo(
    () => reader({ ...timesOf(timeRange(), Date.now()), types: type === '' ? [] : [type] }),
    [],
  );
  const wanted = useRef(pages);
  wanted.current = pages;
  const found = useQuery(() => read(wanted.current), [], { everyMs: periodMs, refreshOn: [pages] });
  const empty = (
    <Empty
      icon="event"
      title="No events"
      text="Changes to nodes, services, tasks and other objects are listed here as they happen."
    />
  );
  return (
    <Loaded query={found}>
      {({ events, gaps, nextVersion }) => (
        <>
          {[...new Set(gaps.filter(({ reason }) => reason !== EventGapReason.EXPIRED).map(gapText))]
            .slice(0, 3)
            .map((text) => (
              <Notice tone="warn">{sentence(text)}</Notice>
            ))}
          <Table
            label="Events"
            columns={columns}
            rows={query('all') === '' ? events.filter((one) => !isRoutine(one)) : events}
            keyOf={keyOf}
            textOf={textOf}
            empty={empty}
          />
          {nextVersion > 0 && (
            <div class="row muted">
              The filter searches the events since{' '}
              <Moment atMs={events.at(-1)?.atMs ?? Date.now()} />
              {pages < pagesMax ? (
                <button type="button" class="button" onClick={() => setPages(pages + 1)}>
                  Load older events
                </button>
              ) : (
                <span>For older ones, choose a time range.</span>
              )}
            </div>
          )}
        </>
      )}
    </Loaded>
  );
}

export function View(): JSX.Element {
  const [type, range] = [query('type'), timeRange()];
  const flags = [...rangeFlags(range), ...(type === '' ? [] : ['--filter', `type=${type}`])];
  const detail = [
    ['', 'Main events'],
    ['1', 'Every step'],
  ] as const;
  return (
    <Page title="Events" actions={<Command text={tsctl('events', ...flags)} />}>
      <div class="column dense">
        <div class="row toolbar">
          <Filter label="Filter by object or text" />
          <select
            aria-label="Type"
            value={type}
            onChange={(event) => setQuery({ type: event.currentTarget.value })}
          >
            <option value="">All types</option>
            {eventTypes.toSorted().map((one) => (
              <option value={one}>{titleCase(one)}s</option>
            ))}
          </select>
          <RangeChoice standard="Latest events" />
          <span class="push">
            <Choice label="Detail" name="all" options={detail} />
          </span>
        </div>
        <Events key={flags.join(' ')} type={type} />
      </div>
    </Page>
  );
}
