/** What the references in a spec need, given the state of the cluster. Pure. */
import { cidrContains, parseCidr, parseIpAddress } from '#lib';
import {
  MountKind,
  NodeRole,
  ServiceSpec,
  dataPathPortDefault,
  managerPortDefault,
  volumeTunnelPort,
  wireGuardPorts,
} from '#proto';
import type {
  Mount,
  NetworkAttachmentConfig,
  Node,
  Placement,
  PortConfig,
  Service,
  Volume,
  VolumeBackupPolicy,
} from '#proto';
import { satisfiesPlacement } from '#scheduler';
import { isNodeNetwork, quoted } from '#spec/validation';
import { stackOf } from '#spec/stack-label';
import { subnetsOf } from '../../workloads/networks/write-network.ts';
import { clusterOf } from '../../base/objects/refs.ts';
import { portKey } from '../../store/network-keys.ts';
import type { ReadTransaction } from '../../store/types.ts';
import { isGuestOn } from '../../base/tasks/network-names.ts';
import { isSame } from '../../base/tasks/task-comparer.ts';
import { service as serviceTable } from '#spec/catalogue/service';
import { onNode, onStacks } from '#spec/catalogue/table';
import type { Need } from '#spec/catalogue/table';
import { usesOf } from '#spec/catalogue/walk';
import type { Use } from '#spec/catalogue/walk';
import { containersOf, imageNeed } from './images.ts';
import { doPatternsOverlap, matchesName, nameNeed, namePattern } from './names.ts';
import type { FieldNeed, Labelled, Rights } from './rights.ts';
import { isSharedWith, sharingLabel } from './sharing.ts';

const shareIt = (stack: string): string =>
  `have an admin give it the label ${sharingLabel}=${stack}`;

/** `found`: what `ref` resolves to. Specs in a stack's history may refer to objects that no longer exist. */
function ownerNeed(
  rights: Rights,
  stack: string,
  type: string,
  ref: string,
  found: Labelled | undefined,
): Need | undefined {
  if (found === undefined) return nameNeed(rights, stack, ref);
  if (rights.deploys(stackOf(found))) return undefined;
  const what = `${type} ${found.name}, which is not this stack's,`;
  if (type === 'service') return onStacks(what);
  return isSharedWith(found.labels, stack) ? undefined : onStacks(what, shareIt(stack));
}

function networkNeed(
  rights: Rights,
  stack: string,
  { network, aliases, addresses }: NetworkAttachmentConfig,
  what = 'alias',
): Need | undefined {
  const found = (rights.tx.get('network', network) ?? rights.tx.byName('network', network))?.spec;
  const need = ownerNeed(rights, stack, 'network', network, found);
  if (need !== undefined || found === undefined || rights.deploys(stackOf(found))) return need;
  if (addresses.length > 0) return onStacks(`a fixed address on the shared network ${found.name}`);
  // Services with the same alias share its traffic, and an alias hides a name on the internet.
  const alias = aliases.find((one) => one.includes('.') || nameNeed(rights, stack, one));
  return alias === undefined
    ? undefined
    : onStacks(
        `the ${what} ${alias} on the shared network ${found.name}`,
        `use one that begins with ${stack}_`,
      );
}

/** The same as for an alias on each network that has the name. */
function dnsNameNeed(rights: Rights, spec: ServiceSpec, name: string): Need | undefined {
  return (spec.task?.networks ?? [])
    .filter(({ network }) => !isNodeNetwork(network) && !isGuestOn(rights.tx, spec, network))
    .map((one) => networkNeed(rights, stackOf(spec), { ...one, aliases: [name] }, 'DNS name'))
    .find((need) => need !== undefined);
}

function volumeNeed(rights: Rights, stack: string, { id, spec }: Volume): Need | undefined {
  const isStorage = Object.keys(spec?.options ?? {}).length > 0;
  if (isStorage && !isSharedWith(spec?.labels, stack))
    return onNode(`volume ${spec?.name ?? id}, which mounts storage of the node,`, shareIt(stack));
  return ownerNeed(rights, stack, 'volume', id, spec);
}

function mountNeed(rights: Rights, spec: ServiceSpec, { kind, source }: Mount): Need | undefined {
  const stack = stackOf(spec);
  const pattern = namePattern(source, spec.name);
  if (pattern === undefined)
    return onNode(
      `the template ${quoted(source)}`,
      'use only plain fields such as {{.Service.Name}} and {{.Task.Slot}}',
    );
  const isCluster = kind === MountKind.CLUSTER;
  // A local mount is converted only if it has the cluster volume's exact name.
  const mayBeCluster = isCluster || !source.includes('{{');
  const exact = mayBeCluster ? rights.tx.byName('volume', pattern) : undefined;
  if (exact !== undefined) return volumeNeed(rights, stack, exact);
  const need = nameNeed(rights, stack, pattern, !isCluster);
  if (need !== undefined || !isCluster || !pattern.includes('*')) return need;
  for (const volume of rights.tx.list('volume')) {
    if (volume.isRemoving || !matchesName(pattern, volume.spec?.name ?? '')) continue;
    const kind = volumeNeed(rights, stack, volume)?.kind;
    const what = `the template ${quoted(source)}, which fits a volume that this stack may not mount,`;
    if (kind !== undefined) return { kind, what, remedy: 'choose another name' };
  }
  return undefined;
}

/** Ports below 1024 that an application is expected to have. */
const webPorts = [80, 443];
/** Those of etcd, metrics, encrypted networks and the agents' checks. */
const fixedPorts = [2_379, 2_380, 7_378, ...wireGuardPorts, 24_791, 24_792, volumeTunnelPort];

function isReservedPort(tx: ReadTransaction, port: number): boolean {
  if (port === 0 || webPorts.includes(port)) return false;
  const dataPathPort = clusterOf(tx).spec?.networks?.dataPathPort || dataPathPortDefault;
  if (port < 1_024 || [...fixedPorts, managerPortDefault, dataPathPort].includes(port)) return true;
  return [...tx.list('node')].some((node) => node.managerStatus?.address.endsWith(`:${port}`));
}

function portNeed({ tx }: Rights, { publishedPort, hostIp }: PortConfig): Need | undefined {
  if (isReservedPort(tx, publishedPort))
    return onNode(`port ${publishedPort}, which is reserved for the nodes,`, 'choose another port');
  // The virtual IPs and gateways of all networks are addresses of the node too.
  const isOfNode = ({ status, description }: Node): boolean =>
    status?.address === hostIp || description?.dataPathAddress === hostIp;
  if (['', '0.0.0.0', '::', '127.0.0.1'].includes(hostIp) || [...tx.list('node')].some(isOfNode))
    return undefined;
  return onStacks(`publishing on ${hostIp}, which is not the address of a node,`, 'omit it');
}

function nameserverNeed(rights: Rights, stack: string, server: string): Need | undefined {
  const address = parseIpAddress(server);
  const isInside = (subnet: string): boolean => {
    const cidr = parseCidr(subnet);
    return cidr !== undefined && address !== undefined && cidrContains(cidr, address);
  };
  const { spec } =
    [...rights.tx.list('network')].find((one) => subnetsOf(one).some(isInside)) ?? {};
  return spec === undefined || ownerNeed(rights, stack, 'network', '', spec) === undefined
    ? undefined
    : onStacks(`--dns ${server}, which is on a network of another stack,`);
}

/** The node connects to the store that the secret names, so an admin must have chosen the secret. */
export function storeNeed({ tx }: Rights, stack: string, secret: string): Need | undefined {
  return isSharedWith(tx.byName('secret', secret)?.spec?.labels, stack)
    ? undefined
    : onNode('an object store', `use a secret with the label ${sharingLabel}=${stack}`);
}

/** A password opens backups, so it needs what mounting the secret needs. */
export const passwordNeed = (rights: Rights, stack: string, secret: string): Need | undefined =>
  secret === ''
    ? undefined
    : ownerNeed(rights, stack, 'secret', secret, rights.tx.byName('secret', secret)?.spec);

const backupNeed = (rights: Rights, stack: string, backup: VolumeBackupPolicy): Need | undefined =>
  passwordNeed(rights, stack, backup.passwordSecret) ??
  (backup.url === ''
    ? onNode('a backup to a directory of a node')
    : storeNeed(rights, stack, backup.secret));

function lastingNeed(rights: Rights, spec: Labelled, { access }: Use): Need | undefined {
  const { tx } = rights;
  const stack = stackOf(spec);
  switch (access.kind) {
    case 'node':
    case 'stacks':
      return access;
    case 'secret':
    case 'config': {
      const { source, name } = access.file;
      const found = tx.get(access.kind, source) ?? tx.byName(access.kind, name || source);
      return ownerNeed(rights, stack, access.kind, name || source, found?.spec);
    }
    case 'network':
      return networkNeed(rights, stack, access.attachment);
    case 'dnsName':
      return dnsNameNeed(rights, spec as ServiceSpec, access.name);
    case 'volume':
      return mountNeed(rights, spec as ServiceSpec, access.mount);
    case 'service':
      return ownerNeed(rights, stack, 'service', access.name, tx.serviceByName(access.name)?.spec);
    case 'stack':
      return rights.deploys(access.name)
        ? undefined
        : onStacks(`an affinity rule for the tasks of stack ${quoted(access.name)}`);
    case 'socket':
      return rights.holds(access.socket, stack) ? undefined : onNode('--docker-socket');
    case 'port':
      return portNeed(rights, access.port);
    case 'nameserver':
      return nameserverNeed(rights, stack, access.name);
    case 'backup':
      return backupNeed(rights, stack, access.backup);
    case 'image':
    case 'placement':
      return undefined;
  }
}

/** What these uses of a spec need for as long as the spec has them. */
export function* needsOf(
  rights: Rights,
  spec: Labelled,
  uses: readonly Use[],
): Generator<FieldNeed> {
  for (const use of uses) {
    const need = lastingNeed(rights, spec, use);
    if (need !== undefined) yield { ...need, field: use.field };
  }
}

/** Why the caller may not run code of their own with this spec, if they have no host permission. */
export function lockOf(rights: Rights, spec: ServiceSpec | undefined): FieldNeed | undefined {
  return spec && rights.firstUnmet(needsOf(rights, spec, usesOf(serviceTable, spec)));
}

/** The services that mount a volume whose name fits `pattern`, now or after a rollback. */
export function servicesMounting(rights: Rights, pattern: string): readonly Service[] {
  const mounts = (spec: ServiceSpec | undefined): boolean =>
    containersOf(spec).some((container) =>
      container.mounts.some(({ kind, source }) => {
        const isVolume = kind === MountKind.VOLUME || kind === MountKind.CLUSTER;
        const other = isVolume ? namePattern(source, spec?.name ?? '') : undefined;
        return other !== undefined && doPatternsOverlap(pattern, other);
      }),
    );
  return rights.services.filter(({ spec, previousSpec }) => mounts(spec) || mounts(previousSpec));
}

function newMountNeed(
  rights: Rights,
  spec: ServiceSpec,
  { kind, source }: Mount,
): Need | undefined {
  const pattern = namePattern(source, spec.name) ?? '';
  const volume = kind === MountKind.CLUSTER ? rights.tx.byName('volume', pattern) : undefined;
  if (isSharedWith(volume?.spec?.labels, stackOf(spec))) return undefined;
  const others = servicesMounting(rights, pattern).filter((one) => one.spec?.name !== spec.name);
  const isOwn = (one: Service): boolean => rights.deploys(stackOf(one.spec));
  if (volume === undefined && !others.every(isOwn))
    return onStacks(`volume ${source}, which another stack mounts,`, 'choose another name');
  // What one service writes, another may execute.
  const locked = others.find((one) => isOwn(one) && lockOf(rights, one.spec) !== undefined);
  if (locked !== undefined)
    return onNode(`volume ${source}, which the privileged service ${locked.spec?.name} mounts,`);
  // Its first task would create it outside the stack.
  if (kind === MountKind.CLUSTER && volume === undefined && !source.includes('{{'))
    return onStacks(`volume ${source}, which does not exist,`, 'create it in the stack first');
  return undefined;
}

const isManager = ({ spec }: Node): boolean => spec?.role === NodeRole.MANAGER;

/** For a choice of nodes that leaves only managers, in a cluster that has workers. */
export function managersNeed({ tx }: Rights, isChosen: (node: Node) => boolean): Need | undefined {
  const nodes = [...tx.list('node')];
  const chosen = nodes.filter(isChosen);
  return chosen.length > 0 && chosen.every(isManager) && !nodes.every(isManager)
    ? onNode('choosing only managers', 'allow a worker')
    : undefined;
}

function newPortNeed(rights: Rights, { protocol, publishedPort }: PortConfig): Need | undefined {
  // With mode=host, either task may get the port on a node, and with it the other's clients.
  const others = rights.tx.byIndex('service', 'publishedPort', portKey(protocol, publishedPort));
  return [...others].every(({ spec }) => rights.deploys(stackOf(spec)))
    ? undefined
    : onStacks(`port ${publishedPort}, which another stack publishes,`, 'choose another port');
}

const choiceOf = ({ constraints, nodeSelector, nodeAffinity }: Placement): unknown => [
  constraints,
  nodeSelector,
  nodeAffinity?.required,
];

/** The uses of `now` that `before` does not have. */
export function addedUses(now: readonly Use[], before: readonly Use[]): readonly Use[] {
  const keyOf = ({ access }: Use): unknown =>
    access.kind === 'placement' ? choiceOf(access.placement) : access;
  return now.filter((use) => !before.some((one) => isSame(keyOf(use), keyOf(one))));
}

/**
 * What these uses need only when they are added to a service, because later changes by others must not take the service
 * away from its deployers. `stackSpecs`: the stack's services before the change.
 */
export function* needsWhenAdded(
  rights: Rights,
  spec: ServiceSpec,
  uses: readonly Use[],
  stackSpecs: readonly (ServiceSpec | undefined)[],
): Generator<FieldNeed> {
  for (const { field, access } of uses) {
    let need: Need | undefined;
    if (access.kind === 'volume') need = newMountNeed(rights, spec, access.mount);
    else if (access.kind === 'port') need = newPortNeed(rights, access.port);
    else if (access.kind === 'placement')
      need = managersNeed(rights, (node) => satisfiesPlacement(node, access.placement));
    else if (access.kind === 'image') need = imageNeed(rights, access.name, stackSpecs);
    if (need !== undefined) yield { ...need, field };
  }
}
