/** `docker swarm`, `node`, `info` and `events` against complete daemons. */
import { X509Certificate } from 'node:crypto';
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import test from 'ava';
import { nodeManager } from '#manager/manager-io';
import { ControlService } from '#proto';
import { cliVersions, dockerOf } from '#test/_support/docker';
import { info } from '#test/_support/daemon-cluster';
import { poll } from '#test/_support/poll';
import { SimulatedLab } from '#test/_support/simulated-lab';
import { TestDaemon } from '#test/_support/test-daemon';

interface Versioned {
  readonly ID: string;
  readonly Version: { readonly Index: number };
  readonly Spec: object;
  readonly TLSInfo: Readonly<Record<string, string>>;
}

test('dockerode reads and changes the swarm and a node, and what Docker lacks survives', async (t) => {
  const lab = await SimulatedLab.up(1);
  t.teardown(() => lab.close());
  const docker = dockerOf(lab.daemon('host1'));
  const client = await docker.dockerode();
  await lab.tsctl(['node', 'update', '--taint', 'gpu:PreferNoSchedule', 'host1']);
  await lab.tsctl(['cluster', 'update', '--image-disk-limit', '70']);
  t.like(await docker.http('HEAD /_ping'), { headers: { swarm: 'active/manager' } });
  t.like(await client.version(), { ApiVersion: '1.51', MinAPIVersion: '1.24' });
  t.like(await client.info(), { Name: 'host1', Swarm: { ControlAvailable: true, Nodes: 1 } });

  const node = client.getNode('host1');
  const Spec = { Role: 'manager', Availability: 'pause', Labels: { zone: 'a' } };
  await poll('the node is updated, without a write of its status in between', async () => {
    const { Index } = ((await node.inspect()) as Versioned).Version;
    const { status, text } = await docker.http(`POST /nodes/host1/update?version=${Index}`, Spec);
    if (status !== 500) t.is(status, 200, text);
    return status === 200;
  });
  t.like(await node.inspect(), { Spec, ManagerStatus: { Leader: true } });
  t.regex(await lab.tsctl(['node', 'inspect', 'host1']), /gpu/);
  await t.throwsAsync(node.update({ version: 1, ...Spec }), { message: /out of sequence/ });
  await t.throwsAsync(client.getNode('x-y').inspect(), { message: /404.*node x-y not found/ });
  const count = async (filters: object): Promise<number> =>
    (await client.listNodes({ filters: JSON.stringify(filters) })).length;
  const filters = [{ 'node.label': ['zone=a'] }, { name: ['ho'] }, { role: ['worker'] }];
  t.deepEqual(await Promise.all(filters.map(count)), [1, 1, 0]);

  const swarm = (await client.swarmInspect()) as Versioned;
  const root = new X509Certificate(swarm.TLSInfo['TrustRoot'] ?? '');
  const key = root.publicKey.export({ type: 'spki', format: 'der' });
  t.is(swarm.TLSInfo['CertIssuerPublicKey'], key.toString('base64'));
  const version = swarm.Version.Index;
  const external = { CAConfig: { ExternalCAs: [{ URL: 'https://ca.test' }] } };
  await t.throwsAsync(client.swarmUpdate({ version, ...external }), { message: /ExternalCAs/ });
  const changed = { Labels: { a: 'b' }, Orchestration: { TaskHistoryRetentionLimit: 0 } };
  await client.swarmUpdate({ version, ...swarm.Spec, ...changed });
  t.deepEqual(((await client.swarmInspect()) as Versioned).Spec, { ...swarm.Spec, ...changed });
  const { cluster } = await lab.daemon('host1').call(ControlService.getCluster, {});
  t.is(cluster?.spec?.images?.diskPercent, 70);
  t.regex(await lab.tsctl(['audit']), /root +socket +GetJoinTokens/);

  const query = `filters=${JSON.stringify({ label: ['team=shop'], event: ['start', 'die'] })}`;
  const events = await docker.open(`GET /events?${query}`);
  const lines = createInterface({ input: events })[Symbol.asyncIterator]();
  await lab.tsctl(['node', 'update', '--availability', 'active', 'host1']);
  const flags = ['-d', '--no-resolve-image', '--container-label', 'team=shop', '--name', 'web'];
  await lab.tsctl(['service', 'create', ...flags, 'busybox']);
  const line = String((await lines.next()).value);
  t.like(JSON.parse(line), {
    ...{ Type: 'container', Action: 'start', status: 'start', scope: 'local' },
    Actor: { Attributes: { team: 'shop', 'com.docker.swarm.service.name': 'web' } },
  });
  t.regex(line, /"timeNano":\d{13}0{6}\}$/);
  events.destroy();
  const open = (): Promise<number> => lab.daemon('host1').metric('tessera_docker_open_requests');
  await poll('the stream has ended', async () => (await open()) === 0);
});

test('a daemon starts without the socket if its path is taken, and leaves it alone', async (t) => {
  const first = await TestDaemon.start(t, 'host1', nodeManager);
  const { socket } = dockerOf(first);
  t.is(statSync(socket).mode & 0o777, 0o600);
  const file = join(first.directory, 'file');
  writeFileSync(file, 'data');
  for (const path of [socket, file, join(file, 'below')]) {
    const other = await TestDaemon.start(t, 'host2', nodeManager, { 'docker-socket': path });
    t.like(await info(other), {
      problems: [{ code: 'docker-socket' }],
      host: { dockerSocket: '' },
    });
    await other.stop();
  }
  t.is(readFileSync(file, 'utf8'), 'data');
  t.like(await dockerOf(first).http('GET /_ping'), { text: 'OK', headers: { swarm: 'inactive' } });
  t.like(await dockerOf(first).http('GET /nodes'), { status: 503 });
  await first.stop();
  t.false(existsSync(socket));
});

for (const cli of cliVersions)
  test.serial(`long: docker ${cli} takes a swarm from init to leave`, async (t) => {
    t.timeout(600_000);
    const one = await TestDaemon.start(t, 'host1', nodeManager);
    const two = await TestDaemon.start(t, 'host2', nodeManager);
    const run = async (on: TestDaemon, line: string, input = ''): Promise<string> => {
      const { code, stdout, stderr } = await dockerOf(on).attempt(line.split(' '), { cli, input });
      return code === 0 ? stdout.trim() : `failed: ${stderr.trim()}`;
    };
    const at = ({ address }: TestDaemon): string => `--listen-addr ${address}`;
    t.regex(await run(one, 'node ls'), /^failed: .*This node is not a swarm manager/);
    t.regex(await run(one, 'info'), /Swarm: inactive/);
    t.regex(
      await run(one, 'version'),
      /Server: Tessera\n.*API version: +1.51 \(minimum version 1.24/s,
    );
    t.regex(await run(one, 'swarm leave'), /^failed: .*This node is not part of a swarm/);

    const flags =
      '--dispatcher-heartbeat 20s --task-history-limit 0 --default-addr-pool 10.9.0.0/16';
    const welcome = await run(one, `swarm init ${at(one)} ${flags}`);
    const [command = ''] = /swarm join --token .*/.exec(welcome) ?? [];
    t.regex(await run(one, 'swarm init'), /^failed: .*already part of a swarm/);
    t.regex(await run(two, `swarm join --token x ${one.address}`), /^failed: .*invalid join token/);
    t.is(await run(two, `${command} ${at(two)}`), 'This node joined a swarm as a worker.');
    t.regex(await run(two, 'node ls'), /^failed: .*This node is not a swarm manager/);
    t.regex(await run(two, 'info'), /Swarm: active.*Is Manager: false/s);
    const shown = await dockerOf(one).attempt(['info'], { cli });
    t.regex(shown.stdout, /Nodes: 2.*10.9.0.0\/16.*Retention Limit: 0.*Period: 20 seconds/s);
    t.notRegex(shown.stderr, /WARNING|ERROR/);
    t.regex(await run(one, 'node ls'), /\* +host1 +Ready +Active +Leader/);

    await run(one, 'node update --availability drain --label-add zone=b host2');
    t.regex(await run(one, 'node inspect --pretty host2'), /zone=b.*Availability: \s*Drain/s);
    t.is(await run(one, 'node ls -f node.label=zone --format {{.Hostname}}'), 'host2');
    const past = `events --since 10m --until ${Math.ceil(Date.now() / 1000)} -f node=host2`;
    t.regex(
      await run(one, past),
      /node update \w+ \(availability.new=drain, availability.old=active/,
    );
    t.regex(await run(one, 'node rm host2'), /^failed: .*not down/);
    const role = (): Promise<string> => run(two, 'info -f {{.Swarm.ControlAvailable}}');
    t.regex(await run(one, 'node promote host2'), /promoted/);
    await poll('host2 is a manager', async () => (await run(two, 'node ls')).includes('Reachable'));
    t.regex(
      await run(one, 'swarm init --force-new-cluster'),
      /^failed: .*\d of \d managers .* or run 'tsctl init --force-new-cluster --force' to separate/,
    );
    t.regex(await run(one, 'node demote host2'), /demoted/);
    await poll('host2 is a worker', async () => (await role()) === 'false');

    const token = await run(one, 'swarm join-token -q worker');
    t.true(command.includes(token));
    t.regex(await run(one, 'swarm join-token -q --rotate worker'), /^TSTKN-/);
    t.not(await run(one, 'swarm join-token -q worker'), token);
    const root = await run(one, 'swarm ca');
    t.regex(await run(one, 'swarm ca --rotate'), /-----BEGIN CERTIFICATE/);
    t.not(await run(one, 'swarm ca'), root);
    t.regex(await run(one, 'swarm update --max-snapshots 3'), /^failed: .*tsctl cluster backup/);

    t.is(await run(two, 'swarm leave'), 'Node left the swarm.');
    t.is(await run(one, 'node rm --force host2'), 'host2');
    t.regex(await run(one, 'swarm init --force-new-cluster'), /^Swarm initialized/);
    t.regex(await run(one, 'swarm unlock-key'), /^failed: no unlock key is set/);
    await run(one, 'swarm update --autolock=true');
    const key = await run(one, 'swarm unlock-key -q');
    await poll('the manager restarts locked', async () => {
      await one.stop();
      await one.start();
      return (await run(one, 'info -f {{.Swarm.LocalNodeState}}')) === 'locked';
    });
    t.regex(await run(one, 'swarm unlock', 'wrong\n'), /^failed: .*invalid key/);
    t.notRegex(await run(one, 'swarm unlock', `${key}\n`), /^failed/);
    t.regex(await run(one, 'plugin ls'), /^failed: .*does not support plugins: use/);
    writeFileSync(join(two.directory, 'Dockerfile'), 'FROM scratch\n');
    t.regex(await run(one, `build ${two.directory}`), /^failed: .*support building images/s);
    t.regex(await run(one, 'swarm leave'), /^failed: .*--force/);
    t.is(await run(one, 'swarm leave --force'), 'Node left the swarm.');
  });
