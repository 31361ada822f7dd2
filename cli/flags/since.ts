import type { Clock } from '#lib';
import { UsageError } from '#lib';
import { parseDuration } from '#spec/scalars/duration';

/**
 * Milliseconds since the epoch from "10m" (ago), "2026-01-31T10:00:00Z" or a Unix time in seconds.
 * `warn` is told of a day that its month does not have, which counts on into the next.
 */
export function parseSince(
  flag: string,
  text: string,
  clock: Pick<Clock, 'now'>,
  warn?: (text: string) => void,
): number {
  if (/^\d+(?:\.\d+)?[a-zµ]/.test(text))
    return Math.max(0, clock.now() - parseDuration(flag, text));
  if (/^\d{9,11}(?:\.\d+)?$/.test(text)) return Math.round(Number(text) * 1000);
  const atMs = /^\d{4}-\d{2}-\d{2}/.test(text) ? Date.parse(text) : Number.NaN;
  if (Number.isFinite(atMs) && atMs >= 0) {
    const given = text.slice(0, 10);
    const day = new Date(given).toJSON()?.slice(0, 10) ?? given;
    if (day !== given) warn?.(`${flag} '${text}': there is no such day, so ${day} is used`);
    return atMs;
  }
  throw new UsageError(
    `${flag} '${text}': use a time, e.g. 2026-01-31T10:00:00, or a duration, e.g. 10m`,
  );
}
