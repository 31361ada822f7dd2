import test from 'ava';
import { runSeeds } from './sim-runner.ts';
import { fixedSeeds } from './sim-seeds.ts';
import { volumesWorld } from './volumes-world.ts';

test.serial('long: no data of a volume is lost, seeds 1 to 32', async (t) => {
  const report = await runSeeds(volumesWorld, { first: 1, count: 32, isTwice: false });
  t.is(report.failure, null, report.failure?.message ?? '');
});

for (const { seed, what } of fixedSeeds('volumes'))
  test.serial(`regression, seed ${seed}: ${what}`, async (t) => {
    await volumesWorld.run(seed);
    t.pass();
  });
