/** Where the backups of a volume are, and whether they would survive its node. */
import { ClusterError } from '#lib';
import { MountKind, backupOwner, writtenMountsOf } from '#proto';
import type { Node, ServiceSpec, Volume } from '#proto';
import { satisfiesPlacement } from '#scheduler';
import { parseNodePath, sameNodeWarning } from '#spec/validation';
import { clusterOf, findNode } from '../base/objects/refs.ts';
import type { ReadTransaction } from '../store/types.ts';

/** From this cluster version on, an agent lists and reads archives, and its retention knows their owners. */
export const knowsOwners = (node: Node | undefined): boolean =>
  (node?.description?.storeVersion ?? 0) >= 6;

export function requireKnowsOwners(node: Node): Node {
  if (knowsOwners(node)) return node;
  const name = node.description?.hostname || node.id;
  throw new ClusterError(
    'FAILED_PRECONDITION',
    `node ${name} cannot list or read backups: update its tesserad`,
  );
}

export const ownerOfBackups = (tx: ReadTransaction, { id }: Volume): string =>
  backupOwner(clusterOf(tx).id, id);

/** Undefined unless `text` is NODE:/PATH. */
export function placeOnNode(
  tx: ReadTransaction,
  text: string,
): { readonly node: Node; readonly path: string } | undefined {
  const place = parseNodePath(text);
  return place && { node: requireKnowsOwners(findNode(tx, place.node)), path: place.path };
}

export const volumeBackupWarnings = (tx: ReadTransaction, volume: Volume | undefined): string[] =>
  sameNodeWarning(volume, (id) => tx.get('node', id)?.description?.hostname ?? id);

export function serviceBackupWarnings(tx: ReadTransaction, { task }: ServiceSpec): string[] {
  return writtenMountsOf(task).flatMap(({ kind, source }) => {
    const volume = kind === MountKind.CLUSTER ? tx.byName('volume', source) : undefined;
    const target = tx.get('node', volume?.spec?.backup?.nodeId ?? '');
    const mayMeet = target !== undefined && satisfiesPlacement(target, task?.placement);
    return mayMeet ? volumeBackupWarnings(tx, volume) : [];
  });
}
