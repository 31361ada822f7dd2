/**
 * Names and addresses of the parts of a lab. All are derived from its name and index, so that a lab can be found and
 * removed even without its state file.
 */
import { ClusterError } from '#lib';

/** Labs per machine; the index is the third byte of the subnet. */
export const labCountMax = 200;
/** Hosts per lab: host1 ... host100. */
export const hostCountMax = 100;
export const defaultLabName = 'lab';
/** Starts the name of each lab's cgroup. Up to version 0.8 it was the parent group of all labs. */
export const cgroupRoot = 'tessera-lab';

export interface LabPaths {
  readonly dir: string;
  readonly state: string;
  readonly hostsFile: string;
}

export interface HostPaths {
  readonly dir: string;
  /** The /run directory of the host, on this machine. */
  readonly run: string;
  /** The host's /var/lib/containerd. */
  readonly containerd: string;
  /** The host's /var/lib/tessera. */
  readonly tessera: string;
  readonly init: string;
  readonly tesseradSocket: string;
  readonly containerdSocket: string;
}

export interface LabRef {
  readonly name: string;
  readonly index: number;
}

/** At most 20 characters, to keep socket paths below the kernel limit of 108. */
export function checkLabName(name: string): string {
  if (/^[a-z0-9][a-z0-9-]{0,19}$/.test(name)) return name;
  throw new ClusterError(
    'INVALID_ARGUMENT',
    `lab name '${name}' is not valid: use 1 to 20 of a-z, 0-9 and '-'`,
  );
}

export function hostName(number: number): string {
  return `host${number}`;
}

/** The number of `host3` or `3`. INVALID_ARGUMENT if the lab does not have that host. */
export function hostNumber(ref: string, hostCount: number): number {
  const digits = /^(?:host)?([1-9][0-9]*)$/.exec(ref)?.[1];
  const number = Number(digits);
  if (digits !== undefined && number <= hostCount) return number;
  const last = hostName(hostCount);
  throw new ClusterError(
    'INVALID_ARGUMENT',
    `host '${ref}' is not in this lab: its hosts are host1 to ${last}`,
  );
}

export const bridgeName = (index: number): string => `tlab${index}`;
export const linkName = (index: number, host: number): string => `tl${index}h${host}`;
export const natTableName = (index: number): string => `tessera_lab_${index}`;
/** The alias of all network links of the lab, by which they are found. */
export const linkAlias = (name: string): string => `tessera-lab:${name}`;
/** An argument of the host's init process, by which it is found. */
export const hostMarker = (name: string, host: number): string =>
  `${linkAlias(name)}/${hostName(host)}`;

// 198.18.0.0/15 is reserved for test networks (RFC 2544) and does not conflict with real ones.
export const subnet = (index: number): string => `198.18.${index}.0/24`;
export const gatewayAddress = (index: number): string => `198.18.${index}.254`;
export const hostAddress = (index: number, host: number): string => `198.18.${index}.${host}`;

// Unique local addresses (RFC 4193). Starts at 1, because the kernel abbreviates a group of 0.
const prefixV6 = (index: number): string => `fd4c:61b2:9e05:${index + 1}`;
export const gatewayAddressV6 = (index: number): string => `${prefixV6(index)}::254`;
export const hostAddressV6 = (index: number, host: number): string => `${prefixV6(index)}::${host}`;

/**
 * Fixed, like that of a real network card: after a restart with another address, the neighbour caches of other hosts
 * would be stale. Host 0 is the bridge.
 */
export function macAddress(index: number, host: number): string {
  const bytes = [0x02, 0x54, 0x4c, index, host >> 8, host & 0xff];
  return bytes.map((byte) => byte.toString(16).padStart(2, '0')).join(':');
}

export function labPaths(root: string, name: string): LabPaths {
  const dir = `${root}/${name}`;
  return { dir, state: `${dir}/lab.json`, hostsFile: `${dir}/hosts` };
}

export function hostPaths(root: string, name: string, host: number): HostPaths {
  const dir = `${root}/${name}/${hostName(host)}`;
  return {
    dir,
    run: `${dir}/run`,
    containerd: `${dir}/containerd`,
    tessera: `${dir}/tessera`,
    init: `${dir}/init.sh`,
    tesseradSocket: `${dir}/run/tessera/tessera.sock`,
    containerdSocket: `${dir}/run/containerd/containerd.sock`,
  };
}

/** The content of /etc/hosts on the hosts. */
export function hostsFile(index: number, hostCount: number): string {
  const lines = ['127.0.0.1 localhost'];
  for (let host = 1; host <= hostCount; host++)
    lines.push(`${hostAddress(index, host)} ${hostName(host)}`);
  return `${lines.join('\n')}\n`;
}
