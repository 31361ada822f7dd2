import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { ClusterError } from '#lib';
import { Cluster, ClusterSpec, ControlService, GetClusterResponse, InfoResponse } from '#proto';
import { GetClusterStatusResponse, JoinResponse, ListNodesResponse, LocalService } from '#proto';
import { LocalState, Node, NodeDescription, NodeRole, NodeState, NodeStatus, RootCa } from '#proto';
import { RootRotation, RotateRootCertificateResponse } from '#proto';
import { makeRootCa } from '#manager/trust/ca/certificates-io';
import { FakeDaemon, startMs, tsctl } from '#test/_support/fake-cli';

const pem = (name: string): Uint8Array => new TextEncoder().encode(`certificate ${name}\n`);
const root = (name: string): RootCa => RootCa.create({ digest: name, certificatePem: pem(name) });
const during = Cluster.create({
  spec: ClusterSpec.create(),
  rootCa: root('old'),
  rootRotation: RootRotation.create({ digest: 'new' }),
});
const after = Cluster.create({ rootCa: root('new') });

const node = (hostname: string, certificateRoot: string, state: NodeState = NodeState.READY) =>
  Node.create({
    id: `${hostname}-id`,
    description: NodeDescription.create({ hostname, certificateRoot }),
    status: NodeStatus.create({ state }),
  });

/** Returns one state after the other, then the last one again. */
function rotating(
  states: readonly (Cluster | ClusterError)[],
  nodes: readonly (readonly Node[])[] = [[node('host1', 'new')]],
): FakeDaemon {
  let asked = 0;
  let listed = 0;
  return new FakeDaemon()
    .on(ControlService.getCluster, () => {
      const state = states[Math.min(asked++, states.length - 1)];
      if (state instanceof ClusterError) throw state;
      return GetClusterResponse.create({ cluster: state });
    })
    .on(ControlService.listNodes, () =>
      ListNodesResponse.create({ nodes: nodes[Math.min(listed++, nodes.length - 1)] ?? [] }),
    )
    .on(ControlService.rotateRootCertificate, () =>
      RotateRootCertificateResponse.create({ cluster: during }),
    );
}

test('swarm ca prints the root certificate', async (t) => {
  const { code, out, err } = await tsctl(rotating([after]), ['swarm', 'ca']);
  t.deepEqual([code, out, err], [0, 'certificate new\n', '']);
});

test('swarm ca --rotate lists the nodes that it is waiting for, and prints the new certificate', async (t) => {
  const gone = new ClusterError('UNAVAILABLE', 'the leader went away');
  const daemon = rotating(
    [during, gone, during, after],
    [
      [node('host1', 'new'), node('host2', 'old'), node('host3', 'old', NodeState.DOWN)],
      [node('host1', 'new'), node('host2', 'new'), node('host4', '')],
    ],
  );
  const { code, out, err } = await tsctl(daemon, ['swarm', 'ca', '--rotate']);
  t.is(code, 0);
  t.is(out, 'certificate new\n');
  t.deepEqual(err.trimEnd().split('\n'), [
    '1 out of 3 nodes have a certificate from the new root',
    "waiting for host3: not connected: start it, or remove it with 'tsctl node rm --force host3'",
    '2 out of 3 nodes have a certificate from the new root',
    'waiting for host4: its tesserad is too old to renew certificates on demand: upgrade it',
    'all nodes have a certificate from the new root, and the old root is no longer trusted',
  ]);
  const quiet = await tsctl(rotating([during, after]), ['swarm', 'ca', '--rotate', '-q']);
  t.deepEqual([quiet.out, quiet.err], ['certificate new\n', '']);
  const detached = await tsctl(rotating([during]), ['swarm', 'ca', '--rotate', '--detach']);
  t.deepEqual([detached.code, detached.out, detached.err], [0, '', '']);
});

test('a rotation that is replaced by another one fails', async (t) => {
  const other = { ...during, rootRotation: RootRotation.create({ digest: 'other' }) };
  const { code, err } = await tsctl(rotating([other]), ['swarm', 'ca', '--rotate']);
  t.is(code, 1);
  t.regex(err, /another rotation has replaced this one/);
});

test('swarm ca --rotate sends the root certificate from files and the validity period', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'tessera-ca-'));
  t.teardown(() => rm(directory, { recursive: true, force: true }));
  const [cert, key] = [join(directory, 'root.pem'), join(directory, 'root.key')];
  await writeFile(cert, 'the certificate');
  await writeFile(key, 'the key');
  const daemon = rotating([after]);
  const files = ['--ca-cert', cert, '--ca-key', key];
  await tsctl(daemon, ['swarm', 'ca', '--rotate', '-d', '--cert-expiry', '720h', ...files]);
  t.deepEqual(daemon.requests[0]?.request, {
    certificatePem: new TextEncoder().encode('the certificate'),
    keyPem: new TextEncoder().encode('the key'),
    certificateLifeMs: 720 * 3_600_000,
  });
  for (const [flags, reason] of [
    [['--ca-cert', cert], /--ca-cert and --ca-key must be given together/],
    [files, /--ca-cert requires --rotate/],
    [['--cert-expiry', '720h'], /--cert-expiry requires --rotate/],
    [['--rotate', '--ca-cert', join(directory, 'none'), '--ca-key', key], /--ca-cert .*none/],
    [['--rotate', '--external-ca', 'protocol=cfssl'], /--external-ca is not supported/],
  ] as const) {
    const refused = await tsctl(daemon, ['swarm', 'ca', ...flags]);
    t.is(refused.code, 2);
    t.regex(refused.err, reason);
  }
  t.is(daemon.requests.length, 1);
});

test('info and cluster status show a rotation in progress', async (t) => {
  const nodes = [[node('host1', 'new'), node('host2', 'old', NodeState.DOWN)]];
  const daemon = rotating([during], nodes)
    .on(LocalService.info, () =>
      InfoResponse.create({ state: LocalState.ACTIVE, role: NodeRole.MANAGER }),
    )
    .on(ControlService.getClusterStatus, () => GetClusterStatusResponse.create());
  const line =
    /^Root CA: +rotation in progress: 1 out of 2 nodes have a certificate from the new root\n +waiting for host2: not connected/m;
  t.regex((await tsctl(daemon, ['info'])).out, line);
  t.regex((await tsctl(daemon, ['cluster', 'status'])).out, line);
  const json = JSON.parse((await tsctl(daemon, ['info', '--format', 'json'])).out);
  t.like(json.rootRotation, { digest: 'new', done: 1, nodes: 2 });
});

test('a join token can be read from a file or from standard input', async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'tessera-token-'));
  t.teardown(() => rm(directory, { recursive: true, force: true }));
  const path = join(directory, 'token');
  await writeFile(path, 'TSTKN-1-file\n');
  const tokenOf = async (...flags: readonly string[]): Promise<unknown> => {
    const daemon = new FakeDaemon().on(LocalService.join, () => JoinResponse.create());
    const words = ['swarm', 'join', ...flags, '192.0.2.1:7377'];
    const { code, err } = await tsctl(daemon, words, { secret: 'TSTKN-1-typed\n' });
    const request = daemon.requests[0]?.request as { readonly token: string } | undefined;
    return code === 0 ? request?.token : err;
  };
  t.is(await tokenOf('--token', 'TSTKN-1-flag'), 'TSTKN-1-flag');
  t.is(await tokenOf('--token-file', path), 'TSTKN-1-file');
  t.is(await tokenOf('--token-file', '-'), 'TSTKN-1-typed');
  t.regex(String(await tokenOf()), /join token missing: .*--token-file FILE/);
  t.regex(String(await tokenOf('--token', 'x', '--token-file', path)), /cannot be used together/);
  t.regex(String(await tokenOf('--token-file', `${path}.none`)), /token\.none: no such file/);
});

test("node ls --format has docker's TLS status", async (t) => {
  const nodes = [[node('host1', 'new'), node('host2', 'old'), node('host3', '')]];
  const format = '{{.Hostname}} {{.TLSStatus}}';
  const { out, err } = await tsctl(rotating([during], nodes), ['node', 'ls', '--format', format]);
  t.is(out, 'host1 Ready\nhost2 Needs Rotation\nhost3 Unknown\n', err);
});

test('info warns when the root certificate expires soon', async (t) => {
  const dayMs = 24 * 3_600_000;
  const infoOf = async (daysLeft: number): Promise<string> => {
    const made = await makeRootCa('c', startMs + (daysLeft - 20 * 365) * dayMs);
    const daemon = rotating([Cluster.create({ rootCa: RootCa.create(made) })]);
    daemon.on(LocalService.info, () =>
      InfoResponse.create({ state: LocalState.ACTIVE, role: NodeRole.MANAGER }),
    );
    return (await tsctl(daemon, ['info'])).out;
  };
  t.regex(
    await infoOf(100),
    /^Root CA: +expires on 2027-04-25, .* run 'tsctl swarm ca --rotate'$/m,
  );
  t.notRegex(await infoOf(200), /Root CA/);
});
