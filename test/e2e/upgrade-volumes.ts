/** Volumes of a released version keep their data through an upgrade, and move between old and new nodes. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { HostPrograms } from '#test/_support/host-programs';
import { Lab, labsRoot, noRegistries, registerLabCleanup } from '#test/_support/lab';
import { LabFaults } from '#test/_support/lab-faults';
import { poll } from '#test/_support/poll';
import { releasedVersion } from '#test/_support/released';

const present = join(import.meta.dirname, '../..');
const patient = { deadlineMs: 180_000, everyMs: 1_000 };
const compose = `
services:
  db:
    image: busybox
    command: [sh, -c, 'trap "exit 0" TERM; sleep 1000000 & wait']
    volumes: [./data:/data]
`;

let lab: Lab;
let programs: HostPrograms;
let volume = '';
const written: string[] = [];

/** Deploys the stack from a new folder. */
async function deploy(tsctl: string, folder: string): Promise<void> {
  const cwd = join(labsRoot, lab.name, folder);
  mkdirSync(cwd);
  writeFileSync(join(cwd, 'compose.yaml'), compose);
  const { code, stderr } = await lab.shell(`'${tsctl}' stack deploy -c compose.yaml app`, { cwd });
  if (code !== 0) throw new Error(stderr);
}

const inTask = (script: string): Promise<string> =>
  poll('the task runs a command', () => lab.tsctl(['exec', 'app_db', 'sh', '-c', script]), patient);

/** Adds a file to the volume, and returns the contents of all its files. */
async function write(line: string): Promise<readonly string[]> {
  const output = await inTask(`echo '${line}' >/data/${written.length}; cat /data/*`);
  written.push(line);
  return output.trim().split('\n');
}

async function moveTo(host: string): Promise<void> {
  if ((await lab.runningOf('app_db', [host])).length > 0) return;
  await lab.tsctl(['volume', 'move', volume, host], patient);
  await lab.awaitRunning('app_db', 1, { hosts: [host], ...patient });
}

async function upgrade(host: string): Promise<void> {
  const faults = new LabFaults(lab);
  const old = faults.daemonPid(host);
  programs.replace(host, present, noRegistries);
  process.kill(old, 'SIGTERM');
  await poll(`${host} runs again`, () => faults.daemonPid(host) !== old, patient);
  const answers = () => lab.tsctl(['doctor', 'network', '--node', host]);
  await poll(`${host} answers the manager`, answers, patient);
}

test.before('a stack that the released version has deployed', async () => {
  const released = await releasedVersion('9cc264e');
  programs = new HostPrograms('old-volumes', 3, released);
  lab = await Lab.up('old-volumes', 3, 1, [], { installation: programs.installation });
  await lab.setHeartbeat('long');
  await deploy(join(released, 'bin/tsctl'), 'first');
  volume = (await lab.tsctl(['volume', 'ls', '--quiet'])).trim();
  await write('released');
});

registerLabCleanup(
  test,
  () => lab,
  async () => programs?.close(),
);

test.serial('an old manager moves a volume between an old and a new node', async (t) => {
  await moveTo('host3');
  await upgrade('host2');
  await moveTo('host2');
  t.deepEqual(await write('from old to new'), written);
  await moveTo('host3');
  t.deepEqual(await write('from new to old'), written);
});

test.serial('a new manager does the same', async (t) => {
  await upgrade('host1');
  await moveTo('host2');
  t.deepEqual(await write('from old to new'), written);
  await moveTo('host3');
  t.deepEqual(await write('from new to old'), written);
});

test.serial('after the upgrade, a deployment from another folder finds the data', async (t) => {
  await upgrade('host3');
  await lab.tsctl(['stack', 'rm', 'app']);
  await lab.awaitRunning('app_db', 0, patient);
  await deploy(join(present, 'bin/tsctl'), 'second');
  t.deepEqual(await write('deployed again'), written);
  t.is((await lab.tsctl(['volume', 'ls', '--quiet'])).trim(), volume);
});
