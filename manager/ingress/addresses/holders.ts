/** Who holds a floating address, and who could. Pure. */
import { AddressProvider, Availability, NodeState } from '#proto';
import type { AddressReport, FloatingAddress, Node } from '#proto';
import { hasRoutes, ingressSpecOf, isIngressNode } from '../routes.ts';
import type { ReadTransaction } from '../../store/types.ts';

/** Every holder on a LAN sends each of them two packets a second. */
export const membersMax = 16;
/** Agents that support a lower cluster version know no floating addresses. */
const agentVersion = 8;

export const textOf = ({ spec }: FloatingAddress): string => spec?.address ?? '';
export const isOnLan = ({ spec }: FloatingAddress): boolean =>
  spec?.provider === AddressProvider.LAN;
export const nameOf = ({ id, description }: Node): string => description?.hostname || id;
/** Includes nodes that a new leader has not heard from yet. */
export const isUp = ({ status }: Node): boolean =>
  status?.state === NodeState.READY || status?.state === NodeState.UNKNOWN;
export const supportsAddresses = ({ description }: Node): boolean =>
  (description?.storeVersion ?? 0) >= agentVersion;

export const reportOf = (address: FloatingAddress, node: Node): AddressReport | undefined =>
  node.description?.floatingAddresses.find((one) => one.address === textOf(address));

export const membersOf = (tx: ReadTransaction, { members }: FloatingAddress): readonly Node[] =>
  members.flatMap(({ nodeId }) => tx.get('node', nodeId) ?? []);

/**
 * A restored cluster may be a copy beside the original, whose address it must not take. It is the original's successor
 * once one of the address's members has connected to it.
 */
export function isInherited(tx: ReadTransaction, address: FloatingAddress): boolean {
  const [cluster] = tx.list('cluster');
  const restoredAtMs = cluster?.restoredAtMs ?? 0;
  const hasConnected = ({ status }: Node): boolean =>
    status?.state === NodeState.READY && status.changedAtMs >= restoredAtMs;
  const isOlder = (address.meta?.createdAtMs ?? Infinity) < restoredAtMs;
  return isOlder && !membersOf(tx, address).some(hasConnected);
}

/** Managers first, since they answer the API themselves. */
export const inPreferredOrder = (nodes: readonly Node[]): readonly Node[] =>
  nodes.toSorted(
    (a, b) =>
      Number(a.managerStatus === undefined) - Number(b.managerStatus === undefined) ||
      nameOf(a).localeCompare(nameOf(b), 'en', { numeric: true }),
  );

export function ingressNodes(tx: ReadTransaction): readonly Node[] {
  const spec = ingressSpecOf(tx);
  return inPreferredOrder([...tx.list('node')].filter((node) => isIngressNode(node, spec)));
}

/** The nodes that are up and have the address. */
export const holdersOf = (tx: ReadTransaction, address: FloatingAddress): readonly Node[] =>
  membersOf(tx, address).filter(
    (node) =>
      isUp(node) &&
      (isOnLan(address)
        ? reportOf(address, node)?.isHeld === true
        : node.id === address.holderNodeId),
  );

/** While no proxy works, the address stays for published ports and the API. */
export const needsProxy = (tx: ReadTransaction, address: FloatingAddress): boolean =>
  hasRoutes(tx) &&
  membersOf(tx, address).some((node) => {
    const report = reportOf(address, node);
    return isUp(node) && report?.isProxyUp === true && report.obstacle === '';
  });

/** The label that tells a provider which of its servers a node is. */
export const machineLabel = 'tessera.io/machine';

/** The provider's name for the node's server; empty if it is not known. */
export function machineOf(address: FloatingAddress, node: Node): string {
  const label = node.spec?.labels[machineLabel];
  if (label !== undefined) return label;
  if (address.spec?.provider === AddressProvider.HOOK) return nameOf(node);
  return address.members.find(({ nodeId }) => nodeId === node.id)?.machineId ?? '';
}

export const isDrained = ({ spec }: Node): boolean => spec?.availability === Availability.DRAIN;

/** Why the node could not serve at the address; empty if it could. */
export function inabilityOf(tx: ReadTransaction, address: FloatingAddress, node: Node): string {
  const report = reportOf(address, node);
  if (!isUp(node)) return 'it is down';
  if (!supportsAddresses(node)) return "its Tessera is too old: update it with 'tsctl upgrade'";
  if (report?.obstacle) return report.obstacle;
  if (!address.members.some(({ nodeId }) => nodeId === node.id))
    return address.members.length >= membersMax
      ? `${membersMax} other nodes take part`
      : 'it does not take part yet';
  if (!isOnLan(address) && machineOf(address, node) === '')
    return `its server id is unknown: run 'tsctl node update --label-add ${machineLabel}=ID ${nameOf(node)}'`;
  // An agent that has just started has not reported yet.
  return report?.isProxyUp === false && needsProxy(tx, address) ? 'its proxy does not answer' : '';
}

/** Why the node would not take the address over; empty if it would. */
export const obstacleOf = (tx: ReadTransaction, address: FloatingAddress, node: Node): string =>
  inabilityOf(tx, address, node) || (isDrained(node) ? 'it is drained' : '');

/** The nodes that may have the address, the preferred one first. Drained nodes are the last resort. */
export function candidatesOf(tx: ReadTransaction, address: FloatingAddress): readonly Node[] {
  const able = membersOf(tx, address).filter((node) => inabilityOf(tx, address, node) === '');
  const active = able.filter((node) => !isDrained(node));
  return active.length > 0 ? active : able;
}
