/**
 * Random changes go on during a move and a backup; the result must equal the source at the stop. More seeds:
 * `SEEDS=300 npx ava test/agent/volumes/random-changes.ts`; `SEED` is the first.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, rmdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import test from 'ava';
import { seededRandom, silentLogger } from '#lib';
import { TaskVolume, VolumeSendMode } from '#proto';
import { clusterVolumes } from '#agent/volumes/cluster-volumes-io';
import { RandomWriter } from '#test/_support/random-writer';
import { backup, copy, listing, sh, volumeId } from '#test/_support/volume-copy';
import type { Tap } from '#test/_support/volume-copy';

const first = Number(process.env['SEED'] ?? 1);
const seeds = Array.from({ length: Number(process.env['SEEDS'] ?? 2) }, (_, at) => first + at);
/** Far less than in an agent: otherwise all files would count as new, and be compared in any case. */
const settleMs = 30;
const secret = 'a file of the host';
const { signal } = new AbortController();
const volume = (epoch: number): TaskVolume =>
  TaskVolume.create({ name: 'data', volumeId, epoch, isNew: epoch === 1 });
const replay = (seed: number): string =>
  `SEED=${seed} SEEDS=1 npx ava test/agent/volumes/random-changes.ts`;

async function newWorld(seed: number) {
  const root = mkdtempSync(join(tmpdir(), 'tessera-random-changes-'));
  sh(root, `mkdir outside restored; for name in a b c; do echo '${secret}' >outside/$name; done`);
  const from = clusterVolumes(join(root, 'from'), silentLogger, settleMs);
  const source = await from.open(volume(1), signal);
  const writer = new RandomWriter(source, seed, join(root, 'outside'));
  await writer.change(5);
  await setTimeout(2 * settleMs);
  const remove = async (): Promise<void> => {
    await writer.stop();
    rmSync(root, { recursive: true });
  };
  return { root, from, source, writer, remove };
}

for (const seed of seeds) {
  test.serial(`a move under random changes ends with equal files, seed ${seed}`, async (t) => {
    const { root, from, source, writer, remove } = await newWorld(seed);
    t.teardown(remove);
    const to = clusterVolumes(join(root, 'to'));
    const random = seededRandom(seed);
    const rate = 0.2 + random.next();
    // Between any two steps of the protocol, and while the other side's rsync works.
    const tap: Tap = async (message) => {
      if (Buffer.from(message).includes(secret)) t.fail(`${secret} was sent: ${replay(seed)}`);
      await writer.change(Math.floor(2 * rate * random.next() + random.next()));
      return message;
    };
    for (let pass = 0; pass <= seed % 3; pass++) {
      await copy(from, to, 1, VolumeSendMode.AHEAD, tap);
      await writer.change(8);
      await setTimeout(2 * settleMs);
    }
    await writer.stop();
    await copy(from, to, 1, VolumeSendMode.FINAL);
    t.is(listing(await to.open(volume(2), signal)), listing(source), replay(seed));
  });

  test.serial(
    `a backup under random changes has the files of the pause, seed ${seed}`,
    async (t) => {
      const { root, from, source, writer, remove } = await newWorld(seed);
      const groups = existsSync('/sys/fs/cgroup/freezer')
        ? '/sys/fs/cgroup/freezer'
        : '/sys/fs/cgroup';
      const group = join(groups, `tessera-test-${process.pid}-${seed}`);
      mkdirSync(group);
      // Killed while it is paused, the writer leaves the files as they were in the pause.
      const watch = setInterval(() => from.isPaused(writer.pid) && void writer.stop(), 1);
      t.teardown(async () => {
        clearInterval(watch);
        await remove();
        rmdirSync(group);
      });
      writeFileSync(join(group, 'cgroup.procs'), String(writer.pid));
      await writer.change('forever');
      const input = await backup(from, [writer.pid]);
      const restored = join(root, 'restored');
      execFileSync('tar', ['-xp', '--acls', '--xattrs', '--numeric-owner', '-C', restored], {
        input,
      });
      t.is(listing(restored), listing(source), replay(seed));
    },
  );
}
