import test from 'ava';
import type { ClusterError } from '#lib';
import { storeVersion as ownVersion } from '#manager';
import type { Manager } from '#manager';
import { clusterVersionOf } from '#manager/store/version-gate';
import { Cluster, NodeDescription, RegistryLogin } from '#proto';
import { clusterId, managerNode, ManagerWorld } from '#test/_support/manager-world';

const versionOf = (manager: Manager): number => manager.store.view(clusterVersionOf);

async function join(world: ManagerWorld, nodeId: string, storeVersion?: number): Promise<Manager> {
  const leader = await world.leader();
  const description = NodeDescription.create({
    hostname: `host-${nodeId}`,
    tesseraVersion: `0.${storeVersion ?? ownVersion}`,
    storeVersion: storeVersion ?? ownVersion,
  });
  const node = { ...managerNode(nodeId), description };
  await world.clock.resolve(
    leader.store.update((tx) => tx.create('node', node)),
    10_000,
    'the node',
  );
  const how = storeVersion === undefined ? {} : { storeVersion };
  return world.start(nodeId, { peers: ['a'], ...how });
}

const login = (leader: Manager): Promise<unknown> =>
  leader.store.update((tx) => {
    const cluster = tx.get('cluster', clusterId) ?? Cluster.create();
    tx.update('cluster', { ...cluster, registryLogins: [RegistryLogin.create({ registry: 'r' })] });
  });

test('a new cluster has the version of its first manager', async (t) => {
  const world = new ManagerWorld();
  const first = await world.start('a', { first: true });
  t.is(versionOf(first), ownVersion);
  await world.stopAll();
});

test('the cluster version is raised once, when the last manager is updated', async (t) => {
  const world = new ManagerWorld();
  await world.start('a', { first: true, storeVersion: 0 });
  await join(world, 'b', 0);
  await join(world, 'c', 0);
  for (const nodeId of ['b', 'a']) {
    await world.stop(nodeId);
    await world.start(nodeId);
    await world.clock.advance(10_000);
    const leader = await world.leader();
    t.is(versionOf(leader), 0);
    const refused = world.clock.resolve(login(leader), 10_000, 'the refusal');
    await t.throwsAsync(refused, {
      message: /Cluster.registryLogins needs cluster version 1.*host-c \(0.0\)/,
    });
  }
  await world.stop('c');
  await world.start('c');
  const raises: number[] = [];
  const leader = await world.leader();
  leader.store.watch(({ events }) => {
    for (const { table, object } of events)
      if (table === 'cluster') raises.push(object.storeVersion);
  });
  await world.clock.until(() => versionOf(leader) === ownVersion, 10_000, 'the raise');
  await world.clock.advance(20_000);
  t.deepEqual(raises, [ownVersion]);
  await world.clock.resolve(login(leader), 10_000, 'the login');
  t.deepEqual(world.failures, []);
  await world.stopAll();
});

test('a manager that is older than the cluster version cannot join', async (t) => {
  const world = new ManagerWorld();
  await world.start('a', { first: true });
  await t.throwsAsync(join(world, 'b', 0), {
    message:
      'tesserad at b:7377 is too old to be a manager of this cluster: it supports cluster version 0, ' +
      `and the cluster has version ${ownVersion}: update tesserad there, then try again`,
  });
  const leader = await world.leader();
  t.is(leader.status().members.length, 1);
  await world.stopAll();
});

test('a manager that was replaced by an older version stops, and the others continue', async (t) => {
  const world = new ManagerWorld();
  await world.start('a', { first: true });
  await join(world, 'b');
  await join(world, 'c');
  await world.stop('c');
  const { started } = world.boot('c', { storeVersion: 0 });
  await world.clock.resolve(
    started.catch((error: unknown) => world.failures.push(error as ClusterError)),
    10_000,
  );
  await world.clock.until(() => world.failures.length > 0, 10_000, 'the failure');
  t.is(world.failures[0]?.code, 'NEWER_FORMAT');
  t.regex(
    world.failures[0]?.message ?? '',
    /the state was written by a newer version of Tessera: it has cluster version \d+, and this version supports version 0/,
  );
  await world.clock.resolve(login(await world.leader()), 10_000, 'a write');
  await world.clock.advance(10_000);
  t.is(world.failures.length, 1);
  await world.stopAll();
});

test('the cluster version is not raised while a manager does not answer', async (t) => {
  const world = new ManagerWorld();
  await world.start('a', { first: true, storeVersion: 0 });
  await join(world, 'b', 0);
  await join(world, 'c', 0);
  for (const nodeId of ['a', 'b', 'c']) {
    await world.stop(nodeId);
    if (nodeId !== 'c') await world.start(nodeId);
  }
  await world.clock.advance(20_000);
  t.is(versionOf(await world.leader()), 0);
  await world.start('c');
  const leader = await world.leader();
  await world.clock.until(() => versionOf(leader) === ownVersion, 10_000, 'the raise');
  await world.stopAll();
});
