/** Floating addresses as people see them, and their metrics. Pure. */
import type { Metrics } from '#lib';
import { AddressNodeStatus, AddressStatus, NetworkProblem } from '#proto';
import type { FloatingAddress } from '#proto';
import type { ReadTransaction } from '../../store/types.ts';
import { candidatesOf, holdersOf, ingressNodes, nameOf, obstacleOf, textOf } from './holders.ts';
import { isInherited } from './holders.ts';

function problemOf(address: FloatingAddress, nodes: readonly AddressNodeStatus[]): string {
  const holders = nodes.filter(({ isHolder }) => isHolder).map(({ hostname }) => hostname);
  if (holders.length > 1)
    return `${holders.join(' and ')} hold it at once: let IP protocol 112 (VRRP) pass between them`;
  if (address.error !== '' || holders.length === 1) return address.error;
  const [first] = nodes;
  if (first === undefined) return 'no node holds it: the cluster has no ingress node';
  return nodes.some(({ obstacle }) => obstacle === '')
    ? 'no node holds it'
    : `no node can hold it; ${first.hostname}: ${first.obstacle}`;
}

export function addressStatus(tx: ReadTransaction, address: FloatingAddress): AddressStatus {
  const holders = holdersOf(tx, address);
  const nodes = ingressNodes(tx).map((node) =>
    AddressNodeStatus.create({
      nodeId: node.id,
      hostname: nameOf(node),
      isHolder: holders.some(({ id }) => id === node.id),
      obstacle: obstacleOf(tx, address, node),
    }),
  );
  const problem = isInherited(tx, address)
    ? 'the cluster was restored without its nodes: remove the address and create it again'
    : problemOf(address, nodes);
  return AddressStatus.create({ address, holders: holders.map(nameOf), nodes, problem });
}

/** For `tsctl doctor network`. */
export const addressProblems = (tx: ReadTransaction): readonly NetworkProblem[] =>
  [...tx.list('floatingAddress')].flatMap((address) => {
    const { problem, nodes } = addressStatus(tx, address);
    if (problem === '') return [];
    return NetworkProblem.create({
      check: 'address',
      nodeIds: nodes.flatMap(({ nodeId, isHolder }) => (isHolder ? nodeId : [])),
      what: `the floating address ${textOf(address)} does not work as it should`,
      evidence: problem,
      remedy: `see 'tsctl address inspect --pretty ${textOf(address)}'`,
    });
  });

export function observeAddresses(options: {
  readonly metrics: Metrics;
  readonly store: { view<T>(read: (tx: ReadTransaction) => T): T };
  readonly isLeader: () => boolean;
}): void {
  const { metrics, store, isLeader } = options;
  const gauge = (name: string, help: string, nodesOf: typeof holdersOf): void =>
    metrics.observedGauges(name, `${help} On the leader.`, ['address'], () =>
      store.view((tx) =>
        [...(isLeader() ? tx.list('floatingAddress') : [])].map(
          (one) => [{ address: textOf(one) }, nodesOf(tx, one).length] as const,
        ),
      ),
    );
  gauge(
    'tessera_address_holders',
    'Nodes that hold a floating address; it should be 1.',
    holdersOf,
  );
  gauge(
    'tessera_address_candidates',
    'Nodes that could hold a floating address, including its holder.',
    candidatesOf,
  );
}
