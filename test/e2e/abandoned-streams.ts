/** Clients that leave in the middle of a stream cost tesserad no files, and a paused task survives the loss of its daemon. */
import test from 'ava';
import { Lab, registerLabCleanup, tsctlPath } from '#test/_support/lab';
import { LabFaults } from '#test/_support/lab-faults';
import { poll } from '#test/_support/poll';

let lab: Lab;

/** Everything is larger than the windows and buffers between a task and its client. */
const program =
  "trap 'exit 0' TERM; seq 1 60000; head -c 33554432 /dev/urandom >/data/large; touch /tmp/up;" +
  ' while :; do sleep 1 & wait; done';
const onWorker = ['--constraint', 'node.hostname==host2'];

test.before('a lab with a talkative task on a worker', async () => {
  lab = await Lab.up('abandoned', 2, 1);
  await lab.setHeartbeat('long');
  const data = ['--mount', 'type=cluster,source=data,target=/data'];
  const health = ['--health-cmd', 'test -e /tmp/up'];
  const flags = ['-q', '--name', 'box', ...onWorker, ...data, ...health];
  await lab.tsctl(['service', 'create', ...flags, 'busybox:latest', 'sh', '-c', program]);
});

registerLabCleanup(test, () => lab);

const metric = async (host: string, name: string): Promise<number | undefined> => {
  const text = await lab.exec(host, ['curl', '-s', 'http://127.0.0.1:7378/metrics']);
  const value = new RegExp(`^${name} (\\S+)$`, 'm').exec(text)?.[1];
  return value === undefined ? undefined : Number(value);
};

/** Files and pipes of tasks that the daemon has open. */
async function openFiles(host: string): Promise<readonly string[]> {
  const list =
    'ls -l /proc/$(cat /run/lab/tesserad.pid)/fd 2>/dev/null; test -d /proc/$(cat /run/lab/tesserad.pid)';
  const lines = (await lab.exec(host, ['sh', '-c', list])).split('\n');
  return lines.filter((line) => /\.(out|err)$|\/data|\/exec\/|-> \/$|large/.test(line));
}

test.serial('every stream is closed when its client leaves early', async (t) => {
  const pids = (): readonly number[] => lab.hosts.map((host) => new LabFaults(lab).daemonPid(host));
  const pidsBefore = pids();
  const before = await openFiles('host2');
  const tsctl = `'${tsctlPath}'`;
  const readers = [
    ...Array.from({ length: 4 }, () => 'service logs box'),
    'service logs --follow box',
    'exec box cat /data/large',
    `run --rm ${onWorker.join(' ')} busybox:latest seq 1 5000000`,
    'cp box:/data -',
    'volume backup data -',
    'cluster backup -',
    'events --since 1h --until 0s',
  ];
  for (const reader of readers) {
    const { stdout, stderr } = await lab.shell(`${tsctl} ${reader} | head -c 1 | wc -c`);
    t.is(stdout.trim(), '1', `${reader}: ${stderr}`);
  }
  const cut = `${tsctl} cp box:/data - | head -c 20000000`;
  for (const writer of ['cp - box:/tmp', 'image load -'])
    t.not((await lab.shell(`${cut} | ${tsctl} ${writer}`)).code, 0, writer);
  // A handle is either still open, or the garbage collector has closed it and it was counted.
  let open: readonly string[] = [];
  await poll(
    'no files are open',
    async () => (open = await openFiles('host2')).length <= before.length,
    {
      describe: () => open.join('\n'),
    },
  );
  for (const host of lab.hosts) t.is(await metric(host, 'tessera_leaked_file_handles_total'), 0);
  t.deepEqual(pids(), pidsBefore);
});

/** Runs a command for the task's freezer, `$file`, with the values `$frozen` and `$thawed`. */
const withFreezer = (command: string): Promise<string> =>
  lab.exec('host2', [
    'sh',
    '-c',
    `file=$(ls /sys/fs/cgroup/freezer/tessera/*.main/freezer.state 2>/dev/null) frozen=FROZEN thawed=THAWED
    [ -n "$file" ] || { file=$(ls /sys/fs/cgroup/tessera/*.main/cgroup.freeze) frozen=1 thawed=0; }
    ${command}`,
  ]);

test.serial('a task that was left paused resumes when tesserad starts', async (t) => {
  await poll('only one task is left', async () => (await lab.running(['host2'])).length === 1);
  await withFreezer('echo $frozen >$file');
  new LabFaults(lab).signal('host2', 'SIGKILL');
  await poll('it is thawed', () => withFreezer('grep -x $thawed $file'));
  t.is(await poll('it answers', () => lab.tsctl(['exec', 'box', 'echo', 'up'])), 'up\n');
});

test.serial('a host with a paused task can be powered off', async (t) => {
  await withFreezer('echo $frozen >$file');
  await t.notThrowsAsync(lab.fault('kill', 'host2'));
});
