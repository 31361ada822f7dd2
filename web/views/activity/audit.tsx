/** Who has changed what, newest first. */
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { ControlService } from '#proto';
import type { AuditRecord } from '#proto';
import { call, can, useQuery } from '../../api/index.ts';
import { auditState } from '../../model/activity.ts';
import { numberText, tsctl } from '../../model/format.ts';
import { rangeFlags, timesOf } from '../../model/time-range.ts';
import type { TimeRange } from '../../model/time-range.ts';
import { Allowed } from '../../ui/allowed.tsx';
import { Filter } from '../../ui/controls.tsx';
import { Icon } from '../../ui/icon.tsx';
import { Lines } from '../../ui/list.tsx';
import { query, setQuery } from '../../ui/location.ts';
import { Page } from '../../ui/page.tsx';
import { Empty, Loaded } from '../../ui/states.tsx';
import { Notice, Status } from '../../ui/status.tsx';
import { Table } from '../../ui/table.tsx';
import type { Column } from '../../ui/table.tsx';
import { Command } from '../../ui/text.tsx';
import { RangeChoice, timeRange } from '../../ui/time-range.tsx';
import { Moment } from './moment.tsx';

const periodMs = 3_000;
const recordsMax = 20_000;
/** A record can be stored this long after the time that it has, and so before others that were read. */
const lateMs = 60_000;

const columns: readonly Column<AuditRecord>[] = [
  { title: 'Time', cell: ({ atMs }) => <Moment atMs={atMs} /> },
  {
    title: 'User',
    sort: ({ user }) => user,
    cell: ({ user, owner }) => (
      <Lines note={owner && `of ${owner}`}>
        <span class="name clip">{user || '–'}</span>
      </Lines>
    ),
  },
  {
    title: 'Call',
    sort: ({ method }) => method,
    cell: ({ method }) => <code>{method || '–'}</code>,
  },
  {
    title: 'Object',
    cell: ({ object, detail }) => (
      <Lines note={detail}>
        <span class="prose">{object || '–'}</span>
      </Lines>
    ),
  },
  {
    title: 'Outcome',
    sort: ({ outcome }) => outcome,
    cell: (record) => <Status {...auditState(record)} />,
  },
  {
    title: 'From',
    isWideOnly: true,
    cell: ({ address, dropped }) => (
      <span class="muted">
        {dropped > 0 ? '–' : address.replace(/:\d+$/, '') || 'local socket'}
      </span>
    ),
  },
];

/** The log is paged from its oldest record, so the newest are kept while it is read. Later calls read only its end. */
function reader(user: string, range: TimeRange) {
  const { sinceMs: fromMs, untilMs } = timesOf(range, Date.now());
  let records: readonly AuditRecord[] = [];
  return async (signal: AbortSignal): Promise<readonly AuditRecord[]> => {
    const sinceMs = Math.max(fromMs, (records.at(-1)?.atMs ?? 0) - lateMs);
    let all = records.filter(({ atMs }) => atMs < sinceMs);
    let afterId = '';
    do {
      const page = await call(
        ControlService.listAuditRecords,
        { user, sinceMs, afterId },
        { signal },
      );
      const within = page.records.filter(({ atMs }) => untilMs === 0 || atMs < untilMs);
      all = all.concat(within).slice(-recordsMax);
      afterId = within.length < page.records.length ? '' : page.nextAfterId;
    } while (afterId !== '');
    records = all;
    return records.toReversed();
  };
}

function Records({
  user,
  range,
}: {
  readonly user: string;
  readonly range: TimeRange;
}): JSX.Element {
  const keys = [user, range.since, range.until];
  const read = useMemo(() => reader(user, range), keys);
  const found = useQuery(read, keys, { everyMs: periodMs });
  const empty = (
    <Empty
      icon="audit"
      title="Nothing was recorded in this period"
      text="Every change, terminal, login and refusal is listed here with its user."
    />
  );
  return (
    <Loaded query={found}>
      {(records) => (
        <>
          {records.length === recordsMax && (
            <Notice tone="idle">
              These are the newest {numberText(recordsMax)} records. For others, choose a time
              range.
            </Notice>
          )}
          <Table
            label="Records"
            columns={columns}
            rows={records}
            keyOf={({ id }) => id}
            textOf={(one) =>
              [
                one.user,
                one.owner,
                one.method,
                one.object,
                one.detail,
                auditState(one).text,
                one.address,
              ].join(' ')
            }
            empty={empty}
          />
        </>
      )}
    </Loaded>
  );
}

export function View(): JSX.Element {
  const [user, { since, until }] = [query('user'), timeRange()];
  const range = { since: since || (until === '' ? '3d' : ''), until };
  const flags = [...rangeFlags({ ...range, until: '' }), ...(user === '' ? [] : ['--user', user])];
  return (
    <Page title="Audit" actions={<Command text={tsctl('audit', ...flags)} />}>
      <Allowed verdict={can('audit', 'list')}>
        <div class="column dense">
          <div class="row toolbar">
            <Filter label="Filter by user, call or object" />
            <RangeChoice standard="Last 3 days" />
            {user !== '' && (
              <button type="button" class="button" onClick={() => setQuery({ user: '' })}>
                Only {user}
                <Icon name="close" />
              </button>
            )}
          </div>
          <Records user={user} range={range} />
        </div>
      </Allowed>
    </Page>
  );
}
