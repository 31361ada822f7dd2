/** Reads the files that a stack refers to on the user's machine. */
import { readdir, stat } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { messageOf } from '#lib';
import { readDataFile } from '#lib/text-file-io';
import { limits } from '#spec/validation';
import type { LocalFile, RegularFile } from '#spec/compose/local-file';

const fileBytesMax = limits.configBytesMax;
/** Limits for a folder whose files are sent to the cluster. */
const folderEntriesMax = 1_000;
const folderBytesMax = 500_000;

export async function readLocalFile(path: string, signal: AbortSignal): Promise<LocalFile> {
  try {
    if (!(await stat(path)).isDirectory()) return await readRegular(path, 'it', signal);
  } catch (error) {
    signal.throwIfAborted();
    const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT';
    return isMissing ? { kind: 'missing' } : { kind: 'unusable', why: messageOf(error) };
  }
  try {
    return await readFolder(path, signal);
  } catch (error) {
    signal.throwIfAborted();
    return { kind: 'unusable', why: messageOf(error), isFolder: true };
  }
}

/** `name`: for errors. */
async function readRegular(path: string, name: string, signal: AbortSignal): Promise<RegularFile> {
  const found = await stat(path);
  if (!found.isFile()) throw new Error(`${name} is not a regular file`);
  if (found.size > fileBytesMax) throw new Error(`${name} is larger than ${fileBytesMax} bytes`);
  const data = await readDataFile(path, { bytesMax: fileBytesMax, signal });
  const { mode, uid, gid } = found;
  const access = (mode & 0o004) === 0 ? { access: { mode: mode & 0o777, uid, gid } } : {};
  return { kind: 'file', data, isExecutable: (mode & 0o111) !== 0, ...access };
}

/** Throws unless all of it can be sent: a part of a database would be worse than nothing. */
async function readFolder(folder: string, signal: AbortSignal): Promise<LocalFile> {
  const [names, emptyFolders]: [string[], string[]] = [[], []];
  let count = 0;
  const visit = async (below: string): Promise<void> => {
    const entries = await readdir(join(folder, below), { withFileTypes: true });
    if (entries.length === 0 && below !== '') emptyFolders.push(below);
    count += entries.length;
    if (count > folderEntriesMax) throw new Error(`it has more than ${folderEntriesMax} files`);
    for (const entry of entries)
      if (entry.isDirectory()) await visit(posix.join(below, entry.name));
      else names.push(posix.join(below, entry.name));
  };
  await visit('');
  const files = new Map<string, RegularFile>();
  let bytes = 0;
  for (const name of names.sort()) {
    const file = await readRegular(join(folder, name), name, signal);
    bytes += file.data.length;
    if (bytes > folderBytesMax) throw new Error(`it is larger than ${folderBytesMax} bytes`);
    files.set(name, file);
  }
  return { kind: 'folder', files, emptyFolders: emptyFolders.sort() };
}
