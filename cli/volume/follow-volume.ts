/** Waits for what the managers do with a volume. */
import { ClusterError, sleep } from '#lib';
import type { Ms } from '#lib';
import { ControlService } from '#proto';
import type { Volume } from '#proto';
import type { Connection } from '#client/connection';
import { nameOf } from '#client/lists';
import { isLost, isTransient, reconnectMax } from '#client/reconnect';
import type { Cli } from '../cli.ts';

const pollMs: Ms = 250;

interface Following {
  readonly isDone: (volume: Volume) => boolean;
  /** Why the last attempt has failed; empty if none has. */
  readonly errorOf: (volume: Volume) => string;
  /** Printed if the waiting ends early. */
  readonly farewell: string;
}

/** Returns the volume once it is done. */
export async function followVolume(
  cli: Cli,
  connection: Connection,
  begun: Volume,
  { isDone, errorOf, farewell }: Following,
): Promise<Volume> {
  let volume = begun;
  let shown = '';
  try {
    for (let failures = 0; !isDone(volume); ) {
      const error = errorOf(volume);
      if (error !== '' && error !== shown) cli.terminal.err(`tsctl: warning: retrying: ${error}\n`);
      shown = error;
      await sleep(cli.clock, pollMs, cli.signal);
      try {
        volume =
          (await connection.call(ControlService.getVolume, { ref: begun.id })).volume ?? volume;
        failures = 0;
      } catch (failure) {
        // The next leader continues the work.
        if (!(isTransient(failure) || isLost(failure)) || ++failures > reconnectMax) throw failure;
      }
    }
  } catch (error) {
    cli.terminal.err(`${farewell}\n`);
    throw error;
  }
  return volume;
}

export const inBackground = (volume: Volume): string =>
  `It continues in the background: see 'tsctl volume inspect --pretty ${nameOf(volume)}'.`;

/** Waits for the volume's present operation. FAILED_PRECONDITION if that is given up. `what`: e.g. "restored". */
export async function awaitOperation(
  cli: Cli,
  connection: Connection,
  begun: Volume | undefined,
  what: string,
): Promise<void> {
  const id = begun?.operation?.id;
  if (begun === undefined || id === undefined) return;
  const { failedOperation } = await followVolume(cli, connection, begun, {
    isDone: ({ operation }) => operation?.id !== id,
    errorOf: ({ operation }) => operation?.error ?? '',
    farewell: inBackground(begun),
  });
  if (failedOperation?.id === id)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `volume ${nameOf(begun)} was not ${what}: ${failedOperation.error}`,
      { details: { operation: id } },
    );
}
