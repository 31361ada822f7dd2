import { open as openFile, mkdir, readdir, readFile, rename, rm } from 'node:fs/promises';
import { constants, createReadStream, existsSync, writeSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Disk, DiskFile } from '../ports.ts';
import { WritePace } from './write-pace.ts';

/** Implements `Disk` on a directory, which is created if it does not exist. Only one process may use it at a time. */
export function nodeDisk(directory: string): Disk {
  const at = (path: string): string => join(directory, path);
  const pace = { rule: new WritePace(), lastAtMs: 0 };
  return {
    async list(path) {
      try {
        return await readdir(at(path));
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
        throw error;
      }
    },
    read: (path) => readFile(at(path)),
    // Open the file only when the first chunk is read, so that an unread stream does not leak it.
    async *readChunks(path, chunkBytes) {
      yield* createReadStream(at(path), { highWaterMark: chunkBytes }) as AsyncIterable<Uint8Array>;
    },
    async open(path, { isSynced = false } = {}) {
      await ensureDirectory(dirname(at(path)));
      // The flag 'a' would create the file too, but ignore write offsets: create it first, then open it.
      await (await openFile(at(path), 'a', 0o600)).close();
      const flags = isSynced ? constants.O_RDWR | constants.O_DSYNC : constants.O_RDWR;
      const handle = await openFile(at(path), flags);
      return nodeFile(handle, at(path), isSynced ? pace : undefined);
    },
    rename: (from, to) => rename(at(from), at(to)),
    remove: (path) => rm(at(path), { force: true }),
    syncDirectory: (path) => named(at(path), syncDirectory(at(path))),
  };
}

type Handle = Awaited<ReturnType<typeof openFile>>;

interface Pace {
  readonly rule: WritePace;
  /** When the last write ended. */
  lastAtMs: number;
}

function nodeFile(handle: Handle, path: string, pace: Pace | undefined): DiskFile {
  return {
    write: (bytes, offset) =>
      named(
        path,
        pace === undefined
          ? writeAll(handle, bytes, offset)
          : writePaced(handle, bytes, offset, pace),
      ),
    truncate: (lengthBytes) => named(path, handle.truncate(lengthBytes)),
    sync: () => named(path, handle.datasync()),
    size: async () => (await named(path, handle.stat())).size,
    close: () => named(path, handle.close()),
  };
}

async function writeAll(handle: Handle, bytes: Uint8Array, offset: number): Promise<void> {
  let done = 0;
  while (done < bytes.length) {
    const { bytesWritten } = await handle.write(bytes, done, bytes.length - done, offset + done);
    done += bytesWritten;
  }
}

async function writePaced(
  handle: Handle,
  bytes: Uint8Array,
  offset: number,
  pace: Pace,
): Promise<void> {
  const startedAt = performance.now();
  // For a closed file the handle throws the usual error.
  const isInPlace = handle.fd >= 0 && pace.rule.isInPlace(bytes.length, startedAt - pace.lastAtMs);
  if (isInPlace) writeAllInPlace(handle.fd, bytes, offset);
  else await writeAll(handle, bytes, offset);
  pace.lastAtMs = performance.now();
  pace.rule.took(pace.lastAtMs - startedAt, isInPlace);
}

function writeAllInPlace(fd: number, bytes: Uint8Array, offset: number): void {
  let done = 0;
  while (done < bytes.length)
    done += writeSync(fd, bytes, done, bytes.length - done, offset + done);
}

/** Adds the path to errors of calls on an open file, which do not contain it. */
async function named<Result>(path: string, call: Promise<Result>): Promise<Result> {
  try {
    return await call;
  } catch (error) {
    const failed = error as NodeJS.ErrnoException;
    if (failed.path === undefined && failed.code !== undefined) {
      failed.path = path;
      failed.message += ` '${path}'`;
    }
    throw failed;
  }
}

/** Creates a directory durably: all parents up to the first existing one have to be synced. */
async function ensureDirectory(path: string): Promise<void> {
  // Not with `recursive`, which retries for ever where a folder cannot be made in an existing parent, as in /proc.
  if (existsSync(path)) return;
  await ensureDirectory(dirname(path));
  await mkdir(path, 0o700).catch((error: unknown) => {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
  });
  await syncDirectory(dirname(path));
}

async function syncDirectory(path: string): Promise<void> {
  const handle = await openFile(path, 'r');
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}
