/** Waits until a volume has as many copies as its spec says. */
import { ClusterError } from '#lib';
import type { Ms } from '#lib';
import { NodeState, hasTwoCopies, isMissing, wantsTwoCopies } from '#proto';
import type { Volume } from '#proto';
import type { Connection } from '#client/connection';
import { listNodes, nameOf } from '#client/lists';
import { secondCopyText } from '#spec/mirror-text';
import { takeoverTrouble } from '#spec/mirror-troubles';
import { operationText } from '#spec/volume-text';
import { troubleText } from '#spec/volume-troubles';
import { warner } from '../cli.ts';
import type { Cli } from '../cli.ts';
import { followVolume, inBackground } from './follow-volume.ts';
import { hostnamesIn } from './volumes.ts';

/** The waiting ends when nothing has been copied for this long. */
const stallMaxMs: Ms = 120_000;

/** A volume without data gets its copies with its first task. */
function hasCopies(volume: Volume): boolean {
  if (volume.nodeId === '' || (volume.isFresh && volume.mirror === undefined)) return true;
  return wantsTwoCopies(volume) ? hasTwoCopies(volume) : volume.mirror === undefined;
}

/** FAILED_PRECONDITION or UNAVAILABLE if it does not get them now. */
export async function awaitCopies(cli: Cli, connection: Connection, begun: Volume): Promise<void> {
  if (hasCopies(begun)) return;
  const name = nameOf(begun);
  const nodes = await listNodes(connection);
  const hosts = hostnamesIn(nodes);
  const node = nodes.find(({ id }) => id === begun.nodeId);
  if (node?.status?.state !== NodeState.READY || isMissing(begun, node))
    throw new ClusterError(
      'UNAVAILABLE',
      `the copies of volume ${name} change when its node is ready and has its data: see 'tsctl why --volume ${name}'`,
    );
  const isAdding = wantsTwoCopies(begun);
  let shown = '';
  let movedAtMs = cli.clock.monotonic();
  const isOver = (one: Volume): boolean => {
    const { mirror, operation, move, failedOperation } = one;
    const text = secondCopyText(one, (id) => hosts.get(id) ?? id);
    if (text !== shown && text !== '') cli.terminal.err(`Second copy: ${text}\n`);
    shown = text;
    const isCopying = isAdding && Boolean(mirror?.secondaryId) && mirror?.unfitSinceMs === 0;
    if (isCopying || (operation ?? move) !== undefined) movedAtMs = cli.clock.monotonic();
    if (hasCopies(one) || wantsTwoCopies(one) !== isAdding || failedOperation) return true;
    const hasNoNode = isAdding && mirror?.secondaryId === '' && mirror.error !== '';
    return (hasNoNode && !operation) || cli.clock.monotonic() >= movedAtMs + stallMaxMs;
  };
  const volume = await followVolume(cli, connection, begun, {
    isDone: isOver,
    errorOf: ({ mirror, operation }) =>
      operation?.error || (mirror?.unfitSinceMs ? mirror.error : ''),
    farewell: inBackground(begun),
  });
  if (wantsTwoCopies(volume) !== isAdding)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `the copies of volume ${name} were changed again`,
    );
  const trouble = takeoverTrouble(volume);
  if (trouble !== undefined) warner(cli)(troubleText(trouble));
  if (hasCopies(volume)) return;
  const why = operationText(volume) || volume.mirror?.error || 'its nodes make no progress';
  const next = volume.failedOperation ? 'run this command again' : 'the managers keep trying';
  throw new ClusterError(
    'FAILED_PRECONDITION',
    `volume ${name} ${isAdding ? 'has only one copy' : 'still has its second copy'}: ${why}; ${next}, or see 'tsctl why --volume ${name}'`,
  );
}
