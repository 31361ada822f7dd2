/**
 * gRPC channels and sockets to managers, over mutual TLS with this node's certificate and the cluster's root CA.
 */
import type { Socket } from 'node:net';
import tls from 'node:tls';
import { managerServerName } from '#manager/trust/ca/signer';
import { channelOptions, grpc } from '#proto/rpc';
import { raftLinkProtocol, sessionProtocol, streamProtocol, taskSocketProtocol } from '#proto';
import { splitHostPort } from '../options/addresses.ts';
import type { TlsMaterial } from './peer-identity.ts';

/** When exceeded, the oldest channel is closed. */
const channelCountMax = 64;
/** Previous certificates whose streams stay open: a CA rotation changes a node's certificate or roots three times. */
const retiredMax = 3;

/** One channel per address, recreated when the certificate changes. */
export class Channels {
  readonly #clients = new Map<string, grpc.Client>();
  /** Clients with previous certificates, newest first. Closing them ends their streams. */
  #retired: readonly (readonly grpc.Client[])[] = [];
  #credentials: grpc.ChannelCredentials;
  #context: tls.SecureContext;
  /** Sockets of agent sessions with the current certificate, and with the previous one. */
  #sessions = new Set<Socket>();
  #retiredSessions: ReadonlySet<Socket> = new Set();
  /** Sockets for Raft messages, with any certificate. */
  readonly #raftSockets = new Set<Socket>();

  constructor(material: TlsMaterial) {
    this.#credentials = credentialsOf(material);
    this.#context = contextOf(material);
  }

  /** `address` is host:port. Call this for every call or stream; do not keep the client. */
  readonly channelFor = (address: string): grpc.Client => {
    const known = this.#clients.get(address);
    if (known !== undefined) return known;
    const client = managerClient(address, this.#credentials);
    this.#clients.set(address, client);
    const [oldest] = this.#clients.keys();
    if (this.#clients.size > channelCountMax && oldest !== undefined) {
      this.#clients.get(oldest)?.close();
      this.#clients.delete(oldest);
    }
    return client;
  };

  /** Opens a connection for Raft messages to a manager; not connected yet when it returns. */
  readonly socketFor = (address: string): Socket => {
    const socket = this.#connect(address, raftLinkProtocol);
    this.#raftSockets.add(socket);
    socket.once('close', () => this.#raftSockets.delete(socket));
    return socket;
  };

  /** Opens a connection for the agent session with a manager; not connected yet when it returns. */
  readonly sessionSocketFor = (address: string): Socket => {
    const socket = this.#connect(address, sessionProtocol);
    const sessions = this.#sessions;
    sessions.add(socket);
    socket.once('close', () => sessions.delete(socket));
    return socket;
  };

  /** Like `sessionSocketFor`, for a node stream. The connection stays open when the certificate changes. */
  readonly streamSocketFor = (address: string): Socket => this.#connect(address, streamProtocol);

  /** The same for a connection to a task's socket. */
  readonly taskSocketFor = (address: string): Socket => this.#connect(address, taskSocketProtocol);

  #connect(address: string, protocol: string): Socket {
    const { host, port } = splitHostPort(address, 0, 'address of a manager');
    return tls.connect({
      host,
      port,
      secureContext: this.#context,
      servername: managerServerName,
      ALPNProtocols: [protocol],
    });
  }

  /** New calls use the new certificate; open streams continue on their old connections. */
  rotate(material: TlsMaterial): void {
    const retired = [[...this.#clients.values()], ...this.#retired];
    for (const client of retired.slice(retiredMax).flat()) client.close();
    for (const socket of this.#retiredSessions) socket.destroy();
    this.#retiredSessions = this.#sessions;
    this.#sessions = new Set();
    this.#retired = retired.slice(0, retiredMax);
    this.#clients.clear();
    this.#credentials = credentialsOf(material);
    this.#context = contextOf(material);
  }

  /** Closes all connections that use a previous certificate. */
  dropRetired(): void {
    for (const client of this.#retired.flat()) client.close();
    for (const socket of this.#retiredSessions) socket.destroy();
    this.#retired = [];
  }

  /** Closes agent sessions and Raft connections that use a previous certificate; their owners reconnect immediately. */
  reconnect(): void {
    for (const socket of [...this.#retiredSessions, ...this.#raftSockets]) socket.destroy();
  }

  close(): void {
    this.dropRetired();
    for (const client of this.#clients.values()) client.close();
    for (const socket of this.#sessions) socket.destroy();
    this.#clients.clear();
  }
}

function contextOf(material: TlsMaterial): tls.SecureContext {
  return tls.createSecureContext({
    ca: Buffer.from(material.rootPem),
    key: Buffer.from(material.keyPem),
    cert: Buffer.from(material.certificatePem),
    minVersion: 'TLSv1.3',
  });
}

function credentialsOf(material: TlsMaterial): grpc.ChannelCredentials {
  return grpc.ChannelCredentials.createSsl(
    Buffer.from(material.rootPem),
    Buffer.from(material.keyPem),
    Buffer.from(material.certificatePem),
  );
}

function managerClient(address: string, credentials: grpc.ChannelCredentials): grpc.Client {
  return new grpc.Client(address, credentials, {
    ...channelOptions,
    'grpc.ssl_target_name_override': managerServerName,
    'grpc.use_local_subchannel_pool': 1,
  });
}

/**
 * For a node that has no certificate yet. `rootPem` pins the cluster's root CA. Without it any server certificate is
 * accepted: only for fetching the root certificate, whose digest is verified afterwards.
 */
export function anonymousClient(address: string, rootPem: Uint8Array | undefined): grpc.Client {
  if (rootPem !== undefined)
    return managerClient(address, grpc.ChannelCredentials.createSsl(Buffer.from(rootPem)));
  const context = tls.createSecureContext({ minVersion: 'TLSv1.3' });
  const credentials = grpc.ChannelCredentials.createFromSecureContext(context, {
    rejectUnauthorized: false,
    checkServerIdentity: () => undefined,
  });
  return managerClient(address, credentials);
}
