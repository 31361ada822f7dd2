/** Reads the files that a stack refers to on the user's machine. */
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import process from 'node:process';
import { messageOf } from '#lib';
import { readDataFile } from '#lib/text-file-io';
import type { LocalFile } from './local-file.ts';

/** The size limit of a config; the manager checks it again. */
const fileBytesMax = 1_024_000;
/** Limits for a folder whose files become configs. */
const folderFilesMax = 32;
const folderBytesMax = 500_000;
const folderDepthMax = 8;

export const workingFolder = (): string => process.cwd();

export async function readLocalFile(path: string, signal: AbortSignal): Promise<LocalFile> {
  try {
    const found = await stat(path);
    if (found.isDirectory()) return { kind: 'folder', files: await filesIn(path, signal) };
    if (!found.isFile()) return { kind: 'unusable', why: 'it is not a regular file' };
    if (found.size > fileBytesMax)
      return { kind: 'unusable', why: `it is larger than ${fileBytesMax} bytes` };
    const data = await readDataFile(path, { bytesMax: fileBytesMax, signal });
    return { kind: 'file', data, isExecutable: (found.mode & 0o111) !== 0 };
  } catch (error) {
    const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT';
    return isMissing ? { kind: 'missing' } : { kind: 'unusable', why: messageOf(error) };
  }
}

/** Undefined if there are too many files, or they are too large. */
async function filesIn(
  folder: string,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, LocalFile> | undefined> {
  const names: string[] = [];
  const visit = async (below: string, depth: number): Promise<boolean> => {
    if (depth > folderDepthMax) return false;
    for (const entry of await readdir(join(folder, below), { withFileTypes: true })) {
      const name = below === '' ? entry.name : `${below}/${entry.name}`;
      if (entry.isDirectory() ? !(await visit(name, depth + 1)) : names.push(name) > folderFilesMax)
        return false;
    }
    return true;
  };
  if (!(await visit('', 0))) return undefined;
  const files = new Map<string, LocalFile>();
  let bytes = 0;
  for (const name of names.sort()) {
    const file = await readLocalFile(join(folder, name), signal);
    if (file.kind !== 'file') return undefined;
    bytes += file.data.length;
    if (bytes > folderBytesMax) return undefined;
    files.set(name, file);
  }
  return files;
}
