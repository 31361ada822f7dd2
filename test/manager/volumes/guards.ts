/** No command deletes data that was not named, and no two tasks write to a volume unless it is shared. */
import test from 'ava';
import {
  ControlService,
  Mount,
  MountKind,
  Placement,
  ServiceSpec,
  TaskSpec,
  TaskState,
} from '#proto';
import { UpdateConfig, UpdateOrder, VolumeSpec } from '#proto';
import type { GetServiceResponse, Method } from '#proto';
import { aCall, refusal } from '#test/_support/control';
import { FakeDaemon, tsctl } from '#test/_support/fake-cli';
import type { FakeOptions, Outcome } from '#test/_support/fake-cli';
import { StackWorld, stackService } from '#test/_support/stack-world';

const { BIND, CLUSTER, VOLUME } = MountKind;

function mounting(
  name: string,
  init: Partial<Mount>,
  more: Partial<ServiceSpec> = {},
  task: Partial<TaskSpec> = {},
): ServiceSpec {
  const spec = stackService(name);
  const mounts = [Mount.create({ kind: CLUSTER, source: 'data', target: '/data', ...init })];
  const containers = (spec.task?.containers ?? []).map((one) => ({ ...one, mounts }));
  return { ...spec, ...more, task: TaskSpec.create({ ...spec.task, containers, ...task }) };
}

const scaled = (replicas: number): Partial<ServiceSpec> => ({
  mode: { kind: 'replicated', replicated: { replicas } },
});

/** Runs `tsctl` against the world's handlers. */
function run(world: StackWorld, line: string, options: FakeOptions = {}): Promise<Outcome> {
  const daemon = new FakeDaemon();
  const handlers = world.control as unknown as Record<string, (...args: unknown[]) => unknown>;
  for (const [name, method] of Object.entries(ControlService))
    daemon.on(method as Method<unknown, unknown>, (request) => handlers[name]?.(request, aCall()));
  return world.call(tsctl(daemon, line.split(' '), options));
}

const volumes = (world: StackWorld): readonly string[] =>
  world.store
    .view((tx) => [...tx.list('volume')])
    .flatMap(({ isRemoving, spec }) => (isRemoving ? [] : [spec?.name ?? '']))
    .toSorted();

/** Returns the highest number of tasks that were started and not stopped at the same time. */
function watchWriters(world: StackWorld): () => number {
  let most = 0;
  world.store.watch(() => {
    const states = world.store.view((tx) =>
      [...tx.list('task')].map(({ status }) => status?.state),
    );
    most = Math.max(most, states.filter((state) => state === TaskState.RUNNING).length);
  });
  return () => most;
}

const config = UpdateConfig.create({ order: UpdateOrder.START_FIRST, parallelism: 1 });
const startFirst = { update: config, rollback: config };
const declared = (isShared: boolean) => ({
  volumes: [VolumeSpec.create({ name: 'data', isShared })],
});

for (const [title, mount, isShared, writers] of [
  ['a cluster volume', {}, false, 1],
  ['a local volume', { kind: VOLUME, source: 'local' }, false, 1],
  ['a host path', { kind: BIND, source: '/srv/pg' }, false, 1],
  ['a shared volume', {}, true, 2],
  ['a shared mount', { isShared: true }, false, 2],
  ['a read-only mount', { isReadOnly: true }, false, 2],
  ['a socket', { kind: BIND, source: '/var/run/docker.sock' }, false, 2],
] as const)
  test(`start-first with ${title} runs ${writers} at a time`, async (t) => {
    const world = await StackWorld.make(1);
    const most = watchWriters(world);
    // Longer than a task without volumes waits for its predecessor.
    world.agents.stopMs = 90_000;
    const deploy = (forceUpdate: number) =>
      world.deploy([mounting('shop_db', mount, startFirst, { forceUpdate })], declared(isShared));
    await deploy(0);
    await world.settled();
    const { warnings } = await deploy(1);
    t.is(await world.settled(), 'DEPLOYED');
    await world.rollback();
    t.is(await world.settled(), 'DEPLOYED');
    t.is(most(), writers);
    t.is(/shop_db: start-first .* replaced stop-first/.test(warnings.join('\n')), writers === 1);
  });

test('a slot that is opened again waits for its previous task', async (t) => {
  const world = await StackWorld.make(1);
  const most = watchWriters(world);
  world.agents.stopMs = 20_000;
  await world.deploy([mounting('shop_db', {})]);
  await world.settled();
  await run(world, 'service scale -d shop_db=0');
  await world.clock.advance(1_000);
  await run(world, 'service scale -d shop_db=1');
  await world.clock.advance(30_000);
  t.is(world.store.view((tx) => [...tx.list('task')]).at(0)?.status?.state, TaskState.RUNNING);
  t.is(most(), 1);
});

test('a deployment that renames the writer of a volume is refused', async (t) => {
  const world = await StackWorld.make(1);
  await world.deploy([mounting('shop_db', {})]);
  await world.settled();
  t.regex(
    await refusal(world.deploy([mounting('shop_pg', {})], {}, { isPruning: true })),
    /shop_pg would write to data while shop_db, .*'tsctl service rm shop_db'/,
  );
  await t.notThrowsAsync(world.deploy([mounting('shop_db', {}), mounting('shop_pg', {})]));
});

test('data that stays behind, or has several writers, gets a warning', async (t) => {
  const world = await StackWorld.make();
  const on = (constraint: string) => ({
    placement: Placement.create({ constraints: [constraint] }),
  });
  const bind = { kind: BIND, source: '/srv/pg' };
  const { warnings } = await world.deploy([
    mounting('shop_bind', bind, {}, on('node.role==worker')),
    mounting('shop_pinned', bind, {}, on('node.hostname==n1')),
    mounting('shop_global', bind, { mode: { kind: 'global', global: {} } }),
    mounting('shop_reader', { ...bind, isReadOnly: true }),
    mounting('shop_local', { kind: VOLUME, source: 'files' }),
    mounting('shop_many', {}, scaled(2)),
    mounting('shop_slots', { source: 'kv-{{.Task.Slot}}' }, scaled(2)),
  ]);
  const [first = '', second = '', third = '', ...others] = warnings.toSorted();
  t.regex(first, /^shop_bind: the data in \/srv\/pg stays on one node.*node\.hostname==NODE/);
  t.regex(second, /^shop_local: files is a local volume.*'tsctl volume convert files'/);
  t.regex(third, /^shop_many: 2 replicas write to volume data at once/);
  t.deepEqual(others, []);
  await world.clock.advance(5_000);
  t.regex((await run(world, 'service scale -d shop_many=3')).err, /3 replicas write/);
  await run(world, 'volume update --shared data');
  await run(world, 'volume update --label-add a=b data');
  t.is((await run(world, 'service scale -d shop_many=4')).err, '');
  await run(world, 'volume update --shared=false data');
  t.regex((await run(world, 'service scale -d shop_many=2')).err, /2 replicas write/);
});

test("the data in an image's VOLUME gets a warning until a volume is mounted there", async (t) => {
  const world = await StackWorld.make(1);
  await world.deploy([stackService('shop_db')]);
  await world.settled();
  await world.write((tx) => {
    for (const task of tx.list('task'))
      tx.update('task', {
        ...task,
        status: task.status && { ...task.status, imageVolumes: ['/data'] },
      });
  });
  const late = world.control.getService({ ref: 'shop_db' }, aCall()) as Promise<unknown>;
  const { warnings } = await world.call<GetServiceResponse>(late);
  t.regex(warnings.join(), /^the image keeps data in \/data \(VOLUME\)/);
  t.deepEqual((await world.deploy([stackService('shop_db')])).warnings, [
    `shop_db: ${warnings[0]}`,
  ]);
  t.deepEqual((await world.deploy([mounting('shop_db', {})])).warnings, []);
});

const slots =
  'service create -d --no-resolve-image --name kv --mount type=cluster,source=kv-{{.Task.Slot}},target=/d';

test('scaling down stops the highest slots, and prune keeps their volumes until the service is removed', async (t) => {
  const world = await StackWorld.make(1);
  await run(world, `${slots} --replicas 2 kv:1`);
  await world.clock.advance(5_000);
  await world.addNodes(1, () => ({ id: 'other' }));
  await run(world, 'service scale -d kv=3');
  await world.clock.advance(5_000);
  await run(world, 'service scale -d kv=2');
  await world.clock.advance(5_000);
  const left = world.store.view((tx) => [...tx.list('task')].map(({ slot }) => slot));
  t.deepEqual(
    left.toSorted((a, b) => a - b),
    [1, 2],
  );
  await run(world, 'service scale -d kv=0');
  await world.clock.advance(5_000);
  t.like(await run(world, 'volume prune --all'), { code: 0, out: '' });
  const pruning = world.control.removeVolume({ ref: 'kv-1', isPruning: true }, aCall());
  t.regex(await refusal(world.call(pruning as Promise<unknown>)), /kv-1 belongs to kv/);
  t.is((await run(world, 'volume rm kv-3')).code, 0);
  await run(world, 'service rm -d kv');
  await world.clock.advance(5_000);
  t.is((await run(world, 'volume prune')).out, 'kv-1\nkv-2\n');
});

/** A terminal on which the user types this line. */
function typing(line: string): FakeOptions {
  async function* input(): AsyncGenerator<Uint8Array> {
    yield await Promise.resolve(Buffer.from(line));
  }
  const streams = { input: input(), isInputTerminal: true, close: () => undefined };
  return { isTty: true, parts: { streams: () => Promise.resolve(streams as never) } };
}

test('prune asks in a terminal', async (t) => {
  const world = await StackWorld.make(1);
  await run(world, 'volume create db');
  const refused = await run(world, 'volume prune --all', typing('\n'));
  t.regex(refused.err, /will be deleted:\n {2}db\nContinue\? \[y\/N\] .*nothing was changed/);
  t.deepEqual(volumes(world), ['db']);
  t.is((await run(world, 'volume prune --all', typing('y\n'))).out, 'db\n');
  await run(world, 'volume create db');
  t.like(await run(world, 'volume prune --all -f', typing('n\n')), { out: 'db\n', err: '' });
});

test('a short name that no volume has is not taken for the start of an ID', async (t) => {
  const world = await StackWorld.make(1);
  await run(world, 'volume create orders');
  const id = world.store.view((tx) => tx.byName('volume', 'orders')?.id ?? '');
  await run(world, `volume rm -f ${id.slice(0, 2)}`);
  t.deepEqual(volumes(world), ['orders']);
  await run(world, `volume rm ${id.slice(0, 12)}`);
  t.deepEqual(volumes(world), []);
});

test('no change takes a short name for the start of an ID, but looking does', async (t) => {
  const world = await StackWorld.make(1);
  await run(world, 'network create backend');
  await run(world, 'service create -d --name orders --replicas 0 busybox');
  const idOf = (table: 'network' | 'service', name: string): string =>
    world.store.view((tx) => tx.byName(table, name)?.id ?? '');
  const [service, network] = [idOf('service', 'orders'), idOf('network', 'backend')];
  for (const line of [
    `service rm -d ${service.slice(0, 5)}`,
    `service scale -d ${service.slice(0, 2)}=1`,
    `network rm ${network.slice(0, 3)}`,
    `service update -d --network-add ${network.slice(0, 3)} orders`,
  ])
    t.regex(
      (await run(world, line)).err,
      /not found: for the ID \w+, give at least 6 characters/,
      line,
    );
  t.regex((await run(world, `service inspect ${service.slice(0, 3)}`)).out, /"orders"/);
  await run(world, `network rm ${network.slice(0, 6)}`);
  t.is(idOf('network', 'backend'), '');
});

test('a deployment that puts a new volume in place of one with data says so', async (t) => {
  const world = await StackWorld.make(1);
  const deploy = async (name: string): Promise<string> => {
    const db = mounting('shop_db', { source: name });
    const { warnings } = await world.deploy([db], { volumes: [VolumeSpec.create({ name })] });
    await world.settled();
    return warnings.join();
  };
  t.is(await deploy('shop_old'), '');
  t.regex(await deploy('shop_new'), /new, empty volume shop_new, and its data stays in shop_old/);
  t.is(await deploy('shop_old'), '');
});

for (const command of ['stack rm', 'chart uninstall'])
  test(`only ${command} --volumes deletes the volumes of a stack, even after the stack`, async (t) => {
    const world = await StackWorld.make(1);
    const db = mounting('shop_db', {});
    world.breakImage('broken:1');
    await world.deploy([db, stackService('shop_web', { image: 'broken:1' })], declared(false));
    t.is(await world.settled(), 'FAILED');
    await world.clock.advance(600_000);
    await world.deploy([db], declared(false));
    await world.settled();
    const { id } = world.store.view((tx) => tx.byName('volume', 'data')) ?? {};
    await world.deploy([stackService('shop_web')], {}, { isPruning: true });
    await world.settled();
    await world.clock.advance(10_000);
    await run(world, 'volume prune --all');
    await world.remove();
    await world.clock.until(() => world.stack() === undefined, 60_000, 'the stack is gone');
    t.deepEqual(
      world.store.view((tx) => [...tx.list('volume')].map((one) => [one.id, one.isRemoving])),
      [[id, false]],
    );
    t.is((await run(world, `${command} shop`)).code, 1);
    t.like(await run(world, `${command} --volumes shop`), { code: 0, out: 'shop\n' });
    t.deepEqual(volumes(world), []);
    t.is((await run(world, `${command} --volumes shop`)).code, 1);
  });
