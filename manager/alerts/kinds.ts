/** The kinds of alerts, and how long the condition of each must hold. */
import { ClusterError } from '#lib';
import type { Ms } from '#lib';
import { AlertRule } from '#proto';
import type { UpdateAlertRuleRequest } from '#proto';
import { nearest } from '#spec/suggest';
import { quoted, requireDuration } from '#spec/validation';
import type { ReadTransaction, WriteTransaction } from '../store/types.ts';

export const minuteMs: Ms = 60_000;
export const hourMs: Ms = 60 * minuteMs;
export const dayMs: Ms = 24 * hourMs;

const kind = (minutes: number, description: string) =>
  ({ defaultAfterMs: minutes * minuteMs, description }) as const;

/** The names are stable API. */
const kinds = {
  'node-down': kind(1, 'a node does not answer'),
  'quorum-at-risk': kind(1, 'one more lost manager would stop the cluster'),
  'disk-filling': kind(1, "a node's disk is nearly full or read-only"),
  'node-pressure': kind(5, 'a node is short of memory or process IDs'),
  'too-few-replicas': kind(5, 'a service runs fewer tasks than it should'),
  'crash-loop': kind(2, 'a task has failed three times in a row'),
  'out-of-memory': kind(0, 'a task was killed for lack of memory'),
  'autoscaler-at-max': kind(15, 'a service needs more than its maximum'),
  'deployment-failed': kind(0, 'a deployment or update has failed'),
  'job-failed': kind(0, 'the last run of a job has failed'),
  'backup-failed': kind(1, 'the last backup of a volume has failed'),
  'backup-overdue': kind(60, 'a volume has had no backup for two periods'),
  'certificate-not-renewed': kind(15, 'a certificate is missing or expires soon'),
  'channel-failing': kind(15, 'an alert channel accepts no messages'),
} as const;

export type Kind = keyof typeof kinds;

const ofServices = [
  'too-few-replicas',
  'crash-loop',
  'out-of-memory',
  'autoscaler-at-max',
  'deployment-failed',
  'job-failed',
] as const;
const ofVolumes = ['backup-failed', 'backup-overdue'] as const;

/** The kinds that can fire for each thing that a silence can name. */
export const kindsFor: Readonly<Record<string, readonly Kind[]>> = {
  node: ['node-down', 'disk-filling', 'node-pressure'],
  service: ofServices,
  volume: ofVolumes,
  stack: [...ofServices, ...ofVolumes, 'certificate-not-renewed'],
};

const kindNames = Object.keys(kinds) as readonly Kind[];

/** INVALID_ARGUMENT unless `name` is a kind. */
export function checkedKind(name: string): Kind {
  if (Object.hasOwn(kinds, name)) return name as Kind;
  const near = nearest(name, kindNames);
  const advice = near === undefined ? "see 'tsctl alert rule ls'" : `do you mean ${near}?`;
  throw new ClusterError('INVALID_ARGUMENT', `${quoted(name)} is not a kind of alert: ${advice}`);
}

/** How long a condition must hold before its alert fires. */
export const afterMsOf = (tx: ReadTransaction, name: Kind): Ms =>
  tx.get('alertRule', name)?.afterMs ?? kinds[name].defaultAfterMs;

export const listRules = (tx: ReadTransaction): readonly AlertRule[] =>
  kindNames.map((id) => AlertRule.create({ id, ...kinds[id], afterMs: afterMsOf(tx, id) }));

export function updateRule(tx: WriteTransaction, { name, afterMs }: UpdateAlertRuleRequest): void {
  const id = checkedKind(name);
  const stored = tx.get('alertRule', id);
  if (afterMs === undefined) {
    if (stored !== undefined) tx.remove('alertRule', id);
    return;
  }
  requireDuration('after_ms', '--after', afterMs, 0, 7 * dayMs);
  if (stored === undefined) tx.create('alertRule', AlertRule.create({ id, afterMs }));
  else tx.update('alertRule', { ...stored, afterMs });
}
