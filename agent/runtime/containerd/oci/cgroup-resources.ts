/** Converts limits and reservations to cgroup settings; the OCI runtime applies them to cgroup v1 or v2. Pure. */
import { ClusterError } from '#lib';
import type { ContainerPlan } from '../../port.ts';
import type { HostDevice, OciDeviceRule, OciResources } from './oci-types.ts';

/** Default limit on a container's processes. */
export const defaultPidsMax = 4_096;

const cpuPeriodMicros = 100_000;
/** The kernel rejects a quota below a millisecond. */
const cpuQuotaMicrosMin = 1_000;
/** The kernel's default and range of `cpu.shares` (cgroup v1) and `cpu.weight` (v2). */
const cpuWeights = {
  1: { normal: 1_024, min: 2, max: 262_144 },
  2: { normal: 100, min: 1, max: 10_000 },
} as const;

export interface CgroupHost {
  readonly cgroupVersion: 1 | 2;
  /** The kernel supports swap limits. */
  readonly hasSwapLimit: boolean;
}

/** As in Docker: harmless character devices, terminals, and creating any device node (but not opening it). */
const devices: readonly OciDeviceRule[] = [
  { allow: false, access: 'rwm' },
  { allow: true, type: 'c', access: 'm' },
  { allow: true, type: 'b', access: 'm' },
  ...[
    [1, 3],
    [1, 5],
    [1, 7],
    [1, 8],
    [1, 9],
    [5, 0],
    [5, 2],
  ].map(([major = 0, minor = 0]) => ({ allow: true, type: 'c', major, minor, access: 'rwm' })),
  // /dev/console and /dev/pts/*.
  { allow: true, type: 'c', major: 5, minor: 1, access: 'rwm' },
  { allow: true, type: 'c', major: 136, access: 'rwm' },
];

/**
 * A limit of 0 means no limit. `allowed`: host devices that the container gets. FAILED_PRECONDITION for a swap limit
 * if the kernel does not support it.
 */
export function cgroupResources(
  plan: Pick<
    ContainerPlan,
    'limits' | 'reservations' | 'cpuShares' | 'memorySwapBytes' | 'isPrivileged'
  >,
  allowed: readonly HostDevice[],
  { cgroupVersion, hasSwapLimit }: CgroupHost,
): OciResources {
  const { limits, reservations } = plan;
  const memoryLimit = limits?.memoryBytes ?? 0;
  const memoryReserved = reservations?.memoryBytes ?? 0;
  const cpuLimit = limits?.cpuNano ?? 0;
  const cpuReserved = reservations?.cpuNano ?? 0;
  const pids = limits?.pids ?? 0;
  const memory = {
    ...(memoryLimit > 0 ? { limit: memoryLimit } : {}),
    ...swapLimit(memoryLimit, plan.memorySwapBytes, hasSwapLimit),
    ...(memoryReserved > 0 ? { reservation: memoryReserved } : {}),
  };
  const quota = Math.max(cpuQuotaMicrosMin, Math.round((cpuLimit / 1e9) * cpuPeriodMicros));
  const weight = cpuWeight(plan.cpuShares ?? 0, cpuReserved, cgroupVersion);
  const cpu = {
    ...(cpuLimit > 0 ? { quota, period: cpuPeriodMicros } : {}),
    ...(weight > 0 && cgroupVersion === 1 ? { shares: weight } : {}),
  };
  return {
    devices: deviceRules(plan.isPrivileged, allowed),
    ...(Object.keys(memory).length > 0 ? { memory } : {}),
    ...(Object.keys(cpu).length > 0 ? { cpu } : {}),
    pids: { limit: pids > 0 ? pids : defaultPidsMax },
    // Not as shares: runc and crun convert 1,024 shares to a weight of 39 or 100, depending on their version.
    ...(weight > 0 && cgroupVersion === 2 ? { unified: { 'cpu.weight': `${weight}` } } : {}),
  };
}

/**
 * 0 if neither is set. Shares keep their proportions under cgroup v2. Without them it is the default weight for each
 * reserved CPU, and never less than a container without a reservation has.
 */
function cpuWeight(shares: number, cpuNano: number, cgroupVersion: 1 | 2): number {
  if (shares === 0 && cpuNano === 0) return 0;
  const { normal, min, max } = cpuWeights[cgroupVersion];
  const factor = shares > 0 ? shares / cpuWeights[1].normal : Math.max(1, cpuNano / 1e9);
  return Math.min(max, Math.max(min, Math.round(factor * normal)));
}

/** Memory plus swap, -1 = unlimited; by default twice the memory limit, as in Docker. */
function swapLimit(
  memoryLimit: number,
  requested: number | undefined,
  hasSwapLimit: boolean,
): { readonly swap?: number } {
  if (memoryLimit === 0) return {};
  if (hasSwapLimit) return { swap: requested ?? memoryLimit * 2 };
  if (requested === undefined || requested < 0) return {};
  throw new ClusterError(
    'FAILED_PRECONDITION',
    '--memory-swap: the kernel of this node does not support swap limits: boot it with swapaccount=1, or omit the option',
  );
}

function deviceRules(
  isPrivileged: boolean,
  allowed: readonly HostDevice[],
): readonly OciDeviceRule[] {
  if (isPrivileged) return [{ allow: true, access: 'rwm' }];
  const own = allowed.map(({ node: { type, major, minor }, access }) => ({
    allow: true,
    type,
    major,
    minor,
    access,
  }));
  return [...devices, ...own];
}
