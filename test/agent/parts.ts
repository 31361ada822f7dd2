/** Small parts of the agent. */
import test from 'ava';
import { ClusterError, seededRandom, silentLogger, silentMetrics } from '#lib';
import { AgentState, Assignments, TaskState, TaskStatus } from '#proto';
import { ManagerAddresses, SimulatedRuntime } from '#agent';
import { AssignmentOrder } from '#agent/session/assignments';
import { ImageResolver } from '#agent/images/image-resolver';
import { ConcurrencyLimiter } from '#agent/concurrency-limiter';
import { StateSaver } from '#agent/host/state-saver';
import { StatusOutbox, batchUpdatesMax } from '#agent/session/status-outbox';
import { actionOnError } from '#agent/task/next-step';
import type { ErrorAction } from '#agent/task/next-step';
import { assigned } from '#test/_support/agent-world';
import { VirtualClock, settle } from '#test/_support/virtual-clock';

const never = new AbortController().signal;
const status = (state: TaskState) => TaskStatus.create({ state });

test('assignments: a full set in parts is one change, then increments follow', (t) => {
  const order = new AssignmentOrder();
  const part = (sequence: number, id: string, isContinued: boolean) =>
    Assignments.create({ sequence, isFull: true, isContinued, tasks: [assigned(id)] });
  t.is(order.take(part(1, 'a', true)), 'nothing');
  const change = order.take(part(2, 'b', false));
  t.true(typeof change === 'object' && change.isFull && change.upserted.length === 2);
  t.is(order.take(part(2, 'b', false)), 'nothing');
  const next = order.take(Assignments.create({ sequence: 3, removedTaskIds: ['a'] }));
  t.like(next, { isFull: false, upserted: [], removedIds: ['a'] });
});

test('assignments: after a gap nothing is accepted until the next session', (t) => {
  const order = new AssignmentOrder();
  order.take(Assignments.create({ sequence: 1, isFull: true }));
  t.is(order.take(Assignments.create({ sequence: 3 })), 'gap');
  t.is(order.take(Assignments.create({ sequence: 2 })), 'gap');
  order.reset();
  t.is(typeof order.take(Assignments.create({ sequence: 1, isFull: true })), 'object');
});

test('assignments: an increment before the full set is a gap', (t) => {
  t.is(new AssignmentOrder().take(Assignments.create({ sequence: 1 })), 'gap');
});

test('outbox: only the latest status of a task is sent, once', (t) => {
  const outbox = new StatusOutbox();
  outbox.put('a', status(TaskState.ACCEPTED), 0);
  outbox.put('a', status(TaskState.RUNNING), 0);
  const batch = outbox.next(0);
  t.deepEqual(
    batch?.updates.map((update) => update.status?.state),
    [TaskState.RUNNING],
  );
  t.is(outbox.next(0), undefined);
  t.true(outbox.isAwaiting);
  outbox.accepted(1);
  t.is(outbox.size, 0);
});

test('outbox: a newer status stays when the older one is acknowledged', (t) => {
  const outbox = new StatusOutbox();
  outbox.put('a', status(TaskState.RUNNING), 0);
  outbox.next(0);
  outbox.put('a', status(TaskState.FAILED), 0);
  outbox.accepted(1);
  t.is(outbox.size, 1);
  t.is(outbox.next(0)?.sequence, 2);
});

test('outbox: a status is sent when it is due, at the earliest time of its states', (t) => {
  const outbox = new StatusOutbox();
  outbox.put('a', status(TaskState.PREPARING), 100);
  t.is(outbox.next(99), undefined);
  t.is(outbox.nextDueAtMs, 100);
  outbox.put('a', status(TaskState.STARTING), 200);
  t.is(outbox.nextDueAtMs, 100);
  outbox.put('a', status(TaskState.RUNNING), 50);
  t.is(outbox.next(50)?.updates.length, 1);
});

test('outbox: a new session sends everything again in numbered batches of limited size', (t) => {
  const outbox = new StatusOutbox();
  for (let id = 0; id < batchUpdatesMax + 1; id++) outbox.put(`t${id}`, status(512), 0);
  t.is(outbox.next(0)?.updates.length, batchUpdatesMax);
  outbox.resetSession();
  const batches = [outbox.next(0), outbox.next(0), outbox.next(0)];
  t.deepEqual(
    batches.map((batch) => batch?.updates.length),
    [batchUpdatesMax, 1, undefined],
  );
  t.deepEqual(
    batches.map((batch) => batch?.sequence),
    [1, 2, undefined],
  );
});

test('addresses: the leader that a follower names is next, then all known ones in turn', (t) => {
  const addresses = new ManagerAddresses(['a', 'b', 'c'], seededRandom(1));
  const first = addresses.pick();
  const notLeader = (leaderAddress: string) =>
    new ClusterError('NOT_LEADER', 'no', { details: { leaderAddress } });
  addresses.failed(first, notLeader('z'));
  t.is(addresses.pick(), 'z');
  addresses.failed('z', new ClusterError('UNAVAILABLE', 'gone'));
  const seen = new Set<string>();
  for (let at = 0; at < 3; at++) {
    const address = addresses.pick();
    seen.add(address);
    addresses.failed(address, new ClusterError('UNAVAILABLE', 'gone'));
  }
  t.deepEqual([...seen].toSorted(), ['a', 'b', 'c']);
});

test('addresses: the one that worked is tried first; an empty list is ignored', (t) => {
  const addresses = new ManagerAddresses(['a', 'b', 'c'], seededRandom(1));
  addresses.worked('b');
  addresses.update(['x', 'b', 'y']);
  t.is(addresses.pick(), 'b');
  addresses.update([]);
  t.deepEqual(addresses.known, ['x', 'b', 'y']);
});

test('addresses: without any address the error says what to do', (t) => {
  const addresses = new ManagerAddresses([], seededRandom(1));
  t.throws(() => addresses.pick(), { message: /join the cluster first/ });
});

test('limiter: calls beyond the limit wait, urgent ones go first', async (t) => {
  const limiter = new ConcurrencyLimiter(1);
  const order: string[] = [];
  const gate = Promise.withResolvers<void>();
  const work = (name: string) => () => {
    order.push(name);
    return gate.promise;
  };
  const all = [
    limiter.run('normal', never, work('first')),
    limiter.run('normal', never, work('second')),
    limiter.run('urgent', never, work('urgent')),
  ];
  await settle();
  t.deepEqual(order, ['first']);
  gate.resolve();
  await Promise.all(all);
  t.deepEqual(order, ['first', 'urgent', 'second']);
  t.is(limiter.runningCount, 0);
});

test('limiter: a call that is aborted while it waits is not started', async (t) => {
  const limiter = new ConcurrencyLimiter(1);
  const gate = Promise.withResolvers<void>();
  const first = limiter.run('normal', never, () => gate.promise);
  const controller = new AbortController();
  const second = limiter.run('normal', controller.signal, () => Promise.resolve(t.fail()));
  const third = limiter.run('normal', never, () => Promise.resolve('third'));
  controller.abort(new Error('given up'));
  gate.resolve();
  await first;
  await t.throwsAsync(second, { message: 'given up' });
  t.is(await third, 'third');
});

test('images: a pull is aborted when the last task that needs it is stopped', async (t) => {
  const clock = new VirtualClock();
  const runtime = new SimulatedRuntime({ clock, random: seededRandom(1) });
  runtime.images.pullMs = [1_000, 1_000];
  const resolver = new ImageResolver(runtime.images);
  const [one, two] = [new AbortController(), new AbortController()];
  const first = resolver.resolve('web:1', undefined, one.signal);
  const second = resolver.resolve('web:1', undefined, two.signal);
  await clock.advance(100);
  one.abort(new Error('first is gone'));
  await t.throwsAsync(first, { message: 'first is gone' });
  await clock.advance(100);
  two.abort(new Error('second is gone'));
  await t.throwsAsync(second, { message: 'second is gone' });
  await clock.advance(5_000);
  t.false(runtime.images.has('web:1'));
  const third = resolver.resolve('web:1', undefined, never);
  t.is((await clock.resolve(third, 5_000)).digest, `sha256:${'06bc4d8b'.repeat(8)}`);
});

test('saver: requests during a save share the next one', async (t) => {
  const clock = new VirtualClock();
  const gates: PromiseWithResolvers<void>[] = [];
  let collected = 0;
  const saver = new StateSaver({
    what: 'assignments',
    soonMs: 500,
    write: () => {
      const gate = Promise.withResolvers<void>();
      gates.push(gate);
      return gate.promise;
    },
    clock,
    log: silentLogger,
    metrics: silentMetrics,
    collect: () => {
      collected++;
      return { state: AgentState.create(), saved: () => undefined };
    },
  });
  const first = saver.saveNow();
  const others = [saver.saveNow(), saver.saveNow()];
  await settle();
  t.is(collected, 1);
  gates[0]?.resolve();
  t.true(await first);
  await settle();
  t.is(collected, 2);
  gates[1]?.reject(new Error('disk full'));
  t.deepEqual(await Promise.all(others), [false, false]);
});

type StepKind = Parameters<typeof actionOnError>[0]['kind'];

const errorActions: readonly (readonly [StepKind, ClusterError, number, ErrorAction['kind']])[] = [
  ['image', new ClusterError('IMAGE_NOT_FOUND', 'x'), 1, 'reject'],
  ['image', new ClusterError('REGISTRY_UNAUTHORIZED', 'x'), 1, 'reject'],
  ['image', new ClusterError('REGISTRY_UNAVAILABLE', 'x'), 3, 'retry'],
  ['image', new ClusterError('REGISTRY_UNAVAILABLE', 'x'), 4, 'reject'],
  ['create', new ClusterError('RUNTIME_UNAVAILABLE', 'x'), 100, 'retry'],
  ['create', new ClusterError('IMAGE_NOT_FOUND', 'x'), 1, 'relist'],
  ['create', new ClusterError('IMAGE_NOT_FOUND', 'x'), 4, 'reject'],
  ['create', new ClusterError('INVALID_SPEC', 'x'), 1, 'reject'],
  ['attach', new ClusterError('FAILED_PRECONDITION', 'x'), 1, 'reject'],
  ['attach', new ClusterError('RUNTIME_ERROR', 'x'), 3, 'retry'],
  ['attach', new ClusterError('RUNTIME_ERROR', 'x'), 4, 'reject'],
  ['start', new ClusterError('RUNTIME_ERROR', 'x'), 1, 'fail'],
  ['start', new ClusterError('NOT_FOUND', 'x'), 1, 'relist'],
  ['start', new ClusterError('DEADLINE_EXCEEDED', 'x'), 9, 'relist'],
  ['remove', new ClusterError('RUNTIME_ERROR', 'x'), 100, 'retry'],
  ['detach', new ClusterError('INTERNAL', 'x'), 100, 'retry'],
];
for (const [kind, error, tries, expected] of errorActions)
  test(`errors: ${kind} with ${error.code}, attempt ${tries}: ${expected}`, (t) => {
    const step = { kind } as Parameters<typeof actionOnError>[0];
    t.is(actionOnError(step, error, tries, false).kind, expected);
  });

test('errors: attaching is retried while another task frees the port', (t) => {
  const error = new ClusterError('FAILED_PRECONDITION', 'port taken');
  t.is(actionOnError({ kind: 'attach' }, error, 1, true).kind, 'retry');
});

test('errors: an unexpected error rejects the task with its message', (t) => {
  t.deepEqual(actionOnError({ kind: 'attach' }, new TypeError('oops'), 1, false), {
    kind: 'reject',
    error: 'oops',
  });
});
