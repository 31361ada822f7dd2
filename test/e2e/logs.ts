/** The logs of a worker through crashes, restarts, a dead drain and a flood. The tests run in order on one lab. */
import test from 'ava';
import { Lab, registerLabCleanup } from '#test/_support/lab';
import { LabFaults } from '#test/_support/lab-faults';
import { poll } from '#test/_support/poll';

let lab: Lab;
let crashed: readonly string[] = [];
const limitMib = 64;
const patient = { deadlineMs: 150_000, everyMs: 500 };
const create = ['service', 'create', '--detach', '--constraint', 'node.hostname==host2'];
const shared = ['--mount', 'type=bind,source=/run/shared,target=/shared'];

test.before('a worker, and a drain that nothing listens to', async () => {
  lab = await Lab.up('logs', 2, 1);
  await lab.setHeartbeat('long');
  await lab.exec('host2', ['mkdir', '/run/shared']);
  await lab.tsctl(['cluster', 'update', '--task-history-limit=2', `--log-disk-limit=${limitMib}m`]);
  await lab.tsctl(['log-drain', 'create', 'central', '--url', 'http://127.0.0.1:9428/in']);
});

registerLabCleanup(test, () => lab);

const linesOf = (text: string): string[] => text.split('\n').filter((line) => line !== '');
const shell = async (script: string): Promise<string[]> =>
  linesOf(await lab.exec('host2', ['sh', '-c', script]));
const search = async (...args: readonly string[]): Promise<string[]> =>
  linesOf(await lab.tsctl(['service', 'logs', ...args]));

test.serial(
  'after 50 crashes and a restart of all daemons, a search finds the first',
  async (t) => {
    const script = [
      'mkdir /shared/first 2>/dev/null && echo "panic: the first crash, $TESSERA_TASK_ID"',
      'echo "crash of $TESSERA_TASK_ID"',
      'echo $TESSERA_TASK_ID >>/shared/crashes',
      'exit 1',
    ].join('; ');
    await lab.tsctl([
      ...[...create, ...shared, '--name', 'crash', '--replicas', '4'],
      ...['--restart-delay', '10ms', '--restart-max-delay', '10ms'],
      ...['busybox:latest', 'sh', '-c', script],
    ]);
    const crashes = (): Promise<string[]> => shell('cat /run/shared/crashes');
    await poll('50 crashes', async () => (await crashes()).length >= 50, patient);
    await lab.tsctl(['service', 'scale', 'crash=0']);
    await lab.awaitRunning('crash', 0, { hosts: ['host2'] });
    crashed = await crashes();
    const faults = new LabFaults(lab);
    for (const host of lab.hosts) faults.signal(host, 'SIGKILL');
    const found = await poll(
      'an answer',
      () => search('--grep', 'panic: .* first', 'crash'),
      patient,
    );
    t.log(`${crashed.length} crashes; ${found.join()}`);
    t.is(found.length, 1);
    const [, prefix = '-', id = ''] =
      /^crash\.\d\.(\w+)@host2 \| .*, (\w+)$/.exec(found[0] ?? '') ?? [];
    t.true(id.startsWith(prefix) && crashed.includes(id));
    t.not((await lab.tryTsctl(['service', 'logs', id])).code, 0, 'its task has left the history');
    const all = await search('--raw', '--grep', '^crash of', 'crash');
    t.deepEqual(
      crashed.filter((one) => !all.includes(`crash of ${one}`)),
      [],
    );
    t.is(new Set(all).size, all.length);
    t.deepEqual(await search('--until', '1h', 'crash'), []);
  },
);

test.serial('a drain that comes back gets the lines that waited for it', async (t) => {
  const listed = (): Promise<string> => lab.tsctl(['log-drain', 'ls']);
  await poll('the failure', async () =>
    /Failing on host2: connection refused/.test(await listed()),
  );
  // The next attempt may be half a minute away.
  const receiver = `
    const missing = new Set(process.argv.slice(1));
    require('node:http').createServer(async (request, response) => {
      const body = await require('node:stream/consumers').text(request);
      for (const line of body.trim().split('\\n').map(JSON.parse))
        if (line.service === 'crash' && line.message === 'crash of ' + line.task_id)
          missing.delete(line.task_id);
      response.end(() => missing.size === 0 && process.exit(0));
    }).listen(9428, '127.0.0.1');
    setTimeout(() => process.exit(1), 55_000);`;
  await t.notThrowsAsync(lab.exec('host2', [process.execPath, '-e', receiver, ...crashed]));
});

test.serial('a flood stays within the limit, and costs no other service its logs', async (t) => {
  const tasks = 4;
  const mibEach = 50;
  const script = `yes ${'x'.repeat(127)} | head -c 262144 >/tmp/part
    for i in $(seq ${mibEach * 4}); do cat /tmp/part; sleep 0.05; done
    echo the end; echo >>/shared/done; exec sleep 3600`;
  const measure = `peak=0; until [ "$(wc -l </run/shared/done)" = ${tasks} ]; do
      now=$(du -sk /var/lib/tessera/logs | cut -f1); [ $now -le $peak ] || peak=$now; sleep 0.02
    done; echo $peak`;
  await shell('touch /run/shared/done');
  const [peakKib] = await Promise.all([
    lab.exec('host2', ['sh', '-c', measure], patient),
    lab.tsctl([
      ...[...create, ...shared, '--name', 'flood', '--replicas', String(tasks)],
      ...['--stop-grace-period', '0', 'busybox:latest', 'sh', '-c', script],
    ]),
  ]);
  const peakMib = Number(peakKib) / 1024;
  t.log(`${tasks * mibEach} MiB written; at most ${peakMib.toFixed(1)} of ${limitMib} MiB used`);
  t.true(peakMib > limitMib / 2 && peakMib <= limitMib);
  t.is((await search('--grep', 'the end', 'flood')).length, tasks);
  t.is((await search('--grep', 'first crash', 'crash')).length, 1);
  t.log(
    await poll('the loss is counted', async () => {
      const listed = await lab.tsctl(['log-drain', 'ls']);
      return /\dMiB +Failing/.test(listed) && listed;
    }),
  );
});

test.serial('a new service with the name of a removed one has none of its logs', async (t) => {
  await lab.tsctl(['service', 'rm', 'crash']);
  const { stderr } = await lab.tryTsctl(['service', 'logs', 'crash']);
  const [, id = ''] = /it was removed.*'tsctl service logs (\w+)'/.exec(stderr) ?? [];
  await lab.tsctl([...create, '--name', 'crash', '--replicas', '0', 'busybox:latest']);
  t.deepEqual(await search('crash'), []);
  t.is((await search('--grep', 'first crash', id)).length, 1, stderr);
  await lab.tsctl(['cluster', 'update', '--log-retention', '0']);
  await poll('the logs are removed', async () => {
    const kept = await shell('ls /var/lib/tessera/logs/kept');
    return kept.join() === 'state';
  });
  t.is((await shell('ls /var/lib/tessera/logs/*.out')).length, 4, 'those of running tasks stay');
});
