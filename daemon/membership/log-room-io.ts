import { open, rm, statfs } from 'node:fs/promises';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { ClusterError } from '#lib';

const roomMinBytes = 1 << 20;

/**
 * DISK_FAILED if the disk of the manager's log is full. A manager that started would end tesserad with its first write,
 * again and again, and the agent could neither run tasks nor report the disk.
 */
export async function requireRoomForLog(directory: string): Promise<void> {
  const disk = await statfs(directory).catch(() => undefined);
  if (disk === undefined || disk.bavail * disk.bsize >= roomMinBytes) return;
  // Only a write shows whether blocks that are reserved for root are left.
  const path = join(directory, 'room.tmp');
  try {
    await using file = await open(path, 'w', 0o600);
    await file.writeFile(randomBytes(roomMinBytes));
    await file.sync();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') return;
    throw new ClusterError(
      'DISK_FAILED',
      `this manager does not run, because the disk of ${directory} is full: free some space on that file system, and it starts by itself`,
      { cause: error },
    );
  } finally {
    await rm(path, { force: true }).catch(() => undefined);
  }
}
