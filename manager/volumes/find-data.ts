/** Finds a volume's data in the reports of the nodes, when its record may be wrong. Pure. */
import { CopyPhase, NodeState, heldCopy } from '#proto';
import type { HeldCopy, Node, Volume } from '#proto';
import { isLeaving } from '../base/tasks/volume-location.ts';
import { isComplete } from './volume-changes.ts';

export interface FoundCopy extends HeldCopy {
  readonly node: Node;
}

interface SearchResult {
  /** The newest complete copy, if it is at least as new as the record. */
  readonly newest: FoundCopy | undefined;
  /** Nodes of the cluster that have not reported their copies. */
  readonly silent: readonly Node[];
  /** Host names of former managers that have not joined again. */
  readonly absent: readonly string[];
  /** No node that is away can have newer data. */
  readonly isCertain: boolean;
}

/** Newest first. Of two copies with one epoch, the one that was only received is the target of an abandoned move. */
export function copiesOf(volume: Volume, nodes: readonly Node[]): readonly FoundCopy[] {
  return nodes
    .flatMap((node) => {
      const held = heldCopy(volume, node);
      return held === undefined ? [] : [{ ...held, node }];
    })
    .toSorted((a, b) => b.epoch - a.epoch || b.phase - a.phase);
}

/** By volume id, the copy with the highest epoch that tasks have used. */
export function lastUsedCopies(nodes: readonly Node[]): ReadonlyMap<string, FoundCopy> {
  const found = new Map<string, FoundCopy>();
  for (const node of nodes)
    for (const copy of node.description?.volumeReport?.copies ?? [])
      if (copy.phase === CopyPhase.OPEN && copy.epoch > (found.get(copy.volumeId)?.epoch ?? 0))
        found.set(copy.volumeId, { ...copy, node });
  return found;
}

/** Whether the copy is the data that the record describes, on whatever node it is now. */
function isRecorded(volume: Volume, { node, epoch, phase }: FoundCopy): boolean {
  if (volume.nodeId === '' || epoch > volume.epoch) return false;
  if (node.id === volume.nodeId) return epoch === 0 || epoch >= volume.sinceEpoch;
  if (volume.oldCopies.some(({ nodeId }) => nodeId === node.id)) return false;
  const since = volume.sinceEpoch || volume.epoch;
  return phase === CopyPhase.RECEIVED ? epoch === since : epoch >= since;
}

/** After a cluster restore, when the data may have moved any number of times since the record was written. */
export function searchData(volume: Volume, nodes: readonly Node[]): SearchResult {
  const copies = copiesOf(volume, nodes);
  const newest = copies.find(
    (copy) => isComplete(copy) && (copy.epoch > volume.epoch || isRecorded(volume, copy)),
  );
  const silent = nodes.filter(({ description }) => description?.volumeReport === undefined);
  const hosts = new Set(nodes.map(({ description }) => description?.hostname));
  const absent = (volume.search?.formerManagers ?? []).filter((host) => !hosts.has(host));
  const isLast = ({ epoch, phase }: FoundCopy): boolean => {
    if (phase === CopyPhase.OPEN) return true;
    if (phase === CopyPhase.RECEIVED) return epoch <= volume.epoch || absent.length === 0;
    // It was closed for a move, so another node has newer data unless that move was never completed.
    const isTarget = (other: FoundCopy): boolean => !isComplete(other) && other.epoch === epoch + 1;
    return epoch < volume.epoch || copies.some(isTarget);
  };
  const isCertain =
    silent.length === 0 && (newest === undefined ? absent.length === 0 : isLast(newest));
  return { newest, silent, absent, isCertain };
}

/**
 * The ready node that has the very data of a lost node: the same host after it has joined again, or the target of a
 * move whose last pass was complete.
 */
export function findSuccessor(
  volume: Volume,
  lost: Node | undefined,
  nodes: readonly Node[],
): Node | undefined {
  const isSuccessor = (copy: FoundCopy): boolean => {
    const { node, epoch, phase } = copy;
    if (node.status?.state !== NodeState.READY || !isComplete(copy)) return false;
    if (isLeaving(volume) && node.id === volume.move?.nodeId)
      return phase === CopyPhase.RECEIVED && epoch === volume.epoch + 1;
    // Another host may be a clone of the lost one, which can still come back.
    const isSameHost =
      lost === undefined || lost.description?.hostname === node.description?.hostname;
    return isSameHost && isRecorded(volume, copy);
  };
  return copiesOf(volume, nodes).find(isSuccessor)?.node;
}
