/** The usage history on real hosts: the kernel's counters, a real kill, a restart, and a proposal that is pasted. */
import test from 'ava';
import { Lab, registerLabCleanup, tsctlPath } from '#test/_support/lab';
import { LabFaults } from '#test/_support/lab-faults';
import { poll } from '#test/_support/poll';

let lab: Lab;
registerLabCleanup(test, () => lab);

const MiB = 2 ** 20;
const patient = { everyMs: 3_000, deadlineMs: 180_000 };

interface Metric {
  readonly max?: number;
  readonly values: readonly (number | null)[];
}
interface Series {
  readonly startMs: number;
  readonly stepMs: number;
  readonly cpuPercent: Metric;
  readonly memoryBytes: Metric;
  readonly tasks: Metric;
}

async function history(...args: readonly string[]): Promise<readonly Series[]> {
  return JSON.parse(
    await lab.tsctl(['stats', '--since', '30m', '--format', 'json', ...args]),
  ) as Series[];
}

const fullSteps = ({ tasks }: Series): number => tasks.values.filter((count) => count === 2).length;

test.before(async () => {
  lab = await Lab.up('usage', 2, 1);
  await lab.setHeartbeat('long');
  const create = (name: string, flags: readonly string[], script: string) =>
    lab.tsctl([
      'service',
      'create',
      '-d',
      '--name',
      name,
      '--stop-grace-period',
      '1s',
      ...flags,
      'busybox:latest',
      'sh',
      '-c',
      script,
    ]);
  const hold = 'dd if=/dev/zero of=/dev/shm/held bs=1M count=20; while :; do :; done';
  await create('busy', ['--mode', 'global', '--limit-cpu', '0.05'], hold);
  const small = ['--limit-memory', '16m', '--memory-swap', '16m', '--restart-condition', 'none'];
  await create('greedy', small, 'exec dd if=/dev/zero of=/dev/null bs=60M count=1');
});

test.serial(
  'a service has the CPU time that its limit allows and the memory that it holds',
  async (t) => {
    await poll(
      'four samples',
      async () => (await history('busy')).every((one) => fullSteps(one) >= 4),
      patient,
    );
    const [busy] = await history('busy');
    t.log(await lab.tsctl(['stats', '--since', '2m', '--tasks']));
    // Two tasks of 5 % each; less on a busy machine.
    const cpu = busy?.cpuPercent.values.at(-1) ?? 0;
    t.true(cpu > 1 && cpu < 12, `${cpu} %`);
    const memory = busy?.memoryBytes.values.at(-1) ?? 0;
    t.true(memory > 40 * MiB && memory < 60 * MiB, `${memory} bytes`);
    const nodes = await history('--nodes');
    t.deepEqual(
      nodes.map(({ memoryBytes }) => (memoryBytes.max ?? 0) > 40 * MiB),
      [true, true],
    );
  },
);

test.serial('the proposal for a killed service can be pasted, and lets it finish', async (t) => {
  const text = await lab.tsctl(['stats', '--recommend', 'greedy']);
  t.log(text);
  t.regex(text, /ran out of memory once at a limit of up to 16MiB/);
  const pasted = await lab.shell(`tsctl() { '${tsctlPath}' "$@" --detach; }\n${text}`);
  t.is(pasted.code, 0, pasted.stderr);
  await poll(
    'the task completes',
    async () => /complete/i.test(await lab.tsctl(['service', 'ps', 'greedy'])),
    patient,
  );
});

test.serial('the history survives a restart of all daemons', async (t) => {
  const [before] = await history('busy');
  const faults = new LabFaults(lab);
  const pids = lab.hosts.map((host) => faults.daemonPid(host));
  for (const pid of pids) process.kill(pid, 'SIGTERM');
  await poll(
    'the daemons run again',
    async () => lab.hosts.every((host) => !pids.includes(faults.daemonPid(host))),
    patient,
  );
  const timesOf = (one: Series | undefined): readonly number[] =>
    one?.tasks.values.flatMap((count, at) =>
      count === 2 ? [one.startMs + at * one.stepMs] : [],
    ) ?? [];
  const last = timesOf(before).at(-1) ?? 0;
  await poll(
    'a new sample',
    async () => timesOf((await history('busy'))[0]).some((atMs) => atMs > last + 20_000),
    patient,
  );
  const [after] = await history('busy');
  t.deepEqual(
    timesOf(after).filter((atMs) => atMs <= last),
    timesOf(before),
  );
  t.true((after?.cpuPercent.max ?? 0) < 15, 'adopted containers cause no spike');
});
