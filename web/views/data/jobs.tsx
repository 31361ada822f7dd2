/** Jobs, with their schedules and their latest runs. */
import type { JSX } from 'preact';
import { JobRunState } from '#proto';
import type { JobRun } from '#proto';
import { can } from '../../api/index.ts';
import type { ServiceRow } from '../../model/cluster.ts';
import { ageText } from '../../model/format.ts';
import { imageOf, isJob } from '../../model/objects.ts';
import { paths } from '../../model/paths.ts';
import { rankOf } from '../../model/tone.ts';
import type { State } from '../../model/tone.ts';
import { ActionLink } from '../../ui/action.tsx';
import { services } from '../../ui/cluster.ts';
import { Filter } from '../../ui/controls.tsx';
import { Icon } from '../../ui/icon.tsx';
import { Lines, NotedStatus, actionColumn } from '../../ui/list.tsx';
import { Page } from '../../ui/page.tsx';
import { Empty } from '../../ui/states.tsx';
import { Table } from '../../ui/table.tsx';
import type { Column } from '../../ui/table.tsx';
import { Time } from '../../ui/text.tsx';
import { Trigger } from '../services/actions.tsx';

const runStates: Readonly<Record<JobRunState, State>> = {
  [JobRunState.RUNNING]: { tone: 'busy', text: 'running' },
  [JobRunState.COMPLETE]: { tone: 'ok', text: 'completed' },
  [JobRunState.FAILED]: { tone: 'bad', text: 'failed' },
};

const runsOf = ({ service }: ServiceRow): readonly JobRun[] => service.jobStatus?.runs ?? [];
const nextStartMs = ({ service }: ServiceRow): number => service.jobStatus?.nextStartAtMs ?? 0;

function Runs({ runs }: { readonly runs: readonly JobRun[] }): JSX.Element {
  if (runs.length === 0) return <span class="muted">–</span>;
  return (
    <span class="tiles">
      {runs.slice(-8).map(({ number, state, message }) => {
        const { tone, text } = runStates[state];
        const title = `Run ${number}: ${text}${message && `: ${message}`}`;
        return (
          <span class={`square tone-${tone}`} role="img" title={title} aria-label={title}>
            <Icon name={tone} />
          </span>
        );
      })}
    </span>
  );
}

function noteOn(row: ServiceRow): string {
  const { skippedAtMs = 0, lastStartAtMs = 0, skippedReason } = row.service.jobStatus ?? {};
  if (skippedAtMs > lastStartAtMs) return `a start was skipped: ${skippedReason}`;
  return runsOf(row).at(-1)?.message ?? '';
}

const columns: readonly Column<ServiceRow>[] = [
  {
    title: 'Name',
    sort: ({ name }) => name,
    cell: ({ name }) => (
      <a class="name clip" href={paths.service(name)}>
        {name}
      </a>
    ),
  },
  {
    title: 'State',
    sort: ({ state }) => rankOf(state.tone),
    cell: (row) => <NotedStatus {...row.state} note={noteOn(row)} />,
  },
  {
    title: 'Schedule',
    isWideOnly: true,
    cell: ({ service }) => {
      const schedule = service.spec?.job?.schedule;
      if (schedule === undefined) return <span class="muted">None</span>;
      return (
        <span class="nowrap">
          <code class="tag">{schedule.cron}</code>{' '}
          <span class="muted small">{schedule.timezone || 'UTC'}</span>
        </span>
      );
    },
  },
  { title: 'Runs', isWideOnly: true, cell: (row) => <Runs runs={runsOf(row)} /> },
  {
    title: 'Last run',
    sort: (row) => -(runsOf(row).at(-1)?.startedAtMs ?? 0),
    cell: (row) => {
      const { startedAtMs = 0, finishedAtMs = 0 } = runsOf(row).at(-1) ?? {};
      return (
        <Lines note={finishedAtMs > 0 && `took ${ageText(finishedAtMs - startedAtMs)}`}>
          <Time atMs={startedAtMs} never="Never" />
        </Lines>
      );
    },
  },
  {
    title: 'Next run',
    isWideOnly: true,
    sort: (row) => nextStartMs(row) || Number.MAX_SAFE_INTEGER,
    cell: (row) => <Time atMs={nextStartMs(row)} />,
  },
  actionColumn(({ name, stack, service }: ServiceRow) => (
    <>
      <ActionLink
        label="Logs"
        icon="logs"
        look="quiet"
        href={paths.logs({ service: name })}
        verdict={can('service', 'logs', stack)}
      />
      <Trigger service={service} look="quiet" />
    </>
  )),
];

export function View(): JSX.Element {
  const rows = services.value.filter(({ service }) => isJob(service));
  const empty = (
    <Empty
      icon="job"
      title="No jobs yet"
      text="A job runs to completion: once, with each deployment, or on a schedule."
      command="tsctl service create --name report --schedule '0 3 * * *' IMAGE"
    />
  );
  return (
    <Page title="Jobs">
      <div class="column">
        {rows.length > 0 && (
          <div class="row">
            <Filter label="Filter by name, state or image" />
          </div>
        )}
        <Table
          label="Jobs"
          columns={columns}
          rows={rows}
          keyOf={({ service }) => service.id}
          textOf={({ name, state, service }) => `${name} ${state.text} ${imageOf(service)}`}
          empty={empty}
        />
      </div>
    </Page>
  );
}
