/** The HTTP API on a free port of the loopback address, and a client for it. */
import { once } from 'node:events';
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { text } from 'node:stream/consumers';
import { WebSocket } from 'ws';
import { Gateway } from '#gateway';
import type { DockerOptions, GatewayOptions } from '#gateway';
import { seededRandom, silentLogger, silentMetrics } from '#lib';
import { systemClock } from '#lib/clock-io';
import { methods } from '#manager/access/methods';
import { makeRootCa } from '#manager/trust/ca/root-io';
import { makeServerCertificate } from '#manager/trust/ca/server-certificate-io';

export interface HttpAnswer {
  /** For a stream: 200, the status of a refused handshake, or the status in its close code. */
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  /** Parsed JSON. For a stream: the list of its results. */
  readonly body: unknown;
  readonly error: { readonly code: string; readonly message: string } | undefined;
}

export interface HttpOptions {
  readonly verb?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

const bearer = (token: string | undefined): Record<string, string> =>
  token === undefined ? {} : { authorization: `Bearer ${token}` };

async function answerOf(response: IncomingMessage): Promise<HttpAnswer> {
  const body = JSON.parse((await text(response)) || '{}') as Pick<HttpAnswer, 'error'>;
  return { status: response.statusCode ?? 0, headers: response.headers, body, error: body.error };
}

/** Methods are named as in paths: `ListServices`. */
export class GatewayClient {
  readonly port: number;
  readonly ca: Buffer;
  readonly #agent: Agent;

  constructor(port: number, caPem: Uint8Array) {
    this.port = port;
    this.ca = Buffer.from(caPem);
    this.#agent = new Agent({ ca: this.ca, keepAlive: true });
  }

  /** A string is sent as it is, anything else as JSON. */
  async call(
    method: string,
    body: unknown,
    token?: string,
    { verb = 'POST', headers }: HttpOptions = {},
  ): Promise<HttpAnswer> {
    const sent = request(`https://127.0.0.1:${this.port}/api/v1/${method}`, {
      agent: this.#agent,
      method: verb,
      headers: { 'content-type': 'application/json', ...bearer(token), ...headers },
    });
    sent.end(typeof body === 'string' ? body : JSON.stringify(body));
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    return answerOf(response);
  }

  webSocket(method: string, token?: string): WebSocket {
    const options = { ca: this.ca, headers: bearer(token) };
    return new WebSocket(`wss://127.0.0.1:${this.port}/api/v1/${method}`, options);
  }

  /** Sends `messages` and the end of the input, and reads to the end, or until it has `resultsMax` results. */
  stream(
    method: string,
    messages: readonly unknown[],
    token?: string,
    resultsMax = Infinity,
  ): Promise<HttpAnswer> {
    const socket = this.webSocket(method, token);
    const body: unknown[] = [];
    let error: HttpAnswer['error'];
    return new Promise((resolve, reject) => {
      socket.on('error', reject);
      socket.on('unexpected-response', (_, response) => resolve(answerOf(response)));
      socket.on('open', () => {
        for (const one of [...messages, null]) socket.send(JSON.stringify(one));
      });
      socket.on('message', (data) => {
        const one = JSON.parse((data as Buffer).toString()) as HttpAnswer & { result: unknown };
        if (one.error !== undefined) ({ error } = one);
        else if (body.push(one.result) === resultsMax) socket.close(1000);
      });
      socket.on('close', (code) => {
        const status = code === 1000 ? 200 : code > 4000 ? code - 4000 : code;
        resolve({ status, headers: {}, body, error });
      });
    });
  }

  close(): Promise<void> {
    this.#agent.destroy();
    return Promise.resolve();
  }
}

/** For a gateway that no browser visits. */
export const withoutLogins = { logins: {} as GatewayOptions['logins'], providers: () => [] };

let shared: Promise<Pick<GatewayOptions, 'certificate'> & { rootPem: Uint8Array }> | undefined;

async function makeCertificates(): NonNullable<typeof shared> {
  const nowMs = Date.now();
  const root = await makeRootCa('cluster', nowMs);
  const wanted = { root, names: ['127.0.0.1'], nowMs, lifeMs: 86_400_000 };
  return { certificate: await makeServerCertificate(wanted), rootPem: root.certificatePem };
}

/** `close` also stops the server. */
export async function startTestGateway(
  options: Pick<GatewayOptions, 'control' | 'authenticate'> & Partial<GatewayOptions>,
  docker?: DockerOptions,
): Promise<GatewayClient> {
  const { certificate, rootPem } = await (shared ??= makeCertificates());
  const basics = { clock: systemClock(), log: silentLogger, metrics: silentMetrics };
  const all = {
    ...basics,
    ...withoutLogins,
    random: seededRandom(1),
    methods,
    certificate,
    ...options,
  };
  const gateway = new Gateway(all, docker);
  const client = new GatewayClient(await gateway.listen('127.0.0.1', 0), rootPem);
  const closeClient = client.close.bind(client);
  client.close = () => closeClient().then(() => gateway.close());
  return client;
}
