import { execFileSync, spawn } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import test from 'ava';
import { isPaused, whilePaused } from '#agent/volumes/pause-io';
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
