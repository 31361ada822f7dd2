import test from 'ava';
import { silentLogger, silentMetrics } from '#lib';
import { StateSaver } from '#agent/host/state-saver';
import { VirtualClock } from '#test/_support/virtual-clock';

function saverOf(write: (state: number) => Promise<void>) {
  const clock = new VirtualClock();
  const state = { value: 1 };
  const saver = new StateSaver<number>({
    ...{ clock, write, log: silentLogger, metrics: silentMetrics },
    what: 'assignments',
    soonMs: 500,
    collect: () => ({ state: state.value, saved: () => undefined }),
  });
  return { clock, saver, state };
}

test('a hung disk gets no second write, and gets the latest state once it recovers', async (t) => {
  const writes: PromiseWithResolvers<void>[] = [];
  const written: number[] = [];
  const { clock, saver, state } = saverOf(async (value) => {
    const gate = Promise.withResolvers<void>();
    writes.push(gate);
    await gate.promise;
    written.push(value);
  });
  t.false(await clock.resolve(saver.saveNow(), 11_000));
  state.value = 2;
  t.false(await clock.resolve(saver.saveNow(), 0), 'at once');
  t.is(writes.length, 1);
  writes[0]?.resolve();
  await clock.until(() => writes.length === 2, 60_000, 'another attempt');
  writes[1]?.resolve();
  await clock.advance(60_000);
  t.deepEqual(written, [1, 2]);
});

test('a change that failed on a full disk is saved later', async (t) => {
  let isFull = true;
  let saved = 0;
  const { clock, saver } = saverOf(async (value) => {
    if (isFull) throw new Error('no space left on device');
    saved = value;
  });
  t.false(await saver.saveNow());
  isFull = false;
  await clock.advance(60_000);
  t.is(saved, 1);
  await saver.close();
});
