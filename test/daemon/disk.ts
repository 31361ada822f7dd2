import { mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { systemClock } from '#lib/clock-io';
import { systemRandom } from '#lib/random-io';
import { lockDirectory } from '#daemon/api/local-server-io';
import { DiskNodeFiles } from '#daemon/node-files/node-files-io';
import type { NodeRecord } from '#daemon/node-files/node-record';
import { decodeInitialObjects, encodeInitialObjects } from '#daemon/node-files/initial-objects';
import { makeRootCa, readNodeCertificate } from '#manager/trust/ca/certificates-io';
import { Cluster, InfoRequest, InitRequest, JoinRequest, LeaveRequest, LocalService } from '#proto';
import { Availability } from '#proto';
import { HostProblem, HostProblemImpact, LocalState, Node, NodeRole } from '#proto';
import { LeanManagers } from '../_support/lean-manager.ts';
import { poll } from '../_support/poll.ts';
import { TestDaemon } from '../_support/test-daemon.ts';

const record: NodeRecord = {
  nodeId: 'node1',
  clusterId: 'cluster1',
  role: NodeRole.MANAGER,
  advertiseAddress: '192.0.2.1:7377',
  dataPathAddress: '',
  listenAddress: '0.0.0.0:7377',
  store: 'raft',
  managerAddresses: ['192.0.2.1:7377'],
};

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const block = (label: string) => `-----BEGIN ${label}-----\nAAAA\n-----END ${label}-----\n`;

async function files(t: ExecutionContext) {
  const directory = await mkdtemp(join(tmpdir(), 'tessera-files-'));
  t.teardown(() => rm(directory, { recursive: true, force: true }));
  return { directory, files: await DiskNodeFiles.open(directory, systemRandom()) };
}

test('saved files are loaded, and wipe deletes them', async (t) => {
  const { directory, files: disk } = await files(t);
  const root = await makeRootCa('cluster1', systemClock().now());
  const material = { ...root, rootPem: root.certificatePem };
  const first = { cluster: Cluster.create({ id: 'c' }), node: Node.create({ id: 'n' }) };
  t.is(await disk.openKeys(), 'open');
  t.is(await disk.loadNode(), undefined);
  await disk.saveNode(record);
  await disk.saveMaterial(material);
  await disk.saveFirst(encodeInitialObjects(first));
  t.deepEqual(await disk.loadNode(), record);
  const loaded = await disk.loadMaterial();
  t.deepEqual(loaded?.keyPem, material.keyPem);
  t.deepEqual(loaded?.certificatePem, material.certificatePem);
  t.deepEqual(new Uint8Array(loaded?.rootPem ?? []), material.rootPem);
  const bytesOfFirst = await disk.loadFirst();
  t.deepEqual(bytesOfFirst && decodeInitialObjects(bytesOfFirst), first);
  for (const name of ['node.json', 'first.bin', 'keys.json'])
    t.is((await stat(join(directory, name))).mode & 0o777, 0o600, name);
  t.notRegex(await readFile(join(directory, 'certificates/node.pem'), 'utf8'), /PRIVATE KEY/);
  t.false((await readdir(directory)).some((name) => name.endsWith('.tmp')));
  // As after a kill during a write: the temporary file contains the key, too.
  for (const name of ['first.bin.tmp', 'join.json.tmp', 'certificates/node.pem.tmp'])
    await writeFile(join(directory, name), block('PRIVATE KEY'));
  await disk.wipe();
  t.deepEqual(await readdir(directory), ['certificates']);
  t.deepEqual(await readdir(join(directory, 'certificates')), []);
});

test('a pending join is stored encrypted; one in plain text is still read', async (t) => {
  const { directory, files: disk } = await files(t);
  const joining = {
    token: 'TSTKN-secret',
    remoteAddress: '192.0.2.1:7377',
    advertiseAddress: '192.0.2.2:7377',
    listenAddress: '0.0.0.0:7377',
    dataPathAddress: '',
    availability: Availability.ACTIVE,
    keyPem: 'the private key',
    csrDerBase64: 'AAAA',
  };
  const path = join(directory, 'join.json');
  await disk.saveJoin(joining);
  t.notRegex(await readFile(path, 'utf8'), /TSTKN|private/);
  const restarted = await DiskNodeFiles.open(directory, systemRandom());
  t.deepEqual(await restarted.loadJoin(), joining);
  await writeFile(path, JSON.stringify(joining));
  t.deepEqual(await restarted.loadJoin(), joining);
  await writeFile(path, '{"format":3}');
  await t.throwsAsync(restarted.loadJoin(), { code: 'NEWER_FORMAT' });
});

test('a data directory can be used by one daemon at a time', async (t) => {
  const { directory } = await files(t);
  const unlock = await lockDirectory(directory, systemClock());
  await t.throwsAsync(lockDirectory(directory, systemClock()), {
    code: 'FAILED_PRECONDITION',
    message: /--data-dir/,
  });
  const waiting = lockDirectory(directory, systemClock());
  unlock();
  (await waiting)();
  t.pass();
});

test('long data directories with a common prefix have separate locks', async (t) => {
  const { directory } = await files(t);
  for (const name of ['a'.repeat(120), 'é'.repeat(40)]) {
    const parent = `${directory}/${name}`;
    t.teardown(await lockDirectory(`${parent}/one`, systemClock()));
    t.teardown(await lockDirectory(`${parent}/two`, systemClock()));
    await t.throwsAsync(lockDirectory(`${parent}/one`, systemClock()), {
      code: 'FAILED_PRECONDITION',
    });
  }
});

test('a second daemon on the same socket is refused, and a stale socket is replaced', async (t) => {
  const one = await TestDaemon.start(t, 'one', new LeanManagers().make);
  await t.throwsAsync(one.start(), { code: 'FAILED_PRECONDITION' });
  await one.stop();
  await writeFile(one.socket, '');
  await one.start();
  const info = await one.call(LocalService.info, InfoRequest.create());
  t.is(info.state, LocalState.INACTIVE);
});

test('a damaged node record is reported, and leave --force resets the node', async (t) => {
  const one = await TestDaemon.start(t, 'one', new LeanManagers().make);
  const request = { advertiseAddress: one.address, listenAddress: one.address };
  await one.call(LocalService.init, InitRequest.create(request));
  await one.stop();
  await writeFile(join(one.dataDirectory, 'node.json'), '{"format"');
  await one.start();
  const info = await poll('the damage is reported', async () => {
    const seen = await one.call(LocalService.info, InfoRequest.create());
    return seen.state === LocalState.ERROR && seen;
  });
  t.regex(info.error, /node\.json is damaged: /);
  const health = await fetch(`http://127.0.0.1:${one.httpPort}/healthz`);
  t.is(health.status, 503);
  await t.throwsAsync(one.call(LocalService.init, InitRequest.create(request)), {
    code: 'ALREADY_IN_CLUSTER',
  });
  await t.throwsAsync(one.call(LocalService.leave, LeaveRequest.create()), {
    code: 'FAILED_PRECONDITION',
    message: /Leaving deletes it/,
  });
  await one.call(LocalService.leave, LeaveRequest.create({ force: true }));
  await one.call(LocalService.init, InitRequest.create(request));
});

test('an unusable certificate file is named in the error', async (t) => {
  const one = await TestDaemon.start(t, 'one', new LeanManagers().make);
  const request = { advertiseAddress: one.address, listenAddress: one.address };
  await one.call(LocalService.init, InitRequest.create(request));
  await one.stop();
  await writeFile(join(one.dataDirectory, 'certificates/root.pem'), 'not a certificate');
  await one.start();
  const error = await poll('the error is reported', async () => {
    const info = await one.call(LocalService.info, InfoRequest.create());
    return info.error !== '' && info.error;
  });
  t.regex(error, /certificates\/root\.pem: contains no certificate/);
});

test('files from a newer version are rejected and left unchanged', async (t) => {
  const one = await TestDaemon.start(t, 'one', new LeanManagers().make);
  const request = { advertiseAddress: one.address, listenAddress: one.address };
  const { clusterId } = await one.call(LocalService.init, InitRequest.create(request));
  for (const name of ['keys.json', 'node.json']) {
    const path = join(one.dataDirectory, name);
    await one.stop();
    const good = await readFile(path, 'utf8');
    await writeFile(path, good.replace('"format": 1', '"format": 2'));
    await one.start();
    const { error } = await poll('the newer file is reported', async () => {
      const seen = await one.call(LocalService.info, InfoRequest.create());
      return seen.state === LocalState.ERROR && seen;
    });
    t.true(error.includes(`${name}`));
    t.regex(error, /written by a newer version of Tessera: it has format 2/);
    t.notRegex(error, /leave|damaged/);
    await t.throwsAsync(one.call(LocalService.leave, LeaveRequest.create()), {
      code: 'FAILED_PRECONDITION',
    });
    await one.stop();
    await writeFile(path, good);
    await one.start();
    t.is((await one.call(LocalService.info, InfoRequest.create())).clusterId, clusterId);
  }
});

test('init fails without leaving files if the port is in use', async (t) => {
  const managers = new LeanManagers();
  const one = await TestDaemon.start(t, 'one', managers.make);
  const two = await TestDaemon.start(t, 'two', managers.make);
  const at = (address: string) =>
    InitRequest.create({ advertiseAddress: address, listenAddress: address });
  await one.call(LocalService.init, at(one.address));
  await t.throwsAsync(two.call(LocalService.init, at(one.address)), {
    code: 'FAILED_PRECONDITION',
    message: /^failed to listen on .*: choose another address with --listen-addr$/,
  });
  const info = await two.call(LocalService.info, InfoRequest.create());
  t.is(info.state, LocalState.INACTIVE);
  await two.call(LocalService.init, at(two.address));
});

test('a certificate that is due for renewal is renewed at startup and used immediately', async (t) => {
  const one = await TestDaemon.start(t, 'one', new LeanManagers().make);
  await one.stop();
  one.clockShiftMs = -80 * 24 * 3_600_000;
  await one.start();
  const request = { advertiseAddress: one.address, listenAddress: one.address };
  await one.call(LocalService.init, InitRequest.create(request));
  const path = join(one.dataDirectory, 'certificates/node.pem');
  const validity = async () => {
    const text = await readFile(path, 'utf8');
    return readNodeCertificate(bytes(text.slice(text.indexOf('-----BEGIN CERTIFICATE'))));
  };
  const before = await validity();
  await one.stop();
  one.clockShiftMs = 0;
  await one.start();
  const after = await poll('a new certificate', async () => {
    const present = await validity();
    return present.notAfterMs > before.notAfterMs && present;
  });
  t.is(after.nodeId, before.nodeId);
  await poll('the new end is shown', async () => {
    const seconds = await one.metric('tessera_certificate_expiry_seconds');
    return seconds === after.notAfterMs / 1000;
  });
});

test('joining continues in the background and after a restart, until it succeeds or is cancelled', async (t) => {
  const managers = new LeanManagers();
  const one = await TestDaemon.start(t, 'one', managers.make);
  const two = await TestDaemon.start(t, 'two', managers.make);
  const three = await TestDaemon.start(t, 'three', managers.make);
  const made = await one.call(
    LocalService.init,
    InitRequest.create({ advertiseAddress: one.address, listenAddress: one.address }),
  );
  await one.stop();
  for (const daemon of [two, three]) {
    const address = daemon.address;
    const request = JoinRequest.create({
      token: made.tokens?.worker ?? '',
      remoteAddress: one.address,
      advertiseAddress: address,
      listenAddress: address,
    });
    const joining = daemon.call(LocalService.join, request);
    const seen = await poll('an attempt has failed', async () => {
      const info = await daemon.call(LocalService.info, InfoRequest.create());
      return info.error !== '' && info;
    });
    t.is(seen.state, LocalState.PENDING);
    t.regex(seen.error, /cannot connect to a manager at 127\.0\.0\.1:/);
    if (daemon === two) await two.stop();
    else await three.call(LocalService.leave, LeaveRequest.create());
    await t.throwsAsync(joining);
  }
  await two.start();
  await one.start();
  await poll('the second host has joined', async () => {
    const info = await two.call(LocalService.info, InfoRequest.create());
    return info.state === LocalState.ACTIVE;
  });
  const ended = await three.call(LocalService.info, InfoRequest.create());
  t.is(ended.state, LocalState.INACTIVE);
});

test('/metrics and /healthz are served', async (t) => {
  const one = await TestDaemon.start(t, 'one', new LeanManagers().make);
  const get = async (path: string) => {
    const response = await fetch(`http://127.0.0.1:${one.httpPort}${path}`);
    return { status: response.status, text: await response.text() };
  };
  t.deepEqual(await get('/healthz'), { status: 200, text: 'ok\n' });
  t.is((await get('/nothing')).status, 404);
  const metrics = await get('/metrics');
  t.is(metrics.status, 200);
  t.regex(metrics.text, /^tessera_nodejs_eventloop_lag_seconds /m);
});

test('/healthz and info report a missing nft with its package, even outside a cluster', async (t) => {
  const one = await TestDaemon.start(t, 'one', new LeanManagers().make);
  const what = "the program 'nft' is not installed";
  const remedy = "install it with 'apt install nftables'";
  const nft = HostProblem.create({ code: 'nft', what, remedy, impact: HostProblemImpact.NETWORKS });
  const clock = HostProblem.create({ code: 'clock', what: 'the clock is wrong' });
  const health = async () => {
    const response = await fetch(`http://127.0.0.1:${one.httpPort}/healthz`);
    return { status: response.status, text: await response.text() };
  };
  one.hostProblems = [nft, clock];
  t.deepEqual(await health(), { status: 503, text: `${what}; ${remedy}\n` });
  t.deepEqual((await one.call(LocalService.info, InfoRequest.create())).problems, [nft, clock]);
  one.hostProblems = [clock];
  // It does not prevent tasks from running.
  t.deepEqual(await health(), { status: 200, text: 'ok\nwarning: the clock is wrong\n' });
});
