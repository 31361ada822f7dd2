/** A pod's own names, and how it resolves others. */
import { DnsConfig, NetworkAttachmentConfig } from '#proto';
import type { TaskSpec } from '#proto';
import type { Field } from '../read/field.ts';
import { asTemplate, podNameOf } from './scope.ts';
import type { PodScope } from './scope.ts';

function dnsOf({ pod, context }: PodScope, isOnHost: boolean): DnsConfig | undefined {
  const field = pod.get('dnsPolicy');
  const policy =
    field.choice(['ClusterFirst', 'ClusterFirstWithHostNet', 'Default', 'None']) ?? 'ClusterFirst';
  if (isOnHost && policy === 'ClusterFirstWithHostNet')
    field.note('a task on the host network cannot reach Services by their names');
  const domains = [`${context.namespace}.svc.cluster.local`, 'svc.cluster.local', 'cluster.local'];
  const own = !isOnHost && policy.startsWith('ClusterFirst') ? domains : [];
  const config = pod.get('dnsConfig');
  const dns = DnsConfig.create({
    nameservers: config.get('nameservers').texts(),
    search: [...new Set([...own, ...config.get('searches').texts()])],
    options: config
      .get('options')
      .items()
      .map((one) => [one.get('name').required(), one.get('value').text() || []].flat().join(':')),
  });
  return DnsConfig.encode(dns).length === 0 ? undefined : dns;
}

function namesOf(scope: PodScope): Pick<TaskSpec, 'hostname' | 'domainName'> {
  const { pod, subdomain, context, object } = scope;
  const given = asTemplate(pod.get('hostname').text() ?? '');
  const isOwn = given !== '' && !scope.isIndexed;
  const name = isOwn ? given : podNameOf(scope);
  const hostname = object.kind === 'Pod' ? name.slice(0, 63).replace(/[-.]+$/, '') : name;
  const domainName = subdomain && `${subdomain}.${context.namespace}.svc.cluster.local`;
  return pod.get('setHostnameAsFQDN').boolean() === true && domainName !== ''
    ? { hostname: `${hostname}.${domainName}`, domainName: '' }
    : { hostname, domainName };
}

/** Whether its containers get variables such as NAME_SERVICE_HOST. */
const hasLinks = (pod: Field): boolean =>
  pod.get('enableServiceLinks').boolean() !== false && pod.get('hostNetwork').boolean() !== true;

/** Whether the node may set this variable for a Service. `field` refers to it. */
export function isLink({ pod, context }: PodScope, field: Field, name: string): boolean {
  const [, prefix, isPlain] =
    /^(\w+?)_(?:SERVICE_HOST|SERVICE_PORT\w*|PORT_\d+_(?:TCP|UDP)\w*|(PORT))$/.exec(name) ?? [];
  const service = prefix?.toLowerCase().replaceAll('_', '-');
  if (service === undefined || (isPlain && !context.find('Service', service))) return false;
  if (service === 'kubernetes') field.note(`${name} is not set: there is no Kubernetes API`);
  else if (pod.get('hostNetwork').boolean() === true)
    field.note(`${name} is not set: a task on the host network cannot reach Services`);
  return service !== 'kubernetes' && hasLinks(pod);
}

export function networkOf(scope: PodScope): Partial<TaskSpec> {
  const { pod } = scope;
  const isOnHost = pod.get('hostNetwork').boolean() === true;
  const hosts = pod
    .get('hostAliases')
    .items()
    .flatMap((one) => {
      const address = one.get('ip').required();
      return one
        .get('hostnames')
        .texts()
        .map((name) => `${name}:${address}`);
    });
  const common = { ...namesOf(scope), hosts, dns: dnsOf(scope, isOnHost) };
  const hasServiceLinks = hasLinks(pod);
  if (!isOnHost) return { ...common, hasServiceLinks };
  const networks = [NetworkAttachmentConfig.create({ network: 'host' })];
  return { ...common, hostname: '{{.Node.Hostname}}', domainName: '', networks };
}
