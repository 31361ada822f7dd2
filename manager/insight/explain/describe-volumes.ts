/** Describes the state of the volumes that a task is waiting for. */
import { TaskState, VolumeMovePhase, clusterVolumesOf } from '#proto';
import type { Task, Volume } from '#proto';
import { shellQuote } from '#scheduler';
import { stateOf } from '../../tasks/task-state.ts';
import { isLost } from '../../volumes/location.ts';
import type { ClusterSnapshot } from './cluster-snapshot.ts';

/** One line for each volume that is moving or lost. */
export function volumeDetails(snapshot: ClusterSnapshot, task: Task): readonly string[] {
  if (stateOf(task) > TaskState.RUNNING) return [];
  return clusterVolumesOf(task).flatMap((name) => {
    const volume = snapshot.image.byName('volume', name);
    if (volume === undefined) return [];
    const text = lossText(snapshot, task, volume) ?? moveText(snapshot, volume);
    return text === undefined ? [] : [text];
  });
}

function lossText(snapshot: ClusterSnapshot, task: Task, volume: Volume): string | undefined {
  if (stateOf(task) !== TaskState.PENDING || !isLost(volume, (id) => snapshot.node(id)))
    return undefined;
  const name = volume.spec?.name ?? volume.id;
  const isRemoved = snapshot.node(volume.nodeId) === undefined;
  const host = snapshot.nodeName(volume.nodeId);
  return (
    `volume ${name} is on ${host}, which ${isRemoved ? 'was removed from the cluster' : 'is down'}: ` +
    `${isRemoved ? '' : 'wait for the node, '}restore a backup ('tsctl volume restore ${shellQuote(name)} FILE'), ` +
    `or start empty ('tsctl service update --on-volume-loss empty ${shellQuote(task.serviceName)}')`
  );
}

function moveText(snapshot: ClusterSnapshot, { spec, nodeId, move }: Volume): string | undefined {
  if (move === undefined) return undefined;
  const name = spec?.name ?? '';
  const [from, to] = [nodeId, move.nodeId].map((id) => snapshot.nodeName(id));
  if (move.nodeId === '') return `volume ${name} must leave ${from}, and no other node is suitable`;
  const isAhead = move.phase === VolumeMovePhase.AHEAD;
  const how = isAhead ? 'while the task runs' : 'where the task will start';
  const error = move.error === '' ? '' : `; the last attempt failed: ${move.error}`;
  return `volume ${name} is being copied from ${from} to ${to}, ${how}${error}`;
}
