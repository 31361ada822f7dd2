/** Interfaces between the parts of the daemon, so that tests can replace each part. */
import type { Socket } from 'node:net';
import type { FileCipher } from '#agent';
import type { Basics, ClusterError } from '#lib';
import type {
  AuditLog,
  ForceNewClusterResult,
  GatewayStatus,
  InitialObjects,
  ManagerHandlers,
  SeedState,
  Store,
} from '#manager';
import type { EtcdSettings } from '#manager/replication/etcd/index';
import type { ControlService, Handlers, SessionInfo, NodeData } from '#proto';
import type { grpc } from '#proto/rpc';
import type { LogCipher } from 'raft-ts';
import type { NodeRecord } from './node-files/node-record.ts';

export type { Basics };

/** host:port -> a client that uses this node's certificate. Call it each time; do not keep the client. */
export type ChannelFor = (address: string) => grpc.Client;
/** host:port -> a new connection that uses this node's certificate, for Raft messages or an agent session. */
export type SocketFor = (address: string) => Socket;

export interface ManagerParameters extends Basics {
  readonly nodeId: string;
  readonly clusterId: string;
  /** host:port that other managers and agents use. */
  readonly address: string;
  /** Directory of the replicated log. */
  readonly directory: string;
  /** Encrypts the log. */
  readonly cipher: LogCipher;
  readonly channelFor: ChannelFor;
  readonly socketFor: SocketFor;
  /** Set on the first manager of a new cluster until these objects are stored; storing them again has no effect. */
  readonly first: InitialObjects | undefined;
  /** State from a backup; set on the first start of the manager that restores it. */
  readonly seed?: SeedState | undefined;
  /** See `storeName`; sent to nodes that join. */
  readonly storeName: string;
  /** Keeps the state in this etcd; undefined = in Raft. */
  readonly etcd: EtcdSettings | undefined;
  /** Managers to ask for membership when the directory has no log yet. */
  readonly peers: readonly string[];
  /** For the manager's report. */
  readonly gatewayStatus?: () => GatewayStatus;
  /** Called with the address of each new leader. */
  readonly onLeader?: (address: string) => void;
  /** The manager has stopped, and a restart does not help: a newer version has written its state, or its log is damaged. */
  readonly onUnusable?: (error: ClusterError) => void;
}

/** A manager: store, replication and, on the leader, the control loops. */
export interface ManagerPart {
  readonly store: Store;
  readonly audit: AuditLog;
  /** Usable before `start`: the TLS port opens first, since other managers connect back to a new member. */
  readonly handlers: ManagerHandlers;
  isLeader(): boolean;
  /** undefined while there is no leader. */
  leader(): { readonly nodeId: string; readonly address: string } | undefined;
  /** Why this manager must not leave now (last manager, quorum); undefined if it may. */
  whyNotLeave(): string | undefined;
  /** Makes this the only manager on its next start; `forced` then holds the result. */
  forceNewCluster(): Promise<void>;
  readonly forced: ForceNewClusterResult | undefined;
  /** Removes this manager from the Raft members; `signal` limits the time. */
  leaveMembership(signal: AbortSignal): Promise<void>;
  /** Re-encrypts the stored data after the cipher's key has changed; when it resolves, older keys are no longer needed. */
  rekey(): Promise<void>;
  /** Resolves when the log is open and, for a new member, the cluster has added it. */
  start(): Promise<void>;
  stop(): Promise<void>;
}

export type MakeManager = (parameters: ManagerParameters) => ManagerPart;

/** Like `MakeManager`, with the store that this daemon was configured for. */
export type MakeStoredManager = (
  parameters: Omit<ManagerParameters, 'storeName' | 'etcd'>,
) => ManagerPart;

export interface AgentParameters extends Basics {
  readonly nodeId: string;
  /** The current name of this host. */
  readonly hostname: () => string;
  /** The address at which other nodes reach this node, without port. */
  readonly address: string;
  /** The address to which other nodes send VXLAN packets; '' = `address`. */
  readonly dataPathAddress: string;
  readonly directory: string;
  /** Encrypts what is stored in `directory`. */
  readonly openCipher: () => Promise<FileCipher>;
  readonly channelFor: ChannelFor;
  readonly sessionSocketFor: SocketFor;
  /** For `NodeStream`s. */
  readonly streamSocketFor: SocketFor;
  /** For the connections to tasks' sockets. */
  readonly taskSocketFor: SocketFor;
  readonly managerAddresses: readonly string[];
  /** Digest of the root CA that signed this node's current certificate. */
  readonly certificateRoot: () => string;
  readonly onSession: (session: SessionInfo) => void;
}

export interface AgentPart {
  /** Why this host cannot run containers; empty if it can. */
  readonly problem: string;
  /** Why this node has had no contact with a manager for a while; empty if it has contact. */
  readonly cutOff: string;
  start(): Promise<void>;
  /**
   * Called on managers when the leader changes: the session with a lost leader ends immediately, whereas a worker
   * has to wait until its heartbeats time out.
   */
  followLeader(address: string): void;
  /** Containers keep running. */
  stop(): Promise<void>;
  /** Stops and removes the containers of all tasks and ends the session, within a deadline. */
  drainAll(): Promise<void>;
  /** Whether this host has files of a cluster volume; true if that cannot be told. */
  mayHaveVolumes(): Promise<boolean>;
}

export type MakeAgent = (parameters: AgentParameters) => AgentPart;

/** Administrative operations on a node; each resolves to notes for the operator. */
export interface MemberOperations {
  /** Makes this node the only manager of its cluster. FAILED_PRECONDITION while a majority answers, unless forced. */
  forceNewCluster(isForced: boolean): Promise<readonly string[]>;
  /** Moves a damaged log aside and rejoins the other managers. */
  rejoin(): Promise<readonly string[]>;
  /** Changes this node's addresses, or the manager addresses it connects to. */
  updateAddress(change: AddressChange): Promise<readonly string[]>;
}

/** host:port each; omitted addresses are kept. */
export interface AddressChange {
  readonly advertiseAddress?: string | undefined;
  readonly listenAddress?: string | undefined;
  readonly managerAddresses?: readonly string[] | undefined;
}

/** Everything that runs while this host is in a cluster. */
export interface MemberPart {
  readonly record: NodeRecord;
  /** The control API; undefined on a worker. */
  readonly control: Handlers<typeof ControlService> | undefined;
  readonly isLeader: boolean;
  readonly leader: { readonly nodeId: string; readonly address: string } | undefined;
  /** Whether the agent has had a session with a manager since the start. */
  readonly hasSession: boolean;
  /** Why the manager is not running; empty if it is, and on workers. */
  readonly error: string;
  /** Why the host cannot run containers; empty if it can. */
  readonly problem: string;
  /** See `AgentPart`. */
  readonly cutOff: string;
  /** Aborted when the member stops. */
  readonly signal: AbortSignal;
  whyNotLeave(): string | undefined;
  /** What the cluster loses with this node. Undefined if no leader answers, and this host has files of cluster volumes. */
  ownData(): Promise<NodeData | undefined>;
  readonly operations: MemberOperations;
  start(): Promise<void>;
  stop(): Promise<void>;
  /** Stops the tasks, leaves the Raft membership, then stops this member. The caller deletes the files. */
  leave(): Promise<void>;
}
