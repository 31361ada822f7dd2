/** A message for people, in plain text. Pure. */
import { durationText, shortId } from '#lib';
import { AlertSeverity, AlertState } from '#proto';
import type { Alert } from '#proto';
import { dateOf } from '../../../ingress/certificates/status.ts';
import { plainLine } from '../plain-text.ts';
import type { Message } from './outbox.ts';

const labels = ['CRITICAL', 'WARNING', 'RESOLVED'] as const;

export function labelOf({ state, severity }: Alert): (typeof labels)[number] {
  if (state === AlertState.RESOLVED) return 'RESOLVED';
  return severity === AlertSeverity.CRITICAL ? 'CRITICAL' : 'WARNING';
}

/** Within the limits of a mail's subject and of ntfy's title. */
export function titleOf({ cluster, alerts }: Message): string {
  const [first] = alerts;
  const counts = labels.flatMap((label) => {
    const { length } = alerts.filter((alert) => labelOf(alert) === label);
    return length === 0 ? [] : `${length} ${label.toLowerCase()}`;
  });
  const what =
    alerts.length === 1 && first !== undefined
      ? `${labelOf(first)}: ${first.summary}`
      : `${alerts.length} alerts: ${counts.join(', ')}`;
  return plainLine(`[${cluster.name || 'tessera'}] ${what}`, 150);
}

function detailsOf(alert: Alert): readonly string[] {
  const id = `Alert ${shortId(alert.id)} (${alert.kind})`;
  if (alert.state !== AlertState.RESOLVED)
    return [
      `Cause: ${alert.cause}`,
      `Remedy: ${alert.remedy}`,
      `${id}, since ${dateOf(alert.sinceMs)}`,
    ];
  const lasted = durationText(alert.resolvedAtMs - alert.sinceMs, ['d', 'h', 'm', 's']);
  return [`${id} has ended after ${lasted}${alert.resolution && `: ${alert.resolution}`}`];
}

export interface TextLimit {
  readonly max: number;
  /** Default: UTF-16 units. */
  readonly measure?: (text: string) => number;
}

/**
 * What follows the title. Alerts that do not fit in full are only named, and those that do not fit at all are counted.
 * `escape` is applied before the text is measured.
 */
export function bodyOf(
  { alerts }: Message,
  { max, measure = (text) => text.length }: TextLimit,
  escape = (text: string): string => text,
): string {
  const headOf = (alert: Alert): string => `${labelOf(alert)}: ${alert.summary}`;
  const isSingle = alerts.length === 1;
  const textWith = (fullCount: number, namedCount: number): string => {
    const full = alerts
      .slice(0, fullCount)
      .map((alert) => [...(isSingle ? [] : [headOf(alert)]), ...detailsOf(alert)].join('\n'));
    const named = alerts.slice(fullCount, namedCount).map(headOf);
    const rest = alerts.length - namedCount;
    if (rest > 0) named.push(`and ${rest} more`);
    if (fullCount < alerts.length) named.push("See 'tsctl alert ls --all'.");
    return escape([...full, named.join('\n')].filter(Boolean).join('\n\n'));
  };
  const fits = (text: string): boolean => measure(text) <= max;
  const whole = textWith(alerts.length, alerts.length);
  if (fits(whole)) return whole;
  const fullCount = fits(textWith(1, 1)) ? 1 : 0;
  let namedCount = fullCount;
  while (namedCount < alerts.length && fits(textWith(fullCount, namedCount + 1))) namedCount++;
  return textWith(fullCount, namedCount);
}
