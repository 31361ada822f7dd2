/** PostgreSQL under writes, on a volume with a size: a migration is undone, a clone is made, and its host loses power. */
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
const standbyEveryMs = 3_000;
const slow = { deadlineMs: 180_000 };
let lab: Lab;
let address = '';

/** The database does not change with the migration, which is another service. */
const compose = (migration: string): string => `services:
  db:
    image: postgres:local
    ports: ['5432:5432']
    volumes: ['data:${dataFolder}']
    healthcheck: {test: [CMD, pg_isready, -h, 127.0.0.1], interval: 1s, retries: 60}
    deploy: {placement: {constraints: [node.hostname != host1]}}
    x-tessera: {on-volume-loss: standby}
  migrate:
    image: postgres:local
    command: [psql, -h, db, -c, '${migration}']
    depends_on: {db: {condition: service_healthy}}
    deploy: {mode: replicated-job}
volumes:
  data:
    x-tessera: {size: 512M, standby-every: ${standbyEveryMs}ms}
`;

function deploy(migration: string): Promise<string> {
  const file = join(labsRoot, lab.name, 'compose.yaml');
  writeFileSync(file, compose(migration));
  return lab.tsctl(['stack', 'deploy', '--quiet', '--compose-file', file, 'shop'], slow);
}

const query = (service: string, statement: string): Promise<string> =>
  poll(`${service} answers`, () =>
    lab.tsctl(['exec', service, 'psql', '-h', '127.0.0.1', '-qAtc', statement]),
  );

test.before('a lab of three hosts with the PostgreSQL image', async () => {
  lab = await Lab.up('e2e-sized', 3, 1);
  const archive = join(labsRoot, lab.name, 'postgres.tar');
  writeFileSync(archive, await postgresArchive('postgres:local'));
  await lab.tsctl(['image', 'load', archive]);
  address = await publishedAddress(lab);
});

registerLabCleanup(test, () => lab);

test.serial('stack rollback --with-data undoes a migration that has dropped a table', async (t) => {
  await deploy('create table orders as select 42 as total');
  await createTable(address);
  const writer = new Writer(address, 1);
  t.teardown(() => writer.stop());
  await writer.awaitMore(20);
  const before = [...writer.acknowledged];
  await deploy('drop table orders');
  await writer.awaitMore(5);
  const after = writer.acknowledged.at(-1) ?? 0;
  const hasTable = "select count(*) from pg_tables where tablename = 'orders'";
  t.is(await query('shop_db', hasTable), '0\n');
  await lab.tsctl(['stack', 'rollback', '--with-data', 'shop'], slow);
  t.is(await query('shop_db', 'select total from orders'), '42\n');
  await writer.stop();
  t.deepEqual(await missingRows(address, [...before, after]), [after]);
  // What the rollback has replaced is not lost.
  const listed = await lab.tsctl(['volume', 'snapshot', 'ls', '--quiet', 'shop_data']);
  const replaced = /^.*before-restore.*$/m.exec(listed)?.[0] ?? '';
  await lab.tsctl(['volume', 'snapshot', 'restore', replaced], slow);
  t.deepEqual(await missingRows(address, [...before, after]), []);
});

test.serial('a clone has every row up to its moment, and its writes stay its own', async (t) => {
  const writer = new Writer(address, 100_000);
  t.teardown(() => writer.stop());
  await writer.awaitMore(20);
  const before = [...writer.acknowledged];
  await lab.tsctl(['volume', 'clone', 'shop_data', 'copy'], slow);
  await writer.awaitMore(5);
  await writer.stop();
  const mount = `source=copy,target=${dataFolder}`;
  await lab.tsctl(
    ['service', 'create', '--name', 'copy', '--mount', mount, 'postgres:local'],
    slow,
  );
  const rows = (await query('copy', 'select n from rows')).split('\n').map(Number);
  t.deepEqual(
    before.filter((number) => !rows.includes(number)),
    [],
  );
  t.false(rows.includes(writer.acknowledged.at(-1) ?? 0));
  await query('copy', 'delete from rows');
  await lab.tsctl(['service', 'rm', 'copy']);
  await poll('the clone is removed', () => lab.tsctl(['volume', 'rm', 'copy']));
  t.deepEqual(await missingRows(address, writer.acknowledged), []);
});

test.serial(
  'after a power cut the standby copy has every row older than its interval and 2 s',
  async (t) => {
    const [{ host } = { host: '' }] = await lab.awaitRunning('shop_db', 1);
    const writer = new Writer(address, 200_000);
    t.teardown(() => writer.stop());
    const startedAtMs = performance.now();
    await poll(
      'several updates have passed',
      () => performance.now() > startedAtMs + 4 * standbyEveryMs,
    );
    const faults = new LabFaults(lab);
    faults.cutPower(host);
    const cutAtMs = performance.now();
    await writer.stop();
    const ageOf = (number: number): number => cutAtMs - (writer.acknowledgedAtMs.get(number) ?? 0);
    const old = writer.acknowledged.filter((number) => ageOf(number) > standbyEveryMs + 2_000);
    t.true(old.length > 5);
    const events = ['events', '--since', '5m', '--until', '0s', '--filter', 'type=volume'];
    const lostSeconds = await poll(
      'the failover is an event',
      async () => /the writes of up to (\d+) seconds are lost/.exec(await lab.tsctl(events))?.[1],
      { ...slow, everyMs: 2_000 },
    );
    const missing = await missingRows(address, writer.acknowledged);
    t.deepEqual(
      missing.filter((number) => old.includes(number)),
      [],
    );
    const lostMs = Math.max(0, ...missing.map(ageOf));
    t.true(lostMs <= Number(lostSeconds) * 1_000);
    t.log(
      `${missing.length} of ${writer.acknowledged.length} rows lost: ${Math.round(lostMs)} ms; reported ${lostSeconds} s`,
    );
    await faults.boot(host);
    const kept = new RegExp(`${host}:\\S+/_data, kept until[^]*|Standby: +${host}, `, 'g');
    const described = await poll(
      'the host keeps its copy, and has the new standby copy',
      async () => {
        const text = await lab.tsctl(['volume', 'inspect', '--pretty', 'shop_data']);
        return text.match(kept)?.length === 2 && text;
      },
    );
    t.log(described);
    t.deepEqual(await lab.runningOf('shop_db', [host]), []);
  },
);
