/**
 * The charts in `charts/` on real hosts: install, test, upgrade, rollback and uninstall, with software from Debian
 * packages. The Redis cluster survives a lost host; PostgreSQL is restored from its own backup.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import anyTest from 'ava';
import type { ExecutionContext, TestFn } from 'ava';
import { makeCertificate } from '#test/_support/certificates';
import { chartImages } from '#test/_support/chart-images';
import { run } from '#test/_support/command';
import { Lab, registerLabCleanup } from '#test/_support/lab';
import { LabFaults } from '#test/_support/lab-faults';
import { poll } from '#test/_support/poll';

const test = anyTest as TestFn<Record<string, never>>;
const charts = join(import.meta.dirname, '../../charts');
/** All tests share three hosts. */
const deadlineMs = 240_000;

let lab: Lab;
let folder: string;

test.before('a lab of three hosts with the images', async () => {
  folder = await mkdtemp(join(tmpdir(), 'charts-'));
  const archive = join(folder, 'images.tar');
  // Not at the same time: compressing uses all CPUs, and the hosts would not start.
  await writeFile(archive, await chartImages());
  lab = await Lab.up('charts', 3, 1);
  const load = async (): Promise<boolean> => {
    await lab.tsctl(['image', 'load', archive], { deadlineMs });
    return true;
  };
  await poll('all nodes have the images', load, { deadlineMs });
});

registerLabCleanup(
  test,
  () => lab,
  () => rm(folder, { recursive: true, force: true }),
);

const chart = (...args: readonly string[]): Promise<string> =>
  lab.tsctl(['chart', ...args], { deadlineMs });

const states = async (name: string): Promise<readonly string[]> => {
  const text = await chart(
    'history',
    name,
    '--format',
    '{{.Revision}} {{.Status}}{{.Description}}',
  );
  return text.trim().split('\n');
};

/** Takes a release through all chart commands. `flags`: for the installation; `change`: a value for the upgrade. */
async function lifecycle(
  t: ExecutionContext,
  name: string,
  flags: readonly string[],
  change: string,
  whileInstalled: () => Promise<void> = () => Promise.resolve(),
): Promise<void> {
  const source = join(charts, name);
  await chart('install', name, source, ...flags);
  t.regex(await chart('test', name), /: succeeded\n/);
  await whileInstalled();
  await chart('upgrade', name, source, '--reuse-values', '--set', change);
  await chart('rollback', name);
  t.deepEqual(await states(name), ['1 deployed', '2 deployed', '3 deployedrollback to 1']);
  t.regex(await chart('test', name), /: succeeded\n/);
  await chart('uninstall', '--volumes', name);
  t.notRegex(await chart('ls', '-q'), new RegExp(`^${name}$`, 'm'));
}

test.serial('a Redis cluster bootstraps itself and recovers from a lost host', async (t) => {
  const name = 'redis-cluster';
  const source = join(charts, name);
  const server = ['exec', `${name}_redis.1`, '--', 'redis-cli'];
  const ask = (...words: readonly string[]): Promise<string> => lab.tsctl([...server, ...words]);
  await chart('install', name, source, '--set', 'nodeTimeout=1000');
  t.regex(await chart('test', name), /: succeeded\n/);
  await ask('-c', 'set', 'greeting', 'hello');
  // Pick a host that is neither the manager nor the host of the queried server.
  const first = (await lab.tasks(`${name}_redis`)).find(({ slot }) => slot === 1)?.id ?? '';
  const homes = await lab.runningOf(`${name}_redis`);
  const home = homes.find(({ id }) => id.startsWith(first))?.host;
  const lost = lab.hosts.find((host) => host !== 'host1' && host !== home) ?? 'host3';
  let members = '';
  const idsIn = (text: string): string => (text.match(/^[0-9a-f]{40}/gm) ?? []).toSorted().join();
  /** Waits until other servers have replaced the lost ones. */
  const completion = async (before: string): Promise<void> => {
    const isComplete = async (): Promise<boolean> => {
      members = await ask('cluster', 'nodes');
      const count = (pattern: RegExp): number => members.match(pattern)?.length ?? 0;
      const isWhole = count(/ connected/g) === 6 && count(/slave /g) === 3 && count(/fail/g) === 0;
      return isWhole && idsIn(members) !== idsIn(before);
    };
    try {
      await poll('six members, three of them replicas', isComplete, { deadlineMs, everyMs: 500 });
    } catch (error) {
      t.log(members);
      throw error;
    }
  };
  const atFirst = await ask('cluster', 'nodes');
  const faults = new LabFaults(lab);
  faults.cutPower(lost);
  await completion(atFirst);
  t.is(await ask('-c', 'get', 'greeting'), 'hello\n');
  await faults.boot(lost);
  const isBack = async (): Promise<boolean> =>
    new RegExp(`${lost} +Ready`).test(await lab.tsctl(['node', 'ls']));
  await poll('the host is back', isBack, { deadlineMs });
  // An upgrade replaces one server at a time. This one is rolled back when it reaches the second.
  await chart('upgrade', '-d', name, source, '--reuse-values', '--set', 'config=maxmemory 100mb');
  const isInProgress = async (): Promise<boolean> =>
    idsIn(await ask('cluster', 'nodes')) !== idsIn(members);
  await poll('the first server is replaced', isInProgress, { deadlineMs });
  await chart('rollback', name);
  await completion(members);
  t.is(await ask('-c', 'get', 'greeting'), 'hello\n');
  await chart('upgrade', name, source, '--reuse-values', '--set', 'config=maxmemory 100mb');
  await completion(members);
  t.is(await ask('-c', 'get', 'greeting'), 'hello\n');
  t.regex(await chart('test', name), /: succeeded\n/);
  await chart('uninstall', name);
});

test('web serves its pages on every node', async (t) => {
  const flags = ['--set', 'port=8081', '--set', 'pages.index\\.html=costs $5'];
  await lifecycle(t, 'web', flags, 'replicas=3', async () => {
    for (const host of lab.hosts)
      t.is(await lab.exec(host, ['wget', '-qO-', 'http://127.0.0.1:8081/']), 'costs $5');
  });
});

test('counter keeps its count in Redis, whichever replica responds', async (t) => {
  await lifecycle(t, 'counter', ['--set', 'port=8082'], 'replicas=2');
});

test('registry accepts charts from logged-in users', async (t) => {
  const { key, cert } = makeCertificate('IP:127.0.0.1');
  const users = await run(['htpasswd', '-Bbn', 'ann', 'secret']);
  for (const [name, text] of Object.entries({ key, cert, users }))
    await writeFile(join(folder, name), text);
  const auth = Buffer.from('ann:secret').toString('base64');
  const config = JSON.stringify({ auths: { '127.0.0.1:8083': { auth } } });
  await writeFile(join(folder, 'config.json'), config);
  const files = { 'tls.key': 'key', 'tls.certificate': 'cert', htpasswd: 'users' };
  const flags = Object.entries(files).flatMap(([value, file]) => [
    '--set-file',
    `${value}=${join(folder, file)}`,
  ]);
  await lifecycle(t, 'registry', ['--set', 'port=8083', ...flags], 'delete=false', async () => {
    const push = ['tsctl', 'chart', 'push', join(charts, 'web'), 'oci://127.0.0.1:8083/charts'];
    const refused = await lab.tryExec('host2', push);
    t.regex(refused.stderr, /denied access .* 'docker login /);
    const env = ['env', `DOCKER_CONFIG=${folder}`];
    t.regex(await lab.exec('host2', [...env, ...push]), /^Pushed: .*\/charts\/web:1\.0\.0\n/);
  });
});

test('PostgreSQL is restored from its own backup', async (t) => {
  await writeFile(join(folder, 'password'), 'a$b"c\n');
  const source = join(charts, 'postgres');
  const flags = ['--set-file', `password=${join(folder, 'password')}`, '--set', 'database=shop'];
  const sql = (text: string): Promise<string> =>
    lab.tsctl([
      'exec',
      'postgres_db',
      '--',
      'psql',
      '-h',
      '/var/lib/postgresql/data',
      '-U',
      'postgres',
      '-Atc',
      text,
      'shop',
    ]);
  await chart('install', 'postgres', source, ...flags);
  await sql('CREATE TABLE orders AS SELECT generate_series(1, 1000) AS id');
  await lab.tsctl(['service', 'trigger', 'postgres_backup'], { deadlineMs });
  await chart('uninstall', 'postgres');
  await lab.tsctl(['volume', 'rm', 'postgres_data'], { deadlineMs });
  await chart('install', 'postgres', source, ...flags, '--set', 'restore=latest');
  t.is(await sql('SELECT sum(id) FROM orders'), '500500\n');
  // The password is not stored with the release, but survives the upgrade.
  await chart('upgrade', 'postgres', source, '--reuse-values', '--set', 'restore=');
  t.notRegex(await lab.tsctl(['stack', 'history', 'postgres', '--format', 'json']), /a\$b/);
  t.regex(await chart('test', 'postgres'), /test-query: succeeded/);
  await chart('rollback', 'postgres');
  await chart('uninstall', '--volumes', 'postgres');
});

test('prometheus finds all nodes and their tasks', async (t) => {
  const flags = ['--set', 'port=8084', '--set', 'interval=1s'];
  await lifecycle(t, 'prometheus', flags, 'retention=1d', async () => {
    const query = 'http://127.0.0.1:8084/api/v1/query?query=count(up)';
    await poll('metrics of all nodes', async () =>
      (await lab.exec('host2', ['wget', '-qO-', query])).includes(`"${lab.hosts.length}"`),
    );
  });
});
