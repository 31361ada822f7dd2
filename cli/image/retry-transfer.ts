/** Restarts an image transfer if the connection, the leader or a receiving node is lost during it. */
import { ClusterError, messageOf, sleep } from '#lib';
import { ControlService, isNodeAway } from '#proto';
import type { ImageProgress } from '#proto';
import type { Cli } from '../cli.ts';
import type { Connection } from '#client/connection';
import { isLost, isTransient, reconnectDelayMs, reconnectMax } from '#client/reconnect';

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
  cli: Cli,
  connection: Connection,
  { what, onlyOnce, run }: Transfer,
): AsyncGenerator<ImageProgress> {
  // A daemon that cannot be reached at all is reported immediately.
  await reach(cli, connection, 1);
  for (let repeats = 0; ; repeats++) {
    try {
      yield* run();
      return;
    } catch (error) {
      const isNode = isNodeAway(error);
      if (!(isNode || isLost(error)) || cli.signal.aborted || repeats === repeatsMax) throw error;
      const why = isNode ? messageOf(error) : 'the connection to the leader was lost';
      if (onlyOnce !== undefined)
        throw new ClusterError('UNAVAILABLE', `${why}: run the command again (${onlyOnce})`, {
          cause: error,
        });
      cli.terminal.err(`tsctl: warning: ${why}: ${what} again\n`);
      if (isNode) await sleep(cli.clock, nodePauseMs * (repeats + 1), cli.signal);
    }
    await reach(cli, connection, reconnectMax);
  }
}

/** Resolves when a leader answers. */
async function reach(cli: Cli, connection: Connection, triesMax: number): Promise<void> {
  for (let tries = 1; ; tries++) {
    try {
      await connection.call(ControlService.getCluster, {}, { signal: cli.signal });
      return;
    } catch (error) {
      // Any other error also means that a leader responded.
      if (!isTransient(error)) return;
      if (tries === triesMax) throw error;
    }
    await sleep(cli.clock, reconnectDelayMs, cli.signal);
  }
}
