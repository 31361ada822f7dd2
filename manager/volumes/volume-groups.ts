/** Volumes that one task mounts get their snapshots at one moment, since a database may spread over them. */
import { NodeState, hasSnapshots, isMissing } from '#proto';
import type { Volume } from '#proto';
import type { ReadTransaction } from '../store/types.ts';

/** Whether the volume's node can take a snapshot of its data now. */
export function canTakeSnapshot(tx: ReadTransaction, volume: Volume): boolean {
  const node = tx.get('node', volume.nodeId);
  const { isFresh, isRemoving, search, operation } = volume;
  const isUnsettled =
    isFresh || isRemoving || search !== undefined || operation?.isStopping === true;
  const isThere = node?.status?.state === NodeState.READY && !isMissing(volume, node);
  return hasSnapshots(volume) && !isUnsettled && isThere;
}

/** Splits the volumes into groups that tasks link, directly or not. Each group is on one node, and keeps the order. */
export function groupsOf(
  tx: ReadTransaction,
  volumes: readonly Volume[],
): readonly (readonly Volume[])[] {
  const leaders = new Map<string, string>();
  const leaderOf = (id: string): string => {
    const next = leaders.get(id);
    return next === undefined ? id : leaderOf(next);
  };
  const byNode = Map.groupBy(volumes, ({ nodeId }) => nodeId);
  for (const [nodeId, here] of byNode) {
    if (nodeId === '' || here.length === 1) continue;
    const ids = new Set(here.map(({ id }) => id));
    for (const task of tx.tasksOfNode(nodeId)) {
      const mounted = task.volumes.filter(
        ({ volumeId, isServed }) => ids.has(volumeId) && !isServed,
      );
      const [first = '', ...others] = new Set(mounted.map(({ volumeId }) => leaderOf(volumeId)));
      for (const other of others) leaders.set(other, first);
    }
  }
  return [...Map.groupBy(volumes, ({ id }) => leaderOf(id)).values()];
}

/** The volume, and the others on its node that tasks link it with. */
export function groupOf(tx: ReadTransaction, volume: Volume): readonly Volume[] {
  const others = [...tx.list('volume')].filter(
    ({ id, nodeId, isRemoving }) => nodeId === volume.nodeId && id !== volume.id && !isRemoving,
  );
  return groupsOf(tx, [volume, ...others])[0] ?? [volume];
}
