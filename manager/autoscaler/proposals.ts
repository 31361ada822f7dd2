/** What each target of a service proposes, with the arithmetic in words. Pure. */
import { durationText, humanMemory } from '#lib';
import type { Ms } from '#lib';
import type { AutoscaleTarget } from '#proto';
import { cpuText } from '#spec/service/syntax/autoscale';
import { isTolerated, proposeForResource, proposeForTotal } from './hpa.ts';
import type { TaskUse } from './hpa.ts';
import type { ServiceDemand } from '../ingress/demand.ts';

export interface Proposal {
  readonly metric: 'cpu' | 'memory' | 'requests';
  /** Undefined if it could not be measured. */
  readonly replicas: number | undefined;
  /** Some of the load may be unknown, so the proposal is only a lower bound. */
  readonly isPartial: boolean;
  /** The measurement and the target, in one line. */
  readonly reason: string;
  /** How `replicas` follows from them; empty if it failed. */
  readonly working: string;
}

const short = (value: number): string => String(Number(value.toFixed(2)));
const tasksText = (count: number): string => (count === 1 ? '1 task' : `${count} tasks`);
const tolerated = 'that is within 10%';

export function resourceProposal(
  metric: 'cpu' | 'memory',
  { target }: AutoscaleTarget,
  tasks: readonly TaskUse[],
  current: number,
  nowMs: Ms,
): Proposal {
  const isPercent = target?.kind === 'percent';
  const value = (isPercent ? target.percent : target?.amount) ?? 1;
  const isCpu = metric === 'cpu';
  const found = proposeForResource({ isCpu, isPercent, value }, tasks, current, nowMs);
  if (found.kind === 'failed') {
    const why =
      found.cause === 'no-sample'
        ? 'no ready task has been measured yet'
        : `some tasks have no --reserve-${metric}`;
    const reason = `${metric} is unknown: ${why}`;
    return { metric, replicas: undefined, isPartial: true, reason, working: '' };
  }
  const { replicas, measured, assumed, missing, unready, kept } = found;
  const text = (amount: number): string =>
    isPercent ? `${amount}%` : isCpu ? cpuText(amount) : humanMemory(amount);
  const unit = isPercent ? 'of the reservation' : 'per task';
  const reason = `${metric} is at ${text(measured.value)} ${unit}, and the target is ${text(value)}`;
  const steps: string[] = [];
  const isAbove = measured.value > value;
  if (assumed !== undefined) {
    const others = tasksText(assumed.count - measured.count);
    const which =
      missing === 0
        ? 'not ready'
        : isAbove && unready > 0
          ? 'not ready or not measured'
          : 'not measured';
    steps.push(
      `with ${others} ${which} and taken as ${isAbove ? 'idle' : 'busy'}, it is ${text(assumed.value)}`,
    );
  }
  const mean = assumed ?? measured;
  const product = `${text(mean.value)} / ${text(value)} x ${tasksText(mean.count)}`;
  if (kept === undefined) steps.push(`${product} = ${short((mean.value * mean.count) / value)}`);
  else steps.push(kept === 'tolerance' ? tolerated : 'that gives no clear direction');
  return { metric, replicas, isPartial: false, reason, working: steps.join('; ') };
}

const burstWindowMs: Ms = 6_000;
const steadyWindowMs: Ms = 60_000;

/** As in Knative: the long mean counts, unless the short one asks for at least twice the ready tasks. */
export function requestsProposal(
  target: number,
  demand: Pick<ServiceDemand, 'meanInFlight' | 'gap'>,
  downWindowMs: Ms,
  readyCount: number,
  current: number,
): Proposal {
  // A long mean would outlast a short down window.
  const longMs = Math.max(burstWindowMs, Math.min(steadyWindowMs, downWindowMs));
  const [burst, steady] = [demand.meanInFlight(burstWindowMs), demand.meanInFlight(longMs)];
  const isBurst = burst > steady && Math.ceil(burst / target) >= 2 * readyCount;
  const total = isBurst ? burst : steady;
  const window = durationText(isBurst ? burstWindowMs : longMs);
  const reason = `${short(total)} requests were in flight over the last ${window}, and the target is ${target} per task`;
  const replicas = proposeForTotal(total, target, current);
  const isKept = isTolerated(total, target * current);
  const steps = [
    isKept
      ? `with ${tasksText(current)} ${tolerated}`
      : `${short(total)} / ${target} = ${short(total / target)}`,
    ...(demand.gap === '' ? [] : [demand.gap]),
  ];
  const isPartial = demand.gap !== '';
  return { metric: 'requests', replicas, isPartial, reason, working: steps.join('; ') };
}
