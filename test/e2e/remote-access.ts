/**
 * A machine that is not in the cluster deploys, reads logs, runs and copies: through a real sshd, as an invited user and with
 * a token, before and after the leader loses power.
 */
import { appendFile, copyFile, mkdir, readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import test from 'ava';
import { hostAddress } from '#cli/lab/names';
import { loadLab } from '#cli/lab/state-io';
import { run } from '#test/_support/command';
import { chromiumPath, launchBrowser, Tab } from '#test/_support/dashboard/browser';
import { busyboxArchive, Lab, labsRoot, registerLabCleanup } from '#test/_support/lab';
import { LabFaults } from '#test/_support/lab-faults';
import { Laptop } from '#test/_support/laptop';
import type { Session } from '#test/_support/laptop';
import { poll } from '#test/_support/poll';

/** Each way in has a stack of the same name. */
const ways = ['ssh', 'user', 'token'] as const;
type Way = (typeof ways)[number];

/** Runs sshd and all tasks. */
const entry = 'host2';
const passphrase = 'open sesame';

let lab: Lab;
let laptop: Laptop;
let addresses: readonly string[] = [];
const envOf: Record<Way, Readonly<Record<string, string>>> = {
  ssh: { TESSERA_CONTEXT: 'ssh' },
  user: { TESSERA_CONTEXT: 'user' },
  token: {},
};

const tsctl = (way: Way, ...args: readonly string[]): Promise<string> =>
  laptop.tsctl(args, { env: envOf[way] });

/** The accounts exist only in the host's mount namespace. alice is in the group tessera, and her login is chatty. */
async function startSshd(): Promise<void> {
  const at = (name: string): string => join(laptop.folder, name);
  for (const [name, secret] of Object.entries({ server: '', key: '', locked: passphrase }))
    await run(['ssh-keygen', '-q', '-t', 'ed25519', '-N', secret, '-f', at(name)]);
  await run(['chown', '65534', at('key'), at('locked')]);
  const publicKey = (name: string): Promise<string> => readFile(at(`${name}.pub`), 'utf8');
  await mkdir(at('alice/.ssh'), { recursive: true });
  const files = {
    'alice/.ssh/rc': 'echo Welcome, alice\n',
    authorized: `${await publicKey('key')}${await publicKey('locked')}`,
    known_hosts: `manager ${await publicKey('server')}`,
    sshd_config: `Port 2222
HostKey ${at('server')}
AuthorizedKeysFile ${at('authorized')}
StrictModes no
UsePAM no
AuthenticationMethods publickey
PidFile none
SetEnv PATH=${at('bin')}:/usr/bin:/bin
`,
    ssh_config: `Host unknown
  HostKeyAlias other
Host locked
  IdentityFile ${at('locked')}
Host * !locked
  IdentityFile ${at('key')}
Host *
  HostName ${addresses[1] ?? ''}
  HostKeyAlias manager
  UserKnownHostsFile ${at('known_hosts')}
  StrictHostKeyChecking yes
  RequestTTY force
  RemoteCommand tmux attach
`,
  };
  for (const [name, text] of Object.entries(files)) await writeFile(at(name), text);
  for (const [name, lines] of Object.entries({
    passwd: `alice:*:61001:61001::${at('alice')}:/bin/sh\nbob:*:61002:61002::/:/bin/sh\n`,
    group: 'tessera:x:61000:alice\n',
  })) {
    const others = (await readFile(`/etc/${name}`, 'utf8')).replace(
      /^(?:tessera|alice|bob):.*\n/gm,
      '',
    );
    await writeFile(at(name), `${others}${lines}`);
    await lab.exec(entry, ['mount', '--bind', at(name), `/etc/${name}`]);
  }
  // tesserad looks for the group when it starts.
  await lab.exec(entry, ['sh', '-c', 'kill "$(cat /run/lab/tesserad.pid)"']);
  await poll(
    'the socket has the group',
    async () => (await stat(lab.socketOf(entry))).gid === 61_000,
  );
  await lab.exec(entry, ['mkdir', '-p', '/run/sshd']);
  await lab.exec(entry, ['/usr/sbin/sshd', '-f', at('sshd_config'), '-E', at('sshd.log')]);
}

async function writeStack(
  way: Way,
  word: string,
  source = 'image: busybox:latest',
): Promise<string> {
  const path = join(laptop.home, `${way}.yaml`);
  await writeFile(
    path,
    `services:
  web:
    ${source}
    stop_signal: SIGKILL
    command: [sh, -c, 'i=0; while :; do echo ${word} $$((i+=1)); sleep 1; done']
`,
  );
  return path;
}

test.before('three managers, and a laptop', async () => {
  lab = await Lab.up('remote-access', 3, 3);
  await lab.setHeartbeat('long');
  const { index } = loadLab(labsRoot, lab.name);
  addresses = [1, 2, 3].map((host) => hostAddress(index, host));
  for (const host of lab.hosts.filter((one) => one !== entry))
    await lab.tsctl(['node', 'update', '--availability', 'drain', host]);
  laptop = await Laptop.start(lab);
  await startSshd();
});

registerLabCleanup(
  test,
  () => lab,
  async () => await laptop?.close(),
);

test.serial('the laptop gets in by ssh, by invitation and by token', async (t) => {
  await laptop.tsctl(['context', 'create', 'ssh', '--host', 'ssh://alice@prod:2222']);
  await poll('the restarted manager answers', () => tsctl('ssh', 'node', 'ls'));
  const deployer = (way: Way): readonly string[] => ['-q', '--role', 'deployer', '--stack', way];
  const invitation = await tsctl('ssh', 'user', 'create', 'carol', ...deployer('user'));
  await laptop.tsctl(['context', 'create', 'user', '--invitation', '-'], { input: invitation });
  envOf.token = {
    TESSERA_HOST: addresses.map((address) => `${address}:7377`).join(','),
    TESSERA_TOKEN: (await tsctl('ssh', 'token', 'create', 'ci', ...deployer('token'))).trim(),
  };
  await Promise.all(
    ways.map(async (way) => {
      await tsctl(way, 'stack', 'deploy', '-c', await writeStack(way, 'first'), way);
      t.regex(await tsctl(way, 'service', 'logs', `${way}_web`), /first 1$/m, way);
    }),
  );
  for (const way of ['user', 'token'] as const)
    t.is(await tsctl(way, 'stack', 'ls', '--format', '{{.Name}}'), `${way}\n`);
});

test.serial('the dashboard works through ssh and as a user, without a gateway port', async (t) => {
  const browser = await launchBrowser(await laptop.inNetwork(chromiumPath));
  t.teardown(() => browser.close());
  for (const [way, services] of [
    ['ssh', 3],
    ['user', 1],
  ] as const) {
    const session = laptop.open(['dashboard'], envOf[way]);
    await session.awaitText(/Ctrl-C/);
    const tab = await Tab.open(browser, /http:\S+/.exec(session.shown())?.[0] ?? '');
    await tab.settled();
    await tab.visit('/services');
    t.is(await tab.page.getByRole('link', { name: /_web$/ }).count(), services);
    await tab.visit(`/logs?stack=${way}`);
    await tab.page
      .getByText(/first \d/)
      .first()
      .waitFor();
    t.deepEqual(tab.problems, []);
    session.child.stdin.write('\x03');
    t.is(await session.exitCode, 0, session.shown());
  }
});

test.serial('failures of the real ssh say what to do', async (t) => {
  for (const [host, message] of [
    ['alice@unknown:2222', /the host key of unknown is not known: run 'ssh -p 2222 alice@unknown'/],
    ['mallory@prod:2222', /the SSH login was refused .*check the user and the key/],
    ['bob@prod:2222', /run 'usermod -aG tessera bob' as root on prod/],
    ['alice@prod:2223', /Connection refused: check that 'ssh -p 2223 alice@prod' works/],
    ['alice@prod:2222/run/none.sock', /on prod: cannot reach tesserad at \/run\/none.sock/],
  ] as const) {
    const { code, stderr } = await laptop.tryTsctl(['--host', `ssh://${host}`, 'node', 'ls']);
    t.is(code, 1, host);
    t.regex(stderr, message);
  }
});

test.serial('ssh can ask for a passphrase, and Ctrl-C reaches the task through it', async (t) => {
  const script = 'trap "echo caught; exit 7" INT; echo running; while :; do sleep 0.2; done';
  const host = 'ssh://alice@locked:2222';
  const session = laptop.open(['--host', host, 'exec', 'ssh_web.1', 'sh', '-c', script]);
  await session.awaitText(/Enter passphrase/);
  session.child.stdin.write(`${passphrase}\r`);
  await session.awaitText(/running/);
  session.child.stdin.write('\u0003');
  t.is(await session.exitCode, 7, session.shown());
  t.regex(session.shown(), /caught/);
});

test.serial('followed logs continue without a gap when the leader loses power', async (t) => {
  const sessions = ways.map((way) =>
    laptop.open(['service', 'logs', '-f', `${way}_web`], envOf[way]),
  );
  const numbers = (session: Session): number[] =>
    [...session.shown().matchAll(/first (\d+)\r/g)].map(([, number]) => Number(number));
  for (const session of sessions) await session.awaitText(/first 1\r/);
  const [, leader = ''] = /(host\d).*Leader/.exec(await tsctl('ssh', 'node', 'ls')) ?? [];
  t.not(leader, entry);
  new LabFaults(lab).cutPower(leader);
  for (const session of sessions) {
    // Later than any line that was on its way.
    await session.awaitText(new RegExp(`first ${numbers(session).length + 3}\r`));
    const seen = numbers(session);
    t.deepEqual(
      seen,
      seen.map((_, at) => at + 1),
    );
    session.child.stdin.write('\u0003');
    await session.exitCode;
  }
});

for (const way of ways)
  test.serial(`without that leader, deploy, exec -it and cp work by ${way}`, async (t) => {
    await tsctl(way, 'stack', 'deploy', '-c', await writeStack(way, 'second'), way);
    const task = `${way}_web.1`;
    const session = laptop.open(['exec', '-it', task, 'sh'], envOf[way]);
    await session.awaitText(/# /);
    session.child.stdin.write('tty; exit 3\r');
    t.is(await session.exitCode, 3, session.shown());
    t.regex(session.shown(), /\/dev\/(?:pts\/\d|console)/);

    await mkdir(join(laptop.home, way, 'inner'), { recursive: true });
    await copyFile(busyboxArchive, join(laptop.home, way, 'inner/file'));
    await tsctl(way, 'cp', way, `${task}:/tmp/there`);
    await tsctl(way, 'cp', `${task}:/tmp/there`, `${way}-back`);
    const back = await readFile(join(laptop.home, `${way}-back/inner/file`));
    t.true(back.equals(await readFile(busyboxArchive)));
  });

test.serial('an image that is built on the laptop is deployed', async (t) => {
  const at = (name: string): string => join(laptop.folder, name);
  const places = ['graphroot', 'runroot'].map((name) => `${name} = "${at(name)}"`);
  await writeFile(at('storage.conf'), `[storage]\ndriver = "vfs"\n${places.join('\n')}\n`);
  const env = {
    CONTAINERS_STORAGE_CONF: at('storage.conf'),
    BUILDAH_ISOLATION: 'chroot',
    DOCKER_HOST: `unix://${at('no-docker.sock')}`,
  };
  await mkdir(at('app'));
  const busybox = (await run(['sh', '-c', 'command -v busybox'])).trim();
  await copyFile(busybox, at('app/busybox'));
  const programs = ['sh', 'sleep', 'tail'].map((name) => `COPY busybox /bin/${name}\n`).join('');
  await writeFile(at('app/Dockerfile'), `FROM scratch\n${programs}COPY note /note\n`);
  for (const way of ['token', 'ssh'] as const) {
    await appendFile(at('app/note'), `${way}\n`);
    const file = await writeStack(way, 'built', `build: ${at('app')}`);
    await laptop.tsctlAsRoot(['stack', 'deploy', '-c', file, way], { ...env, ...envOf[way] });
    t.is(await tsctl(way, 'exec', `${way}_web.1`, 'tail', '-n1', '/note'), `${way}\n`);
  }
});

test.serial('no process stays behind, even if tsctl is killed', async (t) => {
  t.deepEqual(await laptop.processes(), []);
  const session = laptop.open(['service', 'logs', '-f', 'ssh_web'], envOf.ssh);
  await session.awaitText(/built 1\r/);
  const pids = await laptop.processes();
  const names = await Promise.all(pids.map((pid) => readFile(`/proc/${pid}/comm`, 'utf8')));
  t.is(names.length, 2);
  process.kill(Number(pids[names.findIndex((name) => name !== 'ssh\n')]), 'SIGKILL');
  await poll('ssh has exited', async () => (await laptop.processes()).length === 0);
});
