/**
 * Decides which logs a node removes or shortens. Pure.
 *
 * Space is taken from the services that use the most, so a flood of output costs no other service its logs. Within a
 * service, the logs of ended containers go first, oldest first; then the largest files of running ones are shortened.
 */
import type { Ms } from '#lib';
import type { LogFileInfo } from '../runtime/log-port.ts';

export interface RetentionLimits {
  readonly ageMaxMs: Ms;
  readonly bytesMax: number;
}

export interface ContainerLog {
  readonly id: string;
  /** Empty = unknown. */
  readonly serviceId: string;
  /** Its task is gone. Other logs are only shortened: their files tell the runtime that the container was started. */
  readonly isKept: boolean;
  /** Undefined while the container runs. */
  readonly endedAtMs: Ms | undefined;
  readonly files: readonly LogFileInfo[];
}

export interface RetentionPlan {
  /** Container ids. */
  readonly removed: readonly { readonly id: string; readonly reason: 'age' | 'size' }[];
  readonly shortened: readonly { readonly name: string; readonly bytes: number }[];
  /** How much output may arrive before the next plan is needed. */
  readonly roomBytes: number;
}

/** Containers write without waiting for the agent, so it starts to remove output well below the limit. */
const startShare = 0.8;
const targetShare = 0.6;
/** Each kept log counts as at least this part of the limit, which bounds their number. */
export const keptLogsMax = 5_000;
/** The record that names the task of a kept log. */
const recordBytes = 4_096;

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

export const diskBytesOf = ({ files, isKept }: ContainerLog): number =>
  sum(files.map(({ diskBytes }) => diskBytes)) + (isKept ? recordBytes : 0);

/** The highest cap with which `sizes` add up to at most `total`; Infinity if they do already. */
function fairCap(sizes: readonly number[], total: number): number {
  let rest = Math.max(0, total);
  for (const [at, size] of sizes.toSorted((a, b) => a - b).entries()) {
    const cap = Math.floor(rest / (sizes.length - at));
    if (size > cap) return cap;
    rest -= size;
  }
  return Infinity;
}

/** Frees `excess` bytes from the largest files. */
function shortenLargest(files: readonly LogFileInfo[], excess: number): RetentionPlan['shortened'] {
  const sizes = files.map(({ begin, end }) => end - begin);
  const bytes = fairCap(sizes, sum(sizes) - excess);
  return files.filter(({ begin, end }) => end - begin > bytes).map(({ name }) => ({ name, bytes }));
}

function planService(
  logs: readonly ContainerLog[],
  excessBytes: number,
  costOf: (log: ContainerLog) => number,
  costMin: number,
): Pick<RetentionPlan, 'removed' | 'shortened'> {
  const removed: RetentionPlan['removed'][number][] = [];
  const shortened: RetentionPlan['shortened'][number][] = [];
  const ended = logs.filter(({ endedAtMs }) => endedAtMs !== undefined);
  let excess = excessBytes;
  for (const log of ended.toSorted((a, b) => (a.endedAtMs ?? 0) - (b.endedAtMs ?? 0))) {
    if (excess <= 0) break;
    const outputBytes = sum(log.files.map(({ begin, end }) => end - begin));
    if (log.isKept && outputBytes - excess < costMin) {
      removed.push({ id: log.id, reason: 'size' });
      excess -= costOf(log);
    } else {
      shortened.push(...shortenLargest(log.files, excess));
      excess -= outputBytes;
    }
  }
  const running = logs.flatMap(({ endedAtMs, files }) => (endedAtMs === undefined ? files : []));
  return { removed, shortened: [...shortened, ...shortenLargest(running, excess)] };
}

export function planRetention(
  logs: readonly ContainerLog[],
  { ageMaxMs, bytesMax }: RetentionLimits,
  nowMs: Ms,
): RetentionPlan {
  const isExpired = ({ isKept, endedAtMs = nowMs }: ContainerLog): boolean =>
    isKept && (ageMaxMs === 0 || nowMs - endedAtMs >= ageMaxMs);
  const expired = logs.filter(isExpired).map(({ id }) => ({ id, reason: 'age' as const }));
  const costMin = bytesMax / keptLogsMax;
  const costOf = (log: ContainerLog): number =>
    Math.max(diskBytesOf(log), log.isKept ? costMin : 0);
  const current = logs.filter((log) => !isExpired(log));
  const services = [...Map.groupBy(current, ({ serviceId }) => serviceId).values()];
  const costs = services.map((own) => sum(own.map(costOf)));
  const roomBytes = bytesMax * startShare - sum(costs);
  if (roomBytes >= 0) return { removed: expired, shortened: [], roomBytes };
  const cap = fairCap(costs, bytesMax * targetShare);
  const plans = services.map((own, at) =>
    planService(own, (costs[at] ?? 0) - cap, costOf, costMin),
  );
  return {
    removed: [...expired, ...plans.flatMap(({ removed }) => removed)],
    shortened: plans.flatMap(({ shortened }) => shortened),
    roomBytes: bytesMax * (startShare - targetShare),
  };
}
