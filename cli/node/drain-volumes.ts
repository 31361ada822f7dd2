/** What a drain does with data: cluster volumes leave the node, and everything else stays behind. */
import { hasCode } from '#lib';
import { NodeState, keepsEarlierData, maySecondaryBeNewer } from '#proto';
import type { Node, Volume } from '#proto';
import type { Connection } from '#client/connection';
import { listTasks, listVolumes, nameOf } from '#client/lists';
import { stayingLines } from '#client/staying-data';
import { sortTasks } from '../service/task-list.ts';
import { moveText } from '../volume/volumes.ts';
import { isLeft, isWanted } from './drain-budgets.ts';

/** None if the managers are older than cluster volumes. */
export function clusterVolumes(connection: Connection): Promise<readonly Volume[]> {
  return listVolumes(connection).catch((error: unknown) => {
    if (hasCode(error, 'UNIMPLEMENTED')) return [];
    throw error;
  });
}

/** Why the data is still on the node that is being drained. */
export function whyVolumeLeft(volume: Volume, node: Node): string {
  if (isSecondCopyNeeded(volume, node))
    return `its other copy is not known to be current: see 'tsctl why --volume ${nameOf(volume)}'`;
  if (node.status?.state !== NodeState.READY) return 'the node must be up to send it';
  if ((volume.move?.nodeId ?? '') !== '') return moveText(volume, new Map());
  const failed = volume.failedMoves.at(-1);
  if (failed !== undefined)
    return `its last move failed: ${failed.error}; start another with 'tsctl volume move ${nameOf(volume)} NODE'`;
  const copies = node.description?.volumeReport?.copies;
  if (
    volume.search !== undefined ||
    copies?.some(({ volumeId }) => volumeId === volume.id) === false
  )
    return "its data has not been found: see 'tsctl why SERVICE'";
  return "no other node can run its tasks: see 'tsctl node ls' and the constraints of its service";
}

/** A line for each volume of which the node keeps earlier data that no other node has. */
export function keptCopyLines(volumes: readonly Volume[], node: Node, host: string): string[] {
  return volumes
    .filter((volume) => keepsEarlierData(volume, node))
    .map(
      (one) =>
        `the data that volume ${nameOf(one)} had before a loss or a restore stays on ${host}`,
    );
}

/** Whether the node has the volume's standby copy, and another one can take it. */
export const isStandbyLeaving = ({ standby, isRemoving }: Volume, node: Node): boolean =>
  standby?.nodeId === node.id && standby.targetId !== '' && !isRemoving;

/** A line for each standby copy that is still on the node. */
export function standbyLines(volumes: readonly Volume[], node: Node, host: string): string[] {
  return volumes.flatMap((volume) => {
    const { standby } = volume;
    if (standby?.nodeId !== node.id || volume.isRemoving) return [];
    const name = nameOf(volume);
    const next =
      standby.targetId === '' ? standby.error : 'another node does not have a complete one yet';
    return `the standby copy of volume ${name} is still on ${host}, and ${next}: see 'tsctl why --volume ${name}'`;
  });
}

/** A line for each second copy on the node. A drain does not wait for these, since the node may be back soon. */
export function secondCopyLines(volumes: readonly Volume[], node: Node, host: string): string[] {
  return volumes
    .filter(({ mirror, isRemoving }) => mirror?.secondaryId === node.id && !isRemoving)
    .map(
      (one) =>
        `the second copy of volume ${nameOf(one)} is on ${host}, so the volume has one copy while ${host} is off; if the node stays drained for five minutes, another one gets a new copy`,
    );
}

/** Whether the node's second copy may have writes that the first lacks, so that the node must stay on. */
export const isSecondCopyNeeded = ({ mirror, isRemoving }: Volume, node: Node): boolean =>
  mirror?.secondaryId === node.id && !isRemoving && maySecondaryBeNewer(mirror);

/** A line for each piece of data that does not follow its task. Call it before the drain stops the tasks. */
export async function stayingData(
  connection: Connection,
  refs: readonly string[],
): Promise<readonly string[]> {
  const lines = new Set<string>();
  for (const nodeRef of refs) {
    // The drain itself reports a wrong name.
    const tasks = await listTasks(connection, { nodeRef }).catch(() => []);
    // Tasks of global services have no slot, and do not move.
    for (const task of sortTasks(
      tasks.filter((one) => isLeft(one) && isWanted(one) && one.slot > 0),
    ))
      for (const line of stayingLines(task, nodeRef)) lines.add(line);
  }
  return [...lines];
}
