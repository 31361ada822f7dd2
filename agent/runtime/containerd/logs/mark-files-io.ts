/** The index files of logs. They are written in the background: on a busy disk even a small write can block for seconds. */
import { readFileSync, statSync } from 'node:fs';
import { appendFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

/** The content of a file that is being written: its first `keptBytes`, then `rest`. */
interface Unwritten {
  keptBytes: number;
  rest: Buffer;
  /** The file is to be replaced, not appended to. */
  isNew: boolean;
  done: Promise<void>;
  /** Called when the file has been replaced, or that has failed. */
  readonly waiting: (() => void)[];
}

export class MarkFiles {
  readonly #folder: string;
  readonly #onFailed: (name: string, error: unknown) => void;
  readonly #unwritten = new Map<string, Unwritten>();

  /** `onFailed`: the unwritten part is lost, and the end of the file may be incomplete. */
  constructor(folder: string, onFailed: (name: string, error: unknown) => void) {
    this.#folder = folder;
    this.#onFailed = onFailed;
  }

  /** Includes what has not been written yet. Empty if there is no such file. */
  read(name: string): Uint8Array {
    const unwritten = this.#unwritten.get(name);
    if (unwritten?.isNew === true) return unwritten.rest;
    let stored = Buffer.alloc(0);
    try {
      stored = readFileSync(join(this.#folder, name));
    } catch {
      // No marks yet.
    }
    if (unwritten === undefined) return stored;
    return Buffer.concat([stored.subarray(0, unwritten.keptBytes), unwritten.rest]);
  }

  append(name: string, bytes: Uint8Array): void {
    const unwritten = this.#begin(name);
    unwritten.rest = Buffer.concat([unwritten.rest, bytes]);
  }

  replace(name: string, bytes: Uint8Array): void {
    Object.assign(this.#begin(name), { rest: Buffer.from(bytes), isNew: true });
  }

  /** Resolves when the last `replace` is on the disk. Later appends do not delay it. */
  async replaced(name: string): Promise<void> {
    const unwritten = this.#unwritten.get(name);
    if (unwritten?.isNew === true)
      await new Promise<void>((resolve) => unwritten.waiting.push(resolve));
  }

  async remove(name: string): Promise<void> {
    await this.#unwritten.get(name)?.done;
    await rm(join(this.#folder, name), { force: true });
  }

  async flush(): Promise<void> {
    await Promise.all([...this.#unwritten.values()].map(({ done }) => done));
  }

  #begin(name: string): Unwritten {
    const known = this.#unwritten.get(name);
    if (known !== undefined) return known;
    const keptBytes = statSync(join(this.#folder, name), { throwIfNoEntry: false })?.size ?? 0;
    const done = Promise.resolve().then(() => this.#write(name, unwritten));
    const unwritten: Unwritten = {
      keptBytes,
      rest: Buffer.alloc(0),
      isNew: false,
      done,
      waiting: [],
    };
    this.#unwritten.set(name, unwritten);
    return unwritten;
  }

  async #write(name: string, unwritten: Unwritten): Promise<void> {
    const path = join(this.#folder, name);
    try {
      while (unwritten.rest.length > 0) {
        const { rest, isNew } = unwritten;
        if (isNew) {
          await writeFile(`${path}.new`, rest, { mode: 0o600 });
          await rename(`${path}.new`, path);
        } else await appendFile(path, rest, { mode: 0o600 });
        // It was replaced in the meantime.
        if (unwritten.isNew && !(isNew && rest.equals(unwritten.rest.subarray(0, rest.length))))
          continue;
        unwritten.keptBytes = (isNew ? 0 : unwritten.keptBytes) + rest.length;
        unwritten.rest = unwritten.rest.subarray(rest.length);
        unwritten.isNew = false;
        for (const resolve of unwritten.waiting.splice(0)) resolve();
      }
    } catch (error) {
      this.#onFailed(name, error);
    }
    this.#unwritten.delete(name);
    for (const resolve of unwritten.waiting) resolve();
  }
}
