/** Changes of the cluster object: its settings, its join tokens and its root certificate. */
import { ClusterError, assert, humanMemory } from '#lib';
import { ClusterSpec, JoinTokens, NodeRole, SchedulingStrategyNames } from '#proto';
import type { Cluster, LogRetention, Node, RootCa, SchedulingSpec } from '#proto';
import { weightNames } from '#scheduler';
import { weightMax } from '#spec/limits';
import {
  invalid,
  limits,
  quoted,
  requireDuration,
  requireEnum,
  requireRange,
  validateLabels,
  validateName,
} from '#spec/validation';
import { managersWithoutRotation, withRotation } from '../trust/ca/root-rotation.ts';
import type { Successor } from '../trust/ca/signer.ts';
import { certificateLifeDefaultMs, certificateLifeMinMs } from '../trust/ca/signer.ts';
import { lockFor } from '../trust/keys/cluster-lock.ts';
import {
  checkedNetworkDefaults,
  requireSameDefaults,
} from '../workloads/networks/network-defaults.ts';
import { clusterOf } from '../base/objects/refs.ts';
import type { WriteTransaction } from '../store/types.ts';
import { nextDefaultCopies } from '../volumes/require-copies.ts';
import { nextGatewayPort, validateGatewayPort } from '../workloads/networks/gateway-port.ts';
import { requireRoutesFit, validateIngressSpec } from '../ingress/ingress-spec.ts';

/** Used for fields that are 0 in a cluster spec. */
const clusterDefaults = {
  heartbeatPeriodMs: 1000,
  snapshotInterval: 10_000,
} as const;

/** The spec with defaults filled in; INVALID_SPEC for the first invalid field. */
export function checkedClusterSpec(given: ClusterSpec): ClusterSpec {
  const spec: ClusterSpec = {
    ...given,
    name: given.name === '' ? 'default' : given.name,
    heartbeatPeriodMs: given.heartbeatPeriodMs || clusterDefaults.heartbeatPeriodMs,
    certificateLifeMs: given.certificateLifeMs || certificateLifeDefaultMs,
    snapshotInterval: given.snapshotInterval || clusterDefaults.snapshotInterval,
    taskHistoryLimit: Math.max(-1, given.taskHistoryLimit),
    networks: checkedNetworkDefaults(given.networks),
  };
  validateName('spec.name', 'cluster name', spec.name);
  validateLabels('spec.labels', '--label', spec.labels);
  const ranges = [
    ['images.disk_percent', '--image-disk-limit', spec.images?.diskPercent ?? 100, 1, 100],
    ['task_history_limit', '--task-history-limit', spec.taskHistoryLimit, -1, 10_000],
    ['snapshot_interval', '--snapshot-interval', spec.snapshotInterval, 100, 10_000_000],
  ] as const;
  for (const [field, flag, value, min, max] of ranges)
    requireRange(`spec.${field}`, flag, value, min, max);
  const lifeMaxMs = limits.durationMsMax * 10;
  const durations = [
    ['heartbeat_period_ms', '--dispatcher-heartbeat', spec.heartbeatPeriodMs, 100, 60_000],
    [
      'certificate_life_ms',
      '--cert-expiry',
      spec.certificateLifeMs,
      certificateLifeMinMs,
      lifeMaxMs,
    ],
  ] as const;
  for (const [field, flag, value, min, max] of durations)
    requireDuration(`spec.${field}`, flag, value, min, max);
  validateGatewayPort(spec.gatewayPort ?? 0);
  validateIngressSpec(spec.ingress);
  if (spec.logs !== undefined) validateLogRetention(spec.logs);
  if (spec.scheduling !== undefined) validateScheduling(spec.scheduling);
  return spec;
}

/** Less would leave no room for the output that arrives while a node frees space. */
const logBytesMin = 16 << 20;

function validateLogRetention({ ageMaxMs = 0, bytesMax }: LogRetention): void {
  requireDuration(
    'spec.logs.age_max_ms',
    '--log-retention',
    ageMaxMs,
    0,
    limits.durationMsMax * 10,
  );
  if (bytesMax > 0 && bytesMax < logBytesMin)
    throw invalid(
      'spec.logs.bytes_max',
      `--log-disk-limit is ${humanMemory(bytesMax)}: use at least ${humanMemory(logBytesMin)}`,
    );
}

function validateScheduling({ strategy, scoreWeights }: SchedulingSpec): void {
  const at = 'spec.scheduling';
  requireEnum(`${at}.strategy`, '--strategy', strategy, SchedulingStrategyNames);
  for (const [name, weight] of Object.entries(scoreWeights)) {
    if (!weightNames.includes(name))
      throw invalid(
        `${at}.score_weights`,
        `unknown --score-weight ${quoted(name)}: use one of ${weightNames.join(', ')}`,
      );
    requireRange(`${at}.score_weights`, `--score-weight ${name}`, weight, 0, weightMax);
  }
}

/** The cluster with a new spec; its lock does not change. */
export function withSpec(current: Cluster, spec: ClusterSpec): Cluster {
  const certificateLifeMaxMs = Math.max(
    current.certificateLifeMaxMs,
    current.spec?.certificateLifeMs || certificateLifeDefaultMs,
  );
  return { ...current, spec, certificateLifeMaxMs };
}

export function updateCluster(
  tx: WriteTransaction,
  spec: ClusterSpec,
  readVersion: number,
  freshKey: Uint8Array,
): string {
  const current = clusterOf(tx);
  const version = current.meta?.version ?? 0;
  if (readVersion !== version)
    throw new ClusterError(
      'STALE_VERSION',
      `the cluster has changed since version ${readVersion} (now ${version}):` +
        ' read it again and retry the change',
    );
  requireSameDefaults(current.spec?.networks, spec.networks);
  const lock = lockFor(current.lock, spec, freshKey);
  const gatewayPort = nextGatewayPort(tx, current.spec?.gatewayPort, spec.gatewayPort);
  // Older clients do not send these.
  const logs = spec.logs ?? current.spec?.logs;
  const ingress = spec.ingress ?? current.spec?.ingress;
  const volumeCopies = nextDefaultCopies(tx, current.spec?.volumeCopies, spec.volumeCopies);
  tx.update('cluster', {
    ...withSpec(current, { ...spec, gatewayPort, ingress, logs, volumeCopies }),
    lock,
  });
  requireRoutesFit(tx, current.spec);
  return current.id;
}

export function rotateJoinToken(
  tx: WriteTransaction,
  role: NodeRole,
  makeToken: (role: NodeRole, rootCa: RootCa) => string,
): void {
  const current = clusterOf(tx);
  assert(current.rootCa !== undefined, 'the cluster has a root certificate');
  const token = makeToken(role, current.rootCa);
  const old = current.rootCa.joinTokens ?? JoinTokens.create();
  const joinTokens =
    role === NodeRole.MANAGER ? { ...old, manager: token } : { ...old, worker: token };
  tx.update('cluster', { ...current, rootCa: { ...current.rootCa, joinTokens } });
}

/** The new root is cross-signed by the current one, so the current one must not have changed. */
function requireSameRoot(cluster: Cluster, digest: string): void {
  if (cluster.rootCa?.digest === digest) return;
  throw new ClusterError(
    'STALE_VERSION',
    'another root certificate rotation has just completed: run the command again',
  );
}

function requireManagers(managers: readonly Node[]): void {
  if (managers.length === 0) return;
  const names = managers.map((node) => node.description?.hostname || node.id).join(', ');
  throw new ClusterError(
    'FAILED_PRECONDITION',
    `these managers do not support root rotation or have not connected yet: ${names}: update tesserad ` +
      'there, or remove managers that no longer exist, then run the command again',
  );
}

interface Rotation {
  /** Of the root that has signed `next`. */
  readonly digest: string;
  readonly next: Successor;
  readonly certificateLifeMs: number;
}

export function startRootRotation(
  tx: WriteTransaction,
  { digest, next, certificateLifeMs }: Rotation,
  nowMs: number,
): string {
  const cluster = clusterOf(tx);
  requireSameRoot(cluster, digest);
  requireManagers(managersWithoutRotation(tx.list('node')));
  const spec =
    certificateLifeMs === 0 || cluster.spec === undefined
      ? undefined
      : checkedClusterSpec({ ...cluster.spec, certificateLifeMs });
  const settled = spec === undefined ? cluster : withSpec(cluster, spec);
  tx.update('cluster', withRotation(settled, next, nowMs));
  return cluster.id;
}
