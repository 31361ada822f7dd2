import {
  ServiceSpec,
  TaskSpec,
  DependencyCondition,
  ServiceDependency,
  Placement,
  Platform,
} from '#proto';
import { EndpointMode, EndpointSpec, PortConfig, Protocol, PublishMode } from '#proto';
import { containersOf } from './containers.ts';
import { serviceName, stackLabels, refused } from './context.ts';
import type { ServiceContext } from './context.ts';
import { withExtension } from './extension.ts';
import { jobOf, modeOf, restartOf, updateOf, withImpliedRestart } from './mode.ts';
import { attachmentsOf, dnsOf, hostsOf } from './networks.ts';
import type { ComposeDependency, ComposePort } from '../model.ts';
import { guestsOf, runningKey } from './guests.ts';
import { requirementsOf } from './resources.ts';

const protocols: Readonly<Record<string, Protocol>> = {
  tcp: Protocol.TCP,
  udp: Protocol.UDP,
  sctp: Protocol.SCTP,
};

function portOf(context: ServiceContext, port: ComposePort, index: number): PortConfig {
  const at = `ports[${index}]`;
  const protocol = protocols[port.protocol];
  if (protocol === undefined)
    throw refused(context, `${at}: unknown protocol '${port.protocol}': use tcp, udp or sctp`);
  const [first = '0', last] = (port.published ?? '0').split('-');
  if (last !== undefined && last !== first)
    context.warnings.add(
      `services.${context.key}.${at}: port ${port.target} is published on ${first}, the first port of ${port.published}`,
    );
  return PortConfig.create({
    name: port.name ?? '',
    protocol,
    targetPort: port.target,
    publishedPort: Number(first),
    mode: port.mode === 'host' ? PublishMode.HOST : PublishMode.INGRESS,
    hostIp: port.host_ip ?? '',
  });
}

/** Containers on the host network need no published ports. */
function endpointOf(context: ServiceContext): EndpointSpec | undefined {
  const { service } = context;
  const isOwn = service.network_mode === 'host' || service.network_mode === 'none';
  const ports = isOwn ? [] : (service.ports ?? []).map((port, at) => portOf(context, port, at));
  const mode = service.deploy?.endpoint_mode === 'dnsrr' ? EndpointMode.DNSRR : EndpointMode.VIP;
  return ports.length === 0 && mode === EndpointMode.VIP
    ? undefined
    : EndpointSpec.create({ ports, mode });
}

/** "linux/arm64/v8", "linux/amd64", "arm64". */
function platformOf(context: ServiceContext, text: string): Platform {
  const parts = text.split('/');
  const [os = '', architecture = ''] = parts.length === 1 ? ['linux', parts[0]] : parts;
  if (os !== 'linux' || architecture === '')
    throw refused(context, `platform: '${text}' is not supported: nodes run Linux`);
  return Platform.create({ os, architecture });
}

function placementOf(context: ServiceContext): Placement | undefined {
  const { deploy, platform } = context.service;
  const {
    constraints = [],
    preferences = [],
    max_replicas_per_node: perNode = 0,
  } = deploy?.placement ?? {};
  const isEmpty = constraints.length + preferences.length + perNode === 0;
  if (isEmpty && platform === undefined) return undefined;
  return Placement.create({
    constraints,
    preferences: preferences.flatMap(({ spread }) =>
      spread === undefined ? [] : [`spread=${spread}`],
    ),
    replicasMaxPerNode: perNode,
    platforms: platform === undefined ? [] : [platformOf(context, platform)],
  });
}

const conditions: Readonly<Record<ComposeDependency['condition'], DependencyCondition>> = {
  service_started: DependencyCondition.STARTED,
  service_healthy: DependencyCondition.HEALTHY,
  service_completed_successfully: DependencyCondition.COMPLETED,
};

/**
 * Includes the dependencies of the service's guests. Services missing from the project belong to inactive profiles, and
 * can only be optional dependencies.
 */
function dependenciesOf(context: ServiceContext): readonly ServiceDependency[] {
  const { project, key, service } = context;
  const all = [service, ...guestsOf(project, key).map(([, guest]) => guest)].flatMap(
    ({ depends_on: needs = {} }) => Object.entries(needs),
  );
  const found = new Map<string, ServiceDependency>();
  for (const [name, { condition, restart, required }] of all) {
    const other = runningKey(project, name);
    if (!Object.hasOwn(project.services, name) || other === key) continue;
    const dependency = ServiceDependency.create({
      service: serviceName(context, other),
      condition: conditions[condition],
      isRestarted: restart === true,
      isOptional: !required,
    });
    const known = found.get(other);
    if (known === undefined || known.condition < dependency.condition) found.set(other, dependency);
  }
  return [...found.values()];
}

const imageLabel = 'com.docker.stack.image';

function hostnameOf({ service }: ServiceContext): string {
  const { hostname = '', domainname = '' } = service;
  return hostname === '' || domainname === '' ? hostname : `${hostname}.${domainname}`;
}

export function serviceOf(context: ServiceContext): ServiceSpec {
  const { key, service } = context;
  const image = service.image === undefined ? {} : { [imageLabel]: service.image };
  const spec = ServiceSpec.create({
    name: serviceName(context, key),
    labels: stackLabels(context, { ...service.deploy?.labels, ...image }),
    task: TaskSpec.create({
      ...containersOf(context),
      resources: requirementsOf(context),
      restart: restartOf(context),
      placement: placementOf(context),
      hostname: hostnameOf(context),
      networks: attachmentsOf(context),
      dns: dnsOf(context),
      hosts: hostsOf(context),
    }),
    mode: modeOf(context),
    job: jobOf(context),
    update: updateOf(context, 'update'),
    rollback: updateOf(context, 'rollback'),
    endpoint: endpointOf(context),
    dependsOn: dependenciesOf(context),
  });
  return withImpliedRestart(context, withExtension(context, spec));
}
