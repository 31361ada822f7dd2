import test from 'ava';
import { clusterWorld } from './cluster-world.ts';
import { runSeeds } from './sim-runner.ts';
import { fixedSeeds } from './sim-seeds.ts';

const PARTS = 8;
const SEEDS_PER_PART = 5;

for (let part = 0; part < PARTS; part++) {
  const first = 1 + part * SEEDS_PER_PART;
  const last = first + SEEDS_PER_PART - 1;
  test.serial(
    `${part > 0 ? 'long: ' : ''}clusters reach the desired state after faults, seeds ${first} to ${last}`,
    async (t) => {
      const report = await runSeeds(clusterWorld, { first, count: SEEDS_PER_PART, isTwice: false });
      t.is(report.failure, null, report.failure?.message ?? '');
      t.true(report.eventCount > SEEDS_PER_PART * 1000, 'enough events');
    },
  );
}

for (const { seed, what } of fixedSeeds('cluster'))
  test.serial(`long: regression, seed ${seed}: ${what}`, async (t) => {
    await clusterWorld.run(seed);
    t.pass();
  });

test.serial('the same seed results in the same history of a cluster', async (t) => {
  const report = await runSeeds(clusterWorld, { first: 1000, count: 2, isTwice: true });
  t.is(report.failure, null, report.failure?.message ?? '');
});

test.serial('a different seed results in a different history of a cluster', async (t) => {
  const one = await clusterWorld.run(1);
  const other = await clusterWorld.run(2);
  t.not(one.traceHash, other.traceHash);
});
