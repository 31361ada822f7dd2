/**
 * A chart of a primary with a replica and an exporter, through a clean exit of the server, an upgrade and a drain. The programs
 * are Debian's Redis and its exporter. VALKEY_CHART=FOLDER uses the chart of github.com/valkey-io/valkey-helm instead of ours.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { debianImage } from '#test/_support/debian-image';
import { Lab, registerLabCleanup } from '#test/_support/lab';
import type { RuntimeTask } from '#test/_support/lab';
import { LabFaults } from '#test/_support/lab-faults';
import { poll } from '#test/_support/poll';
import { ociArchive } from '../../scripts/image-archive.ts';

const chart =
  process.env['VALKEY_CHART'] ?? join(import.meta.dirname, '../_support/kubernetes/valkey');
/** Long enough for a busy machine. */
const patient = { deadlineMs: 400_000, everyMs: 1_000 };
const service = 'db_db-valkey';
const [primary, replica] = [`${service}.1`, `${service}.2`];

const imageOf = (repository: string) => ({ registry: 'docker.io', repository, tag: 'debian' });
const values = {
  image: imageOf('test/valkey'),
  replica: { enabled: true, replicas: 1, persistence: { size: '1Gi' } },
  metrics: { enabled: true, exporter: { image: imageOf('test/exporter') } },
  startupProbe: { timeoutSeconds: 20 },
  livenessProbe: { timeoutSeconds: 20 },
  valkeyConfig: 'appendonly yes\nrepl-diskless-sync-delay 0',
};

/** By name. */
type Containers = Partial<Record<string, RuntimeTask>>;

let lab: Lab;
let folder: string;
let written = 0;

async function images(): Promise<Uint8Array> {
  const server = await debianImage('test/valkey:debian', {
    programs: ['/usr/bin/redis-server', '/usr/bin/redis-cli'],
    entries: ['server', 'cli'].map((name) => ({
      kind: 'symlink',
      path: `bin/valkey-${name}`,
      target: `redis-${name}`,
    })),
    config: {},
  });
  const exporter = await debianImage('test/exporter:debian', {
    programs: ['/usr/bin/prometheus-redis-exporter'],
    config: { Entrypoint: ['prometheus-redis-exporter'], Cmd: [] },
  });
  return await ociArchive([server, exporter]);
}

const shell = async (task: string, script: string): Promise<string> =>
  (await lab.tsctl(['exec', task, '--', 'sh', '-c', script])).trim();

/** The running containers of the primary, as containerd lists them. */
async function containersOfPrimary(): Promise<Containers> {
  const taskId = await shell(primary, 'echo $TESSERA_TASK_ID');
  const own = (await lab.runningOf(service)).filter(({ id }) => id.startsWith(taskId));
  return Object.fromEntries(own.map((one) => [one.id.slice(taskId.length + 1), one]));
}

/** The Service for writes leads only to the primary, both servers have all keys, and the exporter sees the replica. */
async function expectReplication(t: ExecutionContext): Promise<void> {
  const isLinked = async (): Promise<boolean> =>
    (await shell(replica, 'valkey-cli info replication')).includes('master_link_status:up');
  await poll('the replica follows the primary', isLinked, patient);
  await poll(
    'the primary is ready',
    async () => (await shell(replica, 'valkey-cli -h db-valkey ping')) === 'PONG',
    patient,
  );
  const keys = `seq ${written + 1} ${(written += 10)}`;
  const answers = await shell(
    replica,
    `for n in $(${keys}); do valkey-cli -h db-valkey set k$n $n; done`,
  );
  t.is(answers, Array(10).fill('OK').join('\n'));
  for (const task of [primary, replica])
    await poll(
      `${task} has ${written} keys`,
      async () => (await shell(task, 'valkey-cli dbsize')) === `${written}`,
      patient,
    );
  const metrics = await shell(primary, 'wget -qO- 127.0.0.1:9121/metrics');
  t.regex(metrics, /^redis_up 1$/m);
  t.regex(metrics, /^redis_connected_slaves [1-9]$/m);
}

async function expectRestart(t: ExecutionContext, before: Containers): Promise<void> {
  const after = await poll(
    'the server runs again',
    async () => {
      const now = await containersOfPrimary();
      const pid = now['db-valkey']?.pid;
      return pid !== undefined && pid !== before['db-valkey']?.pid ? now : undefined;
    },
    patient,
  );
  t.truthy(after['metrics']);
  t.deepEqual(after['metrics'], before['metrics']);
  await expectReplication(t);
}

test.before('a lab of two hosts with the images', async () => {
  folder = await mkdtemp(join(tmpdir(), 'tessera-valkey-'));
  await writeFile(join(folder, 'values.yaml'), JSON.stringify(values));
  lab = await Lab.up('valkey', 2, 1);
  await lab.setHeartbeat('long');
  await lab.tsctl(['image', 'load', '-'], { input: await images(), ...patient });
});

registerLabCleanup(
  test,
  () => lab,
  () => rm(folder, { recursive: true, force: true }),
);

test.serial('the chart is installed', async (t) => {
  await lab.tsctl(['chart', 'install', 'db', chart, '-f', join(folder, 'values.yaml')], patient);
  await expectReplication(t);
});

test.serial('a server that exits with 0 starts again beside its exporter', async (t) => {
  const before = await containersOfPrimary();
  await shell(replica, 'valkey-cli -h db-valkey shutdown');
  await expectRestart(t, before);
  t.regex(
    await lab.tsctl(['service', 'ps', '--no-trunc', service]),
    /\(restart 1\) +"restarted once: container db-valkey: exited with code 0"/,
  );
  t.regex(await lab.tsctl(['events', '--since', '1h', '--until', '0s']), /task restart /);
  const logs = await lab.tsctl(['service', 'logs', primary]);
  t.is(logs.match(/Ready to accept connections/g)?.length, 2);
});

test.serial('it also does if it exits while tesserad is being restarted', async (t) => {
  const before = await containersOfPrimary();
  const { host = '', pid = 0 } = before['db-valkey'] ?? {};
  const faults = new LabFaults(lab);
  faults.signal(host, 'SIGSTOP');
  await lab.exec(host, ['sh', '-c', `kill ${pid}`]).finally(() => faults.signal(host, 'SIGKILL'));
  await expectRestart(t, before);
});

test.serial('an upgrade replaces the pods and keeps the data', async (t) => {
  const before = new Set((await lab.runningOf(service)).map(({ id }) => id));
  const flags = ['-f', join(folder, 'values.yaml'), '--set', 'podAnnotations.version=two'];
  await lab.tsctl(['chart', 'upgrade', 'db', chart, ...flags], patient);
  const after = await lab.awaitRunning(service, 4, patient);
  t.false(after.some(({ id }) => before.has(id)));
  await expectReplication(t);
});

test.serial('a drain moves the primary with its data, and the replica finds it', async (t) => {
  const source = (await containersOfPrimary())['db-valkey']?.host ?? '';
  await lab.tsctl(['node', 'drain', '--wait', source], patient);
  const hosts = lab.hosts.filter((host) => host !== source);
  await lab.awaitRunning(service, 4, { hosts, ...patient });
  await expectReplication(t);
});
