import test from 'ava';
import { fixedSeeds } from './sim-seeds.ts';
import { clocksWorld, raftWorld } from './raft-world.ts';
import { runSeeds } from './sim-runner.ts';

// In parts, so that failures are reported early with their range of seeds.
const PARTS = 6;
const SEEDS_PER_PART = 25;

for (let part = 0; part < PARTS; part++) {
  const first = 1 + part * SEEDS_PER_PART;
  const last = first + SEEDS_PER_PART - 1;
  test.serial(
    `${part > 0 ? 'long: ' : ''}the invariants of Raft hold for seeds ${first} to ${last}`,
    async (t) => {
      const report = await runSeeds(raftWorld, { first, count: SEEDS_PER_PART, isTwice: false });
      t.is(report.failure, null, report.failure?.message ?? '');
      t.true(report.eventCount > SEEDS_PER_PART * 500, 'enough events');
    },
  );
}

for (const { seed, what } of fixedSeeds('raft')) {
  test.serial(`regression, seed ${seed}: ${what}`, async (t) => {
    const report = await runSeeds(raftWorld, { first: seed, count: 1, isTwice: false });
    t.is(report.failure, null, report.failure?.message ?? '');
  });
}

test.serial(
  'long: reads by lease are linearizable within the configured clock drift',
  async (t) => {
    const world = clocksWorld({ configuredPerMille: 400, actualPerMille: 400 });
    const report = await runSeeds(world, { first: 1, count: 20, isTwice: false });
    t.is(report.failure, null, report.failure?.message ?? '');
  },
);

test.serial('stale reads are detected if the clock drift exceeds the configured one', async (t) => {
  const world = clocksWorld({ configuredPerMille: 1, actualPerMille: 600 });
  const report = await runSeeds(world, { first: 1, count: 40, isTwice: false });
  t.is(report.failure?.kind, 'checker');
  t.regex(report.failure?.message ?? '', /^a read at \d+ misses what was known/);
});

test.serial('the same seed results in the same history', async (t) => {
  const report = await runSeeds(raftWorld, { first: 1000, count: 10, isTwice: true });
  t.is(report.failure, null, report.failure?.message ?? '');
});

test.serial('a different seed results in a different history', async (t) => {
  const one = await raftWorld.run(1);
  const other = await raftWorld.run(2);
  t.not(one.traceHash, other.traceHash);
});
