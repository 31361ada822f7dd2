import type { Etcd } from './etcd-port.ts';
import type { Keys } from './keys.ts';
import { decodeHead } from './values.ts';

/**
 * Reads the log's last version, linearizably. Callers that arrive during a read share the
 * next one, which starts after their request.
 */
export class ReadIndex {
  readonly #read: () => Promise<number>;
  #current: Promise<unknown> = Promise.resolve();
  #next: Promise<number> | undefined;

  constructor(read: () => Promise<number>) {
    this.#read = read;
  }

  now(): Promise<number> {
    this.#next ??= this.#after(this.#current);
    return this.#next;
  }

  async #after(before: Promise<unknown>): Promise<number> {
    await before.catch(() => undefined);
    const reading = this.#read();
    this.#current = reading;
    this.#next = undefined;
    return reading;
  }
}

/** 0 if there is no cluster. */
export async function headVersion(etcd: Etcd, keys: Keys): Promise<number> {
  const [head] = (await etcd.range(keys.head)).items;
  return head === undefined ? 0 : decodeHead(head.value).version;
}
