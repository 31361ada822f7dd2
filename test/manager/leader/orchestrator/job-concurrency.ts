/** `--max-concurrent`: no task of a job starts while this many of its tasks are running or still stopping. */
import test from 'ava';
import { Availability, NodeSpec, NodeState, TaskState } from '#proto';
import { withRequestedRun } from '#manager/leader/orchestrator/job-runs';
import { JobWorld } from '#test/_support/job-world';
import type { JobShape } from '#test/_support/job-world';

const schedule = { cron: '@yearly' };

class RoomWorld extends JobWorld {
  /** Peak number of concurrent containers since the last check. */
  most = 0;

  static async of(shape: JobShape): Promise<RoomWorld> {
    const world = new RoomWorld();
    world.agents.stopMs = 5_000;
    await world.addNodes(3);
    world.lead();
    await world.createJob('job', shape);
    world.store.watch(() => {
      world.most = Math.max(world.most, world.containers());
    });
    return world;
  }

  containers(): number {
    return this.tasks('job').filter(({ nodeId, status }) => {
      const state = status?.state ?? TaskState.NEW;
      return state >= TaskState.STARTING && state < TaskState.COMPLETE && !this.silent.has(nodeId);
    }).length;
  }

  async trigger(): Promise<void> {
    await this.changeService('job', (job) => ({
      ...job,
      jobStatus: withRequestedRun(job, this.clock.now()),
    }));
  }

  untilContainers(count: number): Promise<void> {
    const isSo = (): boolean => this.containers() === count;
    return this.clock.until(isSo, 10_000, `${count} containers run`);
  }
}

test('a lower limit stops no task, and failed ones wait until fewer run', async (t) => {
  const world = await RoomWorld.of({ completions: 4, maxConcurrent: 3, schedule });
  await world.trigger();
  await world.untilContainers(3);
  await world.updateJob('job', { completions: 4, maxConcurrent: 1, schedule });
  const [first, second, third] = world.tasks('job').map(({ id }) => id);
  await world.clock.advance(10_000);
  t.is(world.containers(), 3);
  await world.endTask(first ?? '', TaskState.FAILED);
  await world.endTask(second ?? '', TaskState.FAILED);
  world.completeAfter(1_000);
  await world.clock.advance(30_000);
  t.is(world.tasks('job').length, 3);
  world.most = 0;
  await world.endTask(third ?? '', TaskState.COMPLETE);
  await world.untilOver('job', 1);
  t.is(world.run('job')?.completed, 4);
  t.is(world.most, 1);
});

test('after an update new tasks wait until those of the previous run have stopped', async (t) => {
  const world = await RoomWorld.of({ completions: 4, maxConcurrent: 2 });
  await world.untilContainers(2);
  await world.updateJob('job', { completions: 4, maxConcurrent: 2 });
  world.completeAfter(1_000);
  await world.untilOver('job', 2);
  t.is(world.run('job')?.completed, 4);
  t.is(world.most, 2);
});

test('a slot that is complete counts until its replacement has stopped', async (t) => {
  const world = await RoomWorld.of({ completions: 2, maxConcurrent: 1 });
  await world.untilContainers(1);
  const [first] = world.tasks('job');
  await world.loseNode(first?.nodeId ?? '');
  await world.untilContainers(1);
  await world.endTask(first?.id ?? '', TaskState.COMPLETE);
  world.completeAfter(1_000);
  await world.untilOver('job', 1);
  t.deepEqual(world.completed('job', 1), ['1', '2']);
  t.is(world.most, 1);
});

test('a task that leaves a drained node is replaced after its stop, however long that takes', async (t) => {
  const world = await RoomWorld.of({ completions: 3, maxConcurrent: 3 });
  world.agents.stopMs = 5 * 60_000;
  await world.untilContainers(3);
  world.completeAfter(1_000);
  const spec = NodeSpec.create({ availability: Availability.DRAIN });
  await world.changeNode('n1', (node) => ({ ...node, spec }));
  await world.clock.advance(10 * 60_000);
  t.is(world.most, 3);
  t.deepEqual(world.completed('job', 1), ['1']);
});

test('tasks of a lost node do not count once they are replaced, and count again when it is back', async (t) => {
  const world = await RoomWorld.of({ completions: 6, maxConcurrent: 3 });
  await world.untilContainers(3);
  await world.loseNode('n1');
  await world.untilContainers(3);
  const [other] = world.active('job');
  world.silent.delete('n1');
  await world.setNodeState('n1', NodeState.READY);
  await world.endTask(other?.id ?? '', TaskState.COMPLETE);
  t.is(world.containers(), 3);
  await world.clock.advance(2_000);
  t.is(world.containers(), 3, 'the stopping task takes the room');
  world.nudge();
  await world.clock.advance(6_000);
  t.is(world.containers(), 3);
});
