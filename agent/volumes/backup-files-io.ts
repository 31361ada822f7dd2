/** Backups in a folder of this host. */
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterError, messageOf } from '#lib';
import { makeFolders } from '#lib/folders-io';
import { backupScript } from './copy-scripts.ts';
import { writingTo } from './disk-space-io.ts';
import { feedTo } from './pipe-io.ts';

export async function storeBackup(
  request: { directory: string; volumeName: string; atMs: number; keep: number },
  chunks: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): Promise<void> {
  const { directory, volumeName, atMs, keep } = request;
  const time = new Date(atMs).toISOString().replaceAll(/[-:]|\.\d+/g, '');
  const path = join(directory, `${volumeName}-${time}.tar`);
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
  const pattern = /-\d{8}T\d{6}Z\.tar$/;
  const all = (await readdir(directory))
    .filter((name) => name.replace(pattern, '') === volumeName && pattern.test(name))
    .toSorted();
  for (const name of all.slice(0, Math.max(0, all.length - keep)))
    await rm(join(directory, name), { force: true });
}
