/** A task is removed from DNS and load balancing on every host before its own agent gets the stop. */
import test from 'ava';
import { Goodbye, Network, NetworkAddress, NetworkSpec, NodeState } from '#proto';
import { ContainerSpec, Mount, MountKind, TaskSpec, TaskState, TaskStatus } from '#proto';
import type { Task } from '#proto';
import { stopDelayMaxMs } from '#manager/leader/dispatcher/deferred-stops';
import { makeTestDispatcher } from '#test/_support/dispatcher';
import type { TestDispatcher } from '#test/_support/dispatcher';
import type { FakeAgent } from '#test/_support/fake-agent';
import { aTask } from '#test/_support/objects';

const network = (id: string) => Network.create({ id, spec: NetworkSpec.create({ name: id }) });

function runningOn(id: string, nodeId: string, networkIds: readonly string[]): Task {
  return aTask({
    id,
    nodeId,
    serviceId: 's1',
    desiredState: TaskState.RUNNING,
    status: TaskStatus.create({ state: TaskState.RUNNING }),
    networks: networkIds.map((networkId) => NetworkAddress.create({ networkId, address: id })),
  });
}

/** Tasks t1 on n1, t2 on n2 and t3 on n3, all on network a; t1 on b too. */
async function made(): Promise<TestDispatcher> {
  const own = await makeTestDispatcher();
  await own.store.update((tx) => {
    for (const id of ['a', 'b']) tx.create('network', network(id));
    tx.create('task', runningOn('t1', 'n1', ['a', 'b']));
    tx.create('task', runningOn('t2', 'n2', ['a']));
    tx.create('task', runningOn('t3', 'n3', ['a']));
    tx.create('task', runningOn('plain', 'n1', []));
  });
  return own;
}

async function joined(own: TestDispatcher): Promise<readonly [FakeAgent, FakeAgent, FakeAgent]> {
  const agents = [await own.join('n1'), await own.join('n2'), await own.join('n3')] as const;
  await own.clock.advance(100);
  return agents;
}

const stop = (own: TestDispatcher, id: string, desiredState: TaskState = TaskState.SHUTDOWN) =>
  own.store.update((tx) => tx.update('task', { ...(tx.get('task', id) as Task), desiredState }));

const isStopSent = (agent: FakeAgent, id = 't1'): boolean =>
  (agent.tasks.get(id)?.desiredState ?? TaskState.REMOVE) > TaskState.COMPLETE;

/** Waits until the task's agent has received the stop; returns how long that took, ms. */
async function delayOfStop(own: TestDispatcher, agent: FakeAgent, id = 't1'): Promise<number> {
  const beganAt = own.clock.monotonic();
  await own.clock.until(() => isStopSent(agent, id), 10_000, 'the stop is sent');
  return own.clock.monotonic() - beganAt;
}

test('a stop is sent once every agent of the networks has applied the change', async (t) => {
  const own = await made();
  const agents = await joined(own);
  const [first, second, third] = agents;
  for (const agent of agents) agent.isApplying = false;
  await stop(own, 't1');
  await own.clock.advance(100);
  for (const { view } of agents) t.false(view.endpoints.get('a/t1')?.isServing);
  first.networksApplied();
  third.networksApplied();
  await own.clock.advance(100);
  t.false(isStopSent(first), 'one has not applied it yet');
  second.networksApplied();
  t.true((await delayOfStop(own, first)) <= 2);
});

test('agents that apply changes immediately cause almost no delay', async (t) => {
  const own = await made();
  const [first] = await joined(own);
  await stop(own, 't1');
  t.true((await delayOfStop(own, first)) <= 3);
});

test('an agent that never confirms delays a stop by at most two seconds', async (t) => {
  const own = await made();
  const [first, second] = await joined(own);
  second.isApplying = false;
  await stop(own, 't1', TaskState.REMOVE);
  await own.clock.advance(stopDelayMaxMs - 10);
  t.false(isStopSent(first));
  t.true((await delayOfStop(own, first)) <= 12);
});

test('the removal of a task that writes to a volume is not deferred', async (t) => {
  const own = await made();
  const mounts = [Mount.create({ kind: MountKind.CLUSTER, source: 'db' })];
  const spec = TaskSpec.create({ containers: [ContainerSpec.create({ mounts })] });
  await own.store.update((tx) => tx.create('task', { ...runningOn('db', 'n1', ['a']), spec }));
  const [first, second] = await joined(own);
  second.isApplying = false;
  await stop(own, 'db', TaskState.REMOVE);
  t.true((await delayOfStop(own, first, 'db')) < stopDelayMaxMs / 2);
});

test('stops of tasks without traffic are not deferred', async (t) => {
  const own = await made();
  const [first, second] = await joined(own);
  second.isApplying = false;
  await own.store.update((tx) => {
    const starting = TaskStatus.create({ state: TaskState.STARTING });
    tx.create('task', { ...runningOn('t4', 'n1', ['a']), status: starting });
  });
  await own.clock.advance(10);
  await stop(own, 't1');
  await stop(own, 't4');
  await stop(own, 'plain');
  t.true((await delayOfStop(own, first, 't4')) <= 2);
  t.true(isStopSent(first, 'plain'));
  t.false(isStopSent(first));
});

test('a stop waits until a disconnected agent has reconnected and applied the change', async (t) => {
  const own = await made();
  const [first, second] = await joined(own);
  second.isApplying = false;
  await stop(own, 't1');
  await own.clock.advance(100);
  t.false(isStopSent(first));
  second.hangUp();
  await own.clock.advance(500);
  t.false(isStopSent(first), 'its host still routes traffic as before');
  const again = await own.join('n2');
  t.false(again.view.endpoints.get('a/t1')?.isServing);
  t.true((await delayOfStop(own, first)) <= 5);
});

test('a stop also waits for an agent that was already disconnected', async (t) => {
  const own = await made();
  const [first, second] = await joined(own);
  second.hangUp();
  await own.clock.advance(500);
  await stop(own, 't1');
  await own.clock.advance(500);
  t.false(isStopSent(first));
  await own.join('n2');
  t.true((await delayOfStop(own, first)) <= 5);
});

test('an agent that reconnects but does not apply the change delays a stop by two seconds in total', async (t) => {
  const own = await made();
  const [first, second] = await joined(own);
  second.isApplying = false;
  await stop(own, 't1');
  const beganAt = own.clock.monotonic();
  second.hangUp();
  await own.clock.advance(500);
  const again = await own.join('n2', { isApplying: false });
  t.false(again.view.endpoints.get('a/t1')?.isServing);
  await own.clock.advance(stopDelayMaxMs - (own.clock.monotonic() - beganAt) - 10);
  t.false(isStopSent(first));
  t.true((await delayOfStop(own, first)) <= 12);
});

test('an agent that stays disconnected delays a stop by at most two seconds', async (t) => {
  const own = await made();
  const [first, second] = await joined(own);
  second.hangUp();
  await stop(own, 't1');
  await own.clock.advance(stopDelayMaxMs - 10);
  t.false(isStopSent(first));
  t.true((await delayOfStop(own, first)) <= 12);
});

test('a stop does not wait for nodes that are DOWN, removed or have left', async (t) => {
  for (const how of ['silent', 'removed', 'goodbye'] as const) {
    const own = await made();
    const [first, second] = await joined(own);
    second.isApplying = false;
    if (how === 'silent') {
      second.hangUp();
      await own.clock.until(() => own.node('n2').status?.state === NodeState.DOWN, 60_000);
    }
    await stop(own, 't1');
    if (how !== 'silent') await own.clock.advance(100);
    if (how === 'removed') await own.store.update((tx) => tx.remove('node', 'n2'));
    if (how === 'goodbye') second.say({ kind: 'goodbye', goodbye: Goodbye.create() });
    t.true((await delayOfStop(own, first)) <= 3, how);
  }
});

test('a stop waits for agents that have not registered with a new leader yet', async (t) => {
  const own = await made();
  await joined(own);
  await own.clock.resolve(own.dispatcher.stop(), 1_000);
  await own.clock.resolve(own.dispatcher.start(), 1_000);
  const first = await own.join('n1');
  await own.join('n3');
  await own.clock.advance(100);
  await stop(own, 't1');
  await own.clock.advance(500);
  t.false(isStopSent(first));
  await own.join('n2');
  t.true((await delayOfStop(own, first)) <= 5);
});

test('a deferred stop is not sent early when the agent of the task reconnects', async (t) => {
  const own = await made();
  const [first, second] = await joined(own);
  second.isApplying = false;
  await stop(own, 't1');
  await own.clock.advance(100);
  first.hangUp();
  const again = await own.join('n1');
  t.false(again.view.endpoints.get('a/t1')?.isServing);
  t.is(again.tasks.get('t1')?.desiredState, TaskState.RUNNING);
  second.networksApplied();
  t.true((await delayOfStop(own, again)) <= 2);
});

test('a deferred stop ends when the task exits by itself', async (t) => {
  const own = await made();
  const [first, second] = await joined(own);
  second.isApplying = false;
  await stop(own, 't1');
  await own.clock.advance(100);
  first.report('t1', TaskState.FAILED);
  t.true((await delayOfStop(own, first)) <= 10);
});

test('a task removed while its stop is deferred is removed from its agent immediately', async (t) => {
  const own = await made();
  const [first, second] = await joined(own);
  second.isApplying = false;
  await stop(own, 't1', TaskState.REMOVE);
  await own.clock.advance(100);
  await own.store.update((tx) => tx.remove('task', 't1'));
  await own.clock.advance(5);
  t.false(first.tasks.has('t1'));
});

test('a new leader defers pending stops by at most two seconds', async (t) => {
  const own = await made();
  await joined(own);
  await own.clock.resolve(own.dispatcher.stop(), 1_000);
  await stop(own, 't1');
  await stop(own, 'plain');
  await own.clock.resolve(own.dispatcher.start(), 1_000);
  const beganAt = own.clock.monotonic();
  const again = await own.join('n1');
  t.false(again.view.endpoints.get('a/t1')?.isServing);
  t.false(isStopSent(again));
  t.true(isStopSent(again, 'plain'));
  await delayOfStop(own, again);
  const tookMs = own.clock.monotonic() - beganAt;
  t.true(tookMs >= stopDelayMaxMs - 50 && tookMs <= stopDelayMaxMs + 50);
});

test('a manager that becomes leader again has no old deferred stops', async (t) => {
  const own = await made();
  const [, second] = await joined(own);
  second.isApplying = false;
  await stop(own, 't1');
  await own.clock.advance(100);
  await own.clock.resolve(own.dispatcher.stop(), 1_000);
  await own.store.update((tx) => {
    const status = TaskStatus.create({ state: TaskState.SHUTDOWN });
    tx.update('task', { ...(tx.get('task', 't1') as Task), status });
  });
  await own.clock.resolve(own.dispatcher.start(), 1_000);
  const again = await own.join('n1');
  t.true(isStopSent(again));
});

test('each of several stops waits only for its own networks', async (t) => {
  const own = await made();
  const agents = await joined(own);
  const [first, second, third] = agents;
  for (const agent of agents) agent.isApplying = false;
  await own.store.update((tx) => {
    tx.create('task', runningOn('b1', 'n1', ['b']));
  });
  await own.clock.advance(100);
  for (const agent of agents) agent.networksApplied();
  await own.store.update((tx) => {
    for (const id of ['t1', 't2', 'b1'])
      tx.update('task', {
        ...(tx.get('task', id) as Task),
        desiredState: TaskState.SHUTDOWN,
      });
  });
  await own.clock.advance(100);
  first.networksApplied();
  await own.clock.advance(5);
  t.true(isStopSent(first, 'b1'), 'only n1 is on network b');
  t.false(isStopSent(first, 't1'));
  second.networksApplied();
  third.networksApplied();
  await own.clock.advance(5);
  t.true(isStopSent(first, 't1'));
  t.true(isStopSent(second, 't2'));
});
