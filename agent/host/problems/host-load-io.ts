/** Reads how much memory and how many processes the host has left, from /proc. */
import { readFile } from 'node:fs/promises';
import type { HostLoad } from './findings.ts';

const read = (path: string): Promise<string> => readFile(path, 'utf8').catch(() => '');
const numberIn = (text: string, pattern: RegExp): number => Number(pattern.exec(text)?.[1] ?? 0);

/** Undefined if the host does not report it. */
export async function hostLoad(): Promise<HostLoad | undefined> {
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
