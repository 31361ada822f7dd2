/** Everything outside the API's path: the page, `/session/ACTION` for logging in and out, and the page's WebSocket. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import { ClusterError } from '#lib';
import type { Counter } from '#lib';
import { RemoveSessionsRequest, tokenOfLoginCode } from '#proto';
import type { CallContext } from '#proto';
import { WebSocketServer } from 'ws';
import type { Calls } from '../api/calls.ts';
import { parseJson, tooLarge } from '../api/from-json.ts';
import type { Connections } from '../connections.ts';
import { failureOf, noSuchPath } from '../errors.ts';
import { addressOf, clientOf, sendJson } from '../http-io.ts';
import type { Route } from '../http-io.ts';
import type { DashboardOptions, Limits, MethodName } from '../options.ts';
import { fileNameOf, Page } from './page-io.ts';
import { Site } from './site.ts';
import { PageSocket } from './socket-io.ts';

/** Of the body of a login, and of all that a WebSocket may send before its session is accepted. */
const strangerBytesMax = 16 << 10;

interface Action {
  readonly field: (name: string) => string;
  /** The session's; empty if the request has none. */
  readonly token: string;
  readonly redirectUri: string;
  readonly context: CallContext;
}

/** `token` starts a session, or ends it if it is empty. The rest is for the page. */
interface Answer {
  readonly token?: string;
  readonly body?: object;
}

export interface DashboardParts {
  readonly limits: Limits;
  readonly connections: Connections;
  readonly calls: Calls;
  readonly isSecure: boolean;
}

async function readFields(request: IncomingMessage): Promise<Action['field']> {
  if (!/^application\/json *(?:;|$)/i.test(request.headers['content-type'] ?? ''))
    throw new ClusterError('INVALID_ARGUMENT', 'the body needs Content-Type: application/json');
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of request.iterator({ destroyOnReturn: false })) {
    size += (chunk as Buffer).length;
    if (size > strangerBytesMax) throw tooLarge(`${strangerBytesMax >> 10} KiB`);
    chunks.push(chunk as Buffer);
  }
  const fields = parseJson(Buffer.concat(chunks)) as Record<string, unknown> | null;
  return (name) => (typeof fields?.[name] === 'string' ? fields[name].toWellFormed() : '');
}

export class DashboardRoute implements Route {
  readonly page = new Page();
  readonly #options: DashboardOptions;
  readonly #parts: DashboardParts;
  readonly #site: Site;
  readonly #webSockets: WebSocketServer;
  readonly #foreign: Counter;
  #socketCount = 0;

  constructor(options: DashboardOptions, parts: DashboardParts) {
    this.#options = options;
    this.#parts = parts;
    this.#site = new Site(parts.isSecure);
    this.#webSockets = new WebSocketServer({
      noServer: true,
      clientTracking: false,
      perMessageDeflate: false,
      maxPayload: parts.limits.frameBytes,
    });
    this.#foreign = options.metrics.counter(
      'tessera_gateway_refused_origins_total',
      'Requests for a session of the dashboard that were refused because they came from another origin.',
    );
    options.metrics.observedGauge(
      'tessera_gateway_dashboard_connections',
      'Open WebSockets of the dashboard: one for each tab.',
      () => this.#socketCount,
    );
  }

  async request(rest: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    this.#site.requireHost(request.headers);
    const file = fileNameOf(`/${rest}`, request);
    const name = /^session\/(\w+)$/.exec(rest)?.[1] ?? '';
    const act = Object.hasOwn(this.#actions, name) ? this.#actions[name] : undefined;
    if (file === undefined && (act === undefined || request.method !== 'POST')) throw noSuchPath();
    const [{ connections, limits }, address] = [this.#parts, addressOf(request.socket)];
    if (file !== undefined) {
      // In a checkout, the first request builds the page.
      connections.extend(address, limits.callMs);
      await this.page.load().finally(() => connections.extend(address));
    } else connections.extend(address);
    if (file !== undefined) await this.page.send(file, request, response);
    else if (act !== undefined) await this.#act(act, request, response);
  }

  upgrade(rest: string, request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> {
    if (rest !== 'session/socket') throw noSuchPath();
    this.#requireOrigin(request);
    const address = clientOf(request, this.#options.proxyKey?.());
    let strangerBytes = head.length;
    const count = ({ length }: Buffer): void => {
      strangerBytes += length;
      if (strangerBytes > strangerBytesMax) socket.destroy();
    };
    const identify = async (proof: string, method?: MethodName) => {
      const token = this.#site.join(request.headers, proof);
      const caller = await this.#options.authenticate(token, address, method);
      this.#parts.connections.setAuthenticated(addressOf(request.socket));
      socket.off('data', count);
      return { caller, address };
    };
    this.#webSockets.handleUpgrade(request, socket, head, (opened) => {
      socket.on('data', count);
      this.#socketCount++;
      opened.once('close', () => this.#socketCount--);
      new PageSocket(opened, { ...this.#options, ...this.#parts, identify }).start();
    });
    return Promise.resolve();
  }

  readonly #actions: Readonly<Record<string, (action: Action) => Promise<Answer>>> = {
    providers: () => Promise.resolve({ body: { providers: this.#options.providers() } }),
    link: ({ field, context }) =>
      this.#options.logins.acceptLoginLink({ token: tokenOfLoginCode(field('code')) }, context),
    start: async ({ field, redirectUri, context }) => {
      const request = { provider: field('provider'), redirectUri };
      const { url, verifier } = await this.#options.logins.startBrowserLogin(request, context);
      return { body: { url, verifier } };
    },
    finish: ({ field, redirectUri, context }) =>
      this.#options.logins.finishBrowserLogin(
        {
          provider: field('provider'),
          verifier: field('verifier'),
          query: field('query'),
          redirectUri,
        },
        context,
      ),
    renew: async ({ token, context }) => {
      await this.#options.logins.renewCredential({ token }, context);
      return {};
    },
    logout: async ({ token, context }) => {
      const caller = await this.#options.authenticate(token, context.address, 'removeSessions');
      const request = RemoveSessionsRequest.create({ isCurrentOnly: true });
      await this.#options.control.removeSessions(request, { ...context, caller });
      return { token: '' };
    },
  };

  #requireOrigin({ headers }: IncomingMessage): string {
    try {
      return this.#site.requireOrigin(headers);
    } catch (error) {
      this.#foreign.inc();
      throw error;
    }
  }

  async #act(
    act: (action: Action) => Promise<Answer>,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<void> {
    const { headers } = request;
    const redirectUri = `${this.#requireOrigin(request)}/session/callback`;
    const field = await readFields(request);
    const token = this.#site.join(headers, String(headers['tessera-proof']));
    const left = new AbortController();
    response.once('close', () =>
      left.abort(new ClusterError('CANCELLED', 'the client disconnected')),
    );
    const address = clientOf(request, this.#options.proxyKey?.());
    const context = { caller: { kind: 'anonymous' }, address, signal: left.signal } as const;
    try {
      const answer = await act({ field, token, redirectUri, context });
      const halves =
        answer.token === undefined ? undefined : this.#site.split(answer.token, headers);
      sendJson(response, {
        status: 200,
        headers: halves === undefined ? {} : { 'set-cookie': halves.cookie },
        body: JSON.stringify({ ...answer.body, proof: halves?.proof }),
      });
    } catch (error) {
      // Browsers print other statuses as errors of the page, but a refused login is one of its normal states.
      sendJson(response, { status: 200, headers: {}, body: failureOf(error, this.#options).body });
    }
  }
}
