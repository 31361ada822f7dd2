/** Lists this host's mount points without accessing them: any access blocks while a network file system's server is down. */
import { readFileSync } from 'node:fs';
import { realpath } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { ClusterError, hasCode } from '#lib';
import { runCommand } from './command-io.ts';
import type { CommandResult } from './command-io.ts';

/** Timeout for checking that a path exists. */
const answerMs = 10_000;

export const mountPoints = (): readonly string[] =>
  readFileSync('/proc/self/mountinfo', 'utf8')
    .split('\n')
    .map((line) => unescaped(line.split(' ')[4] ?? ''));

const unescaped = (path: string): string =>
  path.replaceAll(/\\(\d{3})/g, (_, octal: string) =>
    String.fromCharCode(Number.parseInt(octal, 8)),
  );

/** The parent folder of `path` must be on a local disk. */
export async function isMounted(path: string): Promise<boolean> {
  const parent = await realpath(dirname(path)).catch(() => '');
  return parent !== '' && mountPoints().includes(join(parent, basename(path)));
}

/** Checks in progress: many tasks may wait for the same server. */
const asked = new Map<string, Promise<boolean>>();

/** Runs through `askFileSystem`. */
export function pathExists(path: string): Promise<boolean> {
  const ask = async (): Promise<boolean> =>
    (await askFileSystem([path], ['test', '-e', path])).exitCode === 0;
  const known = asked.get(path) ?? ask().finally(() => asked.delete(path));
  asked.set(path, known);
  return known;
}

/** Returns the paths that are folders. Runs through `askFileSystem`. */
export async function foldersAmong(paths: readonly string[]): Promise<ReadonlySet<string>> {
  if (paths.length === 0) return new Set();
  const script = 'for path; do [ ! -d "$path" ] || printf "%s\\0" "$path"; done';
  const { stdout } = await askFileSystem(paths, ['sh', '-c', script, 'sh', ...paths]);
  return new Set(stdout.split('\0').slice(0, -1));
}

/**
 * For user-supplied paths and volumes, whose server may be down. Runs in a child process: a synchronous call would
 * block this process, and four asynchronous ones would exhaust the thread pool. UNAVAILABLE on timeout.
 */
export async function askFileSystem(
  paths: readonly string[],
  argv: readonly string[],
): Promise<CommandResult> {
  try {
    return await runCommand(argv, { deadlineMs: answerMs, isWaiting: true });
  } catch (error) {
    if (!hasCode(error, 'DEADLINE_EXCEEDED')) throw error;
    const text = `${paths.join(' or ')} does not answer: is its file server down?`;
    throw new ClusterError('UNAVAILABLE', text, { cause: error });
  }
}
