import test from 'ava';
import { ClusterError } from '#lib';
import {
  Alert,
  AlertObject,
  AlertState,
  AutoscaleSpec,
  AutoscaleStatus,
  EventGap,
  EventGapReason,
  ListEventsResponse,
  RecordedEvent,
  ContainerStatus,
  ControlService,
  HealthFailure,
  HealthState,
  HealthStatus,
  ListNodesResponse,
  Node,
  NodeDescription,
  NodeState,
  NodeStatus,
  Secret,
  SecretSpec,
  Service,
  Task,
  TaskState,
  TaskStatus,
  WatchEvent,
  WatchEventKind,
  WatchResponse,
} from '#proto';
import type { WatchRequest } from '#proto';
import { aSpec } from '#test/_support/control';
import { FakeDaemon, startMs, tsctl } from '#test/_support/fake-cli';

const { CREATE, UPDATE, REMOVE } = WatchEventKind;
type WatchObject = NonNullable<WatchEvent['object']>;

function change(kind: WatchEventKind, object: WatchObject, old?: WatchObject): WatchEvent {
  const previous = old && WatchEvent.create({ object: old });
  return WatchEvent.create({ kind, object, previous });
}

const web = (replicas: number): WatchObject => ({
  kind: 'service',
  service: Service.create({
    id: 's1',
    spec: aSpec({ mode: { kind: 'replicated', replicated: { replicas } } }),
  }),
});

function task(state: TaskState, init: Partial<ContainerStatus> = {}, error = ''): WatchObject {
  const containers = [ContainerStatus.create({ name: 'main', ...init })];
  const status = TaskStatus.create({ state, containers, error });
  const own = { id: 't1', serviceId: 's1', serviceName: 'web', slot: 2, nodeId: 'n1' };
  return { kind: 'task', task: Task.create({ ...own, status }) };
}

const node = (state: NodeState): WatchObject => ({
  kind: 'node',
  node: Node.create({
    id: 'n1',
    description: NodeDescription.create({ hostname: 'Host1' }),
    status: NodeStatus.create({ state }),
  }),
});

const secret = (revision: number, isReplaced = false): WatchObject => ({
  kind: 'secret',
  secret: Secret.create({
    id: `x${revision}`,
    revision,
    isReplaced,
    spec: SecretSpec.create({ name: 'db' }),
  }),
});

const unhealthy = HealthStatus.create({
  state: HealthState.UNHEALTHY,
  failures: [HealthFailure.create({ output: 'no answer\non port 80' })],
});

const changes = [
  change(CREATE, web(3)),
  change(UPDATE, web(5), web(3)),
  // Only internal bookkeeping has changed.
  change(UPDATE, web(5), web(5)),
  change(UPDATE, task(TaskState.RUNNING), task(TaskState.STARTING)),
  change(UPDATE, task(TaskState.RUNNING, { health: unhealthy }), task(TaskState.RUNNING)),
  change(UPDATE, task(TaskState.FAILED, { exitCode: 3 }, 'gone'), task(TaskState.RUNNING)),
  change(UPDATE, node(NodeState.DOWN), node(NodeState.READY)),
  change(UPDATE, secret(1, true), secret(1)),
  change(CREATE, secret(2)),
  change(REMOVE, secret(1, true)),
  change(REMOVE, web(5)),
];

const ended = new ClusterError('PERMISSION_DENIED', 'end of the test');

/** A daemon that sends these changes, then the current version. */
function daemonWith(events: readonly WatchEvent[], keptSinceMs = 0): FakeDaemon {
  const nodes = [
    Node.create({ id: 'n1', description: NodeDescription.create({ hostname: 'Host1' }) }),
  ];
  return new FakeDaemon()
    .on(ControlService.listNodes, () => ListNodesResponse.create({ nodes }))
    .on(ControlService.watch, () => [
      WatchResponse.create({ version: 1, atMs: keptSinceMs }),
      WatchResponse.create({ version: 2, atMs: startMs - 60_000, events }),
      WatchResponse.create({ version: 2 }),
    ]);
}

const past = ['events', '--since', '10m', '--until', '0s'];

test('events has a line for each change that a user would notice', async (t) => {
  const { code, out, err } = await tsctl(daemonWith(changes), past);
  t.is(code, 0, err);
  const time = new Date(startMs - 60_000).toISOString();
  t.deepEqual(out.trimEnd().split('\n'), [
    `${time} service create s1 (image=registry/web:1, name=web, replicas=3)`,
    `${time} service update s1 (name=web, replicas.new=5, replicas.old=3)`,
    `${time} task running t1 (name=web.2, node=n1)`,
    `${time} task health_status: unhealthy t1 (container=main, name=web.2, node=n1, output=no answer on port 80)`,
    `${time} task failed t1 (error=gone, exitCode=3, name=web.2, node=n1)`,
    `${time} node update n1 (name=Host1, state.new=down, state.old=ready)`,
    `${time} secret rotate x2 (name=db, revision=2)`,
    `${time} service remove s1 (image=registry/web:1, name=web, replicas=5)`,
  ]);
});

const filters: readonly (readonly [readonly string[], string])[] = [
  [['type=task', 'type=node'], 'running health_status: unhealthy failed update'],
  [['event=health_status'], 'health_status: unhealthy'],
  [['service=web', 'event=remove'], 'remove'],
  [['node=host1', 'type=task', 'event=failed'], 'failed'],
  [['node=n1', 'type=node'], 'update'],
  [['service=other'], ''],
];
for (const [given, expected] of filters)
  test(`events --filter ${given.join(' --filter ')}`, async (t) => {
    const flags = given.flatMap((one) => ['--filter', one]);
    const args = [...past, '--format', '{{.Action}}', ...flags];
    const { out } = await tsctl(daemonWith(changes), args);
    t.is(out.trimEnd().split('\n').join(' '), expected);
  });

test('events as JSON has one object per line, like docker', async (t) => {
  const { out } = await tsctl(daemonWith(changes.slice(0, 1)), [...past, '--format', 'json']);
  t.deepEqual(JSON.parse(out), {
    Type: 'service',
    Action: 'create',
    Actor: { ID: 's1', Attributes: { image: 'registry/web:1', name: 'web', replicas: '3' } },
    scope: 'swarm',
    time: (startMs - 60_000) / 1000,
    timeNano: (startMs - 60_000) * 1e6,
  });
});

test('events shows changes by the autoscaler with their reason, and alerts without their cause', async (t) => {
  const spec = aSpec({ autoscale: AutoscaleSpec.create({ min: 1, max: 9 }) });
  const scaled = (replicas: number, reason: string): WatchObject => {
    const autoscaleStatus = AutoscaleStatus.create({ replicas, reason, changedAtMs: replicas });
    return { kind: 'service', service: Service.create({ id: 's1', spec, autoscaleStatus }) };
  };
  const object = AlertObject.create({ type: 'service', id: 's1', name: 'web' });
  const fields = { id: 'a1', kind: 'crash-loop', object, summary: 'web fails', cause: 'output' };
  const alert = (state: AlertState): WatchObject => ({
    kind: 'alert',
    alert: Alert.create({ ...fields, state }),
  });
  const { FIRING, RESOLVED } = AlertState;
  const daemon = daemonWith([
    change(UPDATE, scaled(4, 'cpu is at 80%'), scaled(2, 'earlier')),
    change(CREATE, alert(FIRING)),
    change(UPDATE, alert(FIRING), alert(FIRING)),
    change(UPDATE, alert(RESOLVED), alert(FIRING)),
    change(REMOVE, alert(RESOLVED)),
  ]);
  const { out } = await tsctl(daemon, [...past, '--filter', 'service=web']);
  const attributes = '(name=crash-loop, object=service web, severity=warning, summary=web fails)';
  t.deepEqual(out.trimEnd().replace(/^\S+ /gm, '').split('\n'), [
    'service update s1 (autoscale.new=cpu is at 80%, autoscale.old=earlier, name=web, replicas.new=4, replicas.old=2)',
    `alert firing a1 ${attributes}`,
    `alert resolved a1 ${attributes}`,
  ]);
});

test('events reads what is older than the watch from the history, and names each gap once', async (t) => {
  const gaps = [EventGap.create({ reason: EventGapReason.TOO_MANY, fromMs: 0, toMs: 1000 })];
  const daemon = daemonWith(changes.slice(0, 1), startMs - 90_000).on(
    ControlService.listEvents,
    ({ afterVersion, beforeVersion }) => {
      const id = `after-${afterVersion}-before-${beforeVersion}`;
      const events = [RecordedEvent.create({ type: 'task', id })];
      return ListEventsResponse.create({ events, gaps, nextVersion: afterVersion === 0 ? 1 : 0 });
    },
  );
  const { out, err } = await tsctl(daemon, [...past, '--format', '{{.Actor.ID}}']);
  t.is(out, 'after-0-before-2\nafter-1-before-2\ns1\n');
  t.is(
    err,
    'warning: only some events from 1970-01-01T00:00:00.000Z to 1970-01-01T00:00:01.000Z were recorded, because there were too many\n',
  );
});

test('events reads from the history what it has missed while it was disconnected', async (t) => {
  let watches = 0;
  const daemon = new FakeDaemon()
    .on(ControlService.watch, function* () {
      if (++watches === 2) throw new ClusterError('VERSION_COMPACTED', 'too old');
      yield WatchResponse.create({ version: 10 * watches });
      throw watches === 1 ? new ClusterError('UNAVAILABLE', 'lost') : ended;
    })
    .on(ControlService.listEvents, ({ afterVersion, beforeVersion }) => {
      const events = [RecordedEvent.create({ id: `${afterVersion}-${beforeVersion}` })];
      return ListEventsResponse.create({ events });
    });
  const { out, err } = await tsctl(daemon, ['events', '--format', '{{.Actor.ID}}']);
  t.is(out, '10-31\n');
  t.notRegex(err, /warning/);
});

test('events warns when a leader without a history no longer has earlier ones', async (t) => {
  const { err } = await tsctl(daemonWith([], startMs - 5_000), past);
  t.is(
    err,
    `warning: events before ${new Date(startMs - 5_000).toISOString()} are no longer kept\n`,
  );
});

test('events rejects unknown filters before it connects', async (t) => {
  for (const [filter, text] of [
    ['type=pod', /--filter 'type=pod': use one of config, network, node, /],
    ['colour=red', /use KEY=VALUE with one of type, event, service, node/],
  ] as const) {
    const { code, err } = await tsctl(new FakeDaemon(), ['events', '--filter', filter]);
    t.is(code, 2);
    t.regex(err, text);
  }
});

test('events resumes where it left off when a manager is lost, and reports a gap', async (t) => {
  const asked: WatchRequest[] = [];
  const daemon = new FakeDaemon().on(ControlService.watch, function* (request) {
    asked.push(request);
    const events = [change(CREATE, web(asked.length))];
    if (asked.length < 3) yield WatchResponse.create({ version: asked.length, atMs: 0 });
    if (asked.length === 3) throw new ClusterError('VERSION_COMPACTED', 'too old');
    if (asked.length === 4) {
      yield WatchResponse.create({ version: 30 });
      throw ended;
    }
    yield WatchResponse.create({ version: 10 * asked.length, atMs: startMs, events });
    throw new ClusterError('UNAVAILABLE', 'the connection was lost');
  });
  const { out, err } = await tsctl(daemon, [
    'events',
    '--format',
    '{{.Actor.Attributes.replicas}}',
  ]);
  t.is(out, '1\n2\n');
  t.deepEqual(
    asked.map(({ fromVersion }) => fromVersion),
    [0, 10, 20, 0],
  );
  t.true(asked.every(({ isDetailed }) => isDetailed));
  t.regex(err, /^warning: some events were missed.*\n.*end of the test/);
});

test('events warns of times and actions that cannot match', async (t) => {
  for (const [args, warning] of [
    [['--since=1h', '--until=2h'], /--until is earlier than --since/],
    [['--since=2001-02-31', '--until=0s'], /there is no such day/],
    [[...past.slice(1), '--filter=event=fail'], /matches no event: use one of .*failed/],
    [[...past.slice(1), '--filter=event=health_status: unhealthy'], /^$/],
  ] as const) {
    const { code, err } = await tsctl(daemonWith(changes), ['events', ...args]);
    t.is(code, 0);
    t.regex(err, warning);
  }
});

test('events names the old and new settings of autoscaling', async (t) => {
  const upTo = (max: number): WatchObject => {
    const spec = aSpec({ autoscale: AutoscaleSpec.create({ min: 1, max }) });
    return { kind: 'service', service: Service.create({ id: 's1', spec }) };
  };
  const previous = WatchEvent.create({ object: upTo(3) });
  const event = WatchEvent.create({ kind: WatchEventKind.UPDATE, object: upTo(5), previous });
  const { out } = await tsctl(daemonWith([event]), past);
  t.regex(out, /autoscale-settings.new=min=1,max=5, autoscale-settings.old=min=1,max=3/);
});
