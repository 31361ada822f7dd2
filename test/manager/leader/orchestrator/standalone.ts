import test from 'ava';
import { ContainerSpec, NodeState, RestartCondition, RestartPolicy } from '#proto';
import { Standalone, TaskState, runLabel } from '#proto';
import { JobWorld } from '#test/_support/job-world';

const kinds = {
  'a standalone container': { standalone: Standalone.create() },
  'a container from before cluster version 6': {
    containers: [ContainerSpec.create({ labels: { [runLabel]: '' } })],
  },
};

for (const [kind, task] of Object.entries(kinds))
  test(`${kind} runs on when its node returns after days`, async (t) => {
    const world = new JobWorld();
    await world.addNodes(3);
    world.lead();
    const restart = RestartPolicy.create({ condition: RestartCondition.NONE });
    await world.createJob('one', { completions: 1, maxConcurrent: 1, task: { ...task, restart } });
    const runs = (): boolean => world.tasks('one')[0]?.status?.state === TaskState.RUNNING;
    await world.clock.until(runs, 10_000, 'it runs');
    const { id = '', nodeId = '' } = world.tasks('one')[0] ?? {};
    await world.loseNode(nodeId);
    await world.clock.advance(49 * 3_600_000);
    world.silent.delete(nodeId);
    await world.setNodeState(nodeId, NodeState.READY);
    await world.clock.advance(60_000);
    t.deepEqual(
      world.tasks('one').map((one) => [one.id, one.desiredState, one.status?.state]),
      [[id, TaskState.COMPLETE, TaskState.RUNNING]],
    );
  });
