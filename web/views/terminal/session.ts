/** Connects a terminal to a program in a task. */
import type { IDisposable, Terminal } from '@xterm/xterm';
import type { Connection } from '#client/connection';
import { runExec } from '#client/exec/exec-session';
import type { ExecIo } from '#client/exec/exec-session';
import { Wakeup } from '#lib';
import { ExecProcess, ExecStart } from '#proto';
import { connection } from '../../api/index.ts';

/** The window of the framed page. */
export type TerminalWindow = Window & { terminal?: Terminal };

export interface Program {
  readonly taskId: string;
  /** Empty = the first one. */
  readonly containerName: string;
  readonly args: readonly string[];
}

/** Returns the exit code. `signal` stops the program. */
export async function runInTerminal(
  terminal: Terminal,
  { taskId, containerName, args }: Program,
  onStart: () => void,
  signal: AbortSignal,
): Promise<number> {
  const typed: Uint8Array[] = [];
  const [arrived, ended] = [new Wakeup(), new AbortController()];
  const enter = (bytes: Uint8Array): void => {
    typed.push(bytes);
    arrived.trigger();
  };
  async function* input(): AsyncGenerator<Uint8Array> {
    while (!ended.signal.aborted) {
      await arrived.wait(ended.signal).catch(() => undefined);
      yield* typed.splice(0);
    }
  }
  const listeners: IDisposable[] = [
    terminal.onData((text) => enter(new TextEncoder().encode(text))),
    terminal.onBinary((text) => enter(Uint8Array.from(text, (letter) => letter.charCodeAt(0)))),
  ];
  const size = () => ({ columns: terminal.cols, rows: terminal.rows });
  const io: ExecIo = {
    input: input(),
    // The program waits while the terminal is behind.
    write: (_, bytes) => new Promise((resolve) => terminal.write(bytes, resolve)),
    started(send) {
      const resize = (): void => send({ kind: 'resize', resize: size() });
      listeners.push(terminal.onResize(resize));
      resize();
      onStart();
    },
  };
  const env = ['TERM=xterm-256color'];
  const process = ExecProcess.create({ args: [...args], env, terminal: size(), hasInput: true });
  const action = { kind: 'process', process } as const;
  const stoppable: Connection = {
    ...connection,
    exchange: (method, requests, own = signal) =>
      connection.exchange(method, requests, AbortSignal.any([own, signal])),
  };
  try {
    return await runExec(stoppable, ExecStart.create({ ref: taskId, containerName, action }), io);
  } finally {
    ended.abort();
    for (const listener of listeners) listener.dispose();
  }
}
