/** Manifests and Helm charts on real hosts, with images made from Debian's packages. The tests run in order on one lab. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { chartImages } from '#test/_support/chart-images';
import { run } from '#test/_support/command';
import { Lab, registerLabCleanup } from '#test/_support/lab';
import type { RuntimeTask } from '#test/_support/lab';
import { addressOf } from '#test/_support/lab-routes';
import { poll } from '#test/_support/poll';
import { helmProgram } from '../../scripts/helm.ts';

const files = join(import.meta.dirname, '../_support/kubernetes');
const patient = { deadlineMs: 180_000, everyMs: 1_000 };

let lab: Lab;
let folder: string;
let password: string;

const tsctl = (...args: readonly string[]): Promise<string> => lab.tsctl(args, patient);
const apply = (path: string, ...flags: readonly string[]): Promise<string> =>
  tsctl('apply', '-f', join(files, path), ...flags);
const inTask = async (task: string, ...argv: readonly string[]): Promise<string> =>
  (await tsctl('exec', task, '--', ...argv)).trim();

function guestbook(host: string, ...args: readonly string[]): Promise<string> {
  const options = ['--silent', '--show-error', '--fail', '--noproxy', '*', '--max-time', '30'];
  const url = `http://${addressOf(lab, host)}/entries`;
  return run(['curl', ...options, '-H', 'Host: guestbook.test', ...args, url]);
}

const podName = 'db-postgresql-0.db-postgresql-hl.shop.svc.cluster.local';

/** From a pod of another stack, with the password that the first installation generated. */
function sql(host: string, statement: string): Promise<string> {
  const psql = ['psql', '-h', host, '-U', 'postgres', '-qAtc', statement];
  return poll('the database answers', () => inTask('shop_client', ...psql), patient);
}

async function database(): Promise<RuntimeTask> {
  const [task] = await lab.awaitRunning('db_db-postgresql', 1, patient);
  return task as RuntimeTask;
}

async function expectData(t: ExecutionContext): Promise<void> {
  for (const host of ['db-postgresql', podName])
    t.is(await sql(host, 'select sum(n) from rows'), '500500');
  t.is(await inTask('db_db-postgresql', 'sh', '-c', 'echo $POSTGRES_PASSWORD'), password);
}

test.before('a lab of three hosts with the images', async () => {
  folder = await mkdtemp(join(tmpdir(), 'tessera-kubernetes-'));
  const archive = join(folder, 'images.tar');
  await writeFile(archive, await chartImages(['nginx', 'flask', 'redis', 'postgres']));
  lab = await Lab.up('kubernetes', 3, 1);
  await lab.setHeartbeat('long');
  await tsctl('image', 'load', archive);
});

registerLabCleanup(
  test,
  () => lab,
  () => rm(folder, { recursive: true, force: true }),
);

test.serial('a guestbook writes to its leader and reads from followers', async (t) => {
  await apply('guestbook');
  for (const host of lab.hosts) {
    await poll('the route is served', () => guestbook(host), patient);
    await guestbook(host, '--data-binary', `hello from ${host}`);
  }
  const pods = new Set<string>();
  const page = await poll('both pods have answered with all entries', async () => {
    const seen = JSON.parse(await guestbook('host2')) as Record<'pod' | 'from' | 'entries', string>;
    if (seen.entries.length === 3) pods.add(seen.pod);
    return pods.size === 2 && seen;
  });
  t.like(page, { from: 'slave', entries: lab.hosts.map((host) => `hello from ${host}`) });
  for (const pod of pods) t.regex(pod, /^frontend-\w+$/);
});

test.serial('later files are added to the stack, and replace none of its tasks', async (t) => {
  const before = await lab.runningOf('default_frontend');
  await apply('cron-job.yaml');
  await apply('autoscaled.yaml');
  t.deepEqual(await lab.runningOf('default_frontend'), before);
});

test.serial('a StatefulSet has its claim, its group, its names and a password', async (t) => {
  await tsctl('chart', 'install', 'db', join(files, 'postgresql'), '--namespace', 'shop');
  await apply('client.yaml', '--namespace', 'shop');
  password = await inTask('shop_client', 'sh', '-c', 'echo $PGPASSWORD');
  t.regex(password, /^\w{24}$/);
  await sql(podName, 'create table rows as select generate_series(1, 1000) as n');
  await expectData(t);
  t.is(await inTask('db_db-postgresql', 'hostname', '-f'), podName);
  t.is(await inTask('db_db-postgresql', 'stat', '-c', '%g', '/data/postgresql'), '2000');
  t.is(await inTask('db_db-postgresql', 'cat', '/etc/pod'), 'db-postgresql-0');
  t.false((await tsctl('service', 'inspect', 'db_db-postgresql')).includes(password));
  const wrong = ['env', 'PGPASSWORD=wrong', 'psql', '-h', podName, '-U', 'postgres', '-l'];
  await t.throwsAsync(inTask('shop_client', ...wrong), { message: /authentication failed/ });
});

test.serial('an upgrade keeps the data and the password', async (t) => {
  const before = await database();
  await tsctl('chart', 'upgrade', 'db', join(files, 'postgresql'), '--set', 'podAnnotations.v=b');
  t.not((await database()).id, before.id);
  await expectData(t);
});

test.serial('a CronJob runs on its schedule', async (t) => {
  const greeting = async (): Promise<string | false> =>
    (await inTask('default_redis-leader', 'redis-cli', 'get', 'greeting')) || false;
  t.is(await poll('the job has run', greeting, patient), 'on schedule');
});

test.serial('a busy Deployment grows to the maximum of its autoscaler', async (t) => {
  t.is((await lab.awaitRunning('default_worker', 3, patient)).length, 3);
  await tsctl('stack', 'rm', 'default');
});

test.serial('a drain moves the database with its data', async (t) => {
  const { host } = await database();
  await tsctl('node', 'drain', '--wait', host);
  t.not((await database()).host, host);
  await lab.awaitRunning('shop_client', 1, patient);
  await expectData(t);
  await tsctl('node', 'uncordon', host);
});

test.serial(
  "the chart of 'helm create' runs with another image, and passes its test",
  async (t) => {
    const chart = join(folder, 'hello');
    await run([helmProgram(), 'create', chart]);
    await tsctl('chart', 'install', 'web', chart, '--set-string', 'image.tag=1.27');
    t.regex(await tsctl('chart', 'test', 'web'), /test-connection: succeeded/);
    await tsctl('service', 'scale', 'web_web-hello=0');
    t.is((await lab.tryTsctl(['chart', 'test', 'web'], patient)).code, 1);
  },
);
