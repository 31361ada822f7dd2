/** Finds a volume's mirror in the reports of the nodes, when its record may be old. Pure. */
import { MirrorPhase, VolumeMirror, heldCopy, mirrorCopy } from '#proto';
import type { HeldMirror, Node, Volume } from '#proto';

interface Found extends HeldMirror {
  readonly node: Node;
  readonly sizeBytes: number;
}

/** `none`: the newest data has no mirror. `unsure`: a copy that has not been reported may be newer. */
export type FoundMirror =
  | { readonly kind: 'none' | 'unsure' }
  | { readonly kind: 'found'; readonly nodeId: string; readonly mirror: VolumeMirror };

/** Later than any order that a node may still have. */
const epochGap = 1_000;

export function findMirror(volume: Volume, nodes: readonly Node[]): FoundMirror {
  const all = nodes
    .flatMap((node): Found[] => {
      const { mirror, disk } = mirrorCopy(volume, node) ?? {};
      return mirror === undefined ? [] : [{ ...mirror, node, sizeBytes: disk?.sizeBytes ?? 0 }];
    })
    .toSorted((a, b) => b.sinceEpoch - a.sinceEpoch || b.epoch - a.epoch);
  const [last] = all;
  if (last === undefined) return { kind: 'none' };
  const isLater = (node: Node): boolean =>
    mirrorCopy(volume, node) === undefined &&
    (heldCopy(volume, node)?.epoch ?? 0) > last.sinceEpoch;
  if (nodes.some(isLater)) return { kind: 'none' };
  // The last mirror has no data yet, and its primary is here to say so.
  const isPrimaryHere = last.isPrimary || nodes.some(({ id }) => id === last.peerId);
  const hasData = all.some((one) => one.sinceEpoch === last.sinceEpoch && one.isComplete);
  if (isPrimaryHere && !hasData) return { kind: 'none' };
  // Hosts that have joined again have other ids, so the copies are matched by the ids that they have stored.
  const namedBy = ({ peerId }: Found): readonly Found[] =>
    all.filter((one) => one.sinceEpoch === last.sinceEpoch && one.nodeId === peerId);
  const peerOf = (copy: Found): Found | undefined =>
    namedBy(copy).find(({ peerId }) => peerId === copy.nodeId);
  // A primary that is alone may not have heard of its new secondary yet.
  const unaware = last.phase === MirrorPhase.ALONE ? namedBy(last)[0] : undefined;
  const primary = last.isPrimary ? last : (peerOf(last) ?? unaware);
  const secondary = primary && peerOf(primary);
  // Only its own answer ends that phase, so the other copy cannot have taken over.
  const isAlone = last.phase === MirrorPhase.ALONE && (last.isPrimary || primary !== undefined);
  if (primary === undefined || primary.isUnformatted || (!isAlone && secondary === undefined))
    return { kind: 'unsure' };
  const mirror = VolumeMirror.create({
    sinceEpoch: last.sinceEpoch,
    epoch: last.epoch + epochGap,
    phase: isAlone ? MirrorPhase.ALONE : MirrorPhase.MEETING,
    secondaryId: secondary?.node.id ?? '',
    pairing: secondary === undefined ? last.pairing + epochGap : last.pairing,
    sizeBytes: Math.max(primary.sizeBytes, secondary?.sizeBytes ?? 0),
  });
  return { kind: 'found', nodeId: primary.node.id, mirror };
}
