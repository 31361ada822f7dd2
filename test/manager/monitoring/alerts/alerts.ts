/** Alerts in virtual time, with the real orchestrator: what fires, what resolves it, and what the channels get. */
import test from 'ava';
import {
  AlertChannelType,
  AlertSeverity,
  AutoscaleSpec,
  AutoscaleStatus,
  Certificate,
  ContainerStatus,
  FailureAction,
  IssuedCertificate,
  JobConfig,
  JobSchedule,
  NodeDescription,
  NodePressure,
  NodeState,
  PressureKind,
  ResourceRequirements,
  Resources,
  Role,
  TaskSpec,
  TaskState,
  TaskStatus,
  UpdateConfig,
  Volume,
  VolumeBackup,
  VolumeBackupPolicy,
  VolumeSpec,
} from '#proto';
import type { CreateAlertSilenceResponse, ListAlertChannelsResponse, ServiceSpec } from '#proto';
import { storeVersion } from '#manager/store/stored-versions';
import { AlertWorld, hangs, members } from '#test/_support/alert-world';
import { aCaller, aGrant } from '#test/_support/callers';
import { aReadyNode, refusal } from '#test/_support/control';
import { withConstraints } from '#test/_support/orchestration';
import { stackService } from '#test/_support/stack-world';

const hourMs = 3_600_000;

const create = (world: AlertWorld, spec: ServiceSpec): Promise<unknown> =>
  world.request('createService', { spec, isImageUnresolved: true });

function update(world: AlertWorld, spec: ServiceSpec, more: object = {}): Promise<unknown> {
  const version = world.named(spec.name)?.meta?.version;
  const request = { ref: spec.name, version, spec, isImageUnresolved: true, ...more };
  return world.request('updateService', request);
}

function withTask(spec: ServiceSpec, task: Partial<TaskSpec>): ServiceSpec {
  return { ...spec, task: TaskSpec.create({ ...spec.task, ...task }) };
}

const onlyOn = (host: string, name: string): ServiceSpec =>
  withTask(stackService(name), withConstraints(`node.hostname==${host}`));

async function bringBack(world: AlertWorld, id: string): Promise<void> {
  world.silent.delete(id);
  await world.setNodeState(id, NodeState.READY);
  world.nudge();
}

test('a lost node is one message, whatever follows from it, and a new leader adds none', async (t) => {
  const world = await AlertWorld.make();
  await create(world, onlyOn('n3', 'db'));
  await create(world, stackService('web', { replicas: 3 }));
  world.managers = { members: members(true, true, true), needsQuorum: true };
  await world.changeLeader();
  await world.minutes(1);
  world.managers = { members: members(true, true, false), needsQuorum: true };
  await world.loseNode('n3');
  await world.clock.advance(50_000);
  t.deepEqual(await world.open(), [
    'inhibited too-few-replicas db',
    'pending node-down n3',
    'pending quorum-at-risk default',
  ]);
  await world.minutes(10);
  await world.changeLeader();
  await world.minutes(10);
  const fired = 'firing node-down n3, firing quorum-at-risk default';
  t.deepEqual(world.received(), [fired]);
  const down = world.messages()[0]?.alerts.find(({ kind }) => kind === 'node-down');
  t.regex(down?.cause ?? '', /ran tasks of db and web; those of db have not been replaced$/);

  world.managers = { members: members(true, true, true), needsQuorum: true };
  await bringBack(world, 'n3');
  await world.minutes(10);
  const ids = world.messages().flatMap(({ alerts }) => alerts.map(({ id }) => id));
  t.deepEqual([ids.length, new Set(ids).size], [4, 2]);
  t.deepEqual(await world.open(), []);
});

test('a condition that ends early is not sent, and its time can be set', async (t) => {
  const world = await AlertWorld.make();
  await world.loseNode('n1');
  await world.clock.advance(55_000);
  await bringBack(world, 'n1');
  await world.minutes(2);
  await world.loseNode('n1');
  await world.clock.advance(10_000);
  t.deepEqual(world.received(), []);
  await world.request('updateAlertRule', { name: 'node-down', afterMs: 5_000 });
  await world.clock.advance(3_000);
  await world.request('removeNode', { ref: 'n1' });
  await world.minutes(1);
  t.deepEqual(world.received(), ['firing node-down n1', 'resolved node-down n1']);
  t.is(world.messages()[1]?.alerts[0]?.resolution, 'the node was removed');
});

test('the quorum is at risk only when no further manager may fail', async (t) => {
  const world = await AlertWorld.make(5);
  world.managers = { members: members(true, true, true, true, false), needsQuorum: true };
  await world.changeLeader();
  await world.minutes(2);
  t.deepEqual(await world.open(), ['pending manager-down default']);
  world.managers = { members: members(true, true, true, false, false), needsQuorum: true };
  await world.minutes(2);
  t.deepEqual(world.received(), ['firing quorum-at-risk default']);
});

test('a storm takes few writes and messages, and no more alerts than the limit', async (t) => {
  const world = await AlertWorld.make(0);
  await world.write((tx) => {
    for (let at = 0; at < 250; at++) tx.create('node', aReadyNode(`n${at}`, `n${at}`));
  });
  let writes = 0;
  world.store.watch(({ events }) => {
    if (events.some(({ table }) => table.startsWith('alert'))) writes++;
  });
  for (let at = 0; at < 250; at++) {
    await world.loseNode(`n${at}`);
    if (at === 99) {
      await world.minutes(5);
      t.deepEqual([world.messages().length, world.messages()[0]?.alerts.length], [1, 100]);
      t.true(writes <= 4, `${writes} writes`);
    }
  }
  await world.minutes(10);
  const open = await world.open();
  t.deepEqual([open.length, open.filter((line) => line.startsWith('firing')).length], [250, 200]);
  t.is(world.messages().length, 2);
  t.true(writes <= 8, `${writes} writes`);
});

test('a quiet cluster costs no timer and no write', async (t) => {
  const world = await AlertWorld.make();
  await create(world, stackService('web', { replicas: 3 }));
  await world.minutes(2);
  await world.resign();
  await world.minutes(2);
  const before = [world.clock.eventCount, world.commitCount];
  await world.minutes(600);
  t.deepEqual([world.clock.eventCount, world.commitCount], before);
});

test('too few replicas fire with the reason, but not during a slow update', async (t) => {
  const world = await AlertWorld.make();
  await create(world, stackService('web', { replicas: 4 }));
  await world.minutes(1);
  world.agents.startMs = 120_000;
  await update(world, stackService('web', { replicas: 4, image: 'app:2' }));
  await create(world, onlyOn('nowhere', 'db'));
  await world.minutes(12);
  t.deepEqual(world.received(), ['firing too-few-replicas db']);
  const [alert] = await world.alerts();
  t.like(alert, { summary: 'service db has 0 of 1 replicas', severity: AlertSeverity.CRITICAL });
  t.regex(alert?.cause ?? '', /^task db\.1 is in the state pending: .*constraint/);
  await update(world, stackService('db', { replicas: 0 }));
  await world.minutes(1);
  t.is(world.received()[1], 'resolved too-few-replicas db');
});

test('a crash loop is one alert through its short runs, until a task stays up', async (t) => {
  const world = await AlertWorld.make();
  await create(world, stackService('web'));
  const id = world.named('web')?.id ?? '';
  for (let crash = 0; crash < 12; crash++) {
    await world.untilRunning(id, 1, 120_000);
    await world.clock.advance(20_000);
    await world.endTask(world.running(id)[0]?.id ?? '', TaskState.FAILED);
    if (crash === 9) await world.changeLeader();
  }
  t.deepEqual(world.received(), ['firing crash-loop web']);
  await world.minutes(4);
  t.deepEqual(world.received().slice(1), ['resolved crash-loop web']);
});

test('a task that waits to restart is explained by its failure, and only an update can be undone', async (t) => {
  const world = await AlertWorld.make();
  await create(world, stackService('web'));
  const id = world.named('web')?.id ?? '';
  const seen = new Map<string, { cause: string; remedy: string }>();
  for (let crash = 0; crash < 4; crash++) {
    await world.untilRunning(id, 1, 120_000);
    const [task] = world.running(id);
    const failure = { state: TaskState.FAILED, error: 'killed', changedAtMs: world.clock.now() };
    const status = TaskStatus.create({ ...task?.status, ...failure });
    await world.write((tx) => task && tx.update('task', { ...task, status }));
    await world.clock.advance(3_000);
    for (const alert of await world.alerts()) seen.set(alert.kind, alert);
  }
  t.is(seen.get('too-few-replicas')?.cause, 'task web.1 waits to restart after a failure: killed');
  t.is(seen.get('crash-loop')?.remedy, "read its output with 'tsctl service logs web'");
});

test('out of memory lasts for an hour after the last kill, or until the limit changes', async (t) => {
  const world = await AlertWorld.make();
  const limited = (memoryBytes: number): ServiceSpec =>
    withTask(stackService('web'), {
      resources: ResourceRequirements.create({ limits: Resources.create({ memoryBytes }) }),
    });
  await create(world, limited(64 << 20));
  const kill = async (): Promise<void> => {
    await world.minutes(2);
    const [task] = world.running(world.named('web')?.id ?? '');
    const status = TaskStatus.create({
      ...task?.status,
      state: TaskState.FAILED,
      changedAtMs: world.clock.now(),
      containers: [ContainerStatus.create({ isOutOfMemory: true })],
    });
    await world.write((tx) => task && tx.update('task', { ...task, status }));
    // As with a short task history.
    await world.clock.advance(20);
    await world.write((tx) => tx.remove('task', task?.id ?? ''));
  };
  await kill();
  await world.minutes(10);
  await world.changeLeader();
  await world.minutes(40);
  await kill();
  await world.minutes(50);
  t.deepEqual(world.received(), ['firing out-of-memory web']);
  t.is(world.messages()[0]?.alerts[0]?.cause, 'task web.1 was killed at its limit of 64MiB');
  await world.minutes(11);
  await kill();
  await world.minutes(1);
  await update(world, limited(128 << 20));
  await world.minutes(1);
  t.deepEqual(
    world.received().map((line) => line.split(' ')[0]),
    ['firing', 'resolved', 'firing', 'resolved'],
  );
});

test('each failed deployment is one alert, until one succeeds', async (t) => {
  const world = await AlertWorld.make();
  world.breakImage('app:bad');
  const deploy = async (image: string): Promise<void> => {
    await world.deploy([stackService('shop_web', { image })]);
    await world.settled();
    await world.minutes(6);
  };
  for (const image of ['app:1', 'app:bad', 'app:bad', 'app:2']) await deploy(image);
  await world.rollback();
  await world.minutes(6);
  t.deepEqual(world.received(), [
    'firing deployment-failed shop',
    'firing deployment-failed shop, resolved deployment-failed shop',
    'resolved deployment-failed shop',
  ]);
});

test('an update that was rolled back fires for a day, and a rollback by a user does not', async (t) => {
  const world = await AlertWorld.make();
  world.breakImage('app:bad');
  const config = { parallelism: 1, monitorMs: 5_000, failureAction: FailureAction.ROLLBACK };
  const web = (image: string): ServiceSpec =>
    stackService('web', { image, spec: { update: UpdateConfig.create(config) } });
  await create(world, web('app:1'));
  for (const more of [{}, { rollback: true }]) {
    await world.minutes(1);
    await update(world, web('app:2'), more);
  }
  await world.minutes(1);
  t.deepEqual(world.received(), []);
  await update(world, web('app:bad'));
  await world.minutes(23 * 60);
  t.deepEqual(world.received(), ['firing deployment-failed web']);
  await world.minutes(61);
  t.deepEqual(await world.open(), []);
});

test('an update that pauses after a failure fires until the next one has completed', async (t) => {
  const world = await AlertWorld.make();
  world.breakImage('app:bad');
  await create(world, stackService('web', { replicas: 2 }));
  await world.minutes(1);
  await update(world, stackService('web', { replicas: 2, image: 'app:bad' }));
  await world.minutes(1);
  world.agents.startMs = 20_000;
  await update(world, stackService('web', { replicas: 2, image: 'app:2' }));
  await world.clock.advance(30_000);
  t.deepEqual(world.received(), ['firing deployment-failed web']);
  await world.minutes(3);
  t.is(world.received()[1], 'resolved deployment-failed web');
});

for (const kept of [{}, { completedRunsKept: 0 }, { failedRunsKept: 0 }])
  test(`a job that keeps failing is one alert until a run completes: ${JSON.stringify(kept)}`, async (t) => {
    const world = await AlertWorld.make();
    let state: TaskState = TaskState.COMPLETE;
    world.agents.fate = () => ({ afterMs: 5_000, state });
    const schedule = JobSchedule.create({ cron: '* * * * *', ...kept });
    const job = JobConfig.create({ backoffLimit: 0, schedule });
    await create(world, stackService('report', { isJob: true, spec: { job } }));
    for (state of [TaskState.COMPLETE, TaskState.FAILED, TaskState.COMPLETE])
      await world.minutes(4);
    t.deepEqual(world.received(), ['firing job-failed report', 'resolved job-failed report']);
  });

test('a backup fails, or is overdue while its node is down', async (t) => {
  const world = await AlertWorld.make();
  const backup = VolumeBackupPolicy.create({ periodMs: hourMs, nodeId: 'n2' });
  const spec = VolumeSpec.create({ name: 'db', backup });
  await world.write((tx) => tx.create('volume', Volume.create({ id: 'v', spec, nodeId: 'n1' })));
  const attempt = async (error: string): Promise<void> => {
    await world.write((tx) => {
      const volume = Volume.create(tx.get('volume', 'v'));
      const triedAtMs = world.clock.now();
      const atMs = error === '' ? triedAtMs : (volume.lastBackup?.atMs ?? 0);
      tx.update('volume', {
        ...volume,
        lastBackup: VolumeBackup.create({ atMs, triedAtMs, error }),
      });
    });
  };
  await attempt('disk full');
  await world.minutes(300);
  // As after an election.
  await world.setNodeState('n1', NodeState.READY);
  await world.changeLeader();
  await world.minutes(4);
  await attempt('');
  await world.minutes(60);
  await world.loseNode('n2');
  await attempt('node n2 is down');
  await world.minutes(125);
  await bringBack(world, 'n2');
  await world.minutes(4);
  await attempt('');
  await world.minutes(1);
  t.deepEqual(world.received(), [
    'firing backup-failed db',
    'resolved backup-failed db',
    'firing node-down n2',
    'firing backup-overdue db',
    'resolved node-down n2',
    'resolved backup-overdue db',
  ]);
});

test('a disk, a certificate and an autoscaler at its maximum fire at their times', async (t) => {
  const world = await AlertWorld.make();
  const nowMs = world.clock.now();
  const pressures = [NodePressure.create({ kind: PressureKind.DISK, what: '1 GB left' })];
  await world.changeNode('n1', (node) => ({
    ...node,
    description: NodeDescription.create({ ...node.description, pressures }),
  }));
  const fromSecret = IssuedCertificate.create({
    notBeforeMs: nowMs,
    notAfterMs: nowMs + 4 * hourMs,
  });
  const certificate = Certificate.create({ id: 'a.example', secret: 'tls', fromSecret });
  await world.write((tx) => tx.create('certificate', certificate));
  await create(world, stackService('web'));
  await world.changeService(world.named('web')?.id ?? '', (service) => ({
    ...service,
    spec: service.spec && { ...service.spec, autoscale: AutoscaleSpec.create({ min: 1, max: 1 }) },
    autoscaleStatus: AutoscaleStatus.create({ replicas: 1, atMaxSinceMs: nowMs }),
  }));
  await world.minutes(200);
  t.deepEqual(
    world
      .messages()
      .map(({ alerts: [one] }) => [
        one?.kind,
        Math.round(((one?.firedAtMs ?? 0) - nowMs) / 60_000),
      ]),
    [
      ['disk-filling', 1],
      ['autoscaler-at-max', 15],
      ['certificate-not-renewed', 195],
    ],
  );
});

test('a dead channel delays no other, backs off, and gets everything in order in the end', async (t) => {
  const world = await AlertWorld.make();
  for (const name of ['dead', 'slow']) await world.addChannel(name);
  world.receivers.set('dead', () => ({ error: 'the connection was refused' })).set('slow', hangs);
  await world.loseNode('n1');
  await world.clock.advance(63_000);
  t.deepEqual(world.received(), ['firing node-down n1']);
  await bringBack(world, 'n1');
  await world.minutes(30);
  await world.changeLeader();
  await world.minutes(30);
  t.is(world.received()[2], 'firing channel-failing dead');
  const tried = world.attempts.filter(({ channel }) => channel === 'dead');
  t.true(tried.length >= 15 && tried.length <= 22, `${tried.length} attempts`);
  t.is(new Set(tried.map(({ message }) => message.id)).size, 1);
  const { channels } = await world.request<ListAlertChannelsResponse>('listAlertChannels', {});
  t.like(channels.find(({ spec }) => spec?.name === 'dead')?.delivery, { waitingCount: 3 });
  world.receivers.delete('dead');
  await world.minutes(6);
  const sequence = (name: string): readonly string[] =>
    world.messages(name).flatMap(({ alerts }) => alerts.map(({ id, state }) => `${id} ${state}`));
  t.is(sequence('dead').length, 4);
  t.deepEqual(sequence('dead'), sequence('ops'));
});

test('a mail that only some recipients get is sent once, and raises an alert', async (t) => {
  const world = await AlertWorld.make();
  world.receivers.set('ops', () => ({ error: 'refused b@example.com', isPartial: true }));
  await world.loseNode('n1');
  await world.minutes(60);
  const sent = world.attempts.flatMap(({ message }) => message.alerts);
  t.deepEqual(
    sent.map(({ kind }) => kind),
    ['node-down', 'channel-failing'],
  );
  t.like(sent[1], { cause: 'refused b@example.com' });
});

test('a new leader repeats an unconfirmed message unchanged, and a new channel gets what is firing', async (t) => {
  const world = await AlertWorld.make();
  world.receivers.set('ops', hangs);
  await world.loseNode('n1');
  await world.minutes(2);
  await bringBack(world, 'n1');
  await world.loseNode('n2');
  await world.minutes(2);
  world.receivers.clear();
  await world.changeLeader();
  await world.addChannel('new');
  await world.minutes(1);
  const [lost, repeated] = world.attempts.filter(({ channel }) => channel === 'ops');
  t.is(repeated?.message.id, lost?.message.id);
  t.deepEqual(world.received(), [
    'firing node-down n1',
    'firing node-down n2, resolved node-down n1',
  ]);
  t.deepEqual(world.received('new'), ['firing node-down n2']);
});

test('Retry-After is respected', async (t) => {
  const world = await AlertWorld.make();
  world.receivers.set('ops', () => ({ error: 'status 429', retryAfterMs: 600_000 }));
  await world.loseNode('n1');
  await world.minutes(10);
  t.is(world.attempts.length, 1);
});

test('a silence holds back alerts until it ends, but not the resolution of one that was sent', async (t) => {
  const world = await AlertWorld.make();
  await world.loseNode('n1');
  await world.minutes(2);
  await world.request('createAlertSilence', { kind: 'node-down', durationMs: hourMs });
  await world.loseNode('n2');
  await world.loseNode('n3');
  await world.minutes(2);
  await bringBack(world, 'n1');
  await bringBack(world, 'n2');
  await world.minutes(50);
  t.deepEqual(world.received(), ['firing node-down n1', 'resolved node-down n1']);
  t.true(((await world.alerts())[0]?.silencedUntilMs ?? 0) > world.clock.now());
  await world.minutes(10);
  t.deepEqual(world.received().slice(2), ['firing node-down n3']);
});

test('a heartbeat is sent each period without writes, and gets no alerts', async (t) => {
  const world = await AlertWorld.make();
  await world.addChannel('watcher', { type: AlertChannelType.HEARTBEAT });
  await world.clock.advance(1_000);
  const { commitCount } = world;
  await world.minutes(10);
  t.deepEqual([world.messages('watcher').length, world.commitCount], [11, commitCount]);
  await world.request('removeAlertChannel', { name: 'watcher' });
  await world.minutes(10);
  t.is(world.messages('watcher').length, 11);
});

test('roles that are limited to a stack see and silence only its alerts', async (t) => {
  const world = await AlertWorld.make();
  const callerOf = async (role: Role) =>
    (
      await world.call<Awaited<ReturnType<typeof aCaller>>>(
        aCaller(world.store, [aGrant(role, 'a')]),
      )
    ).caller;
  const [viewer, operator] = [await callerOf(Role.VIEWER), await callerOf(Role.OPERATOR)];
  for (const stack of ['a', 'b']) {
    const labels = { 'com.docker.stack.namespace': stack };
    await create(world, { ...onlyOn('nowhere', `${stack}_web`), labels });
  }
  await world.loseNode('n1');
  for (const state of ['pending', 'firing']) {
    await world.minutes(3);
    t.deepEqual(await world.open(viewer), [`${state} too-few-replicas a_web`]);
  }
  t.regex(
    (await world.alerts(viewer))[0]?.cause ?? '',
    /pending: <details need the role operator>$/,
  );
  const silence = (init: object) =>
    world.request<CreateAlertSilenceResponse>(
      'createAlertSilence',
      { durationMs: hourMs, ...init },
      operator,
    );
  const other = (await world.alerts()).find(({ stack }) => stack === 'b');
  t.regex(await refusal(silence({ ref: other?.id })), /^NOT_FOUND/);
  for (const init of [{}, { stack: 'b' }, { objectType: 'node', objectRef: 'n1' }])
    t.regex(await refusal(silence(init)), /^PERMISSION_DENIED/);
  await silence({ ref: (await world.alerts(operator))[0]?.id });
  const silenced = (await world.alerts()).filter(({ silencedUntilMs }) => silencedUntilMs > 0);
  t.deepEqual(
    silenced.map(({ object }) => object?.name),
    ['a_web'],
  );
});

test('nothing is stored until all managers support alerts', async (t) => {
  const world = await AlertWorld.make(3, 4);
  await world.loseNode('n1');
  await world.minutes(5);
  t.deepEqual(await world.open(), ['pending node-down n1']);
  await world.write((tx) => {
    for (const cluster of tx.list('cluster')) tx.update('cluster', { ...cluster, storeVersion });
  });
  await world.clock.advance(2_000);
  t.deepEqual(await world.open(), ['firing node-down n1']);
});
