/** Calls through a change of leader: what is repeated, and that no change is made twice. */
import test from 'ava';
import { ClusterError } from '#lib';
import { ControlService, DeployStackResponse, GetServiceResponse, Service } from '#proto';
import { ServiceSpec, StackSpec, TaskSpec, nodeDisconnected, nodeNotReady } from '#proto';
import type { Method } from '#proto';
import { notReached } from '#client/reconnect';
import { repeatMs, repeating } from '#client/repeat-calls';
import { changeService } from '#client/updates';
import { FakeDaemon } from '#test/_support/fake-cli';
import { VirtualClock } from '#test/_support/virtual-clock';

const noLeader = new ClusterError('NO_LEADER', 'no leader');
const unknown = new ClusterError('OUTCOME_UNKNOWN', 'unknown');
const unreached = new ClusterError('UNAVAILABLE', 'unreached', { details: notReached });
const notReady = new ClusterError('UNAVAILABLE', 'not ready', { details: nodeNotReady });
const gone = new ClusterError('UNAVAILABLE', 'gone', { details: nodeDisconnected });

function clientOf(daemon: FakeDaemon) {
  const clock = new VirtualClock();
  const connection = repeating(daemon.connection(), clock, new AbortController().signal);
  const outcome = (call: Promise<unknown>): Promise<string> =>
    clock.resolve(
      call.then(
        () => 'ok',
        (error: Error) => error.message,
      ),
      2 * repeatMs,
    );
  return { clock, connection, outcome };
}

/** The outcome of a call whose attempts fail with these errors and then succeed, and the number of attempts. */
async function attempt<Request, Response>(
  method: Method<Request, Response, false, false>,
  errors: ClusterError[],
  request: Partial<Request> = {},
): Promise<string> {
  const daemon = new FakeDaemon().on(method, () => {
    const error = errors.shift();
    if (error !== undefined) throw error;
    return method.response.create();
  });
  const { connection, outcome } = clientOf(daemon);
  return `${await outcome(connection.call(method, request))} ${daemon.requests.length}`;
}

test('any call that had no effect is repeated', async (t) => {
  t.is(await attempt(ControlService.triggerService, [noLeader, noLeader]), 'ok 3');
  t.is(await attempt(ControlService.moveVolume, [notReady]), 'ok 2');
});

test('a call that may have had an effect is repeated only if that does no harm', async (t) => {
  const { createService, deployStack } = ControlService;
  t.is(await attempt(ControlService.getTaskStats, [gone]), 'ok 2');
  t.is(await attempt(ControlService.stopStack, [unknown, noLeader]), 'ok 3');
  for (const name of ['triggerService', 'rollbackStack', 'rotateSecret', 'removeVolume'] as const)
    t.is(
      await attempt(ControlService[name] as unknown as typeof deployStack, [unknown]),
      'unknown 1',
      name,
    );
  t.is(await attempt(ControlService.updateService, [unknown], { rollback: true }), 'unknown 1');
  t.is(await attempt(createService, [unknown], { spec: ServiceSpec.create() }), 'unknown 1');
  const stack = (...services: ServiceSpec[]) => ({ spec: StackSpec.create({ services }) });
  const job = ServiceSpec.create({ mode: { kind: 'globalJob', globalJob: {} } });
  t.is(await attempt(deployStack, [unknown], stack(ServiceSpec.create())), 'ok 2');
  t.is(await attempt(deployStack, [unknown], stack(job)), 'unknown 1');
});

test('a refusal that the first attempt may have caused is not reported', async (t) => {
  const missing = new ClusterError('NOT_FOUND', 'missing');
  const taken = new ClusterError('ALREADY_EXISTS', 'taken');
  t.is(await attempt(ControlService.removeSecret, [unknown, missing]), 'ok 2');
  t.is(await attempt(ControlService.removeSecret, [noLeader, missing]), 'missing 2');
  t.is(await attempt(ControlService.createSecret, [unknown, taken]), 'unknown 2');
});

for (const isMade of [true, false])
  test(`an update whose ${isMade ? 'answer' : 'request'} is lost is made once`, async (t) => {
    const spec = ServiceSpec.create({ task: TaskSpec.create() });
    const meta = { version: 1, createdAtMs: 0, updatedAtMs: 0 };
    let service = Service.create({ id: 's', spec, meta });
    let count = 0;
    const daemon = new FakeDaemon()
      .on(ControlService.getService, () => GetServiceResponse.create({ service }))
      .on(ControlService.updateService, (request) => {
        const { version } = service.meta ?? meta;
        if (request.version !== version) throw new ClusterError('STALE_VERSION', 'stale');
        if (count++ > 0 || isMade)
          service = { ...service, spec: request.spec, meta: { ...meta, version: version + 1 } };
        if (count === 1) throw unknown;
        return { service, warnings: [] };
      });
    const { connection, outcome } = clientOf(daemon);
    const force = (old: ServiceSpec): ServiceSpec => ({
      ...old,
      task: TaskSpec.create({ forceUpdate: (old.task?.forceUpdate ?? 0) + 1 }),
    });
    t.is(await outcome(changeService(() => undefined, connection, 's', force)), 'ok');
    t.is(service.spec?.task?.forceUpdate, 1);
  });

test('a daemon that was never reached, and a cluster that stays without a leader, fail soon', async (t) => {
  t.is(await attempt(ControlService.listNodes, [unreached]), 'unreached 1');
  const daemon = new FakeDaemon().on(ControlService.deployStack, (): DeployStackResponse => {
    throw noLeader;
  });
  const { clock, connection, outcome } = clientOf(daemon);
  const beganMs = clock.monotonic();
  for (const _ of [1, 2, 3])
    t.is(await outcome(connection.call(ControlService.deployStack)), 'no leader');
  t.is(clock.monotonic() - beganMs, repeatMs);
});
