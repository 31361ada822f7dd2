import test from 'ava';
import {
  ContainerSpec,
  ExecStart,
  NodeRole,
  NodeState,
  NodeStatus,
  OpenExecRequest,
  Service,
  ServiceSpec,
  Task,
  TaskSpec,
  TaskState,
} from '#proto';
import { TaskStatus } from '#proto';
import { aCall, aReadyNode, aSpec, makeTestControl, refusal } from '../../_support/control.ts';
import { FakeWorker } from '../../_support/fake-worker.ts';
import { aTask } from '../../_support/objects.ts';
import { VirtualClock } from '../../_support/virtual-clock.ts';

/** Service web with tasks 1 to 3: running on n1, pending, and running on a node that is down. */
async function make() {
  const clock = new VirtualClock();
  const managerAddress = (id: string) => (id === 'm2' ? 'm2:7377' : undefined);
  const own = await makeTestControl({ clock, managerAddress });
  const { service } = await own.control.createService({ spec: aSpec() }, aCall());
  const task = (slot: number, nodeId: string, state: TaskState, id = `t${slot}`): Task =>
    aTask({
      id,
      slot,
      nodeId,
      serviceId: service?.id ?? '',
      serviceName: 'web',
      desiredState: TaskState.RUNNING,
      status: TaskStatus.create({ state }),
    });
  await own.store.update((tx) => {
    tx.create('node', aReadyNode('n1', 'host1'));
    const status = NodeStatus.create({ state: NodeState.DOWN });
    tx.create('node', aReadyNode('n2', 'host2', { status }));
    tx.create('task', task(1, 'n1', TaskState.RUNNING));
    tx.create('task', task(2, '', TaskState.PENDING));
    tx.create('task', task(3, 'n2', TaskState.RUNNING));
  });
  const open = (ref: string, caller?: Parameters<typeof aCall>[0], managerId = 'm2') =>
    own.control.openExec(
      OpenExecRequest.create({ start: ExecStart.create({ ref }), streamId: 's', managerId }),
      aCall(caller),
    );
  const worker = new FakeWorker(own.work, 'n1', (stream) => stream.done());
  own.work.nodeConnected('n1', worker.send, ['exec']);
  return { ...own, clock, worker, task, open };
}

test('the node running the task is asked to connect to the manager that was called', async (t) => {
  const { open, worker } = await make();
  for (const ref of ['web', 'web.1', 't1'])
    t.like(await open(ref), { taskId: 't1', nodeId: 'n1' }, ref);
  const kind = worker.requests[0]?.kind;
  if (kind?.kind !== 'openStream') return t.fail(kind?.kind);
  const { address, hello, request } = kind.openStream;
  t.deepEqual([address, hello?.streamId], ['m2:7377', 's']);
  t.is(ExecStart.decode(request).ref, 't1');
});

test('a task name resolves to the running task in its slot, an id only to that task', async (t) => {
  const { open, store, task } = await make();
  // As during an update: the new task is not running yet.
  await store.update((tx) => tx.create('task', task(1, 'n1', TaskState.PREPARING, 'new')));
  t.is((await open('web.1')).taskId, 't1');
  t.is(
    await refusal(open('new')),
    "FAILED_PRECONDITION: task new is not running (PREPARING): see 'tsctl service ps web'",
  );
});

test('requests that cannot succeed are rejected immediately', async (t) => {
  const { open, store } = await make();
  t.regex(await refusal(open('web.2')), /^FAILED_PRECONDITION: task t2 is not running \(PENDING\)/);
  t.is(await refusal(open('web.3')), 'UNAVAILABLE: node host2 is down');
  t.regex(await refusal(open('db')), /^NOT_FOUND/);
  t.regex(await refusal(open('web.1', undefined, 'm9')), /^INVALID_ARGUMENT: m9 is not a manager/);
  const worker = { kind: 'node', nodeId: 'n1', role: NodeRole.WORKER } as const;
  t.regex(await refusal(open('web.1', worker)), /^PERMISSION_DENIED/);
  await store.update((tx) => tx.remove('task', 't1'));
  await store.update((tx) => tx.remove('task', 't3'));
  t.regex(await refusal(open('web')), /^FAILED_PRECONDITION: no task of service web is running/);
});

const ofCompose = (name: string, service: string, isSidecar = false): ContainerSpec =>
  ContainerSpec.create({
    name,
    isSidecar,
    labels: { 'com.docker.compose.project': 'my_shop', 'com.docker.compose.service': service },
  });

test('exec enters the container of the service itself, not the first guest, when it runs as a sidecar', async (t) => {
  const { open, store, task, worker } = await make();
  const spec = TaskSpec.create({
    containers: [ofCompose('proxy', 'proxy')],
    initContainers: [ofCompose('init-1', 'vpn'), ofCompose('vpn', 'vpn', true)],
  });
  const one = { ...task(1, 'n1', TaskState.RUNNING, 'vpn1'), serviceName: 'my_shop_vpn', spec };
  await store.update((tx) => tx.create('task', one));
  await open('vpn1');
  await open('t1');
  const asked = worker.requests.map(({ kind }) =>
    kind?.kind === 'openStream' ? ExecStart.decode(kind.openStream.request).containerName : '?',
  );
  t.deepEqual(asked, ['vpn', '']);
});

test('the error for the name of a pod names its task', async (t) => {
  const { open, store } = await make();
  const labels = { 'io.kubernetes.kind': 'StatefulSet', 'io.kubernetes.name': 'pg' };
  const spec = ServiceSpec.create({ name: 'shop_pg', labels });
  await store.update((tx) => tx.create('service', Service.create({ id: 's1', spec })));
  t.regex(await refusal(open('pg-0')), /that pod is the task shop_pg\.1$/);
  t.regex(await refusal(open('shop_pg-1')), /that pod is the task shop_pg\.2$/);
  t.regex(await refusal(open('other-0')), /see 'tsctl service ls'$/);
});

test('the error for a Compose service that runs as a container of another service names that service', async (t) => {
  const { open, store } = await make();
  const task = TaskSpec.create({
    containers: [ofCompose('main', 'vpn'), ofCompose('web-proxy', 'web.proxy')],
  });
  const labels = { 'com.docker.stack.namespace': 'my_shop' };
  const spec = ServiceSpec.create({ name: 'my_shop_vpn', labels, task });
  await store.update((tx) => tx.create('service', Service.create({ id: 's1', spec })));
  for (const ref of ['my_shop_web-proxy', 'my_shop_web-proxy.1'])
    t.is(
      await refusal(open(ref)),
      `NOT_FOUND: service or task "${ref}" not found: it is a container of service my_shop_vpn: use e.g. 'tsctl exec -c web-proxy my_shop_vpn sh'`,
    );
  t.regex(await refusal(open('my_shop_web')), /see 'tsctl service ls'$/);
});

test('the error names a node that runs an older version', async (t) => {
  const { open, work, worker } = await make();
  work.nodeConnected('n1', worker.send);
  t.regex(
    await refusal(open('web.1')),
    /^UNIMPLEMENTED: node host1 runs an older version .* upgrade/,
  );
});

test('after an election, the call waits for the node to connect', async (t) => {
  const { open, work, worker, clock } = await make();
  work.nodeDisconnected('n1', worker.send);
  const opened = open('web.1');
  await clock.advance(1_000);
  work.nodeConnected('n1', worker.send, ['exec']);
  t.is((await clock.resolve(opened, 1_000)).nodeId, 'n1');
  work.nodeDisconnected('n1', worker.send);
  const refused = refusal(open('web.1'));
  await clock.advance(4_000);
  t.regex(await refused, /^UNAVAILABLE: node host1 is not connected/);
});
