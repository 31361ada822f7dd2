import { statSync } from 'node:fs';
import { chmod, chown, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ClusterError, messageOf } from '#lib';
import { makeFolders } from '#lib/folders-io';
import { runCommand } from './command-io.ts';
import { exists } from './optional-files-io.ts';
import type { PayloadFiles } from './payload-files.ts';

/**
 * Files are `TASK/N` under `directory`, a dedicated tmpfs that only root can enter. Containers get them as bind mounts.
 * A reboot removes everything.
 */
export function payloadFiles(directory: string): PayloadFiles {
  let mounting: Promise<void> | undefined;
  const mounted = async (): Promise<void> => {
    mounting ??= mountMemory(directory).finally(() => {
      mounting = undefined;
    });
    await mounting;
  };
  return {
    async write(taskId, files) {
      const paths = new Map<string, string>();
      if (files.length === 0) return paths;
      try {
        if (!isMounted(directory)) await mounted();
        const folder = join(directory, taskId);
        await makeFolders(folder, 0o700);
        for (const [index, { key, data, uid, gid, mode }] of files.entries()) {
          const path = join(folder, String(index));
          paths.set(key, path);
          if (await exists(path)) continue;
          const part = `${path}.new`;
          await rm(part, { force: true });
          await writeFile(part, data, { mode: 0o600 });
          await chown(part, uid, gid);
          await chmod(part, mode);
          await rename(part, path);
        }
      } catch (error) {
        throw new ClusterError(
          'RUNTIME_ERROR',
          `writing secrets and configs failed: ${messageOf(error)}`,
          { cause: error },
        );
      }
      return paths;
    },

    async remove(taskId) {
      await rm(join(directory, taskId), { recursive: true, force: true });
    },
  };
}

/** Whether `directory` is a separate file system. */
export function isMounted(directory: string): boolean {
  try {
    return statSync(directory).dev !== statSync(dirname(directory)).dev;
  } catch {
    return false;
  }
}

/** Pages of a tmpfs may be swapped out, unless the kernel (6.4 and later) supports `noswap`. */
export async function mountMemory(directory: string): Promise<void> {
  await makeFolders(directory, 0o700);
  if (isMounted(directory)) return;
  let reason = '';
  for (const more of [',noswap', '']) {
    const options = `mode=0700,nosuid,nodev${more}`;
    const argv = ['mount', '-t', 'tmpfs', '-o', options, 'tessera-secrets', directory];
    const { exitCode, stderr } = await runCommand(argv);
    if (exitCode === 0) return;
    reason = stderr.trim().split('\n')[0] ?? '';
  }
  throw new Error(`mounting a tmpfs at ${directory} failed: ${reason}`);
}
