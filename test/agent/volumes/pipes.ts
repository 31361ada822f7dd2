/** Scripts that get the data of a volume. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { feedTo } from '#agent/volumes/pipe-io';

test('a script whose data is cut off never sees EOF', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'tessera-pipes-'));
  t.teardown(() => rmSync(folder, { recursive: true }));
  async function* cutOff(): AsyncGenerator<Uint8Array> {
    yield Buffer.from('rows');
    // The script is reading.
    await new Promise((resolve) => setTimeout(resolve, 100));
    throw new Error('cut off');
  }
  const { signal } = new AbortController();
  const script = 'cat >/dev/null; echo >"$1"';
  const files = Array.from({ length: 30 }, (_, at) => join(folder, String(at)));
  for (const path of files) {
    const fed = feedTo('writing', script, [path], cutOff(), signal);
    await t.throwsAsync(fed, { message: 'cut off' });
  }
  t.deepEqual(files.filter(existsSync), []);
});
