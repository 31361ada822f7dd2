import test from 'ava';
import { Pacer } from '#lib';
import { manualClock } from '../_support/manual-clock.ts';

test('a slice is limited by items and by bytes', async (t) => {
  const pacer = new Pacer(manualClock(), { itemsMax: 3, bytesMax: 100 });
  t.deepEqual(
    [pacer.shouldYield(), pacer.shouldYield(), pacer.shouldYield()],
    [false, false, true],
  );
  await pacer.yield();
  t.deepEqual([pacer.shouldYield(99), pacer.shouldYield(1)], [false, true]);
});

test('a slice is limited by time, and each slice has its own time budget', async (t) => {
  const clock = manualClock();
  const pacer = new Pacer(clock, { itemsMax: 100, bytesMax: Infinity });
  clock.at = 2;
  t.false(pacer.shouldYield());
  clock.at = 3;
  t.true(pacer.shouldYield());
  await pacer.yield();
  clock.at = 5;
  t.false(pacer.shouldYield());
  clock.at = 6;
  t.true(pacer.shouldYield());
});

test('yield rejects with the reason of an aborted signal', async (t) => {
  const pacer = new Pacer(manualClock(), { itemsMax: 1, bytesMax: Infinity });
  const ended = new AbortController();
  ended.abort(new Error('enough'));
  await t.throwsAsync(pacer.yield(ended.signal), { message: 'enough' });
});
