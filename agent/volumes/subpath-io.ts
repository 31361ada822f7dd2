/**
 * Opens a path in a volume while containers may change it. Each part is opened relative to the descriptor of the one
 * before, and no link is followed, so the result lies in the volume whatever is renamed or replaced meanwhile.
 */
import { constants } from 'node:fs';
import type { Stats } from 'node:fs';
import { chmod, chown, mkdir, open, writeFile } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { ClusterError } from '#lib';
import type { PathInVolume } from './task-mounts.ts';

/** Linux's O_PATH, which Node lacks: the descriptor only names the file, so that no device or pipe is opened. */
const pathOnly = 0o10000000;

/** Leads to exactly this file while it is open, also for child processes. */
export const pathOf = ({ fd }: FileHandle): string => `/proc/${process.pid}/fd/${fd}`;

const ignoring =
  (...codes: readonly string[]) =>
  (error: unknown): undefined => {
    if (!codes.includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
  };

/** A directory is created without permissions, which marks it as unfinished until it has those of `model`. */
async function openOrCreate(path: string, isFile: boolean, model: Stats): Promise<FileHandle> {
  const find = (): Promise<FileHandle> => open(path, pathOnly | constants.O_NOFOLLOW);
  const found = await find().catch(ignoring('ENOENT'));
  if (found === undefined)
    await (isFile ? writeFile(path, '', { flag: 'wx' }) : mkdir(path, 0)).catch(ignoring('EEXIST'));
  const handle = found ?? (await find());
  try {
    const stat = await handle.stat();
    const isOurs = found === undefined || stat.uid === 0 || stat.uid === model.uid;
    if (stat.isDirectory() && (stat.mode & 0o777) === 0 && isOurs) {
      // A file server may not let root change owners.
      await chown(pathOf(handle), model.uid, model.gid).catch(ignoring('EPERM'));
      await chmod(pathOf(handle), model.mode & 0o7777);
    }
    return handle;
  } catch (error) {
    await handle.close();
    throw error;
  }
}

/**
 * Creates what is missing: directories with the owner and mode of the volume, and the last part as a file if `isFile`.
 * The caller closes the result. INVALID_SPEC for a link, and for a path that is not below the volume.
 */
export async function openInVolume(
  { root, path }: PathInVolume,
  isFile = false,
): Promise<FileHandle> {
  const refused = (why: string): ClusterError =>
    new ClusterError('INVALID_SPEC', `${JSON.stringify(path)} in the volume: ${why}`);
  const parts = path.split('/');
  if (parts.some((part) => ['', '.', '..'].includes(part)))
    throw refused("use a relative path without '.' and '..'");
  let handle = await open(root, pathOnly | constants.O_DIRECTORY);
  try {
    const model = await handle.stat();
    for (const [at, part] of parts.entries()) {
      const [parent, isLast] = [handle, at === parts.length - 1];
      handle = await openOrCreate(`${pathOf(parent)}/${part}`, isFile && isLast, model);
      await parent.close();
      const stat = await handle.stat();
      if (stat.isSymbolicLink())
        throw refused(`${JSON.stringify(part)} is a symbolic link: name its target instead`);
      if (!isLast && !stat.isDirectory())
        throw refused(`${JSON.stringify(part)} is not a directory`);
    }
    return handle;
  } catch (error) {
    await handle.close();
    throw error;
  }
}
