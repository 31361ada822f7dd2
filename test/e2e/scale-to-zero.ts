/**
 * Load on a route takes a service from 0 to its maximum and back, and no request fails. The tasks have no health check and
 * exit at once on SIGTERM, and the client never retries.
 */
import { once } from 'node:events';
import { request } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import test from 'ava';
import { messageOf } from '#lib';
import { Lab, registerLabCleanup } from '#test/_support/lab';
import { addressOf } from '#test/_support/lab-routes';
import { poll } from '#test/_support/poll';
import { reportTime } from '#test/_support/time-target';

const project = join(import.meta.dirname, '../..');
const max = 4;
const patient = { deadlineMs: 120_000, everyMs: 250 };

let lab: Lab;
let addresses: readonly string[];
let sentCount = 0;

/** The tasks run this machine's Node.js, which is quicker than loading an image with it. */
function create(name: string, ...flags: readonly string[]): Promise<string> {
  const mounts = [
    [process.execPath, '/node'],
    ['/lib', '/lib'],
    ['/lib64', '/lib64'],
    [project, '/project'],
  ].map(([source, target]) => `--mount=type=bind,source=${source},target=${target},readonly`);
  return lab.tsctl(
    [
      ...['service', 'create', '--name', name, '--route', `http://${name}.test=8080`],
      ...['--env', 'TASK={{.Task.ID}}', ...flags, ...mounts],
      ...['busybox:latest', '/node', '/project/test/_support/sleepy-server.ts'],
    ],
    patient,
  );
}

/** A POST through the next host. Resolves with the headers of the answer. */
async function begin(name: string, delayMs: number): Promise<readonly [IncomingMessage, string]> {
  const body = `request ${++sentCount}`;
  const outgoing = request({
    host: addresses[sentCount % addresses.length],
    path: `/?ms=${delayMs}`,
    method: 'POST',
    headers: { host: `${name}.test` },
    agent: false,
  });
  const [response] = (await once(outgoing.end(body), 'response')) as [IncomingMessage];
  return [response, body];
}

/** Rejects unless a task has returned the body. */
async function ask(name: string, delayMs = 0): Promise<IncomingMessage> {
  const [response, sent] = await begin(name, delayMs);
  const body = await text(response);
  if (body !== sent) throw new Error(`status ${response.statusCode}: ${body}`);
  return response;
}

async function untilZero(): Promise<void> {
  const isIdle = async () => /app:8080 +0\/0 \(idle\)/.test(await lab.tsctl(['route', 'ls']));
  await poll('app is idle', isIdle, { ...patient, everyMs: 1_000 });
  await lab.awaitRunning('app', 0, patient);
}

test.before('a manager and a worker, and a service that may stop', async () => {
  lab = await Lab.up('scale-to-zero', 2, 1);
  addresses = lab.hosts.map((host) => addressOf(lab, host));
  await lab.setHeartbeat('long');
  await create('app', '--autoscale', `min=0,max=${max},requests=5,idle=5s,down-window=3s`);
  for (const _ of lab.hosts) await poll('app is served', () => ask('app'), patient);
});

registerLabCleanup(test, () => lab);

test.serial(
  '200 requests at once start the service, and load takes it to its maximum',
  async (t) => {
    await untilZero();
    t.regex(await lab.tsctl(['why', 'app']), /app is idle and has no tasks/);
    const failures: string[] = [];
    const tasks = new Set<unknown>();
    const attempt = (delayMs: number): Promise<unknown> =>
      ask('app', delayMs).then(
        ({ headers }) => tasks.add(headers['x-task']),
        (error: unknown) => failures.push(messageOf(error)),
      );
    const first = sentCount;
    await Promise.all(Array.from({ length: 200 }, () => attempt(0)));
    t.deepEqual(failures, []);

    let clientCount = 40;
    t.teardown(() => void (clientCount = 0));
    const clients = Array.from({ length: clientCount }, async (_, at) => {
      const isWanted = (): boolean => at < clientCount;
      while (isWanted()) await attempt(500);
    });
    await poll(`${max} tasks have answered`, () => tasks.size >= max, patient);
    t.is((await lab.runningOf('app')).length, max);
    // The tasks are stopped under load.
    clientCount = 3;
    await lab.awaitRunning('app', 1, patient);
    clientCount = 0;
    await Promise.all(clients);
    await untilZero();
    t.log(`${sentCount - first} requests, ${failures.length} failed, ${tasks.size} tasks`);
    t.deepEqual(failures, []);
    t.is(tasks.size, max);
  },
);

test.serial('the first answer comes soon after the task listens', async (t) => {
  const extras: number[] = [];
  for (let round = 0; round < 3; round++) {
    await untilZero();
    const sentAtMs = Date.now();
    const { headers } = await ask('app');
    const answeredAtMs = Date.now();
    const task = (await lab.tasks('app')).find(({ id }) => id === headers['x-task']);
    const createdAtMs = Number(task?.meta?.createdAtMs);
    const listeningAtMs = Number(headers['x-listening-at']);
    t.true(createdAtMs >= sentAtMs, 'the request has caused the task');
    t.log(
      `task created after ${createdAtMs - sentAtMs} ms, its own start took ${listeningAtMs - createdAtMs} ms,` +
        ` answered ${answeredAtMs - listeningAtMs} ms later`,
    );
    extras.push(answeredAtMs - sentAtMs - (listeningAtMs - createdAtMs));
  }
  const [, tookMs = 0] = extras.toSorted((a, b) => a - b);
  const name = "first answer from zero, beyond the task's own start";
  reportTime(t, { name, tookMs, targetMs: 500 });
});

test.serial('a request that lasts longer than the idle time keeps its task', async (t) => {
  const { headers } = await ask('app', 18_000);
  t.is((await ask('app')).headers['x-task'], headers['x-task']);
});

test.serial('a task with a volume finishes its request when it is scaled down', async (t) => {
  await create('db', '--mount', 'type=volume,source=data,target=/data', '--stop-grace-period=60s');
  for (const _ of lab.hosts) await poll('db is served', () => ask('db'), patient);
  const [response, sent] = await begin('db', 8_000);
  const body = text(response);
  await lab.tsctl(['service', 'scale', '--detach', 'db=0']);
  t.is(await body, sent);
  await lab.awaitRunning('db', 0, patient);
});
