import type { Basics, Ms } from '#lib';
import type { NodeDescription, SessionInfo, PortState } from '#proto';
import type { FloatingAddresses } from './addresses/port.ts';
import type { OpenObject } from './object-store/object-store.ts';
import type { OpenNetworkProbe } from './health/probes.ts';
import type { HostFiles } from './host/host-files.ts';
import type { Upgrader } from './host/upgrade/upgrader.ts';
import type { SendToDrain } from './logs/drain-port.ts';
import type { PeerLink } from './network/live-tasks/peer-link.ts';
import type { IngressProxy } from './ingress/proxy-port.ts';
import type { NetworkConsumer } from './network/view/consumer.ts';
import type { TaskNetworks } from './runtime/network-port.ts';
import type { Runtime } from './runtime/port.ts';
import type { TaskGuard } from './runtime/task-guard.ts';
import type { ManagerClient } from './session/session-port.ts';
import type { AgentStorage } from './host/storage-port.ts';
import type { GenericResources } from './task/generic-resources.ts';
import type { ConnectStream } from './streams/stream-server.ts';
import type { NetworkDiagnostics } from './requests/network-diagnostics.ts';
import type { MakeMirrors } from './volumes/mirror/lazy-mirrors-io.ts';

export interface AgentOptions extends Basics {
  /** Serves the cluster's routes. Default: none. */
  readonly ingressProxy?: IngressProxy;
  /** Omitted on a simulated host. */
  readonly floatingAddresses?: FloatingAddresses;
  /** Tries a TCP connection, for `tsctl why`. Omitted on a simulated host. */
  readonly probePort?: (address: string, port: number) => Promise<PortState>;
  readonly nodeId: string;
  /** host:port or host at which other nodes reach this one; empty = the source address that the managers see. */
  readonly address: string;
  readonly runtime: Runtime;
  readonly networks: TaskNetworks;
  /** Omitted on a simulated host. */
  readonly taskGuard?: TaskGuard;
  /** For port health checks; omitted on a simulated host. */
  readonly openNetworkProbe?: OpenNetworkProbe;
  /** Notified of network changes in this order. */
  readonly networkConsumers: readonly NetworkConsumer[];
  /** For checks of other nodes' tasks while there are no managers; omitted on a simulated host. */
  readonly peerLink?: PeerLink;
  /** False on a host without IPv6: its networks are IPv4-only. Default true. */
  readonly hasIpv6?: boolean;
  /** The node does not join a network that contains one of these addresses. Default: none. */
  readonly hostAddresses?: () => readonly string[];
  /** Answers network diagnostics; omitted on a host without networks of its own. */
  readonly networkDiagnostics?: NetworkDiagnostics;
  /** Installs Tessera packages; omitted on a simulated host. */
  readonly upgrader?: Upgrader;
  /** For volume backups; omitted on a simulated host. */
  readonly openObject?: OpenObject;
  /** Omitted on a simulated host. */
  readonly sendToDrain?: SendToDrain;
  /** Generic resources that tasks may reserve; default none. */
  readonly genericResources?: GenericResources;
  readonly files: HostFiles;
  /** For volumes with two copies; omitted on a simulated host. */
  readonly makeMirrors?: MakeMirrors;
  readonly managerClient: ManagerClient;
  /** Omitted on a simulated host. */
  readonly connectStream?: ConnectStream;
  readonly storage: AgentStorage;
  /** Keeps a history of the usage of the host and its tasks. Default: no. */
  readonly samplesUsage?: boolean;
  /** Describes this host; called at startup and every 20 s. */
  readonly describe: () => Promise<NodeDescription>;
  /** What the managers send about this node: its object, their addresses, the trusted root certificate. */
  readonly onSession: (info: SessionInfo) => void;
  /** Called on every heartbeat with the leader's clock, in ms since the epoch. */
  readonly onManagerTime?: (nowMs: Ms) => void;
}
