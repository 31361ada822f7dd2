/** Sends signals to a container's main process directly: its shim would start runc for each one. */
import { readFileSync } from 'node:fs';

/**
 * Sends the signal if `pid` belongs to the container; false if it does not, or if that is unknown. The kernel reuses
 * a pid only after cycling through all others, so its owner cannot change between the check and the signal.
 */
export function signalDirectly(containerId: string, pid: number, signal: number): boolean {
  try {
    if (!isIn(readFileSync(`/proc/${pid}/cgroup`, 'utf8'), containerId)) return false;
    process.kill(pid, signal);
    return true;
  } catch {
    return false;
  }
}

/** False if the process has exited. */
export function isContainerProcess(containerId: string, pid: number): boolean {
  try {
    return isIn(readFileSync(`/proc/${pid}/cgroup`, 'utf8'), containerId);
  } catch {
    return false;
  }
}

/** Lines are `number:controllers:path`; the path contains the container id. */
export function isIn(cgroups: string, containerId: string): boolean {
  return cgroups.split('\n').some((line) => line.endsWith(`/${containerId}`));
}
