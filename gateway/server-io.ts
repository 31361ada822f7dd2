/** The port: TLS, the limits of connections, and the routes. */
import { Server } from 'node:http';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { Server as SecureServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { messageOf, rateLimitedLogger } from '#lib';
import type { Counter } from '#lib';
import { apiPath, Calls } from './api/calls.ts';
import { ApiRoute } from './api/route-io.ts';
import { Connections } from './connections.ts';
import { DashboardRoute } from './dashboard/route-io.ts';
import { DockerRoute } from './docker-route-io.ts';
import type { DockerOptions } from './docker-route-io.ts';
import { failureOf, noSuchPath } from './errors.ts';
import { addressOf, hostOf, refuseUpgrade, sendJson } from './http-io.ts';
import type { Route } from './http-io.ts';
import { defaultLimits } from './options.ts';
import type { DashboardOptions, GatewayOptions, ServerCertificate } from './options.ts';

function secureContextOf({ keyPem, certificatePem }: ServerCertificate) {
  const minVersion = 'TLSv1.2';
  const cert = Buffer.from(certificatePem);
  // Names the issuer of the client certificates that are asked for, so that browsers do not offer theirs.
  return { key: Buffer.from(keyPem), cert, ca: cert, minVersion } as const;
}

export class Gateway {
  readonly #options: DashboardOptions;
  readonly #server: Server;
  readonly #dashboard: DashboardRoute;
  readonly #docker: DockerRoute | undefined;
  readonly #connections: Connections;
  /** By the start of the path; the first that fits. */
  readonly #routes = new Map<string, Route>();
  readonly #refused: Counter;

  constructor(options: GatewayOptions | DashboardOptions, docker?: DockerOptions) {
    const { clock, metrics } = options;
    const limits = { ...defaultLimits, ...options.limits };
    this.#options = options;
    const [connections, calls] = [new Connections(clock, limits), new Calls(options, limits)];
    const isSecure = 'certificate' in options;
    this.#connections = connections;
    this.#dashboard = new DashboardRoute(options, { limits, connections, calls, isSecure });
    if (isSecure) this.#routes.set(apiPath, new ApiRoute(options, limits, connections, calls));
    if (isSecure && docker) this.#docker = new DockerRoute(options, docker, connections);
    this.#routes.set('/', this.#dashboard);
    this.#refused = metrics.counter(
      'tessera_gateway_refused_connections_total',
      'Connections to the HTTP API that were closed because there were too many.',
    );
    metrics.observedGauge(
      'tessera_gateway_connections',
      'Open connections to the HTTP API.',
      () => this.#connections.count,
    );
    const settings = {
      maxHeaderSize: limits.headerBytes,
      keepAliveTimeout: limits.idleMs,
      headersTimeout: Math.min(limits.idleMs, limits.callMs),
      requestTimeout: limits.callMs,
      keepAlive: true,
    };
    const clients = { requestCert: docker !== undefined, rejectUnauthorized: false };
    this.#server = isSecure
      ? new SecureServer({ ...settings, ...clients, ...secureContextOf(options.certificate) })
      : new Server(settings);
    this.#server.on('connection', (socket: Socket) => this.#accept(socket));
    // With a listener for it, a client that waits for "100 Continue" sends no body unless a route asks for it.
    for (const event of ['request', 'checkContinue'])
      this.#server.on(event, (request, response) => void this.#request(request, response));
    this.#server.on(
      'upgrade',
      (request, socket, head) => void this.#upgrade(request, socket, head),
    );
  }

  /** Resolves to the bound port; rejects with the system's error. */
  listen(host: string, port: number): Promise<number> {
    const log = rateLimitedLogger(this.#options.log, this.#options.clock);
    return new Promise((resolve, reject) => {
      this.#server.on('error', (error) => {
        if (!this.#server.listening) reject(error);
        else log.warn('failed to accept a connection', { reason: messageOf(error) });
      });
      this.#server.listen({ host, port }, () =>
        resolve((this.#server.address() as AddressInfo).port),
      );
    });
  }

  /** For new connections; open ones are kept. */
  useCertificate(certificate: ServerCertificate): void {
    if (this.#server instanceof SecureServer)
      this.#server.setSecureContext(secureContextOf(certificate));
  }

  /** Otherwise the first request for the page does this. UNAVAILABLE. */
  async loadPage(): Promise<void> {
    await this.#dashboard.page.load();
  }

  /** Frees the port at once, and ends the calls that are still in progress after `graceMs`. */
  async close(graceMs = 0): Promise<void> {
    const timer = this.#options.clock.after(graceMs, () => this.#connections.closeAll());
    const closed = new Promise((resolve) => this.#server.close(resolve));
    if (graceMs === 0) this.#connections.closeAll();
    await closed;
    timer.cancel();
  }

  #accept(socket: Socket): void {
    const address = addressOf(socket);
    if (this.#connections.admit(address, hostOf(socket), () => socket.destroy())) {
      socket.once('close', () => this.#connections.forget(address));
      return;
    }
    this.#refused.inc();
    socket.destroy();
  }

  /** The route, and the rest of the path. */
  #routeOf(request: IncomingMessage): readonly [Route, string] {
    const [path = ''] = (request.url ?? '').split('?');
    if (!path.startsWith('/api/') && this.#docker?.takes(path, request))
      return [this.#docker, path];
    for (const [start, route] of this.#routes)
      if (path.startsWith(start)) return [route, path.slice(start.length)];
    throw noSuchPath();
  }

  async #request(request: IncomingMessage, response: ServerResponse): Promise<void> {
    try {
      const [route, path] = this.#routeOf(request);
      await route.request(path, request, response);
    } catch (error) {
      const failure = failureOf(error, this.#options);
      if (response.headersSent) response.destroy();
      else {
        // Otherwise the rest of the body would be read, however long it is.
        if (!request.complete) response.setHeader('connection', 'close');
        sendJson(response, failure);
      }
    }
  }

  async #upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> {
    socket.on('error', () => socket.destroy());
    try {
      const [route, path] = this.#routeOf(request);
      await route.upgrade(path, request, socket, head);
    } catch (error) {
      refuseUpgrade(socket, failureOf(error, this.#options));
    }
  }
}
