/** Disks: reserved files with a file system. A disk at PATH is mounted at PATH.mount when it is needed, and stays mounted. */
import { constants } from 'node:fs';
import { access, lstat, mkdir, open, readFile, rename, rm, rmdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ClusterError, humanMemory } from '#lib';
import type { Ms } from '#lib';
import { scriptFile } from '#lib/script-file-io';
import type { VolumeDisk } from '#proto';
import { runCommand } from '../../host/command-io.ts';
import type { CommandOptions } from '../../host/command-io.ts';
import { isMounted } from '../../host/mounts-io.ts';
import { isInstalled } from '../../host/problems/host-facts-io.ts';
import { roomForDisks } from '../disk-space-io.ts';
import { KeyedQueue } from '../keyed-queue.ts';
import { isCopy, notOpen, openDevice } from '../mirror/copy-record-io.ts';

const script = scriptFile(import.meta.url, 'disk.sh');

/** Tools wait for the disk, which may have gigabytes to write first. */
const toolDeadlineMs: Ms = 600_000;

/** By the volume's folder. A disk that was mounted while it is renamed would stay mounted under its former name. */
const queue = new KeyedQueue();
let onMounted: ((file: string) => void) | undefined;

export const mountSuffix = '.mount';
export const mountPointOf = (file: string): string => `${file}${mountSuffix}`;

/** Replaces the previous listener. */
export function onDiskMounted(listener: (file: string) => void): void {
  onMounted = listener;
}

/** Its output. RUNTIME_ERROR or DISK_FULL with its message. */
export async function runTool(
  what: string,
  argv: readonly string[],
  options: CommandOptions = { deadlineMs: toolDeadlineMs, isWaiting: true },
): Promise<string> {
  const result = await runCommand(argv, options);
  if (result.exitCode === 0) return result.stdout;
  const why = result.stderr.trim().split('\n').slice(-3).join('; ');
  const code = why.includes('No space left on device') ? 'DISK_FULL' : 'RUNTIME_ERROR';
  throw new ClusterError(code, `${what} failed: ${why || `exit code ${result.exitCode}`}`);
}

const runAction = (what: string, ...args: readonly string[]): Promise<string> =>
  runTool(what, ['bash', '--norc', '-c', script, 'disk', ...args]);

function ignoreMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT') throw error;
}

const isFile = async (path: string): Promise<boolean> =>
  (await lstat(path).catch(ignoreMissing))?.isFile() === true;

const btrfsSuperblock = 0x1_0000;
const ext4Superblock = 0x400;

/** The size is that of the file system, which lags behind the file's if growing was interrupted. Undefined for a folder. */
export async function readDisk(file: string): Promise<VolumeDisk | undefined> {
  if (!(await isFile(file))) return undefined;
  await using handle = await open(file, 'r');
  const status = await handle.stat();
  const { buffer } = await handle.read(Buffer.alloc(512), 0, 512, btrfsSuperblock);
  const isBtrfs = buffer.toString('latin1', 0x40, 0x48) === '_BHRfS_M';
  if (isBtrfs) return { filesystem: 'btrfs', sizeBytes: Number(buffer.readBigUInt64LE(0x70)) };
  await handle.read(buffer, 0, 512, ext4Superblock);
  const blocks = buffer.readUInt32LE(0x4) + buffer.readUInt32LE(0x150) * 2 ** 32;
  const sizeBytes = Math.min(blocks * 4_096, status.size);
  // ext4 leaves out a last group of blocks that is too small to use.
  return {
    filesystem: 'ext4',
    sizeBytes: status.size - sizeBytes < 4 << 20 ? status.size : sizeBytes,
  };
}

/** DISK_FULL unless the host can spare the space. */
export async function requireRoom(file: string, neededBytes: number): Promise<void> {
  const freeBytes = await roomForDisks(dirname(file));
  if (neededBytes <= freeBytes) return;
  throw new ClusterError(
    'DISK_FULL',
    `the volume needs ${humanMemory(neededBytes)} of the node's disk, which can spare ${humanMemory(freeBytes)}`,
    { details: { neededBytes: String(neededBytes), freeBytes: String(freeBytes) } },
  );
}

/** Replaces `file` with an empty file system, without the folder `data`. DISK_FULL. */
export async function createDisk(file: string, disk: VolumeDisk): Promise<void> {
  const { filesystem, sizeBytes } = disk;
  const why = (await unsupportedFilesystems())[filesystem];
  if (why !== undefined) throw new ClusterError('FAILED_PRECONDITION', why);
  await removeDisk(file);
  await mkdir(dirname(dirname(file)), { recursive: true, mode: 0o700 });
  await mkdir(dirname(file), { recursive: true });
  await requireRoom(file, sizeBytes);
  try {
    await runAction('creating the volume', 'create', filesystem, file, String(sizeBytes));
  } catch (error) {
    await rm(file, { force: true });
    throw error;
  }
}

/** As `createDisk`, with an empty folder `data`, which it returns. */
export async function createDataDisk(file: string, disk: VolumeDisk): Promise<string> {
  await createDisk(file, disk);
  const data = join(await mountDisk(file), 'data');
  if (disk.filesystem === 'ext4') await mkdir(data);
  else await runTool('creating the volume', ['btrfs', 'subvolume', 'create', data]);
  return data;
}

/** Writes an empty file system with the folder `data`. `point`: a path where it can be mounted for a moment. */
export async function formatDevice(
  device: string,
  filesystem: string,
  point: string,
): Promise<void> {
  await runAction('creating the volume', 'format', filesystem, device, point);
}

/** What to mount: the file, or the DRBD device over it. UNAVAILABLE while that must not be used. */
async function sourceOf(file: string): Promise<string> {
  const source = (await isCopy(file)) ? await openDevice(dirname(file)) : file;
  if (source === undefined) throw notOpen();
  return source;
}

/** Returns the mount point. DATA_LOSS if there is no such disk. */
export function mountDisk(file: string): Promise<string> {
  const target = mountPointOf(file);
  return queue.run(dirname(file), async () => {
    const source = await sourceOf(file);
    if (await isMounted(target)) return target;
    const disk = await readDisk(file);
    if (disk === undefined) throw new ClusterError('DATA_LOSS', `${file} is missing`);
    await runAction('mounting the volume', 'mount', disk.filesystem, source, target);
    // The other copy may have taken over while this one was frozen.
    await sourceOf(file);
    onMounted?.(file);
    return target;
  });
}

/** Makes the files of a disk or folder durable. Unmounting would not, if another mount namespace still has the disk. */
export async function flushDisk(file: string): Promise<void> {
  const path = (await readDisk(file)) === undefined ? file : await mountDisk(file);
  await runTool('writing the volume', ['sync', '-f', path]);
}

/** Does nothing if it is that large already. DISK_FULL. */
export async function growDisk(file: string, sizeBytes: number): Promise<void> {
  const disk = await readDisk(file);
  if (disk === undefined)
    throw new ClusterError('FAILED_PRECONDITION', 'the volume is a folder on this node');
  if (disk.sizeBytes >= sizeBytes) return;
  const target = await mountDisk(file);
  const { size } = await lstat(file);
  await requireRoom(file, sizeBytes - size);
  await runAction('growing the volume', 'grow', disk.filesystem, file, target, String(sizeBytes));
}

/** Fills the holes that something like `fstrim` has made. */
export async function reserveDisk(file: string): Promise<void> {
  const { size, blocks } = await lstat(file);
  if (blocks * 512 < size)
    await runTool('reserving the volume', ['fallocate', '--keep-size', '-l', String(size), file]);
}

/**
 * Calls `work`, which renames or deletes them, while these disks of one volume are not mounted. Paths that are no disks
 * are ignored. Containers keep their own mounts.
 */
export function whileUnmounted<T>(files: readonly string[], work: () => Promise<T>): Promise<T> {
  return queue.run(dirname(files[0] ?? ''), async () => {
    for (const target of files.map(mountPointOf)) {
      if (await isMounted(target)) await runTool('unmounting the volume', ['umount', target]);
      await rmdir(target).catch(ignoreMissing);
    }
    return work();
  });
}

/** Also for a folder. */
export const renameDisk = (from: string, to: string): Promise<void> =>
  whileUnmounted([from, to], () => rename(from, to));

/** Also for a folder, or nothing. */
export async function removeDisk(file: string): Promise<void> {
  // A large folder must not hold up the volume's other disks.
  if (await isFile(file)) await whileUnmounted([file], () => rm(file, { force: true }));
  else await rm(file, { recursive: true, force: true });
}

const needs = {
  btrfs: { programs: ['mkfs.btrfs', 'btrfs'], package: 'btrfs-progs' },
  ext4: { programs: ['mkfs.ext4', 'resize2fs'], package: 'e2fsprogs' },
};

export const filesystems: readonly string[] = Object.keys(needs);

/** The modules that the kernel was found to have. */
const modules = new Set<string>();

async function kernelHas(filesystem: string): Promise<boolean> {
  if (modules.has(filesystem)) return true;
  const isLoaded = (await readFile('/proc/filesystems', 'utf8')).includes(`\t${filesystem}\n`);
  const isLoadable = async (): Promise<boolean> =>
    (await isInstalled('modprobe')) &&
    (await runCommand(['modprobe', '--dry-run', '--quiet', filesystem])).exitCode === 0;
  if (isLoaded || (await isLoadable())) modules.add(filesystem);
  return modules.has(filesystem);
}

/** Why this host cannot have disks with a file system, by its name. */
export async function unsupportedFilesystems(): Promise<Record<string, string>> {
  const hasLoops = await access('/dev/loop-control', constants.W_OK).then(
    () => true,
    () => false,
  );
  const found: Record<string, string> = {};
  for (const [name, need] of Object.entries(needs)) {
    const installed = await Promise.all(need.programs.map(isInstalled));
    if (!hasLoops) found[name] = "the host has no loop devices: run 'modprobe loop' there";
    else if (installed.includes(false))
      found[name] = `the host lacks the tools for ${name}: run 'apt install ${need.package}' there`;
    else if (!(await kernelHas(name))) found[name] = `the host's kernel has no ${name}`;
  }
  return found;
}
