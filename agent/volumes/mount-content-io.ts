/**
 * Copies a mount's content (files from a user's machine) into its volume. Newer content replaces older content only
 * while the volume holds exactly what was copied: once a container has changed anything, the volume is left alone.
 *
 * Other tasks may use the volume meanwhile, so no link in it is followed: each folder is opened by itself, and its
 * entries are reached through the descriptor.
 */
import { createHash } from 'node:crypto';
import { constants } from 'node:fs';
import { lstat, mkdir, open, opendir, rename, rm, rmdir, unlink } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import * as v from 'valibot';
import { ClusterError, messageOf } from '#lib';
import { MountContent } from '#proto';
import type { ContentEntry } from '#proto';
import { ConcurrencyLimiter } from '../concurrency-limiter.ts';

const { O_RDONLY, O_WRONLY, O_CREAT, O_TRUNC, O_DIRECTORY, O_NOFOLLOW, O_NONBLOCK } = constants;

const recordName = '.tessera-copied';
const draftName = `${recordName}.new`;
/** More than any content: a larger file was written by a container. */
const bytesMax = 1 << 20;

/** What has been copied. Containers can write this file too. */
const recordSchema = v.object({
  /** The digest of the content; empty while it is being copied. */
  content: v.string(),
  /** Whether the files belong to the user of a container that may write them. */
  isOwned: v.boolean(),
  /** Paths and digests; a folder has no digest. While content is being replaced, both versions are listed. */
  entries: v.array(v.tuple([v.string(), v.string()])),
});
type CopyRecord = v.InferOutput<typeof recordSchema>;

export interface ContentCopy {
  /** The volume's directory on the host. */
  readonly path: string;
  /** An encoded `MountContent`. */
  readonly content: Uint8Array;
  readonly isWriter: boolean;
  /** Called only if files are written. */
  readonly owner: () => Promise<Owner>;
}

interface Owner {
  readonly uid: number;
  readonly gid: number;
}

const digestOf = (data: Uint8Array): string => createHash('sha256').update(data).digest('hex');
const codeOf = (error: unknown): string => (error as NodeJS.ErrnoException).code ?? '';
const inside = (folder: FileHandle, name = ''): string => `/proc/self/fd/${folder.fd}/${name}`;
const openFolder = (path: string): Promise<FileHandle> =>
  open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW);

async function using<T>(
  opened: Promise<FileHandle>,
  work: (handle: FileHandle) => Promise<T>,
): Promise<T> {
  const handle = await opened;
  try {
    return await work(handle);
  } finally {
    await handle.close();
  }
}

/** Undefined for anything but a small regular file. */
async function smallFile(path: string): Promise<Buffer | undefined> {
  const found = await lstat(path).catch((error: unknown) => {
    if (codeOf(error) !== 'ENOENT') throw error;
  });
  if (found?.isFile() !== true || found.size > bytesMax) return undefined;
  return await using(open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK), (file) => file.readFile());
}

async function readRecord(root: FileHandle): Promise<CopyRecord> {
  const text = (await smallFile(inside(root, recordName)))?.toString();
  const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), recordSchema), text);
  return parsed.success ? parsed.output : { content: '', isOwned: false, entries: [] };
}

async function writeRecord(root: FileHandle, record: CopyRecord): Promise<void> {
  const draft = inside(root, draftName);
  await rm(draft, { force: true });
  await using(open(draft, 'wx', 0o644), async (file) => {
    await file.writeFile(JSON.stringify(record));
    await file.sync();
  });
  await rename(draft, inside(root, recordName));
  await root.sync();
}

type Visit = (name: string, path: string, isFolder: boolean) => Promise<boolean>;

/** Visits a folder's entries before the folder. Stops, and returns false, as soon as `visit` does. */
async function walk(folder: FileHandle, visit: Visit, prefix = ''): Promise<boolean> {
  for await (const entry of await opendir(inside(folder))) {
    const [name, path] = [prefix + entry.name, inside(folder, entry.name)];
    if (name === recordName || name === draftName) continue;
    const isFolder = entry.isDirectory();
    if (isFolder && !(await using(openFolder(path), (one) => walk(one, visit, `${name}/`))))
      return false;
    if (!(await visit(name, path, isFolder))) return false;
  }
  return true;
}

/** Whether no container has written, changed or deleted a file. */
async function isUnchanged(
  root: FileHandle,
  record: CopyRecord,
  next: ReadonlyMap<string, ContentEntry>,
): Promise<boolean> {
  const known = new Set(record.entries.map((entry) => entry.join('\0')));
  const listed = new Set(record.entries.map(([name]) => name));
  const isInterrupted = record.content === '';
  let left = known.size;
  const isKnown = await walk(root, async (name, path, isFolder) => {
    const data = isFolder ? Buffer.alloc(0) : await smallFile(path);
    if (data === undefined) return false;
    if (known.has(`${name}\0${isFolder ? '' : digestOf(data)}`)) {
      left--;
      return true;
    }
    // The runtime creates empty files and folders as mount points.
    if (!listed.has(name)) return data.length === 0;
    const start = next.get(name)?.data.subarray(0, data.length) ?? Buffer.alloc(0);
    return isInterrupted && data.equals(start);
  });
  return isKnown && (isInterrupted || left === 0);
}

/** Writes in place, since a running container may have the file mounted. */
async function write(
  folder: FileHandle,
  [name = '', ...rest]: readonly string[],
  entry: ContentEntry,
  { uid, gid }: Owner,
): Promise<void> {
  if (['', '.', '..'].includes(name)) throw new Error(`invalid path ${JSON.stringify(entry.path)}`);
  const path = inside(folder, name);
  const isFolder = rest.length > 0 || entry.isFolder;
  if (isFolder)
    await mkdir(path).catch((error: unknown) => {
      if (codeOf(error) !== 'EEXIST') throw error;
    });
  const flags = O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_NONBLOCK;
  await using(isFolder ? openFolder(path) : open(path, flags, 0o600), async (handle) => {
    if (rest.length > 0) await write(handle, rest, entry, { uid, gid });
    if (!isFolder) await handle.writeFile(entry.data);
    await handle.chown(uid, gid);
    await handle.chmod(isFolder ? 0o755 : entry.mode & 0o777);
    await handle.sync();
  });
}

/** The entries, and the folders above them. */
const listOf = (entries: readonly ContentEntry[]): CopyRecord['entries'] => [
  ...new Map(
    entries.flatMap(({ path, data, isFolder }): CopyRecord['entries'] => [
      ...[...path.matchAll(/\//g)].map(({ index }): [string, string] => [path.slice(0, index), '']),
      [path, isFolder ? '' : digestOf(data)],
    ]),
  ),
];

async function copyInto(root: FileHandle, copy: ContentCopy): Promise<boolean> {
  const content = digestOf(copy.content);
  const record = await readRecord(root);
  if (record.content === content && (record.isOwned || !copy.isWriter)) return true;
  const { entries } = MountContent.decode(copy.content);
  if (!(await isUnchanged(root, record, new Map(entries.map((one) => [one.path, one])))))
    return record.content === content;
  const owner = await copy.owner();
  const listed = listOf(entries);
  const both = new Map([...record.entries, ...listed].map((entry) => [entry.join('\0'), entry]));
  await writeRecord(root, { content: '', isOwned: false, entries: [...both.values()] });
  const [old, wanted] = [new Set(record.entries.map(([name]) => name)), new Map(listed)];
  await walk(root, async (name, path, isFolder) => {
    const isKept = wanted.has(name) && (wanted.get(name) === '') === isFolder;
    if (old.has(name) && !isKept)
      await (isFolder ? rmdir(path) : unlink(path)).catch((error: unknown) => {
        if (codeOf(error) !== 'ENOTEMPTY') throw error;
      });
    return true;
  });
  for (const entry of entries) await write(root, entry.path.split('/'), entry, owner);
  await root.chown(owner.uid, owner.gid);
  await writeRecord(root, { content, isOwned: copy.isWriter, entries: listed });
  return true;
}

/** Tasks that share a volume start at the same time. Content is small, so one queue serves all volumes. */
const copies = new ConcurrencyLimiter(1);

/** Idempotent, and completes an interrupted copy. False if the volume keeps data of its own instead. RUNTIME_ERROR. */
export async function copyContent(copy: ContentCopy, signal: AbortSignal): Promise<boolean> {
  try {
    return await copies.run('normal', signal, () =>
      using(openFolder(copy.path), (root) => copyInto(root, copy)),
    );
  } catch (error) {
    signal.throwIfAborted();
    if (error instanceof ClusterError) throw error;
    const message = `copying files into the volume failed: ${messageOf(error)}`;
    throw new ClusterError('RUNTIME_ERROR', message, { cause: error });
  }
}
