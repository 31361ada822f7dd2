import test from 'ava';
import { DockerSocket, ExecProcess, ExecStart, Role, TaskState, TaskStatus } from '#proto';
import type { Caller, Task } from '#proto';
import { subjectOf } from '#manager/access/auth/subject';
import { aGrant } from '../../../_support/callers.ts';
import { fastClock } from '../../../_support/fast-clock.ts';
import { TwoStacks, aStackService, aWholeStack, labelsOf } from '../../../_support/two-stacks.ts';
import { CLUSTER, mounting, replicas, root } from '../../../_support/two-stacks.ts';
import type { Shape } from '../../../_support/two-stacks.ts';

const socket = (role: Role, isClusterWide = false): Shape => ({
  container: { dockerSocket: DockerSocket.create({ role, isClusterWide, targets: ['/d.sock'] }) },
});
const wide = socket(Role.VIEWER, true);
const tooWide = /^PERMISSION_DENIED: .* has --docker-socket .* for the whole cluster/;

test('nobody gives a socket more than their own role, not even with the host permission', async (t) => {
  const world = await TwoStacks.make();
  const vera = await world.caller(aGrant(Role.DEPLOYER, 'a'), aGrant(Role.VIEWER));
  const dora = await world.caller(aGrant(Role.DEPLOYER, '', true));
  t.is(await world.create(world.ann, 'a_own', socket(Role.DEPLOYER)), 'accepted');
  for (const caller of [world.ann, world.hank]) {
    t.regex(await world.create(caller, 'a_wide', wide), tooWide);
    t.regex(await world.update(caller, 'a_own', wide), tooWide);
    const spec = { ...aWholeStack('a', []), tests: [aStackService('a_test', wide)] };
    t.regex(await world.ask(caller, 'deployStack', { spec }), tooWide);
  }
  t.regex(await world.create(vera, 'a_wide', socket(Role.OPERATOR, true)), tooWide);
  t.is(await world.create(vera, 'a_wide', wide), 'accepted');
  t.regex(await world.create(dora, 'a_admin', socket(Role.ADMIN, true)), tooWide);
  t.is(await world.create(root, 'a_admin', socket(Role.ADMIN, true)), 'accepted');
});

test('a socket of a stack needs a stack that is no pattern', async (t) => {
  const world = await TwoStacks.make();
  for (const labels of [{}, labelsOf('*')])
    t.regex(
      await world.create(root, 'web', socket(Role.VIEWER), { service: { labels } }),
      /^INVALID_\w+: .*use viewer:cluster/,
    );
  t.regex(await world.create(root, 'a_web', socket(Role.ADMIN)), /cannot be limited to a stack/);
});

test("a deployer cannot run code of their own behind an admin's socket", async (t) => {
  const world = await TwoStacks.make({ clock: fastClock(), managerAddress: () => 'm1:7377' });
  const shapes = [wide, mounting(CLUSTER, 'a_data'), replicas(1)];
  await world.deployed(root, aStackService('a_proxy', ...shapes));
  await world.run('a_proxy');
  const process = ExecProcess.create({ args: ['sh'] });
  const start = ExecStart.create({ ref: 'a_proxy', action: { kind: 'process', process } });
  const enter = (caller: Caller) => world.ask(caller, 'openExec', { start, managerId: 'm1' });
  for (const caller of [world.ann, world.hank]) {
    t.regex(await enter(caller), tooWide);
    const image = { container: { image: 'app:2' } };
    t.regex(await world.update(caller, 'a_proxy', ...shapes, image), tooWide);
  }
  t.regex(await world.create(world.ann, 'a_web', mounting(CLUSTER, 'a_data')), /^PERMISSION_D/);
  t.is(await world.update(world.ann, 'a_proxy', ...shapes, replicas(2)), 'accepted');
  // The task still has the socket.
  t.is(await world.update(root, 'a_proxy'), 'accepted');
  t.regex(await enter(world.ann), tooWide);
  t.regex(
    await world.ask(world.ann, 'updateService', {
      ref: 'a_proxy',
      rollback: true,
      version: world.service('a_proxy').meta?.version,
    }),
    tooWide,
  );
});

test('a task has its role only on its node, while it runs, and in its present stack', async (t) => {
  const world = await TwoStacks.make();
  await world.create(root, 'a_web', socket(Role.OPERATOR));
  await world.run('a_web');
  await world.run('b_web');
  const idOf = (service: string): string => `t${world.service(service).id}`;
  const grants = (service = 'a_web', nodeId = 'w1') =>
    world.store.view((tx) => subjectOf(tx, { kind: 'task', taskId: idOf(service), nodeId }, 0))
      ?.grants;
  const change = (desiredState: TaskState, state: TaskState) =>
    world.store.update((tx) => {
      const task = tx.get('task', idOf('a_web')) as Task;
      tx.update('task', { ...task, desiredState, status: TaskStatus.create({ state }) });
    });
  t.is(grants('a_web', 'm1'), undefined);
  t.is(grants('b_web'), undefined);
  const { READY, STARTING, RUNNING, COMPLETE, SHUTDOWN, FAILED } = TaskState;
  for (const [desired, state, hasRole] of [
    [READY, READY, false],
    [SHUTDOWN, RUNNING, false],
    [RUNNING, FAILED, false],
    [COMPLETE, COMPLETE, false],
    [COMPLETE, RUNNING, true],
    [RUNNING, STARTING, true],
  ] as const) {
    await change(desired, state);
    t.deepEqual(grants(), hasRole ? [aGrant(Role.OPERATOR, 'a')] : undefined);
  }
  // Outside any stack, the task's socket must not become one for the whole cluster.
  t.is(await world.update(root, 'a_web', { service: { labels: {} } }), 'accepted');
  t.is(grants(), undefined);
});
