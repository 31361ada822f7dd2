/** The number of replicas of one service, from its proposals and from what the leader remembers of it. Pure. */
import { durationText } from '#lib';
import type { Ms } from '#lib';
import { downWindowMsDefault, idleMsDefault, replicasOf } from '#proto';
import type { AutoscaleSpec, Service } from '#proto';
import { ratePeriodMs, riseLimit, stabilise } from './hpa.ts';
import type { Dated, Windows } from './hpa.ts';
import type { Proposal } from './proposals.ts';

/** A service is at its maximum until no proposal has exceeded that for this long, or for its down window if that is shorter. */
const atMaxForMs: Ms = 60_000;

/** Times are those of the monotonic clock. */
export interface Memory {
  /** Oldest first. Of equal ones in a row, only the last is kept. */
  readonly proposals: readonly Dated[];
  /** The counts before the changes of the last rate period, oldest first. */
  readonly changes: readonly Dated[];
  /** When a proposal was last above the maximum. */
  readonly aboveMaxAtMs: Ms;
  /** When something other than requests last kept the service from stopping. */
  readonly neededAtMs: Ms;
}

/** A new leader knows the last change, but no earlier proposals, so it keeps the count for one down window. */
export function firstMemory(service: Service, wallMs: Ms, nowMs: Ms): Memory {
  const { previousReplicas = 0, changedAtMs = 0, atMaxSinceMs = 0 } = service.autoscaleStatus ?? {};
  const agoMs = Math.max(0, wallMs - changedAtMs);
  return {
    proposals: [{ atMs: nowMs, replicas: replicasOf(service) }],
    changes: [{ atMs: nowMs - agoMs, replicas: previousReplicas }],
    aboveMaxAtMs: atMaxSinceMs > 0 ? nowMs : -Infinity,
    neededAtMs: nowMs,
  };
}

export interface Situation {
  readonly spec: AutoscaleSpec;
  readonly current: number;
  readonly nowMs: Ms;
  readonly proposals: readonly Proposal[];
  /** The highest minimum of the schedules that apply now; 0 = none. */
  readonly scheduledMin: number;
  /** Requests that wait in the proxies for a task. */
  readonly held: number;
  /** For how long there has certainly been no request. */
  readonly quietForMs: Ms;
  /** How long the oldest ready task has been ready; undefined if none is. */
  readonly readyForMs: Ms | undefined;
  /** Why the count must not fall, or rise, now. They follow "because". */
  readonly noFall: string | undefined;
  readonly noRise: string | undefined;
  /** Why it must not go to 0 now. */
  readonly noStop: string | undefined;
  /** Why a request would not start it again, so that it must not be at 0. */
  readonly noWake: string | undefined;
}

export interface Decision {
  readonly replicas: number;
  /** Why, if it differs from the current count. */
  readonly reason: string;
  readonly isAtMax: boolean;
  /** The calculation, one step a line. */
  readonly steps: readonly string[];
  /** Without this change, which may still fail to be written: see `withChange`. */
  readonly memory: Memory;
}

export const windowsOf = (spec: AutoscaleSpec): Windows => ({
  upMs: spec.upWindowMs,
  downMs: spec.downWindowMs ?? downWindowMsDefault,
});

export function withChange(memory: Memory, change: Dated): Memory {
  const recent = memory.changes.filter(({ atMs }) => change.atMs - atMs < ratePeriodMs);
  return { ...memory, changes: [...recent, change] };
}

function withProposal({ proposals }: Memory, next: Dated, windows: Windows): readonly Dated[] {
  const keptMs = Math.max(windows.upMs, windows.downMs);
  const earlier = proposals.at(-1)?.replicas === next.replicas ? proposals.slice(0, -1) : proposals;
  return [...earlier.filter(({ atMs }) => next.atMs - atMs < keptMs), next];
}

const wholeSeconds = (ms: Ms): string => durationText(ms, ['d', 'h', 'm', 's']);

function floorOf({ spec, scheduledMin, noWake }: Situation): readonly [number, string] {
  if (scheduledMin > spec.min)
    return [scheduledMin, `a schedule sets the minimum to ${scheduledMin}`];
  if (spec.min === 0 && noWake !== undefined) return [1, `it needs a task, because ${noWake}`];
  return [spec.min, `the minimum is ${spec.min}`];
}

/** The steps from and to 0; undefined if the count follows the targets. Appends to `steps`. */
function decideAtZero(
  situation: Situation,
  memory: Memory,
  steps: string[],
): readonly [number, string] | undefined {
  const { spec, current, nowMs, held, quietForMs, readyForMs, noStop } = situation;
  if (current === 0) return held > 0 ? [1, 'a request has arrived'] : [0, 'no request is waiting'];
  const idleMs = spec.idleMs || idleMsDefault;
  // A version that never gets ready stays, so that its failure is seen.
  const why = noStop ?? (readyForMs === undefined ? 'no task is ready' : undefined);
  if (why !== undefined) {
    steps.push(`it does not stop when idle, because ${why}`);
    return undefined;
  }
  const idleForMs = Math.min(quietForMs, readyForMs ?? 0, nowMs - memory.neededAtMs);
  if (idleForMs >= idleMs) return [0, `it has had no request for ${durationText(idleMs)}`];
  steps.push(
    `it has been idle for ${wholeSeconds(idleForMs)}, and stops after ${durationText(idleMs)}`,
  );
  return undefined;
}

/** The highest proposal wins. If a target could not be measured, it is at least the current count. Appends to `steps`. */
function combine({ proposals, current }: Situation, steps: string[]): readonly [number, string] {
  let best: readonly [number, string] = [0, 'no schedule applies'];
  for (const { replicas, reason, working } of proposals) {
    steps.push(
      replicas === undefined ? reason : `${reason}: ${working}, which proposes ${replicas}`,
    );
    if (replicas !== undefined && replicas >= best[0]) best = [replicas, reason];
  }
  const partial = proposals.find(({ isPartial }) => isPartial);
  if (partial === undefined || best[0] >= current) return best;
  steps.push(`it does not fall, because the measurement of ${partial.metric} is incomplete`);
  return [current, partial.reason];
}

export function decide(situation: Situation, before: Memory): Decision {
  const { spec, current, nowMs, noFall, noRise } = situation;
  const [floor, floorReason] = floorOf(situation);
  const windows = windowsOf(spec);
  const steps: string[] = [];
  const known = floor > 0 || current === 0 ? { ...before, neededAtMs: nowMs } : before;
  const jump = (replicas: number, reason: string): Decision => ({
    replicas,
    reason,
    isAtMax: false,
    steps: [...steps, reason],
    memory: {
      ...known,
      proposals: replicas === 0 ? [] : withProposal(known, { atMs: nowMs, replicas }, windows),
      aboveMaxAtMs: -Infinity,
    },
  });
  if (current < floor) return jump(floor, floorReason);
  const atZero = floor === 0 ? decideAtZero(situation, known, steps) : undefined;
  if (atZero !== undefined) return jump(...atZero);

  const [proposed, reason] = combine(situation, steps);
  // Recorded with the floor, so that the end of a schedule is followed by one down window.
  const proposal = Math.max(proposed, floor, 1);
  if (proposal > proposed) steps.push(floor > 0 ? floorReason : 'it keeps 1 task until it is idle');
  let replicas = stabilise(current, proposal, known.proposals, windows, nowMs);
  if (replicas > proposal)
    steps.push(
      `it stays at ${replicas}, since at least that was proposed in the last ${durationText(windows.downMs)}`,
    );
  if (replicas < proposal)
    steps.push(
      `it stays at ${replicas}, since at most that was proposed in the last ${durationText(windows.upMs)}`,
    );
  const hold = replicas < current ? noFall : replicas > current ? noRise : undefined;
  if (hold !== undefined) {
    steps.push(`it does not ${replicas < current ? 'fall' : 'rise'}, because ${hold}`);
    replicas = current;
  }
  const limit = riseLimit(current, known.changes, nowMs);
  if (replicas > limit && limit < spec.max)
    steps.push(`it may rise only to ${limit} within ${durationText(ratePeriodMs)}`);
  else if (replicas > spec.max) steps.push(`the maximum is ${spec.max}`);
  replicas = Math.min(replicas, limit, spec.max);

  // A measurement that is missing does not show that the maximum is enough again.
  const wasAbove = nowMs - known.aboveMaxAtMs <= Math.min(atMaxForMs, windows.downMs);
  const isUnknown = wasAbove && situation.proposals.some(({ isPartial }) => isPartial);
  const aboveMaxAtMs = proposal > spec.max || isUnknown ? nowMs : known.aboveMaxAtMs;
  const isAtMax =
    replicas === spec.max && nowMs - aboveMaxAtMs <= Math.min(atMaxForMs, windows.downMs);
  const proposals = withProposal(known, { atMs: nowMs, replicas: proposal }, windows);
  return { replicas, reason, isAtMax, steps, memory: { ...known, proposals, aboveMaxAtMs } };
}
