/** All stacks in one table. */
import type { JSX } from 'preact';
import { can } from '../../api/index.ts';
import type { StackRow } from '../../model/cluster.ts';
import { paths } from '../../model/paths.ts';
import { rankOf } from '../../model/tone.ts';
import { ActionLink } from '../../ui/action.tsx';
import { stacks } from '../../ui/cluster.ts';
import { Filter } from '../../ui/controls.tsx';
import { Page } from '../../ui/page.tsx';
import { Empty } from '../../ui/states.tsx';
import { Status } from '../../ui/status.tsx';
import { Table } from '../../ui/table.tsx';
import type { Column } from '../../ui/table.tsx';
import { Time } from '../../ui/text.tsx';
import { ServiceTiles } from '../services/tiles.tsx';

const deployedAtMs = ({ stack }: StackRow): number => stack?.status?.startedAtMs ?? 0;

const columns: readonly Column<StackRow>[] = [
  {
    title: 'Name',
    sort: ({ name }) => name,
    cell: ({ name }) => (
      <a class="name clip" href={paths.stack(name)}>
        {name}
      </a>
    ),
  },
  {
    title: 'State',
    sort: ({ state }) => rankOf(state.tone),
    cell: ({ state }) => <Status {...state} />,
  },
  {
    title: 'Services',
    isWideOnly: true,
    sort: ({ services }) => services.length,
    cell: ({ services }) => <ServiceTiles rows={services} />,
  },
  { title: 'Revision', isWideOnly: true, isEnd: true, cell: ({ stack }) => stack?.revision ?? '–' },
  {
    title: 'Deployed',
    isEnd: true,
    sort: (row) => -deployedAtMs(row),
    cell: (row) => (
      <span class="muted">
        <Time atMs={deployedAtMs(row)} />
      </span>
    ),
  },
];

const textOf = ({ name, state, services }: StackRow): string =>
  [name, state.text, ...services.map((one) => one.name)].join(' ');

export function View(): JSX.Element {
  const empty = (
    <Empty
      icon="stack"
      title="No stacks yet"
      text="A stack is the services, networks, volumes and secrets of one Compose file or chart, deployed and rolled back together."
      command="tsctl stack deploy -c compose.yaml shop"
    />
  );
  return (
    <Page
      title="Stacks"
      actions={
        <ActionLink
          label="Deploy"
          icon="deploy"
          look="primary"
          href={paths.deploy()}
          verdict={can('stack', 'deploy')}
        />
      }
    >
      <div class="column">
        {stacks.value.length > 0 && (
          <div class="row">
            <Filter label="Filter by stack or service" />
          </div>
        )}
        <Table
          label="Stacks"
          columns={columns}
          rows={stacks.value}
          keyOf={({ name }) => name}
          textOf={textOf}
          empty={empty}
          pageSize={50}
        />
      </div>
    </Page>
  );
}
