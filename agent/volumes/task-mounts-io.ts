import { createHash } from 'node:crypto';
import { chmod, lstat, mkdir, opendir, readdir, rmdir } from 'node:fs/promises';
import { stat, unlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ClusterError, messageOf } from '#lib';
import { makeFolders } from '#lib/folders-io';
import { runCommand } from '../host/command-io.ts';
import { isMounted, pathExists } from '../host/mounts-io.ts';
import { asRuntimeError } from './runtime-error.ts';
import { groupScript } from './copy-scripts.ts';
import { ignoreMissing } from './leftovers-io.ts';
import { runScript } from './pipe-io.ts';
import { whileAnswering } from './share/share-files-io.ts';
import { openInVolume, pathOf } from './subpath-io.ts';
import type { PathInVolume, TaskMounts } from './task-mounts.ts';

/** Setgid, and all permissions for the group. */
const groupBits = 0o2070;
/** Shorter than the step that calls it, which then tries again with what is left. */
const removeDeadlineMs = 50_000;

async function run(argv: readonly string[], deadlineMs = 15_000): Promise<void> {
  const { exitCode, stderr } = await runCommand(argv, { deadlineMs, isWaiting: true });
  if (exitCode !== 0) throw new Error(stderr.trim().split('\n')[0] || `${argv[0]} failed`);
}

/** Works even if the server of mounted storage is down. */
async function unmount(path: string): Promise<void> {
  while (await isMounted(path))
    await run(['umount', '--lazy', '--internal-only', '--no-canonicalize', path]);
}

/** Never recursive: what is still mounted there is a volume's data. */
async function removePin(path: string): Promise<void> {
  await unmount(path);
  const found = await lstat(path).catch(ignoreMissing);
  if (found !== undefined) await (found.isDirectory() ? rmdir(path) : unlink(path));
}

/** The mount is made from the open descriptor, not from the path, which may lead elsewhere by then. */
async function pinAt(target: string, subpath: PathInVolume): Promise<void> {
  if (await isMounted(target)) return;
  // Waits for a file server in another process.
  await pathExists(subpath.root);
  const handle = await openInVolume(subpath);
  try {
    await makeFolders(dirname(target), 0o700);
    await removePin(target);
    await ((await handle.stat()).isDirectory() ? mkdir(target) : writeFile(target, ''));
    await run(['mount', '--no-canonicalize', '--bind', pathOf(handle), target]);
  } finally {
    await handle.close();
  }
}

const atRoot = (root: string, work: () => Promise<void>): Promise<void> =>
  asRuntimeError(() => whileAnswering(root, work));

/** Names the path in errors of the host, which know only descriptors. */
async function inVolume({ root, path }: PathInVolume, work: () => Promise<void>): Promise<void> {
  try {
    await whileAnswering(root, work);
  } catch (error) {
    if (error instanceof ClusterError) throw error;
    const message = `preparing ${JSON.stringify(path)} in the volume failed: ${messageOf(error)}`;
    throw new ClusterError('RUNTIME_ERROR', message, { cause: error });
  }
}

/**
 * Scratch volumes are `scratch/NAME` in a task's folder. Subpaths are mounted in `pinDirectory/TASK`, away from the data
 * directory: whoever deletes a task's folder must not reach a volume through it.
 */
export function taskMounts(taskPath: (taskId: string) => string, pinDirectory: string): TaskMounts {
  const scratchPath = (taskId: string): string => join(taskPath(taskId), 'scratch');
  const pinPath = (taskId: string, key: string): string =>
    join(pinDirectory, taskId, createHash('sha256').update(key).digest('hex').slice(0, 32));
  return {
    scratch: (taskId, { name, isInMemory, sizeBytes }) =>
      asRuntimeError(async () => {
        const path = join(scratchPath(taskId), encodeURIComponent(name));
        await makeFolders(dirname(path), 0o700);
        // Without permissions until it is complete; a container may change them later.
        await mkdir(path, { recursive: true, mode: 0 });
        if (isInMemory && !(await isMounted(path))) {
          const options = `mode=0777,nosuid,nodev${sizeBytes > 0 ? `,size=${sizeBytes}` : ''}`;
          await run(['mount', '-t', 'tmpfs', '-o', options, 'tessera-scratch', path]);
        }
        if (((await stat(path)).mode & 0o777) === 0) await chmod(path, 0o777);
        return path;
      }),

    removeScratch: (taskId) =>
      asRuntimeError(async () => {
        const folder = scratchPath(taskId);
        const names = await readdir(folder).catch(ignoreMissing);
        if (names === undefined) return;
        for (const name of names) await unmount(join(folder, name));
        // Unlike Node, rm copes with any depth.
        await run(['rm', '-rf', '--one-file-system', '--', folder], removeDeadlineMs);
      }),

    giveToGroup: (root, gid, signal) =>
      atRoot(root, async () => {
        const top = await stat(root);
        if (top.gid === gid) {
          if ((top.mode & groupBits) === groupBits) return;
          // PostgreSQL's directory keeps its mode.
          if (await lstat(join(root, 'PG_VERSION')).catch(ignoreMissing)) return;
        }
        await runScript(`giving a volume to group ${gid}`, groupScript, [root, `${gid}`], signal);
      }),

    openToAll: (root) =>
      atRoot(root, async () => {
        const { uid, gid, mode } = await stat(root);
        if (uid !== 0 || gid !== 0 || (mode & 0o7777) !== 0o755) return;
        await using entries = await opendir(root);
        if ((await entries.read()) === null) await chmod(root, 0o777);
      }),

    pinPath,

    pin: (taskId, key, subpath) => inVolume(subpath, () => pinAt(pinPath(taskId, key), subpath)),

    unpin: (taskId) =>
      asRuntimeError(async () => {
        const folder = join(pinDirectory, taskId);
        const names = await readdir(folder).catch(ignoreMissing);
        if (names === undefined) return;
        for (const name of names) await removePin(join(folder, name));
        await rmdir(folder);
      }),

    createMountPoint: (point, isFile) =>
      inVolume(point, async () => await (await openInVolume(point, isFile)).close()),
  };
}
