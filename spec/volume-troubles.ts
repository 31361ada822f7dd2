/** What can be wrong with a volume that has a size, and the remedy. Alerts, `tsctl why` and the dashboard share these words. */
import { durationText, humanMemory } from '#lib';
import type { Ms } from '#lib';
import { NodeState, VolumeOperationKind, volumeTunnelPort } from '#proto';
import { hasSnapshots, heldCopy, isMissing, isPresent, standbyCopy } from '#proto';
import type { Node, Volume, VolumeOperation } from '#proto';
import {
  ageText,
  failoverText,
  hostOf,
  idleRecordMs,
  operationNames,
  usageOf,
  usageText,
} from './volume-text.ts';
import type { Trouble, VolumeContext } from './volume-text.ts';
import { differenceTrouble, mirrorAdoptionText } from './mirror-troubles.ts';
import { oneCopyTrouble, takeoverText, takeoverTrouble } from './mirror-troubles.ts';

export type { Trouble, VolumeContext };

/** Above the 85 % at which a node deletes its own snapshots. */
export const nearlyFullShare = 0.9;
/** Writes fail a little before 100 %, and a node does not report small changes. */
export const fullShare = 0.98;

const hourMs: Ms = 3_600_000;
/** For this long, a failover or a failed restore is news. */
export const newsMs: Ms = 24 * hourMs;
/** What an update of a standby copy may take besides its period. */
const updateSlackMs: Ms = 30_000;
/** A first copy gets an hour, and another one for each such amount. */
const firstCopyBytesPerHour = 10 * 2 ** 30;

const nameOf = ({ spec, id }: Volume): string => spec?.name ?? id;

/** As `--size` takes it. */
const sizeFlag = (bytes: number): string =>
  bytes % 2 ** 30 === 0 ? `${bytes / 2 ** 30}G` : `${Math.floor(bytes / 2 ** 20)}M`;

/** From 0 to 1; undefined if that is not known. */
export function usedShare(volume: Volume, node: Node | undefined): number | undefined {
  const held = heldCopy(volume, node);
  // While a volume grows, only the report has two numbers of one moment.
  const sizeBytes = held?.disk?.sizeBytes ?? 0;
  return sizeBytes > 0 && held?.usedBytes ? held.usedBytes / sizeBytes : undefined;
}

/** Names only a size that the node has room for. */
function spaceRemedy(volume: Volume, node: Node | undefined): string {
  const name = nameOf(volume);
  const sizeBytes = volume.disk?.sizeBytes ?? 0;
  const addedBytes = Math.min(sizeBytes / 2, node?.description?.volumeReport?.freeBytes ?? 0);
  const unit = addedBytes >= 4 * 2 ** 30 ? 2 ** 30 : 2 ** 20;
  const grown = sizeFlag(Math.floor((sizeBytes + addedBytes) / unit) * unit);
  const deleting = hasSnapshots(volume)
    ? `delete files, and the snapshots that keep them ('tsctl volume snapshot ls ${name}')`
    : 'delete files';
  return addedBytes >= sizeBytes / 5
    ? `grow it with 'tsctl volume update --size ${grown} ${name}', or ${deleting}`
    : `${deleting}; its node has little room, so to grow it, move it first with 'tsctl volume move ${name} NODE'`;
}

function shareTrouble(volume: Volume): Trouble | undefined {
  if (volume.shareError === '') return undefined;
  return {
    isCritical: true,
    summary: `volume ${nameOf(volume)} is not available on all of its nodes`,
    cause: volume.shareError,
    remedy: `run 'tsctl doctor host' on that node, and check that UDP port ${volumeTunnelPort} is open between the nodes`,
  };
}

export function spaceTrouble(volume: Volume, context: VolumeContext): Trouble | undefined {
  const node = context.node(volume.nodeId);
  const share = usedShare(volume, node) ?? 0;
  if (share < nearlyFullShare) return undefined;
  const isCritical = share >= fullShare;
  return {
    isCritical,
    summary: `volume ${nameOf(volume)} is ${isCritical ? 'full' : 'nearly full'}`,
    cause: `it uses ${usageText(usageOf(volume, node))}, and a full volume refuses writes`,
    remedy: spaceRemedy(volume, node),
  };
}

export function readOnlyTrouble(volume: Volume, context: VolumeContext): Trouble | undefined {
  if (heldCopy(volume, context.node(volume.nodeId))?.isReadOnly !== true) return undefined;
  const host = hostOf(context, volume.nodeId);
  return {
    isCritical: true,
    summary: `volume ${nameOf(volume)} has turned read-only`,
    cause: `its file system on ${host} refuses writes, as it does after an I/O error`,
    remedy: `save what can be read with 'tsctl cp'; then, on ${host}, find the error with 'dmesg', repair the disk or free space on it, and reboot`,
  };
}

/** When the standby copy is behind, unless it is updated first. `periods`: how many updates it may be away from. */
export function standbyLateAtMs(volume: Volume, node: Node | undefined, periods = 2): Ms {
  const { spec, standby } = volume;
  if (standby === undefined) return Infinity;
  if (standby.nodeId === '') {
    const usedBytes = heldCopy(volume, node)?.usedBytes ?? 0;
    return standby.sinceMs + Math.ceil(hourMs * (1 + usedBytes / firstCopyBytesPerHour));
  }
  const periodsMs = periods * (spec?.storage?.standbyPeriodMs ?? 0);
  return standby.atMs + periodsMs + updateSlackMs + (standby.isIdle ? idleRecordMs : 0);
}

export function standbyTrouble(volume: Volume, context: VolumeContext): Trouble | undefined {
  const { spec, standby, move, operation } = volume;
  const periodMs = spec?.storage?.standbyPeriodMs ?? 0;
  if (standby === undefined || periodMs === 0) return undefined;
  const { nodeId, targetId, error, atMs } = standby;
  const name = nameOf(volume);
  const target = hostOf(context, targetId);
  const age =
    nodeId === ''
      ? 'there is no complete copy'
      : `the copy on ${hostOf(context, nodeId)} is ${ageText(context.nowMs - atMs)} old`;
  const trouble = (summary: string, cause: string, remedy: string): Trouble => ({
    isCritical: false,
    summary: `the standby copy of volume ${name} ${summary}`,
    cause: `${age}, and ${cause}`,
    remedy,
  });
  if (targetId === '')
    return trouble(
      'has no node',
      error,
      `add or uncordon a node that has room and can run its tasks, or run 'tsctl volume update --standby-every none ${name}'`,
    );
  if (error !== '')
    return trouble(
      'cannot be updated',
      `sending to ${target} fails: ${error}`,
      `it is tried again every few seconds; check both nodes with 'tsctl node inspect --pretty ${hostOf(context, volume.nodeId)} ${target}'`,
    );
  // The passes of a move to its node update it without a record, and stopped tasks write nothing.
  if (move?.nodeId === targetId || operation?.isStopping === true) return undefined;
  if (context.nowMs < standbyLateAtMs(volume, context.node(volume.nodeId))) return undefined;
  if (context.node(targetId)?.status?.state !== NodeState.READY)
    return trouble(
      'is behind',
      `node ${target} is not ready`,
      `start ${target}; after five minutes, another node gets a new copy`,
    );
  const slow = `check the load of the nodes and their link to the managers ('tsctl doctor network')`;
  return nodeId === targetId
    ? trouble(
        'is behind',
        `an update is due every ${durationText(periodMs)}`,
        `${slow}, or allow more time with 'tsctl volume update --standby-every DURATION ${name}'`,
      )
    : trouble('is behind', `a whole copy is still being sent to ${target}`, `wait, or ${slow}`);
}

export function snapshotTrouble(volume: Volume): Trouble | undefined {
  const { spec, lastSnapshot } = volume;
  if (!spec?.storage?.snapshotPeriodMs || !lastSnapshot?.error) return undefined;
  const name = nameOf(volume);
  return {
    isCritical: false,
    summary: `the scheduled snapshot of volume ${name} has failed`,
    cause: lastSnapshot.error,
    remedy: `it is tried again every minute; 'tsctl volume snapshot create ${name}' tries at once`,
  };
}

/** The operation that was given up, while that matters. */
export function givenUpOperation(
  volume: Volume,
  { node, nowMs }: VolumeContext,
): VolumeOperation | undefined {
  const { failedOperation: failed, spec, disk, nodeId } = volume;
  if (failed === undefined || nodeId === '') return undefined;
  const { GROW, CONVERT, RESTORE_SNAPSHOT } = VolumeOperationKind;
  if (failed.kind === GROW || failed.kind === CONVERT)
    return (spec?.storage?.sizeBytes ?? 0) > (disk?.sizeBytes ?? 0) ? failed : undefined;
  if (failed.kind === RESTORE_SNAPSHOT)
    return nowMs < failed.failedAtMs + newsMs ? failed : undefined;
  return isPresent(volume, node(nodeId)) ? undefined : failed;
}

function operationRemedy(volume: Volume, { kind, snapshot }: VolumeOperation): string {
  const name = nameOf(volume);
  if (kind === VolumeOperationKind.RESTORE_SNAPSHOT)
    return `remove the cause, and run 'tsctl volume snapshot restore ${name} ${snapshot}' again`;
  if (kind === VolumeOperationKind.CLONE)
    return `it has no data: run 'tsctl volume rm ${name}', and clone it again`;
  if (kind === VolumeOperationKind.USE_STANDBY)
    return `use another copy that 'tsctl volume inspect --pretty ${name}' lists, or restore a backup with 'tsctl volume restore ${name} FILE'`;
  const wanted = sizeFlag(volume.spec?.storage?.sizeBytes ?? 0);
  const present = volume.disk === undefined ? 'none' : sizeFlag(volume.disk.sizeBytes);
  return `remove the cause, and run 'tsctl volume update --size ${wanted} ${name}'; to give up, run 'tsctl volume update --size ${present} ${name}'`;
}

export function operationTrouble(volume: Volume, context: VolumeContext): Trouble | undefined {
  const name = nameOf(volume);
  const { operation, nodeId } = volume;
  if (operation?.error)
    return {
      isCritical: operation.isStopping,
      summary: `volume ${name}: ${operationNames[operation.kind]} keeps failing`,
      cause: operation.error,
      remedy: `it is tried again; check its node with 'tsctl node inspect --pretty ${hostOf(context, nodeId)}'`,
    };
  const failed = givenUpOperation(volume, context);
  return (
    failed && {
      isCritical: failed.kind === VolumeOperationKind.USE_STANDBY,
      summary: `volume ${name}: ${operationNames[failed.kind]} has failed`,
      cause: failed.error,
      remedy: operationRemedy(volume, failed),
    }
  );
}

export function failoverTrouble(volume: Volume, context: VolumeContext): Trouble | undefined {
  const { failover } = volume;
  if (failover === undefined || context.nowMs >= failover.atMs + newsMs) return undefined;
  const name = nameOf(volume);
  const host = hostOf(context, failover.fromNodeId);
  return {
    isCritical: true,
    summary: `volume ${name} has failed over to its standby copy`,
    cause: `its data on ${host} was given up: ${failoverText(volume)}`,
    remedy: `check what the application lacks; when ${host} is back, 'tsctl volume inspect --pretty ${name}' shows where it keeps the copy with these writes`,
  };
}

/** Whether the volume's node is down, was removed, or lacks the data. */
export function isDataAway(volume: Volume, context: VolumeContext): boolean {
  const node = context.node(volume.nodeId);
  const isGone = node === undefined || node.status?.state === NodeState.DOWN;
  return volume.nodeId !== '' && (isGone || isMissing(volume, node));
}

/** For a volume whose data is away: how to use its other copies; undefined if that is not possible, or not needed. */
export function adoptionText(volume: Volume, context: VolumeContext): string | undefined {
  if (takeoverText(volume, context) !== undefined) return undefined;
  const ways = [mirrorAdoptionText(volume, context), standbyAdoptionText(volume, context)];
  return ways.filter(Boolean).join(', ') || undefined;
}

function standbyAdoptionText(volume: Volume, context: VolumeContext): string | undefined {
  const { nodeId = '', atMs = 0 } = volume.standby ?? {};
  const node = context.node(nodeId);
  if (node?.status?.state !== NodeState.READY || !standbyCopy(volume, node)?.epoch)
    return undefined;
  const home = context.node(volume.nodeId)?.status;
  const lostAtMs = home?.state === NodeState.DOWN ? home.changedAtMs : context.nowMs;
  const lacks = `lacks the writes of up to ${durationText(Math.max(1, Math.ceil((lostAtMs - atMs) / 1_000)) * 1_000)}`;
  return `use the standby copy on ${hostOf(context, nodeId)}, which ${lacks} ('tsctl volume adopt ${nameOf(volume)}')`;
}

/** The critical ones first. What a lost node last reported is left out. */
export function troublesOf(volume: Volume, context: VolumeContext): readonly Trouble[] {
  const reported = isDataAway(volume, context)
    ? []
    : [
        readOnlyTrouble,
        shareTrouble,
        spaceTrouble,
        standbyTrouble,
        snapshotTrouble,
        oneCopyTrouble,
        takeoverTrouble,
      ];
  return [...reported, operationTrouble, failoverTrouble, differenceTrouble]
    .flatMap((find) => find(volume, context) ?? [])
    .toSorted((a, b) => Number(b.isCritical) - Number(a.isCritical));
}

export const troubleText = ({ summary, cause, remedy }: Trouble): string =>
  `${summary}: ${cause}; ${remedy}`;

/** What a node offers to volumes with a size, e.g. "btrfs, ext4; room for 12GiB"; empty if it does not say. */
export function roomText({ description }: Node): string {
  const { filesystems = [], freeBytes = 0, unsupported = {} } = description?.volumeReport ?? {};
  const room = `${filesystems.join(', ')}; room for ${humanMemory(freeBytes)}`;
  const { drbd: _, ...lacks } = unsupported;
  return [...(filesystems.length > 0 ? [room] : []), ...new Set(Object.values(lacks))].join('; ');
}
