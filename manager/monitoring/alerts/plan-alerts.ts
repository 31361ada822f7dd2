/** Decides from the verdicts on one object which of its alerts fire and resolve. Pure. */
import { newId } from '#lib';
import type { Ms, Random } from '#lib';
import { Alert, AlertSeverity, AlertState } from '#proto';
import type { ReadTransaction } from '../../store/types.ts';
import { afterMsOf, clearMsOf, mayFire } from './kinds.ts';
import type { Kind } from './kinds.ts';
import { plainLine } from './plain-text.ts';
import type { Judgement } from './rules/judge.ts';
import type { Condition, Verdict } from './rules/verdict.ts';
import { silencedUntilMs } from './silences.ts';

/** A condition that holds, as only the leader's memory has it. */
export interface Observation {
  /** With the current texts. It is PENDING or INHIBITED, also if it has fired. */
  readonly alert: Alert;
  /** When it was last seen to stop being inhibited; 0 = it has never been. */
  readonly freedAtMs: Ms;
  /** Set if the alert is firing and its condition has ended: since when. */
  readonly endedAtMs?: Ms;
}

export type AlertChange =
  | { readonly kind: 'fire'; readonly alert: Alert }
  /** It has fired during a silence, which has ended. */
  | { readonly kind: 'announce'; readonly alert: Alert }
  | { readonly kind: 'resolve'; readonly alert: Alert; readonly resolution: string };

export interface AlertPlan {
  readonly observations: readonly Observation[];
  readonly changes: readonly AlertChange[];
  readonly recheckAtMs: Ms;
}

export interface PlanInput {
  readonly tx: ReadTransaction;
  readonly nowMs: Ms;
  readonly random: Random;
  readonly subject: string;
  /** Undefined if the object was removed. */
  readonly judgement: Judgement | undefined;
  /** Those of the previous plan. */
  readonly observations: readonly Observation[];
}

const textsOf = ({ isCritical, summary, cause, remedy }: Condition): Partial<Alert> => ({
  severity: isCritical === true ? AlertSeverity.CRITICAL : AlertSeverity.WARNING,
  summary: plainLine(summary, 200),
  cause: plainLine(cause, 500),
  remedy: plainLine(remedy, 300),
});

function observe(input: PlanInput, kind: Kind, condition: Condition, fired?: Alert): Observation {
  const { tx, nowMs, judgement } = input;
  const { occurrence = '', isInhibited = false } = condition;
  const before = input.observations.find(
    ({ alert }) => alert.kind === kind && alert.occurrence === occurrence,
  );
  const wasInhibited = before?.alert.state === AlertState.INHIBITED;
  const freedAtMs = wasInhibited ? nowMs : (before?.freedAtMs ?? 0);
  const sinceMs = Math.min(nowMs, condition.sinceMs || (before?.alert.sinceMs ?? nowMs));
  const alert = Alert.create({
    ...textsOf(condition),
    id: fired?.id ?? before?.alert.id ?? newId(input.random),
    kind,
    state: isInhibited ? AlertState.INHIBITED : AlertState.PENDING,
    object: judgement?.object && {
      ...judgement.object,
      name: plainLine(judgement.object.name, 256),
    },
    stack: judgement?.stack ?? '',
    occurrence,
    sinceMs,
    firedAtMs: isInhibited ? 0 : Math.max(sinceMs, freedAtMs) + afterMsOf(tx, kind),
  });
  return { alert, freedAtMs };
}

/** The observation of a firing alert whose condition has ended too recently to resolve it; else undefined. */
function lingering(input: PlanInput, alert: Alert, verdict?: Verdict): Observation | undefined {
  if (verdict === undefined || verdict.condition !== undefined || verdict.resolution)
    return undefined;
  const before = input.observations.find((one) => one.alert.id === alert.id);
  const endedAtMs = Math.min(input.nowMs, before?.endedAtMs ?? Infinity);
  if (endedAtMs + clearMsOf(input.tx, alert.kind as Kind) <= input.nowMs) return undefined;
  return { alert: before?.alert ?? alert, freedAtMs: 0, endedAtMs };
}

export function planAlerts(input: PlanInput): AlertPlan {
  const { tx, nowMs, subject, judgement } = input;
  const verdicts: Readonly<Record<string, Verdict | undefined>> = judgement?.verdicts ?? {};
  const observations: Observation[] = [];
  const changes: AlertChange[] = [];
  const times: Ms[] = [];
  const firing = new Map<string, Alert>();
  for (const alert of tx.byIndex('alert', 'subject', subject)) {
    const verdict = verdicts[alert.kind];
    const { condition, isUndecided = false } = verdict ?? {};
    const holds =
      condition === undefined ? isUndecided : (condition.occurrence ?? '') === alert.occurrence;
    const ending = holds ? undefined : lingering(input, alert, verdict);
    if (ending?.endedAtMs !== undefined) {
      observations.push(ending);
      times.push(ending.endedAtMs + clearMsOf(tx, alert.kind as Kind));
    }
    if (holds || ending !== undefined) {
      firing.set(alert.kind, alert);
      if (alert.firingSequence > 0) continue;
      const untilMs = silencedUntilMs(tx, alert, nowMs);
      if (untilMs === 0) changes.push({ kind: 'announce', alert });
      else times.push(untilMs);
      continue;
    }
    let resolution =
      condition === undefined ? (verdict?.resolution ?? '') : 'a later failure takes its place';
    if (judgement === undefined) resolution = `the ${alert.object?.type} was removed`;
    changes.push({ kind: 'resolve', alert, resolution });
  }
  for (const [kind, { condition, recheckAtMs = Infinity } = {}] of Object.entries(verdicts)) {
    times.push(recheckAtMs);
    if (condition === undefined) continue;
    const observation = observe(input, kind as Kind, condition, firing.get(kind));
    observations.push(observation);
    const { alert } = observation;
    if (firing.has(kind) || alert.state === AlertState.INHIBITED) continue;
    if (!mayFire(tx, kind as Kind)) continue;
    if (alert.firedAtMs <= nowMs) changes.push({ kind: 'fire', alert });
    else times.push(alert.firedAtMs);
  }
  return { observations, changes, recheckAtMs: Math.min(...times) };
}
