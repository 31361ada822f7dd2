/** The kinds of alerts, and how long the condition of each must hold. */
import { ClusterError } from '#lib';
import type { Ms } from '#lib';
import { AlertRule } from '#proto';
import type { UpdateAlertRuleRequest } from '#proto';
import { nearest } from '#spec/suggest';
import { quoted, requireDuration } from '#spec/validation';
import type { ReadTransaction, WriteTransaction } from '../../store/types.ts';
import { clusterVersionOf } from '../../store/version-gate.ts';

export const minuteMs: Ms = 60_000;
export const hourMs: Ms = 60 * minuteMs;
export const dayMs: Ms = 24 * hourMs;

interface Traits {
  /** Its condition can come and go, so an alert ends only when the condition stays away. */
  readonly flaps?: boolean;
  /** The first cluster version whose leaders know it. Others would resolve its alerts. */
  readonly version?: number;
}

const kind = (minutes: number, description: string, { flaps = false, version = 0 }: Traits = {}) =>
  ({ defaultAfterMs: minutes * minuteMs, description, flaps, version }) as const;

const flaps = true;

/** The names are stable API. */
const kinds = {
  'node-down': kind(1, 'a node does not answer', { flaps }),
  'quorum-at-risk': kind(1, 'one more lost manager would stop the cluster', { flaps }),
  'manager-down': kind(5, 'a manager has stopped on a running node', { flaps, version: 6 }),
  'root-expiring': kind(0, "the cluster's root certificate expires soon", { version: 6 }),
  'disk-filling': kind(1, "a node's disk is nearly full or read-only", { flaps }),
  'node-pressure': kind(5, 'a node is short of memory or process IDs', { flaps }),
  'node-problem': kind(2, 'a node cannot run tasks or serve routes', { flaps, version: 6 }),
  'too-few-replicas': kind(5, 'a service runs fewer tasks than it should', { flaps }),
  'crash-loop': kind(2, 'a task fails again and again'),
  'out-of-memory': kind(0, 'a task was killed for lack of memory'),
  'route-failing': kind(2, 'the requests of a route fail', { flaps, version: 6 }),
  'address-not-held': kind(1, 'no node holds a floating address', { flaps, version: 8 }),
  'address-held-twice': kind(1, 'several nodes hold a floating address', { flaps, version: 8 }),
  'address-provider-failing': kind(5, "the calls of an address's provider fail", {
    flaps,
    version: 8,
  }),
  'autoscaler-at-max': kind(15, 'a service needs more than its maximum'),
  'deployment-failed': kind(0, 'a deployment or update has failed'),
  'job-failed': kind(0, 'the last run of a job has failed'),
  'job-stuck': kind(10, 'the run of a job makes no progress', { flaps, version: 6 }),
  'volume-missing': kind(5, "a volume's data is gone from its node", { version: 6 }),
  'volume-filling': kind(5, 'a volume with a size is nearly full', { flaps, version: 7 }),
  'volume-full': kind(1, 'a volume with a size is full', { flaps, version: 7 }),
  'volume-read-only': kind(0, "a volume's file system has turned read-only", { version: 7 }),
  'volume-change-failed': kind(2, 'a volume cannot be grown, restored or cloned', { version: 7 }),
  'volume-failover': kind(0, 'a volume has lost writes in a failover', { version: 7 }),
  'volume-one-copy': kind(2, 'a volume with two copies has only one that is current', {
    flaps,
    version: 8,
  }),
  'volume-failover-at-risk': kind(15, 'the node of a second copy could not run the tasks', {
    flaps,
    version: 8,
  }),
  'volume-copies-differ': kind(0, 'a comparison of two copies has found differences', {
    version: 8,
  }),
  'standby-behind': kind(2, 'a standby copy is behind, fails or has no node', {
    flaps,
    version: 7,
  }),
  'snapshot-failed': kind(5, 'the scheduled snapshots of a volume fail', { version: 7 }),
  'backup-failed': kind(1, 'the last backup of a volume has failed'),
  'backup-overdue': kind(60, 'a volume has had no backup for two periods'),
  'certificate-not-renewed': kind(15, 'a certificate is missing or expires soon'),
  'dns-zone-failing': kind(5, 'the records of a DNS zone are not kept up', { flaps, version: 8 }),
  'log-drain-failing': kind(5, 'nodes cannot send logs to a drain', { flaps, version: 6 }),
  'channel-failing': kind(15, 'an alert channel accepts no messages'),
} as const;

export type Kind = keyof typeof kinds;

const ofServices = [
  'too-few-replicas',
  'crash-loop',
  'out-of-memory',
  'route-failing',
  'autoscaler-at-max',
  'deployment-failed',
  'job-failed',
  'job-stuck',
] as const;
const ofVolumes = [
  'volume-missing',
  'volume-filling',
  'volume-full',
  'volume-read-only',
  'volume-change-failed',
  'volume-failover',
  'volume-one-copy',
  'volume-failover-at-risk',
  'volume-copies-differ',
  'standby-behind',
  'snapshot-failed',
  'backup-failed',
  'backup-overdue',
] as const;

/** The kinds that can fire for each thing that a silence can name. */
export const kindsFor = {
  node: ['node-down', 'disk-filling', 'node-pressure', 'node-problem'],
  service: ofServices,
  volume: ofVolumes,
  stack: [...ofServices, ...ofVolumes, 'certificate-not-renewed'],
} as const;

export const kindNames = Object.keys(kinds) as readonly Kind[];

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

/** How long a condition must stay away before its alert is resolved. */
export const clearMsOf = (tx: ReadTransaction, name: Kind): Ms =>
  kinds[name].flaps ? Math.min(minuteMs, afterMsOf(tx, name)) : 0;

/** Whether every manager that may become the leader knows the kind. */
export const mayFire = (tx: ReadTransaction, name: Kind): boolean =>
  clusterVersionOf(tx) >= kinds[name].version;

export const listRules = (tx: ReadTransaction): readonly AlertRule[] =>
  kindNames.map((id) => {
    const { defaultAfterMs, description } = kinds[id];
    return AlertRule.create({ id, defaultAfterMs, description, afterMs: afterMsOf(tx, id) });
  });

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
