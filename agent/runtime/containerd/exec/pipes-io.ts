/** Named pipes between a shim and the agent: input, output and errors of one process. */
import { closeSync, constants, openSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { Socket } from 'node:net';
import { ClusterError, sleep } from '#lib';
import type { Clock, Ms } from '#lib';
import type { Shell } from '../../../host/shell-io.ts';

const { O_NONBLOCK, O_RDONLY, O_RDWR, O_WRONLY } = constants;
const readerPollMs: Ms = 5;

export interface PipeOptions {
  readonly hasInput: boolean;
  /** A terminal has a single output stream. */
  readonly isTerminal: boolean;
}

export class Pipes {
  readonly hasInput: boolean;
  readonly isTerminal: boolean;
  readonly output: Socket;
  readonly errors: Socket | undefined;
  readonly paths: { readonly stdin: string; readonly stdout: string; readonly stderr: string };
  /** Holds both ends of the input pipe open until the process has started. */
  #held: number | undefined;
  #input: Socket | undefined;
  #hasReader: Promise<void> | undefined;

  private constructor(paths: Pipes['paths'], { hasInput, isTerminal }: PipeOptions) {
    this.paths = paths;
    this.hasInput = hasInput;
    this.isTerminal = isTerminal;
    this.output = reader(paths.stdout);
    this.errors = paths.stderr === '' ? undefined : reader(paths.stderr);
    if (paths.stdin !== '') this.#held = openSync(paths.stdin, O_RDWR | O_NONBLOCK);
  }

  /** `prefix`: the common prefix of the pipes' paths. */
  static async create(shell: Shell, prefix: string, options: PipeOptions): Promise<Pipes> {
    const paths = {
      stdin: options.hasInput ? `${prefix}.in` : '',
      // After an agent crash, this name identifies the process to kill.
      stdout: `${prefix}.out`,
      stderr: !options.isTerminal ? `${prefix}.err` : '',
    };
    const names = Object.values(paths).filter((path) => path !== '');
    const { exitCode, stderr } = await shell.run(['mkfifo', '-m', '600', ...names]);
    if (exitCode !== 0)
      throw new ClusterError('RUNTIME_ERROR', `creating pipes failed: ${stderr.trim()}`);
    return new Pipes(paths, options);
  }

  connectInput(clock: Clock): void {
    if (this.#held === undefined) return;
    try {
      const fd = openSync(this.paths.stdin, O_WRONLY | O_NONBLOCK);
      this.#input = new Socket({ fd, readable: false, writable: true });
      this.#input.on('error', () => this.#input?.destroy());
    } finally {
      closeSync(this.#held);
      this.#held = undefined;
    }
    this.#hasReader = this.#waitForReader(clock);
  }

  /** The shim opens its end in the background, possibly after it has confirmed the start. Earlier input would be lost. */
  async #waitForReader(clock: Clock): Promise<void> {
    while (this.#input?.destroyed === false && !hasReader(this.paths.stdin))
      await sleep(clock, readerPollMs);
  }

  async write(bytes: Uint8Array): Promise<void> {
    await this.#hasReader;
    const input = this.#input;
    if (input === undefined || input.destroyed) return;
    await new Promise<void>((resolve) => {
      input.write(bytes, () => resolve());
    });
  }

  async endInput(): Promise<void> {
    await this.#hasReader;
    const input = this.#input;
    if (input === undefined || input.destroyed) return;
    await new Promise<void>((resolve) => {
      input.once('close', () => resolve());
      input.end(() => input.destroy());
    });
  }

  drain(): void {
    for (const one of [this.output, this.errors]) one?.resume();
  }

  async close(): Promise<void> {
    if (this.#held !== undefined) closeSync(this.#held);
    this.#held = undefined;
    for (const one of [this.#input, this.output, this.errors]) one?.destroy();
    for (const path of Object.values(this.paths)) if (path !== '') await rm(path, { force: true });
  }
}

function hasReader(path: string): boolean {
  try {
    closeSync(openSync(path, O_WRONLY | O_NONBLOCK));
    return true;
  } catch {
    return false;
  }
}

function reader(path: string): Socket {
  // Without O_NONBLOCK this would wait for a writer.
  const fd = openSync(path, O_RDONLY | O_NONBLOCK);
  const socket = new Socket({ fd, readable: true, writable: false });
  socket.on('error', () => undefined);
  return socket;
}
