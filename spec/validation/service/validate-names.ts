/** Validates a service's port map, DNS names and domain name. */
import { DnsNameKind, DnsNameKindNames, EndpointMode, Protocol } from '#proto';
import type { DnsName, MappedPort, ServiceSpec } from '#proto';
import { limits } from '../../limits.ts';
import { invalid, quoted, requireCount, requireEnum, requireRange } from '../invalid.ts';

const labelPattern = /^[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9_])?$/;
/** With a task's label, a namespace and svc.cluster.local, a name stays within the 253 characters of DNS. */
const nameLengthMax = 100;
/** Leaves room in a label for the number of a task. */
const prefixLengthMax = 56;

function requireName(field: string, what: string, name: string, lengthMax: number): void {
  if (name.length > lengthMax || !name.split('.').every((label) => labelPattern.test(label)))
    throw invalid(
      field,
      `invalid ${what} ${quoted(name)}: use a domain name in lower case, of at most ${lengthMax} characters`,
    );
}

/** INVALID_SPEC unless it can be one part of a domain name. */
export function requireDnsLabel(field: string, what: string, text: string, lengthMax = 63): void {
  if (text.length > lengthMax || !labelPattern.test(text))
    throw invalid(
      field,
      `invalid ${what} ${quoted(text)}: use lower-case letters, digits and -, at most ${lengthMax} characters`,
    );
}

function validatePortMap(field: string, portMap: readonly MappedPort[]): void {
  requireCount(field, '--port-map', portMap, limits.mappedPortsMax);
  for (const { name, protocol, port, targetPort } of portMap) {
    if (name !== '') requireDnsLabel(field, '--port-map name', name);
    if (protocol !== Protocol.TCP && protocol !== Protocol.UDP)
      throw invalid(field, `--port-map ${port} has an unsupported protocol: use tcp or udp`);
    requireRange(field, '--port-map port', port, 1, 65_535);
    requireRange(field, '--port-map target', targetPort, 1, 65_535);
    const first = portMap.find((one) => one.port === port && one.protocol === protocol);
    if (first !== undefined && first.targetPort !== targetPort)
      throw invalid(
        field,
        `--port-map leads port ${port} to both ${first.targetPort} and ${targetPort}: all names of a` +
          ' service share its virtual IP, so use another port for one of them',
      );
  }
}

function validateDnsName(
  field: string,
  { name, kind, taskPrefix, target, slot, ports }: DnsName,
): void {
  requireName(field, '--dns-name', name, nameLengthMax);
  requireEnum(field, '--dns-name type', kind, DnsNameKindNames);
  if (kind === DnsNameKind.EXTERNAL) requireName(field, '--dns-name target', target, 253);
  else if (target !== '')
    throw invalid(field, `--dns-name ${name} has a target: use type=external, or omit the target`);
  validatePortMap(`${field}.ports`, ports);
  requireRange(field, '--dns-name slot', slot, 0, limits.replicasMax);
  if (slot > 0 && (kind === DnsNameKind.VIP || kind === DnsNameKind.EXTERNAL))
    throw invalid(
      field,
      `--dns-name ${name} has a slot: use type=own-vip, headless or headless-all`,
    );
  if (taskPrefix === '') return;
  requireDnsLabel(field, '--dns-name task-prefix', taskPrefix, prefixLengthMax);
  if (kind === DnsNameKind.EXTERNAL)
    throw invalid(field, `--dns-name ${name} has a task-prefix: omit it, or the target`);
}

/** `isOnNetwork`: the service is on a network of the cluster. */
export function validateNames({ endpoint, task }: ServiceSpec, isOnNetwork: boolean): void {
  if (task?.domainName) requireName('spec.task.domain_name', '--domainname', task.domainName, 189);
  const { portMap = [], dnsNames = [], mode = EndpointMode.VIP } = endpoint ?? {};
  validatePortMap('spec.endpoint.port_map', portMap);
  const field = 'spec.endpoint.dns_names';
  requireCount(field, '--dns-name', dnsNames, limits.dnsNamesMax);
  for (const [at, one] of dnsNames.entries()) {
    validateDnsName(`${field}[${at}]`, one);
    if (dnsNames.findIndex(({ name }) => name === one.name) < at)
      throw invalid(field, `duplicate --dns-name ${one.name}`);
    if (one.kind === DnsNameKind.VIP && mode !== EndpointMode.VIP)
      throw invalid(field, `--dns-name ${one.name} requires --endpoint-mode vip, or type=headless`);
  }
  if (portMap.length > 0 && mode !== EndpointMode.VIP)
    throw invalid('spec.endpoint.port_map', '--port-map requires --endpoint-mode vip');
  if (!isOnNetwork && portMap.length + dnsNames.length > 0)
    throw invalid(
      'spec.task.networks',
      `${portMap.length > 0 ? '--port-map' : '--dns-name'} requires a --network other than host, none or bridge`,
    );
}
