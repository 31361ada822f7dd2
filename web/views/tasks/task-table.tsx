/** The tasks of a service or a node as a table. */
import type { ComponentChildren, JSX } from 'preact';
import { reservationsOf } from '#proto';
import type { Task } from '#proto';
import { stackOf } from '#spec/stack-label';
import { can, live } from '../../api/index.ts';
import { compareNames, cpuText, memoryText } from '../../model/format.ts';
import { paths } from '../../model/paths.ts';
import { newestFirst } from '../../model/slots.ts';
import { hasEnded, hasStarted, taskReason, taskState } from '../../model/states.ts';
import { rankOf } from '../../model/tone.ts';
import type { State } from '../../model/tone.ts';
import { ActionLink } from '../../ui/action.tsx';
import { nodesById } from '../../ui/cluster.ts';
import { NodeLink } from '../../ui/links.tsx';
import { Status } from '../../ui/status.tsx';
import { Table } from '../../ui/table.tsx';
import type { Column } from '../../ui/table.tsx';
import { Time } from '../../ui/text.tsx';

const hostOf = ({ nodeId }: Task): string => nodesById.value.get(nodeId)?.name ?? nodeId;

/** `web.3`, or `web.host1` for a global service. */
export const taskTitle = (task: Task): string => `${task.serviceName}.${task.slot || hostOf(task)}`;

export const stateOfTask = (task: Task): State =>
  taskState(task, live.nodes.value.get(task.nodeId));

export const stackOfTask = ({ serviceId }: Task): string =>
  stackOf(live.services.value.get(serviceId)?.spec);

export function TaskLinks({
  task,
  look,
}: {
  readonly task: Task;
  readonly look?: 'quiet';
}): JSX.Element {
  const stack = stackOfTask(task);
  return (
    <>
      <ActionLink
        label="Logs"
        icon="logs"
        {...(look && { look })}
        href={paths.logs({ service: task.serviceName, task: task.id })}
        verdict={can('service', 'logs', stack)}
      />
      <ActionLink
        label="Terminal"
        icon="terminal"
        {...(look && { look })}
        href={paths.exec(task.id)}
        verdict={can('task', 'exec', stack)}
        obstacle={hasStarted(task) ? undefined : 'The task is not running.'}
      />
    </>
  );
}

const reservedBy = (task: Task) => reservationsOf(task.spec);

const columns: readonly Column<Task>[] = [
  {
    title: 'Task',
    sort: taskTitle,
    cell: (task) => (
      <a class={hasEnded(task) ? 'muted clip' : 'name clip'} href={paths.task(task.id)}>
        {taskTitle(task)}
      </a>
    ),
  },
  {
    title: 'State',
    sort: (task) => rankOf(stateOfTask(task).tone),
    cell: (task) => <Status {...stateOfTask(task)} />,
  },
  { title: 'Node', sort: hostOf, cell: ({ nodeId }) => <NodeLink id={nodeId} /> },
  {
    title: 'Reserved',
    isWideOnly: true,
    sort: (task) => reservedBy(task)?.memoryBytes ?? 0,
    cell: (task) => {
      const { cpuNano = 0, memoryBytes = 0 } = reservedBy(task) ?? {};
      const parts = [
        cpuNano > 0 && `${cpuText(cpuNano)} CPU`,
        memoryBytes > 0 && memoryText(memoryBytes),
      ];
      return <span class="muted nowrap">{parts.filter(Boolean).join(', ') || '–'}</span>;
    },
  },
  {
    title: 'Since',
    isWideOnly: true,
    sort: ({ status }) => -(status?.changedAtMs ?? 0),
    cell: ({ status }) => (
      <span class="muted">
        <Time atMs={status?.changedAtMs ?? 0} />
      </span>
    ),
  },
  {
    title: 'Reason',
    isWideOnly: true,
    cell: (task) => (
      <span class="muted clip" title={taskReason(task)}>
        {taskReason(task)}
      </span>
    ),
  },
  {
    title: 'Actions',
    isTitleHidden: true,
    isWideOnly: true,
    isEnd: true,
    cell: (task) => (
      <span class="row-actions">
        <TaskLinks task={task} look="quiet" />
      </span>
    ),
  },
];

export function TaskTable(props: {
  readonly tasks: readonly Task[];
  readonly of: 'service' | 'node';
  readonly empty: ComponentChildren;
}): JSX.Element {
  const rows = props.tasks.toSorted(
    (a, b) =>
      compareNames(a.serviceName, b.serviceName) ||
      a.slot - b.slot ||
      (a.slot === 0 ? compareNames(hostOf(a), hostOf(b)) : 0) ||
      newestFirst(a, b),
  );
  const hidden = [props.of === 'node' ? 'Node' : 'Reserved', rows.some(taskReason) ? '' : 'Reason'];
  return (
    <Table
      label="Tasks"
      columns={columns.filter(({ title }) => !hidden.includes(title))}
      rows={rows}
      keyOf={({ id }) => id}
      empty={props.empty}
      pageSize={25}
    />
  );
}
