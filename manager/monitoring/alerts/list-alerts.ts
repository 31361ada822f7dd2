/** The stored alerts together with the conditions that the leader observes. */
import type { Ms } from '#lib';
import { AlertState, ListAlertsResponse } from '#proto';
import type { Alert } from '#proto';
import type { ReadTransaction } from '../../store/types.ts';
import { getsAlerts } from './channels/outbox.ts';
import { silencedUntilMs } from './silences.ts';
import { unscoped } from '../../store/unscoped.ts';

/** About 1 MiB if all texts have their greatest length. */
const listedMax = 1_000;

const { FIRING, PENDING, INHIBITED, RESOLVED } = AlertState;
const order: readonly AlertState[] = [FIRING, PENDING, INHIBITED, RESOLVED];

const worstFirst = (a: Alert, b: Alert): number =>
  order.indexOf(a.state) - order.indexOf(b.state) ||
  b.resolvedAtMs - a.resolvedAtMs ||
  b.severity - a.severity ||
  b.sinceMs - a.sinceMs ||
  (a.id < b.id ? -1 : 1);

/** A firing alert is stored with the texts that were sent; here it has the current ones. */
export function currentAlerts(tx: ReadTransaction, observed: Iterable<Alert>): readonly Alert[] {
  const alerts = new Map([...tx.list('alert')].map((alert) => [alert.id, alert]));
  for (const alert of observed) {
    const stored = alerts.get(alert.id);
    const { severity, summary, cause, remedy, stack } = alert;
    if (stored === undefined) alerts.set(alert.id, alert);
    else if (stored.state === FIRING)
      alerts.set(alert.id, { ...stored, severity, summary, cause, remedy, stack });
  }
  return [...alerts.values()];
}

/** `tx` may be scoped; `alerts`: those of `currentAlerts` that the caller may see. */
export function listAlerts(
  tx: ReadTransaction,
  alerts: readonly Alert[],
  includesResolved: boolean,
  nowMs: Ms,
): ListAlertsResponse {
  const all = unscoped(tx);
  const wanted = alerts.filter(({ state }) => includesResolved || state !== RESOLVED);
  const withSilence = (alert: Alert): Alert =>
    alert.state === RESOLVED
      ? alert
      : { ...alert, silencedUntilMs: silencedUntilMs(all, alert, nowMs) };
  return ListAlertsResponse.create({
    alerts: wanted.toSorted(worstFirst).slice(0, listedMax).map(withSilence),
    omittedCount: Math.max(0, wanted.length - listedMax),
    silences: [...tx.list('alertSilence')].filter(({ untilMs }) => untilMs > nowMs),
    hasChannels: [...all.list('alertChannel')].some(getsAlerts),
  });
}
