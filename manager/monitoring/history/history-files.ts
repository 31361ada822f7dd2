/** The files of the history: encrypted like the log, each replaced as a whole, and never at the cost of the log's space. */
import { ClusterError, humanBytes } from '#lib';
import type { Disk, LogCipher } from 'raft-ts';

/** The format is the end of a file's name. Files of other formats are neither read nor changed. */
const suffix = '.1';
const temporaryName = 'new';
const keyIdBytes = 8;
const headerBytes = keyIdBytes + 16;
const tagBytes = 16;
/** The history shrinks to leave this much for the log, or a fifth of a small disk. */
const reservedBytes = 512 << 20;
/** Below this, nothing is written. */
const freeBytesMin = 16 << 20;

export interface HistoryFilesOptions {
  readonly disk: Disk;
  /** Without it, the files are plain. */
  readonly cipher?: LogCipher | undefined;
  /** A size of 0 means unknown. */
  readonly diskUsage?:
    | (() => Promise<{ readonly freeBytes: number; readonly totalBytes: number }>)
    | undefined;
}

const purposeOf = (name: string): Uint8Array => new TextEncoder().encode(`history ${name}`);

export class HistoryFiles {
  readonly #options: HistoryFilesOptions;
  #changing: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  constructor(options: HistoryFilesOptions) {
    this.#options = options;
  }

  async list(): Promise<readonly string[]> {
    const names = await this.#options.disk.list('');
    return names.filter((name) => name.endsWith(suffix)).map((one) => one.slice(0, -suffix.length));
  }

  /** undefined if the file is missing or damaged. */
  async read(name: string): Promise<Uint8Array | undefined> {
    const stored = await this.#stored(name);
    return stored && this.#decrypt(name, stored);
  }

  /** Atomic. LIMIT_EXCEEDED if the disk is nearly full. */
  write(name: string, bytes: Uint8Array): Promise<void> {
    return this.#inTurn(async () => {
      const { freeBytes } = await this.#space();
      if (freeBytes < freeBytesMin)
        throw new ClusterError('LIMIT_EXCEEDED', `only ${humanBytes(freeBytes)} are free`);
      await this.#replace(name, bytes);
    });
  }

  remove(name: string): Promise<void> {
    return this.#inTurn(() => this.#options.disk.remove(name + suffix));
  }

  /** By how many bytes the history may grow; negative if it should shrink. */
  async room(): Promise<number> {
    const { freeBytes, totalBytes } = await this.#space();
    return freeBytes - Math.min(reservedBytes, totalBytes / 5);
  }

  /** Re-encrypts all files with the cipher's current key. */
  async rekey(): Promise<void> {
    const { cipher, disk } = this.#options;
    if (cipher === undefined) return;
    // In turn, so that a file that is being written with the old key is listed.
    const names = await this.#inTurn(() => this.list());
    for (const name of names)
      await this.#inTurn(async () => {
        const stored = await this.#stored(name);
        if (stored === undefined || stored.subarray(0, keyIdBytes).toHex() === cipher.keyId) return;
        const plain = this.#decrypt(name, stored);
        if (plain !== undefined) await this.#replace(name, plain);
      });
    if (names.length > 0) await disk.syncDirectory('');
  }

  /** When it resolves, no file changes any more, so the directory can be removed. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#changing;
  }

  #inTurn<T>(change: () => Promise<T>): Promise<T> {
    if (this.#isClosed)
      return Promise.reject(new ClusterError('UNAVAILABLE', 'this manager is stopping'));
    const result = this.#changing.then(change);
    this.#changing = result.catch(() => undefined);
    return result;
  }

  async #space(): Promise<{ readonly freeBytes: number; readonly totalBytes: number }> {
    const usage = await this.#options.diskUsage?.().catch(() => undefined);
    return usage?.totalBytes ? usage : { freeBytes: Infinity, totalBytes: Infinity };
  }

  async #stored(name: string): Promise<Uint8Array | undefined> {
    try {
      return await this.#options.disk.read(name + suffix);
    } catch (error) {
      if (!(await this.list()).includes(name)) return undefined;
      throw error;
    }
  }

  async #replace(name: string, plain: Uint8Array): Promise<void> {
    const { disk } = this.#options;
    const file = await disk.open(temporaryName);
    try {
      await file.truncate(0);
      await file.write(this.#encrypt(name, plain), 0);
      await file.sync();
    } finally {
      await file.close();
    }
    await disk.rename(temporaryName, name + suffix);
    await disk.syncDirectory('');
  }

  #encrypt(name: string, plain: Uint8Array): Uint8Array {
    const sealer = this.#options.cipher?.sealer();
    if (sealer === undefined) return plain;
    const stored = new Uint8Array(headerBytes + plain.length + tagBytes);
    stored.set(Uint8Array.fromHex(sealer.keyId));
    stored.set(sealer.salt, keyIdBytes);
    sealer.seal(0, purposeOf(name), plain, stored.subarray(headerBytes));
    return stored;
  }

  #decrypt(name: string, stored: Uint8Array): Uint8Array | undefined {
    const { cipher } = this.#options;
    if (cipher === undefined) return stored;
    if (stored.length < headerBytes + tagBytes) return undefined;
    const keyId = stored.subarray(0, keyIdBytes).toHex();
    const opener = cipher.opener(keyId, stored.subarray(keyIdBytes, headerBytes));
    return opener?.open(0, purposeOf(name), stored.subarray(headerBytes));
  }
}
