/** Local volumes under `directory`: `NAME/_data`. Names are single path segments that do not begin with a dot. */
import { randomUUID } from 'node:crypto';
import { lstat, mkdir, open, readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterError, messageOf } from '#lib';
import type { Logger } from '#lib';
import { ignoreMissing } from './leftovers-io.ts';
import { writeState } from './volume-folder-io.ts';

const removedPrefix = '.removed-';

/** Deletes the data of removed volumes. Never rejects. */
export async function deleteRemoved(directory: string, log: Logger): Promise<void> {
  for (const name of await readdir(directory).catch(() => [])) {
    if (!name.startsWith(removedPrefix)) continue;
    const path = join(directory, name);
    await rm(path, { recursive: true, force: true }).catch((error: unknown) =>
      log.warn('the data of a removed volume was not deleted', { path, err: messageOf(error) }),
    );
  }
}

/** Frees the name, so that an interrupted deletion leaves no partial volume under it. `deleteRemoved` does the rest. */
export async function removeLocal(directory: string, name: string): Promise<void> {
  const removed = join(directory, `${removedPrefix}${randomUUID()}`);
  await rename(join(directory, name), removed).catch(ignoreMissing);
}

/** FAILED_PRECONDITION unless renaming the folder takes the data to `clusterDirectory`. */
export async function requireConvertible(folder: string, clusterDirectory: string): Promise<void> {
  const data = await lstat(join(folder, '_data')).catch(ignoreMissing);
  if (data === undefined) throw new ClusterError('NOT_FOUND', `the node has no ${folder}/_data`);
  await mkdir(clusterDirectory, { recursive: true, mode: 0o700 });
  // With a final slash, a link to another disk is followed.
  const [own, target] = await Promise.all([lstat(folder), lstat(`${clusterDirectory}/`)]);
  const isPlain = own.isDirectory() && data.isDirectory();
  if (!isPlain || own.dev !== target.dev || data.dev !== target.dev)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `${folder}/_data is a link or on another file system: archive it with tar, and use 'tsctl volume restore' on a new volume`,
    );
}

/** One rename, which fails if the cluster volume has any file. Containers that have mounted the data keep it. */
export async function convertLocal(
  folder: string,
  clusterDirectory: string,
  { volumeId, epoch }: { readonly volumeId: string; readonly epoch: number },
): Promise<void> {
  await requireConvertible(folder, clusterDirectory);
  await writeState(folder, { epoch, phase: 'open', copy: '' });
  await rename(folder, join(clusterDirectory, volumeId));
  const parent = await open(clusterDirectory, 'r');
  try {
    await parent.sync();
  } finally {
    await parent.close();
  }
}
