/** Collects host facts: programs, kernel features, disks, load, containerd. */
import { constants } from 'node:fs';
import { access, readFile, realpath, stat, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { messageOf } from '#lib';
import type { Ms } from '#lib';
import { Empty, VersionService } from '#proto/containerd';
import { runCommand, toolEnvironment } from '../command-io.ts';
import { ContainerdConnection } from '../../runtime/containerd/connection-io.ts';
import type { Disk, HostFacts, HostLoad } from './findings.ts';
import { hasBridgeFilter, hasOverlayfs, loadMissingModules } from './modules-io.ts';
import { tools } from './tools.ts';

const containerdWaitMs: Ms = 5_000;
const commandWaitMs: Ms = 3_000;

export interface HostFactsOptions {
  readonly containerdSocket: string;
  /** Directories whose disks are checked; missing ones are ignored. */
  readonly directories: readonly string[];
  /** It, and the local disks that are mounted in it, may be other disks. */
  readonly volumesDirectory: string;
}

/** The first call loads missing kernel modules. */
export function hostFacts(options: HostFactsOptions): () => Promise<HostFacts> {
  const containerd = new ContainerdConnection({
    socketPath: options.containerdSocket,
    namespace: 'tessera',
  });
  const hasVxlan = untilTrue(kernelHasVxlan);
  let loading: Promise<void> | undefined;
  return async () => {
    await (loading ??= loadMissingModules());
    const missingTools = await findMissingTools();
    const [containerdError, vxlan, overlayfs, bridgeFilter, disks, load] = await Promise.all([
      containerd
        .call(VersionService.version, Empty.create(), { deadlineMs: containerdWaitMs })
        .then(() => '', messageOf),
      // A trial that could not run or finish shows nothing, and must not hide the other facts.
      missingTools.includes('ip') ? true : hasVxlan().catch(() => true),
      hasOverlayfs(),
      hasBridgeFilter(),
      Promise.all(options.directories.map(diskOf)),
      hostLoad(),
    ]);
    return {
      missingTools,
      containerdError,
      hasVxlan: vxlan,
      hasOverlayfs: overlayfs,
      hasBridgeFilter: bridgeFilter,
      disks: disks.filter((disk) => disk !== undefined),
      volumeDisks: await volumeDisks(options),
      load,
    };
  };
}

function untilTrue(check: () => Promise<boolean>): () => Promise<boolean> {
  let isTrue = false;
  return async () => {
    isTrue ||= await check();
    return isTrue;
  };
}

/** The programs of `tools` that are not installed. */
export async function findMissingTools(): Promise<readonly string[]> {
  const names = Object.keys(tools);
  const present = await Promise.all(names.map(isInstalled));
  return names.filter((_, i) => present[i] !== true);
}

/** Where each tool was last found. */
const locations = new Map<string, string>();

/** Searches the PATH used for the agent's own commands. */
export async function isInstalled(name: string): Promise<boolean> {
  const folders = toolEnvironment.PATH.split(':');
  const last = locations.get(name);
  for (const folder of last === undefined ? folders : [last, ...folders])
    try {
      await access(join(folder, name), constants.X_OK);
      locations.set(name, folder);
      return true;
    } catch {
      // Try the next folder.
    }
  return false;
}

/** Tries to create a device, in a namespace that exists only for this command. */
async function kernelHasVxlan(): Promise<boolean> {
  const make = [
    'ip',
    'link',
    'add',
    'name',
    'tsvtry',
    'type',
    'vxlan',
    'id',
    '1',
    'dstport',
    '4789',
  ];
  const { stderr } = await runCommand(['unshare', '--net', ...make], { deadlineMs: commandWaitMs });
  return !/Unknown device type|not supported/i.test(stderr);
}

async function diskOf(path: string): Promise<Disk | undefined> {
  try {
    const { blocks, bavail, bsize, files, ffree } = await statfs(path);
    const isReadOnly = await access(path, constants.W_OK).then(
      () => false,
      (error: unknown) => (error as NodeJS.ErrnoException).code === 'EROFS',
    );
    // Without inodes, no file can be created.
    const availableBytes = files > 0 && ffree === 0 ? 0 : bavail * bsize;
    return { path, isReadOnly, sizeBytes: blocks * bsize, availableBytes };
  } catch {
    return undefined;
  }
}

const volumeDisksMax = 64;
/** Network file systems are left out, since reading them can hang. So are volumes with a size, which have their own alert. */
const localMount =
  /^(?!\/dev\/(?:loop|drbd)\d+ \S+\.mount )\S+ (\S+) (?:ext[234]|xfs|btrfs|zfs|f2fs|bcachefs|tmpfs) /gm;

async function volumeDisks(options: HostFactsOptions): Promise<readonly Disk[]> {
  const root = await realpath(options.volumesDirectory).catch(() => undefined);
  if (root === undefined) return [];
  const mounted = [...(await read('/proc/self/mounts')).matchAll(localMount)]
    .map(([, path = '']) => path.replaceAll('\\040', ' '))
    .filter((path) => path.startsWith(`${root}/`));
  const deviceOf = async (path: string) => (await stat(path).catch(() => undefined))?.dev;
  const seen = new Set(await Promise.all(options.directories.map(deviceOf)));
  const disks: Disk[] = [];
  for (const path of [root, ...mounted.slice(0, volumeDisksMax)]) {
    const device = await deviceOf(path);
    const disk = seen.has(device) ? undefined : await diskOf(path);
    seen.add(device);
    // A single volume may be mounted read-only on purpose.
    if (disk !== undefined && (path === root || !disk.isReadOnly)) disks.push(disk);
  }
  return disks;
}

const read = (path: string): Promise<string> => readFile(path, 'utf8').catch(() => '');
const numberIn = (text: string, pattern: RegExp): number => Number(pattern.exec(text)?.[1] ?? 0);

/**
 * Reads how much memory and how many processes the host has left, from /proc.
 * Undefined if the host does not report it.
 */
async function hostLoad(): Promise<HostLoad | undefined> {
  const [memory, stalls, average, pidMax, threadsMax] = await Promise.all([
    read('/proc/meminfo'),
    read('/proc/pressure/memory'),
    read('/proc/loadavg'),
    read('/proc/sys/kernel/pid_max'),
    read('/proc/sys/kernel/threads-max'),
  ]);
  const memoryBytes = 1024 * numberIn(memory, /^MemTotal: +(\d+)/m);
  if (memoryBytes === 0 || !memory.includes('MemAvailable:')) return undefined;
  return {
    memoryBytes,
    memoryAvailableBytes: 1024 * numberIn(memory, /^MemAvailable: +(\d+)/m),
    memoryStallPercent: numberIn(stalls, /^some .*avg60=([\d.]+)/m),
    processes: numberIn(average, /\/(\d+) /),
    processesMax: Math.min(Number(pidMax) || Infinity, Number(threadsMax) || Infinity),
  };
}
