/** Why an update is paused and why a task is stopped: as fields, and as sentences while older managers remain. */
import test from 'ava';
import { ContainerSpec, RestartCondition, RestartPolicy, TaskSpec, TaskState } from '#proto';
import { TaskVolume, UpdateConfig, UpdateState, VolumeOperation, pauseOf } from '#proto';
import { Cluster, UpdateStatus } from '#proto';
import type { Service, ServiceSpec } from '#proto';
import { withSpec } from '#manager/workloads/services/next-service';
import {
  changeUpdateStatus,
  pausedStatus,
  resumedStatus,
} from '#manager/workloads/services/update-status';
import { aServiceOf, OrchestrationWorld } from '#test/_support/orchestration';
import { aSizedVolume } from '#test/_support/sized-objects';

async function running(storeVersion: number, service: Service): Promise<OrchestrationWorld> {
  const world = new OrchestrationWorld({ isGated: true });
  await world.write((tx) => tx.create('cluster', Cluster.create({ id: 'c', storeVersion })));
  world.lead();
  await world.addNodes(1);
  await world.createService(service);
  await world.untilRunning('web', 1);
  return world;
}

for (const version of [8, 9]) {
  const hasFields = version === 9;

  test(`cluster version ${version}: a pause by a user is told from one after a failure`, async (t) => {
    const update = UpdateConfig.create({ parallelism: 1, monitorMs: 5_000 });
    const world = await running(version, aServiceOf('web', { spec: { update } }));
    const status = (): UpdateStatus => world.service('web')?.updateStatus ?? UpdateStatus.create();
    const until = (state: UpdateState): Promise<void> =>
      world.clock.until(() => status().state === state, 60_000, `update state ${state}`);
    const task = TaskSpec.create({ containers: [ContainerSpec.create({ image: 'bad' })] });
    world.agents.fate = () => ({ afterMs: 100, state: TaskState.FAILED });
    await world.changeService('web', (one) =>
      withSpec(one, { ...(one.spec as ServiceSpec), task }, []),
    );
    await until(UpdateState.UPDATING);
    await world.write((tx) => changeUpdateStatus(tx, 'web', pausedStatus));
    t.like(pauseOf(status()), { isByUser: true, failure: '' });
    t.is(status().pause !== undefined, hasFields);

    const resume = (_: unknown, one: Service) => resumedStatus(one, false, world.clock.now());
    await world.write((tx) => changeUpdateStatus(tx, 'web', resume));
    t.is(status().pause, undefined);
    await until(UpdateState.PAUSED);
    t.false(pauseOf(status()).isByUser);
    t.is(status().message, `update paused after a failure: ${pauseOf(status()).failure}`);
    t.is(status().pause !== undefined, hasFields);

    world.agents.fate = () => undefined;
    const good = { ...task, containers: [ContainerSpec.create({ image: 'good' })] };
    await world.changeService('web', (one) =>
      withSpec(one, { ...(one.spec as ServiceSpec), task: good }, []),
    );
    await until(UpdateState.COMPLETED);
    t.is(status().pause, undefined);
  });

  test(`cluster version ${version}: a task that is stopped for its volume has a successor, whatever its policy`, async (t) => {
    const restart = RestartPolicy.create({ condition: RestartCondition.NONE });
    const world = await running(version, aServiceOf('web', { task: { restart } }));
    const [first] = world.running('web');
    const operation = VolumeOperation.create({ isStopping: true });
    await world.write((tx) => {
      tx.create('volume', aSizedVolume());
      const volumes = [TaskVolume.create({ volumeId: 'v', epoch: 1 })];
      if (first !== undefined) tx.update('task', { ...first, volumes });
    });
    await world.write((tx) => {
      for (const volume of tx.list('volume')) tx.update('volume', { ...volume, operation });
    });
    await world.untilRunning('web', 0);
    const stopped = world.tasks('web').find(({ id }) => id === first?.id);
    t.is(stopped?.stopReason, 'its volume is being restored or converted');
    t.is(stopped?.isStoppedForVolume, hasFields || undefined);
    await world.clock.advance(30_000);
    t.true(world.tasks('web').some(({ id }) => id !== first?.id));
  });
}
