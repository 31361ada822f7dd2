/** OCI specs that are kept from containerd. */
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'ava';
import type { OciSpec } from '#agent/runtime/containerd/oci/oci-types';
import { keepPrivate, realSpecText } from '#agent/runtime/containerd/oci/private-spec-io';
import { run } from '#test/_support/command';

test('only the OCI runtime and further processes get the real spec', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'private-spec-'));
  t.teardown(() => rm(folder, { recursive: true }));
  const [bundle, ociRuntime] = [join(folder, 'a bundle'), join(folder, "it's crun")];
  await mkdir(bundle);
  await writeFile(ociRuntime, '#!/bin/sh\ncat "$3/config.json"', { mode: 0o700 });
  const spec = { process: { args: ['-phunter2'], env: ['A=hunter2'] } } as unknown as OciSpec;
  const stored = await keepPrivate(join(folder, '0'), { spec, ociRuntime });
  const text = JSON.stringify(stored.spec);
  t.notRegex(text, /hunter2/);
  await writeFile(join(bundle, 'config.json'), text);
  const seen = await run([stored.ociRuntime ?? '', 'create', '--bundle', bundle, 'id']);
  t.deepEqual([JSON.parse(seen), JSON.parse(await realSpecText(text))], [spec, spec]);
  const inDeleted = 'mkdir "$0/gone"; cd "$0/gone"; rmdir "$0/gone"; exec "$@" 2>&1';
  const argv = [stored.ociRuntime ?? '', 'create', '--bundle', bundle, 'id'];
  t.is(await run(['sh', '-c', inDeleted, folder, ...argv]), seen, 'from a deleted directory');
  await rm(join(folder, '0'));
  await t.throwsAsync(realSpecText(text), { code: 'NOT_FOUND' });
});
