/** Out-of-memory events of a container's cgroup, which exists until the container is removed. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { cgroupVersion } from './host-info-io.ts';

/** Whether the OOM killer killed a process in the cgroup, at its own limit or the host's. */
export function hadMemoryKill(cgroupPath: string, root = '/sys/fs/cgroup'): boolean {
  const path =
    cgroupVersion(root) === 2
      ? join(root, cgroupPath, 'memory.events')
      : join(root, 'memory', cgroupPath, 'memory.oom_control');
  try {
    return /^oom_kill [1-9]/m.test(readFileSync(path, 'utf8'));
  } catch {
    return false;
  }
}
