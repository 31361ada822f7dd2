/** HTTP client for registries and object stores: idle time-out, CAs for each server, proxies, and redirects that do not leak credentials. */
import type { Agent, ClientRequest, IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { SecureContext } from 'node:tls';
import { messageOf } from './errors.ts';
import { http, https } from './http-io.ts';
import { noProxy, proxyFor } from './proxy.ts';
import type { ProxySettings } from './proxy.ts';

export interface HttpRequest {
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  /** Trusted authorities; undefined = Node's default. */
  readonly trust: SecureContext | undefined;
  /** Whether the certificate is verified; a function if that depends on where a redirect leads. */
  readonly isVerified: boolean | ((url: URL) => boolean);
  readonly signal: AbortSignal;
}

export interface HttpResponse {
  /** The address that answered, after redirects. */
  readonly url: URL;
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: AsyncIterable<Uint8Array>;
  /** The whole body; a RangeError if it is larger than `bytesMax`. */
  bytes(bytesMax: number): Promise<Uint8Array>;
  /** The start of the body, up to about `bytesMax`: as much as arrives soon. Never rejects. */
  excerpt(bytesMax: number): Promise<Uint8Array>;
  /** Releases the connection without reading the body. */
  discard(): void;
}

export const isVerifiedAt = (url: URL, { isVerified }: Pick<HttpRequest, 'isVerified'>): boolean =>
  typeof isVerified === 'boolean' ? isVerified : isVerified(url);

const excerptDeadlineMs = 2_000;
const redirectsMax = 5;
/** Maximum connections per registry. */
const socketsMax = 8;

/** The connections of one pull; `close` closes them. */
export class HttpClient {
  readonly #proxy: ProxySettings;
  readonly #idleTimeoutMs: number;
  /** One per scheme and proxy. */
  readonly #agents = new Map<string, Agent>();

  /** A connection without traffic for `idleTimeoutMs` is closed. */
  constructor(proxy: ProxySettings = noProxy, idleTimeoutMs = 30_000) {
    this.#proxy = proxy;
    this.#idleTimeoutMs = idleTimeoutMs;
  }

  close(): void {
    for (const agent of this.#agents.values()) agent.destroy();
  }

  /** Rejects with the system's or TLS error. Follows redirects; Authorization is sent to the original host only. */
  async follow(request: HttpRequest, method = 'GET', body?: Uint8Array): Promise<HttpResponse> {
    let { url, headers } = request;
    for (let redirects = 0; ; redirects++) {
      const response = await this.#once({ ...request, url, headers }, method, body);
      const { location } = response.headers;
      const isRedirect = [301, 302, 303, 307, 308].includes(response.statusCode ?? 0);
      if (!isRedirect || location === undefined) return toResponse(url, response);
      response.destroy();
      if (redirects === redirectsMax) throw new Error(`more than ${redirectsMax} redirects`);
      const next = new URL(location, url);
      if (url.protocol === 'https:' && next.protocol !== 'https:' && isVerifiedAt(url, request))
        throw new Error(`redirected from https to ${next.protocol}, which does not use TLS`);
      if (next.origin !== url.origin) {
        const { authorization: _, ...rest } = headers;
        headers = rest;
      }
      url = next;
    }
  }

  /** Does not follow redirects. */
  async send(request: HttpRequest, method: string, body: Uint8Array): Promise<HttpResponse> {
    const headers = { ...request.headers, 'content-length': String(body.length) };
    return toResponse(request.url, await this.#once({ ...request, headers }, method, body));
  }

  #once(request: HttpRequest, method: string, body?: Uint8Array): Promise<IncomingMessage> {
    const { signal } = request;
    const sent = this.#open(request, method);
    // A request that is still connecting does not report an abort by itself.
    const aborted = Promise.withResolvers<never>();
    const onAbort = (): void => aborted.reject(signal.reason);
    signal.addEventListener('abort', onAbort, { once: true });
    const answered = new Promise<IncomingMessage>((resolve, reject) => {
      sent.setTimeout(this.#idleTimeoutMs, () =>
        sent.destroy(new Error(`no data for ${this.#idleTimeoutMs / 1_000} s`)),
      );
      sent.once('response', resolve);
      sent.once('error', (error) => reject(this.#named(error, request.url)));
      sent.end(body);
    });
    return Promise.race([answered, aborted.promise]).finally(() =>
      signal.removeEventListener('abort', onAbort),
    );
  }

  #open(request: HttpRequest, method: string): ClientRequest {
    const { url, trust, signal } = request;
    const headers = { 'user-agent': 'tessera', ...request.headers };
    const common = { method, headers, signal, agent: this.#agentFor(url) };
    if (url.protocol !== 'https:') return http.request(url, common);
    return https.request(url, {
      ...common,
      rejectUnauthorized: isVerifiedAt(url, request),
      ...(trust === undefined ? {} : { secureContext: trust }),
    });
  }

  /** With a proxy, a connection failure means the proxy is unreachable, so the error names the proxy. */
  #named(error: Error & { readonly syscall?: string }, url: URL): Error {
    const proxy = proxyFor(this.#proxy, url);
    const isLost =
      error instanceof AggregateError || /^(?:connect|getaddrinfo)$/.test(error.syscall ?? '');
    if (proxy === undefined || !isLost) return error;
    return new Error(`proxy ${proxy.host} does not answer: ${reasonOf(error)}`, { cause: error });
  }

  #agentFor(url: URL): Agent {
    const proxy = proxyFor(this.#proxy, url)?.href;
    const key = `${url.protocol} ${proxy ?? ''}`;
    const known = this.#agents.get(key);
    if (known !== undefined) return known;
    // The time-out also covers connecting to an unresponsive proxy.
    const options = { keepAlive: true, maxSockets: socketsMax, timeout: this.#idleTimeoutMs };
    const agent =
      url.protocol === 'https:'
        ? new https.Agent({ ...options, proxyEnv: { HTTPS_PROXY: proxy } })
        : new http.Agent({ ...options, proxyEnv: { HTTP_PROXY: proxy } });
    this.#agents.set(key, agent);
    return agent;
  }
}

function toResponse(url: URL, message: IncomingMessage): HttpResponse {
  return {
    url,
    status: message.statusCode ?? 0,
    headers: message.headers,
    body: message as AsyncIterable<Uint8Array>,
    async bytes(bytesMax) {
      const parts: Uint8Array[] = [];
      let size = 0;
      for await (const part of message as AsyncIterable<Uint8Array>) {
        size += part.length;
        if (size > bytesMax) throw new RangeError(`the response is larger than ${bytesMax} bytes`);
        parts.push(part);
      }
      return Buffer.concat(parts);
    },
    async excerpt(bytesMax) {
      const parts: Uint8Array[] = [];
      let size = 0;
      const timer = setTimeout(() => message.destroy(), excerptDeadlineMs);
      try {
        for await (const part of message as AsyncIterable<Uint8Array>) {
          parts.push(part);
          size += part.length;
          if (size >= bytesMax) break;
        }
      } catch {
        // What has arrived is enough for an error message.
      }
      clearTimeout(timer);
      return Buffer.concat(parts);
    },
    discard() {
      message.resume();
    },
  };
}

/** If all addresses of a host failed, the reasons are in an AggregateError. */
export function reasonOf(error: unknown): string {
  if (error instanceof AggregateError)
    return error.errors.map((one: unknown) => messageOf(one)).join('; ');
  return messageOf(error);
}
