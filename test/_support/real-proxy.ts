/** The agent's proxy with the real HAProxy on loopback, tasks for it, and a client. TEST_HAPROXY names another haproxy, or is `newest`. */
import { mkdtempSync, readFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import type {
  IncomingHttpHeaders,
  IncomingMessage,
  RequestOptions,
  Server,
  ServerResponse,
} from 'node:http';
import { request as tlsRequest } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import type { TLSSocket } from 'node:tls';
import { Haproxy, haproxyHost } from '#agent/ingress/index';
import type { HaproxyHost } from '#agent/ingress/haproxy-host';
import { holdLimits } from '#agent/ingress/hold-rules';
import type { HoldLimits } from '#agent/ingress/hold-rules';
import type { DemandSample } from '#agent/ingress/proxy-port';
import { silentLogger } from '#lib';
import { systemClock } from '#lib/clock-io';
import { prometheusMetrics } from '#lib/metrics-io';
import {
  Endpoint,
  ProxySettings,
  Route,
  RoutedService,
  ServedCertificate,
  ServedRoute,
} from '#proto';
import { run } from './command.ts';
import { freePort } from './free-port.ts';
import { newestHaproxy } from './host-programs.ts';

export interface Answer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
  /** The common name of the server's certificate. */
  readonly subject: string;
  /** What a task has received; undefined if the proxy has answered. */
  readonly seen:
    | { task: string; url: string; headers: IncomingHttpHeaders; body: string }
    | undefined;
}

export type Handler = (request: IncomingMessage, response: ServerResponse, task: string) => void;

export const echo: Handler = (incoming, response, task) => {
  const { url, headers } = incoming;
  text(incoming).then(
    (body) =>
      response
        .writeHead(Number(headers['x-status'] ?? 200), { 'x-task': task, server: 'echo' })
        .end(JSON.stringify({ task, url, headers, body })),
    () => undefined,
  );
};

export const post = (body: string, headers = {}) => ({ method: 'POST', body, headers });

/** Self-signed, with `subject` as its common name. */
export async function aCertificate(
  host: string,
  subject = host,
  key = 'ec',
): Promise<ServedCertificate> {
  const curve = key === 'ec' ? ['-pkeyopt', 'ec_paramgen_curve:P-256'] : [];
  const pem = Buffer.from(
    await run([
      'openssl',
      'req',
      '-x509',
      '-newkey',
      key,
      ...curve,
      '-noenc',
      '-keyout',
      '-',
      '-subj',
      `/CN=${subject}`,
    ]),
  );
  return ServedCertificate.create({ host, chainPem: pem, keyPem: pem });
}

type RouteFields = Partial<Route> & Partial<Omit<ServedRoute, 'route'>>;

export class RealProxy {
  settings = ProxySettings.create({ isEnabled: true, cookieKey: 'key' });
  readonly services = new Map<string, RoutedService>();
  readonly endpoints = new Map<string, Endpoint>();
  readonly certificates = new Map<string, ServedCertificate>();
  readonly servers = new Map<string, Server>();
  readonly metrics = prometheusMetrics();
  readonly host: HaproxyHost;
  /** Of all tasks, which have addresses of their own. */
  readonly taskPort: number;
  /** What the agents have seen of services that autoscale, oldest first. */
  readonly samples: DemandSample[] = [];
  agent: Haproxy;
  #addresses = 1;

  private constructor(
    [httpPort = 0, httpsPort = 0, taskPort = 0]: readonly number[],
    program: string,
    hold: HoldLimits,
  ) {
    const directory = mkdtempSync(join(tmpdir(), 'proxy-'));
    const trial = { addresses: ['127.0.0.1'], httpPort, httpsPort, program, hold };
    this.host = haproxyHost({ directory, hasIpv6: false, clock: systemClock(), trial });
    this.taskPort = taskPort;
    this.agent = this.#newAgent();
  }

  static async create(
    t: { teardown(step: () => Promise<void>): void },
    program = process.env['TEST_HAPROXY'] ?? 'haproxy',
    hold = holdLimits,
  ): Promise<RealProxy> {
    const ports = [await freePort(), await freePort(), await freePort()];
    const proxy = new RealProxy(
      ports,
      program === 'newest' ? await newestHaproxy() : program,
      hold,
    );
    t.teardown(async () => {
      await proxy.agent.close();
      for (const server of proxy.servers.values()) server.close().closeAllConnections();
      if (proxy.host.isRunning()) process.kill(proxy.masterPid, 'SIGTERM');
      await proxy.host.stop();
    });
    return proxy;
  }

  get masterPid(): number {
    return Number(readFileSync(join(this.host.setup.directory, 'haproxy.pid'), 'utf8'));
  }

  async workerPid(): Promise<number> {
    return Number(/^Pid: (\d+)/m.exec(await this.host.ask('runtime', 'show info'))?.[1]);
  }

  async restartAgent(): Promise<void> {
    await this.agent.close();
    this.agent = this.#newAgent();
  }

  /** Routes are plain HTTP to the tasks' port, unless they say otherwise. */
  route(serviceId: string, ...routes: readonly RouteFields[]): void {
    const served = routes.map((fields) =>
      ServedRoute.create({
        ...fields,
        route: Route.create({ isPlainHttp: true, targetPort: this.taskPort, ...fields }),
      }),
    );
    this.services.set(
      serviceId,
      RoutedService.create({ serviceId, name: serviceId, routes: served }),
    );
  }

  /** As `route`, for a service that autoscales. */
  autoscaledRoute(serviceId: string, ...routes: readonly RouteFields[]): void {
    this.route(serviceId, ...routes);
    const service = RoutedService.create({ ...this.services.get(serviceId), isAutoscaled: true });
    this.services.set(serviceId, service);
  }

  /** An address for a task whose server the caller starts. */
  addEndpoint(serviceId: string, taskId: string): string {
    const address = `127.0.${1 + (this.#addresses >> 7)}.${1 + (this.#addresses++ & 127)}`;
    this.endpoints.set(taskId, Endpoint.create({ serviceId, taskId, address, isServing: true }));
    return address;
  }

  async addTask(serviceId: string, taskId: string, handler = echo): Promise<Server> {
    const server = createServer((incoming, response) => handler(incoming, response, taskId));
    this.servers.set(taskId, server);
    await once(server.listen(this.taskPort, this.addEndpoint(serviceId, taskId)), 'listening');
    return server;
  }

  stopServing(taskId: string): void {
    this.endpoints.set(
      taskId,
      Endpoint.create({ ...this.endpoints.get(taskId), isServing: false }),
    );
  }

  async certify(host: string, subject?: string, key?: string): Promise<void> {
    this.certificates.set(host, await aCertificate(host, subject, key));
  }

  apply(): Promise<void> {
    return this.agent.apply({
      settings: this.settings,
      services: [...this.services.values()],
      endpoints: [...this.endpoints.values()],
      certificates: [...this.certificates.values()],
    });
  }

  get problems(): string[] {
    return this.agent.problems().map(({ what }) => what);
  }

  /** One request, never retried. The path is sent as it is written. */
  async ask(
    url: string,
    options: RequestOptions & { readonly body?: string } = {},
  ): Promise<Answer> {
    const [, scheme, name = '', path = '/'] = /^(https?):\/\/([^/]+)(\/.*)?$/.exec(url) ?? [];
    const { httpPort, httpsPort } = this.host.setup;
    const all = {
      host: '127.0.0.1',
      path,
      agent: false,
      ...options,
      headers: Object.assign({ host: name }, options.headers),
    };
    const outgoing =
      scheme === 'http'
        ? request({ ...all, port: httpPort })
        : tlsRequest({ ...all, port: httpsPort, servername: name, rejectUnauthorized: false });
    const [response] = (await once(outgoing.end(options.body), 'response')) as [IncomingMessage];
    const subject =
      scheme === 'http'
        ? ''
        : String((response.socket as TLSSocket).getPeerCertificate().subject?.CN);
    const body = await text(response);
    const { statusCode: status = 0, headers } = response;
    return {
      status,
      headers,
      body,
      subject,
      seen: 'x-task' in headers ? (JSON.parse(body) as Answer['seen']) : undefined,
    };
  }

  /** The task that has answered, or else the status. */
  async who(url: string, options?: Parameters<RealProxy['ask']>[1]): Promise<string | number> {
    const { seen, status } = await this.ask(url, options);
    return seen?.task ?? status;
  }

  #newAgent(): Haproxy {
    const agent = new Haproxy({
      host: this.host,
      clock: systemClock(),
      log: silentLogger,
      metrics: this.metrics,
    });
    agent.onDemand = (sample) => this.samples.push(sample);
    return agent;
  }
}
