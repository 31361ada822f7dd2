import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import { UsageError } from '#lib';
import { projectFiles } from '#client/checkout/project-files-io';

test('files are read from disk: missing ones and folders are undefined, binary ones are rejected', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'compose-'));
  t.teardown(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'text'), '\uFEFFa: 1');
  writeFileSync(join(folder, 'binary'), Buffer.from([0x7f, 0x45, 0x4c, 0x46, 0, 0, 0, 1]));
  writeFileSync(join(folder, 'large'), Buffer.alloc(2 << 20, 'a'));
  const files = projectFiles(new AbortController().signal);
  t.is(await files.read(join(folder, 'text')), 'a: 1');
  t.is(await files.read(join(folder, 'missing')), undefined);
  t.is(await files.read(join(folder, 'text', 'below')), undefined);
  t.is(await files.read(folder), undefined);
  for (const [name, message] of [
    ['binary', /binary:1: NUL character/],
    ['large', /large: larger than 1048576 bytes/],
  ] as const)
    await t.throwsAsync(files.read(join(folder, name)), { instanceOf: UsageError, message });
});
