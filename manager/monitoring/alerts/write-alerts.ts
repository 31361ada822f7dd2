/** Turns changes of alerts into writes: gives out sequence numbers, and keeps the table within its limits. Pure. */
import type { Ms } from '#lib';
import { AlertState } from '#proto';
import type { Alert } from '#proto';
import type { ReadTransaction } from '../../store/types.ts';
import { lastSequence } from './channels/outbox.ts';
import type { AlertChange } from './plan-alerts.ts';
import { silencedUntilMs } from './silences.ts';

/** Of each kind, so that a flood of one hides no other. Further conditions stay pending until there is room. */
export const firingMax = 200;
/** The oldest is dropped, even if a channel has not got it. */
export const resolvedMax = 1_000;

export interface AlertWrite {
  readonly action: 'create' | 'update' | 'remove';
  readonly alert: Alert;
}

export interface AlertWrites {
  /** In the order of their sequence numbers. */
  readonly writes: readonly AlertWrite[];
  /** Alerts that had no room to fire. */
  readonly refused: readonly Alert[];
}

export function alertWrites(
  tx: ReadTransaction,
  changes: readonly AlertChange[],
  nowMs: Ms,
): AlertWrites {
  let sequence = lastSequence(tx);
  const writes: AlertWrite[] = [];
  const refused: Alert[] = [];
  const { firing = [], resolved = [] } = Object.groupBy(tx.list('alert'), ({ state }) =>
    state === AlertState.FIRING ? 'firing' : 'resolved',
  );
  const counts = new Map<string, number>();
  const count = ({ kind }: Alert, step: number): void =>
    void counts.set(kind, (counts.get(kind) ?? 0) + step);
  for (const alert of firing) count(alert, 1);
  for (const change of changes) {
    const { alert } = change;
    if (change.kind === 'announce')
      writes.push({ action: 'update', alert: { ...alert, firingSequence: ++sequence } });
    else if (change.kind === 'resolve') {
      const ended = {
        ...alert,
        state: AlertState.RESOLVED,
        resolvedAtMs: nowMs,
        resolution: change.resolution,
        resolvedSequence: alert.firingSequence > 0 ? ++sequence : 0,
      };
      writes.push({ action: 'update', alert: ended });
      resolved.push(ended);
      count(alert, -1);
    } else if ((counts.get(alert.kind) ?? 0) >= firingMax) refused.push(alert);
    else {
      const firingSequence = silencedUntilMs(tx, alert, nowMs) > 0 ? 0 : ++sequence;
      const fired = { ...alert, state: AlertState.FIRING, firedAtMs: nowMs, firingSequence };
      writes.push({ action: 'create', alert: fired });
      count(alert, 1);
    }
  }
  const oldest = resolved
    .toSorted((a, b) => a.resolvedAtMs - b.resolvedAtMs)
    .slice(0, -resolvedMax);
  for (const alert of oldest) writes.push({ action: 'remove', alert });
  return { writes, refused };
}
