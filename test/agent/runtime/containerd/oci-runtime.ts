/** The selected OCI runtime on different hosts. */
import test from 'ava';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { chooseOciRuntime } from '#agent/runtime/containerd/oci-runtime-io';

interface Host {
  readonly programs: readonly string[];
  /** The cgroup v2 controllers alongside v1; undefined = no v2. */
  readonly unified?: string;
}

async function choose(wanted: string, host: Host): Promise<string | undefined> {
  const root = await mkdtemp(join(tmpdir(), 'tessera-programs-'));
  try {
    const [folder, groups] = [join(root, 'bin'), join(root, 'groups')];
    await mkdir(folder);
    await mkdir(join(groups, 'unified'), { recursive: true });
    for (const name of host.programs) await writeFile(join(folder, name), '', { mode: 0o755 });
    await writeFile(join(folder, 'notes'), '', { mode: 0o644 });
    if (host.unified !== undefined)
      await writeFile(join(groups, 'unified/cgroup.controllers'), `${host.unified}\n`);
    return chooseOciRuntime(wanted, [join(root, 'nowhere'), folder], groups)?.replace(root, '');
  } finally {
    await rm(root, { recursive: true });
  }
}

test('crun is the default if it is installed and works, else containerd’s default', async (t) => {
  t.is(await choose('', { programs: ['crun'] }), '/bin/crun');
  t.is(await choose('', { programs: ['crun'], unified: '' }), '/bin/crun');
  t.is(await choose('', { programs: ['crun'], unified: 'hugetlb' }), undefined);
  t.is(await choose('', { programs: [] }), undefined);
});

test('a specified OCI runtime is used without further checks', async (t) => {
  t.is(await choose('runc', { programs: ['crun', 'runc'] }), undefined);
  t.is(await choose('crun', { programs: ['crun'], unified: 'hugetlb' }), '/bin/crun');
  t.is(await choose('youki', { programs: ['crun', 'youki'] }), '/bin/youki');
  t.is(await choose(process.execPath, { programs: [] }), process.execPath);
});

test('a missing or non-executable OCI runtime is rejected, and the error names it', async (t) => {
  for (const wanted of ['youki', 'notes', '/nowhere/crun'])
    await t.throwsAsync(choose(wanted, { programs: ['crun'] }), {
      code: 'FAILED_PRECONDITION',
      message: `--oci-runtime: program '${wanted}' not found on this host: install it, or omit the option`,
    });
});
