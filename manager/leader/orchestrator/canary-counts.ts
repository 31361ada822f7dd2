/** Adds up the proxies' counts for a canary, and decides whether the new version is worse. Pure. */
import { CanaryCounts } from '#proto';
import type { ProxyReport, TaskRequests } from '#proto';

/** For each version. */
const requestsMin = 50;
/** By this much the new version's share of errors must be higher, however many requests there are. */
const marginMin = 0.01;
/**
 * Of the G-test. Equal versions reach it about once in 250,000 comparisons; the usual thresholds would be reached by chance,
 * since the comparison is repeated for as long as the canary waits.
 */
const significanceMin = 20;
/** Older requests are forgotten while each version keeps this many, so that a long good time does not hide a failure. */
const requestsKept = 2_000;
const periodsMax = 256;

function logLikelihood(errors: number, requests: number): number {
  const term = (count: number): number => (count === 0 ? 0 : count * Math.log(count / requests));
  return term(errors) + term(requests - errors);
}

export function isNewVersionWorse(counts: CanaryCounts): boolean {
  const { newErrors, newRequests, oldErrors, oldRequests } = counts;
  if (newRequests < requestsMin || oldRequests < requestsMin) return false;
  if (newErrors / newRequests - oldErrors / oldRequests < marginMin) return false;
  const apart = logLikelihood(newErrors, newRequests) + logLikelihood(oldErrors, oldRequests);
  const together = logLikelihood(newErrors + oldErrors, newRequests + oldRequests);
  return 2 * (apart - together) >= significanceMin;
}

const sum = (periods: readonly CanaryCounts[]): CanaryCounts =>
  periods.reduce(
    (a, b) => ({
      newRequests: a.newRequests + b.newRequests,
      newErrors: a.newErrors + b.newErrors,
      oldRequests: a.oldRequests + b.oldRequests,
      oldErrors: a.oldErrors + b.oldErrors,
    }),
    CanaryCounts.create(),
  );

/** What one proxy has counted between two reports. Nothing if its counters have started anew. */
function between(last: ProxyReport, now: ProxyReport, newIds: ReadonlySet<string>): CanaryCounts[] {
  if (last.agentStartedAtMs !== now.agentStartedAtMs) return [];
  const known = new Map<string, TaskRequests>(last.tasks.map((one) => [one.taskId, one]));
  const parts: CanaryCounts[] = [];
  const versions = new Set<boolean>();
  for (const one of now.tasks) {
    const before = known.get(one.taskId);
    if (before === undefined) continue;
    const requests = one.requests - before.requests;
    // A request is counted when it begins, and its error when it ends.
    const errors = one.errors - before.errors;
    if (requests < 0 || errors < 0) return [];
    versions.add(newIds.has(one.taskId));
    parts.push(
      CanaryCounts.create(
        newIds.has(one.taskId)
          ? { newRequests: requests, newErrors: errors }
          : { oldRequests: requests, oldErrors: errors },
      ),
    );
  }
  // An outage would seem to be the fault of the version that was not there in the good time before it.
  return versions.size === 2 ? parts : [];
}

/** The counts of one update. Only differences between reports count, so both versions are measured over the same time. */
export class CanaryTally {
  #reports: ReadonlyMap<string, ProxyReport> = new Map();
  /** Oldest first. */
  readonly #periods: CanaryCounts[];

  /** `stored`: what earlier leaders have counted. */
  constructor(stored?: CanaryCounts) {
    this.#periods = stored === undefined ? [] : [stored];
  }

  /** `reports`: by node, with the tasks of this service only. Returns the totals. */
  take(reports: ReadonlyMap<string, ProxyReport>, newIds: ReadonlySet<string>): CanaryCounts {
    const parts = [...reports].flatMap(([nodeId, report]) => {
      const last = this.#reports.get(nodeId);
      return last === undefined ? [] : between(last, report, newIds);
    });
    this.#reports = reports;
    const periods = this.#periods;
    const period = sum(parts);
    if (Object.values(period).some((count) => count > 0)) periods.push(period);
    if (periods.length > periodsMax) periods.unshift(sum(periods.splice(0, 2)));
    for (;;) {
      const { newRequests, oldRequests } = sum(periods.slice(1));
      if (Math.min(newRequests, oldRequests) < requestsKept) break;
      periods.shift();
    }
    const total = sum(periods);
    return {
      ...total,
      newErrors: Math.min(total.newErrors, total.newRequests),
      oldErrors: Math.min(total.oldErrors, total.oldRequests),
    };
  }
}
