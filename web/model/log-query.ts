/** From the address of the log view to the request, and to the command that shows the same. */
import { LogOptions } from '#proto';
import { literalPattern } from './ansi.ts';
import { tsctl } from './format.ts';
import { linesMax } from './log-ring.ts';
import { rangeFlags, timesOf } from './time-range.ts';
import type { TimeRange } from './time-range.ts';

export interface LogQuery {
  readonly stack: string;
  readonly service: string;
  readonly task: string;
  readonly search: string;
  /** `search` is an RE2 expression; otherwise it is text, in any case. */
  readonly isPattern: boolean;
  readonly range: TimeRange;
}

/** Without a range, about this many lines are read at first, from all tasks together. */
const latestLines = 2_000;

export function logOptionsOf(query: LogQuery, taskCount: number, nowMs: number): LogOptions {
  const { search, isPattern } = query;
  const { sinceMs, untilMs } = timesOf(query.range, nowMs);
  const share = Math.round(latestLines / Math.max(1, taskCount) / 10) * 10;
  return LogOptions.create({
    follow: untilMs === 0,
    sinceMs,
    untilMs,
    tail: sinceMs + untilMs > 0 ? linesMax : Math.min(1_000, Math.max(10, share)),
    grep: isPattern || search === '' ? search : `(?i)${literalPattern(search)}`,
  });
}

export function logsCommand(
  { stack, service, task, range }: LogQuery,
  options: LogOptions,
): string {
  const { follow, grep, tail = linesMax } = options;
  return tsctl(
    task || service ? 'service' : 'stack',
    'logs',
    ...(follow ? ['-f'] : []),
    ...(tail < linesMax ? ['--tail', tail] : []),
    ...rangeFlags(range),
    ...(grep === '' ? [] : ['--grep', grep]),
    task || service || stack,
  );
}
