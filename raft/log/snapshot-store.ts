import type { Disk } from '../ports.ts';
import type { ImageHeader } from './snapshot-image.ts';
import type { LogCipher } from './cipher.ts';
import type { SnapshotMeta } from '../types.ts';
import { dataLossError } from '../errors.ts';
import { PartReader } from './part-reader.ts';
import { readHeader, readParts, writeImage } from './snapshot-image.ts';
import { Unsealer } from './cipher.ts';

const DIRECTORY = 'snap';
const NAME = /^(\d{16})-(\d{16})\.snap$/;
const READ_BYTES = 256 << 10;

function nameOf(meta: SnapshotMeta): string {
  return `${String(meta.index).padStart(16, '0')}-${String(meta.term).padStart(16, '0')}.snap`;
}

/**
 * Stores snapshot files. They are written to a temporary file, synced and renamed, so a file with its final name is complete. At
 * most one part (1 MiB) and the read-ahead are in memory.
 */
export class SnapshotStore {
  readonly #disk: Disk;
  readonly #cipher: LogCipher | undefined;
  #tempCount = 0;
  /** All files: final name -> id of the encryption key. */
  readonly #keyIds = new Map<string, string>();

  constructor(disk: Disk, cipher: LogCipher | undefined) {
    this.#disk = disk;
    this.#cipher = cipher;
  }

  /** The metadata of the latest snapshot, or null. Removes files of interrupted writes. */
  async open(): Promise<SnapshotMeta | null> {
    const names = await this.#disk.list(DIRECTORY);
    for (const name of names.filter((one) => one.endsWith('.tmp'))) {
      await this.#disk.remove(`${DIRECTORY}/${name}`);
    }
    const stored = names.filter((name) => NAME.test(name)).sort();
    const newest = stored.at(-1);
    if (newest === undefined) return null;
    // Older snapshots remain if a crash prevented their removal; the next compaction removes them.
    for (const name of stored) this.#keyIds.set(name, 'unknown');
    const parts = this.#reader(newest);
    try {
      const { meta, keyId } = await this.#header(newest, parts);
      if (nameOf(meta) !== newest) throw dataLossError(`snapshot ${newest} has the wrong header`);
      this.#keyIds.set(newest, keyId);
      // A process killed after the rename may have left the name in memory only, and the log is about to rely on it.
      await this.#disk.syncDirectory(DIRECTORY);
      return meta;
    } finally {
      await parts.close();
    }
  }

  /** Whether any file uses an older key. */
  get isStale(): boolean {
    const keyId = this.#cipher?.keyId ?? '';
    return [...this.#keyIds.values()].some((one) => one !== keyId);
  }

  /** Writes a durable snapshot and returns its size. If `chunks` fails, no file is left. */
  async save(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<number> {
    const tempPath = `${DIRECTORY}/${nameOf(meta)}.${++this.#tempCount}.tmp`;
    const sealer = this.#cipher?.sealer();
    const file = await this.#disk.open(tempPath);
    let bytes: number;
    try {
      await file.truncate(0);
      bytes = await writeImage(file, meta, chunks, sealer);
      await file.sync();
    } catch (error) {
      // Report the first error; a failed cleanup adds no information.
      await file.close().catch(() => undefined);
      await this.#disk.remove(tempPath).catch(() => undefined);
      throw error;
    }
    await file.close();
    await this.#disk.rename(tempPath, `${DIRECTORY}/${nameOf(meta)}`);
    await this.#disk.syncDirectory(DIRECTORY);
    this.#keyIds.set(nameOf(meta), sealer?.keyId ?? '');
    return bytes;
  }

  /** Streams and verifies the snapshot; throws `DATA_LOSS` if it is damaged. */
  async *read(meta: SnapshotMeta): AsyncGenerator<Uint8Array> {
    const name = nameOf(meta);
    const parts = this.#reader(name);
    try {
      const header = await this.#header(name, parts);
      yield* readParts(parts, header, `${DIRECTORY}/${name}`);
    } finally {
      await parts.close();
    }
  }

  /** Removes all snapshots older than `meta`. */
  async removeBefore(meta: SnapshotMeta): Promise<void> {
    const names = await this.#disk.list(DIRECTORY);
    const old = names.filter((name) => NAME.test(name) && name < nameOf(meta));
    for (const name of old) {
      await this.#disk.remove(`${DIRECTORY}/${name}`);
      this.#keyIds.delete(name);
    }
    if (old.length > 0) await this.#disk.syncDirectory(DIRECTORY);
  }

  #reader(name: string): PartReader {
    return new PartReader(this.#disk.readChunks(`${DIRECTORY}/${name}`, READ_BYTES));
  }

  #header(name: string, parts: PartReader): Promise<ImageHeader> {
    return readHeader(parts, `${DIRECTORY}/${name}`, new Unsealer(this.#cipher));
  }
}
