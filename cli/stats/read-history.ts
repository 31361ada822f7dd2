/** Reads the usage history for `tsctl stats`. */
import type { Connection } from '#client/connection';
import { ClusterError, UsageError, hasCode } from '#lib';
import type { Ms } from '#lib';
import { ControlService, coarseUsage } from '#proto';
import type { GetUsageHistoryResponse, UsageSeries } from '#proto';
import type { Cli } from '../cli.ts';
import { parseSince } from '../flags/since.ts';
import { nodeErrorLines } from './node-errors.ts';

/** A series with its times, which may differ by a step from one call to the next. */
export interface TimedSeries extends UsageSeries {
  readonly startMs: Ms;
  readonly stepMs: Ms;
}

export interface UsageHistory {
  readonly series: readonly TimedSeries[];
  /** What it lacks. */
  readonly warnings: readonly string[];
}

interface HistoryQuery {
  /** Services and tasks, or nodes. */
  readonly refs: readonly string[];
  readonly areNodes?: boolean;
  readonly includesTasks?: boolean;
  readonly durationMs: Ms;
}

/** The API takes this many series of any length. */
const refsPerCall = 100;

export function warn({ terminal }: Cli, lines: Iterable<string>): void {
  for (const line of new Set(lines)) terminal.err(`tsctl: warning: ${line}\n`);
}

/** How far `--since` goes back; at most as far as the nodes' history, with a warning. */
export function durationSince(cli: Cli, since: string): Ms {
  // With two readings of the clock, 1h would be a little more than the hour that has fine steps.
  const nowMs = cli.clock.now();
  const sinceMs = parseSince('--since', since, { now: () => nowMs }, (text) => warn(cli, [text]));
  const durationMs = Math.round(nowMs - sinceMs);
  if (durationMs <= 0) throw new UsageError(`--since '${since}': use a time in the past, e.g. 1h`);
  if (durationMs <= coarseUsage.durationMs) return durationMs;
  warn(cli, ['nodes keep their usage for 24h, so only that is used: Prometheus can keep more']);
  return coarseUsage.durationMs;
}

function warningsOf({ errors, isPartial, hasMoreTasks }: GetUsageHistoryResponse): string[] {
  const lines = nodeErrorLines(errors).map((line) => `samples are missing from ${line}`);
  if (isPartial)
    lines.push(
      "in a cluster this large, only the nodes in 'tsctl service ps' are asked for a service's history",
    );
  if (hasMoreTasks)
    lines.push('only the tasks that ran last are shown: name fewer services, or a shorter time');
  return lines;
}

function explainOldManagers(error: unknown): never {
  if (!hasCode(error, 'UNIMPLEMENTED')) throw error;
  throw new ClusterError(
    'FAILED_PRECONDITION',
    'this cluster keeps no usage history yet: update tesserad on all nodes',
  );
}

export async function readHistory(
  connection: Connection,
  { refs, areNodes = false, includesTasks = false, durationMs }: HistoryQuery,
): Promise<UsageHistory> {
  const series = new Map<string, TimedSeries>();
  const warnings: string[] = [];
  for (let at = 0; at < refs.length; at += refsPerCall) {
    const some = refs.slice(at, at + refsPerCall);
    const request = {
      ...(areNodes ? { nodeRefs: some } : { refs: some }),
      includesTasks,
      durationMs,
    };
    const response = await connection
      .call(ControlService.getUsageHistory, request)
      .catch(explainOldManagers);
    const { startMs, stepMs } = response;
    for (const one of response.series) series.set(one.id, { ...one, startMs, stepMs });
    warnings.push(...warningsOf(response));
  }
  return { series: [...series.values()], warnings };
}
