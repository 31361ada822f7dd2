/** Storage given by docker's options. Bind-mounted folders are used directly, others are mounted once for all tasks. */
import { mkdir, rmdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ClusterError } from '#lib';
import type { TaskVolume } from '#proto';
import { runCommand } from '../host/command-io.ts';
import { isMounted, pathExists } from '../host/mounts-io.ts';

/** Mounting a network file system waits for its server. */
const mountDeadlineMs = 60_000;

type Mounted = Pick<TaskVolume, 'name' | 'options'>;

/** The host folder that backs the volume; undefined if it has to be mounted. INVALID_SPEC, UNAVAILABLE. */
export async function boundFolder({ name, options }: Mounted): Promise<string | undefined> {
  const { type = 'none', device = '' } = options;
  const words = wordsOf(options);
  const isBound =
    type === 'none' || type === 'bind' || words.includes('bind') || words.includes('rbind');
  if (!isBound) return undefined;
  if (await pathExists(device)) return device;
  throw new ClusterError('INVALID_SPEC', `volume ${name}: ${device} does not exist on this node`);
}

const wordsOf = ({ o = '' }: TaskVolume['options']): readonly string[] =>
  o.split(',').filter((word) => word !== '');

/** `path`: the volume's folder. Returns where it is mounted. */
export async function mountStorage(
  path: string,
  { name, options }: Mounted,
  signal: AbortSignal,
): Promise<string> {
  const { type = '', o = '', device = '' } = options;
  const target = join(path, '_mount');
  if (await isMounted(target)) return target;
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  await mkdir(target, { recursive: true });
  const flags = o === '' ? [] : ['-o', o];
  const argv = ['mount', '-t', type, ...flags, '--', device || type, target];
  const result = await runCommand(argv, {
    signal,
    deadlineMs: mountDeadlineMs,
    isWaiting: true,
  });
  if (result.exitCode === 0) return target;
  const why = result.stderr.trim().split('\n')[0] ?? '';
  throw new ClusterError('RUNTIME_ERROR', `volume ${name} cannot be mounted: ${why}`);
}

/** Works even if its server is down. RUNTIME_ERROR if it is still mounted. */
export async function unmountStorage(path: string): Promise<void> {
  const target = join(path, '_mount');
  if (!(await isMounted(target))) return;
  // Skips the file system's umount helper, which may contact the server.
  await runCommand(['umount', '--lazy', '--internal-only', target]);
  if (await isMounted(target))
    throw new ClusterError('RUNTIME_ERROR', `${target} is still mounted`);
  // Only empty folders.
  for (const folder of [target, path]) await rmdir(folder).catch(() => undefined);
}
