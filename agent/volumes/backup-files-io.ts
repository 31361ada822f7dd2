/** Backups in a folder of this host. */
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterError, messageOf } from '#lib';
import { makeFolders } from '#lib/folders-io';
import type { WorkStoreBackup } from '#proto';
import { outdated, stampOf } from '../object-store/object-store.ts';
import { backupScript } from './copy-scripts.ts';
import { writingTo } from './disk-space-io.ts';
import { feedTo } from './pipe-io.ts';

export async function storeBackup(
  request: WorkStoreBackup,
  chunks: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): Promise<void> {
  const { directory, volumeName, atMs, keep, replacedAtMs } = request;
  const name = `${volumeName}-${stampOf(atMs)}.tar`;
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
