import test from 'ava';
import { WedgeWatch } from '../../raft/node/wedge-watch.ts';

const limits = { tickMs: 50, writeStallMs: 1000, loopLagMs: 250, handOverPauseMs: 60_000 };

/** Ticks at these intervals in milliseconds; returns the time at the end. */
function tickAll(watch: WedgeWatch, fromMs: number, gaps: readonly number[]): number {
  return gaps.reduce((nowMs, gap) => {
    watch.ticked(nowMs + gap);
    return nowMs + gap;
  }, fromMs);
}

test('a write that takes longer than the limit is reported as a slow disk', (t) => {
  const watch = new WedgeWatch(limits, 0);
  watch.writeBegan(100);
  t.is(watch.reason(1100), null);
  t.is(watch.reason(1101), 'slow-disk');
});

test('a completed write is not reported, however long it took', (t) => {
  const watch = new WedgeWatch(limits, 0);
  watch.writeBegan(0);
  watch.writeEnded();
  watch.writeBegan(5000);
  t.is(watch.reason(5900), null);
  t.is(watch.writingMs(5900), 900);
});

test('three late ticks within ten seconds are reported, one is not', (t) => {
  const watch = new WedgeWatch(limits, 0);
  let nowMs = tickAll(watch, 0, [50, 400, 50, 400]);
  t.is(watch.reason(nowMs), null);
  nowMs = tickAll(watch, nowMs, [400]);
  t.is(watch.reason(nowMs), 'late-loop');
});

test('old late ticks do not count', (t) => {
  const watch = new WedgeWatch(limits, 0);
  let nowMs = tickAll(watch, 0, [400, 400]);
  nowMs = tickAll(
    watch,
    nowMs,
    Array.from({ length: 250 }, () => 50),
  );
  nowMs = tickAll(watch, nowMs, [400]);
  t.is(watch.reason(nowMs), null);
});

test('ticks late by exactly the limit do not count', (t) => {
  const watch = new WedgeWatch(limits, 0);
  t.is(watch.reason(tickAll(watch, 0, [300, 300, 300, 300])), null);
});
