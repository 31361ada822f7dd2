/** Docker's commands for containers and images, against real containers on two hosts. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import test from 'ava';
import { run } from '#test/_support/command';
import { DockerClients } from '#test/_support/docker';
import { Lab, registerLabCleanup } from '#test/_support/lab';
import { poll } from '#test/_support/poll';

let lab: Lab;
let clients: DockerClients;
let folder: string;

test.before('a lab of two hosts', async () => {
  lab = await Lab.up('dcontainers', 2, 1);
  clients = new DockerClients(join(dirname(lab.socketOf('host1')), 'docker.sock'));
  folder = await mkdtemp(join(tmpdir(), 'docker-containers-'));
});

registerLabCleanup(test, () => lab);
test.after.always(() => rm(folder, { recursive: true, force: true }));

const docker = async (...args: readonly string[]): Promise<string> =>
  (await clients.run(args)).trim();

test.serial('run passes on input, output and the exit code', async (t) => {
  const args = ['run', '--rm', '-i', 'busybox', 'sh', '-c', 'tr a-z A-Z; echo bad >&2; exit 3'];
  const { code, stdout, stderr } = await clients.attempt(args, { input: 'hello\n' });
  t.deepEqual([code, stdout, stderr], [3, 'HELLO\n', 'bad\n']);
});

test.serial('a task on a worker is a container for logs, exec, cp and kill', async (t) => {
  const script = 'trap "exit 7" USR1; echo up; while :; do sleep 0.1; done';
  const create = ['service', 'create', '--name', 'web', '--constraint', 'node.hostname==host2'];
  await lab.tsctl([...create, '--restart-condition', 'none', 'busybox', 'sh', '-c', script]);
  const id = await docker('ps', '-q', '--filter', 'label=com.docker.swarm.service.name=web');
  await poll('its first line', async () => (await docker('logs', id)) === 'up');
  const [sent, back] = [join(folder, 'sent'), join(folder, 'back')];
  await writeFile(sent, 'some data');
  await docker('cp', sent, `${id}:/file`);
  t.is(await docker('exec', id, 'cat', '/file'), 'some data');
  await docker('cp', `${id}:/file`, back);
  t.is(await readFile(back, 'utf8'), 'some data');
  await docker('kill', '--signal', 'USR1', id);
  t.is(await docker('wait', id), '7');
});

test.serial(
  'an image that is tagged, saved, removed and loaded keeps its ID and runs',
  async (t) => {
    const idOf = (name: string): Promise<string> =>
      docker('image', 'inspect', '-f', '{{.Id}}', name);
    const archive = join(folder, 'copy.tar');
    await docker('tag', 'busybox', 'copy:1');
    await docker('save', '-o', archive, 'copy:1');
    t.regex(await run(['tar', '-tf', archive]), /^manifest\.json$/m);
    await docker('rmi', 'copy:1');
    await t.throwsAsync(idOf('copy:1'), { message: /No such image/ });
    t.regex(await docker('load', '-i', archive), /^Loaded image: copy:1$/m);
    t.is(await idOf('copy:1'), await idOf('busybox'));
    t.is(await docker('run', '--rm', 'copy:1', 'echo', 'ok'), 'ok');
  },
);
