/** Writes the new directory of an import: completely or not at all, and readable only by its owner. */
import { lstatSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve, sep } from 'node:path';
import { assert, ClusterError, messageOf } from '#lib';
import { makeFoldersSync } from '#lib/folders-io';
import { syncFolderOf } from '#lib/output-file-io';

const cannotWrite = (folder: string, error: unknown): ClusterError =>
  new ClusterError(
    'FAILED_PRECONDITION',
    `cannot write ${folder}: choose another --output (${messageOf(error)})`,
    { cause: error },
  );

/** ALREADY_EXISTS if anything has this name, even a broken link. */
export function requireNew(folder: string): void {
  try {
    if (lstatSync(resolve(folder), { throwIfNoEntry: false }) === undefined) return;
  } catch (error) {
    throw cannotWrite(folder, error);
  }
  throw new ClusterError(
    'ALREADY_EXISTS',
    `${folder} already exists: remove it, or name a new directory with --output`,
  );
}

/** `entries`: contents by relative path; undefined for an empty directory. */
export function writeFolder(
  folder: string,
  entries: ReadonlyMap<string, string | Uint8Array | undefined>,
): void {
  requireNew(folder);
  const target = resolve(folder);
  let temporary: string | undefined;
  try {
    makeFoldersSync(dirname(target));
    temporary = mkdtempSync(`${target}.part-`);
    for (const [name, content] of entries) {
      const path = join(temporary, name);
      assert(path.startsWith(temporary + sep), 'files stay inside the directory');
      makeFoldersSync(content === undefined ? path : dirname(path), 0o700);
      if (content !== undefined)
        writeFileSync(path, content, { flag: 'wx', mode: 0o600, flush: true });
    }
    renameSync(temporary, target);
    syncFolderOf(target);
  } catch (error) {
    if (temporary !== undefined) rmSync(temporary, { recursive: true, force: true });
    throw cannotWrite(folder, error);
  }
}
