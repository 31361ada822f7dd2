import test from 'ava';
import { LogChunk, LogOptions, LogPositions } from '#proto';

const at = (atMs: number): LogChunk => LogChunk.create({ taskId: 't', containerName: 'c', atMs });

test('lines logged after a node clock was set back count as new, unless they are repeated after a reconnection', (t) => {
  const positions = new LogPositions(LogOptions.create(), 0);
  const accepted = (...times: readonly number[]): readonly number[] =>
    times.filter((atMs) => positions.accept(at(atMs)));
  t.deepEqual(accepted(5_000, 5_000, 1_000, 2_000, 2_000), [5_000, 5_000, 1_000, 2_000, 2_000]);
  t.like(positions.resume(), { positions: [{ atMs: 2_000, chunks: 2 }] });
  t.deepEqual(accepted(1_000, 2_000, 2_000, 2_000, 3_000), [2_000, 3_000]);
});
