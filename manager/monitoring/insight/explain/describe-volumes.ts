/** Describes the state of the volumes that a task is waiting for. */
import { durationText, humanMemory } from '#lib';
import { NodeState, TaskState, VolumeLossAction, VolumeMovePhase, isServed } from '#proto';
import { VolumeOperationKind, diskOf, isMissing, wantsTwoCopies } from '#proto';
import { clusterVolumesOf, mountDisksOf } from '#spec/template/task-templates';
import { handoverText, mirrorObstacle } from '#spec/mirror-text';
import { mirrorAdoptionText, takeoverText } from '#spec/mirror-troubles';
import { operationStates } from '#spec/volume-text';
import { adoptionText, givenUpOperation, troubleText, troublesOf } from '#spec/volume-troubles';
import type { VolumeContext } from '#spec/volume-troubles';
import type { Node, Task, Volume } from '#proto';
import { shellQuote } from '#scheduler';
import { isWaitingForNode, stateOf } from '../../../base/tasks/task-state.ts';
import { copiesOf, searchData } from '../../../volumes/find-data.ts';
import { isLost } from '../../../base/tasks/volume-location.ts';
import { diskObstacle } from '../../../volumes/plan-operation.ts';
import { lossDelayMs, stopsMax } from '../../../volumes/plan-volume.ts';
import { servingObstacle } from '../../../volumes/served-volumes.ts';
import { standbyFor } from '../../../volumes/volume-users.ts';
import { isComplete } from '../../../volumes/volume-changes.ts';
import type { ClusterSnapshot } from '../../../base/objects/cluster-snapshot.ts';

/** Nodes that are named for a volume without a place. */
const obstaclesMax = 3;

const contextOf = (snapshot: ClusterSnapshot): VolumeContext => ({
  nowMs: snapshot.nowMs,
  node: (id) => snapshot.node(id),
});

/** Lines for each volume that moves or changes, is in trouble, has no place, or whose data is not at hand. */
export function volumeDetails(snapshot: ClusterSnapshot, task: Task): readonly string[] {
  if (stateOf(task) > TaskState.RUNNING) return [];
  return clusterVolumesOf(task).flatMap((name) => {
    const volume = snapshot.image.byName('volume', name);
    if (volume === undefined) return spaceLines(snapshot, task, name, undefined);
    const text =
      lossText(snapshot, task, volume) ??
      moveText(snapshot, volume) ??
      operationText(volume) ??
      failureText(snapshot, volume);
    return [
      ...(text === undefined ? [] : [text]),
      ...spaceLines(snapshot, task, name, volume),
      ...troublesOf(volume, contextOf(snapshot)).map(troubleText),
    ];
  });
}

function operationText({ spec, operation }: Volume): string | undefined {
  if (operation === undefined) return undefined;
  const tasks = operation.isStopping ? 'its tasks start afterwards' : 'its tasks keep running';
  return `volume ${spec?.name ?? ''} ${operationStates[operation.kind]}; ${tasks}`;
}

/** Why nodes cannot take a volume with a size that needs one. `volume`: undefined if the task would create it. */
function spaceLines(
  snapshot: ClusterSnapshot,
  task: Task,
  name: string,
  volume: Volume | undefined,
): readonly string[] {
  const needsNode = volume === undefined || volume.nodeId === '' || volume.move?.nodeId === '';
  if (!needsNode || !isWaitingForNode(task)) return [];
  const disk = volume
    ? (volume.disk ?? diskOf(volume.spec?.storage))
    : mountDisksOf(task).get(name);
  if (disk === undefined) return [];
  const { volumes } = snapshot.view;
  const roomOn = (node: Node): number =>
    Math.max(0, (node.description?.volumeReport?.freeBytes ?? 0) - volumes.pendingBytes(node));
  const others = [...snapshot.image.list('node')].filter(
    ({ id, status }) =>
      status?.state === NodeState.READY && id !== volume?.nodeId && id !== volume?.standby?.nodeId,
  );
  const isMirrored = volume ? wantsTwoCopies(volume) : mountDisksOf(task).get(name)?.isMirrored;
  const lackOf = (node: Node): string | undefined =>
    diskObstacle(node, disk, 0) ??
    (volume && servingObstacle(volume, node)) ??
    (isMirrored ? mirrorObstacle(node) : undefined);
  const lacks = others.flatMap((node) => lackOf(node) ?? []);
  const [largest] = others
    .filter((node) => lackOf(node) === undefined && roomOn(node) < disk.sizeBytes)
    .toSorted((a, b) => roomOn(b) - roomOn(a));
  const lines = lacks.slice(0, obstaclesMax);
  if (largest === undefined) return lines;
  const smaller =
    volume?.nodeId === '' ? `, or run 'tsctl volume update --size SIZE ${shellQuote(name)}'` : '';
  return [
    ...lines,
    `volume ${name} needs ${humanMemory(disk.sizeBytes)}, and ${snapshot.nodeName(largest.id)} can spare ${humanMemory(roomOn(largest))}: free disk space ('tsctl image prune'), add a node${smaller}`,
  ];
}

/** What happens by itself to a lost volume that has a standby copy. */
function failoverPlan(snapshot: ClusterSnapshot, task: Task, volume: Volume): string {
  const waiting = `its data has been away for ${durationText(lossDelayMs)}`;
  const service = snapshot.image.get('service', task.serviceId);
  if (service?.spec?.volumeLoss !== VolumeLossAction.STANDBY)
    return `; with 'tsctl service update --on-volume-loss standby ${shellQuote(task.serviceName)}' the standby copy is used by itself once ${waiting}`;
  return standbyFor(snapshot.image, task, volume) === undefined
    ? '; the standby copy is not used by itself, because its node lacks another volume of the task'
    : `; the standby copy is used by itself once ${waiting}`;
}

/** What is wrong, and what brings the data back, if anything can. */
type Loss = readonly [problem: string, remedy?: string];

function lossText(snapshot: ClusterSnapshot, task: Task, volume: Volume): string | undefined {
  // A task on another node goes on running, and waits for its files.
  if (stateOf(task) >= TaskState.READY && !isServed(volume)) return undefined;
  // A clone that has failed never had data.
  if (givenUpOperation(volume, contextOf(snapshot))?.kind === VolumeOperationKind.CLONE)
    return undefined;
  const nodes = [...snapshot.image.list('node')];
  const loss =
    volume.search === undefined ? lossOf(snapshot, volume) : searchOf(snapshot, volume, nodes);
  if (loss === undefined) return undefined;
  const [problem, remedy] = loss;
  const name = volume.spec?.name ?? volume.id;
  const takeover = takeoverText(volume, contextOf(snapshot));
  if (takeover !== undefined) return `volume ${name} ${problem}: ${takeover}`;
  const adoption = adoptionText(volume, contextOf(snapshot));
  // On its node, the standby copy is the one that gets adopted.
  const standbyId = adoption === undefined ? undefined : volume.standby?.nodeId;
  const copy = copiesOf(volume, nodes).find(
    (one) =>
      isComplete(one) && one.node.status?.state === NodeState.READY && one.node.id !== standbyId,
  );
  const host = copy && snapshot.nodeName(copy.node.id);
  const ways = [
    remedy,
    adoption ??
      mirrorAdoptionText(
        volume,
        contextOf(snapshot),
        nodes.map(({ id }) => id),
      ),
    host &&
      `use the copy on ${host}, which may be older ('tsctl volume adopt ${shellQuote(name)} ${shellQuote(host)}')`,
    `restore a backup ('tsctl volume restore ${shellQuote(name)} FILE')`,
    `or start empty ('tsctl service update --on-volume-loss empty ${shellQuote(task.serviceName)}')`,
  ];
  const plan =
    adoption && volume.standby?.nodeId && !volume.search
      ? failoverPlan(snapshot, task, volume)
      : '';
  return `volume ${name} ${problem}: ${ways.filter((way) => way !== undefined).join(', ')}${plan}`;
}

function lossOf(snapshot: ClusterSnapshot, volume: Volume): Loss | undefined {
  const node = snapshot.node(volume.nodeId);
  const host = snapshot.nodeName(volume.nodeId);
  if (isMissing(volume, node)) {
    const folder = `${node?.description?.volumeReport?.directory}/${volume.id}`;
    return [`is missing on ${host}`, `mount its disk or put ${folder} back`];
  }
  if (!isLost(volume, (id) => snapshot.node(id))) return undefined;
  return node === undefined
    ? [`is on ${host}, which was removed from the cluster`, 'join that host again']
    : [`is on ${host}, which is down`, 'wait for the node'];
}

function searchOf(snapshot: ClusterSnapshot, volume: Volume, nodes: readonly Node[]): Loss {
  const { newest, silent, absent } = searchData(volume, nodes);
  const problem = 'may have moved since the backup that the cluster was restored from';
  if (silent.length > 0) {
    const hosts = listed(silent.map(({ id }) => snapshot.nodeName(id)));
    return [
      `${problem}, and no report of volumes has come from ${hosts}`,
      "start or update tesserad there, remove nodes that are gone ('tsctl node rm --force NODE')",
    ];
  }
  const found =
    newest === undefined ? 'no node has it' : 'no node is known to have its newest data';
  const former = absent.length === 0 ? '' : `, such as ${listed(absent)},`;
  return [`${problem}, and ${found}`, `join the hosts that may have it${former} again`];
}

const listed = (hosts: readonly string[]): string =>
  `${hosts.slice(0, 5).join(', ')}${hosts.length > 5 ? ' and others' : ''}`;

function failureText(snapshot: ClusterSnapshot, volume: Volume): string | undefined {
  const failed = volume.failedMoves.at(-1);
  if (failed === undefined) return undefined;
  const name = volume.spec?.name ?? '';
  const stays = `volume ${name} stays on ${snapshot.nodeName(volume.nodeId)}`;
  const again = `start another with 'tsctl volume move ${shellQuote(name)} NODE'`;
  if (failed.nodeId === '') return `${stays}, because its move was cancelled: ${again}`;
  const next =
    failed.stopCount >= stopsMax ? `; it is not tried again while the task runs: ${again}` : '';
  return `${stays}, because its move to ${snapshot.nodeName(failed.nodeId)} failed: ${failed.error}${next}`;
}

function moveText(snapshot: ClusterSnapshot, volume: Volume): string | undefined {
  const { spec, nodeId, move } = volume;
  if (move === undefined) return undefined;
  const name = spec?.name ?? '';
  const [from, to] = [nodeId, move.nodeId].map((id) => snapshot.nodeName(id));
  if (move.nodeId === '') return `volume ${name} must leave ${from}, and no other node is suitable`;
  const handover = handoverText(volume);
  if (handover !== undefined) return `volume ${name} moves from ${from} to ${to}: ${handover}`;
  const isAhead = move.phase === VolumeMovePhase.AHEAD;
  const how = isAhead
    ? 'while the task runs'
    : isServed(volume)
      ? 'which will serve it'
      : 'where the task will start';
  const error = move.error === '' ? '' : `; the last attempt failed: ${move.error}`;
  return `volume ${name} is being copied from ${from} to ${to}, ${how}${error}`;
}
