/** Copying an image's content into an empty volume, on real folders. Runs as root, as the agent does. */
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { Mount } from '#proto/containerd';
import { VolumeFiller } from '#agent/runtime/containerd/volume-filler-io';
import { poll } from '#test/_support/poll';

const { signal } = new AbortController();

/** An image with `count` files in /data/a, and an empty volume. */
function make(t: ExecutionContext, count: number) {
  const root = mkdtempSync(join(tmpdir(), 'tessera-filler-'));
  t.teardown(() => rmSync(root, { recursive: true, force: true }));
  const at = (...parts: readonly string[]): string => join(root, ...parts);
  for (const path of ['image/data/a', 'other', 'upper', 'work', 'volume', 'outside'])
    mkdirSync(at(path), { recursive: true });
  for (let i = 0; i < count; i++) writeFileSync(at('image/data/a', `${i}`), 'x');
  const options = [`upperdir=${at('upper')}`, `lowerdir=${at('other')}:${at('image')}`];
  const mounts = [Mount.create({ type: 'overlay', source: 'overlay', options })];
  const content = { image: 'web:1', target: '/data', path: at('volume') };
  const filler = new VolumeFiller(at('mount'));
  return { at, fill: () => filler.fill(content, mounts, signal) };
}

test('an empty volume gets the content of the image', async (t) => {
  const { at, fill } = make(t, 3);
  await fill();
  t.deepEqual(readdirSync(at('volume')), ['a']);
  t.deepEqual(readdirSync(at('volume/a')).toSorted(), ['0', '1', '2']);
});

test('the content is written to no other folder, even if a task plants a link', async (t) => {
  const { at, fill } = make(t, 1_000);
  const part = at('volume/.tessera-part');
  let isOver = false;
  const filled = fill().finally(() => (isOver = true));
  filled.catch(() => undefined);
  await poll('the copy has begun', () => Promise.resolve(isOver || existsSync(join(part, 'a'))));
  try {
    renameSync(join(part, 'a'), join(part, 'b'));
    symlinkSync(at('outside'), join(part, 'a'));
  } catch {
    t.log('the copy was faster');
  }
  await filled.catch(() => undefined);
  t.deepEqual(readdirSync(at('outside')), []);
});
