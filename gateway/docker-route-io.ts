/** Tells requests of Docker's clients from the others on the HTTPS port, and finds out who sends them. */
import { createHash } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import { ClusterError } from '#lib';
import type { CallContext, Caller } from '#proto';
import type { Connections } from './connections.ts';
import { addressOf, bearerTokenOf, clientOf } from './http-io.ts';
import type { Route } from './http-io.ts';
import type { GatewayOptions } from './options.ts';

type Identified = Pick<CallContext, 'caller' | 'address'>;

export interface DockerOptions {
  /** Like `authenticate`, for the token `id` of a client that has proven a key with this digest. */
  readonly authenticateKey: (id: string, digest: Uint8Array, address: string) => Promise<Caller>;
  /** As `DockerApi.answer`. */
  readonly answer: (
    request: IncomingMessage,
    to: ServerResponse | Duplex,
    identify: () => Promise<Identified>,
    head?: Buffer,
  ) => Promise<void>;
}

/** The handshake has proven that the client has the key. Who has signed the certificate does not matter. */
function clientKeyOf({ socket }: IncomingMessage): { id: string; digest: Uint8Array } | undefined {
  const certificate = (socket as TLSSocket).getPeerX509Certificate();
  const id = /^CN=([0-9a-z]{25})$/m.exec(certificate?.subject ?? '')?.[1];
  if (certificate === undefined || id === undefined) return undefined;
  const key = certificate.publicKey.export({ type: 'spki', format: 'der' });
  return { id, digest: createHash('sha256').update(key).digest() };
}

export class DockerRoute implements Route {
  readonly #options: GatewayOptions;
  readonly #docker: DockerOptions;
  readonly #connections: Connections;

  constructor(options: GatewayOptions, docker: DockerOptions, connections: Connections) {
    this.#options = options;
    this.#docker = docker;
    this.#connections = connections;
  }

  /** Without a version, a path such as /services is also the dashboard's: browsers have neither certificate nor token. */
  takes(path: string, request: IncomingMessage): boolean {
    if (/^\/(?:_ping$|v1\.\d+\/)/.test(path)) return true;
    if (request.headers['sec-fetch-site'] !== undefined) return false;
    return bearerTokenOf(request).startsWith('TSAPI-') || clientKeyOf(request) !== undefined;
  }

  request(_path: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    return this.#docker.answer(request, response, () => this.#identify(request));
  }

  upgrade(_path: string, request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> {
    return this.#docker.answer(request, socket, () => this.#identify(request), head);
  }

  async #identify(request: IncomingMessage): Promise<Identified> {
    // A browser would send an installed certificate for the pages of any site.
    if (request.headers.origin !== undefined || request.headers['sec-fetch-site'] !== undefined)
      throw new ClusterError('PERMISSION_DENIED', "web pages cannot use Docker's API");
    const address = clientOf(request, this.#options.proxyKey?.());
    const [key, token] = [clientKeyOf(request), bearerTokenOf(request)];
    if (key === undefined && token === '')
      throw new ClusterError(
        'UNAUTHENTICATED',
        "a client certificate or a token is required: see 'tsctl context export --help'",
      );
    const caller = await (key === undefined
      ? this.#options.authenticate(token, address, undefined)
      : this.#docker.authenticateKey(key.id, key.digest, address));
    this.#connections.setAuthenticated(addressOf(request.socket));
    return { caller, address };
  }
}
