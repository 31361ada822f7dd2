/** Two workers whose only manager is off. The tests run in order on one lab. */
import test from 'ava';
import { registerLabCleanup, Lab } from '#test/_support/lab';
import type { RuntimeTask } from '#test/_support/lab';
import { poll } from '#test/_support/poll';

let lab: Lab;
let client: RuntimeTask;
let execs = 0;
const ctr = ['ctr', '-n', 'tessera', 'tasks'];
const requests = 16;
const long = { deadlineMs: 90_000 };
/** A task does not start its server while its host has the file /run/hold. */
const server =
  'echo begun; while [ -e /host/hold ]; do sleep 0.2; done; echo $NODE >/tmp/node; exec httpd -f -p 80 -h /tmp';

test.before('a server on each worker, a client on host3, and no manager', async () => {
  lab = await Lab.up('alone', 3, 1);
  await lab.setHeartbeat('long');
  await lab.tsctl(['network', 'create', '--isolated', 'front']);
  const create = ['service', 'create', '--network', 'front', '--stop-grace-period', '1s'];
  await lab.tsctl([
    ...[...create, '--name', 'client', '--constraint', 'node.hostname==host3'],
    ...['busybox:latest', 'sleep', '3600'],
  ]);
  await lab.tsctl([
    ...[...create, '--name', 'web', '--mode', 'global', '--constraint', 'node.role==worker'],
    ...['--allow-from', 'client', '--publish', '8080:80', '--env', 'NODE={{.Node.Hostname}}'],
    ...['--mount', 'type=bind,source=/run,target=/host,readonly'],
    ...['--health-cmd', 'test -e /tmp/node', '--health-start-period', '10m'],
    ...['busybox:latest', 'sh', '-c', server],
  ]);
  [client] = (await lab.awaitRunning('client', 1)) as [RuntimeTask];
  await answeredBy('host2 host3');
  await lab.setHeartbeat('default');
  await lab.fault('kill', 'host1');
});

registerLabCleanup(test, () => lab);

/** The different answers to many requests by virtual IP and by published port, and the number of addresses in DNS. */
async function answers(): Promise<string> {
  const many = (url: string, wget: string): string =>
    `for i in $(seq ${requests}); do timeout 1 ${wget} -qO- ${url} 2>/dev/null || { echo failed; break; }; done | sort -u | xargs`;
  const names = 'nslookup -type=a tasks.web | grep -c "^Address: "';
  const exec = [...ctr, 'exec', '--exec-id', `e${++execs}`, client.id, 'sh', '-c'];
  const inside = await lab.tryExec('host3', [
    ...exec,
    `${many('http://web/node', 'wget')}; ${names}`,
  ]);
  const published = many('http://127.0.0.1:8080/node', 'busybox wget');
  const outside = await lab.tryExec('host3', ['sh', '-c', published]);
  return `${inside.stdout}${outside.stdout}`;
}

async function answeredBy(hosts: string): Promise<void> {
  let last = '';
  const wanted = `${hosts}\n${hosts.split(' ').length}\n${hosts}\n`;
  await poll(`only ${hosts} answer`, async () => (last = await answers()) === wanted, {
    ...long,
    describe: () => last,
  });
}

for (const [host, other] of [
  ['host2', 'host3'],
  ['host3', 'host2'],
] as const)
  test.serial(`a task that crashed on ${host} is avoided until it is healthy again`, async (t) => {
    const [before] = (await lab.runningOf('web', [host])) as [RuntimeTask];
    await lab.exec(host, ['touch', '/run/hold']);
    await lab.exec(host, [...ctr, 'kill', '-s', 'KILL', before.id]);
    const again = await poll(
      'it is restarted',
      async () => (await lab.runningOf('web', [host])).find(({ pid }) => pid !== before.pid),
      long,
    );
    t.is(again.id, before.id);
    await answeredBy(other);
    await lab.exec(host, ['rm', '/run/hold']);
    await answeredBy('host2 host3');
  });

test.serial(
  'the task of a dead node is avoided, and runs again once the node has booted',
  async (t) => {
    await lab.fault('kill', 'host2');
    await answeredBy('host3');
    await lab.start('host2');
    await answeredBy('host2 host3');
    t.is((await lab.runningOf('web', ['host2'])).length, 1);
  },
);

test.serial(
  'the manager returns: tasks run on, and show their restarts and all output',
  async (t) => {
    const before = await lab.runningOf('web', ['host2', 'host3']);
    await lab.start('host1');
    const shown = await poll(
      'the restarts are reported',
      async () => {
        const { stdout } = await lab.tryTsctl(['service', 'ps', '--no-trunc', 'web']);
        return stdout.match(/without managers/g)?.length === 2 && stdout;
      },
      long,
    );
    t.log(shown, (await lab.tryTsctl(['why', 'web'])).stdout);
    t.regex(shown, /non-zero exit \(137\)/);
    const logs = await lab.tsctl(['service', 'logs', 'web']);
    t.is(logs.match(/begun/g)?.length, 5);
    await answeredBy('host2 host3');
    t.deepEqual(await lab.runningOf('web', ['host2', 'host3']), before);
  },
);
