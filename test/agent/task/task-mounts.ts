/** When the agent prepares and releases scratch volumes, subpaths and the group of volumes. */
import test from 'ava';
import { ContainerSpec, TaskSpec, TaskState, TaskVolume } from '#proto';
import { parseMount } from '#spec/service/syntax/mount';
import { AgentWorld, assigned } from '#test/_support/agent-world';

const { FAILED, RUNNING, SHUTDOWN } = TaskState;

const containerOf = (name: string, mounts: readonly string[], env: readonly string[] = []) =>
  ContainerSpec.create({
    name,
    image: 'web:1',
    env,
    mounts: mounts.map((text) => parseMount('--mount', text)),
  });

const work = 'type=scratch,source=work,target=/work';

test('a subpath is mounted only after the init containers, and released with the containers', async (t) => {
  const world = new AgentWorld();
  await world.begin();
  const spec = TaskSpec.create({
    initContainers: [containerOf('init', [work], ['SIM_EXIT_AFTER_MS=5000'])],
    containers: [containerOf('main', [`${work},volume-subpath=slot-{{.Task.Slot}}`])],
  });
  world.manager.assign([assigned('a', { spec, slot: 3 })]);
  await world.reaches('a', TaskState.STARTING);
  await world.clock.advance(1_000);
  t.is(world.files.pinned.size, 0);
  await world.reaches('a', RUNNING);
  t.deepEqual(world.files.pinned.get('a'), new Set(['/tasks/a/scratch/work/slot-3']));
  await world.crash();
  world.restart();
  world.manager.desire('a', SHUTDOWN);
  await world.reaches('a', SHUTDOWN);
  await world.clock.advance(1_000);
  t.is(world.files.pinned.size + world.files.scratch.size, 0);
});

test('a scratch volume stays for as long as the node may start its task again', async (t) => {
  const world = new AgentWorld();
  await world.begin();
  const env = ['SIM_EXIT_AFTER_MS=1000', 'SIM_EXIT_CODE=1'];
  const spec = TaskSpec.create({ containers: [containerOf('main', [work], env)] });
  world.manager.assign([assigned('a', { spec })]);
  await world.reaches('a', FAILED);
  await world.clock.advance(1_000);
  t.true(world.files.scratch.has('a'));
  world.manager.desire('a', SHUTDOWN);
  await world.clock.advance(1_000);
  t.false(world.files.scratch.has('a'));
});

test('the group gets the volumes that are written, but no path of the host and no mounted storage', async (t) => {
  const world = new AgentWorld();
  await world.begin();
  world.files.present.add('/srv');
  const mounts = [
    `${work},readonly`,
    'source=data,target=/data,volume-subpath=a',
    'source=shown,target=/shown,readonly',
    'type=bind,source=/srv,target=/srv',
    'type=cluster,source=nfs,target=/nfs',
  ];
  const spec = TaskSpec.create({ containers: [containerOf('main', mounts)], fsGroup: 0 });
  const volumes = [TaskVolume.create({ name: 'nfs', volumeId: 'v1', options: { type: 'nfs' } })];
  world.manager.assign([assigned('a', { spec, volumes })]);
  await world.reaches('a', RUNNING);
  t.deepEqual(Object.fromEntries(world.files.groups), {
    '/tasks/a/scratch/work': 0,
    '/volumes/data/_data': 0,
  });
  t.false(world.runtime.filled.has('/volumes/data/_data'), 'a subpath gets nothing of the image');
});
