/** `route`, `why` and `doctor routes` against a control API, nodes that answer probes, and a DNS server on loopback. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { failureProblem, routeProblem } from '#agent/ingress/problems';
import { diagnoseRoutes } from '#client/routes/diagnose-routes';
import { findRoutes } from '#client/routes/find-routes';
import { systemClock } from '#lib/clock-io';
import { clusterOf } from '#manager/base/objects/refs';
import {
  AutoscaleSpec,
  AutoscaleStatus,
  Certificate,
  ClusterSpec,
  ControlService,
  IngressSpec,
  IssuedCertificate,
  NodeDescription,
} from '#proto';
import { NodeState, NodeStatus, PortState, ProxyReport, Role, Route, TaskState } from '#proto';
import type { Caller, HostProblem } from '#proto';
import { probePort } from '#proto/port-probe-io';
import { aCaller, aGrant } from '#test/_support/callers';
import { aCall, aReadyNode, aSpec, makeTestControl } from '#test/_support/control';
import { inStack } from '#test/_support/every-method';
import { FakeDaemon, tsctl } from '#test/_support/fake-cli';
import { FakeWorker } from '#test/_support/fake-worker';
import { aNetwork, onNetworks, serviceOn } from '#test/_support/network-objects';

/** Answers A queries from `records`, and NXDOMAIN for other names. */
async function startDns(
  t: ExecutionContext,
  records: Readonly<Record<string, string>>,
): Promise<string> {
  const socket = createSocket('udp4', (query, { port, address }) => {
    const end = query.indexOf(0, 12);
    const name = query
      .toString('latin1', 13, end)
      .toLowerCase()
      .replaceAll(/[^\w-]/g, '.');
    const found = records[name];
    const data =
      found !== undefined && query.readUInt16BE(end + 1) === 1
        ? found.split('.').map(Number)
        : undefined;
    const head = [0x81, found === undefined ? 0x83 : 0x80, 0, 1, 0, data ? 1 : 0, 0, 0, 0, 0];
    const answer = data ? [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, ...data] : [];
    socket.send(
      Buffer.from([...query.subarray(0, 2), ...head, ...query.subarray(12, end + 5), ...answer]),
      port,
      address,
    );
  });
  await once(socket.bind(0, '127.0.0.1'), 'listening');
  t.teardown(() => void socket.close());
  return `127.0.0.1:${socket.address().port}`;
}

const route = (host: string, more: Partial<Route> = {}): Route =>
  Route.create({ host, targetPort: 8080, ...more });
const plain = { isPlainHttp: true };

/** n1 is an ingress node, n2 is too old for that. Only a_web has a task. No name points to n1, so nothing connects to it. */
async function made(t: ExecutionContext) {
  const { control, store, work } = await makeTestControl();
  const service = (name: string, ...routes: Route[]) =>
    serviceOn(name, [], { spec: aSpec({ name, routes, labels: inStack(name.charAt(0)) }) });
  const node = (id: string, address: string, storeVersion: number, problems: HostProblem[] = []) =>
    aReadyNode(id, id, {
      description: NodeDescription.create({ hostname: id, storeVersion, problems }),
      status: NodeStatus.create({ state: NodeState.READY, address: `${address}:4000` }),
    });
  await store.update((tx) => {
    tx.create('network', aNetwork('in', { isIngress: true }));
    tx.create('node', node('n1', '192.0.2.1', 4));
    tx.create('node', node('n2', '192.0.2.2', 3));
    const api = { ...plain, path: '/api', requestHeaders: { 'X-Key': 'hunter2' } };
    tx.create(
      'service',
      service('a_web', route('a.test', plain), route('a.test', api), route('*.a.test', plain)),
    );
    tx.create('service', service('b_web', route('b.test')));
    tx.create(
      'task',
      onNetworks('t1', ['in'], {
        serviceId: 'a_web',
        serviceName: 'a_web',
        slot: 1,
        desiredState: TaskState.RUNNING,
      }),
    );
  });
  const ports = new Map<number, PortState>();
  const worker = new FakeWorker(work, 'n1', (stream) => {
    const { kind } = stream.request;
    const probes =
      kind?.kind === 'checkProxy'
        ? kind.checkProxy.probes.map(({ port }) => ports.get(port) ?? PortState.OPEN)
        : [];
    stream.say({ kind: 'proxyReport', proxyReport: ProxyReport.create({ probes }) }).done();
  });
  const daemonFor = (caller?: Caller): FakeDaemon =>
    new FakeDaemon()
      .on(
        ControlService.listRoutes,
        (request) => control.listRoutes(request, aCall(caller)) as never,
      )
      .on(
        ControlService.getCluster,
        () => ({ cluster: { ...store.view(clusterOf), storeVersion: 4 } }) as never,
      )
      .on(ControlService.updateCluster, (async ({ spec }: { spec: ClusterSpec }) => {
        await store.update((tx) => tx.update('cluster', { ...clusterOf(tx), spec }));
        return {};
      }) as never)
      .on(
        ControlService.probeRoutes,
        (request) => control.probeRoutes(request, aCall(caller)) as never,
      )
      .on(
        ControlService.explainPlacement,
        (request) => control.explainPlacement(request, aCall(caller)) as never,
      );
  const dns = await startDns(t, { 'a.test': '203.0.113.9', 'old.a.test': '192.0.2.2' });
  const run = (line: string, caller?: Caller) => {
    const args = line.split(' ');
    const more =
      ['why', 'doctor'].includes(args[0] ?? '') && !line.includes('--dns') ? ['--dns', dns] : [];
    return tsctl(daemonFor(caller), [...args, ...more], { parts: { clock: systemClock() } });
  };
  const report = (...problems: HostProblem[]) =>
    store.update((tx) =>
      tx.update('node', {
        ...node('n1', '192.0.2.1', 4, problems),
        meta: tx.get('node', 'n1')?.meta,
      }),
    );
  return { control, store, ports, worker, daemonFor, run, report };
}

test('routes are listed with their state and without secrets', async (t) => {
  const { run, report } = await made(t);
  await report(routeProblem(route('a.test', { path: '/api' }), 'bad options'));
  t.deepEqual(
    (await run('route ls')).out
      .trimEnd()
      .split('\n')
      .map((line) => line.split(/ +/).join(' ')),
    [
      'URL TARGET READY CERTIFICATE NODES',
      'http://*.a.test a_web:8080 1/3 1/1',
      'http://a.test a_web:8080 1/3 1/1',
      'http://a.test/api a_web:8080 1/3 0/1',
      'https://b.test b_web:8080 0/3 pending 1/1',
    ],
  );
  const pretty = (await run('route inspect --pretty http://A.test/api/users?x=1')).out;
  t.regex(
    pretty,
    /^http:\/\/a.test\/api:\n.*request-header=X-Key.*n1: the route a.test\/api is not served/s,
  );
  const json = (await run('route inspect a.test')).out;
  t.is((JSON.parse(json) as unknown[]).length, 2);
  t.notRegex(pretty + json, /hunter2/);
  t.is((await run('route inspect -f {{.url}} http://a.test/apiary')).out, 'http://a.test\n');
  t.regex(
    (await run('route inspect https://a.test')).err,
    /no route matches .* has only http:\/\/a.test, /,
  );
});

test('a caller sees and probes only the routes of its stacks', async (t) => {
  const { control, store, run, worker, report } = await made(t);
  await report(routeProblem(route('a.test'), 'bad options'));
  const { caller } = await aCaller(store, [aGrant(Role.VIEWER, 'b')]);
  t.is((await run('route ls -q', caller)).out, 'https://b.test\n');
  t.is(
    (await run('why a.test', caller)).err,
    (await run('why c.test')).err.replaceAll('c.test', 'a.test'),
  );
  await control.probeRoutes({ serviceIds: ['a_web'] }, aCall(caller));
  t.notRegex(JSON.stringify(worker.requests), /8080/);
  t.notRegex(JSON.stringify(await control.getNode({ ref: 'n1' }, aCall(caller))), /a\.test/);
});

test('why blames DNS only where it can know', async (t) => {
  const { run } = await made(t);
  t.regex(
    (await run('why http://a.test')).out,
    /no problem found\.\nNote \(dns\): a.test points to 203.0.113.9, .*NAT/,
  );
  t.regex(
    (await run('why old.a.test')).out,
    /Problem \(dns\): .* node n2, which is not an ingress node/,
  );
  t.regex(
    (await run('why new.a.test')).out,
    /Problem \(dns\): new.a.test has no address in DNS\n.*\(192.0.2.1\)/,
  );
  t.regex((await run('why c.test')).err, /no such route: c.test: .*--route-add c.test=PORT/);
  t.notRegex((await run('why a_web.7')).err, /route/);
  t.regex((await run('why a.test --dns nowhere')).err, /--dns 'nowhere': use an IP address/);
  t.is((await run('doctor routes a.test')).code, 0);
});

test('a service that has scaled to zero is idle, and no problem', async (t) => {
  const { store, run } = await made(t);
  const scaled = (replicas: number) =>
    store.update((tx) => {
      const autoscale = AutoscaleSpec.create({ min: 0, max: 2 });
      const spec = aSpec({ name: 'b_web', routes: [route('b.test', plain)], autoscale });
      const autoscaleStatus = AutoscaleStatus.create({ replicas });
      const { meta } = tx.get('service', 'b_web') ?? {};
      tx.update('service', serviceOn('b_web', [], { meta, spec, autoscaleStatus }));
    });
  await scaled(0);
  t.regex((await run('route ls')).out, /^http:\/\/b.test +b_web:8080 +0\/0 \(idle\) /m);
  const { out } = await run('why b.test');
  t.regex(
    out,
    /^http:\/\/b.test -> b_web:8080, idle.*Note \(tasks\): .* the next request starts one/s,
  );
  t.notRegex(out, /Problem \(tasks\)/);
  await scaled(1);
  t.regex((await run('why b.test')).out, /Problem \(tasks\): .* so requests wait for one/);
});

test('why and doctor find what is wrong in the cluster', async (t) => {
  const { store, run, ports, report } = await made(t);
  const why = async (ref: string): Promise<string> => (await run(`why ${ref}`)).out;
  t.regex(await why('b_web'), /^b_web: 0 of 3 tasks running.*no task of service b_web is ready/s);
  ports.set(8080, PortState.REFUSED).set(80, PortState.REFUSED);
  t.regex(
    await why('a.test'),
    /the proxy is not running on n1.*nothing listens on port 8080 in a_web.1/s,
  );
  ports.set(8080, PortState.UNREACHABLE);
  await report(failureProblem('cannot bind socket (Address already in use) for [0.0.0.0:80]'));
  t.regex(
    await why('a.test'),
    /n1: .* another program listens on port 80.*n1 cannot reach port 8080/s,
  );
  t.notRegex(await why('a.test'), /proxy is not running/);
  const fromAcme = IssuedCertificate.create({ notAfterMs: 86_400_000 });
  await store.update((tx) =>
    tx.create('certificate', Certificate.create({ id: 'b.test', fromAcme })),
  );
  t.regex(
    await why('b.test'),
    /Problem \(certificate\): the certificate of b.test expired on 1970-01-02/,
  );
  const doctor = await run('doctor routes');
  t.is(doctor.code, 1);
  t.is(doctor.out.split('another program listens').length, 2);
  const spec = ClusterSpec.create({ ingress: IngressSpec.create({ nodeLabel: 'edge' }) });
  await store.update((tx) => tx.update('cluster', { ...clusterOf(tx), spec }));
  t.regex(await why('a.test'), /there is no ingress node.*--label-add edge NODE/s);
});

test('a service of forward auth that cannot answer is a problem of the route', async (t) => {
  const { store, run } = await made(t);
  const asking = (name: string): Route =>
    route(`${name}.test`, {
      ...plain,
      forwardAuth: { url: `http://${name}`, responseHeaders: [] },
    });
  const spec = aSpec({ name: 'c', routes: ['a_web', 'b_web', 'gone'].map(asking) });
  await store.update((tx) => tx.create('service', serviceOn('c', [], { spec })));
  t.notRegex((await run('why a_web.test')).out, /forward.auth/);
  t.regex(
    (await run('why b_web.test')).out,
    /Problem \(forward-auth\): .*b_web, which has no ready/,
  );
  t.regex((await run('doctor routes')).out, /service gone, which does not exist/);
  const { out, err } = await run('route ls -f name=gone');
  t.regex(out, / 0\/1\n$/);
  t.regex(err, /^tsctl: warning: http:..gone.test: forward auth asks service gone.*\n$/);
});

test('an ingress label that no node has gets a warning', async (t) => {
  const { run } = await made(t);
  t.regex((await run('cluster update --ingress-node-label edge=yse')).err, /no node serves routes/);
  t.is((await run('cluster update --ingress-node-label=')).err, '');
});

test('this machine tries only ingress nodes that DNS names, and reports a closed port', async (t) => {
  const connection = (await made(t)).daemonFor().connection();
  const tried: string[] = [];
  const [diagnosis] = await diagnoseRoutes(connection, await findRoutes(connection, 'b.test'), {
    lookup: () => Promise.resolve({ addresses: ['192.0.2.1', '192.0.2.2', '203.0.113.9'] }),
    probePort: (address, port) => {
      tried.push(`${address}:${port}`);
      return Promise.resolve(port === 443 ? PortState.UNREACHABLE : PortState.OPEN);
    },
  });
  t.deepEqual(tried, ['192.0.2.1:443', '192.0.2.1:80']);
  t.like(
    diagnosis?.findings.filter(({ check }) => check === 'port'),
    [{ isProblem: true, what: 'this machine cannot connect to port 443 of n1 (192.0.2.1)' }],
  );
});

test('a probe tells an open port from a closed one', async (t) => {
  const server = createServer().listen(0, '127.0.0.77');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  t.is(await probePort('127.0.0.77', port), PortState.OPEN);
  await once(server.close(), 'close');
  t.is(await probePort('127.0.0.77', port), PortState.REFUSED);
});
