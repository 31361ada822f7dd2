/** What Services, Ingresses and NetworkPolicies add to the service of a workload. */
import { EndpointSpec, NetworkAttachmentConfig } from '#proto';
import type { DnsName, MappedPort, NetworkPolicy, PortConfig, Route, ServiceSpec } from '#proto';
import { addressesLabel } from '../../addresses-label.ts';
import { namespaceNetwork } from '../../namespace.ts';
import type { Context, Workload } from '../context.ts';

export interface Reach {
  readonly workload: Workload;
  readonly names: DnsName[];
  readonly portMap: MappedPort[];
  readonly published: PortConfig[];
  /** The floating addresses that its Services ask for. */
  readonly addresses: Set<string>;
  readonly routes: Route[];
  affinitySeconds: number;
  readonly policies: NetworkPolicy[];
  /** Those that it joins besides its own. */
  readonly namespaces: string[];
}

export interface NetworkContext extends Context {
  readonly reaches: readonly Reach[];
}

export const reachOf = (workload: Workload): Reach => ({
  workload,
  names: [],
  portMap: [],
  published: [],
  addresses: new Set(),
  routes: [],
  affinitySeconds: 0,
  policies: [],
  namespaces: [],
});

export const isJob = ({ service }: Workload): boolean => service.mode?.kind === 'replicatedJob';

/** Whether its pods are numbered from 0. */
export function isIndexed({ object: { kind, root } }: Workload): boolean {
  if (kind !== 'Job' && kind !== 'CronJob') return kind === 'StatefulSet';
  const spec = kind === 'Job' ? root.get('spec') : root.get('spec', 'jobTemplate', 'spec');
  return spec.get('completionMode').text() === 'Indexed';
}

export const isOnHost = ({ workload }: Reach): boolean =>
  workload.service.task?.networks.some(({ network }) => network === 'host') === true;

export function serviceWith(reach: Reach, namespace: string): ServiceSpec {
  const { service } = reach.workload;
  if (service.task === undefined || isOnHost(reach)) return service;
  const networks = [namespace, ...reach.namespaces].map((name) =>
    NetworkAttachmentConfig.create({ network: namespaceNetwork(name) }),
  );
  return {
    ...service,
    ...(reach.addresses.size > 0 && {
      labels: { ...service.labels, [addressesLabel]: [...reach.addresses].join() },
    }),
    task: { ...service.task, networks },
    endpoint: EndpointSpec.create({
      ports: [...(service.endpoint?.ports ?? []), ...reach.published],
      portMap: reach.portMap,
      dnsNames: reach.names,
      sessionAffinitySeconds: reach.affinitySeconds,
    }),
    routes: reach.routes,
    networkPolicies: reach.policies,
  };
}
