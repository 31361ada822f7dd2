import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import test from 'ava';
import { Ending } from '#lib';

test('Ending rejects pending and later waits, which otherwise settle like their work', async (t) => {
  const ending = new Ending();
  t.is(await ending.orEnd(Promise.resolve('done')), 'done');
  await t.throwsAsync(ending.orEnd(Promise.reject(new Error('failed'))), { message: 'failed' });
  const waiting = ending.orEnd(new Promise(() => undefined));
  ending.end(new Error('first'));
  ending.end(new Error('second'));
  await t.throwsAsync(waiting, { message: 'first' });
  await t.throwsAsync(ending.orEnd(Promise.resolve('late')), { message: 'first' });
  await t.throwsAsync(ending.orEnd(Promise.reject(new Error('late'))), { message: 'first' });
});

test('completed waits leak no memory, however late end is called', async (t) => {
  setFlagsFromString('--expose-gc');
  const gc = runInNewContext('gc') as () => void;
  const ending = new Ending();
  const usedAfter = async (waits: number): Promise<number> => {
    for (let i = 0; i < waits; i++) await ending.orEnd(Promise.resolve());
    gc();
    return process.memoryUsage().heapUsed;
  };
  const before = await usedAfter(1_000);
  // `Promise.race` keeps 255 bytes for each.
  t.true((await usedAfter(50_000)) - before < 5_000_000);
  ending.end(undefined);
});
