/** The settings of a swarm, in both directions. */
import * as v from 'valibot';
import { dataPathPortDefault } from '#proto';
import type { Cluster, ClusterSpec } from '#proto';
import { badRequest } from '../http/errors.ts';
import { integer, isZero, stringMap, struct } from '../http/schema.ts';
import { metaJson } from '../http/times.ts';
import { tlsInfoJson } from './tls-info.ts';

const nanosPerMs = 1e6;
const uint32 = integer(0, 2 ** 32 - 1);
/** Beyond the safe integers, from 105 days on. */
const nanoseconds = v.pipe(v.number(), v.minValue(0), v.maxValue(2 ** 63));

export const swarmSpecSchema = struct({
  Name: v.string(),
  Labels: stringMap,
  Orchestration: struct({ TaskHistoryRetentionLimit: integer(-(2 ** 31), 2 ** 31 - 1) }),
  Raft: struct({
    SnapshotInterval: uint32,
    KeepOldSnapshots: uint32,
    LogEntriesForSlowFollowers: uint32,
    ElectionTick: uint32,
    HeartbeatTick: uint32,
  }),
  Dispatcher: struct({ HeartbeatPeriod: v.pipe(nanoseconds, v.maxValue(2 ** 31 * nanosPerMs)) }),
  CAConfig: struct({
    NodeCertExpiry: nanoseconds,
    ExternalCAs: v.unknown(),
    SigningCACert: v.string(),
    SigningCAKey: v.string(),
    ForceRotate: integer(),
  }),
  TaskDefaults: struct({ LogDriver: v.unknown() }),
  EncryptionConfig: struct({ AutoLockManagers: v.boolean() }),
});

export type SwarmSpec = v.InferOutput<typeof swarmSpecSchema>;

/** Docker's defaults. Clients send them back, and Tessera has no such settings. */
const fixedRaft = {
  KeepOldSnapshots: 0,
  LogEntriesForSlowFollowers: 500,
  ElectionTick: 10,
  HeartbeatTick: 1,
} as const;

function refuseUnsupported({ Raft = {}, CAConfig, TaskDefaults }: SwarmSpec): void {
  const refuse = (field: string, instead: string): never => {
    throw badRequest(`Tessera does not support the field ${field}: ${instead}`);
  };
  if (!isZero(CAConfig?.ExternalCAs))
    refuse('CAConfig.ExternalCAs', "use 'docker swarm ca --rotate --ca-cert FILE --ca-key FILE'");
  if (!isZero(TaskDefaults?.LogDriver))
    refuse('TaskDefaults.LogDriver', "use 'tsctl log-drain create'");
  if (Raft.KeepOldSnapshots)
    refuse('Raft.KeepOldSnapshots', "use 'tsctl cluster backup' to keep older states");
  for (const [name, value] of Object.entries(fixedRaft))
    if ((Raft[name as keyof typeof fixedRaft] || value) !== value)
      refuse(`Raft.${name}`, 'leave it out');
}

const msOf = (nanos = 0): number => Math.ceil(nanos / nanosPerMs);

/** What `given` leaves out, and what Docker does not know, stays as in `current`. */
export function withSwarmSpec(current: ClusterSpec, given: SwarmSpec): ClusterSpec {
  refuseUnsupported(given);
  return {
    ...current,
    name: given.Name || current.name,
    labels: given.Labels ?? current.labels,
    taskHistoryLimit: given.Orchestration?.TaskHistoryRetentionLimit ?? current.taskHistoryLimit,
    snapshotInterval: given.Raft?.SnapshotInterval || current.snapshotInterval,
    heartbeatPeriodMs: msOf(given.Dispatcher?.HeartbeatPeriod) || current.heartbeatPeriodMs,
    certificateLifeMs: msOf(given.CAConfig?.NodeCertExpiry) || current.certificateLifeMs,
    autolockManagers: given.EncryptionConfig?.AutoLockManagers ?? current.autolockManagers,
  };
}

export function clusterJson(cluster: Cluster) {
  const { spec } = cluster;
  const { addressPools = [], subnetLength = 0, dataPathPort = 0 } = spec?.networks ?? {};
  return {
    ID: cluster.id,
    ...metaJson(cluster.meta),
    Spec: {
      Name: spec?.name,
      Labels: spec?.labels,
      Orchestration: { TaskHistoryRetentionLimit: spec?.taskHistoryLimit },
      Raft: { SnapshotInterval: spec?.snapshotInterval, ...fixedRaft },
      Dispatcher: { HeartbeatPeriod: (spec?.heartbeatPeriodMs ?? 0) * nanosPerMs },
      CAConfig: { NodeCertExpiry: (spec?.certificateLifeMs ?? 0) * nanosPerMs },
      TaskDefaults: {},
      EncryptionConfig: { AutoLockManagers: spec?.autolockManagers },
    },
    TLSInfo: tlsInfoJson(cluster),
    RootRotationInProgress: cluster.rootRotation !== undefined,
    DefaultAddrPool: addressPools.length > 0 ? addressPools : ['10.0.0.0/8'],
    SubnetSize: subnetLength || 24,
    DataPathPort: dataPathPort || dataPathPortDefault,
  };
}
