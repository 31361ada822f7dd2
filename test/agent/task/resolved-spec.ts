/** The spec of a task as it applies on a node: expanded templates, and what the node allows. */
import test from 'ava';
import { ContainerSpec, DeviceMapping, Mount, MountKind, TaskSpec, TaskState } from '#proto';
import type { Task } from '#proto';
import { AgentWorld, assigned } from '#test/_support/agent-world';

const { REJECTED, RUNNING } = TaskState;
const withContainer = (
  init: Partial<ContainerSpec>,
  task: Partial<TaskSpec> = {},
): Partial<Task> => ({
  spec: TaskSpec.create({
    containers: [ContainerSpec.create({ image: 'web:1', ...init })],
    ...task,
  }),
});

async function worldWith(task: Partial<Task>): Promise<AgentWorld> {
  const world = new AgentWorld();
  await world.begin();
  world.manager.assign([assigned('a', { slot: 2, serviceName: 'web', ...task })]);
  return world;
}

test('TestSwarmServiceTemplatingHostname: templates are expanded with node and task values', async (t) => {
  const mounts = [
    Mount.create({ kind: MountKind.VOLUME, source: 'data-{{.Task.Slot}}', target: '/data' }),
  ];
  const container = { env: ['WHERE={{.Node.Hostname}}'], mounts };
  const hostname = '{{.Service.Name}}-{{.Task.Slot}}';
  const world = await worldWith(withContainer(container, { hostname }));
  await world.reaches('a', RUNNING);
  const plan = world.runtime.planOf('a.main');
  t.true(plan?.env.includes('WHERE=host1'));
  t.true(plan?.env.includes('HOSTNAME=web-2'));
  t.is(plan?.hostname, 'web-2');
  t.deepEqual(await world.files.listVolumes(), ['data-2']);
});

test('a template that gives an invalid host name fails the task', async (t) => {
  const labels = { place: 'a b\n10.0.0.1 other' };
  const hostname = '{{.Service.Labels.place}}';
  const world = await worldWith({ ...withContainer({}, { hostname }), labels });
  await world.reaches('a', REJECTED);
  t.regex(world.manager.statuses.get('a')?.error ?? '', /which is not a host name$/);
});

for (const [flag, container] of [
  ['--privileged', { isPrivileged: true }],
  ['--device /dev/fuse', { devices: [DeviceMapping.create({ source: '/dev/fuse' })] }],
] as const)
  test(`a task that needs ${flag} is rejected by a node that does not allow it`, async (t) => {
    const world = await worldWith(withContainer(container));
    await world.reaches('a', REJECTED);
    t.is(
      world.manager.statuses.get('a')?.error,
      `node host1 does not allow ${flag}: start its tesserad with --allow-device PATH or --allow-privileged true`,
    );
    t.is(world.runtime.peek().length, 0);
  });
