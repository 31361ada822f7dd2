/** The address pools of a cluster's networks and the VXLAN port: set once, when the cluster is created. */
import { ClusterError, doCidrsOverlap, formatCidr, parseCidr } from '#lib';
import { NetworkDefaults, volumeTunnelPort, wireGuardPorts } from '#proto';
import { invalid, limits, requireCount, requireRange, requireSubnet } from '#spec/validation';

const at = 'spec.networks';
const subnetLengthMax = 29;
/** log2 of the maximum number of subnets per pool; far above the maximum number of networks. */
const poolBitsMax = 20;

function requirePool(text: string, subnetLength: number): void {
  const cidr = requireSubnet(`${at}.address_pools`, '--default-addr-pool', text);
  if (cidr.family !== 4)
    throw invalid(
      `${at}.address_pools`,
      `--default-addr-pool ${text} is an IPv6 subnet: IPv6 networks get a /64 from the cluster's own block`,
    );
  if (cidr.length > subnetLength)
    throw invalid(
      `${at}.subnet_length`,
      `--default-addr-pool-mask-length ${subnetLength} is shorter than the prefix of pool ${text}: use` +
        ` ${cidr.length} to ${subnetLengthMax}`,
    );
  if (subnetLength - cidr.length > poolBitsMax)
    throw invalid(
      `${at}.subnet_length`,
      `--default-addr-pool-mask-length ${subnetLength} splits ${text} into too many subnets: use at` +
        ` most ${cidr.length + poolBitsMax}`,
    );
}

/** UDP ports on which agents receive packets of encrypted networks. */
const tunnelPorts: ReadonlySet<number> = new Set([...wireGuardPorts, 24_791, volumeTunnelPort]);

/** INVALID_SPEC for the first invalid field; undefined = all defaults. */
export function checkedNetworkDefaults(
  given: NetworkDefaults | undefined,
): NetworkDefaults | undefined {
  if (given === undefined) return undefined;
  const length = given.subnetLength || 24;
  if (given.subnetLength !== 0)
    requireRange(
      `${at}.subnet_length`,
      '--default-addr-pool-mask-length',
      length,
      8,
      subnetLengthMax,
    );
  if (given.dataPathPort !== 0)
    requireRange(`${at}.data_path_port`, '--data-path-port', given.dataPathPort, 1024, 49_151);
  if (tunnelPorts.has(given.dataPathPort))
    throw invalid(
      `${at}.data_path_port`,
      `--data-path-port ${given.dataPathPort} is reserved for encrypted networks: choose another`,
    );
  requireCount(`${at}.address_pools`, '--default-addr-pool', given.addressPools, limits.poolsMax);
  for (const [index, text] of given.addressPools.entries()) {
    requirePool(text, length);
    const cidr = parseCidr(text);
    for (const earlier of given.addressPools.slice(0, index)) {
      const other = parseCidr(earlier);
      if (cidr === undefined || other === undefined || !doCidrsOverlap(cidr, other)) continue;
      throw invalid(
        `${at}.address_pools`,
        `--default-addr-pool ${formatCidr(cidr)} overlaps ${formatCidr(other)}: choose another`,
      );
    }
  }
  if (given.addressPoolV6 !== '') {
    const cidr = requireSubnet(`${at}.address_pool_v6`, 'the IPv6 pool', given.addressPoolV6);
    if (cidr.family !== 6 || cidr.length > 64)
      throw invalid(
        `${at}.address_pool_v6`,
        `the IPv6 pool ${given.addressPoolV6} is too small: use a prefix of /64 or shorter`,
      );
  }
  return given;
}

/** FAILED_PRECONDITION when an update would change them. */
export function requireSameDefaults(
  current: NetworkDefaults | undefined,
  next: NetworkDefaults | undefined,
): void {
  const bytes = (one: NetworkDefaults | undefined): Uint8Array =>
    NetworkDefaults.encode(one ?? NetworkDefaults.create());
  if (Buffer.compare(bytes(current), bytes(next)) === 0) return;
  throw new ClusterError(
    'FAILED_PRECONDITION',
    "the address pools and the data path port cannot be changed: they are set by 'tsctl init'",
    { details: { field: at } },
  );
}
