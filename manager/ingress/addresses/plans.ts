/** What the agents are told about floating addresses. Pure. */
import { parseIpAddress } from '#lib';
import { AddressMember, AddressPlan } from '#proto';
import type { ReadTransaction, StoreEvent } from '../../store/types.ts';
import { candidatesOf, isDrained, isUp, membersOf, needsProxy, textOf } from './holders.ts';

/** Those that are down come last. */
const managersOf = (tx: ReadTransaction): readonly AddressMember[] =>
  [...tx.list('node')]
    .filter(({ managerStatus }) => managerStatus !== undefined)
    .toSorted((a, b) => Number(isUp(b)) - Number(isUp(a)))
    .map(({ id, managerStatus, status }) => {
      const host = managerStatus?.address.replace(/:\d+$/, '').replaceAll(/[[\]]/g, '') ?? '';
      const localAddress = parseIpAddress(host) === undefined ? (status?.address ?? '') : host;
      return AddressMember.create({ nodeId: id, localAddress });
    });

export function addressPlans(tx: ReadTransaction): readonly AddressPlan[] {
  if (tx.count('floatingAddress') === 0) return [];
  const [cluster] = tx.list('cluster');
  const apiPort = cluster?.spec?.gatewayPort ?? 0;
  const managers = apiPort === 0 ? [] : managersOf(tx);
  return [...tx.list('floatingAddress')].map((address) => {
    const hasActive = candidatesOf(tx, address).some((node) => !isDrained(node));
    const excluded = hasActive ? membersOf(tx, address).filter(isDrained) : [];
    return AddressPlan.create({
      address: textOf(address),
      routerId: address.routerId,
      members: address.members,
      excludedNodeIds: excluded.map(({ id }) => id),
      wantedNodeId: address.move?.nodeId ?? '',
      needsProxy: needsProxy(tx, address),
      apiPort,
      managers,
    });
  });
}

const sources: ReadonlySet<string> = new Set(['node', 'service', 'cluster', 'secret']);

/** Whether a commit may change what has to be done about an address. */
export const concernsAddresses = (tx: ReadTransaction, events: readonly StoreEvent[]): boolean => {
  const hasAny = tx.count('floatingAddress') > 0;
  return events.some(({ table }) => table === 'floatingAddress' || (hasAny && sources.has(table)));
};
