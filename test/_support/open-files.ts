/** Finds files that a stream has left open, also those that only the garbage collector would close. */
import { readdirSync, readlinkSync } from 'node:fs';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { poll } from './poll.ts';

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

/** The files of this process in `folder`. */
export function openFilesIn(folder: string): readonly string[] {
  return readdirSync('/proc/self/fd').flatMap((fd) => {
    try {
      const path = readlinkSync(`/proc/self/fd/${fd}`);
      return path.startsWith(folder) ? [path] : [];
    } catch {
      // It was closed in the meantime.
      return [];
    }
  });
}

/** Forces collections meanwhile: Node.js then throws an uncaught exception for an abandoned handle, which fails the test file. */
export async function untilClosed(folder: string): Promise<void> {
  const isClosed = (): boolean => {
    collectGarbage();
    return openFilesIn(folder).length === 0;
  };
  await poll('all files are closed', isClosed, { describe: () => openFilesIn(folder).join() });
}
