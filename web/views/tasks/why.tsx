/** Why tasks wait, or run where they do: the answer of `tsctl why`. */
import type { JSX } from 'preact';
import type { NodeVerdict, PlacementExplanation, PlacementHint, PlacementShortage } from '#proto';
import { counted, cpuText, memoryText, sentence } from '../../model/format.ts';
import { NodeLink } from '../../ui/links.tsx';
import { Status } from '../../ui/status.tsx';
import { Table } from '../../ui/table.tsx';
import type { Column } from '../../ui/table.tsx';
import { Command, Message, Time } from '../../ui/text.tsx';

function shortageText({ name, need, have, capacity }: PlacementShortage): string {
  const format = name === 'cpu' ? cpuText : name === 'memory' ? memoryText : String;
  // A skew has no capacity, only a limit.
  if (name === 'skew') return `skew of ${need}, ${have} allowed`;
  return `needs ${format(need)}, has ${format(have)} of ${format(capacity)}`;
}

function Verdict({ verdict }: { readonly verdict: NodeVerdict }): JSX.Element {
  const { filter, reasons, shortages, scores, score, isFaulty, taskCount, serviceTaskCount } =
    verdict;
  const details =
    filter === ''
      ? [
          scores.length > 0 && `score ${score}`,
          `${counted(taskCount, 'task')}, ${serviceTaskCount} of this service`,
          isFaulty && 'it keeps failing here',
        ]
      : shortages.map(shortageText);
  return (
    <>
      <span>{filter === '' ? <Status tone="ok" text="Suitable" /> : reasons.join('; ')}</span>{' '}
      <span class="muted small">{details.filter(Boolean).map((text) => `· ${text} `)}</span>
    </>
  );
}

const columns: readonly Column<NodeVerdict>[] = [
  { title: 'Node', cell: ({ nodeId }) => <NodeLink id={nodeId} /> },
  { title: 'Verdict', cell: (verdict) => <Verdict verdict={verdict} /> },
];

function Hint({
  hint,
  taskCount,
}: {
  readonly hint: PlacementHint;
  readonly taskCount: number;
}): JSX.Element {
  return (
    <li class="field">
      <p>
        {sentence(hint.changes.map(({ text }) => text).join(', and '))}
        {taskCount > 1 && (
          <span class="muted">
            {' '}
            This places {hint.placed} of {taskCount}.
          </span>
        )}
      </p>
      {hint.changes.map(({ command }) => command !== '' && <Command text={command} />)}
    </li>
  );
}

export function Explanation({
  explanation,
}: {
  readonly explanation: PlacementExplanation;
}): JSX.Element {
  const { taskName, taskCount, reason, details, untilMs, nodes, hints } = explanation;
  return (
    <div class={nodes.length > 0 && hints.length > 0 ? 'split' : 'column'}>
      <div class="card padded column">
        <div>
          <h3>{taskCount > 1 ? `${taskName} and ${taskCount - 1} more` : taskName}</h3>
          {[reason, ...details].map((line) => (
            <p>
              <Message text={line} />
            </p>
          ))}
          {untilMs > Date.now() && (
            <p class="muted">
              Next attempt <Time atMs={untilMs} />
            </p>
          )}
        </div>
        {hints.length > 0 && (
          <>
            <p class="muted">Changes that would help, smallest first:</p>
            <ul class="column">
              {hints.map((hint) => (
                <Hint hint={hint} taskCount={taskCount} />
              ))}
            </ul>
          </>
        )}
      </div>
      <Table
        label={`Nodes for ${taskName}`}
        columns={columns}
        rows={nodes}
        keyOf={({ nodeId }) => nodeId}
        pageSize={6}
      />
    </div>
  );
}
