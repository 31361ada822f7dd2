/**
 * Published ports from a client's point of view: they work on every node and keep the client address, during updates,
 * scaling, a killed agent and a lost host. The tests run in order on one lab.
 */
import { readFileSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { gatewayAddress, gatewayAddressV6, hostAddress, hostAddressV6 } from '#cli/lab/names';
import { readLab } from '#cli/lab/state-io';
import { registerLabCleanup, Lab, labsRoot } from '#test/_support/lab';
import type { RuntimeTask } from '#test/_support/lab';
import { LabFaults } from '#test/_support/lab-faults';
import { poll } from '#test/_support/poll';
import { askWho, Load, parseWho, slowWebServer, webServer } from '#test/_support/requests';
import { busyboxImage } from '../../scripts/busybox-image.ts';
import { buildImage, ociArchive } from '../../scripts/image-archive.ts';

const port = 8080;
const hostPort = 8081;
const secondPort = 8082;
const slowPort = 8083;

let lab: Lab;
let faults: LabFaults;
/** Addresses of the hosts, in order. */
let addresses: readonly string[];
/** Address of this machine on the lab's network: it is the client. */
let outside: string;
let addressesV6: readonly string[];
let outsideV6: string;
let client: RuntimeTask;
let execs = 0;

test.before('a lab of three hosts', async () => {
  lab = await Lab.up('ports', 3, 1);
  faults = new LabFaults(lab);
  const index = readLab(labsRoot, 'ports')?.index ?? 0;
  addresses = [1, 2, 3].map((host) => hostAddress(index, host));
  outside = gatewayAddress(index);
  addressesV6 = [1, 2, 3].map((host) => hostAddressV6(index, host));
  outsideV6 = gatewayAddressV6(index);
});

registerLabCleanup(test, () => lab);

const create = (name: string, more: readonly string[], argv: readonly string[] = webServer) =>
  lab.tsctl(['service', 'create', '--name', name, ...more, 'busybox:latest', ...argv]);

async function inside(
  { host, id }: RuntimeTask,
  argv: readonly string[],
  deadlineMs = 120_000,
): Promise<string> {
  const exec = ['ctr', '-n', 'tessera', 'tasks', 'exec', '--exec-id', `p${++execs}`, id];
  return await lab.exec(host, [...exec, ...argv], { deadlineMs });
}

const yesOrNo = [() => 'yes', () => 'no'] as const;

/** Replies of `count` different tasks through this address, each with the client address it has seen. */
async function askedBy(count: number, askOne: () => Promise<readonly [string, string]>) {
  const callers = new Map<string, string>();
  await poll(`${count} tasks respond`, async () => {
    const [name, caller] = await askOne();
    callers.set(name, caller);
    return callers.size === count;
  });
  return callers;
}

test.serial('a published port works on every node, and tasks see the client address', async (t) => {
  await lab.tsctl(['network', 'create', '--ipv6', 'front']);
  const more = ['--publish', `${port}:80`, '--network', 'front', '--update-monitor', '0s'];
  await create('web', ['--replicas', '2', ...more]);
  const running = await lab.awaitRunning('web', 2);
  t.is(new Set(running.map(({ host }) => host)).size, 2, 'one host has none');
  for (const address of [...addresses, ...addressesV6]) {
    const own = address.includes(':') ? outsideV6 : outside;
    const callers = await askedBy(2, () => askWho(address, port));
    t.deepEqual([...callers.values()], [own, own], address);
  }
  await lab.tsctl(['service', 'update', '--publish-add', `${secondPort}:80`, 'web']);
  const [first = ''] = addresses;
  for (const one of [port, secondPort]) await askedBy(2, () => askWho(first, one));
});

test.serial('a task that connects to a virtual address keeps its own address', async (t) => {
  const taken = (await lab.runningOf('web')).map(({ host }) => host);
  const free = lab.hosts.find((host) => !taken.includes(host));
  const placed = ['--constraint', `node.hostname==${free}`, '--network', 'front'];
  await create('client', placed, ['sh', '-c', 'trap "exit 0" TERM; while :; do sleep 1; done']);
  [client] = (await lab.awaitRunning('client', 1)) as [RuntimeTask];
  const shown = await inside(client, [
    'ip',
    '-o',
    'address',
    'show',
    'dev',
    'eth0',
    'scope',
    'global',
  ]);
  const own = (family: string): string =>
    new RegExp(`${family} (\\S+)/`).exec(shown)?.[1] ?? `none of ${shown}`;
  const look = async (type: string): Promise<string> => {
    const text = await inside(client, ['nslookup', `-type=${type}`, 'web']);
    return [...text.matchAll(/Address: (\S+)/g)].at(-1)?.[1] ?? '';
  };
  const v4 = await look('a');
  const v6 = await look('aaaa');
  for (const [at, caller] of [
    [v4, own('inet')],
    [`[${v6}]`, own('inet6')],
  ] as const) {
    const url = `http://${at}/cgi-bin/who`;
    const callers = await askedBy(2, async () =>
      parseWho(await inside(client, ['wget', '-qO-', url])),
    );
    t.deepEqual([...callers.values()], [caller, caller], url);
  }
});

test.serial(
  'a port with mode=host works on the node of its task and keeps the client address',
  async (t) => {
    const published = `mode=host,published=${hostPort},target=80`;
    // The default bridge has IPv4 only.
    for (const [more, asked] of [
      [[], addresses],
      [
        ['--network', 'front'],
        [...addresses, ...addressesV6],
      ],
    ] as const) {
      await create('near', ['--mode', 'global', '--publish', published, ...more]);
      await lab.awaitRunning('near', 3);
      for (const address of asked) {
        const [, caller] = await poll(`${address} responds`, () => askWho(address, hostPort));
        t.is(caller, address.includes(':') ? outsideV6 : outside, address);
      }
      await lab.tsctl(['service', 'rm', '--detach', 'near']);
      await lab.awaitRunning('near', 0);
    }
  },
);

const scale = (count: number) => lab.tsctl(['service', 'scale', `web=${count}`]);
const roll = (order: string) =>
  lab.tsctl(['service', 'update', '--force', '--update-order', order, 'web']);

/** Kills the daemon but not its containers, and waits until the new one has a session. */
async function killAgent(host: string): Promise<void> {
  const sessions = (): number =>
    readFileSync(`${lab.stateOf(host)}/tesserad.log`, 'utf8').split('"session opened"').length;
  const before = sessions();
  faults.signal(host, 'SIGKILL');
  await poll('the agent is back', () => sessions() > before);
}

function checkLoad(t: ExecutionContext, load: Load, what: string): void {
  t.log(`${what}: requests ${load.begun} failures ${load.failures.length}`);
  for (const one of load.failures.slice(0, 10))
    t.log(`${new Date(one.atMs).toISOString()} ${one.target} ${one.reason}`);
}

async function makeFolder(t: ExecutionContext): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'tessera-ports-'));
  t.teardown(() => rm(folder, { recursive: true }));
  return folder;
}

/** Loads an image without any program. */
async function loadBadImage(folder: string, name: string): Promise<void> {
  const path = join(folder, 'bad.tar');
  const layers = [[{ kind: 'file', path: 'empty', content: '' }]] as const;
  await writeFile(path, await ociArchive([await buildImage({ ...busyboxImage([name]), layers })]));
  await lab.tsctl(['image', 'load', path]);
}

test.serial(
  'slow starts, a rotated secret, scaling and a bad image that is rolled back lose no requests',
  async (t) => {
    t.timeout(360_000);
    const check = ['--health-http', '/cgi-bin/health', '--health-interval', '1s'];
    const published = ['--publish', `${slowPort}:80`, '--network', 'front', '--replicas', '3'];
    const update = ['--update-monitor', '0s', '--update-failure-action', 'rollback'];
    const start = ['--health-start-period', '2m', '--rollback-monitor', '0s'];
    const folder = await makeFolder(t);
    await loadBadImage(folder, 'bad:1');
    const [first, second] = [join(folder, 'one'), join(folder, 'two')];
    await Promise.all([writeFile(first, 'one'), writeFile(second, 'two')]);
    await lab.tsctl(['secret', 'create', 'pass', first]);
    const secret = ['--secret', 'pass'];
    await create('slow', [...published, ...secret, ...update, ...check, ...start], slowWebServer);
    const load = new Load({ targets: addresses, port: slowPort, width: 8, perSecond: 400 });
    // These requests are in flight when their task is told to stop.
    const path = '/cgi-bin/long';
    const long = new Load({ targets: addresses, port: slowPort, width: 6, perSecond: 10, path });
    const ask = 'wget -qO /dev/null http://slow || echo failed; n=$((n + 1)); sleep 0.05';
    const loop = `until [ -e /tmp/stop ]; do ${ask}; done; echo "$n requests"`;
    const virtual = inside(client, ['sh', '-c', loop], 360_000);
    const atOnce = ['--update-order', 'start-first', '--update-parallelism', '0'];
    const steps: readonly (readonly [string, number, readonly string[]])[] = [
      // A stop-first update.
      ['rotated secret', 0, ['secret', 'rotate', 'pass', second]],
      ['scale to 5', 0, ['service', 'scale', '--detach', 'slow=5']],
      ['bad image', 1, ['service', 'update', '--image', 'bad:1', 'slow']],
      ['start-first update', 0, ['service', 'update', ...atOnce, '--force', 'slow']],
    ];
    try {
      for (const [what, code, words] of steps) {
        const done = await lab.tryTsctl(words, { deadlineMs: 120_000 });
        checkLoad(t, load, what);
        t.is(done.code, code, done.stderr);
        if (code !== 0) t.regex(done.stderr, /rolled back/);
        if (!words.includes('rotate')) continue;
        const status = ['service', 'inspect', 'slow', '--format', '{{.updateStatus.message}}'];
        const isUpdated = async (): Promise<boolean> =>
          (await lab.tsctl(status)).trim() === 'update completed';
        await poll('the end of the update', isUpdated, { everyMs: 1_000, deadlineMs: 180_000 });
        const tasks = await lab.awaitRunning('slow', 3);
        const read = tasks.map((task) => inside(task, ['cat', '/run/secrets/pass']));
        t.deepEqual(await Promise.all(read), ['two', 'two', 'two']);
      }
      await poll('10,000 requests', () => load.begun >= 10_000);
    } finally {
      await Promise.all([load.end(), long.end()]);
      await inside(client, ['touch', '/tmp/stop']);
    }
    checkLoad(t, load, 'published port');
    checkLoad(t, long, 'long requests');
    t.deepEqual([...load.failures, ...long.failures], []);
    t.false(load.answers.has('starting') || long.answers.has('starting'));
    t.regex((await virtual).trim(), /^\d+ requests$/);
    await lab.tsctl(['service', 'rm', 'slow']);
    await lab.tsctl(['secret', 'rm', 'pass']);
  },
);

test.serial('a task gets connections only while its readiness check passes', async (t) => {
  t.timeout(120_000);
  const check = ['--ready-cmd', 'test -e /tmp/ready', '--ready-interval', '500ms'];
  const published = `mode=host,published=${hostPort},target=80`;
  const ports = ['--publish', published, '--publish', `${slowPort}:80`];
  const place = ['--constraint', 'node.hostname==host2', '--network', 'front'];
  await create('picky', ['--detach', ...ports, ...place, ...check, '--ready-retries', '1']);
  const [task] = (await lab.awaitRunning('picky', 1)) as [RuntimeTask];
  const [, address = ''] = addresses;
  const answers = async (): Promise<string> => {
    const asked = [hostPort, slowPort].map((one) => askWho(address, one).then(...yesOrNo));
    return (await Promise.all(asked)).join(' ');
  };
  const shown = (text: RegExp) =>
    poll(`service ps shows ${text}`, async () =>
      text.test(await lab.tsctl(['service', 'ps', '--no-trunc', 'picky'])),
    );
  await shown(/Starting .*not ready: exit code 1/);
  t.is(await answers(), 'no no');
  for (const _ of [1, 2]) {
    await inside(task, ['touch', '/tmp/ready']);
    await poll('both ports answer', async () => (await answers()) === 'yes yes');
    await inside(task, ['rm', '/tmp/ready']);
    await poll('both ports are closed', async () => (await answers()) === 'no no');
    await shown(/Running .*not ready: exit code 1/);
  }
  t.is((await lab.runningOf('picky'))[0]?.id, task.id, 'it was not restarted');
  await lab.tsctl(['service', 'rm', 'picky']);
});

test.serial('no request is lost during updates, scaling and the restart of an agent', async (t) => {
  t.timeout(180_000);
  await scale(3);
  const load = new Load({ targets: addresses, port, width: 8, perSecond: 400 });
  const steps: readonly (readonly [string, () => Promise<unknown>])[] = [
    ['start-first update', () => roll('start-first')],
    ['stop-first update', () => roll('stop-first')],
    ['agent killed', () => killAgent('host2')],
    ['scale to 9', () => scale(9)],
    ['scale to 3', () => scale(3)],
  ];
  try {
    for (const [what, step] of steps) {
      await step();
      checkLoad(t, load, what);
    }
    await poll('10,000 requests', () => load.begun >= 10_000);
  } finally {
    await load.end();
  }
  checkLoad(t, load, 'total');
  t.deepEqual(load.failures, []);
});

test.serial('when a host is lost, published ports keep working on the others', async (t) => {
  t.timeout(120_000);
  const dead = (await lab.runningOf('web', ['host3'])).map(({ id }) => id);
  t.true(dead.length > 0, 'one of them is on the lost host');
  const load = new Load({ targets: addresses.slice(0, 2), port, width: 8, perSecond: 200 });
  try {
    faults.cutPower('host3');
    await poll('host3 is DOWN', async () => /host3 +Down/.test(await lab.tsctl(['node', 'ls'])));
    const downMs = performance.now();
    await lab.awaitRunning('web', 3, { hosts: ['host1', 'host2'] });
    await poll('down for 2 s', () => performance.now() - downMs > 2_000);
    checkLoad(t, load, 'before that');
    await load.forget();
    const seen = load.begun;
    await poll('1,000 requests', () => load.begun - seen >= 1_000);
  } finally {
    await load.end();
  }
  checkLoad(t, load, 'afterwards');
  t.deepEqual(load.failures, []);
  t.is(load.answers.size, 3, 'all tasks respond');
  for (const name of load.answers.keys())
    t.false(
      dead.some((id) => id.startsWith(name)),
      name,
    );
});
