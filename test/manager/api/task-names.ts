import test from 'ava';
import { shortId } from '#lib';
import { CreateServiceRequest, TaskState, TaskStatus } from '#proto';
import type { Task } from '#proto';
import { taskName } from '#client/lists';
import { runningTask } from '#manager/api/services/exec';
import { findScope } from '#manager/base/objects/refs';
import { aCall, aReadyNode, aSpec, makeTestControl } from '#test/_support/control';
import { aTask } from '#test/_support/objects';

const [first, second, third] = ['1'.repeat(25), 'b'.repeat(25), 'c'.repeat(25)] as const;
const running = {
  desiredState: TaskState.RUNNING,
  status: TaskStatus.create({ state: TaskState.RUNNING }),
} as const;
const failed = {
  desiredState: TaskState.SHUTDOWN,
  status: TaskStatus.create({ state: TaskState.FAILED }),
} as const;

/** Service web with these tasks. The second and third node share a host name. */
async function withTasks(tasks: Readonly<Record<string, Partial<Task>>>) {
  const { control, store } = await makeTestControl();
  const request = CreateServiceRequest.create({ spec: aSpec() });
  const serviceId = (await control.createService(request, aCall())).service?.id ?? '';
  await store.update((tx) => {
    tx.create('node', aReadyNode(first, 'one.example.org'));
    tx.create('node', aReadyNode(second, 'two'));
    tx.create('node', aReadyNode(third, 'two'));
    for (const [id, fields] of Object.entries(tasks))
      tx.create('task', aTask({ id, serviceId, slot: 0, ...fields }));
  });
  return {
    find: (ref: string) => store.view((tx) => findScope(tx, ref).task?.id),
    findRunning: (ref: string) => store.view((tx) => runningTask(tx, ref).id),
  };
}

const printed = (nodeId: string, slot = 0): string =>
  taskName({ serviceName: 'web', slot, nodeId });

test('a task without a slot is found by every name that commands print for it', async (t) => {
  const { find } = await withTasks({
    old: { ...failed, nodeId: first, specVersion: 1 },
    new: { ...running, nodeId: first, specVersion: 2 },
    other: { ...running, nodeId: second, specVersion: 3 },
  });
  for (const ref of [printed(first), `web.${shortId(first)}`, 'web.one.example.org']) {
    t.is(find(ref), 'new', ref);
    t.is(find(`${ref}.ol`), 'old', ref);
  }
  t.is(find('web.old'), 'old');
  t.is(find(printed(second)), 'other');
  for (const ref of [printed(third), 'web.1', 'web.0', 'web.', 'web.two.', 'web.two.new'])
    t.throws(() => find(ref), { code: 'NOT_FOUND' }, ref);
});

test('a host name that two nodes with tasks share is ambiguous', async (t) => {
  const { find } = await withTasks({ a: { nodeId: second }, b: { nodeId: third } });
  t.throws(() => find('web.two'), { code: 'AMBIGUOUS_NAME' });
});

test('a task with a slot is found by the slot, however high, and not by its node', async (t) => {
  const { find } = await withTasks({ a: { slot: 1_000_000, nodeId: first } });
  t.is(find(printed(first, 1_000_000)), 'a');
  t.throws(() => find(printed(first)), { code: 'NOT_FOUND' });
});

test('exec stays on the node that the name gives', async (t) => {
  const { findRunning } = await withTasks({
    a: { ...running, nodeId: first, specVersion: 1 },
    b: { ...running, nodeId: second, specVersion: 1 },
    next: {
      nodeId: second,
      specVersion: 2,
      status: TaskStatus.create({ state: TaskState.STARTING }),
    },
    c: { ...failed, nodeId: third },
  });
  t.is(findRunning(printed(second)), 'b');
  t.throws(() => findRunning(printed(third)), { message: /^task c is not running/ });
});

test('exec reaches a task that is not ready yet, but prefers one that is', async (t) => {
  const status = TaskStatus.create({ state: TaskState.STARTING });
  const { findRunning } = await withTasks({
    starting: { ...running, status, slot: 1, nodeId: first },
    ready: { ...running, slot: 2, nodeId: first },
  });
  t.deepEqual(['web.1', 'web'].map(findRunning), ['starting', 'ready']);
});
