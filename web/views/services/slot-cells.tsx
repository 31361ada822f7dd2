/** A cell for each slot of a service. */
import type { JSX } from 'preact';
import { counted, numberText } from '../../model/format.ts';
import { paths } from '../../model/paths.ts';
import { sortedBy } from '../../model/rows.ts';
import type { Slot } from '../../model/slots.ts';
import { rankOf } from '../../model/tone.ts';
import { restartCountOf } from '../../model/states.ts';
import { nodesById } from '../../ui/cluster.ts';
import { Icon } from '../../ui/icon.tsx';
import { Status } from '../../ui/status.tsx';
import { Time } from '../../ui/text.tsx';

/** More slots are drawn as small squares. */
const cardsMax = 24;
/** Of more slots, the worst are drawn. */
const squaresMax = 600;

const hostOf = ({ task }: Slot): string => nodesById.value.get(task.nodeId)?.name ?? 'no node';
const classOf = ({ state, version }: Slot): string =>
  `tone-${state.tone}${version === 'old' ? ' is-old' : ''}`;

function Card({ slot }: { readonly slot: Slot }): JSX.Element {
  const { task, state, version } = slot;
  return (
    <a class={`slot ${classOf(slot)}`} href={paths.task(task.id)}>
      <span class="row">
        <Status {...state} />
        <span class="push muted small">
          {version !== undefined && `${version} `}
          {task.slot > 0 && `#${task.slot}`}
        </span>
      </span>
      <span class="clip muted small">
        {hostOf(slot)} ·{' '}
        {restartCountOf(task) > 0 ? (
          counted(restartCountOf(task), 'restart')
        ) : (
          <Time atMs={task.status?.runningAtMs || (task.status?.changedAtMs ?? 0)} />
        )}
      </span>
    </a>
  );
}

function Square({ slot }: { readonly slot: Slot }): JSX.Element {
  const { task, state, version } = slot;
  const text = [
    task.slot > 0 && `Slot ${task.slot}`,
    state.text,
    hostOf(slot),
    version && `${version} spec`,
  ]
    .filter(Boolean)
    .join(', ');
  // The table of tasks has the same links, so the Tab key need not visit hundreds of squares.
  return (
    <a
      class={`square ${classOf(slot)}`}
      href={paths.task(task.id)}
      title={text}
      aria-label={text}
      tabIndex={-1}
    >
      <Icon name={state.tone === 'ok' ? 'check' : state.tone} />
    </a>
  );
}

export function SlotCells({ slots }: { readonly slots: readonly Slot[] }): JSX.Element {
  if (slots.length <= cardsMax)
    return (
      <div class="slots">
        {slots.map((slot) => (
          <Card key={slot.key} slot={slot} />
        ))}
      </div>
    );
  const shown =
    slots.length > squaresMax
      ? sortedBy(slots, ({ state }) => rankOf(state.tone)).slice(0, squaresMax)
      : slots;
  return (
    <div class="card padded tiles">
      {shown.map((slot) => (
        <Square key={slot.key} slot={slot} />
      ))}
      {slots.length > squaresMax && (
        <span class="muted">and {numberText(slots.length - squaresMax)} more</span>
      )}
    </div>
  );
}
