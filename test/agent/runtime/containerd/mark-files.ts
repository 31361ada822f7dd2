import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import test from 'ava';
import { seededRandom } from '#lib';
import { MarkFiles } from '#agent/runtime/containerd/logs/mark-files-io';

test('reads see every change at once, and the file gets it later', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'tessera-marks-'));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const files = new MarkFiles(folder, (_, error) => t.fail(String(error)));
  const random = seededRandom(1);
  let expected = '';
  for (let step = 0; step < 500; step++) {
    const text = `${step},`;
    const isNew = random.below(8) === 0;
    files[isNew ? 'replace' : 'append']('log', Buffer.from(text));
    expected = isNew ? text : expected + text;
    for (let turns = random.below(6); turns > 0; turns--) await turn();
    t.is(Buffer.from(files.read('log')).toString(), expected);
  }
  await files.flush();
  t.is(readFileSync(join(folder, 'log'), 'utf8'), expected);
});

test('a failed write is reported, and its marks are dropped', async (t) => {
  const failed: string[] = [];
  const files = new MarkFiles('/nonexistent', (name) => void failed.push(name));
  files.append('log', Buffer.of(1));
  await files.flush();
  t.deepEqual(failed, ['log']);
  t.is(files.read('log').length, 0);
});
