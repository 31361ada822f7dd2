/** The settings of a container that reach beyond it. */
import { defaultCapabilities, findCapability } from '#lib';
import { MountKind } from '#proto';
import type { Mount, Ulimit } from '#proto';
import { quoted } from '../validation/invalid.ts';
import { onNode } from './table.ts';
import type { Found } from './table.ts';

const words = (text: string): readonly string[] => text.split(/\s+/);

/** Every container has the defaults, so they can be added again after `--cap-drop ALL`. */
export const capabilityNeed = (name: string): Found =>
  !defaultCapabilities.includes(findCapability(name) ?? name) && onNode(`--cap-add ${name}`);

/** They affect only the task's own namespaces: Kubernetes' baseline list, and the length of listen queues. */
const safeSysctls = words(`kernel.shm_rmid_forced net.core.somaxconn net.ipv4.ip_local_port_range
  net.ipv4.ip_local_reserved_ports net.ipv4.ip_unprivileged_port_start net.ipv4.ping_group_range
  net.ipv4.tcp_fin_timeout net.ipv4.tcp_keepalive_intvl net.ipv4.tcp_keepalive_probes
  net.ipv4.tcp_keepalive_time net.ipv4.tcp_rmem net.ipv4.tcp_syncookies net.ipv4.tcp_wmem`);

export const sysctlNeed = (name: string): Found =>
  !safeSysctls.includes(name) && onNode(`--sysctl ${name}`);

/** Limits on what a task's cgroup does not confine: scheduling classes, and tables that the whole node shares. */
const ulimitsMax: Readonly<Record<string, number>> = {
  rtprio: 0,
  // RLIMIT_NICE counts down from 20: this allows no negative nice value.
  nice: 20,
  nofile: 1_048_576,
  msgqueue: 819_200,
  sigpending: 65_536,
};

export function ulimitNeed(hard: number, { name }: Ulimit): Found {
  const max = ulimitsMax[name];
  const isAbove = max !== undefined && (hard < 0 || hard > max);
  return isAbove && onNode(`--ulimit ${name} above ${max}`, 'lower it');
}

export function mountAccess(source: string, mount: Mount): Found {
  const { kind } = mount;
  if (kind === MountKind.BIND) return onNode(`the bind mount of ${quoted(source)}`, 'use a volume');
  const isOwn = kind === MountKind.TMPFS || kind === MountKind.SCRATCH;
  return !isOwn && source !== '' && { kind: 'volume', mount };
}
