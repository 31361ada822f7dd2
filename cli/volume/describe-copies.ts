/** The copies of a volume besides the one in use. */
import { CopyPhase } from '#proto';
import type { HeldCopy, Node, Volume, VolumeCopy } from '#proto';

const keptText = 'kept until the volume is removed';

function fateOf({ isKept, expiresAtMs }: VolumeCopy): string {
  if (isKept) return keptText;
  if (expiresAtMs === 0) return 'about to be deleted';
  return `from before a move, kept until ${new Date(expiresAtMs).toISOString()}`;
}

/** One line for each, e.g. "host2:/PATH/_data.1, kept until the volume is removed". */
export function describeCopies(volume: Volume, nodes: readonly Node[]): readonly string[] {
  return nodes.flatMap(({ id, description }) => {
    const host = description?.hostname || id;
    const recorded = volume.oldCopies.filter(({ nodeId }) => nodeId === id);
    const report = description?.volumeReport;
    if (report === undefined) return recorded.map((copy) => `${host}, ${fateOf(copy)}`);
    const isInUse =
      volume.search === undefined && (id === volume.nodeId || id === volume.move?.nodeId);
    const describe = ({ epoch, phase, folder }: HeldCopy): readonly string[] => {
      const path = `${host}:${report.directory}/${volume.id}/${folder || '_data'}`;
      if (phase === CopyPhase.SET_ASIDE) return [`${path}, ${keptText}`];
      if (isInUse) return [];
      if (phase === CopyPhase.RECEIVING) return [`${path}, incomplete`];
      const copy = recorded.find((one) => one.epoch === epoch);
      return [`${path}, ${copy === undefined ? keptText : fateOf(copy)}`];
    };
    return report.copies.filter(({ volumeId }) => volumeId === volume.id).flatMap(describe);
  });
}
