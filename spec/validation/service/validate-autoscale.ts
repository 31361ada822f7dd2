/** Validates autoscaling. Whether replicas share a volume depends on the cluster, and is checked there. */
import { humanMemory } from '#lib';
import { JobSchedule, reservationsOf } from '#proto';
import type { AutoscaleSpec, ServiceSpec } from '#proto';
import { limits } from '../../limits.ts';
import { cpuText } from '../../service/syntax/autoscale.ts';
import { scheduleProblem } from '../cron-schedule-io.ts';
import { invalid, quoted, requireCount, requireDuration, requireRange } from '../invalid.ts';

const at = 'spec.autoscale';
/** The leader keeps the proposals of this time in memory. */
const windowMsMax = 3_600_000;
const percentMax = 10_000;
const requestsMax = 1_000_000;
const schedulesMax = 20;
/** Smaller targets are slips, such as memory=512 for 512m. */
const smallest = { cpu: [1e6, '0.001'], memory: [1 << 20, '1m'] } as const;

/** Whether proxies send requests to its tasks. */
export const takesRequests = (spec: ServiceSpec | undefined): boolean =>
  spec?.routes.some(({ redirect }) => redirect === undefined) === true;

/** From here on, a number of CPUs is taken for a percentage without its sign, unless the task is that large. */
const doubtfulCpuNano = 10e9;

/** `amount`: the target for one task. */
function requireReachable(spec: ServiceSpec, name: 'cpu' | 'memory', amount: number): void {
  const { limits: limit, reservations } = spec.task?.resources ?? {};
  const [key, textOf] =
    name === 'cpu' ? (['cpuNano', cpuText] as const) : (['memoryBytes', humanMemory] as const);
  const { containers = [], initContainers = [] } = spec.task ?? {};
  const running = [...containers, ...initContainers.filter(({ isSidecar }) => isSidecar)];
  // The target is for all containers together.
  const most = running.some(({ resources }) => resources) ? 0 : (limit?.[key] ?? 0);
  const target = spec.autoscale?.[name]?.target;
  const text = target?.kind === 'percent' ? `${target.percent}%` : textOf(amount);
  const isBare = name === 'cpu' && target?.kind === 'amount';
  const isDoubtful = isBare && amount >= doubtfulCpuNano;
  const example = isDoubtful && amount <= 100e9 && amount % 1e9 === 0 ? text : '60';
  const advice = `for a percentage of the reservation, write ${name}=${example}%`;
  if (most > 0 && amount >= most)
    throw invalid(
      `${at}.${name}`,
      `--autoscale ${name}=${text} would never add a task, since --limit-${name} is ${textOf(most)}:` +
        ` lower the target or raise the limit${isBare ? `; ${advice}` : ''}`,
    );
  if (isDoubtful && most === 0 && amount > (reservations?.cpuNano ?? 0))
    throw invalid(
      `${at}.${name}`,
      `--autoscale cpu=${text} means ${text} CPUs for each task: ${advice};` +
        ` if tasks are that large, add --reserve-cpu ${text}`,
    );
}

function validateTarget(spec: ServiceSpec, name: 'cpu' | 'memory'): void {
  const given = spec.autoscale?.[name];
  if (given === undefined) return;
  const { target } = given;
  const [field, flag] = [`${at}.${name}`, `--autoscale ${name}`];
  if (target?.kind !== 'percent') {
    const [amountMin, text] = smallest[name];
    const amount = target?.amount ?? 0;
    if (amount < amountMin || !Number.isSafeInteger(amount))
      throw invalid(field, `${flag}: use a percentage such as 60%, or at least ${text} per task`);
    requireReachable(spec, name, amount);
    return;
  }
  requireRange(`${field}.percent`, `${flag} (percent)`, target.percent, 1, percentMax);
  const { cpuNano = 0, memoryBytes = 0 } = reservationsOf(spec.task) ?? {};
  const reserved = name === 'cpu' ? cpuNano : memoryBytes;
  if (reserved === 0)
    throw invalid(
      field,
      `${flag}=${target.percent}% is a percentage of the reservation, and the service has none:` +
        ` add --reserve-${name}, or use an amount per task, e.g. ${name}=${name === 'cpu' ? '0.5' : '256m'}`,
    );
  requireReachable(spec, name, (reserved * target.percent) / 100);
}

function validateSchedules({ schedules, max }: AutoscaleSpec): void {
  const [field, flag] = [`${at}.schedules`, '--autoscale-schedule'];
  requireCount(field, flag, schedules, schedulesMax);
  for (const { start, end, timezone, min } of schedules) {
    requireRange(`${field}.min`, `${flag} min`, min, 1, max);
    for (const [name, cron] of Object.entries({ start, end })) {
      const problem =
        Math.max(cron.length, timezone.length) > limits.scheduleLengthMax
          ? 'it is too long'
          : scheduleProblem(JobSchedule.create({ cron, timezone }));
      if (problem !== undefined)
        throw invalid(
          `${field}.${name}`,
          `${flag} ${name} ${quoted(cron)}: ${problem}; use minute, hour, day, month and weekday,` +
            " e.g. '0 8 * * 1-5', and a timezone such as Europe/Paris",
        );
    }
    if (start === end)
      throw invalid(field, `${flag} starts and ends at the same time: change its end`);
  }
}

function validateRequests(spec: ServiceSpec, { min, requests, idleMs }: AutoscaleSpec): void {
  requireRange(`${at}.requests`, '--autoscale requests', requests, 0, requestsMax);
  if (requests > 0 && !takesRequests(spec))
    throw invalid(
      `${at}.requests`,
      '--autoscale requests= counts the requests to routes, and the service has none: add --route',
    );
  if (min === 0 && !takesRequests(spec))
    throw invalid(
      `${at}.min`,
      '--autoscale min=0 needs a route, whose requests start the service: add --route, or use min=1',
    );
  if (idleMs === 0) return;
  if (min > 0) throw invalid(`${at}.idle_ms`, '--autoscale idle= requires min=0');
  requireDuration(`${at}.idle_ms`, '--autoscale idle', idleMs, 1_000, limits.durationMsMax);
}

/** INVALID_SPEC for the first invalid field. */
export function validateAutoscale(spec: ServiceSpec): void {
  const { autoscale, mode } = spec;
  if (autoscale === undefined) return;
  if (mode?.kind !== 'replicated')
    throw invalid(
      at,
      `--autoscale requires --mode replicated: ${mode?.kind === 'global' ? 'a global service has one task per node' : 'a job runs until it is complete'}`,
    );
  const { min, max, cpu, memory, requests, schedules, downWindowMs = 0, upWindowMs } = autoscale;
  requireRange(`${at}.max`, '--autoscale max', max, 1, limits.replicasMax);
  if (min > max)
    throw invalid(`${at}.min`, `--autoscale min=${min} is above max=${max}: raise max`);
  validateTarget(spec, 'cpu');
  validateTarget(spec, 'memory');
  validateRequests(spec, autoscale);
  validateSchedules(autoscale);
  requireDuration(`${at}.down_window_ms`, '--autoscale down-window', downWindowMs, 0, windowMsMax);
  requireDuration(`${at}.up_window_ms`, '--autoscale up-window', upWindowMs, 0, windowMsMax);
  const hasCause = (cpu ?? memory) !== undefined || requests > 0 || schedules.length > 0;
  if (!hasCause && max > Math.max(1, min))
    throw invalid(
      at,
      `--autoscale has no target, so the service would never reach max=${max}:` +
        ' add cpu=, memory=, requests= or --autoscale-schedule',
    );
}
