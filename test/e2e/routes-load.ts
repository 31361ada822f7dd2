/**
 * No request to a route fails or arrives twice while the cluster changes. The tasks exit at once on SIGTERM, and the
 * client never retries. REQUESTS=n lowers the number of requests from 100,000, and with it their rate.
 */
import { once } from 'node:events';
import { appendFileSync, cpSync, mkdirSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { WebSocket } from 'ws';
import type { ClientOptions } from 'ws';
import { LocalState } from '#proto';
import { run } from '#test/_support/command';
import { HostPrograms } from '#test/_support/host-programs';
import { HttpsLoad, methodOf } from '#test/_support/https-load';
import { Lab, labsRoot, noRegistries, registerLabCleanup } from '#test/_support/lab';
import { LabFaults } from '#test/_support/lab-faults';
import { addressOf, curl, saveFile } from '#test/_support/lab-routes';
import { ManagerApi } from '#test/_support/manager-api';
import { poll } from '#test/_support/poll';

const project = join(import.meta.dirname, '../..');
const requestCount = Number(process.env['REQUESTS'] ?? 100_000);
const loadSeconds = 100;
const patient = { deadlineMs: 120_000, everyMs: 500 };
const labName = 'routes-load';
const records = join(labsRoot, labName, 'records');

let lab: Lab;
let programs: HostPrograms;
let nextVersion: string;
let rootPem: string;
let rootFile: string;

/** No release has routes yet. This is the present code with a change that makes its agent reload the proxy. */
async function buildNextVersion(): Promise<string> {
  const folder = join(programs.installation, 'next');
  cpSync(join(project, 'bin'), join(folder, 'bin'), { recursive: true });
  symlinkSync(join(project, 'node_modules'), join(folder, 'node_modules'));
  await run([process.execPath, join(project, 'scripts/build.ts'), join(folder, 'build')]);
  appendFileSync(join(folder, 'build/tesserad/auth.lua'), '-- The next version.\n');
  return folder;
}

const service = (...args: readonly string[]): Promise<string> =>
  lab.tsctl(['service', ...args], patient);

/** The tasks run this machine's Node.js, which is quicker than loading an image with it. */
function createRecorder(name: string, ...flags: readonly string[]): Promise<string> {
  const mounts = [
    [process.execPath, '/node'],
    ['/lib', '/lib'],
    ['/lib64', '/lib64'],
    [project, '/project'],
  ].map(([source, target]) => `--mount=type=bind,source=${source},target=${target},readonly`);
  return service(
    ...['create', '--name', name, '--route', `${name}.test=8080`, ...flags, ...mounts],
    `--mount=type=bind,source=${records},target=/records,shared`,
    // A stop waits this long for a tesserad that restarts, which takes up to 20 s on a busy machine.
    '--stop-grace-period=60s',
    ...['--health-tcp', '8080', '--health-interval', '1s', '--health-retries', '60'],
    ...['busybox:latest', '/node', '/project/test/_support/recording-server.ts'],
  );
}

async function awaitServed(name: string): Promise<void> {
  for (const host of lab.hosts)
    await poll(
      `${host} serves ${name}`,
      () => curl(lab, host, rootFile, `https://${name}`),
      patient,
    );
}

test.before('three managers, and two services with routes', async () => {
  programs = new HostPrograms(labName, 3, project);
  nextVersion = await buildNextVersion();
  lab = await Lab.up(labName, 3, 3, noRegistries, { installation: programs.installation });
  await lab.setHeartbeat('long');
  mkdirSync(records);
  await Promise.all([
    createRecorder('app', '--replicas', '3'),
    createRecorder('chat', '--constraint', 'node.hostname==host1'),
  ]);
  rootPem = await lab.tsctl(['certificate', 'ca', '--private']);
  rootFile = await saveFile(lab, 'root.pem', rootPem);
  await awaitServed('app.test');
  await awaitServed('chat.test');
});

registerLabCleanup(
  test,
  () => lab,
  async () => programs?.close(),
);

/** The newest worker of the host's proxy. Its master runs in the host's PID namespace. */
const workerOf = async (host: string): Promise<string> =>
  await lab.exec(host, [
    'sh',
    '-c',
    'pgrep --newest --parent "$(cat /run/tessera/proxy/haproxy.pid)"',
  ]);

async function reloading(host: string, change: () => Promise<unknown>): Promise<void> {
  const before = await workerOf(host);
  await change();
  await poll(`${host} reloads its proxy`, async () => (await workerOf(host)) !== before, patient);
}

async function restart(host: string, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
  const faults = new LabFaults(lab);
  const old = faults.daemonPid(host);
  process.kill(old, signal);
  const api = new ManagerApi(host, lab.socketOf(host), 2_000);
  await poll(
    `tesserad runs again on ${host}`,
    async () => faults.daemonPid(host) !== old && (await api.info()).state === LocalState.ACTIVE,
    patient,
  ).finally(() => api.close());
  await poll(
    'all managers are reachable',
    async () =>
      (await lab.tsctl(['node', 'ls'])).match(/Ready .*(?:Leader|Reachable)/g)?.length === 3,
    patient,
  );
}

const update = (version: number, ...flags: readonly string[]): Promise<string> =>
  service('update', '--env-add', `VERSION=${version}`, ...flags, 'app');

const events: Readonly<Record<string, () => Promise<unknown>>> = {
  'a rolling update, stop-first': () => update(2, '--update-order', 'stop-first'),
  'scaling to 6 and to 2': async () => {
    await service('scale', 'app=6');
    await service('scale', 'app=2');
    await lab.awaitRunning('app', 2, patient);
    await service('scale', 'app=3');
  },
  'a new route': async () => {
    await service('update', '--route-add', 'second.test=8080', 'app');
    await awaitServed('second.test');
  },
  'a new route with rules, which needs a reload': async () => {
    const route = 'third.test=8080,response-header=X-Route:third';
    await reloading('host1', () => service('update', '--route-add', route, 'chat'));
    await awaitServed('third.test');
  },
  'a drain': async () => {
    const host = (await lab.runningOf('app', ['host2', 'host3']))[0]?.host;
    if (host === undefined) throw new Error('all tasks run on host1');
    await lab.tsctl(['node', 'drain', host], patient);
    await lab.awaitRunning('app', 0, { ...patient, hosts: [host] });
    await lab.tsctl(['node', 'update', '--availability', 'active', host]);
  },
  'a restart of each tesserad': async () => {
    for (const host of lab.hosts) await restart(host, host === 'host2' ? 'SIGKILL' : 'SIGTERM');
  },
  'an upgrade of each tesserad': async () => {
    for (const host of lab.hosts) {
      programs.replace(host, nextVersion);
      await reloading(host, () => restart(host, 'SIGTERM'));
    }
  },
  'a rolling update, start-first, while a tesserad restarts': async () => {
    const updated = update(3, '--update-order', 'start-first');
    await Promise.all([updated, restart('host3', 'SIGTERM')]);
  },
};

async function openWebSocket(host: string): Promise<WebSocket> {
  const options = { ca: rootPem, servername: 'chat.test', headers: { host: 'chat.test' } };
  const socket = new WebSocket(`wss://${addressOf(lab, host)}/`, options as ClientOptions);
  await once(socket, 'open');
  socket.on('error', () => undefined);
  return socket;
}

async function echo(socket: WebSocket, message: string): Promise<string> {
  if (socket.readyState !== WebSocket.OPEN) return 'closed';
  socket.send(message);
  const [answer] = await once(socket, 'message', { signal: AbortSignal.timeout(30_000) });
  return String(answer);
}

/** The requests that the tasks have not received exactly once. */
function miscounted(count: number): string[] {
  const lines = readdirSync(records).flatMap((file) =>
    readFileSync(join(records, file), 'utf8').split('\n'),
  );
  const arrivals = Map.groupBy(lines, (line) => line);
  return Array.from({ length: count }, (_, id) => `${methodOf(id)} ${id}`).flatMap((line) => {
    const times = arrivals.get(line)?.length ?? 0;
    return times === 1 ? [] : [`${line} arrived ${times} times`];
  });
}

test('no request fails or arrives twice, and WebSockets to untouched tasks stay open', async (t) => {
  const sockets = await Promise.all(lab.hosts.map(openWebSocket));
  const load = new HttpsLoad({
    name: 'app.test',
    addresses: lab.hosts.map((host) => addressOf(lab, host)),
    rootPem,
    perSecond: requestCount / loadSeconds,
  });
  t.teardown(async () => {
    for (const socket of sockets) socket.terminate();
    await load.end();
  });
  const awaitShare = (share: number): Promise<unknown> =>
    poll('the load goes on', () => load.begun >= share * requestCount, { deadlineMs: 600_000 });
  const all = Object.entries(events);
  for (const [at, [name, happen]] of all.entries()) {
    await awaitShare((at + 0.25) / all.length);
    load.phase = name;
    const [first, startedAt] = [load.begun, performance.now()];
    await happen();
    const seconds = Math.round((performance.now() - startedAt) / 1000);
    t.log(`${name}: ${load.begun - first} requests in ${seconds} s`);
    t.true(load.begun > first, `requests are sent during ${name}`);
    for (const socket of sockets) t.is(await echo(socket, name), name);
  }
  await awaitShare(1);
  await load.end();
  const { begun, failures, slowestMs } = load;
  t.log(`${begun} requests, ${failures.length} failed, slowest ${Math.round(slowestMs)} ms`);
  for (const failure of failures.slice(0, 40)) t.log(failure);
  t.is(failures.length, 0);
  t.deepEqual(miscounted(begun).slice(0, 40), []);
});
