/** Collects host facts: programs, kernel features, disks, containerd. */
import { constants } from 'node:fs';
import { access, readFile, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { messageOf } from '#lib';
import type { Ms } from '#lib';
import { Empty, VersionService } from '#proto/containerd';
import { runCommand, toolEnvironment } from '../command-io.ts';
import { ContainerdConnection } from '../../runtime/containerd/connection-io.ts';
import type { Disk, HostFacts } from './findings.ts';
import { hostLoad } from './host-load-io.ts';
import { tools } from './tools.ts';

const containerdWaitMs: Ms = 5_000;
const commandWaitMs: Ms = 3_000;

export interface HostFactsOptions {
  readonly containerdSocket: string;
  /** Directories whose disks are checked; missing ones are ignored. */
  readonly directories: readonly string[];
}

/** Kernel features are checked until they are found, since they do not disappear. */
export function hostFacts(options: HostFactsOptions): () => Promise<HostFacts> {
  const containerd = new ContainerdConnection({
    socketPath: options.containerdSocket,
    namespace: 'tessera',
  });
  const hasVxlan = untilTrue(kernelHasVxlan);
  const hasOverlayfs = untilTrue(kernelHasOverlayfs);
  return async () => {
    const names = Object.keys(tools);
    const present = await Promise.all(names.map(isInstalled));
    const missingTools = names.filter((_, i) => present[i] !== true);
    const [containerdError, vxlan, overlayfs, disks, load] = await Promise.all([
      containerd
        .call(VersionService.version, Empty.create(), { deadlineMs: containerdWaitMs })
        .then(() => '', messageOf),
      missingTools.includes('ip') ? true : hasVxlan(),
      hasOverlayfs(),
      Promise.all(options.directories.map(diskOf)),
      hostLoad(),
    ]);
    return {
      missingTools,
      containerdError,
      hasVxlan: vxlan,
      hasOverlayfs: overlayfs,
      disks: disks.filter((disk) => disk !== undefined),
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

/** Where each tool was last found. */
const locations = new Map<string, string>();

/** Searches the PATH used for the agent's own commands. */
async function isInstalled(name: string): Promise<boolean> {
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

async function kernelHasOverlayfs(): Promise<boolean> {
  const has = async (): Promise<boolean> =>
    /\toverlay$/m.test(await readFile('/proc/filesystems', 'utf8'));
  if (await has()) return true;
  // As containerd's systemd unit does.
  await runCommand(['modprobe', 'overlay'], { deadlineMs: commandWaitMs }).catch(() => undefined);
  return has();
}

async function diskOf(path: string): Promise<Disk | undefined> {
  try {
    const { blocks, bavail, bsize } = await statfs(path);
    const isReadOnly = await access(path, constants.W_OK).then(
      () => false,
      (error: unknown) => (error as NodeJS.ErrnoException).code === 'EROFS',
    );
    return { path, isReadOnly, sizeBytes: blocks * bsize, availableBytes: bavail * bsize };
  } catch {
    return undefined;
  }
}
