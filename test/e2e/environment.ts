/** Secrets in variables, addresses, startup checks, limits of containers and non-root users on real hosts. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import anyTest from 'ava';
import type { TestFn } from 'ava';
import { registerLabCleanup, Lab } from '#test/_support/lab';
import { LabFaults } from '#test/_support/lab-faults';
import { poll } from '#test/_support/poll';

const test = anyTest as TestFn<Record<string, never>>;
let lab: Lab;
let folder: string;

test.before('a lab of one host', async () => {
  lab = await Lab.up('environment', 1, 1);
  await lab.setHeartbeat('long');
  folder = await mkdtemp(join(tmpdir(), 'environment-'));
});
test.after.always(() => rm(folder, { recursive: true, force: true }));
registerLabCleanup(test, () => lab);

async function fileWith(name: string, text: string): Promise<string> {
  await writeFile(join(folder, name), text);
  return join(folder, name);
}

const idle = 'trap "exit 0" TERM; while :; do sleep 0.1; done';
const inTask = async (task: string, line: string): Promise<string> =>
  (await lab.tsctl(['exec', task, 'sh', '-c', line])).trim();
const running = async (service: string) =>
  (await lab.tasks(service)).find(({ status }) => status.state === 'RUNNING');

const [first, second] = ['first-Zq8$(X)$$w', 'second-Zq8'];
const stack = `
services:
  app:
    image: busybox:latest
    command: [sh, -c, '${idle}', '$$(URL)']
    environment:
      IP: '{{.Task.Address}}'
      NODE: '{{.Node.Address}}'
      URL: 'db://$$(PASSWORD)@$$(IP)'
    secrets:
      - db
      - {source: db, x-tessera: {env: PASSWORD}}
      - {source: db, x-tessera: {env: AGAIN}}
    post_start: [{command: [sh, -c, 'test -n "$$PASSWORD" && touch /dev/shm/hooked']}]
    healthcheck: {test: 'test "$$PASSWORD" = "$$(cat /run/secrets/db)"', interval: 1s}
    x-tessera: {expand-env: true, startup-cmd: 'test -e /dev/shm/hooked', update-monitor: 0s}
secrets:
  db: {file: db.txt}
`;

test.serial(
  'a secret in a variable reaches all processes, and neither the API nor a disk',
  async (t) => {
    await fileWith('db.txt', first);
    const deploy = ['stack', 'deploy', '-c', await fileWith('compose.yaml', stack), 'shop'];
    await lab.tsctl(deploy);
    await fileWith('db.txt', second);
    await fileWith('compose.yaml', stack.replace('AGAIN', 'OTHER'));
    const { stdout: plan } = await lab.tryTsctl([...deploy, '--dry-run']);
    t.regex(plan, /env=OTHER/);
    const task = await running('shop_app');
    const url = `db://${first}@${task?.status.address}`;
    const line = 'echo "$URL $AGAIN"; tr "\\0" "\\n" </proc/1/cmdline | tail -n 1';
    t.is(await inTask('shop_app', line), `${url} ${first}\n${url}`);
    const addresses = await lab.exec('host1', ['ip', '-o', '-4', 'address']);
    t.true(addresses.includes(` ${await inTask('shop_app', 'echo $NODE')}/`));

    const id = `${task?.id}.main`;
    const docker = ['curl', '-fsS', '--unix-socket', '/run/tessera/docker.sock'];
    const shown = await Promise.all([
      lab.tsctl(['service', 'inspect', 'shop_app']),
      lab.tsctl(['service', 'ps', 'shop_app', '--format', 'json']),
      lab.exec('host1', [...docker, 'http://docker/services/shop_app']),
      lab.exec('host1', [...docker, `http://docker/containers/shop_app.1.${task?.id}/json`]),
      lab.exec('host1', ['ctr', '-n', 'tessera', 'containers', 'info', id]),
    ]);
    t.notRegex(plan + shown.join(), /Zq8/);
    // Everything that the host has written, except /run, which is in memory outside labs.
    const plain = [
      '-q',
      '--name',
      'plain',
      '--env',
      'A=plain-Yk7',
      'busybox:latest',
      'sh',
      '-c',
      idle,
    ];
    await lab.tsctl(['service', 'create', ...plain]);
    const filesWith = async (text: string): Promise<string> =>
      (await lab.shell(`grep -rlsF -D skip --exclude-dir=run ${text} ${lab.stateOf('host1')}`))
        .stdout;
    t.regex(await filesWith('plain-Yk7'), /meta\.db/);
    t.is(await filesWith('Zq8'), '');
    t.regex((await lab.tryTsctl(['secret', 'rm', 'shop_db'])).stderr, /in use/);
  },
);

test.serial(
  'it survives a restart of the daemon and of the host, and follows a rotation',
  async (t) => {
    const has = (password: string) =>
      poll('the task has the password', async () => {
        const seen = await inTask('shop_app', 'echo "$PASSWORD"');
        return seen === password && (await running('shop_app'));
      });
    const before = await running('shop_app');
    new LabFaults(lab).signal('host1', 'SIGKILL');
    t.is(before?.id, (await has(first)).id);
    await lab.tsctl(['secret', 'rotate', 'shop_db', await fileWith('db.txt', second)]);
    await has(second);
    await lab.fault('kill', 'host1');
    await lab.start('host1');
    await has(second);
    await lab.tsctl(['stack', 'rm', 'shop']);
    await poll(
      'nothing is left',
      async () => (await lab.exec('host1', ['ls', '/run/tessera/secrets'])) === '',
    );
  },
);

test.serial('containers have their own limits, and non-root refuses root', async (t) => {
  const file = await fileWith(
    'web.yaml',
    `name: web
image: busybox:latest
args: [sh, -c, '${idle}']
limit-memory: 64m
user: '1000:7'
security-opt: [non-root]
sidecars:
  - {name: side, image: 'busybox:latest', args: [sh, -c, '${idle}'], limit-memory: 16m, user: ':5'}
`,
  );
  await lab.tsctl(['service', 'create', '-q', '--from', file]);
  const line =
    'id -u; id -g; cd /sys/fs/cgroup; cat memory.max || cat memory/memory.limit_in_bytes';
  t.is(await inTask('web', line), `1000\n7\n${64 << 20}`);
  const side = await lab.tsctl(['exec', '--container', 'side', 'web', 'sh', '-c', line]);
  t.is(side.trim(), `0\n5\n${16 << 20}`);

  const options = ['--security-opt', 'non-root', '--restart-condition', 'none'];
  await lab.tsctl(['service', 'create', '-d', '--name', 'root', ...options, 'busybox:latest']);
  const { id, status } = await poll('it is rejected', async () =>
    (await lab.tasks('root')).find((one) => one.status.state === 'REJECTED'),
  );
  t.regex(status.error ?? '', /^container main would run as root/);
  t.false((await lab.exec('host1', ['ctr', '-n', 'tessera', 'snapshots', 'ls'])).includes(id));
});
