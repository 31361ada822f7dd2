/** The rules for volumes with a size. Pure. */
import type { Ms } from '#lib';
import { NodeState, VolumeOperationKind, hasTwoCopies, heldCopy, wantsTwoCopies } from '#proto';
import type { Volume } from '#proto';
import { differenceTrouble, oneCopyTrouble, takeoverTrouble } from '#spec/mirror-troubles';
import {
  adoptionText,
  failoverTrouble,
  givenUpOperation,
  isDataAway,
  newsMs,
  operationTrouble,
  readOnlyTrouble,
  snapshotTrouble,
  spaceTrouble,
  standbyLateAtMs,
  standbyTrouble,
  usedShare,
} from '#spec/volume-troubles';
import type { VolumeContext } from '#spec/volume-troubles';
import type { ReadTransaction } from '../../../store/types.ts';
import type { Kind } from '../kinds.ts';
import { isDown } from './nodes.ts';
import { firingAlert, well } from './verdict.ts';
import type { Verdict, Verdicts } from './verdict.ts';

/** An alert ends below these shares. The first is above the 85 % at which snapshots keep a volume. */
const roomyShare = 0.87;
const writableShare = 0.95;

interface Facts extends VolumeContext {
  readonly hasFired: (kind: Kind) => boolean;
  /** Another alert says that, and what the node last reported may be outdated. */
  readonly isAway: boolean;
}

function judgeDisk(volume: Volume, facts: Facts): Verdicts {
  const node = facts.node(volume.nodeId);
  const share = usedShare(volume, node);
  const isUnknown = share === undefined || node?.status?.state !== NodeState.READY;
  const below = (limit: number): Verdict => ({ isUndecided: isUnknown || share >= limit });
  const [space, readOnly] = [spaceTrouble(volume, facts), readOnlyTrouble(volume, facts)];
  const isFull = space?.isCritical === true;
  const isInhibited = facts.isAway;
  return {
    'volume-filling': space
      ? {
          condition: {
            ...space,
            isCritical: false,
            isInhibited:
              isInhibited ||
              isFull ||
              (facts.hasFired('volume-full') && (share ?? 0) >= writableShare),
          },
        }
      : below(roomyShare),
    'volume-full': isFull ? { condition: { ...space, isInhibited } } : below(writableShare),
    'volume-read-only': readOnly ? { condition: { ...readOnly, isInhibited } } : below(Infinity),
  };
}

function standbyBehind(volume: Volume, facts: Facts, isExplained: boolean): Verdict {
  const { spec, standby, nodeId } = volume;
  if (!spec?.storage?.standbyPeriodMs) return { resolution: 'its standby copy was turned off' };
  const trouble = standbyTrouble(volume, facts);
  if (trouble !== undefined) {
    const isInhibited = isExplained || isDown(facts.node(standby?.targetId ?? ''));
    return { condition: { ...trouble, isInhibited } };
  }
  // A copy that only just keeps within its limit would soon be behind again.
  const dueAtMs = standbyLateAtMs(volume, facts.node(nodeId), 1);
  const times = [dueAtMs, standbyLateAtMs(volume, facts.node(nodeId))];
  return {
    isUndecided: !standby?.nodeId || facts.nowMs >= dueAtMs,
    recheckAtMs: Math.min(...times.filter((atMs) => atMs > facts.nowMs)),
  };
}

function snapshotFailed(volume: Volume, isInhibited: boolean): Verdict {
  if (!volume.spec?.storage?.snapshotPeriodMs)
    return { resolution: 'its scheduled snapshots were turned off' };
  const trouble = snapshotTrouble(volume);
  return trouble === undefined ? well : { condition: { ...trouble, isInhibited } };
}

function operationFailed(volume: Volume, facts: Facts): Verdict {
  const { operation, failedOperation: failed, nodeId } = volume;
  const trouble = operationTrouble(volume, facts);
  // An attempt that has not ended shows nothing.
  if (trouble === undefined) return { isUndecided: operation !== undefined };
  const forgottenAtMs = (failed?.failedAtMs ?? 0) + newsMs;
  return {
    condition: { ...trouble, isInhibited: isDown(facts.node(nodeId)) },
    recheckAtMs: forgottenAtMs > facts.nowMs ? forgottenAtMs : Infinity,
  };
}

function failedOver(volume: Volume, facts: Facts): Verdict {
  const trouble = failoverTrouble(volume, facts);
  const sinceMs = volume.failover?.atMs ?? 0;
  if (trouble === undefined) return { resolution: 'a day has passed' };
  return {
    condition: { ...trouble, sinceMs, occurrence: String(sinceMs) },
    recheckAtMs: sinceMs + newsMs,
  };
}

function judgeCopies(volume: Volume, facts: Facts): Verdicts {
  const [one, atRisk] = [oneCopyTrouble(volume, facts), takeoverTrouble(volume)];
  const difference = differenceTrouble(volume, facts);
  const otherwise: Verdict = wantsTwoCopies(volume)
    ? { isUndecided: volume.nodeId !== '' && !hasTwoCopies(volume) }
    : { resolution: 'its second copy was turned off' };
  return {
    'volume-one-copy': one ? { condition: { ...one, isInhibited: facts.isAway } } : otherwise,
    'volume-failover-at-risk': atRisk ? { condition: atRisk } : otherwise,
    'volume-copies-differ': difference ? { condition: difference } : well,
  };
}

/** `missing`: the verdict that holds for any volume. */
function dataMissing(volume: Volume, facts: Facts, missing: Verdict = well): Verdict {
  const { condition } = missing;
  if (condition === undefined) return missing;
  // A clone that has failed never had data.
  if (givenUpOperation(volume, facts)?.kind === VolumeOperationKind.CLONE)
    return { condition: { ...condition, isInhibited: true } };
  const adoption = adoptionText(volume, facts);
  if (adoption === undefined) return missing;
  return { condition: { ...condition, remedy: `${adoption}, ${condition.remedy}` } };
}

/** Adds to `common`, the verdicts that hold for any volume. */
export function judgeSizedVolume(
  tx: ReadTransaction,
  volume: Volume,
  nowMs: Ms,
  common: Verdicts,
): Verdicts {
  const context: VolumeContext = { nowMs, node: (id) => tx.get('node', id) };
  const facts: Facts = {
    ...context,
    hasFired: (kind) => firingAlert(tx, `volume/${volume.id}`, kind) !== undefined,
    isAway: isDataAway(volume, context),
  };
  const isExplained =
    facts.isAway ||
    heldCopy(volume, facts.node(volume.nodeId))?.isReadOnly === true ||
    spaceTrouble(volume, facts)?.isCritical === true;
  return {
    ...common,
    ...(volume.disk && judgeDisk(volume, facts)),
    ...judgeCopies(volume, facts),
    'volume-missing': dataMissing(volume, facts, common['volume-missing']),
    'volume-change-failed': operationFailed(volume, facts),
    'volume-failover': failedOver(volume, facts),
    'standby-behind': standbyBehind(volume, facts, isExplained),
    'snapshot-failed': snapshotFailed(volume, isExplained),
  };
}
