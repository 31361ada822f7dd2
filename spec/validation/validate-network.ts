/** Validates a network spec on its own; conflicts with other networks: manager/workloads/networks/write-network.ts. */
import {
  cidrAt,
  cidrEnd,
  cidrContains,
  doCidrsOverlap,
  formatCidr,
  formatIpAddress,
  parseCidr,
  parseIpAddress,
} from '#lib';
import type { Cidr } from '#lib';
import { NetworkDriver, NetworkDriverNames, NetworkSpec } from '#proto';
import type { SubnetConfig } from '#proto';
import { invalid, quoted, requireEnum, requireRange } from './invalid.ts';
import { requireDnsLabel } from './service/validate-names.ts';
import { validateLabels } from './validate-labels.ts';

const namePattern = /^[a-zA-Z0-9][\w.-]{0,62}$/;
/** The built-in networks of nodes, and the one that the cluster creates for published ports. */
const reservedNames: ReadonlySet<string> = new Set(['host', 'none', 'bridge', 'ingress']);
const mtuMin = 576;
/** The smallest MTU that IPv6 allows. */
const mtuMinV6 = 1280;
const mtuMax = 65_535;
/** Prefix lengths: the longest leaves room for a gateway, a node and a few tasks. */
const subnetLengths = { 4: { min: 8, max: 29 }, 6: { min: 32, max: 124 } } as const;

/** Blocks that every host uses for something else. */
const special = [
  ['0.0.0.0/8', 'this host'],
  ['127.0.0.0/8', 'loopback'],
  ['169.254.0.0/16', 'link-local addresses'],
  ['224.0.0.0/3', 'multicast and reserved addresses'],
  ['fe80::/10', 'link-local addresses'],
  ['ff00::/8', 'multicast addresses'],
  ['::/32', 'special-purpose addresses'],
].flatMap(([text = '', what = '']) => {
  const cidr = parseCidr(text);
  return cidr === undefined ? [] : [{ cidr, what }];
});

/** Parses a subnet in CIDR notation; the INVALID_SPEC error suggests the correct form. */
export function requireSubnet(field: string, flag: string, text: string): Cidr {
  const cidr = parseCidr(text);
  if (cidr === undefined) {
    const [addressText = '', lengthText = ''] = text.split('/');
    const address = parseIpAddress(addressText);
    const length = /^\d{1,3}$/.test(lengthText) ? Number(lengthText) : -1;
    const isNear =
      address !== undefined && length >= 0 && length <= (address.family === 4 ? 32 : 128);
    const hint = isNear ? formatCidr(cidrAt(address, length)) : '10.1.0.0/24';
    throw invalid(field, `invalid ${flag} ${quoted(text)}: use a subnet such as ${hint}`);
  }
  const found = special.find((one) => doCidrsOverlap(one.cidr, cidr));
  if (found !== undefined)
    throw invalid(field, `${flag} ${text} is reserved for ${found.what}: choose another`);
  return cidr;
}

function requireLength(field: string, flag: string, cidr: Cidr): void {
  const { min, max } = subnetLengths[cidr.family];
  if (cidr.length >= min && cidr.length <= max) return;
  throw invalid(
    field,
    `${flag} ${formatCidr(cidr)}: use a prefix of /${min} to /${max} for IPv${cidr.family}`,
  );
}

/** Whether the address can be assigned on the subnet. */
export function isUsable(cidr: Cidr, address: string): boolean {
  const parsed = parseIpAddress(address);
  if (parsed === undefined || !cidrContains(cidr, parsed) || parsed.value === cidr.base)
    return false;
  return cidr.family === 6 || parsed.value !== cidrEnd(cidr);
}

function normaliseSubnet(at: string, config: SubnetConfig): SubnetConfig {
  if (config.subnet === '')
    throw invalid(`${at}.subnet`, '--gateway and --ip-range require --subnet');
  const cidr = requireSubnet(`${at}.subnet`, '--subnet', config.subnet);
  requireLength(`${at}.subnet`, '--subnet', cidr);
  const subnet = formatCidr(cidr);
  if (config.gateway !== '' && !isUsable(cidr, config.gateway))
    throw invalid(
      `${at}.gateway`,
      `--gateway ${quoted(config.gateway)} is not a usable address in ${subnet}`,
    );
  const range = config.ipRange === '' ? undefined : parseCidr(config.ipRange);
  const isInside =
    range !== undefined &&
    range.family === cidr.family &&
    range.length >= cidr.length &&
    cidrContains(cidr, { family: range.family, value: range.base });
  if (config.ipRange !== '' && !isInside)
    throw invalid(
      `${at}.ip_range`,
      `invalid --ip-range ${quoted(config.ipRange)}: use a subnet within ${subnet}`,
    );
  const gateway = parseIpAddress(config.gateway);
  return {
    subnet,
    gateway: gateway === undefined ? '' : formatIpAddress(gateway),
    ipRange: range === undefined ? '' : formatCidr(range),
  };
}

function normaliseSubnets(spec: NetworkSpec): readonly SubnetConfig[] {
  const subnets = spec.subnets
    .slice(0, 3)
    .map((config, at) => normaliseSubnet(`spec.subnets[${at}]`, config));
  const families = subnets.map(({ subnet }) => parseCidr(subnet)?.family);
  const twice = families.find((family, at) => families.indexOf(family) !== at);
  if (twice !== undefined)
    throw invalid(
      'spec.subnets',
      `more than one IPv${twice} --subnet: a network has one per family; create a second network`,
    );
  return subnets;
}

function validateDriver(spec: NetworkSpec): void {
  requireEnum('spec.driver', '--driver', spec.driver, NetworkDriverNames);
  if (spec.driver !== NetworkDriver.BRIDGE) return;
  if (spec.isEncrypted)
    throw invalid(
      'spec.is_encrypted',
      '--opt encrypted requires --driver overlay: traffic on a bridge never leaves its node',
    );
  if (spec.isIsolated) throw invalid('spec.is_isolated', '--isolated requires --driver overlay');
}

/** The spec with addresses in canonical form; INVALID_SPEC for the first invalid field. */
export function checkedNetworkSpec(given: NetworkSpec | undefined): NetworkSpec {
  if (given === undefined) throw invalid('spec', 'the request has no network spec');
  if (!namePattern.test(given.name))
    throw invalid(
      'spec.name',
      `invalid network name ${quoted(given.name)}: use letters, digits, and - _ . after the` +
        ' first character, at most 63 characters',
    );
  if (reservedNames.has(given.name.toLowerCase()))
    throw invalid(
      'spec.name',
      `network name ${quoted(given.name.toLowerCase())} is reserved: choose another`,
    );
  validateLabels('spec.labels', '--label', given.labels);
  validateDriver(given);
  if (given.namespace !== '') requireDnsLabel('spec.namespace', '--namespace', given.namespace);
  const subnets = normaliseSubnets(given);
  const isIpv6 = given.isIpv6 || subnets.some(({ subnet }) => subnet.includes(':'));
  if (given.mtu !== 0)
    requireRange('spec.mtu', '--opt mtu', given.mtu, isIpv6 ? mtuMinV6 : mtuMin, mtuMax);
  return { ...NetworkSpec.create(given), subnets, isIpv6 };
}
