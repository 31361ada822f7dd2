import test from 'ava';
import { VirtualClock } from '#test/_support/virtual-clock';
import { voters } from '#test/_support/raft-cluster';
import { Ticker } from '../../raft/node/ticker.ts';

interface Core {
  role: 'leader' | 'follower';
  membership: ReturnType<typeof voters>;
}

/** The tick times within one second, with the announced time until the next one. */
async function ticksOf(clock: VirtualClock, ticks: number[][]): Promise<readonly number[][]> {
  ticks.length = 0;
  await clock.advance(1_000);
  return ticks;
}

test('a leader without other members ticks once a second, until one is added', async (t) => {
  const clock = new VirtualClock();
  const core: Core = { role: 'leader', membership: voters(1) };
  const ticks: number[][] = [];
  const ticker = new Ticker(core, clock, 50, (nextMs) => ticks.push([clock.monotonic(), nextMs]));
  t.deepEqual(await ticksOf(clock, ticks), [[1_000, 1_000]]);
  core.membership = voters(2);
  ticker.restart();
  const [first, second] = await ticksOf(clock, ticks);
  t.deepEqual(
    [first, second],
    [
      [1_050, 50],
      [1_100, 50],
    ],
  );
  ticker.stop();
  t.deepEqual(await ticksOf(clock, ticks), []);
});

test('a single member that does not lead ticks at the normal rate', async (t) => {
  const clock = new VirtualClock();
  const ticks: number[][] = [];
  const core: Core = { role: 'follower', membership: voters(1) };
  new Ticker(core, clock, 50, (nextMs) => ticks.push([clock.monotonic(), nextMs]));
  t.is((await ticksOf(clock, ticks)).length, 20);
});

test('members that a joint change removes still need heartbeats until it ends', async (t) => {
  const clock = new VirtualClock();
  const ticks: number[][] = [];
  const membership = { ...voters(1), outgoing: voters(3).members };
  new Ticker({ role: 'leader', membership }, clock, 50, (nextMs) =>
    ticks.push([clock.monotonic(), nextMs]),
  );
  t.is((await ticksOf(clock, ticks)).length, 20);
});
