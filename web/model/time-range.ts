/** A period as the address of a view has it, and times as lists of lines and events show them. */

export interface TimeRange {
  /** A duration such as `15m`, or a time in ISO 8601; empty = from the beginning. */
  readonly since: string;
  /** The same; empty = until now, and on. */
  readonly until: string;
}

const unitMs: Readonly<Record<string, number>> = { m: 60_000, h: 3_600_000, d: 86_400_000 };

/** 0 if it is neither a duration nor a time. */
export function instantOf(text: string, nowMs: number): number {
  const [, count, unit = ''] = /^(\d{1,4})([mhd])$/.exec(text) ?? [];
  if (count !== undefined) return Math.max(0, nowMs - Number(count) * (unitMs[unit] ?? 0));
  return /^\d{4}-\d\d-\d\dT/.test(text) ? Math.max(0, Date.parse(text) || 0) : 0;
}

export const timesOf = (range: TimeRange, nowMs: number): { sinceMs: number; untilMs: number } => ({
  sinceMs: instantOf(range.since, nowMs),
  untilMs: instantOf(range.until, nowMs),
});

export const rangeFlags = ({ since, until }: TimeRange): string[] => [
  ...(since === '' ? [] : ['--since', since]),
  ...(until === '' ? [] : ['--until', until]),
];

/** For an address, which means the same in every time zone. */
export const isoText = (atMs: number): string =>
  new Date(atMs).toISOString().replace(/\.\d+Z$/, 'Z');

/** `2026-01-31T10:00:00.000`, in the reader's time zone. */
export const localText = (atMs: number): string =>
  new Date(atMs - 60_000 * new Date(atMs).getTimezoneOffset()).toISOString().slice(0, -1);
