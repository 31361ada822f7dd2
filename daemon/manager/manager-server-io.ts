/** Runs a manager and serves its APIs on the TLS port. */
import type { Socket } from 'node:net';
import type { DockerOptions } from '#gateway';
import { ClusterError, rateLimitedLogger } from '#lib';
import { Authenticator, methods, rootHistory, syncKeys } from '#manager';
import {
  AuthenticationService,
  AuditService,
  CertificateAuthorityService,
  ControlService,
  DispatcherService,
  HistoryService,
  NodeRole,
  RaftMembershipService,
  RaftTransportService,
  raftLinkProtocol,
  sessionProtocol,
  streamProtocol,
  taskSocketProtocol,
} from '#proto';
import type { InitialObjects, SeedState } from '#manager';
import { execRelay, relayedOnly } from '#manager/api/index';
import type { Handlers, Node, RemovedNode } from '#proto';
import { receiveRaftLink } from '#manager/replication/raft/raft-link-receiver-io';
import { Inboxes, serveSessionLink } from '#manager/leader/dispatcher/session-link-io';
import { StreamHub } from '#manager/base/streams/index';
import { grpc, channelOptions } from '#proto/rpc';
import { serve } from '#proto/serve-io';
import type { IncomingCall, Identified, ServeOptions } from '#proto/serve-io';
import { splitHostPort } from '../options/addresses.ts';
import { HostedGateway } from './hosted-gateway-io.ts';
import { forwardedCaller, forwarding } from './leader-forwarding-io.ts';
import { taskConnections } from './task-connections-io.ts';
import type { LoadTaskApi } from './task-connections-io.ts';
import { catchUp, endingWhenCutOff, throttled } from './user-calls.ts';
import { ClientConnections } from '../tls/client-connections-io.ts';
import { callerOf, controlPaths, isOutdated, raftCaller } from '../tls/caller-identity.ts';
import type { Peer } from '../tls/caller-identity.ts';
import type { NodeRecord } from '../node-files/node-record.ts';
import type { PeerIdentity, TlsMaterial } from '../tls/peer-identity.ts';
import type { Keyring } from '#manager/trust/keys/keyring-io';
import type { Basics, ChannelFor, MakeStoredManager, ManagerPart } from '../interfaces.ts';
import type { SocketFor } from '../interfaces.ts';
import { TlsListener } from '../tls/tls-listener-io.ts';

export interface ManagerServerOptions extends Basics {
  readonly record: NodeRecord;
  readonly material: TlsMaterial;
  readonly directory: string;
  readonly keyring: Keyring;
  /** Re-encrypts the node's private key with the current data key. */
  readonly resealFiles: () => Promise<void>;
  readonly channelFor: ChannelFor;
  readonly socketFor: SocketFor;
  readonly first: InitialObjects | undefined;
  readonly seed?: SeedState | undefined;
  readonly makeManager: MakeStoredManager;
  readonly onLeader: (address: string) => void;
  /** Serves Docker's API on the gateway port. */
  readonly answerDocker?: DockerOptions['answer'];
  /** Serves it for the sockets of tasks. */
  readonly loadTaskApi?: LoadTaskApi;
  /** See `ManagerParameters`. */
  readonly onUnusable: (error: ClusterError) => void;
}

/** Clients without a certificate only need a few small calls to request one. */
const unauthenticatedOptions: grpc.ChannelOptions = {
  ...channelOptions,
  'grpc.max_receive_message_length': 64 << 10,
  'grpc.max_concurrent_streams': 16,
  'grpc.max_connection_age_ms': 60_000,
  'grpc.max_connection_age_grace_ms': 10_000,
  'grpc-node.flow_control_window': 64 << 10,
};

/** Users and tokens. */
const clientOptions: grpc.ChannelOptions = {
  ...channelOptions,
  'grpc.max_concurrent_streams': 256,
};

interface Removed {
  readonly list: readonly RemovedNode[] | undefined;
  readonly ids: ReadonlySet<string>;
}

export class ManagerServer {
  readonly manager: ManagerPart;
  /** The control API for the local socket; followers forward calls to the leader. */
  readonly control: Handlers<typeof ControlService>;
  readonly authenticator: Authenticator;
  readonly #options: ManagerServerOptions;
  readonly #server: grpc.Server;
  readonly #unauthenticatedServer: grpc.Server;
  readonly #clientServer: grpc.Server;
  readonly #inboxes: Inboxes;
  readonly #streams: StreamHub;
  readonly #listener: TlsListener;
  readonly #gateway: HostedGateway;
  readonly #keySyncAbort = new AbortController();
  readonly #auditAbort = new AbortController();
  #keySync: Promise<void> = Promise.resolve();
  #watch: { cancel(): void } | undefined;
  #stopped: Promise<void> | undefined;
  /** Cached set of the removed node ids, since it is needed for every call. */
  #removed: Removed = { list: undefined, ids: new Set() };

  constructor(options: ManagerServerOptions) {
    this.#options = options;
    const { record, channelFor, metrics, clock } = options;
    this.manager = options.makeManager({
      ...options,
      cipher: options.keyring.cipher,
      gatewayStatus: () => this.#gateway.status,
      nodeId: record.nodeId,
      clusterId: record.clusterId,
      address: record.advertiseAddress,
      peers: record.managerAddresses.filter((address) => address !== record.advertiseAddress),
    });
    const { manager } = this;
    const { handlers } = manager;
    const forward = {
      clock,
      metrics,
      channelFor,
      isLeader: () => manager.isLeader(),
      leader: () => manager.leader(),
    };
    const membership = {
      ...forwarding(RaftMembershipService, handlers.raftMembership, forward, {
        getReadIndex: { isRead: true },
      }),
      getManagerReport: handlers.raftMembership.getManagerReport,
    };
    const { store } = manager;
    const self = { kind: 'node', nodeId: record.nodeId, role: NodeRole.MANAGER } as const;
    const authenticator = new Authenticator({
      ...options,
      store,
      catchUp: () => catchUp(store, clock, membership.getReadIndex, self),
      onRefused: (attempt, error) => manager.audit.refuseStranger(attempt, error),
    });
    this.authenticator = authenticator;
    const control = forwarding(ControlService, handlers.control, forward, methods);
    const { openExec } = control;
    this.#streams = new StreamHub(options);
    const local = {
      ...control,
      // Answered locally, so that it works without a leader.
      getClusterStatus: handlers.control.getClusterStatus,
      // Not forwarded to the leader: exec streams can carry a lot of data.
      exec: execRelay({
        ...options,
        store: manager.store,
        audit: manager.audit,
        hub: this.#streams,
        nodeId: record.nodeId,
        openExec,
      }),
      openExec: relayedOnly(openExec, manager.audit),
    };
    this.control = endingWhenCutOff(local, authenticator);
    const authentication = throttled(
      forwarding(AuthenticationService, handlers.authentication, forward),
      authenticator,
    );
    this.#gateway = new HostedGateway({
      ...options,
      docker: options.answerDocker && {
        answer: options.answerDocker,
        authenticateKey: (id, key, address) => authenticator.authenticateKey(id, key, address),
      },
      store: manager.store,
      control: this.control,
      logins: authentication,
      methods,
      authenticate: (token, address, method) => authenticator.authenticate(token, address, method),
    });
    this.#inboxes = new Inboxes(clock);
    this.#server = new grpc.Server(channelOptions);
    this.#unauthenticatedServer = new grpc.Server(unauthenticatedOptions);
    this.#clientServer = new grpc.Server(clientOptions);
    const acceptTask = taskConnections({ ...options, authenticator });
    this.#listener = new TlsListener({
      ...options,
      clients: new ClientConnections({
        ...options,
        server: this.#clientServer,
        authenticator,
        roots: () => rootHistory(store.view((tx) => tx.get('cluster', record.clusterId))),
      }),
      server: this.#server,
      unauthenticatedServer: this.#unauthenticatedServer,
      clusterId: record.clusterId,
      isRemoved: (nodeId) => this.#isRemoved(nodeId),
      protocols: new Map([
        [raftLinkProtocol, (socket, identity) => this.#onRaftLink(socket, identity)],
        [sessionProtocol, (socket, { nodeId }) => this.#onSessionLink(socket, nodeId)],
        [streamProtocol, (socket, { nodeId }) => this.#streams.accept(socket, nodeId)],
        [taskSocketProtocol, (socket, { nodeId }) => acceptTask(socket, nodeId)],
      ]),
    });
    // Like a read, it may be repeated.
    const audit = forwarding(AuditService, handlers.audit, forward, {
      appendAuditRecords: { isRead: true },
    });
    const asManager = { caller: self, address: '', signal: this.#auditAbort.signal };
    manager.audit.sendWith((request) => audit.appendAuditRecords(request, asManager));
    const served = this.#serveOptions();
    const { getRootCertificate } = handlers.certificates;
    const certificates = forwarding(CertificateAuthorityService, handlers.certificates, forward);
    const authority = { ...certificates, getRootCertificate };
    serve(this.#clientServer, ControlService, this.control, served);
    // Both servers have all services, so that unauthenticated clients get a proper error and not UNIMPLEMENTED.
    for (const server of [this.#server, this.#unauthenticatedServer]) {
      serve(server, ControlService, this.control, served);
      serve(server, AuthenticationService, authentication, served);
      serve(server, CertificateAuthorityService, authority, served);
      serve(server, RaftMembershipService, membership, served);
      serve(server, AuditService, audit, served);
      if (handlers.history !== undefined) serve(server, HistoryService, handlers.history, served);
      serve(server, DispatcherService, handlers.dispatcher, served);
      serve(server, RaftTransportService, handlers.raftTransport, served);
    }
  }

  /** Opens the port first: the other managers connect back to a new member before they add it. */
  async start(): Promise<void> {
    const { host, port } = splitHostPort(this.#options.record.listenAddress, 0, '--listen-addr');
    await this.#listener.listen(host, port);
    // Disconnect removed nodes immediately, not at the next periodic check.
    this.#watch = this.manager.store.watch(() => this.#listener.sweep(), {
      only: { kind: 'table', table: 'cluster' },
      name: 'certificates',
    });
    await this.manager.start();
    this.#gateway.start();
  }

  /** Starts applying the cluster's autolock changes to this node's keys. */
  syncKeys(): void {
    const { record, keyring: keys, resealFiles } = this.#options;
    const { manager } = this;
    const rekeyLog = (): Promise<void> => manager.rekey();
    const { clusterId } = record;
    this.#keySync = syncKeys(
      { ...this.#options, store: manager.store, clusterId, keys, resealFiles, rekeyLog },
      this.#keySyncAbort.signal,
    );
  }

  /** Idempotent. */
  stop(): Promise<void> {
    this.#stopped ??= this.#shutDown();
    return this.#stopped;
  }

  async #shutDown(): Promise<void> {
    this.#keySyncAbort.abort(new ClusterError('CANCELLED', 'this manager is stopping'));
    await Promise.all([this.#gateway.stop(), this.manager.stop()]);
    this.#auditAbort.abort(new ClusterError('CANCELLED', 'this manager is stopping'));
    await this.#keySync;
    this.#watch?.cancel();
    this.#streams.close();
    await this.#listener.close();
    this.#server.forceShutdown();
    this.#clientServer.forceShutdown();
    this.#unauthenticatedServer.forceShutdown();
  }

  rotate(material: TlsMaterial): void {
    this.#listener.rotate(material);
  }

  #serveOptions(): ServeOptions {
    const { clock, log, metrics } = this.#options;
    const refused = metrics.counter(
      'tessera_rpc_refused_total',
      'Calls rejected because the caller is not authorized, by reason.',
      ['reason'],
    );
    const roles = {
      log: rateLimitedLogger(log, clock),
      refused,
      roleOf: (nodeId: string) => this.#nodeOf(nodeId)?.role,
      isOutdated: (peer: Peer) => this.#isOutdated(peer),
    };
    const identify = async (call: IncomingCall): Promise<Identified> => {
      const peer = this.#listener.identify(call);
      const claim = forwardedCaller(call.metadata);
      const mayUseToken =
        peer === undefined && claim === undefined && call.path.startsWith(controlPaths);
      const token = mayUseToken ? bearerOf(call.metadata) : undefined;
      const method = call.path.slice(call.path.lastIndexOf('/') + 1);
      const source = { address: claim?.address ?? call.peer, isForwarded: claim !== undefined };
      if (token !== undefined)
        return {
          ...source,
          caller: await this.authenticator.authenticate(token, call.peer, method),
        };
      try {
        return { ...source, caller: callerOf(call.path, peer, claim, roles) };
      } catch (error) {
        this.manager.audit.refuseStranger({ method, address: call.peer }, error);
        throw error;
      }
    };
    return { ...this.#options, identify };
  }

  /** Checks the sender for each batch, as it may have been demoted or removed since it connected. */
  #onRaftLink(socket: Socket, identity: PeerIdentity): void {
    const demoted = { isOutdated: (peer: Peer) => this.#isOutdated(peer) };
    receiveRaftLink(socket, {
      ...this.#options,
      receive: (batch) => {
        this.#listener.requireValid(identity);
        this.manager.handlers.raftTransport.receive(batch, raftCaller(identity, demoted));
      },
    });
  }

  #onSessionLink(socket: Socket, nodeId: string): void {
    const { log } = this.#options;
    const { dispatcher } = this.manager.handlers;
    const inboxes = this.#inboxes;
    serveSessionLink(socket, nodeId, { log, inboxes, open: dispatcher.openSession });
  }

  #isRemoved(nodeId: string): boolean {
    const { clusterId } = this.#options.record;
    const list = this.manager.store.view((tx) => tx.get('cluster', clusterId)?.removedNodes);
    if (list !== this.#removed.list)
      this.#removed = { list, ids: new Set(list?.map((removed) => removed.nodeId)) };
    return this.#removed.ids.has(nodeId);
  }

  #isOutdated(peer: Peer): boolean {
    const { clusterId } = this.#options.record;
    const cluster = this.manager.store.view((tx) => tx.get('cluster', clusterId));
    return isOutdated(peer, this.#nodeOf(peer.nodeId), cluster?.restoredAtMs ?? 0);
  }

  #nodeOf(nodeId: string): Node | undefined {
    return this.manager.store.view((tx) => tx.get('node', nodeId));
  }
}

function bearerOf(metadata: grpc.Metadata): string | undefined {
  return /^Bearer (.*)$/i.exec(String(metadata.get('authorization')[0] ?? ''))?.[1];
}
