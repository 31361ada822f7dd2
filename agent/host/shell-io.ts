/**
 * A long-running `sh` that runs host tools sequentially. Forking the daemon copies its page tables, which
 * blocks it for 3 to 10 ms; forking the small shell takes a tenth of that.
 */
import { spawn } from 'node:child_process';
import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import type { Socket } from 'node:net';
import { ClusterError } from '#lib';
import { commandDeadlineMs, toolEnvironment } from './command-io.ts';
import type { CommandOptions, CommandResult } from './command-io.ts';

/** Maximum characters per stream of a command; beyond it, the shell is killed. */
const outputMax = 4 << 20;

export type ShellOptions = Pick<CommandOptions, 'stdin' | 'deadlineMs'>;

export class Shell {
  readonly #enter: readonly string[];
  #process: ShellProcess | undefined;
  /** The last queued command. */
  #last: Promise<unknown> = Promise.resolve();

  /** `enter`: command prefix that enters another namespace. */
  constructor(enter: readonly string[] = []) {
    this.#enter = enter;
  }

  /**
   * Resolves regardless of the exit code; 127 = the tool does not exist. DEADLINE_EXCEEDED after `deadlineMs` (15 s), not
   * counting queue time; RUNTIME_ERROR if the shell exits during the command. The next command gets a new shell.
   */
  run(argv: readonly string[], options: ShellOptions = {}): Promise<CommandResult> {
    const result = this.#last.then(() => {
      if (this.#process === undefined || this.#process.isOver)
        this.#process = new ShellProcess(this.#enter);
      return this.#process.run(argv, options);
    });
    // Only the caller gets the error; the next command just waits for completion.
    this.#last = result.catch(() => undefined);
    return result;
  }

  /** Kills the shell; a command in progress fails with CANCELLED. */
  close(): void {
    this.#process?.kill(new ClusterError('CANCELLED', 'the shell was closed'));
  }
}

interface Pending {
  readonly settle: (result: CommandResult | ClusterError) => void;
  stdout: string;
  stderr: string;
}

class ShellProcess {
  readonly #child: ChildProcessWithoutNullStreams;
  /** Marks the end of input and output: random, so that neither contains it. */
  readonly #mark = `::${randomUUID()}`;
  #pending: Pending | undefined;
  isOver = false;

  constructor(enter: readonly string[]) {
    const [file, ...args] = [...enter, 'sh'];
    // In its own process group, so that a kill also reaches its children.
    this.#child = spawn(file, args, { detached: true, env: toolEnvironment });
    this.#child.on('error', (error) => this.#end(`cannot be run: ${error.message}`));
    this.#child.on('close', (code, signal) => this.#end(`ended: ${signal ?? code}`));
    for (const name of ['stdout', 'stderr'] as const)
      this.#child[name].setEncoding('utf8').on('data', (text: string) => this.#receive(name, text));
    this.#child.stdin.on('error', () => undefined);
    this.#keepAlive(false);
  }

  run(argv: readonly string[], options: ShellOptions): Promise<CommandResult> {
    const { stdin = '', deadlineMs = commandDeadlineMs } = options;
    const { promise, resolve, reject } = Promise.withResolvers<CommandResult>();
    const timer = setTimeout(() => {
      const text = `'${argv.join(' ')}' took longer than ${deadlineMs} ms`;
      this.kill(new ClusterError('DEADLINE_EXCEEDED', text));
    }, deadlineMs);
    const settle = (result: CommandResult | ClusterError): void => {
      clearTimeout(timer);
      this.#pending = undefined;
      this.#keepAlive(false);
      if (result instanceof ClusterError) reject(result);
      else resolve(result);
    };
    this.#pending = { settle, stdout: '', stderr: '' };
    this.#keepAlive(true);
    const input = stdin === '' || stdin.endsWith('\n') ? stdin : `${stdin}\n`;
    // The newline before the mark is removed again: output may end without one.
    const marks = `printf '\\n%s %d\\n' '${this.#mark}' $?; printf '\\n%s\\n' '${this.#mark}' >&2`;
    this.#child.stdin.write(
      `${argv.map(quoted).join(' ')} <<'${this.#mark}'\n${input}${this.#mark}\n${marks}\n`,
    );
    return promise;
  }

  #receive(name: 'stdout' | 'stderr', text: string): void {
    const pending = this.#pending;
    if (pending === undefined) return;
    pending[name] += text;
    if (pending[name].length > outputMax)
      this.kill(
        new ClusterError('RUNTIME_ERROR', `a tool printed more than ${outputMax} characters`),
      );
    const ending = `\n${this.#mark}`;
    const at = pending.stdout.lastIndexOf(ending);
    if (at < 0 || !pending.stdout.endsWith('\n') || !pending.stderr.endsWith(`${ending}\n`)) return;
    pending.settle({
      stdout: pending.stdout.slice(0, at),
      stderr: pending.stderr.slice(0, -ending.length - 1),
      exitCode: Number(pending.stdout.slice(at + ending.length)),
    });
  }

  kill(reason: ClusterError): void {
    this.isOver = true;
    const { pid } = this.#child;
    try {
      if (pid !== undefined) process.kill(-pid, 'SIGKILL');
    } catch {
      // It has already exited.
    }
    this.#pending?.settle(reason);
  }

  #end(how: string): void {
    this.isOver = true;
    this.#pending?.settle(new ClusterError('RUNTIME_ERROR', `the shell for host tools ${how}`));
  }

  /** An idle shell must not keep the daemon's event loop alive. */
  #keepAlive(isHeld: boolean): void {
    const { stdin, stdout, stderr } = this.#child;
    for (const one of [this.#child, stdin as Socket, stdout as Socket, stderr as Socket])
      if (isHeld) one.ref();
      else one.unref();
  }
}

const quoted = (word: string): string => `'${word.replaceAll("'", `'\\''`)}'`;
