/** Reads a project's files from disk. */
import { stat } from 'node:fs/promises';
import { ClusterError, UsageError } from '#lib';
import { readTextFile } from '#lib/text-file-io';
import type { ProjectFiles } from '#spec/compose/load/load-project';

/** `signal` aborts a read that is blocked on a pipe. */
export const projectFiles = (signal: AbortSignal): ProjectFiles => ({
  async read(path) {
    // Treat a folder as missing: many projects have one named .env.
    if (path !== '-' && !(await isFile(path))) return undefined;
    try {
      return await readTextFile(path, { signal });
    } catch (error) {
      throw error instanceof ClusterError ? new UsageError(error.message) : error;
    }
  },
});

async function isFile(path: string): Promise<boolean> {
  try {
    return !(await stat(path)).isDirectory();
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    // Any other error is reported when the file is read.
    return !['ENOENT', 'ENOTDIR'].includes(code);
  }
}
