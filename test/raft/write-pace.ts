import test from 'ava';
import { WritePace } from '../../raft/log/write-pace.ts';

const small = 400;

/** Makes `count` writes that take `ms` each; returns which of them were synchronous. */
function write(pace: WritePace, count: number, ms: number, bytes = small): boolean[] {
  return Array.from({ length: count }, () => {
    const isInPlace = pace.isInPlace(bytes);
    pace.took(ms, isInPlace);
    return isInPlace;
  });
}

/** The number of writes in the thread pool before the next synchronous one, which takes `ms`. */
function rest(pace: WritePace, ms: number): number {
  for (let count = 0; ; count++) {
    const isInPlace = pace.isInPlace(small);
    pace.took(isInPlace ? ms : 0.2, isInPlace);
    if (isInPlace) return count;
  }
}

test('writes are synchronous after 32 fast writes', (t) => {
  const pace = new WritePace();
  t.is(write(pace, 100, 0.2).indexOf(true), 32);
  t.true(write(pace, 1_000, 0.2).every(Boolean));
});

test('writes to a slow disk are never synchronous', (t) => {
  t.false(write(new WritePace(), 1_000, 1.5).some(Boolean));
  const mixed = new WritePace();
  for (let i = 0; i < 100; i++) {
    t.false(write(mixed, 31, 0.2).some(Boolean));
    write(mixed, 1, 1.5);
  }
});

test('large writes use the thread pool, while small ones stay synchronous', (t) => {
  const pace = new WritePace();
  write(pace, 32, 0.2);
  t.deepEqual(write(pace, 3, 0.9, 4_097), [false, false, false]);
  t.deepEqual(write(pace, 3, 0.2, 4_096), [true, true, true]);
});

test('each slow synchronous write is followed by a longer pause', (t) => {
  const pace = new WritePace();
  t.is(rest(pace, 11), 32);
  const rests = Array.from({ length: 8 }, () => rest(pace, 11));
  t.deepEqual(
    rests,
    [256, 512, 1_024, 2_048, 4_096, 8_192, 16_384, 16_384].map((n) => n - 1),
  );
});

test('after many fast synchronous writes the pause is reset', (t) => {
  const pace = new WritePace();
  rest(pace, 11);
  rest(pace, 11);
  write(pace, 512 + 4_096, 0.2);
  t.is(rest(pace, 11), 0);
  t.is(rest(pace, 11), 255);
});

test('a write after a pause is not synchronous, since the disk may have become slow', (t) => {
  const pace = new WritePace();
  t.true(write(pace, 100, 0.2).at(-1));
  t.false(pace.isInPlace(small, 1000));
});
