/** What Services, Ingresses and NetworkPolicies add to the service of a workload. */
import { EndpointSpec, NetworkAttachmentConfig } from '#proto';
import type { DnsName, MappedPort, PortConfig, Route, ServiceSpec } from '#proto';
import { namespaceNetwork } from '../../namespace.ts';
import type { Context, Workload } from '../context.ts';

export interface Reach {
  readonly workload: Workload;
  readonly names: DnsName[];
  readonly portMap: MappedPort[];
  readonly published: PortConfig[];
  readonly routes: Route[];
  affinitySeconds: number;
  /** Undefined = everyone. */
  allowFrom: readonly string[] | undefined;
}

export interface NetworkContext extends Context {
  readonly reaches: readonly Reach[];
}

export const reachOf = (workload: Workload): Reach => ({
  workload,
  names: [],
  portMap: [],
  published: [],
  routes: [],
  affinitySeconds: 0,
  allowFrom: undefined,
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

/** Notes a name such as `db.other.svc` in the containers' variables or arguments. */
export function noteOtherNamespace({ object, service }: Workload, namespace: string): void {
  const containers = [...(service.task?.containers ?? []), ...(service.task?.initContainers ?? [])];
  const other = containers
    .flatMap(({ env, command, args }) => [...env, ...command, ...args])
    .flatMap((text) => [...text.matchAll(/\.([a-z\d-]{1,63})\.svc\b/g)])
    .find(([, name]) => name !== namespace);
  if (other !== undefined)
    object.root.note(
      `names a Service in the namespace ${other[1]}, which it cannot reach: deploy both into one namespace`,
    );
}

export function serviceWith(reach: Reach, namespace: string): ServiceSpec {
  const { service } = reach.workload;
  if (service.task === undefined || isOnHost(reach)) return service;
  const own = NetworkAttachmentConfig.create({
    network: namespaceNetwork(namespace),
    isIsolated: reach.allowFrom !== undefined,
  });
  return {
    ...service,
    task: { ...service.task, networks: [own] },
    endpoint: EndpointSpec.create({
      ports: [...(service.endpoint?.ports ?? []), ...reach.published],
      portMap: reach.portMap,
      dnsNames: reach.names,
      sessionAffinitySeconds: reach.affinitySeconds,
    }),
    routes: reach.routes,
    allowFrom: reach.allowFrom ?? [],
  };
}
