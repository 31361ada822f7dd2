/** PostgreSQL with a cluster volume: its data follows it to other hosts, and is restored from a backup. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import anyTest from 'ava';
import type { TestFn } from 'ava';
import { attempt } from '#test/_support/command';
import { Lab, labsRoot, registerLabCleanup } from '#test/_support/lab';
import { LabFaults } from '#test/_support/lab-faults';
import { poll } from '#test/_support/poll';
import { dataFolder, postgresArchive, programs } from '#test/_support/postgres-image';

const test = anyTest as TestFn<Record<string, never>>;
let lab: Lab;
let address = '';

test.before('a lab of three hosts with the PostgreSQL image', async () => {
  lab = await Lab.up('e2e-volumes', 3, 1);
  const archive = join(labsRoot, lab.name, 'postgres.tar');
  writeFileSync(archive, await postgresArchive('postgres:local'));
  await lab.tsctl(['image', 'load', archive]);
  const text = await lab.exec('host1', ['ip', '-4', '-br', 'addr', 'show', 'eth0']);
  address = /(\d+\.\d+\.\d+\.\d+)/.exec(text)?.[1] ?? '';
});

registerLabCleanup(test, () => lab);

/** Runs one statement in a new session; undefined if it was not acknowledged. */
async function sql(statement: string): Promise<string | undefined> {
  const options = ['-h', address, '-U', 'postgres', '-d', 'postgres', '-qAtc', statement];
  const env = { ...process.env, PGCONNECT_TIMEOUT: '2' };
  const result = await attempt([join(programs, 'psql'), ...options], { env, deadlineMs: 10_000 });
  return result.code === 0 ? result.stdout.trim() : undefined;
}

const hostOf = async (): Promise<string> => {
  const [task] = await lab.awaitRunning('db', 1);
  return task?.host ?? '';
};

/** Inserts numbers sequentially until `stop`. */
class Writer {
  readonly acknowledged: number[] = [];
  longestGapMs = 0;
  #isStopped = false;
  readonly #done: Promise<void>;

  constructor(first: number) {
    this.#done = this.#write(first);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#done;
  }

  async #write(first: number): Promise<void> {
    let lastMs = performance.now();
    for (let number = first; !this.#isStopped; number++) {
      if ((await sql(`insert into rows values (${number})`)) === undefined) continue;
      this.acknowledged.push(number);
      this.longestGapMs = Math.max(this.longestGapMs, performance.now() - lastMs);
      lastMs = performance.now();
    }
  }
}

async function missing(numbers: readonly number[]): Promise<readonly number[]> {
  const text = await poll('the rows are read', () => sql('select n from rows'));
  const present = new Set(text.split('\n').map(Number));
  return numbers.filter((number) => !present.has(number));
}

test.serial('node drain moves the database with every acknowledged row', async (t) => {
  await lab.tsctl(['volume', 'create', 'db']);
  await lab.tsctl([
    ...['service', 'create', '--name', 'db', '--publish', '5432:5432'],
    ...['--constraint', 'node.hostname!=host1', '--mount', `source=db,target=${dataFolder}`],
    'postgres:local',
  ]);
  await poll('the database answers', () => sql('create table if not exists rows (n int)'), {
    deadlineMs: 60_000,
  });
  const before = await hostOf();
  const writer = new Writer(1);
  t.teardown(() => writer.stop());
  await poll('rows are written', () => Promise.resolve(writer.acknowledged.length > 20));
  await lab.tsctl(['node', 'drain', before], { deadlineMs: 120_000 });
  await poll('the database has moved', async () => (await hostOf()) !== before);
  const { length } = writer.acknowledged;
  await poll('rows are written again', () =>
    Promise.resolve(writer.acknowledged.length > length + 5),
  );
  await writer.stop();
  t.deepEqual(await missing(writer.acknowledged), []);
  t.log(`${writer.acknowledged.length} rows, longest gap ${Math.round(writer.longestGapMs)} ms`);
  await lab.tsctl(['node', 'uncordon', before]);
});

test.serial(
  'after the loss of its host the database waits, and is restored from a backup',
  async (t) => {
    const archive = join(labsRoot, lab.name, 'db.tar.gz');
    const writer = new Writer(100_000);
    t.teardown(() => writer.stop());
    await poll('rows are written', () => Promise.resolve(writer.acknowledged.length > 5));
    const saved = [...writer.acknowledged];
    await lab.tsctl(['volume', 'backup', 'db', archive], { deadlineMs: 60_000 });
    await writer.stop();
    const host = await hostOf();
    new LabFaults(lab).cutPower(host);
    const reason = await poll('the reason is shown', async () => {
      const { stdout } = await lab.tryTsctl(['why', 'db']);
      return stdout.includes('volume restore') && stdout;
    });
    t.regex(reason, new RegExp(`volume db .*${host}`));
    t.log(reason);
    await lab.tsctl(['volume', 'restore', 'db', archive], { deadlineMs: 60_000 });
    t.deepEqual(await missing(saved), []);
  },
);
