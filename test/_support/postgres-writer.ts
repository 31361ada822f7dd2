/** A client of PostgreSQL in a lab that keeps inserting rows, and remembers which of them were acknowledged. */
import { join } from 'node:path';
import { attempt } from './command.ts';
import type { Lab } from './lab.ts';
import { poll } from './poll.ts';
import { programs } from './postgres-image.ts';

/** The address at which host1 has the published ports. */
export async function publishedAddress(lab: Lab): Promise<string> {
  const text = await lab.exec('host1', ['ip', '-4', '-br', 'addr', 'show', 'eth0']);
  return /(\d+\.\d+\.\d+\.\d+)/.exec(text)?.[1] ?? '';
}

/** Runs one statement in a new session; undefined if it was not acknowledged. */
async function sql(address: string, statement: string): Promise<string | undefined> {
  const options = ['-h', address, '-U', 'postgres', '-d', 'postgres', '-qAtc', statement];
  const env = { PGCONNECT_TIMEOUT: '2' };
  const result = await attempt([join(programs, 'psql'), ...options], { env, deadlineMs: 10_000 });
  return result.code === 0 ? result.stdout.trim() : undefined;
}

/** Waits until the database answers, and creates the table for a `Writer`. */
export async function createTable(address: string): Promise<void> {
  await poll('the database answers', () => sql(address, 'create table if not exists rows (n int)'));
}

/** The numbers that are not in the table. */
export async function missingRows(
  address: string,
  numbers: readonly number[],
): Promise<readonly number[]> {
  const expected = [...numbers];
  const text = await poll('the rows are read', () => sql(address, 'select n from rows'));
  const present = new Set(text.split('\n').map(Number));
  return expected.filter((number) => !present.has(number));
}

/** Inserts numbers sequentially until `stop`. */
export class Writer {
  readonly acknowledged: number[] = [];
  /** By number, as `performance.now()`. */
  readonly acknowledgedAtMs = new Map<number, number>();
  longestGapMs = 0;
  #isStopped = false;
  readonly #done: Promise<void>;

  constructor(address: string, first: number) {
    this.#done = this.#write(address, first);
  }

  /** Waits until this many more rows have been acknowledged. */
  async awaitMore(count: number, deadlineMs = 60_000): Promise<void> {
    const total = this.acknowledged.length + count;
    await poll('rows are written', () => this.acknowledged.length >= total, { deadlineMs });
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#done;
  }

  async #write(address: string, first: number): Promise<void> {
    let lastMs = performance.now();
    for (let number = first; !this.#isStopped; number++) {
      if ((await sql(address, `insert into rows values (${number})`)) === undefined) continue;
      this.acknowledged.push(number);
      this.acknowledgedAtMs.set(number, performance.now());
      this.longestGapMs = Math.max(this.longestGapMs, performance.now() - lastMs);
      lastMs = performance.now();
    }
  }
}
