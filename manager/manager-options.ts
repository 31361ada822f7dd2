/** What a manager is built from. */
import type { ClusterError, Ms } from '#lib';
import type { Cluster, Node } from '#proto';
import type { Disk, LogCipher, MemberId, RaftNodeOptions, Transport } from 'raft-ts';
import type { AlertSender } from './monitoring/alerts/index.ts';
import type { CertificateSigner } from './trust/ca/index.ts';
import type { PackBackup } from './api/index.ts';
import type { HistoryPeer } from './monitoring/history/index.ts';
import type { OpenZone } from './ingress/dns/provider.ts';
import type { MembershipClient } from './replication/join-group.ts';
import type { LoopDependencies, LoopFactories } from './base/loops/leader-loops.ts';
import type { DiskUsage, GatewayStatus } from './replication/manager-report.ts';
import type { MemberAddress } from './replication/raft-wire.ts';
import type { Replication, ReplicationDependencies } from './replication/replication.ts';
import type { SeedState } from './cluster/restore/index.ts';
import type { CommitRingLimits } from './store/commit-ring.ts';

/** Sends Raft messages to other managers. */
export interface ManagerTransport extends Transport {
  /** Rejects when no manager of this cluster answers at `address` in time. */
  probe(address: string, deadlineMs: Ms): Promise<void>;
  close(): void;
}

/** The initial objects of a new cluster. */
export interface InitialObjects {
  readonly cluster: Cluster;
  readonly node: Node;
}

export interface ManagerOptions extends Omit<LoopDependencies, 'store'> {
  readonly nodeId: string;
  readonly clusterId: string;
  /** host:port that other managers and agents use. */
  readonly address: string;
  /** Set on the first manager of a new cluster until its store contains them; creating them is idempotent. */
  readonly first: InitialObjects | undefined;
  /** The state of a backup, on the first start of a restored manager. */
  readonly seed?: SeedState | undefined;
  /** Managers to join when there is no log yet; host:port. */
  readonly peers: readonly string[];
  /** Returns a separate directory for each name. */
  readonly disk: (name: 'member' | 'raft') => Disk;
  /** The directory for past events and outputs, and a client of the manager at host:port. Without it, none are kept. */
  readonly historyPorts?: {
    readonly disk: Disk;
    readonly peer: (address: string, signal: AbortSignal) => HistoryPeer;
  };
  /** Without it, no alerts fire. */
  readonly alertSender?: AlertSender;
  /** Reaches the providers of DNS zones. */
  readonly openZone?: OpenZone | undefined;
  /** When a certificate in PEM expires, ms since the epoch. Without it, no alert tells of the root's end. */
  readonly certificateEndMs?: (pem: Uint8Array) => number;
  readonly diskUsage?: () => Promise<DiskUsage>;
  /** Whether the kernel at a node's address answers. Without it, a node without a session gets no more time. */
  readonly probeHost?: (address: string) => Promise<boolean>;
  readonly gatewayStatus?: (() => GatewayStatus) | undefined;
  readonly transport: (addressOf: (id: MemberId) => MemberAddress | undefined) => ManagerTransport;
  readonly client: MembershipClient;
  readonly signer: CertificateSigner;
  /** Where the managers store the state, sent to joining nodes; default "raft". */
  readonly storeName?: string;
  readonly packBackup: PackBackup;
  /** The highest cluster version that this manager reports as supported; default: this build's. */
  readonly storeVersion?: number;
  /** Further loops to run on the leader, besides the dispatcher and the role manager. */
  readonly loops: (dependencies: LoopDependencies) => LoopFactories;
  readonly raft?: RaftNodeOptions;
  /** Encrypts the log; without it, the log is stored in plain text. */
  readonly cipher?: LogCipher | undefined;
  /** Replicates the store; default: Raft among the managers, on `disk('raft')`. */
  readonly replication?: (dependencies: ReplicationDependencies) => Replication;
  /** How many commits the store keeps for watches that resume; see `ClusterStoreOptions`. */
  readonly keep?: CommitRingLimits;
  /** Called with the address of each new leader. */
  readonly onLeader?: ((address: string) => void) | undefined;
  /** The log has failed; the process should exit. */
  readonly onFailed: (error: ClusterError) => void;
}
