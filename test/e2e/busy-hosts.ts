/**
 * A busy host is not a lost host: three managers with the default heartbeat, whose daemons are paused, and whose tasks
 * exhaust processors, memory and disk. BUSY_SECONDS sets the duration of the load; the default is ten minutes.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import test from 'ava';
import { labGroupDirs } from '#cli/lab/cgroups-io';
import { hogScripts } from '#test/_support/hogs';
import { Lab, registerLabCleanup } from '#test/_support/lab';
import { LabFaults } from '#test/_support/lab-faults';
import { curl, saveFile } from '#test/_support/lab-routes';
import { poll } from '#test/_support/poll';

const busyMs = 1000 * Number(process.env['BUSY_SECONDS'] ?? 600);
/** Hosts of a lab share the machine's memory, so their containers get a limit instead. */
const containersBytes = 256 << 20;
let lab: Lab;
let root: string;

test.before('three managers, and a service with a route that writes to its log', async () => {
  lab = await Lab.up('busy-hosts', 3, 3);
  const serve = 'echo shop >/tmp/index.html; httpd -p 80 -h /tmp; while sleep 0.2; do date; done';
  await lab.tsctl([
    ...[
      'service',
      'create',
      '--name',
      'shop',
      '--replicas',
      '3',
      '--route',
      'https://shop.test=80',
    ],
    ...['--stop-signal', 'SIGKILL', 'busybox:latest', 'sh', '-c', serve],
  ]);
  root = await saveFile(lab, 'root.pem', await lab.tsctl(['certificate', 'ca', '--private']));
  for (const host of lab.hosts) await poll(`${host} responds`, () => visit(host));
});

registerLabCleanup(test, () => lab);

const visit = (host: string): Promise<string> => curl(lab, host, root, 'https://shop.test/');

/** Sets the files that this machine's version of cgroups has. */
function setGroup(path: string, settings: Readonly<Record<string, number>>): void {
  for (const dir of labGroupDirs(`${lab.name}${path}`))
    for (const [file, value] of Object.entries(settings))
      if (existsSync(`${dir}/${file}`)) writeFileSync(`${dir}/${file}`, String(value));
}

const logLines = async (pattern: RegExp): Promise<string[]> => {
  const logs = lab.hosts.map((host) => lab.tsctl(['lab', 'logs', '--name', lab.name, host]));
  return (await Promise.all(logs))
    .flatMap((log) => log.split('\n'))
    .filter((line) => pattern.test(line));
};

/** What must not change. */
const stableFacts = async (): Promise<unknown> => ({
  losses: await logLines(/node is down|raft role changed/),
  containers: await lab.runningOf('shop'),
});

const hostWith = async (isLeader: boolean): Promise<string> => {
  const format = '{{.description.hostname}} {{.managerStatus.isLeader}}';
  const lines = (await lab.tsctl(['node', 'inspect', '--format', format, ...lab.hosts]))
    .trim()
    .split('\n');
  return lines.find((line) => line.endsWith(' true') === isLeader)?.split(' ')[0] ?? '';
};

for (const [role, pauseMs] of [
  ['follower', 10_000],
  ['leader', 4000],
] as const)
  test.serial(`a ${role} that is paused for ${pauseMs / 1000} s loses nothing`, async (t) => {
    const before = await stableFacts();
    const host = await hostWith(role === 'leader');
    const faults = new LabFaults(lab);
    faults.signal(host, 'SIGSTOP');
    await delay(pauseMs);
    faults.signal(host, 'SIGCONT');
    await delay(5000);
    t.deepEqual(await stableFacts(), before);
  });

test.serial('hogs on every host cause no DOWN, election, new task or failed request', async (t) => {
  t.timeout(busyMs + 300_000);
  const before = await stableFacts();
  // The machine has other work: the whole lab gets the share of one program.
  setGroup('', { 'cpu.shares': 1024, 'cpu.weight': 100 });
  for (const host of lab.hosts)
    setGroup(`/${host}/tessera`, {
      'memory.limit_in_bytes': containersBytes,
      'memory.max': containersBytes,
    });
  for (const [name, script] of Object.entries(hogScripts(busyMs / 1000)))
    await lab.tsctl([
      ...['service', 'create', '--detach', '--name', name, '--mode', 'global'],
      ...[
        '--restart-condition',
        'none',
        '--stop-signal',
        'SIGKILL',
        'busybox:latest',
        'sh',
        '-c',
        script,
      ],
    ]);
  const end = performance.now() + busyMs;
  let slowestMs = 0;
  for (let round = 0; performance.now() < end; round++) {
    // Writes make the managers use their disks.
    await lab.tsctl(['node', 'update', '--label-add', `round=${round}`, 'host1']);
    for (const host of lab.hosts) {
      const beganMs = performance.now();
      t.is((await visit(host)).trim(), 'shop');
      slowestMs = Math.max(slowestMs, performance.now() - beganMs);
    }
    await delay(1000);
  }
  for (const name of Object.keys(hogScripts(0))) {
    const states = (await lab.tasks(name)).map(({ status }) => status.state);
    t.regex(states.join(), /^(?:(?:RUNNING|COMPLETE),?){3}$/i, `${name} has run on every host`);
  }
  await lab.tsctl(['service', 'rm', ...Object.keys(hogScripts(0))]);
  setGroup('', { 'cpu.shares': 3072, 'cpu.weight': 300 });
  t.log(`slowest request: ${Math.round(slowestMs)} ms`, await logLines(/host answers|stalled/));
  t.deepEqual(await stableFacts(), before);
});

test.serial('a host that is cut off or loses power gets no more time', async (t) => {
  const faults = new LabFaults(lab);
  for (const fault of ['cut', 'cutPower'] as const) {
    const host = await hostWith(false);
    const before = (await logLines(/host answers/)).length;
    const state = (): Promise<string> =>
      lab.tsctl(['node', 'inspect', '--format', '{{.status.state}}', host]);
    const beganMs = Date.now();
    await faults[fault](host);
    await poll(`${host} is DOWN`, async () => /down/i.test(await state()), { everyMs: 1000 });
    const atMs = await lab.tsctl(['node', 'inspect', '--format', '{{.status.changedAtMs}}', host]);
    t.log(`${fault}: DOWN after ${Number(atMs) - beganMs} ms`);
    t.is((await logLines(/host answers/)).length, before);
    if (fault === 'cutPower') return;
    await faults.heal(host);
    await poll(`${host} is READY`, async () => /ready/i.test(await state()), { everyMs: 1000 });
  }
});
