/** What restarts of containers inside a task mean for updates, deployments and jobs. */
import test from 'ava';
import * as wire from '#proto';
import { RestartCondition, TaskState, UpdateState } from '#proto';
import type { Service, Task, TaskStatus } from '#proto';
import { failuresOf } from '#manager/leader/orchestrator/job-slots';
import { progressOf } from '#manager/leader/orchestrator/service-progress';
import { aTask } from '#test/_support/objects';
import { aServiceOf, OrchestrationWorld } from '#test/_support/orchestration';

const crashed = (status: Partial<TaskStatus>, count: number, ranMs?: number): TaskStatus =>
  wire.TaskStatus.create({
    ...status,
    error: 'non-zero exit (1)',
    containers: [
      wire.ContainerStatus.create({ restarts: { count, streak: count, isPending: true } }),
    ],
    localRestarts: wire.LocalRestarts.create({ count, ranMs, isStarting: ranMs !== undefined }),
  });

/** The state of an update after a container of its first new task has ended `count` times. */
async function updateAfter(state: TaskState, count: number, ranMs?: number) {
  const world = new OrchestrationWorld();
  await world.addNodes(2);
  world.lead();
  await world.createService(aServiceOf('web', { replicas: 2 }));
  await world.untilRunning('web', 2);
  world.agents.startMs = 30_000;
  await world.changeService('web', (present) => {
    const task = wire.TaskSpec.create({ ...present.spec?.task, forceUpdate: 1 });
    return { ...present, spec: wire.ServiceSpec.create({ ...present.spec, task }), specVersion: 2 };
  });
  const find = (): Task | undefined =>
    world.tasks('web').find((task) => task.specVersion === 2 && task.status?.state === state);
  await world.clock.until(() => find() !== undefined, 60_000, 'a new task');
  const task = find() as Task;
  const status = crashed(task.status ?? {}, count, ranMs);
  void world.store.update((tx) => tx.update('task', { ...task, status }));
  await world.clock.advance(2_000);
  return world.service('web')?.updateStatus?.state;
}

test('an update fails if a container ends soon after its task is running', async (t) => {
  t.is(await updateAfter(TaskState.RUNNING, 1, 1_000), UpdateState.PAUSED);
  t.is(await updateAfter(TaskState.RUNNING, 1, 600_000), UpdateState.UPDATING);
});

test('an update waits for a container that crashes before it is ready, but not for long', async (t) => {
  t.is(await updateAfter(TaskState.STARTING, 3), UpdateState.UPDATING);
  t.is(await updateAfter(TaskState.STARTING, 7), UpdateState.PAUSED);
});

const progressAt = (nowMs: number, service: Service, task: Task) =>
  progressOf({
    ...{ service, tasks: [task], nowMs, sinceMs: 0, isRollback: false, isMonitored: true },
    ...{ node: () => undefined, nodes: () => [] },
  });

test('a new service whose container keeps crashing fails its deployment', (t) => {
  const service = aServiceOf('web', { replicas: 1 });
  const task = aTask({
    serviceId: service.id,
    specVersion: service.specVersion,
    slot: 1,
    desiredState: TaskState.RUNNING,
    status: crashed({ state: TaskState.STARTING }, 5),
  });
  t.is(progressAt(30_000, service, task).kind, 'under-way');
  t.like(progressAt(61_000, service, task), { kind: 'failed', task });
});

test('restarts count towards the back-off limit of a job, unless only sidecars are restarted', (t) => {
  const failures = (condition: RestartCondition): number => {
    const spec = wire.TaskSpec.create({
      containerRestart: wire.RestartPolicy.create({ condition }),
    });
    const task = aTask({ spec, jobFailures: 1, status: crashed({ state: TaskState.RUNNING }, 2) });
    return failuresOf({ key: '1', number: 1, nodeId: '', tasks: [task] });
  };
  t.deepEqual([failures(RestartCondition.ON_FAILURE), failures(RestartCondition.NONE)], [3, 1]);
});

test('a new task is watched for a while if its health check has not run yet', (t) => {
  const service = aServiceOf('web', { replicas: 1 });
  const kindWith = (initialDelayMs: number): string => {
    const health = wire.HealthCheck.create({ initialDelayMs });
    const passed = wire.HealthStatus.create({ state: wire.HealthState.HEALTHY });
    const task = aTask({
      ...{ serviceId: service.id, specVersion: service.specVersion, slot: 1 },
      spec: wire.TaskSpec.create({ containers: [wire.ContainerSpec.create({ health })] }),
      desiredState: TaskState.RUNNING,
      status: wire.TaskStatus.create({
        state: TaskState.RUNNING,
        runningAtMs: 1_000,
        containers: [wire.ContainerStatus.create({ health: passed })],
      }),
    });
    return progressAt(2_000, service, task).kind;
  };
  t.deepEqual([kindWith(0), kindWith(30_000)], ['done', 'under-way']);
});
