import { execFileSync, spawn } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import test from 'ava';
import { isPaused, resumeAll, whilePaused } from '#agent/volumes/pause-io';
import { poll } from '#test/_support/poll';

/** Folder of a new cgroup, v1 or v2; undefined where this process cannot create one. */
function newGroup(): string | undefined {
  const root = ['/sys/fs/cgroup/freezer', '/sys/fs/cgroup'].find((path) =>
    existsSync(`${path}/cgroup.procs`),
  );
  if (root === undefined) return undefined;
  try {
    const path = `${root}/tessera-test-${process.pid}`;
    mkdirSync(path);
    return path;
  } catch {
    return undefined;
  }
}

test('processes are frozen while the work runs, and resume afterwards', async (t) => {
  const group = newGroup();
  if (group === undefined) {
    t.pass('no cgroups');
    return;
  }
  const child = spawn('sh', ['-c', 'while :; do :; done'], { stdio: 'ignore' });
  const pid = child.pid ?? 0;
  // User and system time.
  const used = (): number =>
    readFileSync(`/proc/${pid}/stat`, 'utf8')
      .split(' ')
      .slice(13, 15)
      .reduce((sum, text) => sum + Number(text), 0);
  const isWorking = async (): Promise<boolean> => {
    const before = used();
    return poll('the process works', () => Promise.resolve(used() > before));
  };
  try {
    writeFileSync(`${group}/cgroup.procs`, String(pid));
    t.true(await isWorking());
    const times = await whilePaused([pid], async () => {
      const before = used();
      t.true(isPaused(pid));
      await new Promise((resolve) => setTimeout(resolve, 500));
      return [before, used()];
    });
    t.is(times[0], times[1]);
    t.false(isPaused(pid));
    t.true(await isWorking());
    // The script that pauses them may be killed, for example when memory runs out.
    await whilePaused([pid], () =>
      poll('the script is killed', () => {
        execFileSync('pkill', ['-KILL', '-P', String(process.pid), '-f', group]);
        return Promise.resolve(true);
      }),
    );
    t.true(await isWorking());
  } finally {
    child.kill('SIGKILL');
    await poll('the group is empty', () => {
      rmdirSync(group);
      return Promise.resolve(true);
    });
  }
});

test('containers that a killed agent left paused are resumed, and other groups are not', async (t) => {
  const isOld = existsSync('/sys/fs/cgroup/freezer');
  const [top, name, frozen, thawed] = isOld
    ? (['/sys/fs/cgroup/freezer', 'freezer.state', 'FROZEN', 'THAWED'] as const)
    : (['/sys/fs/cgroup', 'cgroup.freeze', '1', '0'] as const);
  const parent = `/tessera-test-resume-${process.pid}`;
  const groups = [`${'a'.repeat(25)}.main`, 'other'].map((one) => `${top}${parent}/${one}`);
  for (const group of groups) mkdirSync(group, { recursive: true });
  t.teardown(() => {
    for (const group of [...groups, `${top}${parent}`]) rmdirSync(group);
  });
  for (const group of groups) writeFileSync(`${group}/${name}`, frozen);
  await resumeAll(parent);
  const states = groups.map((group) => readFileSync(`${group}/${name}`, 'utf8').trim());
  t.deepEqual(states, [thawed, frozen]);
});
