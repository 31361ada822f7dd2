import { chmodSync, closeSync, mkdirSync, openSync, readSync, writeFileSync } from 'node:fs';
import { chmod, lstat, mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ClusterError, silentLogger } from '#lib';
import type { Logger } from '#lib';
import { clusterVolumes } from '../volumes/cluster-volumes-io.ts';
import { asRuntimeError } from '../volumes/runtime-error.ts';
import {
  convertLocal,
  deleteRemoved,
  removeLocal,
  requireConvertible,
} from '../volumes/local-volumes-io.ts';
import { taskMounts } from '../volumes/task-mounts-io.ts';
import type { HostFiles } from './host-files.ts';
import { pathExists } from './mounts-io.ts';
import { payloadFiles } from './payload-files-io.ts';
import { hasReachableServer, hostsText, resolverText } from '../network/dns/resolver-file.ts';
import { readText } from './optional-files-io.ts';
import type { TaskSockets } from './task-sockets-io.ts';

/** Volume names never begin with a dot. */
const clusterName = '.cluster';

/** systemd-resolved keeps the real servers here when /etc/resolv.conf names only its stub. */
const resolverPaths = ['/etc/resolv.conf', '/run/systemd/resolve/resolv.conf'];

/**
 * Under `directory`: `volumes/NAME/_data` for named volumes, `volumes/.cluster/` for cluster volumes, `tasks/ID/` for a
 * task's files and its anonymous and scratch volumes. Secrets and configs are under `payloadDirectory`, and subpaths are
 * mounted in `subpaths` next to it.
 */
export function hostFiles(
  directory: string,
  payloadDirectory: string,
  log: Logger = silentLogger,
  sockets?: TaskSockets,
): HostFiles {
  const payloads = payloadFiles(payloadDirectory);
  const volumesPath = join(directory, 'volumes');
  const tasksPath = join(directory, 'tasks');
  const taskPath = (taskId: string): string => join(tasksPath, safeName(taskId));
  const volumePath = (name: string): string => join(volumesPath, safeName(name));
  const messagePath = (taskId: string, name: string): string =>
    join(taskPath(taskId), `${safeName(name)}.message`);
  const clusterPath = join(volumesPath, clusterName);
  const mounts = taskMounts(taskPath, join(dirname(payloadDirectory), 'subpaths'));
  void deleteRemoved(volumesPath, log);
  return {
    mounts,
    clusterVolumes: clusterVolumes(clusterPath, log),

    // Three tiny files without fsync: synchronous calls take 0.1 ms, the thread pool's queue may take longer.
    prepareTask: (request) =>
      asRuntimeError(async () => {
        const path = taskPath(request.taskId);
        mkdirSync(tasksPath, { recursive: true, mode: 0o700 });
        mkdirSync(path, { recursive: true, mode: 0o711 });
        const files = {
          hostsPath: join(path, 'hosts'),
          hostnamePath: join(path, 'hostname'),
          resolverPath: join(path, 'resolv.conf'),
        };
        writeFileSync(
          files.hostsPath,
          hostsText(request.hostname, request.addresses, request.hosts, request.domainName),
        );
        writeFileSync(files.hostnamePath, `${request.hostname}\n`);
        writeFileSync(
          files.resolverPath,
          resolverText(request.gateways, request.dns, hostResolverText()),
        );
        // Whatever the daemon's umask is.
        for (const file of Object.values(files)) chmodSync(file, 0o644);
        const socketPath = request.hasSocket ? await sockets?.open(request.taskId) : undefined;
        return {
          ...files,
          socketPath,
          payloadPaths: await payloads.write(request.taskId, request.payloads),
        };
      }),

    prepareMessage: (taskId, containerName) =>
      asRuntimeError(async () => {
        const path = messagePath(taskId, containerName);
        await writeFile(path, '');
        await chmod(path, 0o666);
        return path;
      }),

    readMessage: (taskId, containerName) => readStart(messagePath(taskId, containerName)),

    volume: (name) =>
      asRuntimeError(() =>
        createDirectory(volumesPath, join(volumesPath, safeName(name), '_data')),
      ),

    removeVolume: (name) =>
      asRuntimeError(async () => {
        await removeLocal(volumesPath, safeName(name));
        void deleteRemoved(volumesPath, log);
      }),

    checkConversion: (name) =>
      asRuntimeError(() => requireConvertible(volumePath(name), clusterPath)),

    convertVolume: (name, { volumeId, epoch }) =>
      asRuntimeError(() =>
        convertLocal(volumePath(name), clusterPath, { volumeId: safeName(volumeId), epoch }),
      ),

    anonymousVolume: (taskId, key) =>
      asRuntimeError(() =>
        createDirectory(tasksPath, join(taskPath(taskId), 'volumes', encodeURIComponent(key))),
      ),

    exists: pathExists,

    createDirectory: (path) =>
      asRuntimeError(() => mkdir(path, { recursive: true, mode: 0o755 }).then(() => path)),

    isFile: async (path) => (await lstat(path).catch(() => undefined))?.isFile() === true,

    removePayloads: (taskId) =>
      asRuntimeError(async () => {
        await sockets?.remove(safeName(taskId));
        await payloads.remove(safeName(taskId));
      }),

    removeTask: (taskId) =>
      asRuntimeError(async () => {
        await sockets?.remove(safeName(taskId));
        await payloads.remove(safeName(taskId));
        await mounts.unpin(taskId);
        await mounts.removeScratch(taskId);
        await rm(taskPath(taskId), { recursive: true, force: true });
      }),

    listVolumes: () =>
      asRuntimeError(async () =>
        (await namesIn(volumesPath)).filter((name) => !name.startsWith('.')),
      ),

    hasClusterVolumes: () => asRuntimeError(async () => (await namesIn(clusterPath)).length > 0),

    listTasks: () => asRuntimeError(() => namesIn(tasksPath)),
  };
}

const messageBytesMax = 512;

/** A container decides how large the file is. */
function readStart(path: string): string {
  try {
    const file = openSync(path, 'r');
    try {
      const bytes = Buffer.alloc(messageBytesMax);
      return bytes.toString('utf8', 0, readSync(file, bytes)).trim();
    } finally {
      closeSync(file);
    }
  } catch {
    return '';
  }
}

/** Ascending; empty if the directory does not exist. */
async function namesIn(path: string): Promise<readonly string[]> {
  try {
    return (await readdir(path)).toSorted();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
}

/** INVALID_SPEC for a name that is not a single path segment. */
function safeName(name: string): string {
  if (/^[A-Za-z0-9][A-Za-z0-9_.-]{0,254}$/.test(name)) return name;
  throw new ClusterError(
    'INVALID_SPEC',
    `invalid volume name ${JSON.stringify(name)}: use letters, digits, '_', '.' and '-'`,
  );
}

/** Volumes may be world-readable inside a container. On the host only root can enter `root`. */
async function createDirectory(root: string, path: string): Promise<string> {
  await mkdir(root, { recursive: true, mode: 0o700 });
  await mkdir(path, { recursive: true });
  return path;
}

/** The host's resolv.conf; preferably one with servers that tasks can reach. */
function hostResolverText(): string {
  const texts = resolverPaths.map(readText);
  return texts.find(hasReachableServer) ?? texts[0] ?? '';
}
