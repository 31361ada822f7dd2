/** CPU time and memory of a host's processes, as the kernel reports them. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';

export interface Process {
  readonly pid: string;
  readonly command: string;
  /** CPU time, including exited child processes. */
  readonly seconds: number;
  readonly residentMiB: number;
  /** Shared pages are divided among the processes that use them (PSS). */
  readonly proportionalMiB: number;
}

/** USER_HZ, the same on all architectures that Node.js supports. */
const ticksPerSecond = 100;

export const mountNamespaceOf = (pid: number | string): string =>
  readlinkSync(`/proc/${pid}/ns/mnt`);

/** The processes in a mount namespace: a host's processes, excluding its containers. */
export function processesIn(mountNamespace: string): readonly Process[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap((pid) => {
      try {
        return mountNamespaceOf(pid) === mountNamespace ? [processOf(pid)] : [];
      } catch {
        // The process has exited.
        return [];
      }
    });
}

function processOf(pid: string): Process {
  const read = (file: string): string => readFileSync(`/proc/${pid}/${file}`, 'utf8');
  const argv = read('cmdline').split('\0');
  const isOurs = argv.some((word) => word.endsWith('/tesserad/main.js'));
  // The second field is a name in parentheses, which may contain spaces.
  const fields = read('stat')
    .replace(/^.*\) /s, '')
    .split(' ');
  const ticks = fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0);
  const memory = read('smaps_rollup');
  const mebibytes = (name: string): number =>
    Number(new RegExp(`^${name}: *(\\d+) kB$`, 'm').exec(memory)?.[1]) / 1_024;
  return {
    pid,
    command: isOurs ? 'tesserad' : (argv[0]?.split('/').at(-1) ?? ''),
    seconds: ticks / ticksPerSecond,
    residentMiB: mebibytes('Rss'),
    proportionalMiB: mebibytes('Pss'),
  };
}
