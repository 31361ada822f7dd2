/** Runs host tools (ip, nft, fallocate) with limits on time, output and concurrency. */
import { spawn } from 'node:child_process';
import { ClusterError } from '#lib';
import { ConcurrencyLimiter } from '../concurrency-limiter.ts';
import { missingTool } from './problems/tools.ts';

export interface CommandResult {
  readonly stdout: string;
  readonly stderr: string;
  readonly exitCode: number;
}

export interface CommandOptions {
  /** Written to standard input, which is then closed. */
  readonly stdin?: string;
  /** The command is killed after this. Default 15 s. */
  readonly deadlineMs?: number;
  readonly signal?: AbortSignal;
  /** The command may block on a file server, so it uses a separate queue that does not hold up other commands. */
  readonly isWaiting?: boolean;
}

export const commandDeadlineMs = 15_000;
/** Output limit per stream; a command that exceeds it is killed. */
const outputBytesMax = 32 << 20;
/** Maximum concurrent commands; the rest wait. */
const commandsMax = 16;

/**
 * Only system folders: node_modules/.bin contains a different `nft`. English messages, since they are parsed.
 */
export const toolEnvironment = {
  PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
  LC_ALL: 'C',
};

const commandLimiter = new ConcurrencyLimiter(commandsMax);
const blockingLimiter = new ConcurrencyLimiter(commandsMax);
const noSignal = new AbortController().signal;

/**
 * Resolves regardless of the exit code. DEADLINE_EXCEEDED, CANCELLED, FAILED_PRECONDITION if the program is not installed,
 * INTERNAL if it cannot be started.
 */
export async function runCommand(
  argv: readonly string[],
  options: CommandOptions = {},
): Promise<CommandResult> {
  const { signal = noSignal, isWaiting = false } = options;
  const limiter = isWaiting ? blockingLimiter : commandLimiter;
  return await limiter.run('normal', signal, () => spawnCommand(argv, options));
}

function spawnCommand(argv: readonly string[], options: CommandOptions): Promise<CommandResult> {
  const [file = '', ...args] = argv;
  const { stdin, signal, deadlineMs = commandDeadlineMs } = options;
  return new Promise((resolve, reject) => {
    // In its own process group, so that its helpers are killed too: mount.nfs would go on to mount unneeded storage.
    const child = spawn(file, args, {
      stdio: ['pipe', 'pipe', 'pipe'],
      env: toolEnvironment,
      detached: true,
    });
    const kill = (): void => {
      try {
        if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
      } catch {
        // It has exited.
      }
    };
    const timer = setTimeout(() => {
      kill();
      const text = `'${argv.join(' ')}' took longer than ${deadlineMs} ms`;
      reject(new ClusterError('DEADLINE_EXCEEDED', text));
    }, deadlineMs);
    const onAbort = (): void => {
      kill();
      reject(signal?.reason as Error);
    };
    signal?.addEventListener('abort', onAbort, { once: true });
    const collect = (stream: NodeJS.ReadableStream): (() => string) => {
      const parts: Buffer[] = [];
      let size = 0;
      stream.on('data', (part: Buffer) => {
        size += part.length;
        if (size > outputBytesMax) kill();
        else parts.push(part);
      });
      return () => Buffer.concat(parts).toString('utf8');
    };
    const stdout = collect(child.stdout);
    const stderr = collect(child.stderr);
    const settle = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', onAbort);
    };
    child.on('error', (error) => {
      settle();
      const isMissing = /\b(?:ENOENT|EACCES)\b/.test(error.message);
      const text = `'${file}' cannot be run: ${error.message}`;
      reject(
        isMissing ? missingTool(file, error) : new ClusterError('INTERNAL', text, { cause: error }),
      );
    });
    child.on('close', (code) => {
      settle();
      resolve({ stdout: stdout(), stderr: stderr(), exitCode: code ?? 137 });
    });
    // The command may exit without reading its input.
    child.stdin.on('error', () => undefined);
    child.stdin.end(stdin ?? '');
  });
}
