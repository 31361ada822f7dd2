/** Answers the leader's request from a node's history. Pure. */
import { ClusterError } from '#lib';
import type { Ms } from '#lib';
import { NodeUsage, UsageKind, UsageSeries, coarseUsage, fineUsage, noSample } from '#proto';
import type { WorkReadUsage } from '#proto';
import { columns } from './history.ts';
import type { Column, History, Series, SeriesKind } from './history.ts';
import type { Ring } from './ring.ts';

/** The id of the node's own series. It has a sample whenever the node took one. */
export const ownNode = 'node';

/** Up to this long without samples, as during a restart of the agent, tasks are assumed to have kept running. */
const shortGapMs: Ms = 120_000;

/** The requested steps of one node. */
class Steps {
  /** The node's own step for each requested one. */
  readonly own: readonly number[];
  /** How many samples the node took in each. */
  readonly taken: readonly number[];
  readonly #resolution: 'fine' | 'coarse';

  constructor(history: History, request: WorkReadUsage, nowMs: Ms) {
    const { startMs, stepMs, steps } = request;
    const resolution = [fineUsage, coarseUsage].find((one) => one.stepMs === stepMs);
    if (resolution === undefined || (steps - 1) * stepMs > resolution.durationMs)
      throw new ClusterError('INVALID_ARGUMENT', `this node has no ${steps} steps of ${stepMs} ms`);
    this.#resolution = resolution === fineUsage ? 'fine' : 'coarse';
    const node = history.get('node', ownNode);
    const ring = node?.[this.#resolution];
    const first = Math.round((startMs + nowMs - request.nowMs) / stepMs);
    // If the node's steps begin later than the leader's, the last one may have no sample yet. It would look like a drop.
    const isSampling = nowMs - (node?.fine.endMs ?? 0) < 2 * fineUsage.stepMs;
    const last = isSampling ? (ring?.endMs ?? 0) / stepMs - 1 : Infinity;
    this.own = Array.from({ length: steps }, (_, at) => Math.min(first + at, last));
    this.taken = this.own.map((step) => ring?.count(step) ?? 0);
  }

  ringOf(series: Series): Ring {
    return series[this.#resolution];
  }

  /** The sums or maxima of a column. */
  folded<Kind extends SeriesKind>(kind: Kind, series: Series, name: Column<Kind>): number[] {
    const column = Object.keys(columns[kind]).indexOf(name);
    const ring = this.ringOf(series);
    return this.own.map((step) => ring.value(step, column));
  }
}

const divided = (sums: readonly number[], counts: readonly number[], otherwise: number): number[] =>
  sums.map((sum, at) => (counts[at] ? sum / counts[at] : otherwise));

/** Means over the time in which the task or node itself was sampled. */
function ownUsage(steps: Steps, kind: 'task' | 'node', series: Series): Partial<UsageSeries> {
  const counts = steps.own.map((step) => steps.ringOf(series).count(step));
  const mean = (name: Column<typeof kind>): number[] =>
    divided(steps.folded<typeof kind>(kind, series, name), counts, noSample);
  const peak = (name: Column<typeof kind>): number[] =>
    steps
      .folded<typeof kind>(kind, series, name)
      .map((value, at) => (counts[at] ? value : noSample));
  return {
    cpus: mean('cpus'),
    memoryBytes: mean('memoryBytes'),
    peakCpus: peak('peakCpus'),
    peakMemoryBytes: peak('peakMemoryBytes'),
    tasks: kind === 'node' ? divided(steps.folded(kind, series, 'tasks'), counts, noSample) : [],
  };
}

/** The steps without a sample that lie in a short gap between two steps with tasks. */
function gapsOf(steps: Steps, series: Series): ReadonlySet<number> {
  const ring = steps.ringOf(series);
  const gaps = new Set<number>();
  let before = -1;
  for (const [at, step] of steps.own.entries()) {
    if (steps.taken[at] === 0) continue;
    const isRunning = ring.count(step) > 0;
    if (isRunning && before >= 0 && (at - before - 1) * ring.stepMs <= shortGapMs)
      for (let missed = before + 1; missed < at; missed++) gaps.add(missed);
    before = isRunning ? at : -1;
  }
  return gaps;
}

/** Means over all of the node's samples, so that a task that moves during a step is not counted on both nodes. */
function serviceUsage(steps: Steps, series: Series): Partial<UsageSeries> {
  const gaps = gapsOf(steps, series);
  const folded = (name: Column<'service'>): number[] => steps.folded('service', series, name);
  const mean = (name: Column<'service'>): number[] =>
    divided(folded(name), steps.taken, 0).map((value, at) => (gaps.has(at) ? noSample : value));
  return {
    cpus: mean('cpus'),
    memoryBytes: mean('memoryBytes'),
    tasks: mean('tasks'),
    peakCpus: folded('peakCpus'),
    peakMemoryBytes: folded('peakMemoryBytes'),
    oomKills: folded('oomKills'),
    oomLimitBytes: folded('oomLimitBytes'),
  };
}

function routeUsage(steps: Steps, series: Series): Partial<UsageSeries> {
  const folded = (name: Column<'route'>): number[] => steps.folded('route', series, name);
  return {
    requestsPerSecond: divided(folded('requests'), steps.taken, 0),
    errorsPerSecond: divided(folded('errors'), steps.taken, 0),
    latencyMs: divided(folded('durationMs'), folded('timedRequests'), noSample),
  };
}

/** `nowMs`: by the history's clock. INVALID_ARGUMENT for a resolution that the node does not keep. */
export function readHistory(history: History, request: WorkReadUsage, nowMs: Ms): NodeUsage {
  const steps = new Steps(history, request, nowMs);
  const hasSamples = (one: Series): boolean =>
    steps.own.some((step) => steps.ringOf(one).count(step) > 0);
  const find = (kind: SeriesKind, id: string): Series | undefined => {
    const one = history.get(kind, id);
    return one !== undefined && hasSamples(one) ? one : undefined;
  };
  const series: UsageSeries[] = [];
  for (const id of request.serviceIds) {
    const [service, route] = [find('service', id), find('route', id)];
    if (service === undefined && route === undefined) continue;
    const usage = {
      ...(service && serviceUsage(steps, service)),
      ...(route && routeUsage(steps, route)),
    };
    series.push(UsageSeries.create({ kind: UsageKind.SERVICE, id, ...usage }));
  }
  const serviceIds = new Set(request.serviceIds);
  const ofServices = (request.serviceTasksMax === 0 ? [] : history.all('task'))
    .filter((task) => serviceIds.has(task.serviceId) && hasSamples(task))
    .slice(0, request.serviceTasksMax);
  const named = request.taskIds.flatMap((id) => find('task', id) ?? []);
  for (const task of new Set([...named, ...ofServices])) {
    const { id, serviceId, slot } = task;
    const usage = ownUsage(steps, 'task', task);
    series.push(UsageSeries.create({ kind: UsageKind.TASK, id, serviceId, slot, ...usage }));
  }
  const node = request.includesNode ? find('node', ownNode) : undefined;
  if (node !== undefined)
    series.push(UsageSeries.create({ kind: UsageKind.NODE, ...ownUsage(steps, 'node', node) }));
  return NodeUsage.create({ series, isSampled: steps.taken.map((count) => count > 0) });
}
