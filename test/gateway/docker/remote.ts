/** Docker's clients from another machine: with a client certificate, with a token, and through a real sshd. */
import { X509Certificate } from 'node:crypto';
import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import Dockerode from 'dockerode';
import { makeClientKey } from '#cli/docker/client-certificate-io';
import { attempt, run, succeeded } from '#test/_support/command';
import type { CommandResult } from '#test/_support/command';
import { cliVersions, dockerOf, dockerProgram } from '#test/_support/docker';
import type { CliVersion } from '#test/_support/docker';
import { scriptedPrograms } from '#test/_support/docker-programs';
import { freePort } from '#test/_support/free-port';
import { SimulatedLab } from '#test/_support/simulated-lab';
import { TestDaemon } from '#test/_support/test-daemon';

const main = join(import.meta.dirname, '../../../cli/main.ts');
let lab: SimulatedLab;
let port = 0;
const at = (...names: readonly string[]): string => join(lab.daemon('host1').directory, ...names);

/** The real program, for a person with the home folder `who`. */
const tsctl = (who: string, ...args: readonly string[]): Promise<CommandResult> =>
  attempt([process.execPath, main, ...args], {
    env: {
      XDG_CONFIG_HOME: at(who),
      DOCKER_CONFIG: at(who, 'docker'),
      PATH: `${at('bin')}:/usr/bin:/bin`,
    },
  });

async function docker(cli: CliVersion, who: string, line: string): Promise<string> {
  const env = { DOCKER_CONFIG: at(who, 'docker'), PATH: `${at('bin')}:/usr/bin:/bin` };
  const argv = ['env', '-u', 'DOCKER_HOST', await dockerProgram(cli), ...line.split(' ')];
  const { code, stdout, stderr } = await attempt(argv, { env });
  return code === 0 ? stdout.trim() : `failed: ${stderr.trim()}`;
}

async function setUp(): Promise<void> {
  TestDaemon.programs = scriptedPrograms('/nonexistent', () => []);
  lab = await SimulatedLab.up(1);
  port = await freePort();
}

let ready: Promise<void> | undefined;
test.after.always(() => ready?.then(() => lab.close()));

test.serial("long: a certificate has its user's role, until its token is removed", async (t) => {
  t.timeout(600_000);
  await (ready ??= setUp());
  const created = await lab.tsctl(['user', 'create', 'alice', '--role', 'viewer']);
  const [invitation = ''] = /TSINV-[\w@.:,-]+/.exec(created) ?? [];
  succeeded([], await tsctl('alice', 'context', 'create', 'prod', '--invitation', invitation));
  const exportIt = (...more: string[]) =>
    tsctl('alice', 'context', 'export', '--docker', 'prod', ...more);
  t.regex((await exportIt()).stderr, /needs the gateway port/);
  await lab.tsctl(['cluster', 'update', '--gateway-port', String(port)]);
  t.not((await exportIt('--role', 'admin')).code, 0);
  const { stdout, stderr } = await exportIt();
  t.is(stdout, 'prod\n', stderr);
  t.regex((await exportIt()).stderr, /docker context prod already exists/);
  const [, token = '', folder = ''] = /token rm (\S+)'.*DOCKER_CERT_PATH=(\S+)/s.exec(stderr) ?? [];
  t.is(statSync(join(folder, 'key.pem')).mode & 0o777, 0o600);

  for (const cli of cliVersions) {
    const as = (line: string): Promise<string> => docker(cli, 'alice', `--context prod ${line}`);
    t.regex(await as('node ls'), /\* +host1 +Ready/);
    t.regex(await as('node update --label-add a=b host1'), /^failed: .*admin/);
    t.regex(await as('swarm leave --force'), /^failed: .*run it there/);
    t.regex(await as('events --since 10m --until 0s'), /node /);
  }
  t.regex(await lab.tsctl(['audit']), new RegExp(`${token}.*UpdateNode`));

  const [ca, cert, key] = ['ca', 'cert', 'key'].map((name) =>
    readFileSync(join(folder, `${name}.pem`)),
  );
  const server = { host: '127.0.0.1', port, ca };
  const client = new Dockerode({ ...server, protocol: 'https', cert, key });
  t.like(await client.swarmInspect(), { JoinTokens: { Worker: '', Manager: '' } });
  const statusOf = (path: string, options: object): Promise<number | undefined> =>
    new Promise((resolve, reject) => {
      request({ ...server, path, agent: false, ...options }, (response) =>
        resolve(response.resume().statusCode),
      )
        .on('error', reject)
        .end();
    });
  t.is(await statusOf('/nodes', { cert, key }), 200);
  t.is(await statusOf('/v1.51/nodes', {}), 401);
  t.is(await statusOf('/v1.51/nodes', { cert, key, headers: { origin: 'https://a.test' } }), 403);
  const id = new X509Certificate(cert ?? '').subject.replace('CN=', '');
  const other = await makeClientKey();
  const forged = await other.certificatePem(id, Date.now(), Date.now() + 60_000);
  t.is(id.length, 25);
  t.is(await statusOf('/nodes', { cert: forged, key: other.keyPem }), 401);
  const bearer = (await lab.tsctl(['token', 'create', '-q', 'ci', '--role', 'viewer'])).trim();
  t.is(await statusOf('/nodes', { headers: { authorization: `Bearer ${bearer}` } }), 200);
  await lab.tsctl(['token', 'rm', token]);
  t.is(await statusOf('/nodes', { cert, key }), 401);
});

test.serial('long: over TLS, an exec goes on after the end of its input', async (t) => {
  t.timeout(600_000);
  await (ready ??= setUp());
  await lab.tsctl(['cluster', 'update', '--gateway-port', String(port)]);
  await lab.tsctl(['service', 'create', '-d', '--name', 'web', 'web:1']);
  await lab.awaitRunning('web', 1);
  const host = `unix://${lab.daemon('host1').socket}`;
  const flags = ['--docker', '--name', 'tls', '--role', 'admin'];
  succeeded(flags, await tsctl('carol', '-H', host, 'context', 'export', ...flags));
  for (const cli of cliVersions)
    for (const flag of ['-i=false', '-i'])
      t.is(await docker(cli, 'carol', `--context tls exec ${flag} web.1 say hi`), 'hi', cli);
});

/** An `ssh` that starts an sshd for each login, with a /run of its own. The account's home folder is `host`. */
async function installSsh(): Promise<void> {
  mkdirSync(at('bin'), { recursive: true });
  for (const name of ['server', 'shell', 'forced'])
    await run(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', at(name)]);
  const publicKey = (name: string): string => readFileSync(at(`${name}.pub`), 'utf8');
  const { socket } = dockerOf(lab.daemon('host1'));
  const files = {
    'bin/ssh': `#!/bin/sh\nexec /usr/bin/ssh -F ${at('ssh_config')} "$@"\n`,
    'bin/tsctl': `#!/bin/sh\nexec ${process.execPath} ${main} "$@"\n`,
    sshd: `#!/bin/sh\nmount -t tmpfs tmpfs /run && mkdir /run/sshd && exec /usr/sbin/sshd -i -f ${at('sshd_config')}\n`,
    authorized: `${publicKey('shell')}restrict,command="tsctl dial-stdio --docker ${socket}" ${publicKey('forced')}`,
    known_hosts: `* ${publicKey('server')}`,
    sshd_config: `HostKey ${at('server')}
AuthorizedKeysFile ${at('authorized')}
StrictModes no
UsePAM no
SetEnv PATH=${at('bin')}:/usr/bin:/bin DOCKER_CONFIG=${at('host', 'docker')}
`,
    ssh_config: `User ${userInfo().username}
IdentityFile ${at('%h')}
IdentitiesOnly yes
UserKnownHostsFile ${at('known_hosts')}
ProxyCommand unshare --mount ${at('sshd')}
`,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(at(name), text, { mode: 0o700 });
}

test.serial(
  "long: through SSH, docker gets the rights of the account's context or key",
  async (t) => {
    t.timeout(600_000);
    await (ready ??= setUp());
    await lab.tsctl(['cluster', 'update', '--gateway-port', String(port)]);
    await installSsh();
    const { socket } = lab.daemon('host1');
    const exportAs = async (who: string, host: string, ...more: string[]): Promise<string> =>
      succeeded(more, await tsctl(who, '-H', host, 'context', 'export', '--docker', ...more));
    await exportAs('bob', `ssh://shell${socket}`, '--name', 'remote');
    await exportAs('host', `unix://${socket}`);
    await exportAs('host', `unix://${socket}`, '--name', 'viewer', '--role', 'viewer');
    const change = 'node update --label-add a=b host1';
    for (const cli of cliVersions) {
      t.is(await docker(cli, 'bob', `-H ssh://forced ${change}`), 'host1');
      await docker(cli, 'host', 'context use tessera');
      t.is(await docker(cli, 'bob', `--context remote ${change}`), 'host1');
      await docker(cli, 'host', 'context use viewer');
      t.regex(await docker(cli, 'bob', '--context remote node ls'), /host1 +Ready/);
      t.regex(await docker(cli, 'bob', `--context remote ${change}`), /^failed: .*admin/);
    }
  },
);
