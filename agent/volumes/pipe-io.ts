/** Runs scripts that read or write volume data, as streams of any length. */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { ClusterError } from '#lib';
import type { ErrorCode } from '#lib';
import { toolEnvironment } from '../host/command-io.ts';

const errorLinesMax = 3;
const lineLengthMax = 8_192;
/** How tar, rsync, restic and coreutils report a full disk. */
const fullDisk =
  /(?:No space left on device|Disk quota exceeded)(?: \(\d+\))?$|: Wrote only \d+ of \d+ bytes$/i;

export interface ScriptOptions {
  /** These exit codes count as success, if every line of the error output is harmless. */
  readonly tolerated?: {
    readonly codes: readonly number[];
    readonly isHarmless: (line: string) => boolean;
  };
}

interface Script {
  readonly child: ChildProcess;
  /** RUNTIME_ERROR or DISK_FULL with what the script printed, if it fails. */
  readonly done: Promise<void>;
}

function start(
  what: string,
  script: string,
  args: readonly string[],
  signal: AbortSignal,
  { tolerated }: ScriptOptions,
): Script {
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
  const lines: string[] = [];
  let harmless: string[] = [];
  let fullLine: string | undefined;
  let rest = '';
  const note = (line: string): void => {
    if (fullDisk.test(line)) fullLine ??= line;
    if (line === '') return;
    // Of harmless lines the last ones tell why the script failed nevertheless.
    if (tolerated?.isHarmless(line) === true) harmless = [...harmless, line].slice(-errorLinesMax);
    else if (lines.length < errorLinesMax) lines.push(line);
  };
  child.stderr.on('data', (part: Buffer) => {
    const parts = `${rest}${part.toString()}`.split('\n');
    rest = (parts.pop() ?? '').slice(-lineLengthMax);
    for (const line of parts) note(line);
  });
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
      note(rest);
      const isTolerated = lines.length === 0 && tolerated?.codes.includes(code ?? -1) === true;
      const why = (lines.length > 0 ? lines : harmless).join('; ') || `exit code ${code ?? 'none'}`;
      if (code === 0) end(undefined);
      else if (fullLine !== undefined) end(failed(what, fullLine, 'DISK_FULL'));
      else if (signal.aborted) end(signal.reason as Error);
      else end(isTolerated ? undefined : failed(what, why));
    });
  });
  // It may fail long before it is awaited.
  done.catch(() => undefined);
  return { child, done };
}

const failed = (what: string, why: string, code: ErrorCode = 'RUNTIME_ERROR'): ClusterError =>
  new ClusterError(code, `${what} failed: ${why}`);

/**
 * What the script prints. Throws after the output if it failed, or if `input` did. `input` is read to its end, also
 * after the script has exited; an empty chunk closes the script's input.
 */
export async function* outputOf(
  what: string,
  script: string,
  args: readonly string[],
  signal: AbortSignal,
  options: ScriptOptions & { readonly input?: AsyncIterable<Uint8Array> } = {},
): AsyncGenerator<Uint8Array> {
  const cutOff = new AbortController();
  const either = AbortSignal.any([signal, cutOff.signal]);
  const { child, done } = start(what, script, args, either, options);
  const pump = async (): Promise<void> => {
    for await (const chunk of options.input ?? [])
      if (chunk.length === 0) child.stdin?.end();
      else await new Promise((resolve) => child.stdin?.write(chunk, resolve));
    child.stdin?.end();
  };
  pump().catch((error: unknown) => cutOff.abort(error));
  try {
    for await (const chunk of child.stdout ?? []) yield chunk as Buffer;
    await done;
    either.throwIfAborted();
  } finally {
    child.kill('SIGKILL');
    // Wait for its exit, so that nothing is still writing.
    await done.catch(() => undefined);
  }
}

/** Runs a script that has no input, and no output of interest. */
export async function runScript(
  what: string,
  script: string,
  args: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  for await (const _ of outputOf(what, script, args, signal));
}

/** Resolves when the script has succeeded. */
export async function feedTo(
  what: string,
  script: string,
  args: readonly string[],
  chunks: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
  options: ScriptOptions = {},
): Promise<void> {
  const { child, done } = start(what, script, args, signal, options);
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
