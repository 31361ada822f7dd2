/** A restic repository in a folder of this host. Only root can read it. */
import { randomUUID } from 'node:crypto';
import { open, readdir, rename, rm, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ClusterError, messageOf } from '#lib';
import type { Ms } from '#lib';
import { makeFolders } from '#lib/folders-io';
import type { ListedFile } from '../object-store/object-store.ts';
import { ignoreMissing } from '../volumes/leftovers-io.ts';
import { fileBytesMax, listingOf, noBytes, pathOf } from './repository.ts';
import type { Repository, RepositoryCall } from './repository.ts';

/** A partial file of this age was left by a host that went down. */
const abandonedMs: Ms = 3_600_000;

export const folderRepository =
  (directory: string): Repository =>
  async (call, body = noBytes) => {
    const path = join(directory, pathOf(call));
    try {
      if (call.verb === 'list') return listingOf(await filesBelow(path));
      if (call.verb === 'size') return Buffer.from(String((await stat(path)).size));
      if (call.verb === 'read') return await read(path, call.range);
      if (call.verb === 'write') await write(directory, path, body);
      if (call.verb === 'remove') await rm(path).then(() => flush(dirname(path)), ignoreMissing);
      return noBytes;
    } catch (cause) {
      const { code } = cause as NodeJS.ErrnoException;
      const text = `cannot use the repository ${directory}: ${messageOf(cause)}`;
      if (code === 'ENOSPC' || code === 'EDQUOT')
        throw new ClusterError('DISK_FULL', text, { cause });
      const isMissing = code === 'ENOENT' && call.verb !== 'write';
      throw new ClusterError(isMissing ? 'NOT_FOUND' : 'FAILED_PRECONDITION', text, { cause });
    }
  };

async function filesBelow(folder: string): Promise<ListedFile[]> {
  const files: ListedFile[] = [];
  for (const name of (await readdir(folder, { recursive: true }).catch(ignoreMissing)) ?? []) {
    const status = await stat(join(folder, name)).catch(ignoreMissing);
    if (status?.isFile() === true) files.push({ name, sizeBytes: status.size });
  }
  return files;
}

async function read(path: string, range: RepositoryCall['range']): Promise<Uint8Array> {
  await using file = await open(path);
  const { offset = 0, length = Infinity } = range ?? {};
  const size = Math.max(0, Math.min(length, (await file.stat()).size - offset));
  if (size > fileBytesMax) throw new Error(`${path} is too large`);
  const { buffer, bytesRead } = await file.read(Buffer.alloc(size), 0, size, offset);
  return buffer.subarray(0, bytesRead);
}

async function write(directory: string, path: string, body: Uint8Array): Promise<void> {
  // All other files are named by their content.
  if (path === join(directory, 'config') && (await stat(path).catch(ignoreMissing)) !== undefined)
    throw new Error('it already exists');
  const partials = join(directory, 'tmp');
  await provide(partials);
  await provide(dirname(path));
  for (const name of await readdir(partials)) {
    const { mtimeMs = Infinity } = (await stat(join(partials, name)).catch(ignoreMissing)) ?? {};
    if (name.endsWith('.part') && mtimeMs < Date.now() - abandonedMs)
      await rm(join(partials, name), { force: true });
  }
  const partial = join(partials, `${randomUUID()}.part`);
  try {
    await using file = await open(partial, 'wx', 0o600);
    await file.writeFile(body);
    await file.sync();
    await rename(partial, path);
  } catch (error) {
    await rm(partial, { force: true });
    throw error;
  }
  await flush(dirname(path));
}

/** Creates the folder and its parents durably. */
async function provide(folder: string): Promise<void> {
  if ((await stat(folder).catch(ignoreMissing)) !== undefined) return;
  await provide(dirname(folder));
  await makeFolders(folder, 0o700);
  await flush(dirname(folder));
}

async function flush(folder: string): Promise<void> {
  await using handle = await open(folder);
  await handle.sync();
}
