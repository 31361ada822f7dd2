/** Whether a volume's data fits on a disk, as errors with the sizes. */
import { statfs } from 'node:fs/promises';
import { dirname } from 'node:path';
import { ClusterError, hasCode, humanBytes, messageOf } from '#lib';

interface Space {
  readonly freeBytes: number;
  readonly sizeBytes: number;
  readonly text: string;
}

/** The disk of `path`, or of its nearest parent that exists. */
async function spaceAt(path: string): Promise<Space> {
  try {
    const { bavail, blocks, bsize } = await statfs(path);
    const freeBytes = bavail * bsize;
    const text = `${humanBytes(freeBytes)} of ${humanBytes(blocks * bsize)} are free at ${path}`;
    return { freeBytes, sizeBytes: blocks * bsize, text };
  } catch (error) {
    if (dirname(path) === path) throw error;
    return spaceAt(dirname(path));
  }
}

/** What volumes with a size may reserve at `path`. The rest keeps the host above the limits of disk pressure. */
export async function roomForDisks(path: string): Promise<number> {
  const { freeBytes, sizeBytes } = await spaceAt(path);
  return Math.max(0, Math.floor(freeBytes - Math.min(sizeBytes * 0.08, 8 * 2 ** 30)));
}

/** DISK_FULL unless a volume fits into `path`, which already has `presentBytes` of it. */
export async function requireSpace(
  path: string,
  volumeBytes: number,
  presentBytes: number,
): Promise<void> {
  const { freeBytes, text } = await spaceAt(path);
  const neededBytes = volumeBytes - presentBytes;
  if (neededBytes <= freeBytes) return;
  throw new ClusterError(
    'DISK_FULL',
    `no space for a copy of the volume (${humanBytes(volumeBytes)}): it needs ${humanBytes(neededBytes)} more, and ${text}`,
    { details: { neededBytes: String(neededBytes), freeBytes: String(freeBytes) } },
  );
}

/** Calls `work`, which writes to `path`. If the disk runs full, the error is DISK_FULL and has the sizes. */
export async function writingTo<T>(
  path: string,
  work: () => Promise<T>,
  volumeBytes?: number,
): Promise<T> {
  try {
    return await work();
  } catch (error) {
    const isFull = hasCode(error, 'DISK_FULL')
      ? error.details['freeBytes'] === undefined
      : ['ENOSPC', 'EDQUOT'].includes((error as NodeJS.ErrnoException).code ?? '');
    if (!isFull) throw error;
    const { freeBytes, text } = await spaceAt(path);
    const size = volumeBytes === undefined ? '' : `the volume has ${humanBytes(volumeBytes)}, and `;
    throw new ClusterError('DISK_FULL', `${messageOf(error)}; ${size}${text}`, {
      cause: error,
      details: { freeBytes: String(freeBytes) },
    });
  }
}
