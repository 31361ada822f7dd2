/** PostgreSQL with a cluster volume: its data follows it to other hosts, and is restored from a backup. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import anyTest from 'ava';
import type { TestFn } from 'ava';
import { Lab, labsRoot, registerLabCleanup } from '#test/_support/lab';
import { LabFaults } from '#test/_support/lab-faults';
import { poll } from '#test/_support/poll';
import { dataFolder, postgresArchive } from '#test/_support/postgres-image';
import { Writer, createTable, missingRows, publishedAddress } from '#test/_support/postgres-writer';

const test = anyTest as TestFn<Record<string, never>>;
let lab: Lab;
let address = '';

test.before('a lab of three hosts with the PostgreSQL image', async () => {
  lab = await Lab.up('e2e-volumes', 3, 1);
  const archive = join(labsRoot, lab.name, 'postgres.tar');
  writeFileSync(archive, await postgresArchive('postgres:local'));
  await lab.tsctl(['image', 'load', archive]);
  address = await publishedAddress(lab);
});

registerLabCleanup(test, () => lab);

const hostOf = async (): Promise<string> => {
  const [task] = await lab.awaitRunning('db', 1);
  return task?.host ?? '';
};

/** The group and mode of the data directory. */
const topOfVolume = async (): Promise<string> =>
  (await lab.tsctl(['exec', 'db', 'stat', '-c', '%g %a', dataFolder])).trim();

test.serial('node drain moves the database with every acknowledged row', async (t) => {
  await lab.tsctl(['volume', 'create', 'db']);
  await lab.tsctl([
    ...['service', 'create', '--name', 'db', '--publish', '5432:5432'],
    ...['--constraint', 'node.hostname!=host1', '--mount', `source=db,target=${dataFolder}`],
    ...['--fs-group', '2000', 'postgres:local'],
  ]);
  await createTable(address);
  const before = await hostOf();
  const writer = new Writer(address, 1);
  t.teardown(() => writer.stop());
  await writer.awaitMore(20);
  await lab.tsctl(['node', 'drain', before], { deadlineMs: 120_000 });
  await poll('the database has moved', async () => (await hostOf()) !== before);
  await writer.awaitMore(5);
  await writer.stop();
  t.deepEqual(await missingRows(address, writer.acknowledged), []);
  t.regex(await topOfVolume(), /^2000 2?700$/);
  t.log(`${writer.acknowledged.length} rows, longest gap ${Math.round(writer.longestGapMs)} ms`);
  await lab.tsctl(['node', 'uncordon', before]);
});

test.serial(
  'after the loss of its host the database waits, and is restored from a backup',
  async (t) => {
    const archive = join(labsRoot, lab.name, 'db.tar.gz');
    const writer = new Writer(address, 100_000);
    t.teardown(() => writer.stop());
    await writer.awaitMore(5);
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
    t.deepEqual(await missingRows(address, saved), []);
    t.regex(await topOfVolume(), /^2000 2?700$/);
  },
);
