import { Readable } from 'node:stream';
import test from 'ava';
import { seededRandom, silentLogger, silentMetrics } from '#lib';
import type { Clock } from '#lib';
import { EventGapReason, ListEventsRequest, LogChunk, LogOptions, NodeRole, Role } from '#proto';
import { Alert, AlertState, TaskOutput, TaskState, TaskStatus } from '#proto';
import type { Caller, EventGap, ListEventsResponse, RecordedEvent } from '#proto';
import type { Manager } from '#manager';
import type { ControlOptions } from '#manager/api/options';
import { withSavedOutputs } from '#manager/api/services/saved-output';
import { History, readEventPage } from '#manager/monitoring/history/index';
import type { HistoryOptions } from '#manager/monitoring/history/history';
import type { Store } from '#manager/store/types';
import { memoryDisk } from 'raft-ts';
import { AesLogCipher } from 'raft-ts/node';
import { aGrant } from '#test/_support/callers';
import { aCall, refusal } from '#test/_support/control';
import { ManagerWorld, managerNode } from '#test/_support/manager-world';
import { aService, aTask } from '#test/_support/objects';
import { makeTestStore } from '#test/_support/test-store';
import { TwoStacks, aStackService, root } from '#test/_support/two-stacks';
import { VirtualClock } from '#test/_support/virtual-clock';

const dayMs = 86_400_000;
const { EXPIRED, MISSED, TOO_MANY } = EventGapReason;

function historyOf(store: Store, clock: Clock, more: Partial<HistoryOptions> = {}): History {
  const basics = { clock, random: seededRandom(1), log: silentLogger, metrics: silentMetrics };
  return new History({ ...basics, store, disk: memoryDisk(), peers: () => [], ...more });
}

async function started(more: Partial<HistoryOptions> = {}) {
  const clock = new VirtualClock();
  const { store } = makeTestStore({ clock, isFrozen: false });
  const history = historyOf(store, clock, more);
  await history.start();
  const run = <T>(promise: Promise<T>): Promise<T> => clock.resolve(promise, 60_000);
  const create = (...names: readonly string[]) =>
    run(store.update((tx) => names.forEach((name) => tx.create('service', aService(name, name)))));
  const read = (init: Partial<ListEventsRequest> = {}) => run(readAll(history, init));
  return { clock, store, history, run, create, read };
}

async function readAll(history: History | undefined, init: Partial<ListEventsRequest> = {}) {
  const events: RecordedEvent[] = [];
  const gaps: EventGap[] = [];
  const cursor = init.isNewestFirst === true ? 'beforeVersion' : 'afterVersion';
  for (let [version, pages] = [0, 1]; history !== undefined; pages++) {
    const request = ListEventsRequest.create({ ...init, [cursor]: version });
    const page = await readEventPage(await history.journal(), request, (event) => event);
    events.push(...page.events);
    gaps.push(...page.gaps);
    version = page.nextVersion;
    const reasons = [...new Set(gaps.map(({ reason }) => reason))];
    if (version === 0) return { ids: events.map(({ id }) => id), gaps, reasons, pages };
  }
  throw new Error('no history');
}

const names = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, at) => `${prefix}${at}`);

function anOutput(taskId: string, atMs: number, serviceId = 's1'): TaskOutput {
  const line = new TextEncoder().encode(`panic in ${taskId}`);
  const chunks = [LogChunk.encode(LogChunk.create({ line }))];
  return TaskOutput.create({ taskId, serviceId, nodeId: 'n1', atMs, chunks });
}

test('pages have every event once, in both directions, and end with whole commits', async (t) => {
  const { clock, create, read } = await started();
  const all: string[] = [];
  // More segments than one page reads.
  for (const hour of names('h', 40)) {
    all.push(...names(`${hour}-`, 3));
    await create(...all.slice(-3));
    await clock.advance(3_600_000);
  }
  for (const limit of [1, 7, 2_000]) {
    t.deepEqual((await read({ limit })).ids, all);
    t.deepEqual((await read({ limit, isNewestFirst: true })).ids, all.toReversed());
  }
  t.like(await read({ limit: 1 }), { pages: 40, gaps: [] });
  t.like(await read({ service: 'h39-1' }), { ids: ['h39-1'], pages: 2 });
  const times = { sinceMs: clock.now() - 2.5 * 3_600_000, untilMs: clock.now() - 1.5 * 3_600_000 };
  t.deepEqual((await read(times)).ids, names('h38-', 3));
});

test('long: events and outputs are deleted after 7 days, also in an idle cluster', async (t) => {
  const disk = memoryDisk();
  const { clock, history, run, create, read } = await started({ disk });
  await create('old');
  await run(history.share(anOutput('t1', clock.now())));
  await clock.advance(6.9 * dayMs);
  await create('new');
  t.like(await read(), { ids: ['old', 'new'], gaps: [] });
  t.is(disk.files().size, 2);
  await clock.advance(0.2 * dayMs);
  t.like(await read(), { ids: ['new'], reasons: [EXPIRED] });
  t.deepEqual((await read({ sinceMs: clock.now() - 0.1 * dayMs })).gaps, []);
  t.is(disk.files().size, 1);
});

test('a flood of tasks is cut and reported, and hides neither a failure nor a service', async (t) => {
  const { store, run, create, read } = await started();
  await run(store.batch(names('t', 5_100), (tx, id) => tx.create('task', aTask({ id }))));
  const status = TaskStatus.create({ state: TaskState.FAILED });
  await run(
    store.update((tx) => tx.update('task', { ...aTask(), ...tx.get('task', 't7'), status })),
  );
  await create('web');
  const { ids, reasons } = await read({ limit: 2_000 });
  t.deepEqual([ids.length, ids.slice(-2), reasons], [5_002, ['t7', 'web'], [TOO_MANY]]);
});

test('the history gives way on a disk that fills up, and commits go on', async (t) => {
  const usage = { freeBytes: 2 ** 33, totalBytes: 2 ** 34 };
  const disk = memoryDisk();
  const { clock, create, read } = await started({ disk, diskUsage: async () => usage });
  const size = (): number => [...disk.files().values()].reduce((sum, one) => sum + one.length, 0);
  for (const name of names('s', 20)) await create(name.padEnd(75_000, 'x'));
  await clock.advance(6_000);
  t.true(size() > 5.5 * 2 ** 20);
  usage.freeBytes = 1 << 20;
  await create('late');
  await clock.advance(6_000);
  t.true(size() <= 4 << 20);
  const isSaved = (): boolean =>
    [...disk.files().values()].some((one) => Buffer.from(one).includes('late'));
  t.false(isSaved());
  const { ids, reasons } = await read();
  t.deepEqual([ids.at(-1), reasons], ['late', [EXPIRED]]);
  usage.freeBytes = 2 ** 33;
  await clock.advance(301_000);
  t.true(isSaved());
});

test('files are encrypted, follow a new key, and those of another format stay', async (t) => {
  const cipher = new AesLogCipher(new Uint8Array(32).fill(1));
  const disk = memoryDisk();
  const { clock, store, history, run, create } = await started({ disk, cipher });
  await create('confidential');
  await run(history.share(anOutput('t1', clock.now())));
  await clock.advance(6_000);
  t.is(disk.files().size, 2);
  for (const bytes of disk.files().values())
    t.notRegex(Buffer.from(bytes).toString('latin1'), /confidential|panic/);
  await (await disk.open('events-0-9-0-0-1.2')).write(new Uint8Array([7]), 0);
  cipher.use(new Uint8Array(32).fill(2));
  await history.rekey();
  await run(history.stop());
  const next = historyOf(store, clock, {
    disk,
    cipher: new AesLogCipher(new Uint8Array(32).fill(2)),
  });
  await next.start();
  t.deepEqual((await readAll(next)).ids, ['confidential']);
  t.is(new TextDecoder().decode((await next.outputs.lines('t1'))[0]?.line), 'panic in t1');
  await run(next.stop());
  t.deepEqual(disk.files().get('events-0-9-0-0-1.2'), new Uint8Array([7]));
});

test('a saved output is shown only to those who may read the stack that its task ran in', async (t) => {
  const { clock, store, history, run } = await started();
  for (const stack of ['a', 'b'])
    await run(history.share({ ...anOutput(stack, clock.now()), stack }));
  const options = { history, store } as unknown as ControlOptions;
  const scope = {
    serviceId: 's1',
    taskId: '',
    isRemoved: false,
    mayRead: (stack: string) => stack === 'b',
  };
  const chunks = withSavedOutputs(options, scope, LogOptions.create(), Readable.from([]));
  t.deepEqual(await Array.fromAsync(chunks, ({ taskId }) => taskId), ['b']);
});

test('a service in a crash loop keeps 20 outputs, and displaces no other', async (t) => {
  const { clock, history, run } = await started();
  await run(history.share(anOutput('other', clock.now(), 's2')));
  for (const [at, id] of names('t', 25).entries())
    await run(history.share(anOutput(id, clock.now() + at)));
  const idsOf = (serviceId: string) => history.outputs.of(serviceId).map(({ taskId }) => taskId);
  t.deepEqual([idsOf('s1'), idsOf('s2')], [names('t', 25).slice(5), ['other']]);
  t.deepEqual(history.outputs.wanted([anOutput('t0', clock.now())]), []);
});

test('only managers copy the history, and only with valid ids', async (t) => {
  const { clock, history } = await started();
  const as = (role: NodeRole) => aCall({ kind: 'node', nodeId: 'n1', role });
  for (const handler of Object.values(history.handlers))
    t.regex(await refusal(handler({} as never, as(NodeRole.WORKER))), /only managers/);
  const put = history.handlers.putTaskOutput(anOutput('a/b', clock.now()), as(NodeRole.MANAGER));
  t.regex(await refusal(put), /invalid id/);
});

test('a role sees the past events of its stacks only, and a viewer no output', async (t) => {
  const clock = new VirtualClock();
  const { store } = makeTestStore();
  const history = historyOf(store, clock);
  await history.start();
  const world = await TwoStacks.make({ clusterStore: store, history });
  await world.deployed(root, aStackService('a_web'));
  await world.run('a_web');
  await world.run('b_web');
  await store.update((tx) => {
    const status = TaskStatus.create({ state: TaskState.FAILED, error: 'preempted by b_web.1' });
    for (const task of [...tx.list('task')]) tx.update('task', { ...task, status });
    for (const stack of ['a', 'b']) {
      const fields = { stack, state: AlertState.FIRING, summary: `${stack}_web fails` };
      tx.create('alert', Alert.create({ id: stack, ...fields }));
    }
  });
  for (const ref of ['a_web', 'b_web']) await world.must(root, 'removeService', { ref });
  const seenBy = async (caller: Caller): Promise<string> => {
    const page = clock.resolve(world.must(caller, 'listEvents', {}), 1_000);
    return JSON.stringify(((await page) as ListEventsResponse).events);
  };
  const viewer = await world.caller(aGrant(Role.VIEWER, 'a'));
  t.regex(await seenBy(root), /b_key.*preempted by b_web/);
  t.regex(await seenBy(world.ann), /"w1".*a_web.*preempted by/);
  t.regex(await seenBy(world.ann), /"firing".*a_web fails/);
  t.notRegex(await seenBy(world.ann), /\bb_/);
  t.regex(await seenBy(viewer), /"failed".*need the role operator/);
  t.notRegex(await seenBy(viewer), /\bb_|preempted/);
});

/** Managers whose logs are so short that one that falls behind gets a snapshot. */
async function cluster() {
  const world = new ManagerWorld({
    hasHistory: true,
    raft: { snapshotEntries: 20, keepEntries: 2 },
  });
  const run = <T>(promise: Promise<T>): Promise<T> => world.clock.resolve(promise, 60_000);
  const join = async (id: string): Promise<void> => {
    const leader = await world.leader();
    await run(leader.store.update((tx) => tx.create('node', managerNode(id))));
    await world.start(id, { peers: [world.nodeIdOf(leader)] });
  };
  const create = async (all: readonly string[]): Promise<void> => {
    const { store } = await world.leader();
    for (const name of all)
      await run(store.update((tx) => tx.create('service', aService(name, name))));
  };
  await world.start('m1', { first: true });
  for (const id of ['m2', 'm3']) await join(id);
  const read = ({ history }: Manager) => run(readAll(history, { types: ['service'] }));
  return { world, run, join, create, read };
}

test('long: a manager that was down or joins later copies events and outputs from the others', async (t) => {
  const { world, run, join, create, read } = await cluster();
  await create(['first']);
  await world.stop('m3');
  await create(names('s', 60));
  await run(
    world.manager('m1').history?.share(anOutput('t1', world.clock.now())) ?? Promise.resolve(),
  );
  await world.start('m3');
  await join('m4');
  await world.clock.advance(3_000);
  for (const id of ['m1', 'm2', 'm3', 'm4']) {
    t.like(await read(world.manager(id)), { ids: ['first', ...names('s', 60)], gaps: [] }, id);
    t.is((await world.manager(id).history?.outputs.lines('t1'))?.length, 1, id);
  }
});

test('a power cut of all managers neither loses nor repeats an event', async (t) => {
  const { world, create, read } = await cluster();
  await create(names('s', 60));
  await world.clock.advance(6_000);
  await create(['unsaved']);
  for (const id of ['m1', 'm2', 'm3']) world.crash(id);
  for (const id of ['m1', 'm2', 'm3']) world.boot(id, {});
  await create(['after']);
  t.like(await read(await world.leader()), {
    ids: [...names('s', 60), 'unsaved', 'after'],
    gaps: [],
  });
});

test('long: events that no manager has are reported as a gap, with their period', async (t) => {
  const { world, create, read } = await cluster();
  await create(['first']);
  await world.clock.advance(6_000);
  const fromMs = world.clock.now();
  await create(names('s', 60));
  const toMs = world.clock.now();
  // Before they are saved, and after a snapshot has replaced most of them in the log.
  for (const id of ['m1', 'm2', 'm3']) world.crash(id);
  for (const id of ['m1', 'm2', 'm3']) world.boot(id, {});
  await create(['after']);
  await world.clock.advance(3_000);
  const { ids, gaps, reasons } = await read(await world.leader());
  t.deepEqual(
    [ids.at(0), ids.includes('s0'), ids.at(-1), reasons],
    ['first', false, 'after', [MISSED]],
  );
  t.true(gaps.some((gap) => gap.fromMs <= fromMs && gap.toMs > fromMs && gap.toMs <= toMs));
});
