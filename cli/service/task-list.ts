/** The output of `service ps` and `node ps`: the newest task of each slot, with its history indented below. */
import { ProtocolNames, Task, mainContainer } from '#proto';
import {
  TaskState,
  TaskStateNames,
  toJson,
  containerRestartCount,
  localRestartsText,
} from '#proto';
import type { Node } from '#proto';
import { shortId } from '#lib';
import type { Command } from 'commander';
import type { Cli } from '../cli.ts';
import { filtered } from '../flags/filters.ts';
import { addExamples, collect } from '../flags/shared-flags.ts';
import { boundAddress } from '#spec/service/bound-address';
import { addFormatFlag } from '../output/format.ts';
import { withoutStart } from '../output/fit-table.ts';
import { printList } from '../output/list.ts';
import { truncated } from '../output/table.ts';
import { ago, titleCase } from '#spec/units';
import { imageWithDigest } from '#spec/service/image-digest';
import { taskName } from '#client/lists';

export interface TaskListOptions {
  readonly format?: string;
  readonly quiet?: boolean;
  readonly trunc: boolean;
  readonly filter?: readonly string[];
  readonly resolve: boolean;
}

export function addTaskListFlags(command: Command, examples: readonly string[]): void {
  command
    .option(
      '-f, --filter <key=value>',
      'filter by desired-state=, id=, name= or node= (repeatable)',
      collect,
    )
    .option('--no-resolve', 'do not map IDs to names')
    .option('--no-trunc', 'do not truncate output, and show image digests')
    .option('-q, --quiet', 'only print IDs');
  addFormatFlag(command, 'table, json, name');
  addExamples(command, examples);
}

const errorWidth = 40;

const newestFirst = (a: Task, b: Task): number =>
  (b.meta?.createdAtMs ?? 0) - (a.meta?.createdAtMs ?? 0) || (a.id < b.id ? 1 : -1);

/** Sorted by service, slot and node; within a slot the newest first. */
export function sortTasks(tasks: readonly Task[]): Task[] {
  return tasks.toSorted(
    (a, b) =>
      a.serviceName.localeCompare(b.serviceName, 'en') ||
      a.slot - b.slot ||
      (a.slot === 0 ? a.nodeId.localeCompare(b.nodeId, 'en') : 0) ||
      newestFirst(a, b),
  );
}

function portsOf(task: Task): string {
  return (task.status?.ports ?? [])
    .map((port) => {
      const protocol = (ProtocolNames[port.protocol] ?? '').toLowerCase();
      return `${boundAddress(port) || '*'}:${port.publishedPort}->${port.targetPort}/${protocol}`;
    })
    .join(',');
}

interface RowContext {
  readonly nowMs: number;
  readonly isTruncated: boolean;
  readonly nodeName: (id: string) => string;
}

/** `below`: an older task of the same slot as the previous row. */
export function taskRow(task: Task, below: boolean, context: RowContext): readonly string[] {
  const { status } = task;
  const state = status?.state ?? TaskState.NEW;
  const image = mainContainer(task.serviceName, task.spec)?.image ?? '';
  const preempted = task.preemptedBy && `preempted by ${task.preemptedBy.taskName}`;
  const why = status?.error || task.stopReason || preempted || (task.isLost && 'node is down');
  const isRepeated = containerRestartCount(status) > 0 && why === status?.localRestarts?.lastReason;
  const text = [!isRepeated && why, localRestartsText(status)].filter(Boolean).join('; ');
  const problem = text === '' ? '' : `"${text}"`;
  const isRestarting = status?.localRestarts?.isStarting === true;
  const current = isRestarting ? 'Restarting' : titleCase(TaskStateNames[state] ?? '');
  const count = task.restartCount + containerRestartCount(status);
  const restarts = count === 0 ? '' : ` (restart ${count})`;
  return [
    context.isTruncated ? shortId(task.id) : task.id,
    `${below ? ' \\_ ' : ''}${taskName(task)}`,
    context.isTruncated
      ? image.replace(/@sha256:[0-9a-f]+$/, '')
      : imageWithDigest(image, task.imageDigests),
    task.nodeId === '' ? '' : context.nodeName(task.nodeId),
    titleCase(TaskStateNames[task.desiredState] ?? ''),
    `${current} ${lowerFirst(ago(context.nowMs, status?.changedAtMs ?? 0))}${restarts}`,
    context.isTruncated ? truncated(problem, errorWidth) : problem,
    portsOf(task),
  ];
}

const lowerFirst = (text: string): string => text.charAt(0).toLowerCase() + text.slice(1);

const headers = ['ID', 'NAME', 'IMAGE', 'NODE', 'DESIRED STATE', 'CURRENT STATE', 'ERROR', 'PORTS'];

export function printTasks(
  cli: Cli,
  tasks: readonly Task[],
  nodes: readonly Node[],
  options: TaskListOptions,
): void {
  const names = new Map(nodes.map((node) => [node.id, node.description?.hostname || node.id]));
  const nodeName = (id: string): string => (options.resolve ? (names.get(id) ?? id) : id);
  const wanted = filtered(tasks, options.filter, {
    'desired-state': {
      values: ['accepted', 'ready', 'running', 'complete', 'shutdown', 'remove'],
      of: ({ desiredState }) => TaskStateNames[desiredState],
    },
    id: (task, value) => task.id.startsWith(value),
    name: (task, value) => taskName(task).startsWith(value),
    node: (task, value) => task.nodeId === value || nodeName(task.nodeId) === value,
  });
  const sorted = sortTasks(wanted);
  const context = { nowMs: cli.clock.now(), isTruncated: options.trunc, nodeName };
  const isBelow = new Set(
    sorted.filter((task, at) => {
      const before = sorted[at - 1];
      return before !== undefined && taskName(before) === taskName(task);
    }),
  );
  printList(cli, options, {
    headers,
    items: sorted,
    row: (task) => taskRow(task, isBelow.has(task), context),
    flexible: { ERROR: truncated, IMAGE: withoutStart },
    id: (task) => task.id,
    name: taskName,
    json: (task) => toJson(Task, task),
    fields: { Name: taskName },
  });
}
