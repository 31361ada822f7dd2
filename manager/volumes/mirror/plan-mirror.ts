/**
 * Decides which copy of a volume may go on alone, and when there are two again. Pure. The rules and their reasons are in
 * docs/internals/decisions/0011-fencing.md. Clocks decide only when something is tried, never whether it is safe.
 *
 *   ALONE -> ARMING -> PAIRED -> SEALING -> ALONE, with either copy as the primary
 *                        '-> MEETING -> ALONE, if neither can prove that it is current
 */
import type { Ms } from '#lib';
import { CopyLink, CopyState, MirrorPhase, NodeState, VolumeMovePhase } from '#proto';
import { hasTwoCopies, mirrorCopy, wantsTwoCopies } from '#proto';
import type { MirrorReport, Node, Volume, VolumeMirror } from '#proto';
import { isLeaving } from '../../base/tasks/volume-location.ts';

const { ALONE, ARMING, PAIRED, SEALING, MEETING } = MirrorPhase;

/** A primary whose node is DOWN keeps its role for this long while DRBD still reaches it: its tesserad may come back. */
export const silenceMaxMs: Ms = 30_000;
/** The first task of a new volume waits this long for the second copy. */
export const holdMaxMs: Ms = 120_000;

export interface MirrorFacts {
  readonly nowMs: Ms;
  node(id: string): Node | undefined;
  /** The last report of a node that is in touch with the leader. */
  report(nodeId: string): MirrorReport | undefined;
  /** Tasks on the primary that use the volume and have not stopped. */
  readonly userCount: number;
  /** The other volumes of its tasks can be on the secondary too. */
  readonly canFollow: boolean;
  /** The node that should have the second copy; empty = none. */
  readonly wantedId: string;
}

/** The reports that answer the present order. */
export interface Answers {
  readonly primary: MirrorReport | undefined;
  readonly secondary: MirrorReport | undefined;
}

export function answersOf({ nodeId, mirror }: Volume, facts: Pick<MirrorFacts, 'report'>): Answers {
  const answerOf = (id: string): MirrorReport | undefined => {
    const report = facts.report(id);
    const isAnswer = report?.sinceEpoch === mirror?.sinceEpoch && report?.epoch === mirror?.epoch;
    return isAnswer ? report : undefined;
  };
  return { primary: answerOf(nodeId), secondary: answerOf(mirror?.secondaryId ?? '') };
}

/** Whether the node is done with its order, and sees two copies that are connected and equal. */
export const isInSync = (report: MirrorReport | undefined): report is MirrorReport =>
  report?.isSettled === true &&
  report.link === CopyLink.CONNECTED &&
  report.state === CopyState.UP_TO_DATE &&
  report.peerState === CopyState.UP_TO_DATE &&
  report.attachment !== '';

export const isServing = (report: MirrorReport | undefined): boolean =>
  report?.isSettled === true && report.isPrimary && report.state === CopyState.UP_TO_DATE;

function changed(volume: Volume, mirror: VolumeMirror, change: Partial<VolumeMirror>): Volume {
  return { ...volume, mirror: { ...mirror, ...change, epoch: mirror.epoch + 1 } };
}

const unproven = {
  primaryAttachment: '',
  secondaryAttachment: '',
  sealingId: '',
  isReleasing: false,
} as const;

/** The secondary becomes the volume's node. Tasks of the former one are over. */
function swapped(volume: Volume, mirror: VolumeMirror, change: Partial<VolumeMirror>): Volume {
  const { secondaryId: nodeId } = mirror;
  const epoch = volume.epoch + 1;
  return {
    ...changed(volume, mirror, { ...change, secondaryId: volume.nodeId, unfitSinceMs: 0 }),
    ...{ nodeId, epoch, sinceEpoch: epoch, isFresh: false, move: undefined, failedMoves: [] },
    oldCopies: volume.oldCopies.filter((copy) => copy.isKept || copy.nodeId !== nodeId),
    standby: volume.standby?.nodeId === nodeId ? undefined : volume.standby,
  };
}

/** The record after the next change of its order; the same object if there is none. */
export function planMirror(volume: Volume, mirror: VolumeMirror, facts: MirrorFacts): Volume {
  const answers = answersOf(volume, facts);
  const { primary } = answers;
  switch (mirror.phase) {
    case ALONE:
      return planAlone(volume, mirror, answers, facts);
    case ARMING:
      if (primary === undefined || (!primary.isSettled && primary.error === '')) return volume;
      return isInSync(primary) && primary.isPrimary
        ? changed(volume, mirror, {
            phase: PAIRED,
            primaryAttachment: primary.attachment,
            isHeld: false,
          })
        : changed(volume, mirror, { ...unproven, phase: ALONE });
    case PAIRED:
    case SEALING:
      return planPaired(volume, mirror, answers, facts);
    case MEETING:
      return hasMet(primary) ? changed(volume, mirror, { phase: ALONE }) : volume;
  }
}

/** DRBD has compared the two copies, and this one lacks nothing. */
const hasMet = (report: MirrorReport | undefined): boolean =>
  report?.isSettled === true &&
  report.link >= CopyLink.SYNCING &&
  report.state === CopyState.UP_TO_DATE &&
  report.peerState >= CopyState.INCONSISTENT;

function planAlone(
  volume: Volume,
  mirror: VolumeMirror,
  { primary, secondary }: Answers,
  facts: MirrorFacts,
): Volume {
  const change = (fields: Partial<VolumeMirror>): Volume => changed(volume, mirror, fields);
  const { secondaryId, isBlank, isHeld } = mirror;
  // It may have gone on through the secondary. One that has no copy yet could never meet it.
  const hasCopy =
    mirrorCopy(volume, facts.node(secondaryId))?.mirror?.sinceEpoch === mirror.sinceEpoch;
  if (primary?.state === CopyState.FAILED && hasCopy && !isBlank) return change({ phase: MEETING });
  // An old second copy is given up only while the first is at hand.
  if (facts.wantedId !== secondaryId && (secondaryId === '' || isServing(primary)))
    return change({ secondaryId: facts.wantedId, pairing: mirror.pairing + 1, unfitSinceMs: 0 });
  if (!isServing(primary)) return volume;
  const isWaitOver = secondaryId === '' || facts.nowMs >= mirror.singleSinceMs + holdMaxMs;
  if (isBlank) {
    const isCreated = secondary?.isSettled === true && secondary.state !== CopyState.UNKNOWN;
    return isCreated || isWaitOver ? change({ isBlank: false }) : volume;
  }
  if (isInSync(primary) && isInSync(secondary))
    return change({ phase: ARMING, secondaryAttachment: secondary.attachment });
  return isHeld && isWaitOver ? change({ isHeld: false }) : volume;
}

function planPaired(
  volume: Volume,
  mirror: VolumeMirror,
  answers: Answers,
  facts: MirrorFacts,
): Volume {
  const kept = (recorded: string, report: MirrorReport | undefined): string =>
    report === undefined || report.attachment === recorded ? recorded : '';
  const primaryAttachment = kept(mirror.primaryAttachment, answers.primary);
  const secondaryAttachment = kept(mirror.secondaryAttachment, answers.secondary);
  if (primaryAttachment === '' && secondaryAttachment === '')
    return changed(volume, mirror, { ...unproven, phase: MEETING });
  const known = { ...mirror, primaryAttachment, secondaryAttachment };
  const primary = primaryAttachment === '' ? undefined : answers.primary;
  const secondary = secondaryAttachment === '' ? undefined : answers.secondary;
  const isPrimarySealing = mirror.sealingId === volume.nodeId;
  const sealed = isPrimarySealing ? primary : secondary;
  if (mirror.phase === SEALING && sealed?.isSettled && sealed.link === CopyLink.STANDALONE) {
    const alone = { ...unproven, phase: ALONE };
    if (isPrimarySealing) return changed(volume, mirror, alone);
    const failover = { failoverAtMs: facts.nowMs, failoverFromId: volume.nodeId };
    return swapped(volume, mirror, { ...alone, ...failover });
  }
  const sealingId = survivorOf(volume, known, { primary, secondary }, facts) ?? mirror.sealingId;
  if (sealingId !== mirror.sealingId)
    return changed(volume, known, { phase: SEALING, sealingId, isReleasing: false });
  const isSame =
    primaryAttachment === mirror.primaryAttachment &&
    secondaryAttachment === mirror.secondaryAttachment;
  return isSame ? planHandOver(volume, mirror, answers, facts) : changed(volume, known, {});
}

/** The node whose copy should go on alone. `answers`: only those of copies that still have their attachment. */
function survivorOf(
  volume: Volume,
  mirror: VolumeMirror,
  { primary, secondary }: Answers,
  facts: MirrorFacts,
): string | undefined {
  const isStuck = primary !== undefined && !primary.isSettled && primary.error !== '';
  if (primary !== undefined && !isStuck) {
    const isBroken =
      primary.link !== CopyLink.CONNECTED || primary.peerState !== CopyState.UP_TO_DATE;
    const isOver = mirror.secondaryAttachment === '' || facts.wantedId !== mirror.secondaryId;
    const isNeeded = mirror.phase === SEALING ? primary.isSettled : isOver || isBroken;
    return isNeeded ? volume.nodeId : undefined;
  }
  if (secondary === undefined) return undefined;
  if (mirror.primaryAttachment === '') return mirror.secondaryId;
  const node = facts.node(volume.nodeId);
  const isDown = node === undefined || node.status?.state === NodeState.DOWN;
  if (secondary.link !== CopyLink.CONNECTED)
    return isDown || isStuck ? mirror.secondaryId : undefined;
  const isSilent = isDown && facts.nowMs >= (node?.status?.changedAtMs ?? 0) + silenceMaxMs;
  return isSilent && facts.canFollow ? mirror.secondaryId : undefined;
}

/** A move to the secondary: its tasks stop, the primary gives up its role, and the two change places. */
function planHandOver(
  volume: Volume,
  mirror: VolumeMirror,
  { primary, secondary }: Answers,
  facts: MirrorFacts,
): Volume {
  const { move } = volume;
  const isReady =
    move?.nodeId === mirror.secondaryId && hasTwoCopies(volume) && wantsTwoCopies(volume);
  if (isReady && move.phase === VolumeMovePhase.AHEAD)
    return { ...volume, move: { ...move, phase: VolumeMovePhase.FINAL, error: '' } };
  const isReleasing = isReady && isLeaving(volume) && facts.userCount === 0;
  if (isReleasing !== mirror.isReleasing) return changed(volume, mirror, { isReleasing });
  if (!isReleasing || !isInSync(primary) || primary.isPrimary || !isInSync(secondary))
    return volume;
  return swapped(volume, mirror, {
    isReleasing: false,
    primaryAttachment: mirror.secondaryAttachment,
    secondaryAttachment: mirror.primaryAttachment,
  });
}
