import test from 'ava';
import { ImmediateQueue } from '#lib/immediate-queue-io';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** A queue whose clock advances only by `hold`, so that a busy machine does not affect the test. */
function manualQueue(): { readonly queue: ImmediateQueue; readonly hold: (ms: number) => void } {
  let nowMs = 0;
  return { queue: new ImmediateQueue(() => nowMs), hold: (ms) => void (nowMs += ms) };
}

/** For each of `count` callbacks that take `ms` each: the turn of the event loop in which it ran. */
async function turnsOf(count: number, ms: number): Promise<number[]> {
  const { queue, hold } = manualQueue();
  const ranIn: number[] = [];
  let now = 0;
  for (let at = 0; at < count; at++)
    queue.add(() => {
      ranIn.push(now);
      hold(ms);
    });
  for (; ranIn.length < count; now++) await turn();
  return ranIn;
}

test('short callbacks share one turn', async (t) => {
  const ranIn = await turnsOf(20, 0);
  t.deepEqual(new Set(ranIn).size, 1);
});

test('long callbacks run in separate turns', async (t) => {
  const ranIn = await turnsOf(4, 12);
  t.is(new Set(ranIn).size, 4);
});

test('callbacks run in order, and those added in the meantime run last', async (t) => {
  const { queue, hold } = manualQueue();
  const ran: string[] = [];
  const add = (name: string, next?: string): void =>
    queue.add(() => {
      ran.push(name);
      hold(7);
      if (next !== undefined) add(next);
    });
  add('a', 'd');
  add('b');
  add('c', 'e');
  while (ran.length < 5) await turn();
  t.deepEqual(ran, ['a', 'b', 'c', 'd', 'e']);
});

test('the promises of a callback settle before the next callback runs', async (t) => {
  const queue = new ImmediateQueue();
  const ran: string[] = [];
  for (const name of ['a', 'b'])
    queue.add(() => {
      ran.push(name);
      void Promise.resolve().then(() => ran.push(`then ${name}`));
    });
  while (ran.length < 4) await turn();
  t.deepEqual(ran, ['a', 'then a', 'b', 'then b']);
});
