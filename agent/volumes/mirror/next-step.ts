/**
 * What happens next to this host's copy of a volume. Pure. It compares the leader's order with what the host has, and is
 * asked again after every step, so that a step that was interrupted or repeated needs no special handling.
 */
import { CopyLink, CopyState, HeldMirror, MirrorPhase, MirrorRole, VolumeMirror } from '#proto';
import type { MirrorOrder } from '#proto';
import type { CopyFacts, CopyOrigin, DrbdStatus } from './ports.ts';

const { ALONE, PAIRED, SEALING, MEETING } = MirrorPhase;

export interface LocalCopy extends CopyFacts {
  readonly nodeId: string;
  readonly drbd: DrbdStatus | undefined;
  /** A task of this node mounts the volume, or waits for it. */
  readonly isUsed: boolean;
  /** It has been frozen, and the node without managers, for long enough that the other copy has probably taken over. */
  readonly isCutOff: boolean;
  /** The step `seal` was done for this order. */
  readonly isSealed: boolean;
  /** The order's comparison has begun. */
  readonly isCompared: boolean;
  /** Steps that were done a moment ago, and are not worth repeating yet. */
  readonly resting: ReadonlySet<Step['kind']>;
}

export type Step =
  /** Nothing is left to do. `error`: what cannot be done. */
  | { readonly kind: 'idle'; readonly error?: string; readonly needsRestart?: true }
  | { readonly kind: 'store'; readonly held: HeldMirror }
  /** `create`: a new file; `wrap`: the volume's data; `reset`: the file that it has. */
  | {
      readonly kind: 'create' | 'wrap' | 'reset';
      readonly origin: CopyOrigin;
      readonly held: HeldMirror;
    }
  | { readonly kind: 'connect'; readonly discards: boolean }
  | { readonly kind: 'fence'; readonly isOn: boolean }
  | { readonly kind: 'remove'; readonly isKept: boolean }
  | {
      readonly kind:
        | 'up'
        | 'down'
        | 'attach'
        | 'disconnect'
        | 'seal'
        | 'promote'
        | 'resume'
        | 'format'
        | 'link'
        | 'unlink'
        | 'open'
        /** Gives up the primary role once nothing uses the volume. */
        | 'release'
        /** Gives it up at once, and kills what uses the volume. */
        | 'depose'
        | 'kill'
        | 'unwrap'
        | 'reserve'
        | 'compare';
    };

const idle: Step = { kind: 'idle' };
const blocked = (error: string): Step => ({ kind: 'idle', error });

const mirrorOf = ({ mirror }: MirrorOrder): VolumeMirror => mirror ?? VolumeMirror.create();

/** Whether the node has followed a later order, or belongs to a later mirror. */
export function isOutdated(order: MirrorOrder, held: HeldMirror | undefined): boolean {
  const { sinceEpoch, epoch } = mirrorOf(order);
  return held !== undefined && (held.sinceEpoch - sinceEpoch || held.epoch - epoch) > 0;
}

export function nextStep(order: MirrorOrder, copy: LocalCopy): Step {
  const { held, drbd } = copy;
  const mirror = mirrorOf(order);
  if (isOutdated(order, held)) return blocked('the node has followed a later order');
  if (order.role === MirrorRole.PLAIN) return plainStep(order, copy);
  if (order.role === MirrorRole.RETIRED) return stopStep(copy) ?? idle;
  if (order.role === MirrorRole.REMOVED) return removeStep(order, copy) ?? idle;
  if (held === undefined) return stopStep(copy) ?? createStep(order, copy);
  if (held.sinceEpoch !== mirror.sinceEpoch) return replaceStep(order, copy, held);
  // DRBD would mistake the record of what another secondary lacks for that of this one.
  if (order.role === MirrorRole.SECONDARY && held.pairing !== mirror.pairing)
    return stopStep(copy) ?? resetStep(order, copy);
  const wanted = heldFor(order, copy, held);
  if (JSON.stringify(wanted) !== JSON.stringify(held)) return { kind: 'store', held: wanted };
  // It was mounted in the moment before its record was stored, so its writes would pass DRBD by.
  const isBare = drbd === undefined && copy.isMounted && copy.isLinked;
  if (isBare && wanted.isPrimary && mirror.phase === ALONE) return { kind: 'unwrap' };
  if (drbd === undefined) return { kind: 'up' };
  if (drbd.state === CopyState.FAILED) return failedStep(order, copy);
  const role = order.role === MirrorRole.PRIMARY ? primaryStep : secondaryStep;
  return role(order, copy, drbd) ?? optionalStep(order, copy, drbd) ?? idle;
}

function heldFor(
  order: MirrorOrder,
  { nodeId, drbd }: LocalCopy,
  before: Partial<HeldMirror>,
): HeldMirror {
  const { sinceEpoch, epoch, pairing, phase } = mirrorOf(order);
  const { lineage, peerId } = order;
  const isPrimary = order.role === MirrorRole.PRIMARY;
  const isUnformatted = before.isUnformatted === true;
  const hasAll = phase === MEETING ? (drbd?.state ?? 0) >= CopyState.OUTDATED : phase !== ALONE;
  const isComplete = isPrimary ? !isUnformatted : before.isComplete === true || hasAll;
  const fields = { sinceEpoch, epoch, pairing, phase, lineage, nodeId, peerId };
  return HeldMirror.create({ ...fields, isPrimary, isComplete, isUnformatted });
}

/** Whether `_data` is the volume's data, and not what an earlier move or loss has left. */
const hasData = ({ dataEpoch: since }: MirrorOrder, { dataEpoch }: LocalCopy): boolean =>
  dataEpoch !== undefined && (dataEpoch === 0 || dataEpoch >= since);

/** Undefined once DRBD is down. */
function stopStep({ drbd }: LocalCopy): Step | undefined {
  if (drbd === undefined) return undefined;
  return { kind: drbd.isPrimary ? 'depose' : 'down' };
}

function removeStep(order: MirrorOrder, copy: LocalCopy): Step | undefined {
  const { held } = copy;
  if (held === undefined) return stopStep(copy);
  const isAncestor =
    held.sinceEpoch === mirrorOf(order).sinceEpoch || held.lineage === order.lineage;
  return stopStep(copy) ?? { kind: 'remove', isKept: held.isComplete && !isAncestor };
}

function plainStep(order: MirrorOrder, copy: LocalCopy): Step {
  const { drbd } = copy;
  if (copy.held === undefined) return idle;
  if (!hasData(order, copy)) return blocked('its data is missing');
  if (!copy.isLinked) return removeStep(order, copy) ?? idle;
  if (drbd?.isPrimary !== true || drbd.state !== CopyState.UP_TO_DATE)
    return stopStep(copy) ?? { kind: 'unwrap' };
  if (drbd.link !== CopyLink.STANDALONE) return { kind: 'disconnect' };
  if (drbd.isFrozen) return { kind: 'resume' };
  return copy.isUsed && copy.isOpen ? idle : { kind: 'release' };
}

function createStep(order: MirrorOrder, copy: LocalCopy): Step {
  const { phase, isBlank, sinceEpoch } = mirrorOf(order);
  if (phase !== ALONE) return blocked('its copy is missing');
  const origin = isBlank ? sinceEpoch : 'empty';
  if (order.role === MirrorRole.SECONDARY)
    return { kind: 'create', origin, held: heldFor(order, copy, {}) };
  // The mirror has ended since, and its record with it.
  if (isBlank && (copy.dataEpoch ?? 0) >= sinceEpoch)
    return blocked('the node has followed a later order');
  if (isBlank)
    return { kind: 'create', origin, held: heldFor(order, copy, { isUnformatted: true }) };
  if (!hasData(order, copy)) return blocked('its data is missing');
  if (copy.isMounted && copy.isUsed) return { kind: 'idle', needsRestart: true };
  return { kind: 'wrap', origin: 'data', held: heldFor(order, copy, {}) };
}

function resetStep(order: MirrorOrder, copy: LocalCopy): Step {
  if (copy.isLinked) return { kind: 'unlink' };
  return { kind: 'reset', origin: 'empty', held: heldFor(order, copy, {}) };
}

/** The copy belongs to an earlier mirror. */
function replaceStep(order: MirrorOrder, copy: LocalCopy, held: HeldMirror): Step {
  const { drbd } = copy;
  const { adoptedEpoch, isBlank } = mirrorOf(order);
  if (order.role === MirrorRole.SECONDARY || isBlank) return removeStep(order, copy) ?? idle;
  if (held.sinceEpoch === adoptedEpoch) return adoptStep(order, copy);
  if (!hasData(order, copy)) return blocked('its data is missing');
  if (!copy.isLinked) return removeStep(order, copy) ?? idle;
  if (drbd?.isPrimary !== true || drbd.state !== CopyState.UP_TO_DATE)
    return stopStep(copy) ?? { kind: 'unwrap' };
  // Its tasks go on.
  if (drbd.link !== CopyLink.STANDALONE) return { kind: 'disconnect' };
  return { kind: 'store', held: heldFor(order, copy, {}) };
}

/** The copy becomes a volume without DRBD, and then the first copy of the new mirror. */
function adoptStep(order: MirrorOrder, copy: LocalCopy): Step {
  const { drbd } = copy;
  if (copy.isLinked && copy.dataEpoch === order.dataEpoch)
    return stopStep(copy) ?? { kind: 'unwrap' };
  if (drbd === undefined) return { kind: 'up' };
  if (drbd.link !== CopyLink.STANDALONE) return { kind: 'disconnect' };
  if (drbd.isPrimary || drbd.state === CopyState.FAILED) return stopStep(copy) ?? idle;
  if (drbd.state === CopyState.INCONSISTENT)
    return blocked('its copy is incomplete: it was catching up when the other one was lost');
  return { kind: 'link' };
}

/** A primary goes on through its peer, which may then have writes that this copy lacks: the leader decides. */
function failedStep(order: MirrorOrder, copy: LocalCopy): Step {
  const { phase } = mirrorOf(order);
  const isDispensable = order.role === MirrorRole.SECONDARY || order.peerId === '';
  const isRetried = phase === MEETING || (phase === ALONE && isDispensable);
  const step = isRetried && !copy.resting.has('up') ? stopStep(copy) : undefined;
  return step ?? blocked('its disk has returned an error');
}

function secondaryStep(order: MirrorOrder, copy: LocalCopy, drbd: DrbdStatus): Step | undefined {
  if (drbd.isPrimary) return { kind: 'depose' };
  if (copy.isLinked) return { kind: 'unlink' };
  return commonStep(order, copy, drbd) ?? connectStep(order, copy, drbd);
}

function primaryStep(order: MirrorOrder, copy: LocalCopy, drbd: DrbdStatus): Step | undefined {
  const { phase, isReleasing, isHeld } = mirrorOf(order);
  if (phase === ALONE && drbd.isFrozen) return { kind: 'resume' };
  const common = commonStep(order, copy, drbd);
  if (common !== undefined) return common;
  if (drbd.isFrozen && copy.isCutOff && copy.isOpen) return { kind: 'kill' };
  if (isReleasing && !drbd.isFrozen)
    return drbd.isPrimary && !copy.isUsed ? { kind: 'release' } : connectStep(order, copy, drbd);
  if (!drbd.isPrimary) return promoteStep(order, copy, drbd);
  if (copy.held?.isUnformatted === true) return { kind: 'format' };
  if (!copy.isLinked || !hasData(order, copy)) return { kind: 'link' };
  if (!copy.isOpen && !drbd.isFrozen && !isHeld) return { kind: 'open' };
  return connectStep(order, copy, drbd);
}

function promoteStep(order: MirrorOrder, copy: LocalCopy, drbd: DrbdStatus): Step | undefined {
  const { phase } = mirrorOf(order);
  if (phase === ALONE)
    return drbd.state >= CopyState.CONSISTENT
      ? { kind: 'promote' }
      : blocked('DRBD takes its copy for outdated or incomplete');
  const isHandedOver = phase === PAIRED && isVouchedFor(order, drbd) && isInSync(drbd);
  return isHandedOver ? { kind: 'promote' } : connectStep(order, copy, drbd);
}

function commonStep(order: MirrorOrder, copy: LocalCopy, drbd: DrbdStatus): Step | undefined {
  const { phase, sealingId } = mirrorOf(order);
  const isOn = order.role === MirrorRole.SECONDARY || phase !== ALONE;
  if (drbd.isFencing !== isOn) return { kind: 'fence', isOn };
  const isStandalone = drbd.link === CopyLink.STANDALONE;
  if (!isStandalone && drbd.peerId !== order.peerId) return { kind: 'disconnect' };
  if (drbd.attachment === '' && drbd.state === CopyState.UP_TO_DATE) return { kind: 'attach' };
  const isSealing = phase === SEALING && sealingId === copy.nodeId;
  return isSealing && !(isStandalone && copy.isSealed) ? { kind: 'seal' } : undefined;
}

const isInSync = ({ link, state, peerState }: DrbdStatus): boolean =>
  link === CopyLink.CONNECTED &&
  state === CopyState.UP_TO_DATE &&
  peerState === CopyState.UP_TO_DATE;

function isVouchedFor(order: MirrorOrder, { attachment }: DrbdStatus): boolean {
  const { primaryAttachment, secondaryAttachment } = mirrorOf(order);
  const recorded = order.role === MirrorRole.PRIMARY ? primaryAttachment : secondaryAttachment;
  return recorded !== '' && recorded === attachment;
}

function connectStep(order: MirrorOrder, copy: LocalCopy, drbd: DrbdStatus): Step | undefined {
  const { phase, isBlank, sealingId, sizeBytes } = mirrorOf(order);
  const isSecondary = order.role === MirrorRole.SECONDARY;
  if (drbd.link !== CopyLink.STANDALONE || order.peerId === '' || isBlank) return undefined;
  if (copy.resting.has('connect') || sealingId === copy.nodeId) return undefined;
  // DRBD never overwrites a primary, so the only current copy connects in no other role.
  const isAllowed =
    phase === PAIRED || phase === SEALING
      ? isVouchedFor(order, drbd)
      : phase === MEETING || isSecondary || drbd.isPrimary;
  if (!isAllowed) return undefined;
  if (isSecondary && copy.reservedBytes < sizeBytes && !copy.resting.has('reserve'))
    return { kind: 'reserve' };
  // Both have writes of their own only after the primary was the only current copy. A secondary that is newer still wins.
  return { kind: 'connect', discards: isSecondary && (phase === ALONE || phase === MEETING) };
}

/** A copy is settled without these. */
export const optionalSteps: ReadonlySet<Step['kind']> = new Set(['reserve', 'compare']);

function optionalStep(order: MirrorOrder, copy: LocalCopy, drbd: DrbdStatus): Step | undefined {
  const isSecondary = order.role === MirrorRole.SECONDARY;
  const isShort = isSecondary && copy.reservedBytes < mirrorOf(order).sizeBytes;
  if (isShort && !copy.resting.has('reserve')) return { kind: 'reserve' };
  const isDue = order.comparison !== 0 && !copy.isCompared && !copy.resting.has('compare');
  return isDue && drbd.isPrimary && isInSync(drbd) ? { kind: 'compare' } : undefined;
}
