/** Moves and backups with rsync, on real folders. Runs as root, as the agent does. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import test from 'ava';
import type { ExecutionContext } from 'ava';
import { silentLogger } from '#lib';
import { TaskVolume, VolumeSendMode, needsAnotherPass } from '#proto';
import type { ClusterVolumes } from '#agent/volumes/cluster-volumes';
import { clusterVolumes } from '#agent/volumes/cluster-volumes-io';
import { confinedScript } from '#agent/volumes/copy-scripts';
import { runScript } from '#agent/volumes/pipe-io';
import { releasedVersion } from '#test/_support/released';
import { allKinds, backup, copy, listing, sh, volumeId } from '#test/_support/volume-copy';
import type { Tap } from '#test/_support/volume-copy';

const { AHEAD, FINAL } = VolumeSendMode;
const { signal } = new AbortController();
const settleMs = 30;
/** Above the highest possible pid: the volume is in use, and there is nothing to pause. */
const endedPid = 4_194_305;
const root = mkdtempSync(join(tmpdir(), 'tessera-rsync-'));
test.after.always(() => rmSync(root, { recursive: true, force: true }));

const newFolder = (): string => mkdtempSync(join(root, 'host'));
const newHost = (folder = newFolder()): ClusterVolumes =>
  clusterVolumes(folder, silentLogger, settleMs);
const open = (host: ClusterVolumes, epoch: number): Promise<string> =>
  host.open(TaskVolume.create({ name: 'data', volumeId, epoch, isNew: epoch === 1 }), signal);

/** Two hosts, the first with the files that `script` makes. They are old enough to count as unchanged. */
async function hostsWith(script: string, from = newHost(), to = newHost()) {
  const source = await open(from, 1);
  sh(source, script);
  await setTimeout(2 * settleMs);
  return { from, to, source };
}

function smallDisk(t: ExecutionContext, size: string): string {
  const folder = newFolder();
  sh(folder, `mount -t tmpfs -o size=${size} test .`);
  t.teardown(() => sh('/', `umount '${folder}'`));
  return folder;
}

const isSummary = (message: Uint8Array): boolean => Buffer.from(message).includes('{"diskBytes"');

/** Runs `script` when the sender's rsync has listed `name`, before it can read any file. */
function afterListing(name: string, folder: string, script: string): Tap {
  let phase: 'survey' | 'rsync' | 'done' = 'survey';
  return (message, side) => {
    if (isSummary(message)) phase = 'rsync';
    if (phase === 'rsync' && side === 'sender' && Buffer.from(message).includes(name)) {
      phase = 'done';
      sh(folder, script);
    }
    return message;
  };
}

test('a move keeps files of every kind, and its last pass reads and sends only what has changed', async (t) => {
  const { from, to, source } = await hostsWith(`${allKinds}
    mkdir still early; ln big zbig; echo x >still/unchanged; head -c 2000000 /dev/urandom >rows; touch -d 2001-02-03 rows`);
  const first = await copy(from, to, 1, AHEAD);
  t.true(first > 2_300_000 && first < 2_500_000, `holes are not sent: ${first} bytes`);
  sh(
    source,
    `rm -r "a b"; echo file >"a b"; mkdir more; mv ./-dash more/; cp -p big new; mv new link; rmdir early; ln big early
    echo x | dd of=rows conv=notrunc status=none; touch -d 2001-02-03 rows`,
  );
  const lists: string[] = [];
  const last = await copy(from, to, 1, FINAL, (message) => {
    const text = Buffer.from(message).toString();
    if (text.startsWith('./')) lists.push(...text.split('\0').slice(0, -1));
    return message;
  });
  t.deepEqual(lists.toSorted(), [
    './a b',
    './big',
    './early',
    './link',
    './more/-dash',
    './rows',
    './zbig',
  ]);
  t.true(last < 400_000, `${last} bytes`);
  const target = await open(to, 2);
  t.is(listing(target), listing(source));
  t.is(sh(target, 'du -k sparse'), '0\tsparse\n');
});

test('long: a file that now ends in zeros arrives, next to one with holes', async (t) => {
  const { from, to, source } = await hostsWith('head -c 100000 /dev/urandom >rows');
  await copy(from, to, 1, AHEAD);
  sh(source, 'truncate -s 50000 rows; truncate -s 100000 rows');
  await copy(from, to, 1, FINAL);
  t.is(listing(await open(to, 2)), listing(source));
});

test('folders that change places during a pass, and back, arrive with their own files', async (t) => {
  const { from, to, source } = await hostsWith(
    'mkdir one two away; echo 1st >one/rows; echo 2nd >two/rows; echo 3rd >away/rows; touch -d 2001-02-03 */rows',
  );
  const swap = 'mv one x; mv two one; mv x two';
  const leave = afterListing('away', source, `${swap}; mv away gone`);
  await copy(from, to, 1, AHEAD, (message, side) => {
    // The last file has been read, from the wrong folder. Afterwards only change times tell of it.
    if (Buffer.from(message).includes('1st\n')) sh(source, `${swap}; mv gone away`);
    return leave(message, side);
  });
  await copy(from, to, 1, FINAL);
  t.is(sh(await open(to, 2), 'cat one/rows two/rows away/rows'), '1st\n2nd\n3rd\n');
});

test('a file that vanishes fails only the last pass, and the next one repairs the copy', async (t) => {
  const folder = newFolder();
  const { from, to, source } = await hostsWith(
    'echo x >job1; echo x >kept; echo x >linked1; for at in 2 3 4 5; do ln linked1 linked$at; done',
    newHost(),
    newHost(folder),
  );
  await copy(from, to, 1, AHEAD, afterListing('job1', source, 'mv job1 job2; rm linked[2-5]'));
  await t.throwsAsync(copy(from, to, 1, FINAL, afterListing('job2', source, 'rm job2')), {
    message: /vanished.*job2/,
  });
  await t.throwsAsync(open(to, 2), { message: /not complete/ });
  sh(join(folder, volumeId, '_data'), 'rm kept; echo x >extra');
  await copy(from, to, 1, FINAL);
  t.is(listing(await open(to, 2)), listing(source));
});

test('a pass sends no host files, even if a task replaces a folder with a link during it', async (t) => {
  const { from, to, source } = await hostsWith(
    'mkdir aaa bbb; echo x >aaa/file; echo x >bbb/passwd',
  );
  const outside = newFolder();
  sh(outside, 'echo "of the host" >file');
  const script = `rm -r aaa bbb; ln -s '${outside}' aaa; ln -s /usr/bin bbb`;
  const swap = afterListing('passwd', source, script);
  const sent: Uint8Array[] = [];
  await copy(from, to, 1, AHEAD, (message, side) => {
    sent.push(message);
    return swap(message, side);
  });
  t.true(existsSync(join(source, 'aaa/file')), 'the links were made');
  t.notRegex(Buffer.concat(sent).toString(), /of the host|ELF/);
});

test('a receiver changes nothing outside of the volume, whatever paths it gets', async (t) => {
  const outside = newFolder();
  sh(outside, 'echo kept >file');
  const before = listing(outside);
  const { from, to, source } = await hostsWith(`ln -s '${outside}' link`);
  await copy(from, to, 1, AHEAD);
  sh(source, 'touch new');
  const paths = Buffer.from(`./link/file\0./../../..${outside}/file\0${outside}/file\0`);
  await copy(from, to, 1, FINAL, (message) =>
    Buffer.from(message).includes('./new') ? paths : message,
  );
  t.is(listing(outside), before);
  // What rsync could do at most.
  const confined = (script: string): Promise<void> =>
    runScript('writing', confinedScript('rw'), [source, 'sh', '-c', script], signal);
  await confined('echo x >/data/new');
  await t.throwsAsync(confined('echo x >/data/link/file'), { message: /levels of symbolic links/ });
  await t.throwsAsync(confined(`echo x >/proc/1/root${outside}/file`), {
    message: /nonexistent|No such/,
  });
  await confined('! test -w /usr && ! test -w / && ! test -e /proc/sys');
});

test('a copy that does not fit fails before it begins, or when the disk runs full, with the sizes', async (t) => {
  const disk = smallDisk(t, '1m');
  const { from, to, source } = await hostsWith(
    'head -c 2000000 /dev/urandom >big',
    newHost(),
    newHost(disk),
  );
  await t.throwsAsync(copy(from, to, 1, AHEAD), {
    code: 'DISK_FULL',
    message:
      /^no space for a copy of the volume \(2.01MB\): it needs 2.01MB more, and 1.04MB of 1.05MB are free at /,
  });
  sh(source, 'truncate -s 700000 big');
  await t.throwsAsync(
    copy(from, to, 1, AHEAD, afterListing('big', disk, 'head -c 700000 /dev/zero >filler')),
    {
      code: 'DISK_FULL',
      message: /No space left on device.*; the volume has 705kB, and 0B of 1.05MB are free at /,
    },
  );
  sh(disk, 'rm filler');
  // What is already there counts.
  await copy(from, to, 1, FINAL);
  t.is(listing(await open(to, 2)), listing(source));
  await t.throwsAsync(backup(to, [endedPid]), {
    code: 'DISK_FULL',
    message: /^no space for a copy/,
  });
  t.is(sh(disk, `ls ${volumeId}`), '_data\nstate.json\n');
});

test('a volume whose folder is missing is neither moved nor backed up as an empty one', async (t) => {
  const { from, to, source } = await hostsWith('echo x >rows');
  rmSync(source, { recursive: true });
  await t.throwsAsync(copy(from, to, 1, AHEAD), { code: 'DATA_LOSS' });
  await t.throwsAsync(backup(from, []), { code: 'DATA_LOSS' });
  t.false(existsSync(source));
});

test('passes end when they are short, or no longer shrink', (t) => {
  const histories = [[], [60], [60, 20], [60, 2], [60, 55], [60, 70], [99, 60, 40, 20, 10]];
  t.deepEqual(
    histories.map((tookMs) => needsAnotherPass(tookMs, 3)),
    [true, true, true, false, false, false, false],
  );
});

test('long: volumes move between this version and one without rsync, in both directions', async (t) => {
  const path = join(await releasedVersion('9cc264e'), 'agent/volumes/cluster-volumes-io.ts');
  const released = (await import(path)) as { readonly clusterVolumes: typeof clusterVolumes };
  for (const isFromOld of [true, false]) {
    const [old, present] = [released.clusterVolumes(newFolder()), newHost()];
    const script = `${allKinds} echo 1 >rows; touch -d 2001-02-03 rows`;
    const { from, to, source } = await (isFromOld
      ? hostsWith(script, old, present)
      : hostsWith(script, present, old));
    await copy(from, to, 1, AHEAD);
    sh(source, 'rm -r "a b"; echo file >"a b"; echo 2 >rows; touch -d 2001-02-03 rows');
    await copy(from, to, 1, FINAL);
    t.is(listing(await open(to, 2)), listing(source));
  }
});
