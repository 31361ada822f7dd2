/**
 * A process is killed or its disk fails, it is started again, and only then the power is cut: what it had left in the page cache must be
 * durable by then.
 */
import type { DiskOperation, MemoryDisk } from 'raft-ts';
import type { ExecutionContext } from 'ava';
import test from 'ava';
import { copyOf, optionsAfter, play, recoveredContent } from '#test/_support/log-script';
import { DurableLog, memoryDisk } from 'raft-ts';
import { seededRandom } from '#lib';
import { setImmediate as untilSettled } from 'node:timers/promises';

const never = new Promise<never>(() => {});

type End = 'killed' | 'EIO';

/** Kills the process at disk call `at`, counted from 0. `name` is empty if there are fewer calls. */
async function endAt(
  at: number,
  end: End,
  isSealed: boolean,
): Promise<{ readonly disk: MemoryDisk; readonly name: string }> {
  let calls = 0;
  let name = '';
  let isOver = false;
  const before = (operation: DiskOperation, path: string): Promise<void> => {
    if (isOver || calls++ !== at) return Promise.resolve();
    name = `${end} at call ${at}, ${operation} ${path}`;
    return end === 'killed' ? never : Promise.reject(new Error(end));
  };
  const disk = memoryDisk({ before, keptNames: 'any' });
  play(disk, isSealed, { done: 0, step: '' }).catch(() => undefined);
  await untilSettled();
  isOver = true;
  return { disk, name };
}

/** Starts the member again, which votes, writes an entry and acknowledges both. */
async function goOn(disk: MemoryDisk, isSealed: boolean): Promise<void> {
  const { log, recovered } = await DurableLog.open(disk, optionsAfter(isSealed));
  const { hardState, base, entries } = recovered;
  const term = hardState.term + 1;
  const index = base.index + entries.length + 1;
  const data = new TextEncoder().encode('after the restart');
  await log.append({
    hardState: { term, vote: 1, commit: hardState.commit },
    entries: [{ index, term, kind: 'data', data }],
    snapshot: null,
    messages: [],
  });
}

async function losesNothing(t: ExecutionContext, end: End, isSealed: boolean): Promise<void> {
  let ends = 0;
  for (let isWhole = false; !isWhole; ends++) {
    for (let seed = 0; seed < 2; seed++) {
      const { disk, name } = await endAt(ends, end, isSealed);
      isWhole = name === '';
      await goOn(disk, isSealed);
      const expected = await recoveredContent(copyOf(disk.files()), optionsAfter(isSealed));
      disk.crash(seed === 0 ? { below: () => 0 } : seededRandom(ends));
      const found = await recoveredContent(disk, optionsAfter(isSealed)).catch(String);
      if (found !== expected) t.fail(`${name}, seed ${seed}: found ${found}, not ${expected}`);
    }
  }
  t.true(ends > 90, `${ends} calls`);
}

for (const isSealed of [false, true]) {
  const kind = isSealed ? 'an encrypted log' : 'a log';
  test(`${kind} loses nothing in a power cut after the restart of a killed process`, (t) =>
    losesNothing(t, 'killed', isSealed));
  test(`${kind} loses nothing in a power cut after the restart that followed a disk error`, (t) =>
    losesNothing(t, 'EIO', isSealed));
}
