import test from 'ava';
import { stacksWorld } from './cluster-world.ts';
import { runSeeds } from './sim-runner.ts';
import { fixedSeeds } from './sim-seeds.ts';

const seedsPerPart = 2;

for (let first = 1; first < 20; first += seedsPerPart)
  test.serial(
    `${first > 1 ? 'long: ' : ''}stacks are deployed as a whole or not at all, seeds ${first} to ${first + seedsPerPart - 1}`,
    async (t) => {
      const report = await runSeeds(stacksWorld, { first, count: seedsPerPart, isTwice: false });
      t.is(report.failure, null, report.failure?.message ?? '');
    },
  );

for (const { seed, what } of fixedSeeds('stacks'))
  test.serial(`long: regression, seed ${seed}: ${what}`, async (t) => {
    await stacksWorld.run(seed);
    t.pass();
  });
