import test from 'ava';
import { Debounce } from '#manager/leader/scheduling/debounce';
import { VirtualClock } from '#test/_support/virtual-clock';

function made(): { clock: VirtualClock; debounce: Debounce; fired: number[] } {
  const clock = new VirtualClock();
  const fired: number[] = [];
  const limits = { quietMs: 50, latestMs: 1_000 };
  const debounce = new Debounce(clock, limits, () => void fired.push(clock.monotonic()));
  return { clock, debounce, fired };
}

test('the first event after a quiet period is handled immediately', async (t) => {
  const { clock, debounce, fired } = made();
  debounce.touch();
  t.deepEqual(fired, [0]);
  await clock.advance(50);
  debounce.touch();
  t.deepEqual(fired, [0, 50]);
});

test('a burst of events is handled together after 50 ms of quiet', async (t) => {
  const { clock, debounce, fired } = made();
  debounce.touch();
  for (let at = 0; at < 5; at++) {
    await clock.advance(20);
    debounce.touch();
  }
  t.deepEqual(fired, [0]);
  await clock.advance(1_000);
  t.deepEqual(fired, [0, 150]);
});

test('a continuous stream of events is handled every second', async (t) => {
  const { clock, debounce, fired } = made();
  debounce.touch();
  for (let at = 0; at < 300; at++) {
    await clock.advance(10);
    debounce.touch();
  }
  t.deepEqual(fired, [0, 1_010, 2_010]);
});

test('a full batch is handled immediately, and handled() clears the pending events', async (t) => {
  const { clock, debounce, fired } = made();
  debounce.touch();
  await clock.advance(10);
  debounce.touch(true);
  t.deepEqual(fired, [0, 10]);
  await clock.advance(10);
  debounce.touch();
  debounce.handled();
  await clock.advance(1_000);
  t.deepEqual(fired, [0, 10]);
  debounce.touch();
  await clock.advance(10);
  debounce.touch();
  debounce.stop();
  await clock.advance(1_000);
  t.deepEqual(fired, [0, 10, 1_020]);
});

test('a nudge starts the delay but never extends it', async (t) => {
  const { clock, debounce, fired } = made();
  debounce.nudge();
  t.deepEqual(fired, [0], 'at once after a quiet period');
  await clock.advance(10);
  debounce.touch();
  for (let at = 0; at < 20; at++) {
    await clock.advance(10);
    debounce.nudge();
  }
  // Due 50 ms after the touch; each later nudge starts a new delay of 50 ms.
  t.deepEqual(fired, [0, 60, 110, 160, 210]);
});
