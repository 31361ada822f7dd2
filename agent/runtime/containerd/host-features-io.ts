/** Features of this host's kernel and OCI runtime. Read once. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { allCapabilities } from '#lib';
import { capabilitiesOf } from './oci/capabilities.ts';
import { runCommand } from '../../host/command-io.ts';
import { cgroupVersion, hasSeccomp } from './host-info-io.ts';

export interface HostFeatures {
  readonly cgroupVersion: 1 | 2;
  readonly arch: string;
  readonly hasSeccomp: boolean;
  readonly hasSwapLimit: boolean;
  readonly canBindReadOnlyRecursively: boolean;
  readonly capabilities: readonly string[];
  readonly maskedPaths: readonly string[];
}

/** `ociRuntime`: its path; undefined = runc. */
export async function readHostFeatures(ociRuntime: string | undefined): Promise<HostFeatures> {
  return {
    cgroupVersion: cgroupVersion(),
    arch: process.arch,
    hasSeccomp: hasSeccomp(),
    hasSwapLimit: hasSwapLimit(),
    canBindReadOnlyRecursively:
      isAtLeast(os.release(), 5, 12) && (await supportsRecursiveReadOnly(ociRuntime ?? 'runc')),
    capabilities: hostCapabilities(),
    maskedPaths: thermalPaths(),
  };
}

/** With cgroup v2 all groups except the root have this file. */
function hasSwapLimit(root = '/sys/fs/cgroup'): boolean {
  if (cgroupVersion() === 1) return existsSync(join(root, 'memory/memory.memsw.limit_in_bytes'));
  const groups = readdirSync(root, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  return groups.some(({ name }) => existsSync(join(root, name, 'memory.swap.max')));
}

/**
 * A host that is itself a container may lack some. Containers descend from containerd, not from tesserad, whose systemd unit
 * drops several: the host's init process has the set that counts.
 */
function hostCapabilities(): readonly string[] {
  const mask = /^CapBnd:\s*([0-9a-f]+)$/m.exec(readFileSync('/proc/1/status', 'utf8'))?.[1];
  return mask === undefined ? allCapabilities : capabilitiesOf(mask);
}

/** Thermal sensors reveal activity of other containers. */
function thermalPaths(root = '/sys/devices/system/cpu'): readonly string[] {
  return readdirSync(root)
    .filter((name) => /^cpu\d+$/.test(name))
    .map((name) => join(root, name, 'thermal_throttle'))
    .filter((path) => existsSync(path));
}

/** Older versions of crun support the mount option but not the command that lists features. */
async function supportsRecursiveReadOnly(program: string): Promise<boolean> {
  const { exitCode, stdout } = await runCommand([program, 'features']);
  if (exitCode === 0) return stdout.includes('"rro"');
  const version = /^crun version (\S+)/m.exec((await runCommand([program, '--version'])).stdout);
  return version?.[1] !== undefined && isAtLeast(version[1], 1, 8);
}

/** `version`: e.g. "5.12.3-amd64". */
function isAtLeast(version: string, major: number, minor: number): boolean {
  const [ownMajor = 0, ownMinor = 0] = version.split('.').map((part) => Number.parseInt(part, 10));
  return ownMajor > major || (ownMajor === major && ownMinor >= minor);
}
