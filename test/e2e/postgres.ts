/** PostgreSQL under continuous writes through a stack's daily work and its disasters: every acknowledged row stays. */
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import type { CommandResult } from '#test/_support/command';
import { Lab, registerLabCleanup } from '#test/_support/lab';
import type { RuntimeTask } from '#test/_support/lab';
import { LabFaults } from '#test/_support/lab-faults';
import { poll } from '#test/_support/poll';
import { dataFolder, postgresArchive } from '#test/_support/postgres-image';
import { Writer, createTable, missingRows, publishedAddress } from '#test/_support/postgres-writer';

/** Long enough for a busy machine. */
const deadlineMs = 180_000;

/** The migration runs once the new database task is healthy, so a failed deployment has replaced the database twice. */
const composeFile = `
services:
  db:
    image: postgres:local
    environment: { VERSION: "\${VERSION}" }
    volumes: ["./data:${dataFolder}"]
    ports: ["5432:5432"]
    healthcheck: { test: [CMD, pg_isready, -h, 127.0.0.1], interval: 1s, timeout: 20s, retries: 60 }
    deploy:
      update_config: { order: start-first, monitor: 1s }
      placement: { constraints: [node.hostname!=host1] }
  migrate:
    image: busybox:latest
    command: \${MIGRATION:-true}
    restart: "no"
    depends_on: { db: { condition: service_healthy } }
`;

let lab: Lab;
let folder: string;
let address: string;
let writer: Writer | undefined;

/** `checkout`: the folder of the project's copy that is deployed. */
async function deploy(
  checkout: string,
  env: Readonly<Record<string, string>>,
): Promise<CommandResult> {
  const cwd = join(folder, checkout, 'shop');
  await mkdir(cwd, { recursive: true });
  await writeFile(join(cwd, 'compose.yaml'), composeFile);
  return lab.tryTsctl(['stack', 'deploy', 'shop'], { cwd, env, deadlineMs });
}

/** The only container of the database on these hosts. */
async function database(hosts = lab.hosts): Promise<RuntimeTask> {
  const [task] = await lab.awaitRunning('shop_db', 1, { hosts, deadlineMs });
  return task as RuntimeTask;
}

/** The database takes writes again, and has all that it ever acknowledged. */
async function expectAllRows(t: ExecutionContext): Promise<void> {
  if (writer === undefined) throw new Error('nothing writes');
  await writer.awaitMore(10, deadlineMs);
  t.deepEqual(await missingRows(address, writer.acknowledged), []);
  t.log(`${writer.acknowledged.length} rows`);
}

test.before('a lab of three hosts with a database that is written to', async (t) => {
  folder = await mkdtemp(join(tmpdir(), 'tessera-postgres-'));
  const archive = join(folder, 'postgres.tar');
  await writeFile(archive, await postgresArchive('postgres:local'));
  lab = await Lab.up('postgres', 3, 1);
  await lab.setHeartbeat('long');
  await lab.tsctl(['image', 'load', archive], { deadlineMs });
  address = await publishedAddress(lab);
  const { code, stdout, stderr } = await deploy('laptop', { VERSION: '1' });
  t.is(code, 0, stdout + stderr);
  await createTable(address);
  writer = new Writer(address, 1);
  await writer.awaitMore(10);
});

registerLabCleanup(
  test,
  () => lab,
  async () => {
    await writer?.stop();
    await rm(folder, { recursive: true, force: true });
  },
);

test.serial('an update with start-first stops the old database first', async (t) => {
  const before = await database();
  const { code, stdout, stderr } = await deploy('laptop', { VERSION: '2' });
  t.is(code, 0, stdout + stderr);
  t.regex(stderr, /start-first/);
  t.not((await database()).id, before.id);
  await expectAllRows(t);
});

test.serial('a deployment from another folder keeps ./data', async (t) => {
  const before = await database();
  const { code, stdout, stderr } = await deploy('ci', { VERSION: '3' });
  t.is(code, 0, stdout + stderr);
  t.not((await database()).id, before.id);
  await expectAllRows(t);
});

test.serial('a failed deployment is rolled back with the data', async (t) => {
  const { code, stdout, stderr } = await deploy('ci', { VERSION: '4', MIGRATION: 'false' });
  t.is(code, 1, stdout + stderr);
  t.regex(await lab.tsctl(['exec', 'shop_db', '--', 'env']), /^VERSION=3$/m);
  await expectAllRows(t);
});

test.serial(
  'a host loses power as soon as its drain is done, then the cluster is restored from before the drain',
  async (t) => {
    const faults = new LabFaults(lab);
    const backup = join(folder, 'cluster.tsbackup');
    await lab.exec('host1', ['tsctl', 'cluster', 'backup', backup]);
    const { host: source } = await database();
    const target = source === 'host2' ? 'host3' : 'host2';
    await lab.tsctl(['node', 'drain', '--wait', source], { deadlineMs });
    faults.cutPower(source);
    await database([target]);
    await expectAllRows(t);

    // The backup places the volume on the source, which comes back with its copy from before the move.
    await lab.fault('kill', 'host1');
    await rm(join(lab.stateOf('host1'), 'tessera'), { recursive: true, force: true });
    await lab.start('host1');
    await faults.boot(source);
    await poll('the daemon responds', () => lab.exec('host1', ['tsctl', 'info']));
    await lab.exec('host1', ['tsctl', 'init', '--restore', backup]);
    await poll(
      'the restored cluster runs a task of the database',
      async () => {
        const text = await lab.exec('host1', ['tsctl', 'service', 'ps', 'shop_db']);
        return new RegExp(`${target} +Running +Running`).test(text);
      },
      { deadlineMs, everyMs: 1_000 },
    );
    await database();
    await expectAllRows(t);
  },
);
