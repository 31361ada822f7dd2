/** What is wrong now: the alerts, and whatever looks unwell but has no alert yet. */
import { AlertSeverity, AlertState } from '#proto';
import type { Alert } from '#proto';
import type { NodeRow, ServiceRow } from './cluster.ts';
import { tsctl } from './format.ts';
import { isJob } from './objects.ts';
import { paths } from './paths.ts';
import { troubleOf } from './states.ts';
import { needsAttention, rankOf } from './tone.ts';

export interface Problem {
  readonly key: string;
  readonly tone: 'bad' | 'warn';
  readonly summary: string;
  /** Both may be empty. */
  readonly cause: string;
  readonly remedy: string;
  /** 0 = unknown. */
  readonly sinceMs: number;
  readonly object: { readonly type: string; readonly id: string; readonly name: string };
  readonly stack: string;
  readonly isSilenced: boolean;
  /** It follows from another problem, as a service's does from the loss of its node. */
  readonly isConsequence: boolean;
}

const ofAlert = (alert: Alert): Problem => ({
  key: `${alert.kind} ${alert.object?.id} ${alert.occurrence}`,
  tone: alert.severity === AlertSeverity.CRITICAL ? 'bad' : 'warn',
  summary: alert.summary,
  cause: alert.cause,
  remedy: alert.remedy,
  sinceMs: alert.sinceMs,
  object: alert.object ?? { type: 'cluster', id: '', name: '' },
  stack: alert.stack,
  isSilenced: alert.silencedUntilMs > 0,
  isConsequence: alert.state === AlertState.INHIBITED,
});

const unreported = { isSilenced: false, isConsequence: false, sinceMs: 0 };

/** For the states that do not follow "is". */
const phrases: Readonly<Record<string, string>> = {
  Failed: 'has failed',
  'Update paused': 'has a paused update',
  'Rollback paused': 'has a paused rollback',
};

function ofService({ name, stack, service, summary, state }: ServiceRow): Problem {
  const trouble = summary === undefined ? '' : troubleOf(service, summary);
  return {
    ...unreported,
    key: service.id,
    tone: state.tone === 'bad' ? 'bad' : 'warn',
    summary: `${isJob(service) ? 'job' : 'service'} ${name} ${phrases[state.text] ?? `is ${state.text.toLowerCase()}`}`,
    cause:
      trouble || service.jobStatus?.runs.at(-1)?.message || (service.updateStatus?.message ?? ''),
    remedy: `see '${tsctl('why', name)}'`,
    object: { type: 'service', id: service.id, name },
    stack,
  };
}

function ofNode({ name, node, state }: NodeRow): Problem {
  const { pressures = [], problems = [] } = node.description ?? {};
  const isDown = state.tone === 'bad';
  return {
    ...unreported,
    key: node.id,
    tone: isDown ? 'bad' : 'warn',
    summary: `node ${name} is ${state.text.toLowerCase()}`,
    cause: isDown ? (node.status?.message ?? '') : ((pressures[0] ?? problems[0])?.what ?? ''),
    remedy: isDown || pressures.length > 0 ? '' : (problems[0]?.remedy ?? ''),
    sinceMs: isDown ? (node.status?.changedAtMs ?? 0) : 0,
    object: { type: 'node', id: node.id, name },
    stack: '',
  };
}

/** Tasks are also missing for a moment during every update, and a service that crashes need not be listed twice. */
function worthShowing(alerts: readonly Alert[], services: readonly ServiceRow[]): Alert[] {
  const { FIRING, INHIBITED, PENDING } = AlertState;
  const unwell = new Set(
    services.filter(({ state }) => needsAttention(state.tone)).map(({ service }) => service.id),
  );
  const held = alerts.filter(({ state, kind, object }) =>
    state === PENDING || state === INHIBITED
      ? kind !== 'too-few-replicas' || unwell.has(object?.id ?? '')
      : state === FIRING,
  );
  const explained = new Set(
    held.filter(({ state }) => state !== INHIBITED).map(({ object }) => object?.id),
  );
  return held.filter(({ state, object }) => state !== INHIBITED || !explained.has(object?.id));
}

/** Worst first, and causes before their consequences. The page thus never looks well beside a red row. */
export function problemsOf(
  alerts: readonly Alert[],
  services: readonly ServiceRow[],
  nodes: readonly NodeRow[],
): Problem[] {
  const open = worthShowing(alerts, services).map(ofAlert);
  const reported = new Set(open.map(({ object }) => object.id));
  const others = [
    ...nodes.filter(({ state }) => needsAttention(state.tone)).map(ofNode),
    ...services.filter(({ state }) => needsAttention(state.tone)).map(ofService),
  ].filter(({ object }) => !reported.has(object.id));
  return [...open, ...others].sort(
    (a, b) =>
      Number(a.isSilenced) - Number(b.isSilenced) ||
      rankOf(a.tone) - rankOf(b.tone) ||
      Number(a.isConsequence) - Number(b.isConsequence),
  );
}

/** The view that shows the object of an alert or event. */
export function pathOfObject({ type, id, name }: Problem['object']): string {
  switch (type) {
    case 'service':
      return paths.service(name);
    case 'stack':
      return paths.stack(name);
    case 'node':
      return paths.node(id);
    case 'volume':
      return paths.volume(name);
    case 'certificate':
      return paths.list('routes', name);
    case 'dns-zone':
      return paths.list('routes');
    case 'channel':
      return paths.list('alerts');
    default:
      return paths.list('nodes');
  }
}
