/** A node without managers restarts its own tasks, and routes connections only to tasks that are alive. */
import test from 'ava';
import { ClusterError, seededRandom, silentLogger } from '#lib';
import { tcpPeerLink } from '#agent';
import * as wire from '#proto';
import { MountKind, RestartCondition, TaskState } from '#proto';
import type { ContainerSpec, Endpoint, RestartPolicy, Task, TaskSpec } from '#proto';
import type { PeerLink } from '#agent';
import { poll } from '#test/_support/poll';
import { VirtualClock } from '#test/_support/virtual-clock';
import { AgentWorld, assigned } from '#test/_support/agent-world';

const { RUNNING, FAILED, COMPLETE } = TaskState;

function specOf(init: Partial<TaskSpec> = {}, main: Partial<ContainerSpec> = {}): TaskSpec {
  const containers = [wire.ContainerSpec.create({ image: 'web:1', ...main })];
  return wire.TaskSpec.create({ containers, ...init });
}
const withPolicy = (id: string, policy: Partial<RestartPolicy>): Task =>
  assigned(id, { spec: specOf({ restart: wire.RestartPolicy.create(policy) }) });

async function running(tasks: readonly Task[], world = new AgentWorld()): Promise<AgentWorld> {
  await world.begin();
  world.manager.assign(tasks);
  for (const { id } of tasks) await world.reaches(id, RUNNING);
  await world.clock.advance(3_000);
  return world;
}

async function loseManagers(world: AgentWorld, forMs = 6_000): Promise<void> {
  world.manager.isDown = true;
  world.manager.disconnect();
  await world.clock.advance(forMs);
}

async function regainManagers(world: AgentWorld): Promise<void> {
  world.manager.isDown = false;
  await world.until('a session', () => world.agent.isConnected);
  await world.clock.advance(1_000);
}

const runs = (world: AgentWorld, id: string): boolean => world.container(id)?.phase === 'running';

/** The whole seconds until the container runs again; undefined if it does not within two minutes. */
async function crash(world: AgentWorld, id: string, exitCode = 1): Promise<number | undefined> {
  world.runtime.exit(`${id}.main`, exitCode);
  for (let seconds = 0; seconds < 120; seconds++) {
    await world.clock.advance(seconds === 0 ? 500 : 1_000);
    if (runs(world, id)) return seconds;
  }
  return undefined;
}

test('a crashed task restarts with back-off, and runs on when the managers return', async (t) => {
  const world = await running([assigned('t')]);
  await loseManagers(world);
  const delays = [await crash(world, 't', 3), await crash(world, 't'), await crash(world, 't')];
  t.deepEqual(delays, [1, 2, 4]);
  await world.clock.advance(61_000);
  t.is(await crash(world, 't', 0), 1, 'after a stable run');
  const { pid } = world.container('t') ?? {};
  await regainManagers(world);
  t.is(world.container('t')?.pid, pid);
  t.false(world.manager.states.get('t')?.includes(FAILED));
  t.like(world.manager.statuses.get('t'), {
    state: RUNNING,
    localRestarts: { count: 4, firstReason: 'non-zero exit (3)', lastReason: 'exited with code 0' },
  });
  const lines = world.runtime.logs(
    't.main',
    wire.LogOptions.create(),
    new AbortController().signal,
  );
  const read = Array.fromAsync(lines, ({ line }) => Buffer.from(line).toString());
  await world.clock.advance(100);
  t.true((await read).includes('exited 3'));
  t.is(await crash(world, 't'), undefined, 'the managers decide again');
});

test('the condition, the attempts and their window apply', async (t) => {
  const world = await running([
    withPolicy('never', { condition: RestartCondition.NONE }),
    withPolicy('failure', { condition: RestartCondition.ON_FAILURE }),
    { ...withPolicy('twice', { attemptsMax: 2 }), restartCount: 1 },
    withPolicy('window', { attemptsMax: 1, windowMs: 30_000 }),
  ]);
  await loseManagers(world);
  t.is(await crash(world, 'twice'), 2);
  t.is(await crash(world, 'twice'), undefined);
  t.is(await crash(world, 'never'), undefined);
  t.is(await crash(world, 'failure'), 1);
  t.is(await crash(world, 'failure', 0), undefined);
  t.is(await crash(world, 'window'), 1);
  await world.clock.advance(31_000);
  t.is(await crash(world, 'window'), 2);
  t.is(await crash(world, 'window'), undefined);
  await regainManagers(world);
  t.like(world.manager.statuses.get('twice'), { state: FAILED, localRestarts: { count: 1 } });
});

test('jobs, tasks with --at-most-one and writers of cluster volumes are left to the managers', async (t) => {
  const mounting = (id: string, isReadOnly: boolean): Task => {
    const mount = { kind: MountKind.CLUSTER, source: id, target: '/data', isReadOnly };
    return assigned(id, {
      spec: specOf({}, { mounts: [wire.Mount.create(mount)] }),
      volumes: [wire.TaskVolume.create({ name: id, volumeId: id, epoch: 1, isNew: true })],
    });
  };
  const world = await running([
    assigned('one', { spec: specOf({ isAtMostOne: true }) }),
    assigned('job', { desiredState: COMPLETE }),
    mounting('writer', false),
    mounting('reader', true),
  ]);
  await loseManagers(world);
  for (const id of ['one', 'job', 'writer']) t.is(await crash(world, id), undefined, id);
  t.is(await crash(world, 'reader'), 1);
  await regainManagers(world);
  t.regex(world.manager.statuses.get('one')?.message ?? '', /not restarted.*--at-most-one/);
  t.regex(world.manager.statuses.get('writer')?.message ?? '', /not restarted.*cluster volume/);
});

test('restarts continue after a restart of the agent and of the host, and are counted on', async (t) => {
  const world = await running([withPolicy('t', { attemptsMax: 3 })]);
  await loseManagers(world);
  await crash(world, 't');
  for (const isRebooted of [false, true]) {
    await world.clock.advance(1_000);
    world.agent.abandon();
    if (isRebooted) world.runtime.reboot();
    else world.runtime.exit('t.main', 1);
    world.restart();
    await world.until('it runs again', () => runs(world, 't'));
  }
  t.is(await crash(world, 't'), undefined);
});

test('a short loss of the session, or a rejection by the managers, restarts nothing', async (t) => {
  const world = await running([assigned('early'), assigned('removed')]);
  await loseManagers(world, 0);
  world.runtime.exit('early.main', 1);
  await world.clock.advance(2_000);
  await regainManagers(world);
  t.like(world.manager.statuses.get('early'), { state: FAILED, localRestarts: undefined });
  world.manager.openError = new ClusterError('PERMISSION_DENIED', 'this node was removed');
  await loseManagers(world);
  t.is(await crash(world, 'removed'), undefined);
});

test('a task that is starting again when the managers return is kept, and serves once it is healthy', async (t) => {
  const command = wire.HealthCommand.create({ args: ['check'] });
  const health = wire.HealthCheck.create({ test: { kind: 'command', command } });
  const world = await running([assigned('t', { spec: specOf({}, { health }) })]);
  await loseManagers(world);
  world.runtime.execOf = () => ({ exitCode: 1 });
  await crash(world, 't');
  const { pid } = world.container('t') ?? {};
  await regainManagers(world);
  t.like(world.manager.statuses.get('t'), { state: RUNNING, localRestarts: { isStarting: true } });
  world.runtime.execOf = () => ({});
  await world.clock.advance(30_000);
  t.like(world.manager.statuses.get('t'), { state: RUNNING, localRestarts: { isStarting: false } });
  t.is(world.container('t')?.pid, pid);
});

test('if the managers had stored the failure, the next task starts only after the restarted one has stopped', async (t) => {
  const world = await running([assigned('old', {}, ['SIM_STOP_AFTER_MS=4000'])]);
  world.runtime.exit('old.main', 1);
  await world.reaches('old', FAILED);
  await loseManagers(world);
  t.true(runs(world, 'old'));
  world.manager.assign([assigned('next')]);
  world.manager.isDown = false;
  await world.until('the next task', () => runs(world, 'next'));
  t.false(runs(world, 'old'));
});

test('a task is not restarted beside its replacement, even if the disk does not have that', async (t) => {
  const mounts = [wire.Mount.create({ kind: MountKind.VOLUME, source: 'data', target: '/data' })];
  const taskOf = (id: string, createdAtMs: number): Task =>
    assigned(id, { spec: specOf({}, { mounts }), meta: wire.Meta.create({ createdAtMs }) });
  for (const isFull of [false, true]) {
    const world = await running([taskOf('old', 1)]);
    world.storage.isFull = isFull;
    world.runtime.exit('old.main', 1);
    await world.reaches('old', FAILED);
    world.manager.assign([
      { ...taskOf('old', 1), desiredState: TaskState.SHUTDOWN },
      taskOf('next', 2),
    ]);
    await world.until('the next task', () => runs(world, 'next'));
    world.agent.abandon();
    world.storage.isFull = false;
    world.manager.isDown = true;
    world.restart();
    await world.clock.advance(60_000);
    t.deepEqual([runs(world, 'old'), runs(world, 'next')], [false, true], `disk full: ${isFull}`);
  }
});

type Answer = Awaited<ReturnType<PeerLink['ask']>>;
const serves = (nodeId: string, ...servingIds: string[]): Answer =>
  wire.LiveTasks.create({ nodeId, servingIds });

/** Service web has the tasks w1 to w3 on node1 to node3; service db has d3 only. `answers`: by address. */
async function networked(answers: Map<string, Answer>) {
  const world = new AgentWorld();
  const networkId = 'net';
  const endpoints = ['w1', 'w2', 'w3', 'd3'].map((taskId) => {
    const [serviceId = '', node] = taskId;
    const states = { isServing: true, isStarted: true };
    return wire.Endpoint.create({ networkId, taskId, serviceId, nodeId: `node${node}`, ...states });
  });
  const hosts = [1, 2, 3].map((at) => {
    const addresses = wire.HostAddresses.create({ address: `10.0.0.${at}` });
    return wire.NetworkHost.create({ networkId, nodeId: `node${at}`, addresses });
  });
  const networks = [wire.Network.create({ id: networkId })];
  const full = { sequence: 1, isFull: true, networks, hosts, endpoints };
  world.manager.networks = wire.NetworkChanges.create(full);
  const asked: string[] = [];
  world.peerLink.ask = (_from, to) => {
    asked.push(to);
    return Promise.resolve(answers.get(to) ?? 'unknown');
  };
  const listening: Parameters<PeerLink['listen']>[] = [];
  world.peerLink.listen = (...call) => void listening.push(call);
  await running([assigned('w1')], world);
  return { world, asked, listening };
}

/** The tasks that get connections, from all changes that the consumer got. */
function routed({ consumer }: AgentWorld): string {
  const known = new Map<string, Endpoint | undefined>();
  for (const { old, now } of consumer.changes.flatMap(({ endpoints }) => endpoints)) {
    const taskId = (now ?? old)?.taskId ?? '';
    if (JSON.stringify(known.get(taskId)) !== JSON.stringify(old))
      throw new Error(`a change of ${taskId} does not follow from the one before`);
    known.set(taskId, now);
  }
  return [...known.values()].flatMap((one) => (one?.isServing ? one.taskId : [])).join(' ');
}

test('connections avoid crashed tasks, here and on other nodes, until they run again', async (t) => {
  const answers = new Map([['10.0.0.2', serves('node2', 'w2')]]);
  const { world, asked, listening } = await networked(answers);
  await world.clock.advance(60_000);
  t.deepEqual(asked, [], 'no questions while there are managers');
  await loseManagers(world);
  t.is(routed(world), 'w1 w2 w3 d3', 'node3 has an older agent');
  world.runtime.exit('w1.main', 1);
  await world.clock.advance(100);
  t.is(routed(world), 'w2 w3 d3');
  answers.set('10.0.0.2', serves('node2'));
  await world.clock.advance(2_000);
  t.is(routed(world), 'w1 w3 d3');
  answers.set('10.0.0.2', serves('node2', 'w2'));
  await world.clock.advance(2_000);
  t.is(routed(world), 'w1 w2 w3 d3');
  const [addresses, answer] = listening.at(-1) ?? [];
  t.deepEqual(addresses, new Set(['10.0.0.1']));
  t.deepEqual(answer?.('10.0.0.3')?.servingIds, ['w1']);
  t.is(answer?.('10.0.0.77'), undefined, 'a task gets no answer');
  await regainManagers(world);
  asked.length = 0;
  await world.clock.advance(5_000);
  t.deepEqual(asked, []);
});

test('the tasks of a silent node are avoided if there are others, until the managers know of it too', async (t) => {
  for (const isNoticed of [true, false]) {
    const { world, asked } = await networked(new Map([['10.0.0.3', 'silent']]));
    await loseManagers(world);
    t.is(routed(world), 'w1 w2 d3');
    await regainManagers(world);
    t.is(routed(world), 'w1 w2 d3');
    const removal = { sequence: 2, removedEndpoints: ['net/w3', 'net/d3'] };
    if (isNoticed) world.manager.sendNetworks(wire.NetworkChanges.create(removal));
    await world.clock.advance(isNoticed ? 100 : 60_000);
    asked.length = 0;
    await world.clock.advance(5_000);
    t.is(routed(world), isNoticed ? 'w1 w2' : 'w1 w2 w3 d3');
    t.deepEqual(asked, []);
  }
});

test('a node answers over TCP; a closed port does not count as a dead node', async (t) => {
  const link = tcpPeerLink({
    clock: new VirtualClock(),
    random: seededRandom(1),
    log: silentLogger,
  });
  // The port is fixed, so concurrent runs need different loopback addresses.
  const address = `127.${64 + (process.pid >> 16)}.${(process.pid >> 8) & 255}.${process.pid & 255}`;
  t.is(await link.ask('127.0.0.1', address), 'unknown');
  link.listen(new Set([address]), (source) => wire.LiveTasks.create({ nodeId: source }));
  t.teardown(() => link.listen(new Set(), () => undefined));
  const answer = await poll('an answer', async () => {
    const got = await link.ask('127.0.0.1', address);
    return got !== 'unknown' && got;
  });
  t.like(answer, { nodeId: '127.0.0.1' });
});
