/**
 * The agent runs on every node: it makes the containers of its host match the tasks that the managers assign to it, and
 * reports their statuses. From ACCEPTED onwards, only the agent changes a task's status.
 *
 *   leader ── assignments, networks ──► session/ ──► reconciler.ts ──► task/ ──► runtime/, images/, network/
 *          ◄──────── statuses ───────── session/ ◄────────────────────┘
 *
 * From an assignment to a container:
 *
 * 1. `session/` keeps one session with the leader open. It delivers the full set of assignments first, then numbered
 *    changes; after a gap the session is reopened.
 * 2. `reconciler.ts` saves the assignments to disk and hands each task to its own controller (`task/`).
 * 3. The controller asks `task/next-step.ts` what to do next, does it on the host (`task/execute-step.ts`), and asks again:
 *    image, volumes, network, files, container, start. Every step is idempotent.
 * 4. Each new status goes into an outbox and is sent until the leader has stored it.
 *
 * | folder | what it does |
 * |---|---|
 * | `session/` | connection to the managers, message ordering, status outbox, list of the host's images |
 * | `task/` | a task's control loop: next step, execution, container settings from spec and image |
 * | `health/` | health and readiness checks |
 * | `volumes/`, `object-store/` | cluster volumes: copies, moves and backups; S3-compatible stores |
 * | `requests/` | what managers ask for besides tasks: logs, image commands, network diagnostics |
 * | `logs/` | the retention of container logs, searches in them, and their drains |
 * | `streams/` | connections through managers to clients and other nodes: processes in tasks, file copies |
 * | `images/` | registries, archives, image store, pruning |
 * | `network/` | what tasks see of the network: interfaces, overlays, load balancing, DNS, firewall |
 * | `ingress/` | the proxy that serves routes: HAProxy's configuration, runtime socket and process |
 * | `usage/` | samples of the usage of tasks, routes and the host, and their history |
 * | `runtime/` | the ports to container runtime and networks; containerd, and the simulated host of the tests |
 * | `host/` | the host's files, on-disk state, commands and health |
 *
 * Containers do not depend on the agent: they keep running while it restarts and while no manager can be reached. What
 * survives a restart is on disk (assignments and statuses, networks, keys) and in container labels (task, stop
 * signal and grace period, start attempts, resources). The agent lists the containers, adopts those of known tasks, and
 * removes others only after a manager has sent the full set of assignments.
 */
export { Agent } from './agent.ts';
export { openNetworkProbe } from './health/network-probe-io.ts';
export type { OpenNetworkProbe } from './health/probes.ts';
export type { HostMonitor } from './host/problems/host-monitor.ts';
export type { HostFiles } from './host/host-files.ts';
export { hostFiles } from './host/host-files-io.ts';
export { openS3Object } from './object-store/s3-store-io.ts';
export type { OpenObject } from './object-store/object-store.ts';
export { Upgrader } from './host/upgrade/upgrader.ts';
export { packageHost } from './host/upgrade/package-host-io.ts';
export type { FloatingAddresses } from './addresses/port.ts';
export type { IngressProxy, ProxyState } from './ingress/proxy-port.ts';
export { SimulatedProxy } from './ingress/simulated-proxy.ts';
export { sendToDrain } from './logs/drain-io.ts';
export type { SendToDrain } from './logs/drain-port.ts';
export { ManagerAddresses } from './session/manager-addresses.ts';
export { tcpPeerLink } from './network/live-tasks/peer-link-io.ts';
export type { PeerLink } from './network/live-tasks/peer-link.ts';
export type { NetworkConsumer } from './network/view/consumer.ts';
export type { Change, NetworkView, ViewChanges } from './network/view/view.ts';
export type { NetworkAttachment, NetworkRequest, TaskNetworks } from './runtime/network-port.ts';
export type * from './runtime/port.ts';
export { SimulatedFiles } from './runtime/simulated/simulated-files.ts';
export { taskGuard } from './host/task-guard-io.ts';
export type { TaskGuard } from './runtime/task-guard.ts';
export { SimulatedGuard } from './runtime/simulated/simulated-guard.ts';
export { SimulatedNetworks } from './runtime/simulated/simulated-networks.ts';
export { SimulatedRuntime } from './runtime/simulated/simulated-runtime.ts';
export { SimulatedStorage } from './runtime/simulated/simulated-storage.ts';
export type {
  ManagerClient,
  SessionHandlers,
  SessionStream,
  WorkStream,
} from './session/session-port.ts';
export { streamConnector } from './streams/connect-io.ts';
export { ManagerConnections } from './session/manager-connections-io.ts';
export { fileStorage, requireKnownFormats } from './host/storage-io.ts';
export type { FileCipher } from './host/encrypted-file.ts';
export type { NetworkDiagnostics } from './requests/network-diagnostics.ts';
export { genericCounts } from './task/generic-resources.ts';
export type { GenericResources } from './task/generic-resources.ts';
export type { TaskView } from './task/task-record.ts';
export { TaskSockets } from './host/task-sockets-io.ts';
export { SocketRelay } from './session/socket-relay-io.ts';
export { checkDisks, checkMirrors } from './volumes/sized/disk-check-io.ts';
export { lazyMirrors } from './volumes/mirror/lazy-mirrors-io.ts';
export type { MakeMirrors } from './volumes/mirror/lazy-mirrors-io.ts';
export { checkShares } from './volumes/share/share-check-io.ts';
