/** Main processes of containers whose input and output are attached to a client. */
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterError } from '#lib';
import type { Clock, Ms, Timer } from '#lib';
import type { Shell } from '../../../host/shell-io.ts';
import type { RunningProgram } from '../../program-port.ts';
import { AttachedProcess } from './attached-process-io.ts';
import type { ContainerdConnection } from '../connection-io.ts';
import type { LogTargets } from '../logs/logs-io.ts';
import { Pipes } from './pipes-io.ts';

/** Time for the client to attach. Afterwards the process is stopped, or its output is dropped if it has exited. */
const claimDeadlineMs: Ms = 60_000;

export interface AttachedContainersOptions {
  readonly containerd: ContainerdConnection;
  readonly pipeFolder: string;
  readonly clock: Clock;
}

interface Entry {
  /** The container's log files, which also get the output. */
  readonly logs: LogTargets;
  readonly pipes: Pipes;
  process?: AttachedProcess;
  timer?: Timer;
}

export class AttachedContainers {
  readonly #options: AttachedContainersOptions;
  readonly #shell: Shell;
  readonly #entries = new Map<string, Entry>();
  readonly #waiting = new Map<string, (entry: Entry) => void>();
  #count = 0;

  constructor(options: AttachedContainersOptions, shell: Shell) {
    this.#options = options;
    this.#shell = shell;
  }

  /** Creates the pipes that the shim connects to the process. */
  async prepare(id: string, isTerminal: boolean, logs: LogTargets): Promise<Pipes['paths']> {
    await this.failed(id);
    const { pipeFolder, clock } = this.#options;
    const prefix = join(pipeFolder, `${id}.first-${clock.now()}-${++this.#count}`);
    const pipes = await Pipes.create(this.#shell, prefix, { hasInput: true, isTerminal });
    this.#entries.set(id, { logs, pipes });
    return pipes.paths;
  }

  /** A pipe to which nobody writes. The shim holds both of its ends, so the input stays open without the agent. */
  async openInput(): Promise<string> {
    const path = join(this.#options.pipeFolder, 'open-input');
    const script = 'mkfifo -m 600 "$0" || [ -p "$0" ]';
    const { exitCode, stderr } = await this.#shell.run(['sh', '-c', script, path]);
    if (exitCode === 0) return path;
    throw new ClusterError('RUNTIME_ERROR', `creating a pipe failed: ${stderr.trim()}`);
  }

  /** Cleans up after a failed start. */
  async failed(id: string): Promise<void> {
    const entry = this.#entries.get(id);
    if (entry === undefined || entry.process !== undefined) return;
    this.#entries.delete(id);
    await entry.pipes.close();
  }

  started(id: string, pid: number): void {
    const entry = this.#entries.get(id);
    if (entry === undefined || entry.process !== undefined) return;
    const { containerd, clock } = this.#options;
    const { pipes } = entry;
    pipes.connectInput(clock);
    const target = { containerId: id, execId: '' };
    entry.process = new AttachedProcess({ containerd, clock, target, pid, pipes });
    entry.timer = clock.after(claimDeadlineMs, () => {
      this.#entries.delete(id);
      void entry.process?.close();
    });
    this.#waiting.get(id)?.(entry);
    this.#waiting.delete(id);
  }

  /** See `Programs.attach`. */
  async claim(id: string, signal: AbortSignal): Promise<RunningProgram> {
    let entry = this.#entries.get(id);
    if (entry?.process === undefined) entry = await this.#started(id, signal);
    this.#entries.delete(id);
    entry.timer?.cancel();
    const { process, logs } = entry;
    if (process === undefined) throw connected();
    const { output, errors } = process;
    return {
      output: copied(output, logs.stdout),
      errors: logs.stderr === '' ? errors : copied(errors, logs.stderr),
      exitCode: process.exitCode,
      write: (bytes) => process.write(bytes),
      endInput: () => process.endInput(),
      resize: (size) => process.resize(size),
      signal: (name) => process.signal(name),
      close: () => process.close(),
    };
  }

  async #started(id: string, signal: AbortSignal): Promise<Entry> {
    if (this.#waiting.has(id)) throw connected();
    const { promise, resolve, reject } = Promise.withResolvers<Entry>();
    this.#waiting.set(id, resolve);
    const onAbort = (): void => {
      this.#waiting.delete(id);
      reject(signal.reason);
    };
    signal.addEventListener('abort', onAbort, { once: true });
    try {
      return await promise;
    } finally {
      signal.removeEventListener('abort', onAbort);
    }
  }
}

const connected = (): ClusterError =>
  new ClusterError('FAILED_PRECONDITION', 'another client is connected to the container');

/** Passes the bytes through and appends them to the log. */
async function* copied(
  source: AsyncIterable<Uint8Array>,
  path: string,
): AsyncGenerator<Uint8Array> {
  const log = await open(path, 'a', 0o600);
  try {
    for await (const bytes of source) {
      // A full disk must not stop the process.
      await log.appendFile(bytes).catch(() => undefined);
      yield bytes;
    }
  } finally {
    await log.close();
  }
}
