/** What an interrupted restore or backup leaves in a volume's folder. */
import { access, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { removeDisk } from './sized/disk-io.ts';

/**
 * Leftovers in a volume's folder: restored files, the files they replace, the staging copy for an archive, and
 * the lists of files that earlier versions kept.
 */
export const leftovers: readonly string[] = ['_new', '_old', 'archive', 'copies'];

/** A restore interrupted between its two renames leaves no `_data`: moves the old data back. */
export async function keepData(path: string): Promise<void> {
  const data = join(path, '_data');
  const isMissing = await access(data).then(
    () => false,
    () => true,
  );
  if (isMissing) await rename(join(path, '_old'), data).catch(ignoreMissing);
}

export async function removeCopies(path: string): Promise<void> {
  await keepData(path);
  for (const name of leftovers) await removeDisk(join(path, name));
}

export function ignoreMissing(error: unknown): void {
  if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
}
