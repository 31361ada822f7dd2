/** Updates of a service with routes: their order, their plan, and when its requests are held. */
import test from 'ava';
import { NodeDescription, Resources, TaskState, UpdateState } from '#proto';
import type { ServiceSpec } from '#proto';
import { RoutePublication } from '#manager/leader/dispatcher/route-publication';
import { storeVersion } from '#manager/store/stored-versions';
import { createSpec, updateSpec } from '#spec/service/create-spec';
import type { Flags } from '#spec/service/settings/settings';
import { aCall } from '#test/_support/control';
import { aNetwork } from '#test/_support/network-objects';
import { answered, makePlanWorld, planOf, serviceNamed } from '#test/_support/plan-world';
import { update, updateOf } from '#test/_support/plan-world';

const nameOf = (name: string): string => name;
const route = ['http://web.test=80'];

/** One node with 4 CPUs. The image `bad` exits before it is ready. */
async function site(flags: Flags, asStored = (spec: ServiceSpec) => spec) {
  const own = await makePlanWorld();
  const { world } = own;
  const { store, clock } = world;
  const resources = Resources.create({ cpuNano: 4e9, memoryBytes: 2 ** 33 });
  const description = NodeDescription.create({ hostname: 'n1', resources, storeVersion });
  await world.addNodes(1, () => ({ description }));
  await world.write((tx) => {
    if (![...tx.list('network')].some(({ isIngress }) => isIngress))
      tx.create('network', aNetwork('in', { isIngress: true }));
  });
  world.agents.fate = ({ spec }) =>
    spec?.containers[0]?.image === 'bad' ? { afterMs: 500, state: TaskState.FAILED } : undefined;
  const feed = new RoutePublication({ changed: () => undefined, moved: () => undefined });
  store.watch(({ events }) => store.view((tx) => feed.take(tx, events)));
  const sources = { env: {}, readFile: () => '', nameOf };
  const spec = asStored(createSpec('v1', [], { name: 'web', route, ...flags }, sources));
  await answered(own, own.control.createService({ spec, isImageUnresolved: true }, aCall()));
  const { id } = serviceNamed(own, 'web');
  await world.untilRunning(id, 1);
  /** What a request meets after each commit, without repetitions. */
  const phases: string[] = [];
  store.watch(() => {
    const isHeld = feed
      .full()
      .some(({ body }) => body.routedServices.some((one) => one.holdMs > 0));
    const images = world.running(id).map((task) => task.spec?.containers[0]?.image ?? '');
    const phase = images.sort().join('+') || (isHeld ? 'held' : 'refused');
    if (phase !== phases.at(-1)) phases.push(phase);
  });
  return async (change: Flags) => {
    const request = updateOf(own, 'web', (old) => updateSpec(old, change, {}, nameOf));
    const { notes } = await planOf(own, request);
    await update(own, request);
    await clock.advance(600_000);
    await world.resign();
    const isHeld = feed
      .full()
      .some(({ body }) => body.routedServices.some((one) => one.isAutoscaled));
    const { state, message } = serviceNamed(own, 'web').updateStatus ?? {};
    return { phases: phases.join(' '), notes: notes.join('\n'), state, message, isHeld };
  };
}

const { COMPLETED, ROLLBACK_COMPLETED, PAUSED } = UpdateState;
const volume = { mount: ['type=volume,source=data,target=/data'] };

test('without a named order, the new task starts first', async (t) => {
  const deploy = await site({ updateDelay: '1s' });
  t.like(await deploy({ image: 'v2' }), { phases: 'v1 v1+v2 v2', notes: '', state: COMPLETED });
});

for (const [reason, flags] of Object.entries({
  'only one task may write to /data': volume,
  'it publishes host port 8080': { publish: ['published=8080,target=80,mode=host'] },
  'a slot may have only one task': { atMostOne: true },
  'no node has room for both tasks': { reserveCpu: '3' },
  'its order is stop-first': { updateOrder: 'stop-first' },
}))
  test(`the plan names a gap, in which requests are held, if ${reason}`, async (t) => {
    const result = await (await site(flags))({ image: 'v2' });
    t.like(result, { phases: 'v1 held v2', state: COMPLETED, isHeld: false });
    t.true(result.notes.includes(`a gap in which web has no task, because ${reason}:`));
  });

test('a task that fits nowhere does not stop the one that serves', async (t) => {
  const deploy = await site({ reserveCpu: '3' });
  t.like(await deploy({ reserveCpu: '5' }), { phases: 'v1', state: ROLLBACK_COMPLETED });
});

test('a stored spec keeps its order', async (t) => {
  const deploy = await site({}, (spec) => ({ ...spec, automaticUpdate: undefined }));
  t.like(await deploy({ image: 'v2' }), { phases: 'v1 held v2' });
});

test('a failed version is rolled back, with the reason', async (t) => {
  const result = await (await site({}))({ image: 'bad' });
  t.like(result, { phases: 'v1', state: ROLLBACK_COMPLETED });
  t.regex(result.message ?? '', /^rollback completed: task \w+: /);
});

test('requests are held through a failed version and its rollback', async (t) => {
  const deploy = await site(volume);
  t.like(await deploy({ image: 'bad' }), { phases: 'v1 held v1', isHeld: false });
});

test('an update that pauses holds no requests any more', async (t) => {
  const deploy = await site({ ...volume, updateFailureAction: 'pause' });
  const result = await deploy({ image: 'bad' });
  t.like(result, { state: PAUSED, isHeld: false });
  t.regex(result.phases, /^v1 held refused/);
});
