/** The resource usage of containers and of the host, from the kernel's cgroup and network device counters. */
import { readFileSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { readText } from '../../host/optional-files-io.ts';
import type { ContainerStats, ContainerUsage, HostUsage } from '../port.ts';
import { cgroupVersion } from './host-info-io.ts';

/** In cgroups v1, the largest limit means unlimited. */
const noLimitFrom = 2 ** 62;

interface Roots {
  readonly cgroups: string;
  readonly processes: string;
}
const hostRoots: Roots = { cgroups: '/sys/fs/cgroup', processes: '/proc' };

type ReadFile = (path: string) => string;

/** A host may lack some controllers: their files are read as empty. */
const readerOf =
  (root: string): ReadFile =>
  (path) =>
    readText(`${root}/${path}`);

/** Undefined if the container has exited. */
export function containerStats(
  cgroupPath: string,
  pid: number,
  roots: Roots = hostRoots,
): ContainerStats | undefined {
  const used = containerUsage(cgroupPath, roots);
  if (used === undefined) return undefined;
  const details = cgroupVersion(roots.cgroups) === 2 ? unifiedDetails : controllerDetails;
  return {
    ...used,
    ...details(cgroupPath, readerOf(roots.cgroups)),
    ...traffic(roots.processes, pid),
  };
}

/** Reads three files. Undefined if the container has exited. */
export function containerUsage(
  cgroupPath: string,
  { cgroups }: Roots = hostRoots,
): ContainerUsage | undefined {
  const usage = cgroupVersion(cgroups) === 2 ? unifiedUsage : controllerUsage;
  return usage(cgroupPath, readerOf(cgroups));
}

type Details = Omit<ContainerStats, keyof ContainerUsage | 'receivedBytes' | 'sentBytes'>;

/** Cgroups v2. */
function unifiedUsage(path: string, read: ReadFile): ContainerUsage | undefined {
  const cpu = read(`${path}/cpu.stat`);
  if (cpu === '') return undefined;
  const used = Number(read(`${path}/memory.current`));
  return {
    cpuUs: numberIn(cpu, /^usage_usec (\d+)$/m),
    memoryBytes: Math.max(
      0,
      used - numberIn(read(`${path}/memory.stat`), /^inactive_file (\d+)$/m),
    ),
  };
}

function unifiedDetails(path: string, read: ReadFile): Details {
  const limit = Number.parseInt(read(`${path}/memory.max`), 10);
  const io = read(`${path}/io.stat`);
  return {
    memoryLimitBytes: Number.isNaN(limit) ? undefined : limit,
    processes: Number(read(`${path}/pids.current`)),
    readBytes: sumOf(io, /\brbytes=(\d+)/g),
    writtenBytes: sumOf(io, /\bwbytes=(\d+)/g),
  };
}

/** Cgroups v1, with a hierarchy for each controller. */
function controllerUsage(path: string, read: ReadFile): ContainerUsage | undefined {
  const cpu = read(`cpuacct/${path}/cpuacct.usage`);
  if (cpu === '') return undefined;
  const used = Number(read(`memory/${path}/memory.usage_in_bytes`));
  const cache = numberIn(read(`memory/${path}/memory.stat`), /^total_inactive_file (\d+)$/m);
  return { cpuUs: Math.round(Number(cpu) / 1_000), memoryBytes: Math.max(0, used - cache) };
}

function controllerDetails(path: string, read: ReadFile): Details {
  const limit = Number(read(`memory/${path}/memory.limit_in_bytes`));
  const io = read(`blkio/${path}/blkio.throttle.io_service_bytes`);
  return {
    memoryLimitBytes: limit === 0 || limit >= noLimitFrom ? undefined : limit,
    processes: Number(read(`pids/${path}/pids.current`)),
    readBytes: sumOf(io, / Read (\d+)$/gm),
    writtenBytes: sumOf(io, / Write (\d+)$/gm),
  };
}

/** The unit of /proc/stat is a hundredth of a second on all supported architectures. */
const tickUs = 10_000;

/** Time spent idle, waiting for I/O or taken by the hypervisor does not count as use. */
export function hostUsage({ processes }: Roots = hostRoots): HostUsage | undefined {
  const times = /^cpu +([\d ]+)$/m.exec(readText(`${processes}/stat`))?.[1];
  if (times === undefined) return undefined;
  const [user = 0, nice = 0, system = 0, , , irq = 0, softIrq = 0] = times.split(' ').map(Number);
  const memory = readText(`${processes}/meminfo`);
  const usedKib =
    numberIn(memory, /^MemTotal: +(\d+)/m) - numberIn(memory, /^MemAvailable: +(\d+)/m);
  return { cpuUs: (user + nice + system + irq + softIrq) * tickUs, memoryBytes: usedKib * 1024 };
}

/** The first group of the pattern; 0 if it does not match. */
const numberIn = (text: string, pattern: RegExp): number => Number(pattern.exec(text)?.[1] ?? 0);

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
