/** A store without Raft or disk for tests; its objects are deep-frozen. */
import { silentLogger, silentMetrics } from '#lib';
import type { Clock, Logger, Metrics, Ms } from '#lib';
import { systemClock } from '#lib/clock-io';
import { ClusterStore } from '#manager/store/cluster-store';
import { LocalReplicator } from '#manager/store/local-replicator';
import type { CommitRingLimits } from '#manager/store/commit-ring';
import type { Replicator } from '#manager/store/replicator';
import type { AnyObject } from '#manager/store/tables';
import type { ChangeCheck } from '#manager/store/transaction';

export interface TestStoreOptions {
  /** Default: the system clock. */
  readonly clock?: Clock;
  /** Duration of each commit on `clock`; default 0. */
  readonly commitDelayMs?: Ms;
  readonly check?: ChangeCheck;
  /** Turns on the version gate, as on a manager that supports this cluster version. */
  readonly storeVersion?: number;
  /** Deep-freezes stored objects, so that mutations throw; default true. */
  readonly isFrozen?: boolean;
  readonly log?: Logger;
  readonly metrics?: Metrics;
  /** Number of commits kept for resumed watches. */
  readonly keep?: CommitRingLimits;
  /** Called with every object instead of freezing it. */
  readonly seal?: <T extends AnyObject>(object: T) => T;
  /** Wraps the replicator of the store. */
  readonly wrap?: (replicator: Replicator) => Replicator;
}

export interface TestStore {
  readonly store: ClusterStore;
  readonly replicator: LocalReplicator;
}

/** Deep-freezes an object, except byte arrays, which cannot be frozen. */
function deepFreeze<T>(value: T): T {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return value;
  if (Object.isFrozen(value)) return value;
  Object.freeze(value);
  for (const part of Object.values(value)) deepFreeze(part);
  return value;
}

export function makeTestStore(options: TestStoreOptions = {}): TestStore {
  const clock = options.clock ?? systemClock();
  const replicator = new LocalReplicator({ clock, delayMs: options.commitDelayMs ?? 0 });
  const store = new ClusterStore({
    replicator: options.wrap?.(replicator) ?? replicator,
    clock,
    log: options.log ?? silentLogger,
    metrics: options.metrics ?? silentMetrics,
    ...(options.isFrozen === false ? {} : { seal: options.seal ?? deepFreeze }),
    ...(options.keep === undefined ? {} : { keep: options.keep }),
    ...(options.check === undefined ? {} : { check: options.check }),
    ...(options.storeVersion === undefined ? {} : { storeVersion: options.storeVersion }),
    onWatcherError: (error) => {
      throw error;
    },
  });
  replicator.attach(store);
  return { store, replicator };
}
