/** Runs scripts that read or write volume data, as streams of any length. */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { ClusterError } from '#lib';
import { toolEnvironment } from '../host/command-io.ts';

const errorLinesMax = 3;

interface Script {
  readonly child: ChildProcess;
  /** RUNTIME_ERROR with what the script printed, if it fails. */
  readonly done: Promise<void>;
}

function start(what: string, script: string, args: readonly string[], signal: AbortSignal): Script {
  signal.throwIfAborted();
  // If the agent dies, or this is aborted, all processes of the script are killed.
  const wrapper = ['--pdeathsig', 'KILL', 'unshare', '--pid', '--fork', '--kill-child'];
  // A separate mount namespace for the script; what the host unmounts is not kept busy.
  const mounts = ['--mount', '--propagation', 'slave'];
  // Its standard input is a socket, with which bash would read root's .bashrc.
  const shell = ['bash', '--norc', '-c', script, what];
  const child = spawn('setpriv', [...wrapper, ...mounts, ...shell, ...args], {
    stdio: ['pipe', 'pipe', 'pipe'],
    env: toolEnvironment,
  });
  // `feedTo` sees it too; without a listener it would crash this process.
  child.stdin.on('error', () => undefined);
  let text = '';
  child.stderr.on('data', (part: Buffer) => (text = `${text}${part.toString()}`.slice(-4_096)));
  const kill = (): void => void child.kill('SIGKILL');
  signal.addEventListener('abort', kill, { once: true });
  const done = new Promise<void>((resolve, reject) => {
    const end = (error: Error | undefined): void => {
      signal.removeEventListener('abort', kill);
      if (error === undefined) resolve();
      else reject(error);
    };
    child.on('error', (error) => end(failed(what, error.message)));
    child.on('close', (code) => {
      const lines = text.split('\n').filter((line) => line !== '');
      const why = lines.slice(0, errorLinesMax).join('; ') || `exit code ${code ?? 'none'}`;
      end(code === 0 ? undefined : failed(what, why));
    });
  });
  // It may fail long before it is awaited.
  done.catch(() => undefined);
  return { child, done };
}

const failed = (what: string, why: string): ClusterError =>
  new ClusterError('RUNTIME_ERROR', `${what} failed: ${why}`);

/** What the script prints. Throws after the output if it failed. */
export async function* outputOf(
  what: string,
  script: string,
  args: readonly string[],
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const { child, done } = start(what, script, args, signal);
  child.stdin?.end();
  try {
    for await (const chunk of child.stdout ?? []) yield chunk as Buffer;
    await done;
    signal.throwIfAborted();
  } finally {
    child.kill('SIGKILL');
  }
}

/** Resolves when the script has succeeded. */
export async function feedTo(
  what: string,
  script: string,
  args: readonly string[],
  chunks: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): Promise<void> {
  const { child, done } = start(what, script, args, signal);
  child.stdout?.resume();
  if (child.stdin === null) throw failed(what, 'no standard input');
  let cutOff: { readonly error: unknown } | undefined;
  async function* source(): AsyncGenerator<Uint8Array> {
    try {
      yield* chunks;
    } catch (error) {
      cutOff = { error };
      // The script must not mistake EOF for the end of the data, and keep partial data as if it were complete.
      child.kill('SIGKILL');
      await done.catch(() => undefined);
      throw error;
    }
  }
  try {
    await pipeline(Readable.from(source()), child.stdin);
  } catch (error) {
    // The script exited early and has the real error: the pipe only reports that it is closed.
    if (cutOff === undefined) await done;
    child.kill('SIGKILL');
    // Wait for its exit, so that nothing is still writing.
    await done.catch(() => undefined);
    throw cutOff === undefined ? error : cutOff.error;
  }
  await done;
  signal.throwIfAborted();
}
