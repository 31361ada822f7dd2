import test from 'ava';
import {
  ContainerSpec,
  ImageDigest,
  Mount,
  MountKind,
  PortConfig,
  PublishMode,
  TaskSpec,
  TaskState,
  TaskVolume,
} from '#proto';
import type { Task } from '#proto';
import { AgentWorld, assigned } from '#test/_support/agent-world';

const { REJECTED, RUNNING, SHUTDOWN } = TaskState;

test('a task whose volume must already exist is rejected if it does not', async (t) => {
  const world = new AgentWorld();
  await world.begin();
  const mount = Mount.create({
    kind: MountKind.VOLUME,
    source: 'data',
    target: '/data',
    isExisting: true,
  });
  const containers = [ContainerSpec.create({ image: 'web:1', mounts: [mount] })];
  const spec = TaskSpec.create({ containers });
  world.manager.assign([assigned('a', { spec })]);
  await world.reaches('a', REJECTED);
  t.is(world.manager.statuses.get('a')?.error, 'volume data does not exist on this host');
  t.deepEqual(await world.files.listVolumes(), []);
  await world.files.volume('data');
  world.manager.assign([assigned('b', { spec })]);
  await world.reaches('b', RUNNING);
});

test('named and anonymous volumes are filled from the image, unless volume-nocopy is set', async (t) => {
  const world = new AgentWorld();
  await world.begin();
  const mount = (source: string, isCopyDisabled = false) =>
    Mount.create({ kind: MountKind.VOLUME, source, target: `/${source}`, isCopyDisabled });
  const mounts = [mount('data'), mount('bare', true), mount('')];
  const containers = [ContainerSpec.create({ image: 'web:1', mounts })];
  world.manager.assign([assigned('a', { spec: TaskSpec.create({ containers }) })]);
  await world.reaches('a', RUNNING);
  t.deepEqual(
    [...world.runtime.filled],
    [
      ['/volumes/data/_data', 'web:1'],
      ['/tasks/a/volumes/main__', 'web:1'],
    ],
  );
});

test('storage that the host has mounted is unmounted after its last task, even if that task never started', async (t) => {
  const world = new AgentWorld();
  await world.begin();
  const { manager, clock } = world;
  const { mounted } = world.files.clusterVolumes;
  const mount = Mount.create({ kind: MountKind.CLUSTER, source: 'nfs', target: '/data' });
  const containers = [ContainerSpec.create({ image: 'web:1', mounts: [mount] })];
  const spec = TaskSpec.create({ containers });
  const volumes = [TaskVolume.create({ name: 'nfs', volumeId: 'v1', options: { type: 'nfs' } })];
  const ports = [PortConfig.create({ targetPort: 80, publishedPort: 80, mode: PublishMode.HOST })];
  manager.assign([assigned('a', { ports }), assigned('b', { spec, volumes })]);
  await world.reaches('a', RUNNING);
  await world.reaches('b', RUNNING);
  const portInUse = assigned('c', { spec, volumes, ports });
  manager.assign([portInUse]);
  await world.reaches('c', REJECTED);
  await clock.advance(1_000);
  t.deepEqual([...mounted], ['v1'], 'a task still uses it');
  manager.desire('b', SHUTDOWN);
  await world.reaches('b', SHUTDOWN);
  await clock.advance(1_000);
  t.is(mounted.size, 0);
  manager.assign([{ ...portInUse, id: 'd' }]);
  await world.reaches('d', REJECTED);
  await clock.advance(1_000);
  t.is(mounted.size, 0, 'the only task could not be attached');
});

test('the first task creates a cluster volume even if it is rejected, and later ones wait for missing data', async (t) => {
  const world = new AgentWorld();
  await world.begin();
  const user = (id: string, isNew: boolean, isPrivileged = false): Task => {
    const mounts = [Mount.create({ kind: MountKind.CLUSTER, source: 'db', target: '/data' })];
    const containers = [ContainerSpec.create({ image: 'web:1', mounts, isPrivileged })];
    const volumes = [TaskVolume.create({ name: 'db', volumeId: 'v1', epoch: 1, isNew })];
    return assigned(id, { spec: TaskSpec.create({ containers }), volumes });
  };
  world.manager.assign([user('a', true, true)]);
  await world.reaches('a', REJECTED);
  const putBack = world.files.clusterVolumes.hide('v1');
  world.manager.assign([user('b', false)]);
  await world.clock.advance(120_000);
  t.like(world.manager.statuses.get('b'), { state: TaskState.PREPARING });
  t.regex(world.manager.statuses.get('b')?.error ?? '', /^its data is missing on this node/);
  putBack();
  await world.reaches('b', RUNNING);
});

const writer = (id: string, source: string): Task => {
  const mounts = [Mount.create({ kind: MountKind.VOLUME, source, target: '/data' })];
  const main = ContainerSpec.create({ image: 'web:1', mounts, env: ['SIM_STOP_AFTER_MS=5000'] });
  return assigned(id, { spec: TaskSpec.create({ containers: [main] }) });
};

for (const how of ['told to stop', 'no longer assigned', 'unknown after a crash'])
  test(`a task does not start while one that is ${how} still writes to its volume`, async (t) => {
    const world = new AgentWorld();
    await world.begin();
    const { manager } = world;
    manager.assign([writer('old', 'data')]);
    await world.reaches('old', RUNNING);
    if (how === 'unknown after a crash') await world.crash();
    if (how === 'told to stop') manager.desire('old', SHUTDOWN);
    else manager.assign([], ['old']);
    manager.assign([writer('new', 'data'), writer('other', 'logs')]);
    if (how === 'unknown after a crash') {
      await world.storage.clear();
      world.restart();
    } else await world.reaches('other', RUNNING);
    await world.until('it waits', () =>
      /stopping task that still writes to volume data/.test(
        manager.statuses.get('new')?.error ?? '',
      ),
    );
    await world.until('it starts', () => world.container('new')?.phase === 'running');
    t.not(world.container('old')?.phase, 'running');
    await world.reaches('new', RUNNING);
    t.is(manager.statuses.get('new')?.error, '');
  });

test('after a restart of the agent, a task still waits for the writer of a volume with a template', async (t) => {
  const world = new AgentWorld();
  await world.begin();
  world.manager.assign([writer('old', 'kv-{{.Task.Slot}}')]);
  await world.reaches('old', RUNNING);
  await world.clock.advance(5_000);
  await world.crash();
  world.manager.assign([writer('new', 'kv-{{.Task.Slot}}')], ['old']);
  world.restart();
  await world.until('it starts', () => world.container('new')?.phase === 'running');
  t.not(world.container('old')?.phase, 'running');
});

test('a task reports the VOLUME paths of its image that have no mount', async (t) => {
  const world = new AgentWorld();
  const { images } = world.runtime;
  const { configOf } = images;
  images.configOf = (name) => ({ ...configOf(name), volumes: ['/data', '/cache'] });
  await world.begin();
  const imageDigests = [ImageDigest.create({ image: 'web:1', digest: `sha256:${'a'.repeat(64)}` })];
  world.manager.assign([{ ...writer('a', 'data'), imageDigests }]);
  await world.reaches('a', RUNNING);
  t.deepEqual(world.manager.statuses.get('a')?.imageVolumes, ['/cache']);
});
