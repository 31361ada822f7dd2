/** The fields of a task. */
import * as proto from '#proto';
import { limits } from '../limits.ts';
import { container } from './container.ts';
import { placement } from './placement.ts';
import { resources } from './resources.ts';
import { checked, coded, each, onNode, onStacks, open, ruled, setting, table } from './table.ts';
import type { Found } from './table.ts';
import { choice, countUpTo, duration, onOff, text } from './values.ts';
import type { Value } from './values.ts';

const condition = choice<proto.RestartCondition>('when', proto.RestartConditionNames);

export const restart = table(proto.RestartPolicy, {
  condition: setting('restart-condition', condition, open, {
    help: 'when to restart: any, on-failure or none (default any)',
    label: 'Condition',
    compose: ['deploy.restart_policy.condition', 'restart'],
    kubernetes: 'pod.restartPolicy',
    docker: 'RestartPolicy.Condition',
  }),
  delayMs: setting('restart-delay', duration(), open, {
    help: 'initial delay before a restart; doubles with each consecutive failure (default 1s)',
    label: 'Delay',
    compose: 'deploy.restart_policy.delay',
    docker: 'RestartPolicy.Delay',
  }),
  delayMaxMs: setting('restart-max-delay', duration(), open, {
    help: 'maximum delay between restarts (default 1m)',
  }),
  attemptsMax: setting('restart-max-attempts', countUpTo(limits.attemptsMax), open, {
    help: 'maximum number of restarts before giving up; 0 = unlimited (default 0)',
    label: 'Max attempts',
    compose: 'deploy.restart_policy.max_attempts',
    docker: 'RestartPolicy.MaxAttempts',
  }),
  windowMs: setting('restart-window', duration(), open, {
    help: 'window in which restarts are counted; 0 = since the last update (default 0)',
    compose: 'deploy.restart_policy.window',
    docker: 'RestartPolicy.Window',
  }),
});

const defaultBridge = onStacks(
  'the default bridge, on which the tasks of all stacks reach each other,',
  "add a network of the stack with --network NAME (see 'tsctl network ls'), or use --network none",
);

function networkAccess(network: string, attachment: proto.NetworkAttachmentConfig): Found {
  if (network === 'host') return onNode('--network host', 'publish a port');
  if (network === 'bridge') return defaultBridge;
  return network !== 'none' && { kind: 'network', attachment };
}

const dns = table(proto.DnsConfig, {
  // The agent forwards the queries, from the node.
  nameservers: {
    ...ruled((list: readonly string[]) => list.map((name) => ({ kind: 'nameserver', name }))),
    flag: 'dns',
    compose: 'dns',
  },
  search: { ...open, flag: 'dns-search', compose: 'dns_search' },
  options: { ...open, flag: 'dns-option', compose: 'dns_opt' },
});

/** Up to the OCI runtimes' limit. */
const groupId = countUpTo(2 ** 31 - 1, Number.MAX_SAFE_INTEGER);
const groupOrNone: Value<number> = {
  ...groupId,
  placeholder: 'gid',
  parse: (name, given) => (['', 'none'].includes(given) ? undefined : groupId.parse(name, given)),
};

export const task = table(proto.TaskSpec, {
  ...each(open, 'forceUpdate hasServiceLinks'),
  resources: { ...resources, heading: 'Resources' },
  containers: { ...container, heading: 'Container' },
  initContainers: container,
  restart: { ...restart, heading: 'Restarts' },
  containerRestart: restart,
  placement: {
    ...placement,
    heading: 'Placement',
    set: (one) => ({ kind: 'placement', placement: one }),
  },
  // The host name and the host entries are written to the task's own files.
  hostname: setting('hostname', text('name'), open, {
    heading: 'Container',
    help: 'container hostname',
    compose: 'hostname',
    kubernetes: 'pod.hostname',
    docker: 'ContainerSpec.Hostname',
    dockerRun: 'Hostname',
  }),
  domainName: setting('domainname', text('name'), open, {
    heading: 'Network',
    help: "domain that follows the hostname in 'hostname -f'",
    kubernetes: 'pod.subdomain',
  }),
  hosts: coded('host', open, {
    compose: 'extra_hosts',
    kubernetes: 'pod.hostAliases',
    docker: 'ContainerSpec.Hosts',
    dockerRun: 'HostConfig.ExtraHosts',
  }),
  networks: {
    ...table(proto.NetworkAttachmentConfig, {
      network: ruled(networkAccess),
      isIsolated: open,
      ...each(checked, 'aliases addresses'),
    }),
    set: (networks) => networks.length === 0 && defaultBridge,
    flag: 'network',
    compose: ['network_mode', 'networks'],
    docker: 'Networks',
    dockerRun: 'HostConfig.NetworkMode',
  },
  dns: { ...dns, kubernetes: 'pod.dnsConfig', docker: 'ContainerSpec.DNSConfig' },
  fsGroup: setting('fs-group', groupOrNone, open, {
    heading: 'Storage',
    help: 'add a group to the containers and give it their volumes, or none',
    label: 'Volume group',
    kubernetes: 'pod.securityContext.fsGroup',
  }),
  isPidShared: setting('share-process-namespace', onOff, open, {
    heading: 'Container',
    help: "let a task's containers see and signal each other's processes",
    kubernetes: 'pod.shareProcessNamespace',
  }),
  isAtMostOne: setting('at-most-one', onOff, open, {
    heading: 'Placement',
    help: 'never run two tasks in the same slot at once; tasks on a lost node are replaced after about a minute',
  }),
  standalone: table(
    proto.Standalone,
    each(open, 'hasOpenInput removesVolumes createdBinds isForCopying'),
  ),
});
