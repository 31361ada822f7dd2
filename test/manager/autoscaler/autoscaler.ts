/** The autoscaler with the leader's other loops and the control API, in virtual time. */
import test from 'ava';
import { CanaryState, FailureAction, Role, UpdateState, WatchEvent, WatchResponse } from '#proto';
import type { GetServiceResponse } from '#proto';
import { changedSpec } from '#cli/service/flag-spec';
import { withoutAutoscale } from '#client/updates';
import { Convergence } from '#client/progress/convergence';
import { serviceRow } from '#cli/service/service-list';
import { AutoscaleWorld, minute, webSpec } from '#test/_support/autoscale-world';
import { aGrant } from '#test/_support/callers';
import { refusal } from '#test/_support/control';
import { curves, dailyWave, runCurve } from '#test/_support/load-curves';
import { TwoStacks } from '#test/_support/two-stacks';

/** Each task should use 0.05 CPUs. */
const byCpu = { reserveCpu: '0.1', autoscale: 'min=2,max=10,cpu=50%' };
const byRequests = { route: ['http://web.test=80'], autoscale: 'min=0,max=8,requests=10,idle=2m' };

/** A service at 6 replicas. */
async function busy(flags = {}): Promise<AutoscaleWorld> {
  const world = await AutoscaleWorld.make();
  world.cpus = () => 0.3;
  await world.create({ ...byCpu, ...flags });
  await world.advance(minute);
  return world;
}

/** A service at 0 replicas. */
async function idle(): Promise<AutoscaleWorld> {
  const world = await AutoscaleWorld.make();
  world.sendRequests(() => 0);
  await world.create(byRequests);
  await world.advance(3 * minute);
  return world;
}

const counts = ({ changes }: AutoscaleWorld): readonly number[] => changes.map(({ to }) => to);

for (const [name, curve] of Object.entries(curves)) {
  test(`${name}, with changes of leader: no flapping, never outside min and max`, async (t) => {
    t.deepEqual(await runCurve(curve, 1), []);
  });

  test(`long: ${name}, with 20 more seeds`, async (t) => {
    t.timeout(10 * minute);
    const first = Number(process.env['SEED'] ?? 1) + 1;
    for (let seed = first; seed < first + 20; seed++)
      t.deepEqual(await runCurve(curve, seed), [], `seed ${seed}: repeat it with SEED=${seed - 1}`);
  });
}

test('the tasks of a version that is being rolled back are no reason to grow', async (t) => {
  const crashing = curves['a new version that crashes'];
  t.deepEqual(crashing && (await runCurve(crashing, 718_387_419)), []);
});

test('long: a daily wave over two days, with changes of leader', async (t) => {
  t.timeout(10 * minute);
  const first = Number(process.env['SEED'] ?? 1);
  for (let seed = first; seed < first + 3; seed++)
    t.deepEqual(await runCurve(dailyWave, seed), [], `repeat it with SEED=${seed}`);
});

test('scaling changes neither the spec nor the revision, and a steady load writes nothing', async (t) => {
  const world = await busy();
  t.deepEqual([world.replicas, world.running.length], [6, 6]);
  t.like(world.web, {
    specVersion: 1,
    revision: undefined,
    spec: { mode: { replicated: { replicas: 1 } } },
  });
  const { commitCount } = world.cluster;
  await world.advance(10 * minute);
  t.is(world.cluster.commitCount, commitCount);
  t.deepEqual(world.why(), [
    'settings: min=2,max=10,cpu=50%',
    'cpu is at 50% of the reservation, and the target is 50%: that is within 10%, which proposes 6',
    'result: 6',
    'last change: from 2 to 6, 10 minutes ago: cpu is at 150% of the reservation, and the target is 50%',
  ]);
});

test('clients wait for the live count, and list the range', async (t) => {
  const { web, running } = await busy();
  const convergence = new Convergence(web.id, { isRollback: false });
  const events = [
    WatchEvent.create({ object: { kind: 'service', service: web } }),
    ...running.map((task) => WatchEvent.create({ object: { kind: 'task', task } })),
  ];
  convergence.apply(WatchResponse.create({ events }));
  t.like(convergence.view(), { desired: 6, isSettled: true });
  t.is(serviceRow(web, undefined, true)[3], '0/0 (auto 2-10)');
});

test('updates and rollbacks keep the live count', async (t) => {
  const world = await busy();
  await world.update({ image: 'app:2' });
  await world.advance(2 * minute);
  await world.request({ rollback: true });
  await world.advance(2 * minute);
  await world.update({ autoscale: 'max=12' });
  await world.request({ toRevision: 2 });
  await world.advance(2 * minute);
  t.deepEqual(counts(world), [6]);
  t.deepEqual(world.cluster.images(), { web: Array.from({ length: 6 }, () => 'app:2') });
  t.is(world.web.spec?.autoscale?.max, 12, 'a revision does not include autoscaling');
});

test('a rollback undoes the last update, and keeps later changes of autoscaling', async (t) => {
  const world = await busy();
  await world.update({ autoscale: 'max=11' });
  t.regex(await refusal(world.request({ rollback: true })), /never updated/);
  for (const [flags, max] of [
    [{ autoscale: 'max=12' }, 12],
    [{ noAutoscale: true, replicas: '6' }, undefined],
  ] as const) {
    await world.update({ image: 'app:2' });
    await world.advance(2 * minute);
    await world.update(flags);
    if (max !== undefined) await world.update(flags);
    await world.request({ rollback: true });
    await world.advance(2 * minute);
    t.deepEqual(world.cluster.images(), { web: Array.from({ length: 6 }, () => 'app:1') });
    t.is(world.web.spec?.autoscale?.max, max);
  }
  await world.update({ replicas: '3' });
  await world.request({ rollback: true });
  t.is(world.replicas, 6, 'scaling by hand is undone');
});

test('deployments, also those that fail, keep the live count, and it is no change', async (t) => {
  const world = await AutoscaleWorld.make();
  const { cluster } = world;
  world.cpus = () => 0.3;
  await cluster.deploy([webSpec({ reserveCpu: '0.1', replicas: '5' })]);
  await cluster.settled();
  await cluster.deploy([webSpec(byCpu)]);
  t.is(world.replicas, 5, 'autoscaling starts from the former count');
  await world.advance(minute);
  const { meta } = world.web;
  await cluster.deploy([webSpec(byCpu)]);
  t.deepEqual(world.web.meta, meta);
  await cluster.settled();
  cluster.breakImage('app:bad');
  await cluster.deploy([webSpec(byCpu, 'app:bad')]);
  t.is(await cluster.settled(), 'ROLLED_BACK');
  t.deepEqual([world.replicas, world.running.length], [6, 6]);
});

test('a new range applies at once, and a fixed count needs --no-autoscale', async (t) => {
  const world = await busy();
  await world.update({ autoscale: 'max=4' });
  t.like(world.web.autoscaleStatus, { replicas: 4, reason: 'the maximum was lowered to 4' });
  t.throws(() => world.update({ replicas: '3' }), {
    message: /^service web is autoscaled from 2 to 4/,
  });
  // As from a client that does not know autoscaling.
  const mode = { kind: 'replicated', replicated: { replicas: 3 } } as const;
  const spec = world.web.spec && { ...world.web.spec, mode };
  t.regex(
    await refusal(world.request({ spec })),
    /^FAILED_PRECONDITION: service web is autoscaled/,
  );
  await world.request({ spec: withoutAutoscale(world.web) });
  world.cpus = () => 0;
  await world.advance(10 * minute);
  t.deepEqual([world.running.length, world.web.autoscaleStatus], [4, undefined]);
});

test('the status says since when the maximum is too low, also to a new leader', async (t) => {
  const world = await busy({ autoscale: 'min=2,max=4,cpu=50%' });
  const sinceMs = world.web.autoscaleStatus?.atMaxSinceMs ?? 0;
  t.true(sinceMs > 0);
  await world.changeLeader();
  await world.advance(3 * minute);
  t.is(world.web.autoscaleStatus?.atMaxSinceMs, sinceMs);
  world.cpus = () => 0.2;
  await world.advance(2 * minute);
  t.like(world.web.autoscaleStatus, { replicas: 4, atMaxSinceMs: 0 });
});

test('nothing falls while a canary waits, and added tasks have the old version', async (t) => {
  const world = await busy({ updateCanary: '1' });
  await world.update({ image: 'app:2' });
  world.cpus = () => 0.4;
  await world.advance(2 * minute);
  world.cpus = () => 0;
  await world.advance(10 * minute);
  t.is(world.web.updateStatus?.canary, CanaryState.WAITING);
  t.deepEqual(counts(world), [6, 8]);
  t.is(world.cluster.images()['web']?.filter((image) => image === 'app:2').length, 1);
  t.true(world.why().includes('it does not fall, because its update is paused'));
});

test('an automatic rollback keeps the live count and a range that was set meanwhile', async (t) => {
  const world = await busy({ updateFailureAction: 'rollback' });
  t.is(world.web.spec?.update?.failureAction, FailureAction.ROLLBACK);
  world.cluster.breakImage('app:bad');
  await world.update({ image: 'app:bad' });
  await world.advance(20);
  await world.update({ autoscale: 'max=12' });
  await world.advance(2 * minute);
  t.is(world.web.updateStatus?.state, UpdateState.ROLLBACK_COMPLETED);
  t.deepEqual([counts(world), world.web.spec?.autoscale?.max], [[6], 12]);
});

test('a short down window does not fall twice on the same samples', async (t) => {
  const world = await busy({ autoscale: 'min=1,max=10,cpu=50%,down-window=0' });
  await world.advance(minute);
  world.cpus = () => 0.15;
  await world.advance(3 * minute);
  t.deepEqual(counts(world).slice(-2), [6, 3]);
});

test('a stopped stack keeps its count', async (t) => {
  const world = await AutoscaleWorld.make();
  world.cpus = () => 0.3;
  await world.cluster.deploy([webSpec(byCpu)]);
  await world.advance(minute);
  await world.cluster.ask('stopStack', { ref: 'shop' } as never);
  await world.advance(20 * minute);
  t.is(world.running.length, 0);
  await world.cluster.ask('startStack', { ref: 'shop' } as never);
  await world.advance(minute);
  t.deepEqual([world.replicas, world.running.length], [6, 6]);
});

test('a schedule raises the count on time, and it falls one down window after the end', async (t) => {
  const world = await AutoscaleWorld.make();
  const { clock } = world.cluster;
  // The clock starts at 22:13:20.
  await world.create({
    autoscale: 'max=5',
    autoscaleSchedule: ['start=20 22 * * *,end=30,45 22 * * *,min=4'],
  });
  await world.advance(30 * minute);
  const timeOf = (atMs: number): string =>
    new Date(clock.now() - clock.monotonic() + atMs).toISOString().slice(11, 16);
  t.deepEqual(
    world.changes.map(({ atMs, to }) => `${timeOf(atMs)} ${to}`),
    ['22:20 4', '22:35 1'],
  );
});

test('a service with min=0 starts once, stops when idle, and starts with a request at once', async (t) => {
  const world = await idle();
  t.deepEqual([counts(world), world.running.length], [[0], 0]);
  t.true((world.changes[0]?.atMs ?? 0) >= 2 * minute);
  world.sendRequests(() => 200);
  await world.advance(50);
  t.is(world.running.length, 1);
  await world.advance(3_000);
  t.is(world.replicas, 4, 'a burst is answered within seconds, at the limited rate');
  await world.advance(20_000);
  t.is(world.replicas, 8);
  world.sendRequests(() => 0);
  await world.advance(1.9 * minute);
  t.is(world.replicas, 8);
  await world.advance(0.2 * minute);
  t.is(world.replicas, 0);
});

test('a node that is slow to report its use does not delay a start from 0', async (t) => {
  const world = await idle();
  world.answerMs = 10_000;
  await world.update({ autoscale: 'cpu=0.5' });
  world.sendRequests(() => 1);
  await world.advance(50);
  t.is(world.running.length, 1);
});

test('a new leader waits a whole idle time, and for the reports of all proxies', async (t) => {
  const world = await AutoscaleWorld.make();
  await world.create(byRequests);
  await world.advance(5 * minute);
  t.regex(
    world.why().join('\n'),
    /does not stop when idle, because ingress node n1 .*has not reported/,
  );
  await world.changeLeader();
  world.sendRequests(() => 0);
  await world.advance(1.9 * minute);
  t.is(world.replicas, 1);
  await world.advance(0.2 * minute);
  t.is(world.replicas, 0);
});

test('a deployment at 0 replicas fails if its task cannot start', async (t) => {
  const world = await AutoscaleWorld.make();
  const { cluster } = world;
  world.sendRequests(() => 0);
  const flags = { ...byRequests, autoscale: 'min=0,max=1,idle=1s' };
  await cluster.deploy([webSpec(flags)]);
  t.is(await cluster.settled(), 'DEPLOYED');
  await world.advance(10_000);
  t.is(world.replicas, 0);
  cluster.breakImage('app:bad');
  await cluster.deploy([webSpec(flags, 'app:bad')]);
  t.is(await cluster.settled(), 'ROLLED_BACK');
});

test('an update at 0 replicas is monitored, and rolled back if its task fails', async (t) => {
  const world = await idle();
  await world.update({ image: 'app:2', updateFailureAction: 'rollback' });
  await world.advance(2_000);
  t.deepEqual([world.web.updateStatus?.state, world.running.length], [UpdateState.UPDATING, 1]);
  await world.advance(3 * minute);
  t.deepEqual([world.web.updateStatus?.state, world.replicas], [UpdateState.COMPLETED, 0]);
  world.cluster.breakImage('app:bad');
  await world.update({ image: 'app:bad' });
  await world.advance(minute);
  t.is(world.web.updateStatus?.state, UpdateState.ROLLBACK_COMPLETED);
  t.deepEqual(world.cluster.images(), { web: ['app:2'] });
  await world.advance(2 * minute);
  t.is(world.replicas, 0);
});

test('requests that pile up before a version that crashes start no more tasks', async (t) => {
  const world = await idle();
  world.cluster.breakImage('app:bad');
  await world.update({ image: 'app:bad', updateFailureAction: 'pause' });
  await world.advance(5 * minute);
  t.is(world.replicas, 1, 'it stays, so that its failure is seen');
  world.sendRequests(() => 200);
  await world.advance(2 * minute);
  t.is(world.replicas, 1);
});

test('replicas that share a volume are refused, unless that is safe', async (t) => {
  const answer = async (mount: string, autoscale = byCpu.autoscale): Promise<string> => {
    const world = await AutoscaleWorld.make();
    return refusal(world.create({ ...byCpu, autoscale, mount: [`${mount},target=/data`] }));
  };
  t.regex(await answer('type=cluster,source=db'), /^INVALID_SPEC: .* write to volume db at once/);
  t.regex(await answer('type=cluster,source={{.Service.Name}}'), /^INVALID_SPEC/);
  t.regex(await answer('type=bind,source=/srv/db'), /^INVALID_SPEC: .* write to \/srv\/db at once/);
  t.is(await answer('type=cluster,source=db', 'min=1,max=1'), 'accepted');
  for (const safe of ['db-{{.Task.Slot}}', 'db,shared', 'db,readonly'])
    t.is(await answer(`type=cluster,source=${safe}`), 'accepted');
});

test('an operator changes autoscaling, and the quota counts its maximum', async (t) => {
  const world = await TwoStacks.make();
  const operator = await world.caller(aGrant(Role.OPERATOR, 'b'));
  const scale = async (max: number): Promise<string> => {
    const { service } = (await world.must(operator, 'getService', {
      ref: 'b_web',
    })) as GetServiceResponse;
    const spec =
      service?.spec && changedSpec(service.spec, { autoscale: `min=2,max=${max},cpu=1` }, {});
    return world.ask(operator, 'updateService', {
      ref: 'b_web',
      version: service?.meta?.version,
      spec,
    });
  };
  t.is(await scale(500), 'accepted');
  t.is(
    world.store.view((tx) => tx.serviceByName('b_web')?.autoscaleStatus?.replicas),
    2,
  );
  t.regex(await scale(501), /more than 500 tasks/);
});
