/** Canary tasks with a share of the requests: the verdict, the counts, and the rollback. */
import test from 'ava';
import { seededRandom, silentLogger, silentMetrics } from '#lib';
import { ContainerSpec, ProxyReport, Route, TaskSpec, UpdateConfig, UpdateState } from '#proto';
import type { Service, ServiceSpec, Task } from '#proto';
import { AgentRequestRouter } from '#manager/base/agent-requests/router';
import { RoutePublication } from '#manager/leader/dispatcher/route-publication';
import { CanaryTally, isNewVersionWorse } from '#manager/leader/orchestrator/canary-counts';
import { CanaryWatcher } from '#manager/leader/orchestrator/canary-watcher';
import { withSpec } from '#manager/workloads/services/next-service';
import { resumedStatus } from '#manager/workloads/services/update-status';
import { validateServiceSpec } from '#spec/validation';
import { aSpec } from '#test/_support/control';
import { FakeWorker } from '#test/_support/fake-worker';
import { aNetwork } from '#test/_support/network-objects';
import { aServiceOf, OrchestrationWorld } from '#test/_support/orchestration';

const isWorse = (
  newErrors: number,
  newRequests: number,
  oldErrors: number,
  oldRequests: number,
): boolean => isNewVersionWorse({ newErrors, newRequests, oldErrors, oldRequests });

test('only a clear difference in enough requests is a verdict', (t) => {
  t.true(isWorse(50, 50, 0, 450));
  t.true(isWorse(5, 50, 0, 450));
  t.true(isWorse(50, 1_000, 90, 9_000));
  t.false(isWorse(0, 0, 0, 0));
  t.false(isWorse(49, 49, 0, 10_000), 'too few new requests');
  t.false(isWorse(500, 500, 0, 49), 'too few old requests');
  t.false(isWorse(2, 50, 0, 450), 'may be chance');
  t.false(isWorse(900, 100_000, 0, 900_000), 'within the margin');
  t.false(isWorse(100, 100, 900, 900), 'both fail');
  t.false(isWorse(0, 100, 900, 900), 'the old one fails');
});

test('equal versions are not rolled back, however often they are compared', (t) => {
  const random = seededRandom(1);
  for (let run = 0; run < 200; run++) {
    const rate = [0.005, 0.05, 0.3, 0.9][run % 4] ?? 0;
    const errorsIn = (count: number): number =>
      Array.from({ length: count }).filter(() => random.next() < rate).length;
    for (let round = 1, fresh = 0, old = 0; round <= 100; round++) {
      fresh += errorsIn(5);
      old += errorsIn(20);
      if (isWorse(fresh, 5 * round, old, 20 * round)) t.fail(`rate ${rate}, round ${round}`);
    }
  }
  t.pass();
});

function report(agentStartedAtMs: number, fresh: readonly number[], old: readonly number[]) {
  const tasks = Object.entries({ fresh, old }).map(([taskId, [requests = 0, errors = 0]]) => ({
    taskId,
    requests,
    errors,
  }));
  return new Map([['n1', ProxyReport.create({ agentStartedAtMs, tasks })]]);
}

test('only what a proxy has counted between two comparable reports is added', (t) => {
  const tally = new CanaryTally({ newRequests: 1, newErrors: 0, oldRequests: 2, oldErrors: 0 });
  const take = (...given: Parameters<typeof report>) => {
    const { newRequests, newErrors, oldRequests, oldErrors } = tally.take(
      report(...given),
      new Set(['fresh']),
    );
    return [newRequests, newErrors, oldRequests, oldErrors];
  };
  t.deepEqual(take(1, [70, 70], [9_000, 0]), [1, 0, 2, 0], 'the past of the tasks');
  t.deepEqual(take(1, [80, 71], [9_090, 9]), [11, 1, 92, 9]);
  t.deepEqual(take(2, [500, 400], [9_500, 9]), [11, 1, 92, 9], 'a restarted agent');
  t.deepEqual(take(2, [600, 500], [10, 0]), [11, 1, 92, 9], 'a counter that went back');
  t.deepEqual(take(2, [610, 500], [20, 0]), [21, 1, 102, 9]);
});

test('a long good time does not hide a failure', (t) => {
  const tally = new CanaryTally();
  const ids = new Set(['fresh']);
  for (let at = 0; at <= 300; at++) tally.take(report(1, [at * 1_000, 0], [at * 9_000, 0]), ids);
  t.true(isNewVersionWorse(tally.take(report(1, [301_000, 200], [2_709_000, 0]), ids)));
});

const routes = [Route.create({ host: 'web.test', targetPort: 80 })];

test('a share needs canary tasks and a route', (t) => {
  const check =
    (update: Partial<UpdateConfig>, own = routes) =>
    () =>
      validateServiceSpec(
        aSpec({ task: taskOf('v1'), routes: own, update: UpdateConfig.create(update) }),
      );
  t.notThrows(check({ canary: 1, canaryPercent: 10 }));
  t.throws(check({ canaryPercent: 10 }), { message: /add --update-canary 1/ });
  t.throws(check({ canary: 1, canaryPercent: 10 }, []), { message: /add --route/ });
  t.throws(check({ canary: 1, canaryPercent: 100 }), { message: /--update-canary-percent is 100/ });
});

function taskOf(image: string): TaskSpec {
  return TaskSpec.create({ containers: [ContainerSpec.create({ name: 'main', image })] });
}
const imageOf = (task: Task): string => task.spec?.containers[0]?.image ?? '';

/** Three tasks, of which one runs v2 and waits. Between two reports, each proxy sends 10 requests to each task. */
async function waiting(canaryPercent?: number) {
  const world = new OrchestrationWorld();
  const { store, clock } = world;
  await world.addNodes(3);
  await world.write((tx) => tx.create('network', aNetwork('in', { isIngress: true })));
  world.lead();
  const feed = new RoutePublication({ changed: () => undefined, moved: () => undefined });
  store.watch(({ events }) => store.view((tx) => feed.take(tx, events)));
  const parts = {
    store,
    clock,
    random: seededRandom(2),
    log: silentLogger,
    metrics: silentMetrics,
  };
  const work = new AgentRequestRouter(parts);
  const failing = new Set<string>();
  const workers = ['n1', 'n2', 'n3'].map((nodeId) => {
    const counts = new Map<string, { requests: number; errors: number }>();
    return new FakeWorker(work, nodeId, (stream) => {
      const tasks = world.running('web').map((task) => {
        const own = counts.getOrInsert(task.id, { requests: 0, errors: 0 });
        own.requests += 10;
        if (failing.has(imageOf(task))) own.errors += 10;
        return { taskId: task.id, ...own };
      });
      stream.say({ kind: 'proxyReport', proxyReport: ProxyReport.create({ tasks }) }).done();
    });
  });
  let watcher = new CanaryWatcher({ ...parts, work });
  watcher.start();
  const update = UpdateConfig.create({ parallelism: 1, canary: 1, canaryPercent });
  await world.createService(
    aServiceOf('web', { replicas: 3, spec: { task: taskOf('v1'), update, routes } }),
  );
  await world.untilRunning('web', 3);
  await world.changeService('web', (one) =>
    withSpec(one, { ...(one.spec as ServiceSpec), task: taskOf('v2') }, []),
  );
  const status = () => (world.service('web') as Service).updateStatus;
  const until = (state: UpdateState) =>
    clock.until(() => status()?.state === state, 600_000, `state ${state}`);
  await until(UpdateState.PAUSED);
  const changeLeader = async (): Promise<void> => {
    await clock.resolve(watcher.stop(), 10_000);
    watcher = new CanaryWatcher({ ...parts, work });
    watcher.start();
  };
  const served = () => feed.full().flatMap(({ body }) => body.routedServices ?? [])[0];
  const canary = world.running('web').find((task) => imageOf(task) === 'v2') as Task;
  return { world, work, workers, failing, status, until, changeLeader, served, canary };
}

test('a version that fails more is rolled back, and the message keeps the numbers', async (t) => {
  const { world, failing, status, until, served, canary } = await waiting(10);
  t.like(served(), { canaryPercent: 10, canaryTaskIds: [canary.id] });
  failing.add('v2');
  await until(UpdateState.ROLLBACK_STARTED);
  const numbers = String.raw`the new version failed 60 of 60 requests \(100%\), the old version 0 of 120 \(0%\)$`;
  t.regex(status()?.message ?? '', new RegExp(`^rolling back after a failure: ${numbers}`));
  t.is(served()?.canaryPercent, 0);
  await until(UpdateState.ROLLBACK_COMPLETED);
  t.regex(status()?.message ?? '', new RegExp(`^rollback completed: ${numbers}`));
  t.deepEqual(world.running('web').map(imageOf), ['v1', 'v1', 'v1']);
});

test('an outage of both versions and a new leader decide nothing, and a promotion ends the watch', async (t) => {
  const { world, workers, failing, status, until, changeLeader, served } = await waiting(10);
  failing.add('v1').add('v2');
  await world.clock.advance(60_000);
  const before = status()?.canaryCounts?.newErrors ?? 0;
  t.true(before > 0);
  await changeLeader();
  await world.clock.advance(10_000);
  t.is(status()?.state, UpdateState.PAUSED);
  t.true((status()?.canaryCounts?.newErrors ?? 0) > before);
  failing.delete('v1');
  await world.changeService('web', (one) => ({
    ...one,
    updateStatus: resumedStatus(one, true, world.clock.now()),
  }));
  t.is(served()?.canaryPercent, 0);
  const asked = workers[0]?.requests.length;
  await until(UpdateState.COMPLETED);
  t.is(workers[0]?.requests.length, asked);
});

test('errors while the node of the canary task does not answer do not count', async (t) => {
  const { world, work, workers, failing, status, canary } = await waiting(10);
  for (const { nodeId, send } of workers)
    if (nodeId === canary.nodeId) work.nodeDisconnected(nodeId, send);
  failing.add('v2');
  await world.clock.advance(60_000);
  t.is(status()?.state, UpdateState.PAUSED);
  t.falsy(status()?.canaryCounts?.newErrors);
});

test('a canary without a share is neither weighted nor watched', async (t) => {
  const { world, workers, served } = await waiting();
  await world.clock.advance(60_000);
  t.like(served(), { name: 'web', canaryPercent: 0 });
  t.deepEqual(
    workers.flatMap(({ requests }) => requests),
    [],
  );
});
