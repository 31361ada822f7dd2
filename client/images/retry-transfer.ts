/** Restarts an image transfer if the connection, the leader or a receiving node is lost during it. */
import { ClusterError, messageOf, sleep } from '#lib';
import { ControlService, isNodeAway } from '#proto';
import type { ImageProgress } from '#proto';
import type { FrontEnd } from '../front-end.ts';
import type { Connection } from '../connection.ts';
import { isLost, isTransient, reconnectDelayMs, reconnectMax } from '../reconnect.ts';

const repeatsMax = 3;
/** An agent that has lost its leader notices that after some heartbeats. */
const nodePauseMs = 2_000;

export interface Transfer {
  /** The action to retry, for messages, e.g. "sending web.tar". */
  readonly what: string;
  /** Set if it cannot be retried, with the reason. */
  readonly onlyOnce?: string | undefined;
  readonly run: () => AsyncIterable<ImageProgress>;
}

export async function* retryTransfer(
  front: FrontEnd,
  connection: Connection,
  { what, onlyOnce, run }: Transfer,
): AsyncGenerator<ImageProgress> {
  // A daemon that cannot be reached at all is reported immediately.
  await reach(front, connection, 1);
  for (let repeats = 0; ; repeats++) {
    try {
      yield* run();
      return;
    } catch (error) {
      const isNode = isNodeAway(error);
      if (!(isNode || isLost(error)) || front.signal.aborted || repeats === repeatsMax) throw error;
      const why = isNode ? messageOf(error) : 'the connection to the leader was lost';
      if (onlyOnce !== undefined)
        throw new ClusterError('UNAVAILABLE', `${why}: run the command again (${onlyOnce})`, {
          cause: error,
        });
      front.warn(`${why}: ${what} again`);
      if (isNode) await sleep(front.clock, nodePauseMs * (repeats + 1), front.signal);
    }
    await reach(front, connection, reconnectMax);
  }
}

/** Resolves when a leader answers. */
async function reach(front: FrontEnd, connection: Connection, triesMax: number): Promise<void> {
  for (let tries = 1; ; tries++) {
    try {
      await connection.call(ControlService.getCluster, {}, { signal: front.signal });
      return;
    } catch (error) {
      // Any other error also means that a leader responded.
      if (!isTransient(error)) return;
      if (tries === triesMax) throw error;
    }
    await sleep(front.clock, reconnectDelayMs, front.signal);
  }
}

/** Rejects with UNAVAILABLE at the end if a node has failed. */
export async function followTransfer(
  answers: AsyncIterable<ImageProgress>,
  show: (progress: ImageProgress) => void,
): Promise<void> {
  const failed = new Map<string, string>();
  for await (const progress of answers) {
    const node = progress.nodeHostname || progress.nodeId;
    if (progress.error !== '') failed.set(node, progress.error);
    // The node succeeded after the transfer was restarted.
    else if (progress.isDone) failed.delete(node);
    show(progress);
  }
  const last = [...failed].at(-1);
  if (last === undefined) return;
  const which = failed.size === 1 ? 'one node' : `${failed.size} nodes`;
  throw new ClusterError('UNAVAILABLE', `${which} failed: ${last.join(': ')}`);
}
