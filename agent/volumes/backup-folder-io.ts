/** The archives of volumes in a folder of this host. */
import { createReadStream } from 'node:fs';
import { readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { unpackedArchive } from '#archive/tar-io';
import { ClusterError, messageOf } from '#lib';
import { makeFolders } from '#lib/folders-io';
import { backupName } from '#proto';
import type { WorkStoreBackup } from '#proto';
import { outdated } from '../object-store/object-store.ts';
import type { ListedFile } from '../object-store/object-store.ts';
import { backupScript } from './copy-scripts.ts';
import { writingTo } from './disk-space-io.ts';
import { ignoreMissing } from './leftovers-io.ts';
import { feedTo } from './pipe-io.ts';

export async function storeBackup(
  request: WorkStoreBackup,
  chunks: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): Promise<void> {
  const { directory, volumeName, atMs, keep, replacedAtMs, owner } = request;
  const name = backupName(volumeName, atMs, owner);
  const path = join(directory, name);
  await makeFolders(directory, 0o700).catch((cause: unknown) => {
    const text = `cannot create the backup folder ${directory}: ${messageOf(cause)}`;
    throw new ClusterError('FAILED_PRECONDITION', text, { cause });
  });
  try {
    await writingTo(directory, () =>
      feedTo('writing the backup', backupScript, [path, volumeName], chunks, signal),
    );
  } catch (error) {
    await rm(`${path}.part`, { force: true });
    throw error;
  }
  const archives = (await readdir(directory)).filter((one) => one.endsWith('.tar'));
  for (const old of outdated(archives, name, keep, replacedAtMs))
    await rm(join(directory, old), { force: true });
}

export async function listBackups(directory: string, prefix: string): Promise<ListedFile[]> {
  const names = await readdir(directory)
    .catch(ignoreMissing)
    .catch((cause: unknown) => {
      const text = `cannot read the backup folder ${directory}: ${messageOf(cause)}`;
      throw new ClusterError('FAILED_PRECONDITION', text, { cause });
    });
  const files: ListedFile[] = [];
  for (const name of (names ?? []).filter((one) => one.startsWith(prefix))) {
    // Retention may delete it meanwhile.
    const status = await stat(join(directory, name)).catch(ignoreMissing);
    if (status?.isFile() === true) files.push({ name, sizeBytes: status.size });
  }
  return files;
}

export async function* readBackup(path: string): AsyncGenerator<Uint8Array> {
  // A pipe or a device may never end.
  if ((await stat(path).catch(ignoreMissing))?.isFile() !== true)
    throw new ClusterError('NOT_FOUND', `${path} is not a file: see 'tsctl volume backups VOLUME'`);
  const input = createReadStream(path, { highWaterMark: 512 << 10 });
  try {
    yield* unpackedArchive(path, input);
  } finally {
    input.destroy();
  }
}
