/** How a task has failed: its error, its failed checks and its last output. */
import type { JSX } from 'preact';
import { lastOutput } from '#client/logs/last-output';
import type { Task } from '#proto';
import { can, clock, connection, useQuery } from '../../api/index.ts';
import { paths } from '../../model/paths.ts';
import { taskReason } from '../../model/states.ts';
import { NodeLink } from '../../ui/links.tsx';
import { Facts } from '../../ui/page.tsx';
import { Message, Time } from '../../ui/text.tsx';
import { stackOfTask, taskTitle } from './task-table.tsx';

export function TaskFailure({ task }: { readonly task: Task }): JSX.Element {
  const verdict = can('service', 'logs', stackOfTask(task));
  const read = async (signal: AbortSignal) =>
    verdict.isAllowed ? await lastOutput({ clock, signal }, connection, task.id) : [];
  // The first line is a heading, and the others are indented.
  const lines =
    useQuery(read, [task.id, verdict.isAllowed])
      .data?.slice(1)
      .map((line) => line.slice(2)) ?? [];
  const containers = task.status?.containers ?? [];
  const check = containers.flatMap(({ health }) => health?.failures ?? []).at(-1);
  const exits = containers.flatMap(({ exitCode, isOutOfMemory }) =>
    exitCode === undefined ? [] : [`${exitCode}${isOutOfMemory ? ' (out of memory)' : ''}`],
  );
  return (
    <div class="card padded">
      <Facts
        facts={{
          Task: (
            <>
              <a href={paths.task(task.id)}>{taskTitle(task)}</a> on <NodeLink id={task.nodeId} />,{' '}
              <Time atMs={task.status?.changedAtMs ?? 0} />
            </>
          ),
          Error: <Message text={taskReason(task)} />,
          'Exit code': exits.join(', '),
          'Health check': check && (
            <pre class="output">{check.output || `exit code ${check.exitCode}`}</pre>
          ),
          'Last output': verdict.isAllowed ? (
            lines.length > 0 && <pre class="output">{lines.join('\n')}</pre>
          ) : (
            <span class="muted">{verdict.reason}</span>
          ),
        }}
      />
    </div>
  );
}
