/**
 * The TLS port of a manager. TLS is terminated here, and grpc-js gets the decrypted stream: client certificates are
 * optional on this port (a joining node has none), but connections with an invalid certificate must be closed and
 * counted, which grpc-js cannot do.
 */
import net from 'node:net';
import type { Socket } from 'node:net';
import tls from 'node:tls';
import type { PeerCertificate, TLSSocket } from 'node:tls';
import { ClusterError, Pacer, KeyedWorkQueue, rateLimitedLogger, messageOf } from '#lib';
import type { Clock, Counter, Logger, Metrics, Ms } from '#lib';
import { identityOf, rootsOf, trustedRootOf } from '#manager/trust/ca/certificates-io';
import { clientProtocol } from '#proto/client-link-io';
import { grpc } from '#proto/rpc';
import type { IncomingCall } from '#proto/serve-io';
import type { ClientConnections } from './client-connections-io.ts';
import { NodeConnections } from './node-connections.ts';
import type { ConnectionLimits } from './node-connections.ts';
import type { PeerIdentity, RefusalReason, TlsMaterial } from './peer-identity.ts';
import { UnauthenticatedConnections } from './unauthenticated-connections.ts';

/** Enough for 10,000 agents and other clients. */
const connectionCountMax = 16_000;
const handshakeDeadlineMs = 10_000;
/**
 * Handshakes started per turn of the event loop. Each takes 1 to 2 ms: when thousands of agents connect to a new leader at
 * once, open connections must still be served.
 */
const handshakesPerTurn = 10;
const sweepPeriodMs = 10_000;
/** Connections checked per turn of the event loop. */
const checkedPerTurn = 1_000;
const noBytes = Buffer.alloc(0);

export type ConnectionHandler = (socket: Socket, identity: PeerIdentity) => void;

export interface TlsListenerOptions {
  readonly server: grpc.Server;
  /** Serves connections without a client certificate, with stricter limits. Default: `server`. */
  readonly unauthenticatedServer?: grpc.Server;
  readonly material: TlsMaterial;
  readonly clusterId: string;
  /** Whether the node was removed from the cluster; checked for every call. */
  readonly isRemoved: (nodeId: string) => boolean;
  /**
   * Handlers for protocols other than gRPC, by ALPN name. They get connections from nodes with a valid certificate, workers
   * included. Unknown protocols are refused in the handshake.
   */
  readonly protocols?: ReadonlyMap<string, ConnectionHandler>;
  /** Takes the connections of users and tokens. */
  readonly clients?: Pick<ClientConnections, 'accept'>;
  /** Limits per node certificate. */
  readonly connectionLimits?: ConnectionLimits | undefined;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
}

export class TlsListener {
  readonly #options: TlsListenerOptions;
  /** Bound to the port; passes its connections to `#server`. */
  readonly #listener: net.Server;
  readonly #server: tls.Server;
  /** Accepted connections waiting for their handshake, with the time they were accepted. */
  readonly #pending: KeyedWorkQueue<Socket, Ms>;
  readonly #injector: grpc.ConnectionInjector;
  readonly #unauthenticatedInjector: grpc.ConnectionInjector;
  readonly #unauthenticated = new UnauthenticatedConnections();
  readonly #nodeConnections: NodeConnections;
  readonly #log: Logger;
  readonly #refused: Counter;
  readonly #sockets = new Map<TLSSocket, PeerIdentity | undefined>();
  /** All connections, including those still in the handshake. */
  readonly #connections = new Set<Socket>();
  /** By the certificate object that grpc-js passes on as `sslPeerCertificate`. */
  readonly #identities = new WeakMap<PeerCertificate, PeerIdentity>();
  #material: TlsMaterial;
  #trustedRoots: ReadonlySet<string>;
  #sweep: { cancel(): void } | undefined;
  /** Number of requested sweeps, including the one in progress. */
  #requestedSweeps = 0;
  #abortListen: (() => void) | undefined;

  constructor(options: TlsListenerOptions) {
    this.#options = options;
    this.#nodeConnections = new NodeConnections(options.connectionLimits);
    this.#material = options.material;
    this.#trustedRoots = trustedRootsOf(options.material);
    this.#log = rateLimitedLogger(options.log, options.clock);
    const insecure = grpc.ServerCredentials.createInsecure();
    this.#injector = options.server.createConnectionInjector(insecure);
    this.#unauthenticatedInjector =
      options.unauthenticatedServer?.createConnectionInjector(insecure) ?? this.#injector;
    this.#refused = options.metrics.counter(
      'tessera_tls_refused_total',
      'Connections and calls rejected because of their certificate, by reason.',
      ['reason'],
    );
    options.metrics.observedGauge(
      'tessera_tls_connections',
      'Open connections on the TLS port.',
      () => this.#sockets.size,
    );
    this.#server = tls.createServer({
      ...contextOf(options.material),
      requestCert: true,
      rejectUnauthorized: false,
      minVersion: 'TLSv1.3',
      ALPNProtocols: ['h2', clientProtocol, ...(options.protocols?.keys() ?? [])],
      handshakeTimeout: handshakeDeadlineMs,
    });
    this.#pending = new KeyedWorkQueue(options.clock, handshakesPerTurn, (socket, acceptedAt) =>
      this.#startHandshake(socket, acceptedAt),
    );
    // Nothing is read from a connection before its handshake starts.
    this.#listener = net.createServer({ pauseOnConnect: true }, (socket) =>
      this.#onConnection(socket),
    );
    this.#listener.maxConnections = connectionCountMax;
    this.#listener.on('drop', () => this.#refuse('too-many-connections'));
    this.#server.on('secureConnection', (socket) => this.#accept(socket));
    this.#server.on('tlsClientError', (error: NodeJS.ErrnoException, socket) => {
      // Closed before the handshake: a health probe or port scan, not worth a warning.
      if (error.code === 'ECONNRESET') socket.destroy();
      else this.#refuse('handshake', socket, messageOf(error));
    });
  }

  /** Resolves to the bound port. FAILED_PRECONDITION when the address cannot be bound. */
  listen(host: string, port: number): Promise<number> {
    this.#scheduleSweep();
    return new Promise((resolve, reject) => {
      // A server that is closed while it starts to listen emits no event.
      this.#abortListen = () => reject(new ClusterError('CANCELLED', 'the listener was closed'));
      this.#listener.once('error', (error) =>
        reject(
          new ClusterError(
            'FAILED_PRECONDITION',
            `failed to listen on ${host}:${port} (${messageOf(error)}): choose another address with --listen-addr`,
            { cause: error },
          ),
        ),
      );
      this.#listener.listen({ host, port }, () => {
        const address = this.#listener.address();
        resolve(typeof address === 'object' && address !== null ? address.port : port);
      });
    });
  }

  /** New connections use the new certificate; open ones are kept. */
  rotate(material: TlsMaterial): void {
    this.#material = material;
    this.#trustedRoots = trustedRootsOf(material);
    this.#server.setSecureContext(contextOf(material));
    // Certificates signed by a root that is no longer trusted become invalid.
    this.sweep();
  }

  /** Identity of the caller; undefined without a certificate. Throws UNAUTHENTICATED if it is no longer valid. */
  identify(call: Pick<IncomingCall, 'authContext'>): PeerIdentity | undefined {
    const certificate = call.authContext.sslPeerCertificate;
    if (certificate === undefined) return undefined;
    const identity = this.#identities.get(certificate);
    if (identity !== undefined) {
      this.requireValid(identity);
      return identity;
    }
    this.#refused.inc({ reason: 'untrusted' });
    throw invalidCertificate('untrusted', undefined);
  }

  /** Throws UNAUTHENTICATED if a certificate has become invalid since the handshake. */
  requireValid(identity: PeerIdentity): void {
    const reason = this.#reasonToRefuse(identity);
    if (reason === undefined) return;
    this.#refused.inc({ reason });
    throw invalidCertificate(reason, identity);
  }

  async close(): Promise<void> {
    this.#sweep?.cancel();
    this.#abortListen?.();
    const closed = new Promise<void>((resolve) => this.#listener.close(() => resolve()));
    this.#pending.clear();
    this.#injector.destroy();
    if (this.#unauthenticatedInjector !== this.#injector) this.#unauthenticatedInjector.destroy();
    for (const socket of this.#connections) socket.destroy();
    await closed;
  }

  #onConnection(socket: Socket): void {
    const { remoteAddress = '', remotePort = 0 } = socket;
    this.#connections.add(socket);
    socket.once('close', () => {
      this.#connections.delete(socket);
      this.#pending.delete(socket);
      this.#unauthenticated.forget(remoteAddress, remotePort);
    });
    if (
      !this.#unauthenticated.admit(remoteAddress, remotePort, () =>
        this.#refuse('too-many-connections', socket),
      )
    )
      this.#refuse('too-many-connections', socket);
    else this.#pending.add(socket, this.#options.clock.monotonic());
  }

  #startHandshake(socket: Socket, acceptedAt: Ms): void {
    if (socket.destroyed) return;
    // By now the client has given up or is retrying.
    if (this.#options.clock.monotonic() - acceptedAt > handshakeDeadlineMs)
      this.#refuse('handshake', socket, 'too many connections at once');
    else this.#server.emit('connection', socket);
  }

  #accept(socket: TLSSocket): void {
    socket.on('error', () => socket.destroy());
    const certificate = socket.getPeerX509Certificate();
    let identity: PeerIdentity | undefined;
    if (certificate !== undefined) {
      const { rootPem } = this.#material;
      const rootFingerprint = trustedRootOf(certificate, rootPem, this.#options.clock.now());
      if (rootFingerprint === undefined || !socket.authorized) {
        const isExpired = certificate.validToDate.getTime() < this.#options.clock.now();
        this.#refuse(
          isExpired ? 'expired' : 'untrusted',
          socket,
          String(socket.authorizationError),
        );
        return;
      }
      try {
        identity = { ...identityOf(certificate), rootFingerprint };
      } catch (error) {
        this.#refuse('not-a-node', socket, messageOf(error));
        return;
      }
      const reason = this.#reasonToRefuse(identity);
      if (reason !== undefined) {
        this.#refuse(reason, socket, identity.nodeId);
        return;
      }
      const peer = identity;
      if (!this.#nodeConnections.admit(peer)) {
        this.#refuse('too-many-connections', socket, peer.nodeId);
        return;
      }
      socket.once('close', () => this.#nodeConnections.forget(peer));
      this.#setIdentity(socket, identity);
      this.#unauthenticated.forget(socket.remoteAddress ?? '', socket.remotePort ?? 0);
    }
    this.#sockets.set(socket, identity);
    socket.once('close', () => this.#sockets.delete(socket));
    if (socket.alpnProtocol === clientProtocol) {
      if (identity === undefined) void this.#acceptClient(socket);
      else this.#refuse('handshake', socket, 'both a certificate and a token');
      return;
    }
    const handle = this.#options.protocols?.get(String(socket.alpnProtocol));
    if (handle !== undefined) {
      if (identity === undefined)
        this.#refuse('no-certificate', socket, String(socket.alpnProtocol));
      else handle(socket, identity);
      return;
    }
    const isUnauthenticated = identity === undefined;
    (isUnauthenticated ? this.#unauthenticatedInjector : this.#injector).injectConnection(socket);
  }

  /** The connection counts as unauthenticated until it has shown a valid token. */
  async #acceptClient(socket: TLSSocket): Promise<void> {
    const { remoteAddress = '', remotePort = 0 } = socket;
    const { rootPem, certificatePem } = this.#material;
    const ownPem = Buffer.concat([rootPem, certificatePem]);
    const outcome = await this.#options.clients?.accept(socket, ownPem);
    if (outcome === 'accepted') this.#unauthenticated.forget(remoteAddress, remotePort);
    else if (outcome === 'anonymous') this.#unauthenticatedInjector.injectConnection(socket);
    else if (outcome === undefined) socket.destroy();
  }

  /**
   * grpc-js reads the certificate from the socket for every call and only passes it on. It gets an empty object that
   * `identify` maps to the identity: the real certificate takes several kilobytes for each of thousands of agents.
   */
  #setIdentity(socket: TLSSocket, identity: PeerIdentity): void {
    const certificate = { raw: noBytes } as PeerCertificate;
    this.#identities.set(certificate, identity);
    Object.defineProperty(socket, 'getPeerCertificate', { value: () => certificate });
  }

  #reasonToRefuse(identity: PeerIdentity): RefusalReason | undefined {
    if (identity.clusterId !== this.#options.clusterId) return 'other-cluster';
    if (identity.notAfterMs < this.#options.clock.now()) return 'expired';
    if (this.#options.isRemoved(identity.nodeId)) return 'removed';
    if (!this.#trustedRoots.has(identity.rootFingerprint)) return 'old-root';
    return undefined;
  }

  #refuse(reason: RefusalReason, socket?: Socket, detail?: string): void {
    this.#refused.inc({ reason });
    // After a CA rotation this also affects idle connections of healthy nodes.
    this.#log[reason === 'old-root' ? 'info' : 'warn']('connection refused', {
      reason,
      address: `${socket?.remoteAddress ?? ''}:${socket?.remotePort ?? 0}`,
      detail,
    });
    socket?.destroy();
  }

  /** Closes connections whose certificate has expired or whose node was removed; yields to the event loop in between. */
  sweep(): void {
    this.#requestedSweeps++;
    if (this.#requestedSweeps === 1) void this.#sweepAll();
  }

  async #sweepAll(): Promise<void> {
    const pacer = new Pacer(this.#options.clock, { itemsMax: checkedPerTurn, bytesMax: Infinity });
    while (this.#requestedSweeps > 0) {
      // Requests from here on need another sweep.
      this.#requestedSweeps = 1;
      for (const [socket, identity] of this.#sockets) {
        const reason = identity === undefined ? undefined : this.#reasonToRefuse(identity);
        if (reason !== undefined) this.#refuse(reason, socket, identity?.nodeId);
        if (pacer.shouldYield()) await pacer.yield();
      }
      this.#requestedSweeps--;
    }
  }

  #scheduleSweep(): void {
    this.#sweep = this.#options.clock.after(sweepPeriodMs, () => {
      this.sweep();
      this.#scheduleSweep();
    });
  }
}

const trustedRootsOf = ({ rootPem }: TlsMaterial): ReadonlySet<string> =>
  new Set(rootsOf(rootPem).map((root) => root.fingerprint256));

function contextOf(material: TlsMaterial): tls.SecureContextOptions {
  return {
    key: Buffer.from(material.keyPem),
    cert: Buffer.from(material.certificatePem),
    ca: Buffer.from(material.rootPem),
  };
}

function invalidCertificate(
  reason: RefusalReason,
  identity: PeerIdentity | undefined,
): ClusterError {
  const who = identity === undefined ? 'the caller' : `node ${identity.nodeId}`;
  const text: Partial<Record<RefusalReason, string>> = {
    expired: `the certificate of ${who} has expired: run 'tsctl leave --force' there, then join again`,
    'old-root': `the certificate of ${who} was signed by a root CA that has been replaced: request a new one`,
    removed: `${who} was removed from the cluster: run 'tsctl leave --force' there, then join again`,
  };
  return new ClusterError(
    'UNAUTHENTICATED',
    text[reason] ?? `the certificate of ${who} does not belong to this cluster`,
  );
}
