/** The parts of a mirror's record that decide nothing about fencing: when it begins and ends, and what users see. Pure. */
import type { Ms } from '#lib';
import { CopyLink, MirrorComparison, MirrorPhase, NodeState, VolumeMirror } from '#proto';
import { VolumeOperation, VolumeOperationKind } from '#proto';
import { hasTwoCopies, isPresent, mirrorCopy, wantsTwoCopies } from '#proto';
import type { Node, Volume } from '#proto';
import { endOperation, failOperation } from '../plan-operation.ts';
import { failMove, newMirror } from '../volume-changes.ts';
import type { SecondaryChoice } from './choose-secondary.ts';
import { answersOf, isServing, planMirror } from './plan-mirror.ts';
import type { Answers, MirrorFacts } from './plan-mirror.ts';

const comparePeriodDefaultMs: Ms = 7 * 24 * 3_600_000;
/** Tasks that were stopped for a mirror start again if its node fails for this long. */
const restartMaxMs: Ms = 60_000;
/** A move is given up if the copy on its target makes no progress for this long. */
const moveStallMaxMs: Ms = 120_000;

export interface RecordFacts extends Omit<MirrorFacts, 'wantedId'> {
  readonly choice: SecondaryChoice;
}

export const canMirror = (node: Node | undefined): boolean =>
  node?.description?.volumeReport?.canMirror === true;

/** The volume after everything that is due; the same object if nothing is. */
export function nextRecord(volume: Volume, facts: RecordFacts): Volume {
  const { mirror } = volume;
  if (volume.isRemoving || volume.search !== undefined) return volume;
  if (mirror === undefined) return begin(volume, facts);
  // The state has lost changes, so nothing that it says about the copies can be trusted.
  if ([volume.nodeId, mirror.secondaryId].some((id) => isAhead(volume, facts.node(id))))
    return { ...volume, search: { startedAtMs: facts.nowMs, formerManagers: [] } };
  const answers = answersOf(volume, facts);
  const planned = planMirror(volume, mirror, { ...facts, wantedId: facts.choice.nodeId });
  const next = planned === volume ? planRest(volume, mirror, answers, facts) : planned;
  if (next.mirror === undefined) return next;
  const isAnswered = next.mirror.epoch === mirror.epoch;
  const shown = withStatus(next, next.mirror, isAnswered ? answers : undefined, facts);
  return JSON.stringify(shown) === JSON.stringify(next.mirror) ? next : { ...next, mirror: shown };
}

function isAhead(volume: Volume, node: Node | undefined): boolean {
  const { sinceEpoch = 0, epoch = 0 } = mirrorCopy(volume, node)?.mirror ?? {};
  const { mirror } = volume;
  return mirror !== undefined && (sinceEpoch - mirror.sinceEpoch || epoch - mirror.epoch) > 0;
}

function begin(volume: Volume, facts: RecordFacts): Volume {
  const { disk, move, operation, isFresh, failedOperation } = volume;
  if (operation?.kind === VolumeOperationKind.MIRROR) return endOperation(volume);
  const node = facts.node(volume.nodeId);
  const isIdle = move === undefined && operation === undefined && !isFresh;
  const isThere = node?.status?.state === NodeState.READY && isPresent(volume, node);
  // Its tasks are not stopped in vain again.
  const hasFailed = failedOperation?.kind === VolumeOperationKind.MIRROR;
  if (!wantsTwoCopies(volume) || !disk || !isIdle || !isThere || hasFailed || !canMirror(node))
    return volume;
  const epoch = volume.epoch + 1;
  return { ...volume, epoch, mirror: newMirror(epoch, disk) };
}

const withoutMirror = (volume: Volume): Volume => ({
  ...volume,
  epoch: volume.epoch + 1,
  mirror: undefined,
});

function planRest(
  volume: Volume,
  mirror: VolumeMirror,
  { primary }: Answers,
  facts: RecordFacts,
): Volume {
  const { operation, move } = volume;
  const { nowMs } = facts;
  const isThere = isPresent(volume, facts.node(volume.nodeId)) && primary !== undefined;
  if (!wantsTwoCopies(volume) && mirror.phase === MirrorPhase.ALONE && isThere && !volume.isFresh)
    return withoutMirror(volume);
  if (operation?.kind === VolumeOperationKind.MIRROR) {
    if (isServing(primary)) return endOperation(volume);
    const isGivenUp = primary?.error && nowMs >= operation.startedAtMs + restartMaxMs;
    return isGivenUp ? withoutMirror(failOperation(volume, primary.error, nowMs)) : volume;
  }
  if (primary?.needsRestart === true && operation === undefined) {
    const fields = { id: `${nowMs}`, startedAtMs: nowMs, isStopping: true };
    const kind = VolumeOperationKind.MIRROR;
    return { ...volume, operation: VolumeOperation.create({ ...fields, kind }) };
  }
  const isStalled =
    move?.nodeId === mirror.secondaryId &&
    mirror.unfitSinceMs !== 0 &&
    primary?.link !== CopyLink.SYNCING &&
    nowMs >= Math.max(mirror.unfitSinceMs, move.startedAtMs) + moveStallMaxMs;
  if (!isStalled) return volume;
  return failMove(volume, mirror.error || 'its copy does not connect', nowMs, false);
}

/** `answers`: undefined if the order has just changed. */
function withStatus(
  volume: Volume,
  mirror: VolumeMirror,
  answers: Answers | undefined,
  facts: RecordFacts,
): VolumeMirror {
  const { nowMs, choice } = facts;
  const isPaired = hasTwoCopies(volume);
  const sizes = [volume.disk, volume.operation?.disk].map((disk) => disk?.sizeBytes ?? 0);
  const base = {
    ...mirror,
    sizeBytes: Math.max(mirror.sizeBytes, ...sizes),
    singleSinceMs: isPaired ? 0 : mirror.singleSinceMs || nowMs,
  };
  const { primary, secondary } = answers ?? {};
  const isHomeReady = facts.node(volume.nodeId)?.status?.state === NodeState.READY;
  if (!isHomeReady) return { ...base, unfitSinceMs: 0 };
  if (primary === undefined) return base;
  const isSyncing = primary.link === CopyLink.SYNCING;
  const syncedPart = 1 - primary.unsyncedBytes / base.sizeBytes;
  const isBehind = !isPaired && !isSyncing && mirror.secondaryId !== '';
  const isUnfit = !choice.isPresentFit || (isBehind && isServing(primary));
  const failed = (
    [
      [volume.nodeId, primary],
      [mirror.secondaryId, secondary],
    ] as const
  ).find(([, report]) => report?.error);
  const name = failed && (facts.node(failed[0])?.description?.hostname ?? failed[0]);
  return {
    ...base,
    syncedPercent: isSyncing ? Math.max(0, Math.floor(syncedPart * 20) * 5) : 0,
    unfitSinceMs: isUnfit ? mirror.unfitSinceMs || nowMs : 0,
    error: failed === undefined ? choice.error : `node ${name}: ${failed[1]?.error}`,
    comparison: nextComparison(volume, mirror, { primary, secondary }, nowMs),
  };
}

/** Infinity = never. */
export function comparisonDueMs({ spec, mirror }: Volume): Ms {
  const periodMs = spec?.storage?.comparePeriodMs ?? comparePeriodDefaultMs;
  const { sinceMs = 0, startedAtMs = 0 } = mirror?.comparison ?? {};
  return periodMs === 0 || startedAtMs !== 0 ? Infinity : sinceMs + periodMs;
}

function nextComparison(
  volume: Volume,
  { comparison, phase }: VolumeMirror,
  { primary }: Answers,
  nowMs: Ms,
): MirrorComparison {
  if (comparison === undefined) return MirrorComparison.create({ sinceMs: nowMs });
  // Catching up copies the blocks that differed.
  if (phase === MirrorPhase.ALONE && primary?.link === CopyLink.SYNCING)
    return { ...comparison, differentBytes: 0 };
  if (comparison.startedAtMs !== 0 && primary?.comparison === comparison.startedAtMs)
    return MirrorComparison.create({
      atMs: nowMs,
      sinceMs: nowMs,
      differentBytes: primary.differentBytes,
    });
  const isDue = hasTwoCopies(volume) && nowMs >= comparisonDueMs(volume);
  return isDue ? { ...comparison, startedAtMs: nowMs } : comparison;
}
