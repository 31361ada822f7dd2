/** Requests to an OCI registry, using the credentials in docker's configuration. */
import { readdirSync, readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { getCACertificates } from 'node:tls';
import { ClusterError, hasCode, messageOf } from '#lib';
import { http, https } from '#lib/http-io';
import { explanationOf } from '#archive/images-io';
import { defaultRegistry } from '#proto';
import type { RegistryAuth } from '#proto';
import { dockerLogin } from '../image/registry-auth.ts';

type Env = Readonly<Record<string, string | undefined>>;

export interface RegistryAccess {
  readonly env: Env;
  readonly signal: AbortSignal;
  /** CA certificate, PEM. */
  readonly ca?: string;
  /** Skips certificate verification. */
  readonly isInsecure?: boolean;
  readonly isPlainHttp?: boolean;
}

export interface Login {
  readonly username: string;
  readonly password: string;
}

export interface RegistryRequest {
  readonly method?: string;
  readonly url: URL;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array | string;
  /** Response size limit. */
  readonly bytesMax?: number;
}

export interface RegistryResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  readonly body: Uint8Array;
  /** What the body of an error says, for the end of a message; otherwise empty. */
  readonly explanation: string;
  /** After redirects. */
  readonly url: URL;
}

/** Longest time without any data. */
const idleMaxMs = 60_000;
const redirectsMax = 5;
const defaultBytesMax = 4 << 20;

/** Where docker and nodes keep per-registry CA certificates. */
const caFolders = ['/etc/docker/certs.d', '/etc/tessera/certs.d'];

function caCertificatesOf(host: string): readonly string[] {
  return caFolders.flatMap((folder) => {
    try {
      const names = readdirSync(join(folder, host)).filter((name) => /\.(?:crt|pem)$/.test(name));
      return names.map((name) => readFileSync(join(folder, host, name), 'utf8'));
    } catch {
      return [];
    }
  });
}

const isLoopback = ({ hostname }: URL): boolean =>
  /^(?:localhost|127(?:\.\d+){3}|\[::1\])$/.test(hostname);

/** Docker Hub has its API at this host, while `docker login` stores the login for `docker.io`. */
const hubHost = 'registry-1.docker.io';
const hubNames: ReadonlySet<string> = new Set([defaultRegistry, 'index.docker.io', hubHost]);

export class RegistryConnection {
  readonly #access: RegistryAccess;
  readonly #host: string;
  readonly #own: readonly string[];
  #authorization = '';
  /** What was sent to log in, which errors must not repeat. */
  readonly #secrets = new Set<string>();
  /** Undefined until the registry has answered. */
  #scheme: string | undefined;

  constructor(host: string, access: RegistryAccess) {
    this.#access = access;
    this.#host = hubNames.has(host) ? hubHost : host;
    this.#own = access.ca === undefined ? caCertificatesOf(host) : [access.ca];
    if (access.isPlainHttp === true) this.#scheme = 'http:';
  }

  /** `path` is relative to `/v2/`. Logs in when challenged. REGISTRY_UNAVAILABLE if the registry does not respond. */
  async send(path: string, request: Omit<RegistryRequest, 'url'> = {}): Promise<RegistryResponse> {
    this.#scheme ??= await this.#findScheme();
    return await this.sendTo(new URL(`${this.#scheme}//${this.#host}/v2/${path}`), request);
  }

  /** For an address that the registry named in its response to `send`. */
  async sendTo(url: URL, request: Omit<RegistryRequest, 'url'>): Promise<RegistryResponse> {
    const first = await this.#follow({ ...request, url });
    if (first.status !== 401) return first;
    const denial = await this.#logIn(first);
    const second = await this.#follow({ ...request, url });
    if (second.status !== 401 && second.status !== 403) return second;
    throw new ClusterError(
      'REGISTRY_UNAUTHORIZED',
      `${this.#host}: authentication failed: run 'docker login ${this.#host}' first${denial || second.explanation}`,
    );
  }

  /** For a plain web server, which gets `login` without a challenge. */
  download(url: URL, bytesMax: number, login: Login | undefined): Promise<RegistryResponse> {
    this.#scheme ??= 'https:';
    if (login !== undefined)
      this.#authorization = `Basic ${Buffer.from(`${login.username}:${login.password}`).toString('base64')}`;
    return this.#follow({ url, bytesMax });
  }

  /** As on nodes, a loopback registry may use plain HTTP. */
  async #findScheme(): Promise<string> {
    const url = new URL(`https://${this.#host}/v2/`);
    if (!isLoopback(url)) return 'https:';
    try {
      await this.#exchange({ url });
      return 'https:';
    } catch {
      return 'http:';
    }
  }

  async #follow(request: RegistryRequest): Promise<RegistryResponse> {
    const own = new URL(`${this.#scheme}//${this.#host}`);
    let { url } = request;
    for (let count = 0; count <= redirectsMax; count++) {
      if (url.protocol === 'http:' && this.#scheme === 'https:' && this.#isVerified(own))
        throw new ClusterError(
          'REGISTRY_UNAVAILABLE',
          `${this.#host} redirects to ${url.origin}, which does not use TLS`,
        );
      // Credentials are for the registry only.
      const isOwn = url.origin === own.origin;
      const login =
        isOwn && this.#authorization !== '' ? { authorization: this.#authorization } : {};
      const response = await this.#exchange({
        ...request,
        url,
        headers: { ...request.headers, ...login },
      });
      // A challenge names the server that gets the password, so only the registry's own is answered.
      if (response.status === 401 && !isOwn)
        throw new ClusterError(
          'REGISTRY_UNAUTHORIZED',
          `${this.#host} redirects to ${url.origin}, which asks for a login: ` +
            'credentials are not sent to other hosts',
        );
      const { location } = response.headers;
      const isRedirect = [301, 302, 303, 307, 308].includes(response.status);
      if (!isRedirect || typeof location !== 'string') return response;
      url = new URL(location, url);
      if (!/^https?:$/.test(url.protocol)) break;
    }
    throw new ClusterError('REGISTRY_UNAVAILABLE', `${this.#host}: too many redirects`);
  }

  #isVerified(url: URL): boolean {
    return this.#access.isInsecure !== true && (!isLoopback(url) || this.#own.length > 0);
  }

  async #exchange(request: RegistryRequest): Promise<RegistryResponse> {
    const { url, method = 'GET', headers = {}, body, bytesMax = defaultBytesMax } = request;
    const { env, signal } = this.#access;
    const tls = {
      rejectUnauthorized: this.#isVerified(url),
      ca: [...getCACertificates('default'), ...getCACertificates('system'), ...this.#own],
    };
    const proxyEnv = { ...env };
    const agent =
      url.protocol === 'http:'
        ? new http.Agent({ proxyEnv })
        : new https.Agent({ proxyEnv, ...tls });
    const options = { method, agent, signal, timeout: idleMaxMs, headers: { ...headers } };
    try {
      return await new Promise<RegistryResponse>((resolve, reject) => {
        const answer = (response: IncomingMessage): void =>
          void read(response, bytesMax).then(
            (bytes) =>
              resolve({
                status: response.statusCode ?? 0,
                headers: response.headers,
                body: bytes,
                explanation:
                  (response.statusCode ?? 0) < 400 ? '' : explanationOf(bytes, [...this.#secrets]),
                url,
              }),
            reject,
          );
        const sent =
          url.protocol === 'http:'
            ? http.request(url, options, answer)
            : https.request(url, { ...options, ...tls }, answer);
        sent.on('error', reject);
        sent.on('timeout', () => sent.destroy(new Error('timed out waiting for the registry')));
        sent.end(body);
      });
    } catch (error) {
      if (error instanceof ClusterError) throw error;
      signal.throwIfAborted();
      throw new ClusterError('REGISTRY_UNAVAILABLE', `${url.host}: ${messageOf(error)}`, {
        cause: error,
      });
    } finally {
      agent.destroy();
    }
  }

  #credentials(): Pick<RegistryAuth, 'username' | 'password' | 'identityToken'> | undefined {
    for (const name of this.#host === hubHost ? [hubHost, defaultRegistry] : [this.#host]) {
      try {
        return dockerLogin(name, this.#access.env);
      } catch (error) {
        if (!hasCode(error, 'NOT_FOUND') && !hasCode(error, 'FAILED_PRECONDITION')) throw error;
      }
    }
    return undefined;
  }

  /** Returns the token server's explanation if it gave no token. */
  async #logIn({ headers }: RegistryResponse): Promise<string> {
    const challenge = String(headers['www-authenticate'] ?? '');
    const { username = '', password = '', identityToken: token = '' } = this.#credentials() ?? {};
    const encoded = Buffer.from(`${username}:${password}`).toString('base64');
    const basic = username === '' ? '' : `Basic ${encoded}`;
    for (const secret of [password, token, encoded]) this.#secrets.add(secret);
    if (/^basic/i.test(challenge)) {
      this.#authorization = basic;
      return '';
    }
    const parameters = new Map(
      [...challenge.matchAll(/(\w+)="([^"]*)"/g)].map(([, key = '', value = '']) => [key, value]),
    );
    const realm = parameters.get('realm') ?? '';
    if (!URL.canParse(realm))
      throw new ClusterError(
        'REGISTRY_UNAVAILABLE',
        `${this.#host}: unsupported authentication challenge`,
      );
    const url = new URL(realm);
    if (url.protocol !== 'https:' && this.#scheme !== 'http:')
      throw new ClusterError(
        'REGISTRY_UNAVAILABLE',
        `${this.#host}: authentication requires TLS, but the token endpoint is ${realm}`,
      );
    const wanted = {
      service: parameters.get('service') ?? '',
      scope: parameters.get('scope') ?? '',
    };
    const form = {
      grant_type: 'refresh_token',
      refresh_token: token,
      client_id: 'tsctl',
      ...wanted,
    };
    if (token === '')
      for (const [key, value] of Object.entries(wanted)) url.searchParams.set(key, value);
    const response = await this.#exchange(
      token === ''
        ? { url, headers: basic === '' ? {} : { authorization: basic } }
        : {
            url,
            method: 'POST',
            headers: { 'content-type': 'application/x-www-form-urlencoded' },
            body: new URLSearchParams(form).toString(),
          },
    );
    if (response.status !== 200) return response.explanation;
    const answer = JSON.parse(Buffer.from(response.body).toString()) as Readonly<
      Record<string, unknown>
    >;
    const granted = answer['token'] ?? answer['access_token'];
    this.#authorization = typeof granted === 'string' ? `Bearer ${granted}` : '';
    if (typeof granted === 'string') this.#secrets.add(granted);
    return '';
  }
}

async function read(response: IncomingMessage, bytesMax: number): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Uint8Array>) {
    bytes += chunk.length;
    if (bytes > bytesMax)
      throw new ClusterError('LIMIT_EXCEEDED', `the registry sent more than ${bytesMax} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
