/** The data that the cluster loses with a node. */
import { MirrorPhase, Node, NodeData, NodeState } from '#proto';
import { isPresent, keepsEarlierData, mayHaveData, standbyCopy } from '#proto';
import { hasTwoCopies, maySecondaryBeNewer, mirrorCopy } from '#proto';
import type { Volume } from '#proto';
import { adoptableCopy } from '#spec/mirror-troubles';
import type { ReadTransaction } from '../store/types.ts';

/** Whether the volume's own node is known to have its data. */
function isAtHand(tx: ReadTransaction, volume: Volume): boolean {
  const home = tx.get('node', volume.nodeId);
  return home?.status?.state === NodeState.READY && isPresent(volume, home);
}

export function nodeDataOf(tx: ReadTransaction, nodeId: string): NodeData {
  const node = tx.get('node', nodeId) ?? Node.create({ id: nodeId });
  const volumes: string[] = [];
  const keptVolumes: string[] = [];
  const lastStandbys: string[] = [];
  const standbys: string[] = [];
  const lastCopies: string[] = [];
  const secondCopies: string[] = [];
  for (const volume of tx.list('volume')) {
    const name = volume.spec?.name ?? volume.id;
    if (volume.isRemoving) continue;
    const { mirror } = volume;
    if (mayHaveData(volume, node)) {
      volumes.push(name);
      const other = tx.get('node', mirror?.secondaryId ?? '');
      if (hasTwoCopies(volume) && other?.status?.state === NodeState.READY) secondCopies.push(name);
      continue;
    }
    const isSecondary = mirror?.secondaryId === nodeId;
    const isComplete = mirrorCopy(volume, node)?.mirror?.isComplete === true;
    const isCovered = isAtHand(tx, volume) && !(mirror && maySecondaryBeNewer(mirror));
    if (!isCovered && (isComplete || (isSecondary && mirror.phase !== MirrorPhase.ALONE)))
      lastCopies.push(name);
    else if (isSecondary) secondCopies.push(name);
    if (keepsEarlierData(volume, node)) keptVolumes.push(name);
    // The record may be ahead of the node's report, or have forgotten the copy.
    const isRecorded = volume.standby?.nodeId === nodeId;
    const hasStandby = isRecorded || Boolean(standbyCopy(volume, node)?.epoch);
    if (hasStandby && !isAtHand(tx, volume)) lastStandbys.push(name);
    else if (isRecorded) standbys.push(name);
  }
  const localVolumes = node.description?.volumes ?? [];
  return NodeData.create({
    volumes,
    keptVolumes,
    localVolumes,
    lastStandbys,
    standbys,
    lastCopies,
    secondCopies,
  });
}

/** E.g. "'tsctl volume adopt db' uses its standby copy", for the volumes of a lost node; empty if none has one. */
export function adoptionAdvice(tx: ReadTransaction, nodeId: string): string {
  const nodeOf = (id: string): Node | undefined => tx.get('node', id);
  for (const volume of tx.list('volume')) {
    const isStuck = volume.nodeId === nodeId && !volume.isRemoving && !hasTwoCopies(volume);
    const other = isStuck ? adoptableCopy(volume, nodeOf) : undefined;
    if (other !== undefined)
      return `'tsctl volume adopt ${volume.spec?.name ?? volume.id} ${other.description?.hostname || other.id}' uses the second copy, which may lack writes`;
  }
  const [first, ...others] = [...tx.list('volume')].filter(
    (volume) => volume.nodeId === nodeId && Boolean(volume.standby?.nodeId) && !volume.isRemoving,
  );
  if (first === undefined) return '';
  const more = others.length === 0 ? '' : ` (${others.length} more in 'tsctl volume ls')`;
  return `'tsctl volume adopt ${first.spec?.name ?? first.id}' uses the standby copy${more}`;
}
