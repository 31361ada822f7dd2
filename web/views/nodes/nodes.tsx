/** All nodes: what is reserved beside what is used, optionally by a label. */
import type { JSX } from 'preact';
import { NodeRole } from '#proto';
import type { Node } from '#proto';
import { can } from '../../api/index.ts';
import type { NodeRow } from '../../model/cluster.ts';
import { compareNames, counted, cpuText, memoryText, percentText } from '../../model/format.ts';
import { paths } from '../../model/paths.ts';
import { matches } from '../../model/rows.ts';
import { rankOf } from '../../model/tone.ts';
import { loadsOf } from '../../model/usage.ts';
import type { Use } from '../../model/usage.ts';
import { ActionLink } from '../../ui/action.tsx';
import { nodes } from '../../ui/cluster.ts';
import { Choice, Filter } from '../../ui/controls.tsx';
import { query } from '../../ui/location.ts';
import { Meter } from '../../ui/meters.tsx';
import { Page, Section } from '../../ui/page.tsx';
import { Empty } from '../../ui/states.tsx';
import { Status } from '../../ui/status.tsx';
import { Table } from '../../ui/table.tsx';
import type { Column } from '../../ui/table.tsx';
import { useLatest } from '../usage/use-latest.ts';

const groupingsMax = 4;
/** A label with more values, such as a serial number, makes no useful groups. */
const groupsMax = 20;

const labelsOf = ({ node }: NodeRow): Readonly<Record<string, string>> => node.spec?.labels ?? {};

const roleText = ({ role }: Node): string => (role === NodeRole.MANAGER ? 'manager' : 'worker');

const textOf = (row: NodeRow): string =>
  [
    row.name,
    row.state.text,
    roleText(row.node),
    row.node.status?.address,
    ...Object.entries(labelsOf(row)).map((label) => label.join('=')),
  ].join(' ');

function columnsOf(use: Use | undefined): Column<NodeRow>[] {
  const resource = (
    title: string,
    kind: 'cpu' | 'memory',
    format: (amount: number) => string,
  ): Column<NodeRow> => ({
    title,
    isWideOnly: true,
    sort: (row) => {
      const { used, reserved, capacity } = loadsOf([row], use)[kind];
      return -(used ?? reserved) / (capacity || 1);
    },
    cell: (row) => <Meter load={loadsOf([row], use)[kind]} format={format} />,
  });
  return [
    {
      title: 'Name',
      sort: ({ name }) => name,
      cell: ({ name, ref, node }) => {
        const { cpuNano = 0, memoryBytes = 0 } = node.description?.resources ?? {};
        return (
          <>
            <a class="name clip" href={paths.node(ref)}>
              {name}
            </a>
            <span class="muted small clip">
              {roleText(node)} · {cpuText(cpuNano)} CPUs · {memoryText(memoryBytes)}
            </span>
          </>
        );
      },
    },
    {
      title: 'State',
      sort: ({ state }) => rankOf(state.tone),
      cell: ({ state }) => <Status {...state} />,
    },
    {
      title: 'Tasks',
      sort: ({ summary }) => -(summary?.tasks ?? 0),
      cell: ({ summary }) => summary?.tasks ?? 0,
    },
    resource('CPU', 'cpu', cpuText),
    resource('Memory', 'memory', memoryText),
    {
      title: 'Version',
      isWideOnly: true,
      isEnd: true,
      sort: ({ node }) => node.description?.tesseraVersion ?? '',
      cell: ({ node }) => (
        <span class="muted nowrap">{node.description?.tesseraVersion.split('+')[0]}</span>
      ),
    },
  ];
}

function totalsText(rows: readonly NodeRow[]): string {
  const { cpu, memory } = loadsOf(rows, undefined);
  const tasks = rows.reduce((sum, { summary }) => sum + (summary?.tasks ?? 0), 0);
  return [
    counted(rows.length, 'node'),
    counted(tasks, 'task'),
    `${percentText(cpu.reserved, cpu.capacity)} of ${cpuText(cpu.capacity)} CPUs and ${percentText(memory.reserved, memory.capacity)} of ${memoryText(memory.capacity)} reserved`,
  ].join(' · ');
}

export function View(): JSX.Element {
  const all = nodes.value;
  const columns = columnsOf(useLatest());
  const groupings = [...new Set(all.flatMap((row) => Object.keys(labelsOf(row))))]
    .filter((key) => new Set(all.map((row) => labelsOf(row)[key])).size <= groupsMax)
    .sort(compareNames)
    .slice(0, groupingsMax);
  const key = query('by');
  const found = all.filter((row) => matches(query('q'), textOf(row)));
  const groups =
    key === ''
      ? []
      : [...Map.groupBy(found, (row) => labelsOf(row)[key] ?? '')].sort(([a], [b]) =>
          compareNames(a, b),
        );
  const table = (label: string, rows: readonly NodeRow[]): JSX.Element => (
    <Table
      label={label}
      columns={columns}
      rows={rows}
      keyOf={({ node }) => node.id}
      textOf={textOf}
      pageSize={50}
      empty={<Empty icon="node" title="No nodes to show" />}
    />
  );
  return (
    <Page title="Nodes" summary={totalsText(all)}>
      <div class="column node-tables">
        <div class="row">
          <Filter label="Filter by name, role or label" />
          {groupings.length > 0 && (
            <Choice
              label="Group by"
              name="by"
              options={[['', 'One list'], ...groupings.map((one) => [one, `By ${one}`] as const)]}
            />
          )}
        </div>
        {groups.length === 0 && table('Nodes', all)}
        {groups.map(([value, rows]) => {
          const title = value === '' ? `Without ${key}` : `${key}=${value}`;
          const loss = (
            <ActionLink
              label="What if they are lost?"
              look="quiet"
              href={paths.loss(`node.labels.${key}=${value}`)}
              verdict={can('cluster', 'simulate')}
            />
          );
          return (
            <Section
              key={value}
              title={title}
              note={totalsText(rows)}
              actions={value === '' ? undefined : loss}
            >
              {table(title, rows)}
            </Section>
          );
        })}
      </div>
    </Page>
  );
}
