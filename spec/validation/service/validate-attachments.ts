/** Validates a service's networks, DNS and endpoint on their own; conflicts with others: service-networks.ts. */
import { formatIpAddress, parseIpAddress } from '#lib';
import { EndpointMode, PublishMode, UpdateOrder } from '#proto';
import type { DnsConfig, NetworkAttachmentConfig, ServiceSpec, TaskSpec } from '#proto';
import { invalid, quoted, requireCount } from '../invalid.ts';
import { limits } from '../../limits.ts';
import { validateNames } from './validate-names.ts';
import { validatePolicies } from './validate-policies.ts';

/** Networks local to each node: no addresses are assigned on them. */
const nodeNetworks: ReadonlySet<string> = new Set(['host', 'none', 'bridge']);

/** Whether it is the node's own "host", "none" or "bridge" network. */
export function isNodeNetwork(name: string): boolean {
  return nodeNetworks.has(name);
}

const aliasPattern =
  /^(?=.{1,253}$)[a-zA-Z0-9_](?:[a-zA-Z0-9_-]{0,61}[a-zA-Z0-9_])?(?:\.[a-zA-Z0-9_](?:[a-zA-Z0-9_-]{0,61}[a-zA-Z0-9_])?)*$/;
const domainPattern = /^(?=.{1,253}$)[a-zA-Z0-9_-]{1,63}(?:\.[a-zA-Z0-9_-]{1,63})*\.?$/;
const optionPattern = /^[a-z0-9-]{1,32}(?::\d{1,5})?$/;

/** The address in canonical form; INVALID_SPEC when it is invalid. */
function requireAddress(field: string, what: string, text: string): string {
  const address = parseIpAddress(text);
  if (address === undefined)
    throw invalid(field, `${what} ${quoted(text)} is not an IP address: use one such as 10.1.0.5`);
  return formatIpAddress(address);
}

/** The attachment with addresses in canonical form; invalid ones are kept for validation to report. */
export function normaliseAttachment(one: NetworkAttachmentConfig): NetworkAttachmentConfig {
  const addresses = one.addresses.map((text) => {
    const address = parseIpAddress(text);
    return address === undefined ? text : formatIpAddress(address);
  });
  const network = isNodeNetwork(one.network.toLowerCase())
    ? one.network.toLowerCase()
    : one.network;
  return { ...one, network, addresses };
}

function validateAttachment(at: string, one: NetworkAttachmentConfig): void {
  if (one.network === '') throw invalid(`${at}.network`, '--network has no name');
  if (isNodeNetwork(one.network) && one.aliases.length + one.addresses.length > 0)
    throw invalid(at, `--network ${one.network} does not support aliases or addresses: omit them`);
  requireCount(`${at}.aliases`, '--network alias', one.aliases, limits.aliasesMax);
  for (const alias of one.aliases)
    if (!aliasPattern.test(alias))
      throw invalid(
        `${at}.aliases`,
        `invalid --network alias ${quoted(alias)}: use letters, digits, -, _ and dots, as in a domain name`,
      );
  requireCount(`${at}.addresses`, '--network ip', one.addresses, limits.fixedAddressesMax);
  for (const address of one.addresses) requireAddress(`${at}.addresses`, '--network ip', address);
}

function validateFixedAddresses(spec: ServiceSpec): void {
  const fixed = (spec.task?.networks ?? []).flatMap(({ addresses }) => addresses);
  if (fixed.length === 0) return;
  const twice = fixed.find((address, at) => fixed.indexOf(address) !== at);
  if (twice !== undefined)
    throw invalid(
      'spec.task.networks',
      `duplicate --network ip ${twice}: give each slot its own address`,
    );
  if (spec.mode?.kind !== 'replicated' && spec.task?.standalone === undefined)
    throw invalid(
      'spec.task.networks',
      '--network ip= requires --mode replicated: addresses are assigned to slots',
    );
  if (spec.update?.order === UpdateOrder.START_FIRST)
    throw invalid(
      'spec.update.order',
      '--update-order start-first cannot be used with --network ip=: the new task gets the address' +
        ' only after the old one has stopped',
    );
}

function validateDns(dns: DnsConfig): void {
  const at = 'spec.task.dns';
  requireCount(`${at}.nameservers`, '--dns', dns.nameservers, limits.nameserversMax);
  for (const server of dns.nameservers) requireAddress(`${at}.nameservers`, '--dns', server);
  requireCount(`${at}.search`, '--dns-search', dns.search, limits.searchDomainsMax);
  for (const domain of dns.search)
    if (domain !== '.' && !domainPattern.test(domain))
      throw invalid(`${at}.search`, `--dns-search ${quoted(domain)} is not a domain name`);
  requireCount(`${at}.options`, '--dns-option', dns.options, limits.dnsOptionsMax);
  for (const option of dns.options)
    if (!optionPattern.test(option))
      throw invalid(
        `${at}.options`,
        `invalid --dns-option ${quoted(option)}: use an option such as ndots:2`,
      );
}

function validateHosts(hosts: readonly string[]): void {
  requireCount('spec.task.hosts', '--host', hosts, limits.hostsMax);
  for (const line of hosts) {
    const colon = line.indexOf(':');
    if (colon <= 0 || !domainPattern.test(line.slice(0, colon)))
      throw invalid('spec.task.hosts', `invalid --host ${quoted(line)}: use NAME:ADDRESS`);
    requireAddress('spec.task.hosts', `--host ${line.slice(0, colon)}`, line.slice(colon + 1));
  }
}

/** INVALID_SPEC for the first invalid field. */
export function validateAttachments(task: TaskSpec): void {
  requireCount('spec.task.networks', '--network', task.networks, limits.attachmentsMax);
  for (const [index, one] of task.networks.entries())
    validateAttachment(`spec.task.networks[${index}]`, one);
  const own = task.networks.find(({ network }) => isNodeNetwork(network));
  if (own !== undefined && task.networks.length > 1)
    throw invalid(
      'spec.task.networks',
      `--network ${own.network} cannot be combined with other networks`,
    );
  if (task.dns !== undefined) validateDns(task.dns);
  validateHosts(task.hosts);
}

/** How clients reach the service: endpoint mode, session affinity, and which services are allowed. */
export function validateEndpoint(spec: ServiceSpec): void {
  const { endpoint } = spec;
  const mode = endpoint?.mode ?? EndpointMode.VIP;
  const ingress = endpoint?.ports.find((port) => port.mode === PublishMode.INGRESS);
  if (mode === EndpointMode.DNSRR && ingress !== undefined)
    throw invalid(
      'spec.endpoint.mode',
      `--endpoint-mode dnsrr cannot publish port ${ingress.targetPort} with mode ingress: use` +
        ' mode=host, or --endpoint-mode vip',
    );
  const own = spec.task?.networks.find(({ network }) => isNodeNetwork(network));
  if (ingress !== undefined && own !== undefined && own.network !== 'bridge')
    throw invalid(
      'spec.endpoint.ports',
      `--publish ${ingress.targetPort} with mode ingress cannot be used with --network ${own.network}:` +
        ' its tasks have no address of their own',
    );
  if (endpoint?.sessionAffinitySeconds && mode === EndpointMode.DNSRR)
    throw invalid(
      'spec.endpoint.session_affinity_seconds',
      '--session-affinity requires --endpoint-mode vip: with dnsrr clients choose the task',
    );
  requireCount('spec.allow_from', '--allow-from', spec.allowFrom, limits.allowFromMax);
  validatePolicies(spec);
  validateFixedAddresses(spec);
  validateNames(spec, own === undefined && (spec.task?.networks.length ?? 0) > 0);
}
