/** What ingress nodes are told about routes, and stops that wait for their proxies. */
import test from 'ava';
import { UpdateState, UpdateStatus } from '#proto';
import { ClusterSpec, ContainerSpec, ForwardAuth, IngressSpec, NodeDescription } from '#proto';
import { NodeSpec, Route, Secret, SecretSpec, ServiceSpec, TaskSpec, TaskState } from '#proto';
import { Certificate, IssuedCertificate } from '#proto';
import { ManagerStatus, Mount, MountKind, TaskStatus } from '#proto';
import type { Service, Task } from '#proto';
import { clusterOf } from '#manager/base/objects/refs';
import type { WriteTransaction } from '#manager/store/types';
import { makeTestDispatcher } from '#test/_support/dispatcher';
import type { TestDispatcher } from '#test/_support/dispatcher';
import { FakeAgent } from '#test/_support/fake-agent';
import { aNetwork, onNetworks, serviceOn } from '#test/_support/network-objects';

const graceMs = 30_000;

function routed(id: string, more: Partial<Route> = {}): Service {
  const routes = [Route.create({ host: `${id}.test`, targetPort: 8080, ...more })];
  return serviceOn(id, [], { spec: ServiceSpec.create({ name: `name-${id}`, routes }) });
}

async function write(own: TestDispatcher, change: (tx: WriteTransaction) => void): Promise<void> {
  await own.store.update(change);
  await own.clock.advance(100);
}

/** Task t1 of the routed service s1, and t2 of s2, which only publishes a port; both on n1. */
async function made(): Promise<TestDispatcher> {
  const own = await makeTestDispatcher();
  const containers = [ContainerSpec.create({ stopGracePeriodMs: graceMs })];
  const spec = TaskSpec.create({ containers });
  await write(own, (tx) => {
    tx.create('network', aNetwork('in', { isIngress: true }));
    tx.create('service', routed('s1'));
    tx.create('service', serviceOn('s2', []));
    tx.create('task', onNetworks('t1', ['in'], { spec }));
    tx.create('task', onNetworks('t2', ['in'], { spec, serviceId: 's2' }));
  });
  return own;
}

async function join(own: TestDispatcher, nodeId: string, storeVersion = 4): Promise<FakeAgent> {
  const description = NodeDescription.create({ hostname: nodeId, storeVersion });
  const agent = new FakeAgent(own.dispatcher, nodeId).hello({ description });
  await own.clock.advance(100);
  return agent.beat(own.clock);
}

const servicesSent = ({ networks }: FakeAgent) => networks.flatMap((one) => one.routedServices);
const settingsSent = ({ networks }: FakeAgent) => networks.flatMap(({ proxy }) => proxy);
const drainsSent = ({ networks }: FakeAgent) => networks.flatMap((one) => one.drainingTaskIds);
const isStopSent = ({ tasks }: FakeAgent, id: string): boolean =>
  tasks.get(id)?.desiredState === TaskState.SHUTDOWN;

const stop = (own: TestDispatcher, ...ids: readonly string[]): Promise<void> =>
  write(own, (tx) => {
    for (const task of ids.flatMap((id) => tx.get('task', id) ?? []))
      tx.update('task', { ...task, desiredState: TaskState.SHUTDOWN });
  });

async function drained(own: TestDispatcher, ...agents: readonly FakeAgent[]): Promise<void> {
  for (const agent of agents)
    agent.say({ kind: 'tasksDrained', tasksDrained: { taskIds: ['t1'] } });
  await own.clock.advance(100);
}

test('only ingress nodes get routes, and only while there are any', async (t) => {
  const own = await made();
  await write(own, (tx) => {
    const spec = ClusterSpec.create({ ingress: IngressSpec.create({ nodeLabel: 'edge=yes' }) });
    tx.update('cluster', { ...clusterOf(tx), spec });
  });
  const label = (id: string, edge: string) =>
    write(own, (tx) =>
      tx.update('node', { ...own.node(id), spec: NodeSpec.create({ labels: { edge } }) }),
    );
  await label('n1', 'yes');
  await label('n3', 'yes');
  const [n1, n2, old] = [await join(own, 'n1'), await join(own, 'n2'), await join(own, 'n3', 3)];
  t.like(servicesSent(n1), [{ serviceId: 's1', routes: [{ route: { host: 's1.test' } }] }]);
  t.deepEqual([n2, old].flatMap(servicesSent), []);
  t.deepEqual([n2, old].flatMap(settingsSent), []);
  t.deepEqual(n2.view.services.get('in/s1')?.routedPorts, [8080]);
  await label('n2', 'yes');
  t.deepEqual(servicesSent(n2), servicesSent(n1));
  t.deepEqual(settingsSent(n2), settingsSent(n1));
  t.regex(settingsSent(n1)[0]?.cookieKey ?? '', /^[0-9a-f]{64}$/);
  await label('n1', 'no');
  t.false(settingsSent(n1).at(-1)?.isEnabled);
  await write(own, (tx) => tx.create('service', routed('s3')));
  t.deepEqual([servicesSent(n1).length, servicesSent(n2).length], [1, 2]);
  await write(own, (tx) => ['s1', 's3'].forEach((id) => tx.remove('service', id)));
  t.false(settingsSent(n2).at(-1)?.isEnabled);
});

test("a route's former port stays open until the update has ended", async (t) => {
  const own = await made();
  const agent = await join(own, 'n1');
  const change = (fields: (service: Service) => Partial<Service>) =>
    write(own, (tx) => {
      const service = tx.get('service', 's1') as Service;
      tx.update('service', { ...service, ...fields(service) });
    });
  const { spec: moved } = routed('s1', { targetPort: 9000 });
  await change(({ spec }) => ({ spec: moved, previousSpec: spec, specVersion: 2 }));
  t.like(agent.view.services.get('in/s1'), { routedPorts: [9000], formerRoutedPorts: [8080] });
  const updateStatus = UpdateStatus.create({ state: UpdateState.COMPLETED, specVersion: 2 });
  await change(() => ({ updateStatus }));
  t.deepEqual(agent.view.services.get('in/s1')?.formerRoutedPorts, []);
});

test('a rotated secret and a removed server of forward auth reach the routes that use them', async (t) => {
  const own = await made();
  const secret = (id: string, text: string): Secret =>
    Secret.create({ id, spec: SecretSpec.create({ name: 'users' }), data: Buffer.from(text) });
  const forwardAuth = ForwardAuth.create({ url: 'http://name-s4:9091/verify' });
  await write(own, (tx) => {
    tx.create('secret', secret('first', '# staff\nann:hash1\r\nnonsense\n'));
    tx.create('service', routed('s3', { basicAuthSecret: 'users', forwardAuth }));
    tx.create('service', serviceOn('s4', [], { authPorts: [1, 9091] }));
    tx.create('task', onNetworks('t4', ['in'], { serviceId: 's4' }));
  });
  const agent = await join(own, 'n1');
  const last = () => servicesSent(agent).findLast(({ serviceId }) => serviceId === 's3')?.routes[0];
  t.like(last(), { users: { ann: 'hash1' }, forwardAuthServiceId: 's4' });
  t.deepEqual(agent.view.services.get('in/s4')?.routedPorts, [9091]);
  t.is(servicesSent(agent).length, 3);
  await write(own, (tx) => {
    tx.update('secret', { ...(tx.get('secret', 'first') as Secret), isReplaced: true });
    tx.create('secret', secret('second', 'bob:hash2'));
  });
  t.deepEqual(last()?.users, { bob: 'hash2' });
  t.is(servicesSent(agent).length, 4);
  await write(own, (tx) => tx.remove('service', 's4'));
  t.is(last()?.forwardAuthServiceId, 'removed');
});

test('a stop waits for every proxy, but not for older agents; other stops do not wait', async (t) => {
  const own = await made();
  const [n1, n2] = [await join(own, 'n1'), await join(own, 'n2'), await join(own, 'n3', 3)];
  await stop(own, 't1', 't2');
  t.true(isStopSent(n1, 't2'));
  t.deepEqual([drainsSent(n1), drainsSent(n2)], [['t1'], ['t1']]);
  await drained(own, n1);
  await own.clock.advance(10_000);
  t.false(isStopSent(n1, 't1'));
  await drained(own, n2);
  t.true(isStopSent(n1, 't1'));
});

/** A task of s1 on n1 that writes to a volume. */
function writer(id: string, state: TaskState, source = 'data'): Task {
  const mounts = [Mount.create({ kind: MountKind.VOLUME, source })];
  const containers = [ContainerSpec.create({ stopGracePeriodMs: graceMs, mounts })];
  const status = TaskStatus.create({ state });
  return onNetworks(id, ['in'], { spec: TaskSpec.create({ containers }), status });
}

const changeTask = (own: TestDispatcher, id: string, fields: Partial<Task>): Promise<void> =>
  write(own, (tx) => tx.update('task', { ...(tx.get('task', id) as Task), ...fields }));

async function withWriter(): Promise<readonly [TestDispatcher, FakeAgent]> {
  const own = await made();
  await write(own, (tx) => tx.create('task', writer('old', TaskState.RUNNING)));
  return [own, await join(own, 'n1')];
}

const scaleDown = (own: TestDispatcher): Promise<void> =>
  changeTask(own, 'old', { desiredState: TaskState.REMOVE });
const desired = ({ tasks }: FakeAgent, ...ids: readonly string[]) =>
  ids.map((id) => tasks.get(id)?.desiredState);

test('a scaled-down task with a volume finishes its requests, and the next writer waits', async (t) => {
  const { READY, RUNNING, REMOVE } = TaskState;
  for (const end of ['drained', 'late', 'exited', 'new leader']) {
    const [own, first] = await withWriter();
    let n1 = first;
    await scaleDown(own);
    t.deepEqual([drainsSent(n1), desired(n1, 'old')], [['old'], [RUNNING]]);
    await write(own, (tx) => {
      tx.create('task', writer('next', TaskState.ASSIGNED));
      tx.create('task', writer('other', TaskState.ASSIGNED, 'other'));
    });
    if (end === 'new leader') {
      await own.dispatcher.stop();
      await own.clock.resolve(own.dispatcher.start(), 1_000);
      n1 = await join(own, 'n1');
    }
    t.deepEqual(desired(n1, 'old', 'next', 'other'), [RUNNING, READY, RUNNING], end);
    if (end === 'drained') n1.say({ kind: 'tasksDrained', tasksDrained: { taskIds: ['old'] } });
    if (end === 'exited')
      await changeTask(own, 'old', { status: TaskStatus.create({ state: TaskState.FAILED }) });
    await own.clock.advance(end === 'drained' || end === 'exited' ? 2_000 : graceMs);
    t.deepEqual(desired(n1, 'old', 'next'), [REMOVE, RUNNING], end);
  }
});

test('a removed task is stopped at once if its node is about to start the next writer', async (t) => {
  const [own, n1] = await withWriter();
  await write(own, (tx) => tx.create('task', writer('next', TaskState.PREPARING)));
  await scaleDown(own);
  t.deepEqual(desired(n1, 'old', 'next'), [TaskState.REMOVE, TaskState.RUNNING]);
});

test('a stop waits no longer than its grace period', async (t) => {
  const own = await made();
  const n1 = await join(own, 'n1');
  await stop(own, 't1');
  await own.clock.advance(graceMs - 200);
  t.false(isStopSent(n1, 't1'));
  await own.clock.advance(200);
  t.true(isStopSent(n1, 't1'));
});

test('a stop waits for a restarting agent, and not for a node that is down', async (t) => {
  const own = await made();
  const [n1, n2, n3] = [await join(own, 'n1'), await join(own, 'n2'), await join(own, 'n3')];
  n2.say({ kind: 'restarting', restarting: {} }).hangUp();
  n3.hangUp();
  await stop(own, 't1');
  await drained(own, n1);
  await own.clock.advance(10_000);
  t.false(isStopSent(n1, 't1'));
  const again = await join(own, 'n2');
  t.deepEqual(drainsSent(again), ['t1']);
  await drained(own, again);
  t.true(isStopSent(n1, 't1'));
});

test('a new leader waits for the proxies again', async (t) => {
  const own = await made();
  await join(own, 'n1');
  await join(own, 'n2');
  await stop(own, 't1');
  await own.dispatcher.stop();
  await own.clock.resolve(own.dispatcher.start(), 1_000);
  const [n1, n2] = [await join(own, 'n1'), await join(own, 'n2')];
  t.deepEqual([drainsSent(n1), drainsSent(n2)], [['t1'], ['t1']]);
  await drained(own, n1);
  await own.clock.advance(5_000);
  t.false(isStopSent(n1, 't1'));
  await drained(own, n2);
  t.true(isStopSent(n1, 't1'));
});

test('the route of the HTTP API alone starts the proxies, and follows the managers', async (t) => {
  const own = await makeTestDispatcher();
  const agent = await join(own, 'n1');
  const name = (gatewayHost: string) =>
    write(own, (tx) => {
      const ingress = IngressSpec.create({ gatewayHost });
      tx.update('cluster', {
        ...clusterOf(tx),
        spec: ClusterSpec.create({ gatewayPort: 7443, ingress }),
      });
    });
  await name('api.test');
  t.true(settingsSent(agent).at(-1)?.isEnabled);
  const managerStatus = ManagerStatus.create({ address: '192.0.2.1:7377' });
  await write(own, (tx) => tx.update('node', { ...own.node('n1'), managerStatus }));
  t.like(servicesSent(agent).at(-1), { gateway: { addresses: ['192.0.2.1'] } });
  await name('');
  t.false(settingsSent(agent).at(-1)?.isEnabled);
});

test('routes and certificates that are written while a new leader builds its index are published', async (t) => {
  const own = await made();
  // More than one slice of the index.
  await write(own, (tx) => {
    for (let at = 0; at < 500; at++) tx.create('service', serviceOn(`other${at}`, []));
  });
  await own.dispatcher.stop();
  await own.dispatcher.start();
  await own.store.update((tx) => {
    const { spec } = routed('s1', { host: 'new.test' });
    tx.update('service', { ...(tx.get('service', 's1') as Service), spec });
    tx.create('service', routed('s3'));
  });
  const fromCluster = IssuedCertificate.create();
  await own.store.update((tx) =>
    tx.create('certificate', Certificate.create({ id: 'new.test', fromCluster })),
  );
  const agent = await join(own, 'n1');
  t.deepEqual(
    {
      routes: servicesSent(agent).map(({ routes }) => routes[0]?.route?.host),
      certificates: agent.networks.flatMap((one) => one.certificates).map(({ host }) => host),
    },
    { routes: ['new.test', 's3.test'], certificates: ['new.test'] },
  );
});
