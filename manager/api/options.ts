import type { Clock, Logger, Metrics, Random } from '#lib';
import type {
  BackupHeader,
  ControlService,
  GetClusterStatusResponse,
  Handlers,
  NodeRole,
  RootCa,
} from '#proto';
import type { ImageIndex } from '#scheduler';
import type { Alerts } from '../monitoring/alerts/index.ts';
import type { AuditLog } from '../access/audit/index.ts';
import type { CertificateSigner } from '../trust/ca/signer.ts';
import type { CallAccess } from '../access/index.ts';
import type { History } from '../monitoring/history/index.ts';
import type { BlobFinder, ReportedImages } from '../images/index.ts';
import type { OpenZone } from '../ingress/dns/provider.ts';
import type { AgentRequestRouter } from '../base/agent-requests/index.ts';
import type { Calculations } from '../autoscaler/index.ts';

/** The current Raft status of one manager. */
export interface ManagerReachability {
  readonly raftId: number;
  readonly isLeader: boolean;
  readonly reachable: boolean;
  /** It has not responded since this leader was elected. */
  readonly isSilent?: boolean;
}

/** Encodes a backup file; implemented by `#proto/backup-io`. */
export type PackBackup = (
  header: BackupHeader,
  image: AsyncIterable<Uint8Array>,
  secret?: Uint8Array,
) => AsyncIterable<Uint8Array>;

export interface ControlOptions extends CallAccess {
  /** This manager's node. */
  readonly nodeId: string;
  /** The store is a fork, and nodes must not be asked to change anything. */
  readonly isDryRun?: boolean;
  /** Without it, as in dry runs, nothing is recorded. */
  readonly audit?: AuditLog | undefined;
  /** Past events, and the last output of failed tasks. */
  readonly history?: History | undefined;
  /** Without it, only stored alerts are listed. */
  readonly alerts?: Pick<Alerts, 'observed' | 'sender'> | undefined;
  /** Without it, no DNS zone can be created. */
  readonly openZone?: OpenZone | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly metrics: Metrics;
  /** Sends requests to agents, for logs and images among others. */
  readonly work: AgentRequestRouter;
  /** Images reported by nodes; empty on followers. Read-only here. */
  readonly images: ImageIndex;
  /** The digests of those images. */
  readonly reportedImages?: ReportedImages;
  /** Of the autoscaler; empty on followers. Read-only here. */
  readonly calculations?: Calculations;
  /** Which nodes have which layers. */
  readonly blobs?: Pick<BlobFinder, 'held'>;
  /** The members of the Raft group as this manager sees them, unordered. */
  readonly managerStatus: () => readonly ManagerReachability[];
  /** Whether a majority of managers must be running for any decision, as with Raft; default true. */
  readonly needsQuorum?: () => boolean;
  /** host:port of the manager on this node; undefined if there is none. */
  readonly managerAddress: (nodeId: string) => string | undefined;
  /** Why this manager cannot be removed, in one line; undefined when it can. */
  readonly canRemoveManager: (nodeId: string) => string | undefined;
  /** The node's agent is about to restart: it may miss heartbeats for two minutes. */
  readonly expectRestart: (nodeId: string) => void;
  /** On the leader: transfers leadership to another manager; false if none could take over. */
  readonly handOver: () => Promise<boolean>;
  /** The status of every manager, queried from each; works without a leader. */
  readonly clusterStatus: (signal: AbortSignal) => Promise<GetClusterStatusResponse>;
  /** A snapshot of the store for a backup, taken synchronously in O(1). */
  readonly image: () => AsyncIterable<Uint8Array>;
  readonly packBackup: PackBackup;
  /** Creates the root certificate that replaces the current one; see `CertificateSigner`. */
  readonly makeSuccessor: CertificateSigner['makeSuccessor'];
  /** Counts the watches of handlers that are made for each call; by default, the handlers count their own. */
  readonly openWatches?: { count: number };
  /** A new join token for nodes of `role`. */
  readonly makeToken: (role: NodeRole, rootCa: RootCa) => string;
}

export type ControlHandlers = Handlers<typeof ControlService>;
