/** The output of `why` for a volume. */
import type { Ms } from '#lib';
import { VolumeOperationKind, isServed } from '#proto';
import type { Node, Volume } from '#proto';
import { nameOf } from '#client/lists';
import { secondCopyText } from '#spec/mirror-text';
import { mirrorAdoptionText, takeoverText } from '#spec/mirror-troubles';
import { operationStates, standbyText, usageOf, usageText } from '#spec/volume-text';
import {
  adoptionText,
  givenUpOperation,
  isDataAway,
  troubleText,
  troublesOf,
} from '#spec/volume-troubles';
import type { VolumeContext } from '#spec/volume-troubles';
import { missingFolder, moveText } from './volumes.ts';

export interface VolumeExplanation {
  readonly volumeId: string;
  readonly volumeName: string;
  /** One line about where and how large it is. */
  readonly state: string;
  /** What happens to it, and what is wrong, one line each. */
  readonly notes: readonly string[];
}

function lossNotes(volume: Volume, nodes: readonly Node[], context: VolumeContext): string[] {
  if (volume.search !== undefined) {
    const way = mirrorAdoptionText(
      volume,
      context,
      nodes.map(({ id }) => id),
    );
    const ways = way === undefined ? '' : `: bring back the hosts of both copies, or ${way}`;
    return [`its data has not been located since the cluster was restored${ways}`];
  }
  // A clone that has failed never had data.
  const isUnmade = givenUpOperation(volume, context)?.kind === VolumeOperationKind.CLONE;
  if (isUnmade || !isDataAway(volume, context)) return [];
  const takeover = takeoverText(volume, context);
  if (takeover !== undefined) return [`its data is not at hand: ${takeover}`];
  const missing = missingFolder(volume, nodes);
  const adoption = adoptionText(volume, context);
  const isRemoved = context.node(volume.nodeId) === undefined;
  let loss = isRemoved ? 'its node was removed: join it again' : 'its node is down: wait for it';
  if (missing) loss = `its data is missing: mount its disk or put ${missing} back`;
  return [
    `${loss}, ${adoption ? `${adoption}, ` : ''}or restore a backup ('tsctl volume restore ${nameOf(volume)} FILE')`,
  ];
}

/** `services`: the names of those that mount it. */
export function explainVolume(
  volume: Volume,
  services: readonly string[],
  nodes: readonly Node[],
  nowMs: Ms,
): VolumeExplanation {
  const { nodeId, operation, spec } = volume;
  const context: VolumeContext = { nowMs, node: (id) => nodes.find((one) => one.id === id) };
  const hostnames = new Map(nodes.map((node) => [node.id, node.description?.hostname || node.id]));
  const hostOf = (id: string): string => hostnames.get(id) ?? id;
  const standby = standbyText(volume, nowMs, hostOf);
  const second = secondCopyText(volume, hostOf);
  const isExternal = Object.keys(spec?.options ?? {}).length > 0;
  const unplaced = isExternal ? 'mounted by each node' : 'on no node until its first task starts';
  const state = [
    nodeId === '' ? unplaced : `on ${hostOf(nodeId)}`,
    isServed(volume) && 'tasks on any node mount it by NFS',
    usageText(usageOf(volume, context.node(nodeId))),
    second && `second copy: ${second}`,
    standby && `standby copy: ${standby}`,
  ];
  const move = moveText(volume, hostnames);
  const isWaiting = (nodeId === '' && !isExternal) || isDataAway(volume, context);
  const notes = [
    ...lossNotes(volume, nodes, context),
    operation === undefined ? '' : `it ${operationStates[operation.kind]}`,
    move && `move: ${move}`,
    ...troublesOf(volume, context).map(troubleText),
    isWaiting && services.length > 0 ? `for its tasks, see 'tsctl why ${services[0]}'` : '',
  ];
  return {
    volumeId: volume.id,
    volumeName: nameOf(volume),
    state: state.filter(Boolean).join('; '),
    notes: notes.filter(Boolean),
  };
}

export const volumeExplanationText = ({ volumeName, state, notes }: VolumeExplanation): string =>
  [`volume ${volumeName}: ${state}`, ...(notes.length > 0 ? notes : ['no problems'])]
    .map((line) => `${line}\n`)
    .join('');
