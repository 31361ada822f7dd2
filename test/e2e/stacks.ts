/** `tsctl stack` on real hosts: a Compose file from its first deployment to its removal. */
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import anyTest from 'ava';
import type { TestFn } from 'ava';
import { registerLabCleanup, Lab } from '#test/_support/lab';
import type { CommandResult } from '#test/_support/command';
import { poll } from '#test/_support/poll';
import { redisArchive } from '#test/_support/redis-image';

const test = anyTest as TestFn<Record<string, never>>;
/** Long enough for a busy machine. */
const deadlineMs = 240_000;

let lab: Lab;
let folder: string;

test.before('a lab of three hosts', async () => {
  folder = await mkdtemp(join(tmpdir(), 'stacks-'));
  lab = await Lab.up('stacks', 3, 1);
  await lab.setHeartbeat('long');
  const archive = join(folder, 'redis.tar');
  await writeFile(archive, await redisArchive('redis:7'));
  await poll('the image is loaded', async () => {
    await lab.tsctl(['image', 'load', archive]);
    return true;
  });
});

registerLabCleanup(
  test,
  () => lab,
  () => rm(folder, { recursive: true, force: true }),
);

/** The web server shows what the job has written to the database. */
const composeFile = `
services:
  db:
    image: redis:7
    command: redis-server --dir /data --save '' --appendonly yes --protected-mode no
    volumes: [data:/data]
    healthcheck: { test: [CMD, redis-cli, ping], interval: 1s }
    pre_stop: [{ command: redis-cli -e incr stops }]
  visit:
    image: redis:7
    command: redis-cli -e -h db incr visits
    restart: "no"
    depends_on: { db: { condition: service_healthy } }
  web:
    image: busybox:latest
    command: \${COMMAND:-httpd -f -h /www}
    depends_on: { visit: { condition: service_completed_successfully } }
    configs: [{ source: page, target: /www/index.html }]
    ports: ["8090:80"]
    post_start: [{ command: [sh, -c, "echo started as $$NAME > /www/up"], environment: { NAME: web } }]
volumes: { data: {} }
configs: { page: { content: "page \${PAGE:-1}" } }
`;

async function deploy(env: Readonly<Record<string, string>> = {}): Promise<CommandResult> {
  const path = join(folder, 'compose.yaml');
  await writeFile(path, composeFile);
  return lab.tryTsctl(['stack', 'deploy', '--prune', '-c', path, 'shop'], {
    env,
    deadlineMs,
  });
}

const page = (host: string, path = ''): Promise<string> =>
  lab.exec(host, ['curl', '-s', '--max-time', '5', `http://127.0.0.1:8090/${path}`]);
/** On a busy machine a node may be lost for a moment. */
const counted = (key: string): Promise<number> =>
  poll('the database answers', async () => {
    const ask = ['exec', 'shop_db', 'redis-cli', 'get', key];
    return Number(await lab.tsctl(ask)) || undefined;
  });
const visits = (): Promise<number> => counted('visits');
const newestTask = async (service: string): Promise<string | undefined> =>
  (await lab.tasks(service))[0]?.id;

test.serial('services start in the order of their dependencies', async (t) => {
  const { code, stdout, stderr } = await deploy();
  t.is(code, 0, stdout + stderr);
  t.regex(stdout, /^shop_visit {2}1\/1 complete$/m);
  t.is(await page('host3'), 'page 1');
  t.is(await page('host3', 'up'), 'started as web\n', 'post_start');
  t.is(await visits(), 1);
});

test.serial('an update replaces only what has changed', async (t) => {
  const db = await newestTask('shop_db');
  const web = await newestTask('shop_web');
  const { code, stdout, stderr } = await deploy({ PAGE: '2' });
  t.is(code, 0, stdout + stderr);
  t.is(await page('host1'), 'page 2');
  t.is(await newestTask('shop_db'), db);
  t.not(await newestTask('shop_web'), web);
});

test.serial('a failed update rolls back automatically and reports why', async (t) => {
  const { code, stderr } = await deploy({ PAGE: '3', COMMAND: 'sh -c "echo no licence; exit 3"' });
  t.is(code, 1);
  t.regex(stderr, /no licence/);
  t.regex(stderr, /stack shop not deployed: service shop_web failed: .*restored/);
  t.is(await page('host2'), 'page 2');
});

test.serial('rollback restores the previous page', async (t) => {
  await lab.tsctl(['stack', 'rollback', 'shop'], { deadlineMs });
  t.is(await page('host1'), 'page 1');
  await lab.tsctl(['service', 'scale', 'shop_web=3']);
  t.is((await lab.awaitRunning('shop_web', 3)).length, 3);
});

test.serial(
  'long: a stack stops and starts with its data, and a one-off command has its volume',
  async (t) => {
    const before = await visits();
    await lab.tsctl(['stack', 'stop', 'shop'], { deadlineMs });
    t.deepEqual(await lab.running(), []);
    const line = ['run', '--like', 'shop_db', 'sh', '-c', 'ls /data; exit 7'];
    const { code, stdout, stderr } = await lab.tryTsctl(line, { deadlineMs });
    t.is(code, 7, stderr);
    t.regex(stdout, /appendonly/);
    await lab.tsctl(['stack', 'start', 'shop'], { deadlineMs });
    t.is((await lab.awaitRunning('shop_web', 3)).length, 3);
    t.is(await visits(), before, 'the job does not run again');
    await lab.tsctl(['run', '--like', 'shop_db', 'redis-cli', '-e', '-h', 'db', 'del', 'stops'], {
      deadlineMs,
    });
  },
);

test.serial('after rm the same stack can be redeployed immediately, with its data', async (t) => {
  const before = await visits();
  await lab.tsctl(['stack', 'rm', 'shop'], { deadlineMs });
  t.deepEqual(await lab.running(), []);
  const { code, stdout, stderr } = await deploy();
  t.is(code, 0, stdout + stderr);
  t.is(await visits(), before + 1);
  t.is(await counted('stops'), 1, 'pre_stop');
  await lab.tsctl(['stack', 'rm', '--volumes', 'shop'], { deadlineMs });
  t.notRegex(await lab.tsctl(['volume', 'ls']), /shop_data/);
});

const localFiles = {
  'compose.yaml': `
services:
  app:
    image: busybox:latest
    user: "1000"
    command: sh -c 'trap "exit 0" TERM; sleep 9999 & wait'
    environment: { RUN: "\${RUN:-1}" }
    volumes: [./data:/data, ./site:/site, ./conf:/conf:ro, ./state.json:/state.json:rw, ./data/up:/up]
  reader:
    image: busybox:latest
    command: sh -c 'trap "exit 0" TERM; sleep 9999 & wait'
    volumes: [./data:/all:ro]
  seed:
    image: busybox:latest
    user: "1000"
    command: sh -c 'echo run >> /data/runs'
    volumes: [./data:/data]
`,
  'data/first': 'first\n',
  'data/up/logo': 'logo\n',
  'conf/app.conf': 'conf\n',
  'site/index': 'one\n',
  'state.json': '',
};

test.serial('long: local paths keep their data across checkouts and a reboot', async (t) => {
  const deployFrom = async (checkout: string, changed: Readonly<Record<string, string>>) => {
    for (const [name, text] of Object.entries({ ...localFiles, ...changed })) {
      await mkdir(dirname(join(folder, checkout, name)), { recursive: true });
      await writeFile(join(folder, checkout, name), text);
    }
    const path = join(folder, checkout, 'compose.yaml');
    await lab.tsctl(['stack', 'deploy', '-c', path, 'local'], { deadlineMs });
  };
  const run = (service: string, script: string): Promise<string> =>
    lab.tsctl(['exec', `local_${service}`, '--', 'sh', '-c', script]);
  await deployFrom('laptop', {});
  await run('app', 'echo mine > /data/first && echo cert > /state.json && echo photo > /up/new');
  t.is(await run('app', 'cat /conf/app.conf; touch /conf/x 2>&- || echo no'), 'conf\nno\n');
  t.is(await run('reader', 'cat /all/runs /all/up/logo /all/up/new'), 'run\nlogo\nphoto\n');
  await deployFrom('ci', { 'site/index': 'two\n', 'state.json': 'old\n', 'data/up/logo': 'x\n' });
  const read = 'cat /data/first /state.json /up/logo /site/index';
  t.is(await run('app', read), 'mine\ncert\nlogo\ntwo\n');
  const runs = await run('app', 'cat /data/runs');
  const [{ host } = { host: '' }] = await lab.runningOf('local_app');
  await lab.fault('kill', host);
  await lab.start(host);
  const after = await poll('the service is back', () => run('app', read), {
    deadlineMs,
    everyMs: 1_000,
  });
  t.is(after, 'mine\ncert\nlogo\ntwo\n');
  t.is(await run('app', 'cat /data/runs'), runs, 'a service that is done stays done');
});
