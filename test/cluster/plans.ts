/** Plans with simulated containers: what a dry run predicts, what actually happens, and plans made stale by other changes. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import anyTest from 'ava';
import type { TestFn } from 'ava';
import type { CommandResult } from '#test/_support/command';
import { poll } from '#test/_support/poll';
import { SimulatedLab } from '#test/_support/simulated-lab';

const test = anyTest as TestFn<Record<string, never>>;
/** Long enough for a busy machine. */
const deadlineMs = 240_000;

let lab: SimulatedLab;
let folder: string;

test.before('a lab of three hosts', async () => {
  folder = await mkdtemp(join(tmpdir(), 'plans-'));
  lab = await SimulatedLab.up(3);
});

test.after.always(async () => {
  await lab.close();
  await rm(folder, { recursive: true, force: true });
});

const composeFile = `
services:
  db: { image: busybox:latest, command: sleep 1d, healthcheck: { test: [CMD, "true"], interval: 1s } }
  web:
    image: busybox:latest
    command: sleep 1d
    environment: { LEVEL: "\${LEVEL:-info}" }
    depends_on: { db: { condition: service_healthy } }
    deploy: { replicas: 4, update_config: { parallelism: 2 } }
`;

interface Planned {
  readonly name: string;
  readonly toHostname: string;
}

async function stack(env: Readonly<Record<string, string>>, ...flags: readonly string[]) {
  const path = join(folder, 'compose.yaml');
  await writeFile(path, composeFile);
  const line = ['stack', 'deploy', '-c', path, ...flags, 'shop'];
  return await lab.tryTsctl(line, { env, deadlineMs });
}

/** The node of each running task, by name. */
async function places(): Promise<Readonly<Record<string, string>>> {
  const format = '{{.Name}} {{.Node}} {{.DesiredState}}';
  const lines = await lab.tsctl(['stack', 'ps', 'shop', '--format', format]);
  const running = lines.split('\n').filter((line) => line.endsWith('Running'));
  return Object.fromEntries(running.map((line) => line.split(' ').slice(0, 2)));
}

async function planned(result: Promise<CommandResult>): Promise<Readonly<Record<string, string>>> {
  const { code, stdout, stderr } = await result;
  if (code !== 2) throw new Error(`exit ${code}: ${stdout}${stderr}`);
  const { tasks = [] } = JSON.parse(stdout) as { readonly tasks?: readonly Planned[] };
  return Object.fromEntries(tasks.map((task) => [task.name, task.toHostname]));
}

test.serial('tasks run where the deployment plan predicted', async (t) => {
  const first = await planned(stack({}, '--dry-run', '--format', 'json'));
  t.is(Object.keys(first).length, 5);
  t.is((await stack({})).code, 0);
  t.deepEqual(await places(), first);
  const same = await stack({}, '--dry-run');
  t.deepEqual([same.code, same.stdout], [0, 'Nothing would change.\n']);
  const next = await planned(stack({ LEVEL: 'debug' }, '--dry-run', '--format', 'json'));
  t.deepEqual(Object.keys(next), ['shop_web.1', 'shop_web.2', 'shop_web.3', 'shop_web.4']);
  t.is((await stack({ LEVEL: 'debug' })).code, 0);
  t.deepEqual(await places(), { ...first, ...next });
});

test.serial('a plan is applied only while it is still accurate', async (t) => {
  const path = join(folder, 'shop.plan');
  const plan = (): Promise<CommandResult> => stack({ LEVEL: 'trace' }, '--plan-out', path);
  t.is((await plan()).code, 2);
  await lab.tsctl(['node', 'drain', 'host2'], { deadlineMs });
  await poll('all tasks run on other nodes', async () => {
    const format = '{{.Node}} {{.DesiredState}} {{.CurrentState}}';
    const lines = (await lab.tsctl(['stack', 'ps', 'shop', '--format', format])).split('\n');
    const moved = lines.filter((line) => /^host[13] Running Running/.test(line));
    return moved.length === 5 && !lines.some((line) => /^host2 \S+ Running/.test(line));
  });
  const refused = await lab.tryTsctl(['apply', path], { deadlineMs });
  t.is(refused.code, 1);
  t.regex(refused.stderr, /nothing was changed, .* would run on host\d now, not run on host2/);
  t.is((await plan()).code, 2);
  const { code, stdout, stderr } = await lab.tryTsctl(['apply', path], { deadlineMs });
  t.is(code, 0, stdout + stderr);
  t.is((await stack({ LEVEL: 'trace' }, '--dry-run')).code, 0, 'nothing is left to do');
});
