/** What can be wrong with a volume that has two copies, and the remedy. Alerts, `tsctl why` and the dashboard share these words. */
import { humanMemory } from '#lib';
import { MirrorPhase, NodeState, VolumeOperationKind, volumeTunnelPort } from '#proto';
import { hasTwoCopies, maySecondaryBeNewer, mirrorCopy, wantsTwoCopies } from '#proto';
import type { Node, Volume, VolumeMirror } from '#proto';
import { mirrorObstacle } from './mirror-text.ts';
import { ageText, hostOf } from './volume-text.ts';
import type { Trouble, VolumeContext } from './volume-text.ts';

const { ALONE, ARMING } = MirrorPhase;

const nameOf = ({ spec, id }: Volume): string => spec?.name ?? id;
const isReady = ({ node }: VolumeContext, id: string): boolean =>
  node(id)?.status?.state === NodeState.READY;
const isAlone = ({ phase }: VolumeMirror): boolean => phase === ALONE || phase === ARMING;

const checkPort = `check port ${volumeTunnelPort}/udp between the nodes with 'tsctl doctor network'`;
const remake = (name: string): string =>
  `'tsctl volume update --copies 1 ${name}' and then 'tsctl volume update --copies 2 ${name}' make a new second copy`;

/** For a volume whose own copy is away or has failed: what happens by itself; undefined if its second copy cannot take over. */
export function takeoverText(volume: Volume, context: VolumeContext): string | undefined {
  const { mirror, search } = volume;
  if (mirror === undefined || search !== undefined || isAlone(mirror)) return undefined;
  if (mirror.secondaryAttachment === '' || !isReady(context, mirror.secondaryId)) return undefined;
  return `its second copy on ${hostOf(context, mirror.secondaryId)} has every write, and takes over by itself; if it still reaches the first copy, that takes 30 seconds`;
}

/** The first of these nodes that is ready and has a complete copy. */
export function adoptableCopy(
  volume: Volume,
  nodeOf: VolumeContext['node'],
  nodeIds: readonly string[] = [volume.mirror?.secondaryId ?? ''],
): Node | undefined {
  const { mirror } = volume;
  return nodeIds
    .map(nodeOf)
    .find(
      (node) =>
        node?.status?.state === NodeState.READY &&
        mirrorCopy(volume, node)?.mirror?.isComplete === true &&
        !(node.id === mirror?.secondaryId && mirror.syncedPercent > 0),
    );
}

/** How to go on with the copy on one of these nodes, by default the second one; undefined if that is not possible. */
export function mirrorAdoptionText(
  volume: Volume,
  context: VolumeContext,
  nodeIds?: readonly string[],
): string | undefined {
  const { mirror, search } = volume;
  const node = adoptableCopy(volume, context.node, nodeIds);
  if (node === undefined) return undefined;
  const host = hostOf(context, node.id);
  const sinceMs = mirror && !search && isAlone(mirror) ? mirror.singleSinceMs : 0;
  const lacks =
    sinceMs === 0
      ? 'may lack writes'
      : `has had no writes for at least ${ageText(context.nowMs - sinceMs)}`;
  return `use the copy on ${host}, which ${lacks} ('tsctl volume adopt ${nameOf(volume)} ${host}')`;
}

/** The volume's node is there, and its copy is not known to be current, so that tasks wait. */
function unprovenTrouble(
  volume: Volume,
  mirror: VolumeMirror,
  context: VolumeContext,
): Trouble | undefined {
  const { nodeId } = volume;
  if (!maySecondaryBeNewer(mirror)) return undefined;
  const [home, other] = [nodeId, mirror.secondaryId].map((id) => hostOf(context, id));
  const isGone = context.node(mirror.secondaryId) === undefined;
  const wait = isGone ? `join the host with that copy again` : `start ${other}`;
  const ways = [
    isReady(context, mirror.secondaryId) ? `wait until they have connected, ${checkPort}` : wait,
    mirrorAdoptionText(volume, context, [nodeId, mirror.secondaryId]),
  ];
  return {
    isCritical: true,
    summary: `volume ${nameOf(volume)} waits for its other copy`,
    cause: `the copy on ${home} was restarted or has failed, so the one on ${other} may have later writes${mirror.error && `; ${mirror.error}`}`,
    remedy: takeoverText(volume, context) ?? ways.filter(Boolean).join(', or '),
  };
}

/** Why the mirror has not begun. */
function unbegun(volume: Volume, context: VolumeContext): readonly [cause: string, remedy: string] {
  const { failedOperation: failed, nodeId } = volume;
  const name = nameOf(volume);
  if (failed?.kind === VolumeOperationKind.MIRROR)
    return [failed.error, `remove the cause, and run 'tsctl volume update --copies 2 ${name}'`];
  const node = context.node(nodeId);
  const obstacle = node && mirrorObstacle(node);
  if (obstacle !== undefined)
    return [obstacle, `repair that, or run 'tsctl volume move ${name} NODE'`];
  return [
    'the second one is made once it has data and a size, and is not being moved or changed',
    `see 'tsctl volume inspect --pretty ${name}'`,
  ];
}

function lagging(
  volume: Volume,
  { secondaryId, error, unfitSinceMs, syncedPercent }: VolumeMirror,
  context: VolumeContext,
): readonly [cause: string, remedy: string] {
  const name = nameOf(volume);
  if (secondaryId === '')
    return [
      error || 'no node has been chosen for the second one yet',
      `add or uncordon a node that has DRBD and room and can run its tasks, or run 'tsctl volume update --copies 1 ${name}'`,
    ];
  const host = hostOf(context, secondaryId);
  const replaced = 'after five minutes, another node gets a new copy if one can take it';
  if (!isReady(context, secondaryId))
    return [error || `node ${host} is not ready`, `start ${host}; ${replaced}`];
  if (unfitSinceMs === 0)
    return [
      `the copy on ${host} is catching up (${syncedPercent}%)`,
      `wait; 'tsctl volume ls' shows the progress`,
    ];
  if (error !== '') return [error, `remove the cause; ${replaced}`];
  return [`the copy on ${host} does not connect`, `${checkPort}; ${remake(name)}`];
}

/** For a volume whose node is there: it has fewer current copies than it should. */
export function oneCopyTrouble(volume: Volume, context: VolumeContext): Trouble | undefined {
  const { mirror, nodeId, search } = volume;
  if (nodeId === '' || search !== undefined || hasTwoCopies(volume)) return undefined;
  const unproven = mirror && unprovenTrouble(volume, mirror, context);
  if (unproven !== undefined || !wantsTwoCopies(volume)) return unproven;
  const [cause, remedy] = mirror ? lagging(volume, mirror, context) : unbegun(volume, context);
  const held = mirror?.isHeld ? '; its first task waits up to two minutes for the second copy' : '';
  return {
    isCritical: false,
    summary: `volume ${nameOf(volume)} has only one current copy`,
    cause: cause + held,
    remedy,
  };
}

/** Both copies are current, but the second one's node could not run the tasks. */
export function takeoverTrouble(volume: Volume): Trouble | undefined {
  if (!hasTwoCopies(volume) || !volume.mirror?.error) return undefined;
  return {
    isCritical: false,
    summary: `the tasks of volume ${nameOf(volume)} may not start after a failover`,
    cause: volume.mirror.error,
    remedy: `repair that node, or make room on it; ${remake(nameOf(volume))}, on the best node`,
  };
}

export function differenceTrouble(volume: Volume, context: VolumeContext): Trouble | undefined {
  const { mirror, nodeId } = volume;
  if (!mirror?.comparison?.differentBytes) return undefined;
  const [home, other] = [nodeId, mirror.secondaryId].map((id) => hostOf(context, id));
  return {
    isCritical: true,
    summary: `the copies of volume ${nameOf(volume)} differ`,
    cause: `their last comparison found ${humanMemory(mirror.comparison.differentBytes)} that are not the same on ${home} and ${other}`,
    remedy: `look for disk errors with 'dmesg' on both, and check the data with a backup; if that on ${home} is sound, ${remake(nameOf(volume))}`,
  };
}
