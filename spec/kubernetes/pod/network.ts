/** A pod's own names, and how it resolves others. */
import { DnsConfig, NetworkAttachmentConfig } from '#proto';
import type { TaskSpec } from '#proto';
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
  const isOwn = given !== '' && object.kind !== 'StatefulSet';
  const name = isOwn ? given : podNameOf(scope);
  const hostname = object.kind === 'Pod' ? name.slice(0, 63).replace(/[-.]+$/, '') : name;
  const domainName = subdomain && `${subdomain}.${context.namespace}.svc.cluster.local`;
  return pod.get('setHostnameAsFQDN').boolean() === true && domainName !== ''
    ? { hostname: `${hostname}.${domainName}`, domainName: '' }
    : { hostname, domainName };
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
  if (!isOnHost) return common;
  const networks = [NetworkAttachmentConfig.create({ network: 'host' })];
  return { ...common, hostname: '{{.Node.Hostname}}', domainName: '', networks };
}
