/** The data that the cluster loses with a node, for `node drain`, `node rm` and `leave`. */
import { CopyPhase } from './gen/tessera.ts';
import type { Node, NodeData, Volume } from './gen/tessera.ts';

const namedMax = 5;

/** Whether the node keeps data that the volume had before a loss or a restore. */
export function keepsEarlierData(volume: Volume, node: Node): boolean {
  return (
    volume.oldCopies.some(({ isKept, nodeId }) => isKept && nodeId === node.id) ||
    (node.description?.volumeReport?.copies ?? []).some(
      ({ volumeId, phase }) => volumeId === volume.id && phase === CopyPhase.SET_ASIDE,
    )
  );
}

/** "volumes a, b and others" */
function volumesText(names: readonly string[]): string {
  const shown = names.toSorted().slice(0, namedMax).join(', ');
  return `${names.length === 1 ? 'volume' : 'volumes'} ${shown}${names.length > namedMax ? ' and others' : ''}`;
}

/** What only this node has of cluster volumes, e.g. "the data of volume db"; empty = nothing. */
export function onlyCopiesText(data: NodeData): string {
  const { volumes, keptVolumes, lastStandbys, lastCopies } = data;
  const parts: string[] = [];
  if (volumes.length > 0) parts.push(`the data of ${volumesText(volumes)}`);
  if (lastCopies.length > 0) parts.push(`what may be the last copy of ${volumesText(lastCopies)}`);
  if (lastStandbys.length > 0)
    parts.push(`the standby copy of ${volumesText(lastStandbys)}, whose data is not at hand`);
  if (keptVolumes.length > 0)
    parts.push(`the data that ${volumesText(keptVolumes)} had before a loss or a restore`);
  return parts.join(', and ');
}

/** For a node that has left the cluster or was removed; one line each. */
export function leftDataWarnings(data: NodeData, host: string): readonly string[] {
  const { localVolumes, standbys, secondCopies } = data;
  const volumes = data.volumes.filter((name) => !secondCopies.includes(name));
  const local = localVolumes.length === 0 ? '' : `the data of local ${volumesText(localVolumes)}`;
  const lost = [onlyCopiesText({ ...data, volumes }), local]
    .filter((text) => text !== '')
    .map((text) => `${text} is no longer in the cluster: it was only on ${host}`);
  const standby = `the standby copy of ${volumesText(standbys)} was on ${host}: see 'tsctl volume ls' for the new one`;
  const second = `one of the two copies of ${volumesText(secondCopies)} was on ${host}: see 'tsctl volume ls' for the new one`;
  return [
    ...lost,
    ...(standbys.length > 0 ? [standby] : []),
    ...(secondCopies.length > 0 ? [second] : []),
  ];
}
