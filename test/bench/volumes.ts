/**
 * Moves of a volume between two hosts of this machine. Its task changes 1% of the data when it is stopped, so the last
 * pass has all of that to copy. The peer is plain rsync with the same change, plus a restart of the task on its host.
 * With SIZED=1 it measures only what concerns volumes with a size.
 */
import { existsSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { Lab } from '#test/_support/lab';
import { poll } from '#test/_support/poll';
import type { Row } from './row.ts';
import { benchSized } from './sized-volumes.ts';

interface Shape {
  readonly name: string;
  /** Scripts that run in the volume. */
  readonly fill: string;
  readonly change: string;
}

const bigFile = (mebibytes: number): Shape => ({
  name: `one file of ${mebibytes} MiB`,
  fill: `head -c ${mebibytes}M /dev/urandom >big`,
  change: `for at in $(seq 0 100 ${mebibytes * 16 - 1}); do
    dd if=/dev/urandom of=big bs=65536 seek=$at count=1 conv=notrunc 2>/dev/null; done`,
});

const smallFiles: Shape = {
  name: '50,000 small files',
  fill: 'for at in $(seq 100); do mkdir $at; head -c 2048000 /dev/urandom | split -b 4096 -d -a 3 - $at/; done',
  change: 'for file in */00[0-4]; do dd if=/dev/urandom of=$file bs=4096 count=1 2>/dev/null; done',
};

const plainRsync = 'rsync -aHAXS --numeric-ids --delete --inplace --no-whole-file';
const deadlineMs = 600_000;
/** The times of two files tell when a task has written its last byte, and when the next one runs. */
const task = `cd /data; trap 'sh /notes/change; : >/notes/stopped; exit' TERM; : >/notes/started; sleep 1000000 & wait`;

interface Result {
  readonly sizeBytes: number;
  readonly sentBytes: number;
  readonly downMs: number;
  readonly restartMs: number;
  readonly rsyncMs: number;
  /** The highest peak of a tesserad so far. */
  readonly peakMiB: number;
}

async function copiedBytes(lab: Lab): Promise<number> {
  const text = await lab.exec('host1', [
    'busybox',
    'wget',
    '-qO-',
    'http://127.0.0.1:7378/metrics',
  ]);
  return Number(/^tessera_volume_copied_bytes_total (\S+)/m.exec(text)?.[1] ?? 0);
}

async function peakMiB(lab: Lab): Promise<number> {
  const script = `for at in /proc/[0-9]*; do case $(readlink $at/exe) in */node) grep VmHWM $at/status ;; esac; done`;
  const texts = await Promise.all(lab.hosts.map((host) => lab.exec(host, ['sh', '-c', script])));
  const peaks = texts.join('').match(/\d+/g);
  if (peaks === null) throw new Error('no tesserad was found');
  return Math.max(...peaks.map(Number)) / 1024;
}

/** `size`: for a volume with btrfs; empty = a folder. */
async function measure(
  lab: Lab,
  name: string,
  { fill, change }: Shape,
  size = '',
): Promise<Result> {
  const notes = mkdtempSync(join(tmpdir(), 'tessera-bench-volumes-'));
  const timeOf = (file: string): number =>
    existsSync(join(notes, file)) ? statSync(join(notes, file)).mtimeMs : 0;
  const downtimeOf = async (command: readonly string[]): Promise<number> => {
    const before = timeOf('started');
    await lab.tsctl(command, { deadlineMs });
    await poll('the next task runs', () => timeOf('started') > before, { deadlineMs });
    return timeOf('started') - timeOf('stopped');
  };
  try {
    writeFileSync(join(notes, 'change'), change);
    await lab.tsctl(['volume', 'create', ...(size === '' ? [] : ['--size', size]), name]);
    await lab.tsctl([
      ...['service', 'create', '--name', name, '--stop-grace-period', '2m'],
      ...['--constraint', 'node.hostname!=host1', '--mount', `source=${name},target=/data`],
      ...['--mount', `type=bind,source=${notes},target=/notes`, 'busybox', 'sh', '-c', task],
    ]);
    await poll('the task runs', () => timeOf('started') > 0);
    const [{ id }] = JSON.parse(await lab.tsctl(['volume', 'inspect', name])) as [{ id: string }];
    const [{ host: from } = { host: '' }] = await lab.awaitRunning(name, 1);
    const to = from === 'host2' ? 'host3' : 'host2';
    const data = `/var/lib/tessera/volumes/.cluster/${id}/${size === '' ? '_data' : '_data.mount/data'}`;
    const inVolume = (script: string): Promise<string> =>
      lab.exec(from, ['sh', '-ec', `cd "$0"; ${script}`, data], { deadlineMs });
    await inVolume(`${fill}; cp -a . '${notes}/copy'; sync -f .`);
    const sizeBytes = Number.parseInt(await inVolume('du -sb .'), 10);
    // Plain rsync compares whole seconds.
    await setTimeout(1_000);
    const restartMs = await downtimeOf(['service', 'update', '--detach', '--force', name]);
    const startedAtMs = performance.now();
    await inVolume(`${plainRsync} ./ '${notes}/copy/'`);
    const rsyncMs = performance.now() - startedAtMs;
    await inVolume(`rm -r '${notes}/copy'; sync -f . '${notes}'`);
    const before = await copiedBytes(lab);
    const downMs = await downtimeOf(['volume', 'move', name, to]);
    const sentBytes = (await copiedBytes(lab)) - before;
    await lab.tsctl(['service', 'rm', name]);
    return { sizeBytes, sentBytes, downMs, restartMs, rsyncMs, peakMiB: await peakMiB(lab) };
  } finally {
    rmSync(notes, { recursive: true, force: true });
  }
}

const atMost = (
  name: string,
  unit: string,
  ours: number,
  peer: number,
  limit: number,
  bar: string,
): Row => ({ name, unit, ours, peer, ratio: ours / peer, bar: `<= ${bar}`, ok: ours <= limit });

function rowsOf({ name }: Shape, result: Result): Row[] {
  const { sizeBytes, sentBytes, downMs, restartMs, rsyncMs } = result;
  const [size, sent] = [sizeBytes / 2 ** 20, sentBytes / 2 ** 20];
  const [down, restart, rsync] = [downMs / 1_000, restartMs / 1_000, rsyncMs / 1_000];
  console.log(`  ${name}: rsync ${rsync.toFixed(2)} s, restart ${restart.toFixed(2)} s`);
  return [
    atMost(`${name}: sent`, 'MiB', sent, size, 1.2 * size, '1.2 x its size'),
    atMost(
      `${name}: down`,
      's',
      down,
      rsync + restart,
      1.3 * rsync + restart,
      '1.3 x rsync + restart',
    ),
  ];
}

async function folderRows(lab: Lab): Promise<Row[]> {
  const quarter = await measure(lab, 'quarter', bigFile(256));
  const big = await measure(lab, 'big', bigFile(1024));
  const name = 'peak memory of tesserad, 1024 / 256 MiB';
  return [
    ...rowsOf(bigFile(1024), big),
    atMost(name, 'MiB', big.peakMiB, quarter.peakMiB, 1.2 * quarter.peakMiB, '1.2 x'),
  ];
}

export async function bench(): Promise<Row[]> {
  const lab = await Lab.up('bench', 3, 1);
  try {
    await lab.setHeartbeat('long');
    const large = process.env['SIZED'] === '1' ? [] : await folderRows(lab);
    const small = await measure(lab, 'small', smallFiles);
    const sized = await measure(lab, 'sized', smallFiles, '1G');
    const [down, peer] = [sized.downMs / 1_000, small.downMs / 1_000];
    console.log(`  on btrfs: restart ${(sized.restartMs / 1_000).toFixed(2)} s`);
    return [
      ...large,
      ...rowsOf(smallFiles, small),
      atMost(`${smallFiles.name}: down, btrfs / folder`, 's', down, peer, peer / 2, '0.5 x'),
      ...(await benchSized(lab)),
    ];
  } finally {
    await lab.close();
  }
}
