/** The cgroups of a lab: one group per host in every hierarchy, which contains all processes of that host. */
import {
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  rmdirSync,
  writeFileSync,
} from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { ClusterError } from '#lib';
import { cgroupRoot } from './names.ts';

/** Mount points of the cgroup hierarchies: one for version 2, one per controller for version 1. */
export function cgroupMounts(): string[] {
  const points = readFileSync('/proc/self/mounts', 'utf8')
    .split('\n')
    .map((line) => line.split(' '))
    .filter((fields) => fields[2] === 'cgroup' || fields[2] === 'cgroup2')
    .map((fields) => fields[1] ?? '');
  if (points.length > 0) return [...new Set(points)];
  throw new ClusterError(
    'FAILED_PRECONDITION',
    'no cgroup hierarchy is mounted in /sys/fs/cgroup: labs require cgroups (version 1 or 2)',
  );
}

/** Each lab is at the top: under a common parent, all labs together would get the processor share of one program. */
export const labGroupDirs = (path: string): string[] =>
  cgroupMounts().map((mount) => `${mount}/${cgroupRoot}.${path}`);

/** Including those of a lab that an older version has started. */
const groupDirs = (path: string): string[] => [
  ...labGroupDirs(path),
  ...cgroupMounts().map((mount) => `${mount}/${cgroupRoot}/${path}`),
];

/** The usual share of the processor, and the memory that host-init.sh protects. */
const perHost = { 'cpu.weight': 100, 'cpu.shares': 1024, 'memory.min': 384 << 20 };

function claim(dir: string, hostCount: number): void {
  for (const [file, amount] of Object.entries(perHost)) {
    try {
      writeFileSync(`${dir}/${file}`, String(amount * hostCount), { flag: 'r+' });
    } catch {
      // The file belongs to another controller or version.
    }
  }
}

/** In version 1, a new cpuset is empty and accepts no processes: copy the parent's. */
function fillCpuset(dir: string): void {
  for (const file of ['cpuset.cpus', 'cpuset.mems']) {
    const path = `${dir}/${file}`;
    if (!existsSync(path) || readFileSync(path, 'utf8').trim() !== '') continue;
    const parent = readFileSync(`${dir}/../${file}`, 'utf8').trim();
    if (parent !== '') writeFileSync(path, parent);
  }
}

/** In version 2, a child only has the controllers that its parent delegates. */
function delegateControllers(dir: string): void {
  const parent = `${dir}/..`;
  if (!existsSync(`${parent}/cgroup.controllers`)) return;
  const names = readFileSync(`${parent}/cgroup.controllers`, 'utf8').trim().split(' ');
  for (const name of names.filter((text) => text !== '')) {
    try {
      writeFileSync(`${parent}/cgroup.subtree_control`, `+${name}`);
    } catch {
      // The hosts run without controllers that cannot be delegated.
    }
  }
}

/** Creates the groups of a host. Returns their `cgroup.procs` files, to which a process is added. */
export function makeHostGroups(lab: string, host: string, hostCount: number): string[] {
  return labGroupDirs(`${lab}/${host}`).map((dir) => {
    mkdirSync(dir, { recursive: true });
    for (const path of [`${dir}/..`, dir]) {
      delegateControllers(path);
      fillCpuset(path);
    }
    claim(`${dir}/..`, hostCount);
    claim(dir, 1);
    return `${dir}/cgroup.procs`;
  });
}

/** The `cgroup.procs` files of the existing groups of a host. */
export function hostGroupFiles(lab: string, host: string): string[] {
  return groupDirs(`${lab}/${host}`)
    .map((dir) => (existsSync(`${dir}/init`) ? `${dir}/init/cgroup.procs` : `${dir}/cgroup.procs`))
    .filter((file) => existsSync(file));
}

function subgroups(dir: string): string[] {
  let entries: string[];
  try {
    entries = readdirSync(dir, { withFileTypes: true })
      .filter((entry) => entry.isDirectory())
      .map((entry) => `${dir}/${entry.name}`);
  } catch {
    return [];
  }
  return [...entries.flatMap(subgroups), dir];
}

/** PIDs, in the namespace of this machine, of all processes of a lab or one of its hosts. */
export function processesOf(lab: string, host?: string): number[] {
  const path = host === undefined ? lab : `${lab}/${host}`;
  const pids = new Set<number>();
  for (const dir of groupDirs(path).flatMap(subgroups)) {
    try {
      for (const line of readFileSync(`${dir}/cgroup.procs`, 'utf8').split('\n'))
        if (Number(line) > 0) pids.add(Number(line));
    } catch {
      // The group was removed in the meantime.
    }
  }
  return [...pids];
}

/** In version 1, a frozen process does not exit on SIGKILL until it is thawed. A backup freezes tasks. */
function thaw(path: string): void {
  for (const dir of groupDirs(path).flatMap(subgroups)) {
    try {
      writeFileSync(`${dir}/freezer.state`, 'THAWED', { flag: 'r+' });
    } catch {
      // The group belongs to another controller, or was removed in the meantime.
    }
  }
}

/** Sends SIGKILL until no processes are left. DEADLINE_EXCEEDED after 15 s. */
export async function killAll(lab: string, host?: string): Promise<void> {
  for (let tries = 0; tries < 1500; tries++) {
    const pids = processesOf(lab, host);
    if (pids.length === 0) return;
    for (const pid of pids) {
      try {
        process.kill(pid, 'SIGKILL');
      } catch {
        // It has already exited.
      }
    }
    // After the signals, so that the tasks do not run again.
    if (tries > 0) thaw(host === undefined ? lab : `${lab}/${host}`);
    await delay(10);
  }
  throw new ClusterError(
    'DEADLINE_EXCEEDED',
    `processes of lab ${lab} are still running after SIGKILL: ${processesOf(lab, host).join(' ')}`,
  );
}

/** Removes the empty groups. Idempotent. */
export async function removeGroups(lab: string, host?: string): Promise<void> {
  const path = host === undefined ? lab : `${lab}/${host}`;
  for (let tries = 0; tries < 200; tries++) {
    const dirs = groupDirs(path).flatMap(subgroups);
    if (dirs.length === 0) break;
    for (const dir of dirs) {
      try {
        rmdirSync(dir);
      } catch {
        // The last process may not have left the group yet: retry.
      }
    }
    await delay(10);
  }
  // Remove the common parent with the last older lab.
  for (const mount of cgroupMounts()) {
    try {
      rmdirSync(`${mount}/${cgroupRoot}`);
    } catch {
      // There is another lab, or it was already removed.
    }
  }
}

/** Names of the labs that have groups, even if their state file is missing. */
export function labsWithGroups(): string[] {
  const names = new Set<string>();
  for (const mount of cgroupMounts()) {
    for (const name of readdirSync(mount))
      if (name.startsWith(`${cgroupRoot}.`)) names.add(name.slice(cgroupRoot.length + 1));
    const dir = `${mount}/${cgroupRoot}`;
    if (!existsSync(dir)) continue;
    for (const entry of readdirSync(dir, { withFileTypes: true }))
      if (entry.isDirectory()) names.add(entry.name);
  }
  return [...names];
}
