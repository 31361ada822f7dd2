/** Draining, cordoning and uncordoning a node. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { stayingLines } from '#client/staying-data';
import { changeNode } from '#client/updates';
import { Availability } from '#proto';
import { can, connection, useNodeTasks } from '../../api/index.ts';
import type { NodeRow } from '../../model/cluster.ts';
import { withAvailability } from '../../model/edits.ts';
import { tsctl } from '../../model/format.ts';
import { hasEnded } from '../../model/states.ts';
import { Action, ActionDialog } from '../../ui/action.tsx';
import { Loading } from '../../ui/states.tsx';
import { Notice } from '../../ui/status.tsx';
import { Message } from '../../ui/text.tsx';
import { Moves, Outcome, useSimulation } from './simulation.tsx';

interface Props {
  readonly row: NodeRow;
}

async function setAvailability(
  { node }: NodeRow,
  availability: Availability,
  done: string,
  drainIgnoresBudgets = false,
): Promise<string> {
  const shown = node.spec?.availability ?? Availability.ACTIVE;
  await changeNode(connection, node.id, (spec) =>
    withAvailability(spec, shown, availability, drainIgnoresBudgets),
  );
  return done;
}

function DrainDialog({ row }: Props): JSX.Element {
  const { name, ref, node } = row;
  const [ignoresBudgets, setIgnoresBudgets] = useState(false);
  const { data, error } = useSimulation({ kind: 'drain', drain: node.id });
  // Tasks of global services have no slot, and do not move.
  const moving = (useNodeTasks(node.id).data ?? []).filter(
    (task) => task.slot > 0 && !hasEnded(task),
  );
  const staying = [...new Set(moving.flatMap((task) => stayingLines(task, ref)))];
  return (
    <ActionDialog
      title={`Drain ${name}`}
      command={tsctl('node', 'drain', ...(ignoresBudgets ? ['--ignore-budgets'] : []), ref)}
      confirm="Drain"
      isDanger
      isWide
      run={() => setAvailability(row, Availability.DRAIN, `${name} is draining.`, ignoresBudgets)}
    >
      <p>
        Its tasks and cluster volumes move to other nodes, and it gets no new ones until you
        uncordon it.
      </p>
      {error !== undefined && (
        <Notice tone="warn" title="The drain could not be simulated">
          <Message text={error.message} />
        </Notice>
      )}
      {data === undefined ? (
        error === undefined && <Loading lines={3} />
      ) : (
        <Outcome result={data} />
      )}
      {staying.length > 0 && (
        <Notice tone="warn" title="Some data does not move">
          {staying.map((line) => (
            <Message text={line} />
          ))}
        </Notice>
      )}
      {data !== undefined && <Moves result={data} />}
      <label class="row">
        <input
          type="checkbox"
          checked={ignoresBudgets}
          onChange={(event) => setIgnoresBudgets(event.currentTarget.checked)}
        />
        Move all tasks at once, regardless of disruption budgets
      </label>
    </ActionDialog>
  );
}

export function NodeActions({ row }: Props): JSX.Element {
  const { name, ref } = row;
  const availability = row.node.spec?.availability ?? Availability.ACTIVE;
  const verdict = can('node', 'update');
  const cordon = (
    <ActionDialog
      title={`Cordon ${name}`}
      command={tsctl('node', 'cordon', ref)}
      confirm="Cordon"
      run={() => setAvailability(row, Availability.PAUSE, `${name} is cordoned.`)}
    >
      <p>It gets no new tasks. Those that it has keep running.</p>
    </ActionDialog>
  );
  const uncordon = (
    <ActionDialog
      title={`Uncordon ${name}`}
      command={tsctl('node', 'uncordon', ref)}
      confirm="Uncordon"
      run={() => setAvailability(row, Availability.ACTIVE, `${name} accepts tasks again.`)}
    >
      <p>It gets new tasks again. This does not bring back the tasks that have left it.</p>
    </ActionDialog>
  );
  return (
    <>
      {availability === Availability.ACTIVE ? (
        <Action label="Cordon" icon="pause" verdict={verdict} dialog={cordon} />
      ) : (
        <Action label="Uncordon" icon="play" verdict={verdict} dialog={uncordon} />
      )}
      {availability !== Availability.DRAIN && (
        <Action label="Drain" icon="drain" verdict={verdict} dialog={<DrainDialog row={row} />} />
      )}
    </>
  );
}
