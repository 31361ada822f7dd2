/** A container's resource usage, from the kernel's cgroup and network device counters. */
import { readFileSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import type { ContainerStats } from '../port.ts';
import { cgroupVersion } from './host-info-io.ts';

/** In cgroups v1, the largest limit means unlimited. */
const noLimitFrom = 2 ** 62;

interface Roots {
  readonly cgroups: string;
  readonly processes: string;
}
const hostRoots: Roots = { cgroups: '/sys/fs/cgroup', processes: '/proc' };

type ReadFile = (path: string) => string;

/** Undefined if the container has exited. */
export function containerStats(
  cgroupPath: string,
  pid: number,
  { cgroups, processes }: Roots = hostRoots,
): ContainerStats | undefined {
  const isUnified = cgroupVersion(cgroups) === 2;
  // A host may lack some controllers.
  const read: ReadFile = (path) => {
    try {
      return readFileSync(join(cgroups, path), 'utf8');
    } catch {
      return '';
    }
  };
  const used = isUnified ? fromUnified(cgroupPath, read) : fromControllers(cgroupPath, read);
  return used === undefined ? undefined : { ...used, ...traffic(processes, pid) };
}

type FromCgroup = Omit<ContainerStats, 'receivedBytes' | 'sentBytes'>;

/** Cgroups v2. */
function fromUnified(path: string, read: ReadFile): FromCgroup | undefined {
  const cpu = read(join(path, 'cpu.stat'));
  if (cpu === '') return undefined;
  const used = Number(read(join(path, 'memory.current')));
  const limit = Number.parseInt(read(join(path, 'memory.max')), 10);
  const io = read(join(path, 'io.stat'));
  return {
    cpuUs: fieldOf(cpu, 'usage_usec'),
    memoryBytes: Math.max(0, used - fieldOf(read(join(path, 'memory.stat')), 'inactive_file')),
    memoryLimitBytes: Number.isNaN(limit) ? undefined : limit,
    processes: Number(read(join(path, 'pids.current'))),
    readBytes: sumOf(io, /\brbytes=(\d+)/g),
    writtenBytes: sumOf(io, /\bwbytes=(\d+)/g),
  };
}

/** Cgroups v1, with a hierarchy for each controller. */
function fromControllers(path: string, read: ReadFile): FromCgroup | undefined {
  const cpu = read(join('cpuacct', path, 'cpuacct.usage'));
  if (cpu === '') return undefined;
  const memory = (name: string): string => read(join('memory', path, name));
  const used = Number(memory('memory.usage_in_bytes'));
  const limit = Number(memory('memory.limit_in_bytes'));
  const io = read(join('blkio', path, 'blkio.throttle.io_service_bytes'));
  return {
    cpuUs: Math.round(Number(cpu) / 1_000),
    memoryBytes: Math.max(0, used - fieldOf(memory('memory.stat'), 'total_inactive_file')),
    memoryLimitBytes: limit === 0 || limit >= noLimitFrom ? undefined : limit,
    processes: Number(read(join('pids', path, 'pids.current'))),
    readBytes: sumOf(io, / Read (\d+)$/gm),
    writtenBytes: sumOf(io, / Write (\d+)$/gm),
  };
}

/** Reads a field from a file of `name number` lines. */
const fieldOf = (text: string, name: string): number =>
  Number(new RegExp(`^${name} (\\d+)$`, 'm').exec(text)?.[1] ?? 0);

const sumOf = (text: string, pattern: RegExp): number =>
  text.matchAll(pattern).reduce((sum, [, bytes]) => sum + Number(bytes), 0);

/** Traffic on all devices except loopback. */
function traffic(
  processes: string,
  pid: number,
): Pick<ContainerStats, 'receivedBytes' | 'sentBytes'> {
  let receivedBytes = 0;
  let sentBytes = 0;
  try {
    const namespaceOf = (process: string): string =>
      readlinkSync(join(processes, process, 'ns/net'));
    const isOwn = namespaceOf(String(pid)) !== namespaceOf('self');
    const devices = isOwn ? readFileSync(join(processes, `${pid}/net/dev`), 'utf8') : '';
    for (const [, device, numbers = ''] of devices.matchAll(/^ *([^:\n]+):(.*)$/gm)) {
      if (device === 'lo') continue;
      const fields = numbers.trim().split(/ +/).map(Number);
      receivedBytes += fields[0] ?? 0;
      sentBytes += fields[8] ?? 0;
    }
  } catch {
    // The process has exited.
  }
  return { receivedBytes, sentBytes };
}
