import test from 'ava';
import { seededRandom } from '#lib';
import { drbdContract } from '#test/_support/drbd-contract';
import type { DrbdHarness, DrbdHost } from '#test/_support/drbd-contract';
import { BlockFile } from '#test/_support/drbd-disk';
import { DrbdModel } from '#test/_support/drbd-model';
import { DrbdNetwork } from '#test/_support/drbd-network';
import { VirtualClock } from '#test/_support/virtual-clock';

function harnessOf(clock: VirtualClock, seed: number): DrbdHarness {
  const random = seededRandom(seed);
  let isCut = false;
  const network = new DrbdNetwork(clock, random, () => !isCut);
  const hostOf = (nodeId: string): DrbdHost => {
    const fixed = { blockMs: () => 500, isMounted: () => false };
    const model = new DrbdModel({ nodeId, clock, random, network, ...fixed });
    const pause = (): Promise<void> => clock.wait(random.below(600));
    return {
      nodeId,
      drbd: model.port(pause),
      createFile: () => pause().then(() => void (model.disk.file = new BlockFile())),
      beginWrite(block, value) {
        let isDone = false;
        model.device?.write(block, value, (result) => void (isDone = result !== 'failed'));
        return Promise.resolve(() => pause().then(() => isDone));
      },
      read: (block) => pause().then(() => model.device?.read()?.[block] ?? NaN),
    };
  };
  return {
    a: hostOf('a'),
    b: hostOf('b'),
    setCut(value) {
      isCut = value;
      return Promise.resolve(network.changed());
    },
    async until(what, condition) {
      for (let tries = 0; !(await condition()); tries++) {
        if (tries === 60) throw new Error(`${what} was not reached`);
        await clock.wait(1_000);
      }
    },
  };
}

test('the model of DRBD passes the contract, with any timing', async (t) => {
  for (let seed = 1; seed <= 20; seed++) {
    const clock = new VirtualClock();
    const harness = harnessOf(clock, seed);
    for (const one of drbdContract)
      await t.notThrowsAsync(clock.resolve(one.run(harness), 600_000), `${seed}: ${one.title}`);
  }
});
