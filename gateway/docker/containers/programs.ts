/** The control API's Exec as a stream of output. */
import type { Connection } from '#client/connection';
import { runExec } from '#client/exec/exec-session';
import type { ExecIo } from '#client/exec/exec-session';
import { ExecStart } from '#proto';
import { endingWith } from '../connections.ts';
import { disconnected } from '../http/errors.ts';
import { mainName } from './container.ts';
import type { RunningContainer } from './find.ts';

export interface Output {
  readonly name: 'stdout' | 'stderr';
  readonly bytes: Uint8Array;
}

export const startIn = (container: RunningContainer, action: ExecStart['action']): ExecStart =>
  ExecStart.create({ ref: container.task.id, containerName: mainName(container), action });

export interface ProgramIo extends Omit<ExecIo, 'write'> {
  exited?(code: number): void;
}

/** The program waits while its output is not read, and is stopped if the reader gives up. */
export async function* programOutput(
  connection: Connection,
  start: ExecStart,
  io: ProgramIo,
): AsyncGenerator<Output, undefined> {
  const end = new AbortController();
  // At most one for each stream.
  const waiting: (Output & { readonly taken: () => void })[] = [];
  let wake = (): void => undefined;
  const state = { isOver: false };
  const write: ExecIo['write'] = (stream, bytes) =>
    new Promise((taken) => {
      if (end.signal.aborted) taken();
      else waiting.push({ name: stream === 'output' ? 'stdout' : 'stderr', bytes, taken });
      wake();
    });
  const running = runExec(endingWith(connection, end.signal), start, { ...io, write });
  const finish = (): void => {
    state.isOver = true;
    wake();
  };
  running.then(finish, finish);
  try {
    while (waiting.length > 0 || !state.isOver) {
      const [next] = waiting;
      if (next === undefined) await new Promise<void>((resolve) => (wake = resolve));
      else {
        yield next;
        waiting.shift()?.taken();
      }
    }
    const code = await running;
    io.exited?.(code);
    return undefined;
  } finally {
    end.abort(disconnected());
    for (const { taken } of waiting) taken();
  }
}

/** For a program without input and output. */
export const runSilently = (connection: Connection, start: ExecStart): Promise<number> =>
  runExec(connection, start, { input: undefined, write: () => Promise.resolve() });

export async function* noInput(): AsyncGenerator<Uint8Array> {}
