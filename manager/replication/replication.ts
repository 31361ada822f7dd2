import type {
  ForcedVoter,
  MemberId,
  MembershipChange,
  ProposeOutcome,
  RaftMessage,
  SnapshotMeta,
} from 'raft-ts';
import type { ClusterError, Ms } from '#lib';
import type { LoopDependencies } from '../base/loops/leader-loops.ts';
import type { SeedState } from '../cluster/restore/index.ts';
import type { ReplicatedState, Replicator } from '../store/replicator.ts';
import type { Subscription } from '../store/types.ts';
import type { ReplicationStatus } from './replication-status.ts';
import type { MemberAddress } from './raft-wire.ts';

export interface ReplicationStart {
  readonly raftId: MemberId;
  readonly self: MemberAddress;
  /** True on the first manager of a new cluster; ignored if there is existing state. */
  readonly isFirst: boolean;
  /** The state of a backup to start an empty log from. */
  readonly seed?: SeedState | undefined;
  /** Addresses of members that may contact this one before its log contains them. */
  readonly contacts: ReadonlyMap<MemberId, MemberAddress>;
}

/** Progress of this manager's log, and the latency of its disk. */
export interface LogStatus {
  readonly isCandidate: boolean;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly lastIndex: number;
  /** Median of recent writes; 0 before the first. */
  readonly fsyncMedianMs: Ms;
  readonly fsyncLastMs: Ms;
}

/**
 * The interface between a manager and the replication of its store: leadership, members, and
 * changes of both. Implemented by Raft (embedded, the default) and etcd (external).
 */
export interface Replication extends Replicator {
  /** Must be called once, before `start`. */
  attach(state: ReplicatedState): void;
  /** Recovers the state. DATA_LOSS if it is damaged. */
  start(start: ReplicationStart): Promise<void>;
  stop(): Promise<void>;
  /**
   * Before `start`: makes this manager the only one of its group, under a new id; idempotent.
   * Omitted if the managers do not replicate the state themselves.
   */
  forceNewCluster?(raftId: MemberId, self: MemberAddress): Promise<ForcedVoter>;
  /** Sets the number of entries between two snapshots, >= 1; after `start`. */
  setSnapshotInterval(entries: number): void;
  /**
   * Re-encrypts the log after a change of the cipher's key; older keys are no longer needed once it
   * resolves.
   */
  rekey?(): Promise<void>;
  status(): ReplicationStatus;
  isLeader(): boolean;
  /** Undefined while not running; omitted if there is no local log. */
  logStatus?(): LogStatus | undefined;
  /** True once this manager is a member of the group. */
  hasMembership(): boolean;
  /** The address of a member; undefined if unknown. */
  addressOf(id: MemberId): MemberAddress | undefined;
  addContacts(contacts: ReadonlyMap<MemberId, MemberAddress>): void;
  /** Calls `listener` after each change of role, leader, term or members; read `status` then. */
  onChange(listener: () => void): Subscription;
  /** On the leader only; `committed` once the change is in effect and applied here. */
  changeMembership(change: MembershipChange): Promise<ProposeOutcome>;
  /** True once this manager is no longer the leader. */
  transferLeadership(to: MemberId): Promise<boolean>;
  /** Handles a message from another manager; dropped while not running. */
  receive(message: RaftMessage): void;
  receiveSnapshot(
    header: RaftMessage,
    meta: SnapshotMeta,
    chunks: AsyncIterable<Uint8Array>,
  ): Promise<void>;
}

export interface ReplicationDependencies extends Omit<LoopDependencies, 'store'> {
  readonly onFailed: (error: ClusterError) => void;
}
