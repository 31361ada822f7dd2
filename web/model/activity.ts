/** Alerts, events and audit records as the lists show them. */
import { AlertSeverity, AlertState } from '#proto';
import type { Alert, AlertSilence, AuditRecord, ListEventsResponse, RecordedEvent } from '#proto';
import { titleCase } from '#spec/units';
import { compareNames, sentence, withoutDigest } from './format.ts';
import { paths } from './paths.ts';
import type { State, Tone } from './tone.ts';

export function alertState({ state, severity, silencedUntilMs }: Alert): State {
  if (state === AlertState.RESOLVED) return { tone: 'ok', text: 'Resolved' };
  if (silencedUntilMs > 0) return { tone: 'idle', text: 'Silenced' };
  if (state === AlertState.INHIBITED) return { tone: 'idle', text: 'Inhibited' };
  const tone = severity === AlertSeverity.CRITICAL ? 'bad' : 'warn';
  if (state === AlertState.PENDING) return { tone, text: 'Pending' };
  return { tone, text: tone === 'bad' ? 'Critical' : 'Warning' };
}

/** "node-down alerts of node host2". */
export function silenceText({ kind, object, stack }: AlertSilence): string {
  const scope = object ? `${object.type} ${object.name}`.trim() : stack && `stack ${stack}`;
  return `${kind || 'All'} alerts of ${scope || 'the whole cluster'}`;
}

const eventTones: readonly (readonly [RegExp, Tone])[] = [
  [/^(?:failed|rejected|orphaned|health_status: unhealthy|firing)$/, 'bad'],
  [/^(?:running|complete|health_status: healthy|resolved|create)$/, 'ok'],
  [/^(?:update|rotate)$/, 'busy'],
];

const eventWords: Readonly<Record<string, string>> = {
  create: 'created',
  update: 'updated',
  remove: 'removed',
  rotate: 'rotated',
};

export function eventState({ action, attributes }: RecordedEvent): State {
  if (attributes['state.new'] === 'down') return { tone: 'bad', text: 'Down' };
  const word = eventWords[action] ?? action.replace('health_status: ', '');
  const isWarning = action === 'firing' && attributes['severity'] === 'warning';
  const isRollback = /^(?:rollback|paused)/.test(attributes['updatestate.new'] ?? '');
  const tone = eventTones.find(([pattern]) => pattern.test(action))?.[1] ?? 'idle';
  return { tone: isRollback || isWarning ? 'warn' : tone, text: titleCase(word) };
}

/** The steps that every task goes through, which would bury everything else. */
export const isRoutine = ({ type, action }: RecordedEvent): boolean =>
  type === 'task' &&
  !/^(?:running|complete|failed|rejected|shutdown|orphaned|health_status: unhealthy)$/.test(action);

/** Fields and their values, as in "2 → 3". `nameOf` turns the id of a node into its name, and leaves other text alone. */
export function eventDetails(
  { type, attributes }: RecordedEvent,
  nameOf: (text: string) => string,
): (readonly [field: string, value: string])[] {
  if (type === 'alert') return [['', sentence(attributes['summary'] ?? '')]];
  const shown = (key: string): string => nameOf(withoutDigest(attributes[key] ?? ''));
  const fields = new Set(Object.keys(attributes).map((key) => key.replace(/\.(?:old|new)$/, '')));
  // The error of a task has its exit code.
  for (const field of ['name', 'exitCode']) fields.delete(field);
  const rank = (field: string): number => (field === 'node' ? 0 : field === 'image' ? 2 : 1);
  return [...fields]
    .sort((a, b) => rank(a) - rank(b) || compareNames(a, b))
    .map((field) => {
      const [old, next] = [shown(`${field}.old`), shown(`${field}.new`)];
      return [field, shown(field) || (old === '' ? next : `${old} → ${next || 'none'}`)];
    });
}

export function eventPath({ type, id, serviceName, nodeId, attributes }: RecordedEvent): string {
  const name = attributes['name'] ?? '';
  if (type === 'alert') return paths.list('alerts');
  if (type === 'task') return paths.logs({ service: serviceName, task: id });
  if (type === 'service') return paths.service(serviceName);
  if (type === 'node') return paths.node(nodeId);
  return paths.list({ volume: 'volumes', network: 'services' }[type] ?? 'secrets', name);
}

/** A page of newer events before those that are shown. If it does not reach them, it replaces them: no hole is hidden. */
export function withNewer(
  shown: ListEventsResponse,
  newer: ListEventsResponse,
  eventsMax: number,
): ListEventsResponse {
  if (newer.nextVersion > 0) return newer;
  const events = [...newer.events, ...shown.events];
  const gaps = [...newer.gaps, ...shown.gaps];
  const lastVersion = events[eventsMax]?.version;
  if (lastVersion === undefined) return { events, gaps, nextVersion: shown.nextVersion };
  // A page ends with a whole commit.
  const kept = events.filter(({ version }) => version >= lastVersion);
  return { events: kept, gaps, nextVersion: lastVersion };
}

export function auditState({ outcome, dropped }: AuditRecord): State {
  if (outcome === 'OK') return { tone: 'ok', text: 'OK' };
  if (dropped > 0) return { tone: 'warn', text: `${dropped} not recorded` };
  const text = titleCase(outcome.replaceAll('_', ' '));
  if (outcome === 'STARTED') return { tone: 'idle', text };
  return { tone: /^(?:PERMISSION_DENIED|UNAUTHENTICATED)$/.test(outcome) ? 'bad' : 'warn', text };
}
