/** The clone of Kubernetes manifests has a namespace of its own, so that its Services and claims keep their names. */
import { ClusterError } from '#lib';
import { NetworkSpec, StackChange } from '#proto';
import type { StackOrigin } from '#proto';
import { namespaceLabel, namespaceNetwork } from '#spec/namespace';
import { checkedNetworkSpec } from '#spec/validation';
import { stackLabel } from '#spec/stack-label';
import { findNetwork } from '../../../base/objects/refs.ts';
import { createNetwork } from '../../networks/write-network.ts';
import type { ReadTransaction, WriteTransaction } from '../../../store/types.ts';
import { unscoped } from '../../../store/unscoped.ts';

/** Without services, a namespace has no network. */
function isInUse(tx: ReadTransaction, namespace: string): boolean {
  if (tx.byName('network', namespaceNetwork(namespace)) !== undefined) return true;
  return [...tx.list('volume'), ...tx.list('secret'), ...tx.list('config')].some(
    ({ spec }) => spec?.labels[namespaceLabel] === namespace,
  );
}

/** Creates its network, with the settings of the original's. ALREADY_EXISTS. */
export function createNamespace(
  tx: WriteTransaction,
  namespace: string,
  { namespaces }: StackOrigin,
  id: string,
): readonly StackChange[] {
  const [original] = namespaces;
  if (original === undefined) return [];
  const all = unscoped(tx);
  if (namespaces.includes(namespace) || isInUse(all, namespace))
    throw new ClusterError(
      'ALREADY_EXISTS',
      `namespace ${namespace} is in use, and the clone needs one of its own: choose another name`,
    );
  const model = NetworkSpec.create(all.byName('network', namespaceNetwork(original))?.spec);
  const name = namespaceNetwork(namespace);
  const labels = { [stackLabel]: namespace, [namespaceLabel]: namespace };
  const isIpv6 = model.isIpv6 || model.subnets.some(({ subnet }) => subnet.includes(':'));
  const spec = { ...model, name, namespace, labels, isIpv6, subnets: [] };
  createNetwork(tx, id, checkedNetworkSpec(spec));
  tx.update('network', { ...findNetwork(tx, id), formerNamespaces: namespaces });
  return [StackChange.create({ type: 'network', name })];
}
