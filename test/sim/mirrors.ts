import test from 'ava';
import { mirrorsWorld } from './mirrors-world.ts';
import { runSeeds } from './sim-runner.ts';
import { fixedSeeds } from './sim-seeds.ts';

test.serial('no acknowledged write to two copies is lost, seeds 1 to 8', async (t) => {
  const report = await runSeeds(mirrorsWorld, { first: 1, count: 8, isTwice: true });
  t.is(report.failure, null, report.failure?.message ?? '');
});

test.serial('long: no acknowledged write to two copies is lost, seeds 9 to 200', async (t) => {
  const report = await runSeeds(mirrorsWorld, { first: 9, count: 192, isTwice: false });
  t.is(report.failure, null, report.failure?.message ?? '');
});

for (const { seed, what } of fixedSeeds('mirrors'))
  test.serial(`regression, seed ${seed}: ${what}`, async (t) => {
    await mirrorsWorld.run(seed);
    t.pass();
  });
