/** Jobs under random faults from a seed: each slot of each run completes, and is not repeated. */
import test from 'ava';
import { seededRandom } from '#lib';
import type { Random } from '#lib';
import { Availability, NodeSpec, NodeState, TaskState } from '#proto';
import type { Service, Task } from '#proto';
import { JobConcurrencyChecker } from '#test/_support/job-concurrency-checker';
import { JobWorld } from '#test/_support/job-world';
import type { JobShape } from '#test/_support/job-world';
import { checkJobs, wrongJob } from '#test/sim/cluster-jobs';

const nodeIds = ['n1', 'n2', 'n3', 'n4'];
const jobIds = ['replicated', 'global', 'scheduled'];

function shapeOf(id: string, random: Random): JobShape {
  return {
    isGlobal: id === 'global',
    completions: 1 + random.below(8),
    maxConcurrent: random.below(4),
    job: { backoffLimit: 1_000_000 },
    ...(id === 'scheduled' && { schedule: { cron: '*/20 * * * * *', completedRunsKept: 100 } }),
  };
}

function fate(random: Random): JobWorld['agents']['fate'] {
  return () => ({
    afterMs: 1 + random.below(4_000),
    state: random.below(6) === 0 ? TaskState.FAILED : TaskState.COMPLETE,
  });
}

async function disturb(world: JobWorld, random: Random): Promise<void> {
  const nodeId = nodeIds[random.below(nodeIds.length)] ?? '';
  switch (random.below(7)) {
    case 0:
      // Its agent may still reach the managers.
      return random.below(2) === 0
        ? world.loseNode(nodeId)
        : world.setNodeState(nodeId, NodeState.DOWN);
    case 1:
    case 2:
      world.silent.delete(nodeId);
      await world.setNodeState(nodeId, NodeState.READY);
      return world.nudge();
    case 3: {
      const availability = Object.values(Availability)[random.below(3)] ?? Availability.ACTIVE;
      return world.changeNode(nodeId, (node) => ({
        ...node,
        spec: NodeSpec.create({ availability }),
      }));
    }
    case 4: {
      const id = jobIds[random.below(6)];
      return id === undefined ? undefined : world.updateJob(id, shapeOf(id, random));
    }
    default:
      await world.resign();
      await world.clock.advance(random.below(3_000));
      return world.lead();
  }
}

/** Throws when an invariant does not hold, or the jobs have not completed by the end. */
async function storm(seed: number): Promise<number> {
  const world = new JobWorld({ seed, commitDelayMs: [0, 1, 5, 100, 300][seed % 5] ?? 0 });
  const random = seededRandom(seed).fork('storm');
  const services = new Map<string, Service>();
  const tasks = new Map<string, Task>();
  const room = new JobConcurrencyChecker();
  let broken: unknown;
  world.store.watch(({ events }) => {
    for (const { table, kind, object } of events) {
      if (table !== 'service' && table !== 'task') continue;
      const objects: Map<string, Service | Task> = table === 'service' ? services : tasks;
      if (kind === 'remove') objects.delete(object.id);
      else objects.set(object.id, object);
    }
    try {
      checkJobs({ services, tasks }, events);
      room.check({ services, tasks }, events);
    } catch (error) {
      broken ??= error;
    }
  });
  world.agents.fate = fate(random.fork('fate'));
  world.agents.stopMs = [5, 500, 5_000, 90_000][random.fork('stop').below(4)] ?? 5;
  await world.addNodes(nodeIds.length);
  world.lead();
  for (const id of jobIds) await world.createJob(id, shapeOf(id, random));
  for (let at = 0; at < 25; at++) {
    await world.clock.advance(random.below(3_000));
    await disturb(world, random);
  }
  world.completeAfter(100);
  world.silent.clear();
  for (const id of nodeIds) {
    await world.changeNode(id, (node) => ({ ...node, spec: NodeSpec.create() }));
    await world.setNodeState(id, NodeState.READY);
  }
  world.nudge();
  const schedule = { ...shapeOf('scheduled', random).schedule, isSuspended: true };
  await world.updateJob('scheduled', { ...shapeOf('scheduled', random), schedule });
  await world.clock.advance(5 * 60_000);
  if (broken !== undefined) throw broken;
  for (const service of services.values()) {
    const wrong = wrongJob(service, world.tasks(service.id), new Set(nodeIds));
    if (wrong !== undefined) throw new Error(`${service.id}: ${wrong}`);
  }
  return world.status('scheduled').lastRun;
}

for (let first = 1; first <= 300; first += 60)
  test(`jobs complete each slot once, seeds ${first} to ${first + 59}`, async (t) => {
    let runs = 0;
    for (let seed = first; seed < first + 60; seed++)
      runs += await storm(seed).catch((error: unknown) => {
        throw new Error(`seed ${seed}: ${String(error)}`, { cause: error });
      });
    t.true(runs > 60, 'the schedule has started runs');
  });
