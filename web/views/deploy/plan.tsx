/** The second step of a deployment: what it would change, and where tasks would start and stop. */
import type { JSX } from 'preact';
import { PlannedTaskKind, StackChangeKind } from '#proto';
import type { ChangePlan, PlannedObject, PlannedTask } from '#proto';
import { counted, sentence } from '../../model/format.ts';
import type { State } from '../../model/tone.ts';
import { FieldChanges } from '../../ui/field-changes.tsx';
import { Section } from '../../ui/page.tsx';
import { Empty } from '../../ui/states.tsx';
import { Notice } from '../../ui/status.tsx';
import { Table } from '../../ui/table.tsx';
import type { Column } from '../../ui/table.tsx';
import { Message } from '../../ui/text.tsx';

const changes: Readonly<Record<StackChangeKind, State>> = {
  [StackChangeKind.UNCHANGED]: { tone: 'idle', text: 'Keep' },
  [StackChangeKind.CREATED]: { tone: 'ok', text: 'Create' },
  [StackChangeKind.UPDATED]: { tone: 'busy', text: 'Change' },
  [StackChangeKind.REMOVED]: { tone: 'bad', text: 'Remove' },
};

const taskVerbs: Readonly<Record<PlannedTaskKind, string>> = {
  [PlannedTaskKind.STARTED]: 'Start',
  [PlannedTaskKind.REPLACED]: 'Replace',
  [PlannedTaskKind.STOPPED]: 'Stop',
};

function placeText({ kind, fromHostname, toHostname, isOpen, isLikely }: PlannedTask): string {
  if (kind === PlannedTaskKind.STOPPED) return fromHostname;
  const to = isOpen ? 'not known yet' : toHostname || 'no node';
  const from = fromHostname === '' || fromHostname === to ? '' : `${fromHostname} → `;
  return `${from}${to}${isLikely ? ' (likely)' : ''}`;
}

const columns: readonly Column<PlannedTask>[] = [
  { title: 'Task', cell: ({ name }) => <span class="name clip">{name}</span> },
  {
    title: 'Action',
    cell: ({ kind, preemptedFor }) => taskVerbs[kind] + (preemptedFor && ` for ${preemptedFor}`),
  },
  { title: 'Node', cell: placeText },
];

function PlannedChange({ object }: { readonly object: PlannedObject }): JSX.Element {
  const { kind, type, name } = object;
  // This label only repeats the image.
  const isRepeated = object.fields.some(({ path }) => path === 'image');
  const fields = object.fields.filter(
    ({ path }) => !isRepeated || path !== 'labels.com.docker.stack.image',
  );
  const heading = (
    <>
      <span class={`count verb tone-${changes[kind].tone}`}>{changes[kind].text}</span>
      <strong class="prose">{name}</strong>
      <span class="muted">{type}</span>
    </>
  );
  if (fields.length === 0) return <div class="row planned">{heading}</div>;
  return (
    <details class="planned" open={kind === StackChangeKind.UPDATED}>
      <summary class="row">
        {heading}
        <span class="muted small push">{counted(fields.length, 'field')}</span>
      </summary>
      <FieldChanges fields={fields} />
    </details>
  );
}

export const isEmptyPlan = ({ objects, taskCount }: ChangePlan): boolean =>
  objects.length + taskCount === 0;

export function Plan({ plan }: { readonly plan: ChangePlan }): JSX.Element {
  const { objects, tasks, taskCount, waits, warnings, notes } = plan;
  const counts = Array.from(
    Map.groupBy(objects, ({ kind }) => changes[kind].text.toLowerCase()),
    ([verb, own]) => `${own.length} to ${verb}`,
  );
  return (
    <>
      {waits.map(({ serviceName, count, reason }) => (
        <Notice
          tone="warn"
          title={`${counted(count, 'task')} of ${serviceName} would find no node`}
        >
          <Message text={reason} />
        </Notice>
      ))}
      {warnings.length > 0 && (
        <Notice tone="warn">
          {warnings.map((text) => (
            <Message text={text} />
          ))}
        </Notice>
      )}
      {isEmptyPlan(plan) ? (
        <Empty
          icon="ok"
          tone="ok"
          title="Nothing would change"
          text="The stack already is as the file describes it."
        />
      ) : (
        <div class="plan">
          <Section title="Changes" note={counts.join(', ')}>
            <div class="card divided">
              {objects.map((object) => (
                <PlannedChange object={object} />
              ))}
            </div>
          </Section>
          <Section title="Tasks" note={`${taskCount} affected`}>
            <Table
              label="Tasks"
              columns={columns}
              rows={tasks}
              keyOf={({ name, taskId, kind }) => `${name}/${taskId}/${kind}`}
              empty={<p class="card padded muted">No task starts or stops.</p>}
              pageSize={20}
            />
          </Section>
        </div>
      )}
      {notes.map((text) => (
        <p class="muted">
          <Message text={sentence(text)} />
        </p>
      ))}
    </>
  );
}
