/** A task's socket from the Compose file to the manager's answer, relayed with the real certificates of simulated nodes. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { SocketRelay } from '#agent';
import { Channels } from '#daemon/tls/manager-channels-io';
import { systemClock } from '#lib/clock-io';
import { ControlService, GetServiceRequest, dockerSocketText } from '#proto';
import { DockerClients, dockerOf } from '#test/_support/docker';
import { freePort } from '#test/_support/free-port';
import { poll } from '#test/_support/poll';
import { SimulatedLab } from '#test/_support/simulated-lab';

let lab: SimulatedLab;
let count = 0;
const newPath = (): string => join(lab.daemon('host1').directory, `file${count++}`);

const service = (name: string, role = ''): string => `
  ${name}:
    image: busybox
    command: [serve, hunter2]
    environment: {PASSWORD: hunter2}
    volumes: ["/var/run/docker.sock:/tmp/docker.sock:ro"]
    deploy: {placement: {constraints: [node.hostname==host2]}}
    ${role && `x-tessera: {docker-socket: "${role}"}`}`;

/** Resolves to the notes. */
async function deploy(stack: string, ...services: readonly string[]): Promise<string> {
  const file = newPath();
  writeFileSync(file, `services:${services.join('')}`);
  const { code, stderr } = await lab.tryTsctl(['stack', 'deploy', '--detach', '-c', file, stack]);
  if (code !== 0) throw new Error(stderr);
  return stderr;
}

async function socketOf(ref: string): Promise<string> {
  const request = GetServiceRequest.create({ ref });
  const found = await lab.daemon('host1').call(ControlService.getService, request);
  const { dockerSocket: own, mounts = [] } = found.service?.spec?.task?.containers[0] ?? {};
  const binds = mounts.map(({ source, target }) => `${source}:${target}`);
  return [...(own ? [`${dockerSocketText(own)}:${own.targets.join()}`] : []), ...binds].join(' ');
}

/** The socket that `host` would give the service's task. The first manager that it tries is down. */
async function clientsOf(t: ExecutionContext, name: string, host = 'host2', isAlone = false) {
  const [container] = await lab.awaitRunning(name, 1);
  const taskId = container?.id.split('.')[0] ?? '';
  const channels = new Channels(await lab.daemon(host).material());
  const all = [`127.0.0.1:${await freePort()}`, ...(isAlone ? [] : [lab.daemon('host1').address])];
  const socketFor = channels.taskSocketFor;
  const relay = new SocketRelay({ managers: () => all, socketFor, clock: systemClock() });
  const server = createServer({ allowHalfOpen: true, pauseOnConnect: true }, (client) =>
    relay.take(client, taskId),
  );
  const path = newPath();
  await once(server.listen(path), 'listening');
  t.teardown(() => void server.close());
  return Object.assign(new DockerClients(path), { taskId });
}

const namesIn = async (clients: DockerClients): Promise<readonly string[]> =>
  ((await clients.http('GET /services')).body as { Spec: { Name: string } }[])
    .map(({ Spec }) => Spec.Name)
    .toSorted();

test.before(async (t) => {
  t.timeout(120_000);
  lab = await SimulatedLab.up(2);
  const notes = await deploy(
    'shop',
    service('all'),
    service('own', 'viewer'),
    service('ops', 'operator'),
  );
  t.regex(notes, /services\.all\.volumes\[0\]: .* read-only socket that shows the whole cluster/);
  await deploy('blog', service('real', 'host'));
});
test.after.always(() => lab.close());

test.serial('a viewer sees its stack or the cluster, and no values', async (t) => {
  const [all, own] = [await clientsOf(t, 'shop_all'), await clientsOf(t, 'shop_own')];
  await lab.awaitRunning('shop_ops', 1);
  await poll('both stacks exist', async () => (await namesIn(all)).includes('blog_real'));
  t.deepEqual(await namesIn(own), ['shop_all', 'shop_ops', 'shop_own']);
  t.like((await own.http('GET /info')).body, { Name: 'host2', Swarm: { ControlAvailable: true } });
  for (const path of [
    'services',
    'tasks',
    'containers/json',
    'containers/shop_all.1/json',
    'swarm',
  ]) {
    const answer = await all.http(`GET /${path}`);
    t.is(answer.status, 200, path);
    t.notRegex(answer.text, /hunter2|TSTKN/, path);
  }
});

test.serial('a viewer can neither change nor enter anything', async (t) => {
  const all = await clientsOf(t, 'shop_all');
  const container = '/containers/shop_own.1';
  const exec = await all.http(`POST ${container}/exec`, { Cmd: ['env'] });
  for (const [line, body] of [
    ['DELETE /services/shop_own'],
    ['POST /containers/create', { Image: 'busybox' }],
    [`POST /exec/${(exec.body as { Id: string }).Id}/start`, { Detach: true }],
    [`POST ${container}/kill`],
    [`GET ${container}/archive?path=/etc`],
    [`GET ${container}/logs?stdout=1`],
    [`GET ${container}/top`],
    ['POST /swarm/leave?force=1'],
  ] as const) {
    const answer = await all.http(line, body);
    t.is(answer.status, 403, `${line}: ${answer.text}`);
  }
  const attached = await all.http(`POST ${container}/attach?stdout=1&logs=1`);
  t.regex(attached.text, /permission denied/);
  t.regex(await lab.tsctl(['audit']), /task:shop_all\.1\.\w+ .*RemoveService.*PERMISSION_DENIED/);
});

test.serial("a node cannot use another node's task, and says if no manager answers", async (t) => {
  const stolen = await clientsOf(t, 'shop_all', 'host1');
  t.like(await stolen.http('GET /_ping'), { status: 401 });
  const alone = await (await clientsOf(t, 'shop_all', 'host2', true)).http('GET /_ping');
  t.is(alone.status, 503);
  t.regex(alone.text, /cannot reach a manager/);
});

test.serial('long: a task has 64 connections', async (t) => {
  const own = await clientsOf(t, 'shop_own');
  const open = await Promise.all(Array.from({ length: 64 }, () => own.open('GET /events')));
  t.regex((await own.http('GET /_ping')).text, /64 connections/);
  for (const one of open) one.destroy();
  await poll('there is room again', async () => (await own.http('GET /_ping')).status === 200);
});

test.serial('an operator scales under its name, and its access ends with the task', async (t) => {
  const ops = await clientsOf(t, 'shop_ops');
  const events = connect(ops.socket);
  events.write('GET /events HTTP/1.1\r\nconnection: close\r\n\r\n');
  await once(events, 'readable');
  await ops.attempt(['service', 'scale', '--detach', 'shop_ops=0']);
  await text(events);
  t.is((await ops.http('GET /services')).status, 401);
  t.regex(
    await lab.tsctl(['audit']),
    new RegExp(`task:shop_ops\\.1\\.${ops.taskId} .*UpdateService.*OK`),
  );
});

test.serial('a deployed service keeps its kind of socket', async (t) => {
  const real = '/var/run/docker.sock:/tmp/docker.sock';
  t.regex(await deploy('blog', service('real')), /the node's own socket.*as deployed before/);
  t.is(await socketOf('blog_real'), real);
  t.regex(await deploy('shop', service('own')), /shows this stack/);
  const file = newPath();
  writeFileSync(file, `services:${service('own', 'operator')}`);
  t.regex((await lab.tryTsctl(['stack', 'diff', '-c', file, 'shop'])).stdout, /\+ +role: OPERATOR/);

  const update = ['service', 'update', '--detach', 'shop_all', '--docker-socket'];
  t.regex(await lab.tsctl(['service', 'inspect', '--pretty', 'shop_all']), /viewer:cluster at/);
  await lab.tsctl([...update, 'host']);
  t.is(await socketOf('shop_all'), real);
  await lab.tsctl([...update, 'deployer:cluster']);
  const mount = 'type=bind,src=/var/run/docker.sock,dst=/tmp/docker.sock';
  await dockerOf(lab.daemon('host1')).run([
    'service',
    'update',
    '-d',
    '--mount-add',
    mount,
    'shop_all',
  ]);
  t.is(await socketOf('shop_all'), 'deployer:cluster:/tmp/docker.sock');
  await lab.tsctl([...update, 'none']);
  t.is(await socketOf('shop_all'), '');
});
