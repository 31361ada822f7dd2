/** Words for the data that the cluster loses with a node, for `node rm` on a manager and `leave` on the node. */
import type { NodeData } from './gen/tessera.ts';

const namedMax = 5;

/** "volumes a, b and others" */
function volumesText(names: readonly string[]): string {
  const shown = names.toSorted().slice(0, namedMax).join(', ');
  return `${names.length === 1 ? 'volume' : 'volumes'} ${shown}${names.length > namedMax ? ' and others' : ''}`;
}

/** What only this node has of cluster volumes, e.g. "the data of volume db"; empty = nothing. */
export function onlyCopiesText({ volumes, keptVolumes }: NodeData): string {
  const parts: string[] = [];
  if (volumes.length > 0) parts.push(`the data of ${volumesText(volumes)}`);
  if (keptVolumes.length > 0)
    parts.push(`the data that ${volumesText(keptVolumes)} had before a loss or a restore`);
  return parts.join(', and ');
}

/** For a node that has left the cluster or was removed; one line each. */
export function leftDataWarnings(data: NodeData, host: string): readonly string[] {
  const { localVolumes } = data;
  const local = localVolumes.length === 0 ? '' : `the data of local ${volumesText(localVolumes)}`;
  return [onlyCopiesText(data), local]
    .filter((text) => text !== '')
    .map((text) => `${text} is no longer in the cluster: it was only on ${host}`);
}
