/** Facts about the daemon's host. */
import { existsSync, readFileSync } from 'node:fs';
import { availableParallelism, hostname, machine, release, totalmem } from 'node:os';

function operatingSystem(): string {
  try {
    return (
      /^PRETTY_NAME="?([^"\n]*)/m.exec(readFileSync('/etc/os-release', 'utf8'))?.[1] ?? 'Linux'
    );
  } catch {
    return 'Linux';
  }
}

export const hostFacts = () => ({
  Name: hostname(),
  KernelVersion: release(),
  OperatingSystem: operatingSystem(),
  OSType: 'linux',
  Architecture: machine(),
  NCPU: availableParallelism(),
  MemTotal: totalmem(),
  CgroupVersion: existsSync('/sys/fs/cgroup/cgroup.controllers') ? '2' : '1',
});

/** As Go names them. */
export const platformFacts = () => ({
  Os: 'linux',
  Arch: process.arch === 'x64' ? 'amd64' : process.arch,
  KernelVersion: release(),
});
