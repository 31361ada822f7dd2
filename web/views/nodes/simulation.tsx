/** The result of a simulation: what would move, what would wait, and how full the nodes would be. */
import type { JSX } from 'preact';
import { ControlService } from '#proto';
import type {
  NodeUse,
  SimulateResponse,
  SimulatedMove,
  SimulatedWait,
  SimulationStep,
} from '#proto';
import { call, useQuery } from '../../api/index.ts';
import { counted, percentText } from '../../model/format.ts';
import { paths } from '../../model/paths.ts';
import { services } from '../../ui/cluster.ts';
import { Bar } from '../../ui/meters.tsx';
import { Notice } from '../../ui/status.tsx';
import { Table } from '../../ui/table.tsx';
import type { Column } from '../../ui/table.tsx';
import { Message } from '../../ui/text.tsx';

/** A large cluster takes several seconds. */
const deadlineMs = 120_000;

export function useSimulation(step: SimulationStep['step']) {
  const read = (signal: AbortSignal) =>
    call(ControlService.simulate, { steps: [{ step }] }, { deadlineMs, signal });
  return useQuery(read, [JSON.stringify(step)]);
}

export function Outcome({
  result: { moveCount, waits, notes },
}: {
  readonly result: SimulateResponse;
}): JSX.Element {
  // The result also has the tasks that wait today, whatever happens to the node.
  const pendingNow = new Map(
    services.value.map(({ name, summary }) => [name, summary?.pending ?? 0]),
  );
  const added = ({ serviceName, count }: SimulatedWait): number =>
    Math.max(0, count - (pendingNow.get(serviceName) ?? 0));
  const waiting = waits.reduce((sum, wait) => sum + added(wait), 0);
  const already = waits.filter((wait) => added(wait) === 0).map(({ serviceName }) => serviceName);
  const moves =
    moveCount === 0
      ? 'No task would move.'
      : `${counted(moveCount, 'task')} would move to other nodes.`;
  const title =
    waiting > 0
      ? `${counted(waiting, 'task')} would have no node`
      : notes.length > 0
        ? 'There would be side effects'
        : 'The other nodes have room for the tasks';
  return (
    <Notice tone={waiting > 0 ? 'bad' : notes.length > 0 ? 'warn' : 'ok'} title={title}>
      {waits.filter(added).map(({ serviceName, count, summary }) => (
        <p>
          <a href={paths.service(serviceName)}>{serviceName}</a> ({counted(count, 'task')}):{' '}
          <Message text={summary} />
        </p>
      ))}
      {notes.map((note) => (
        <p>
          <Message text={note} />.
        </p>
      ))}
      <p>
        {moves}
        {already.length > 0 &&
          ` Tasks of ${already.join(', ')} have no node now, and would still have none.`}
      </p>
    </Notice>
  );
}

const moveColumns: readonly Column<SimulatedMove>[] = [
  { title: 'Task', cell: ({ taskName }) => <span class="name">{taskName}</span> },
  { title: 'From', cell: ({ fromHostname }) => fromHostname },
  { title: 'To', cell: ({ toHostname }) => toHostname },
];

export function Moves({ result }: { readonly result: SimulateResponse }): JSX.Element {
  return (
    <Table
      label="Moves"
      columns={moveColumns}
      rows={result.moves}
      keyOf={({ taskName }) => taskName}
      pageSize={8}
    />
  );
}

const change = (before: string | number, after: string | number): JSX.Element => (
  <span class="nowrap">
    {before !== after && <span class="muted">{before} → </span>}
    {after}
  </span>
);

const share = (before: number, after: number, capacity = 0): JSX.Element => (
  <div class="small">
    {change(percentText(before, capacity), percentText(after, capacity))}
    <Bar part={after} whole={capacity} tone={after > 0.9 * capacity ? 'warn' : 'idle'} />
  </div>
);

const useColumns: readonly Column<NodeUse>[] = [
  {
    title: 'Node',
    cell: ({ hostname, what }) => (
      <>
        <span class="name">{hostname}</span> {what !== '' && <span class="tag">{what}</span>}
      </>
    ),
  },
  { title: 'Tasks', cell: (node) => change(node.tasksBefore, node.tasksAfter) },
  {
    title: 'CPU reserved',
    cell: (node) => share(node.cpuNanoBefore, node.cpuNanoAfter, node.capacity?.cpuNano),
  },
  {
    title: 'Memory reserved',
    cell: (node) =>
      share(node.memoryBytesBefore, node.memoryBytesAfter, node.capacity?.memoryBytes),
  },
];

export function NodesAfterwards({ result }: { readonly result: SimulateResponse }): JSX.Element {
  return (
    <Table
      label="Nodes afterwards"
      columns={useColumns}
      rows={result.nodes}
      keyOf={({ hostname }) => hostname}
      pageSize={25}
    />
  );
}
