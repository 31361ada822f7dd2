/** Namespaces, DNS names and port maps on networks. */
import type { NetworkAddress, ServiceSpec } from '#proto';
import { namespaceLabel, namespaceNetwork } from '#spec/namespace';
import type { ReadTransaction } from '../../store/types.ts';

const hasNamespace = (tx: ReadTransaction, networkId: string): boolean =>
  (tx.get('network', networkId)?.spec?.namespace ?? '') !== '';

/** A service belongs to the first of its networks that has a namespace. On the others it has no DNS names. */
export function isGuestOn(
  tx: ReadTransaction,
  spec: ServiceSpec | undefined,
  networkId: string,
): boolean {
  if (!hasNamespace(tx, networkId)) return false;
  const home = spec?.task?.networks.find(({ network }) => hasNamespace(tx, network));
  return home !== undefined && home.network !== networkId;
}

/** As `Task.uses_names`. */
export function usesNames(tx: ReadTransaction, networks: readonly NetworkAddress[]): boolean {
  return networks.some(({ networkId }) => {
    const [named] = tx.byIndex('service', 'namedNetwork', networkId);
    return named !== undefined || hasNamespace(tx, networkId);
  });
}

/** As `Task.uses_selectors`. */
export function usesSelectors(tx: ReadTransaction, networks: readonly NetworkAddress[]): boolean {
  return networks.some(({ networkId }) => {
    const [selecting] = tx.byIndex('service', 'selectingNetwork', networkId);
    return selecting !== undefined;
  });
}

/**
 * As `NetworkService.labels`. Anyone can give a service any label and a network any namespace, so the namespace counts
 * only on the network whose name proves the role for it.
 */
export function policyLabelsOf(
  tx: ReadTransaction,
  spec: ServiceSpec | undefined,
): Readonly<Record<string, string>> {
  const home = spec?.task?.networks.find(({ network }) => hasNamespace(tx, network));
  const { name, namespace = '' } = tx.get('network', home?.network ?? '')?.spec ?? {};
  if (name !== namespaceNetwork(namespace)) return {};
  return { ...spec?.labels, [namespaceLabel]: namespace };
}
