/** Client for one repository of a registry: manifests and blobs of the OCI distribution API, with authentication. */
import { ClusterError, rejectedCertificate } from '#lib';
import { isVerifiedAt, reasonOf } from '#lib/http-client-io';
import type { HttpClient, HttpRequest, HttpResponse } from '#lib/http-client-io';
import { documentBytesMax, mediaTypes } from '../images/manifest.ts';
import { parseChallenge } from './auth-challenge.ts';
import type { Challenge } from './auth-challenge.ts';
import { errorBodyBytesMax, explanationOf } from './error-body.ts';
import { authorizationFor, basicOf } from './tokens-io.ts';
import type { RegistryLogin } from './tokens-io.ts';

/** An address of a registry or mirror. */
export interface RegistryEndpoint extends Pick<HttpRequest, 'url' | 'trust' | 'isVerified'> {
  /** HOST[:PORT] as in the image's name; shown to users. */
  readonly host: string;
}

export interface RegistryClientOptions {
  readonly endpoint: RegistryEndpoint;
  /** The repository path from the image name, without host and tag. */
  readonly path: string;
  readonly auth: RegistryLogin | undefined;
  /** Without `auth`: called only when the registry asks, since a credential helper may ask its user. */
  readonly findAuth?: () => RegistryLogin | undefined;
  readonly http: HttpClient;
  /** For errors: how to trust another CA, and the command that logs in. */
  readonly advice: { readonly addAuthority: string; readonly login: string };
}

const manifestTypes = [
  mediaTypes.index,
  mediaTypes.manifest,
  mediaTypes.dockerIndex,
  mediaTypes.dockerManifest,
].join(', ');

export interface RegistryRequest {
  /** Default GET. */
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
  /** Sent with POST. Redirects are not followed, since it contains credentials. */
  readonly form?: URLSearchParams;
}

/** A temporary failure: worth another attempt. */
export class TransientError extends Error {
  override readonly name = 'TransientError';
  /** `Retry-After` in milliseconds; 0 = not set. */
  readonly retryAfterMs: number;

  constructor(message: string, retryAfterMs: number, cause?: unknown) {
    super(message, { cause });
    this.retryAfterMs = retryAfterMs;
  }
}

export class RegistryClient {
  readonly #options: RegistryClientOptions;
  #authorization = '';
  #auth: RegistryLogin | undefined;

  constructor(options: RegistryClientOptions) {
    this.#options = options;
    this.#auth = options.auth;
  }

  get host(): string {
    return this.#options.endpoint.host;
  }

  /** Resolves when the registry accepts the credentials. REGISTRY_UNAUTHORIZED, REGISTRY_UNAVAILABLE. */
  async check(signal: AbortSignal): Promise<void> {
    const response = await this.send('/v2/', {}, signal, '');
    await this.#expect(response, [200]);
    response.discard();
  }

  /**
   * The digest of a manifest by HEAD, which Docker Hub does not count as a pull. Undefined if the response has none or is
   * an error: `manifest` then gets the manifest, or the error with its body.
   */
  async digest(reference: string, signal: AbortSignal): Promise<string | undefined> {
    const request = { method: 'HEAD', headers: { accept: manifestTypes } } as const;
    const response = await this.send(`manifests/${reference}`, request, signal);
    response.discard();
    const digest = String(response.headers['docker-content-digest']);
    return response.status === 200 && /^sha256:[0-9a-f]{64}$/.test(digest) ? digest : undefined;
  }

  /** `reference`: a tag or a digest. `name`: the image's, for IMAGE_NOT_FOUND. */
  async manifest(
    reference: string,
    name: string,
    signal: AbortSignal,
  ): Promise<{ readonly bytes: Uint8Array; readonly mediaType: string }> {
    const headers = { accept: manifestTypes };
    const response = await this.send(`manifests/${reference}`, { headers }, signal);
    if (response.status === 404)
      throw new ClusterError(
        'IMAGE_NOT_FOUND',
        `image ${name} not found in registry ${this.host}: ` +
          `check the name and tag${await this.explanation(response)}`,
        { details: { registry: this.host } },
      );
    await this.#expect(response, [200]);
    const bytes = await response.bytes(documentBytesMax).catch((error: unknown) => {
      throw this.#connectionError(error, signal);
    });
    return { bytes, mediaType: (response.headers['content-type'] ?? '').split(';')[0] ?? '' };
  }

  /** The blob's bytes from `offset` on. IMAGE_INVALID if the registry does not have it. */
  async *blob(digest: string, offset: number, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    const headers: Record<string, string> = offset > 0 ? { range: `bytes=${offset}-` } : {};
    const response = await this.send(`blobs/${digest}`, { headers }, signal);
    if (response.status === 404) {
      const said = await this.explanation(response);
      throw new ClusterError(
        'IMAGE_INVALID',
        `registry ${this.host} has a manifest for ${this.#options.path} but not its blob ${digest}${said}`,
      );
    }
    // `offset` is the end of the blob: it is complete.
    if (offset > 0 && response.status === 416) return response.discard();
    await this.#expect(response, [200, 206]);
    let skip = response.status === 206 ? 0 : offset;
    try {
      for await (const part of response.body) {
        const kept = part.subarray(Math.min(skip, part.length));
        skip -= part.length - kept.length;
        if (kept.length > 0) yield kept;
      }
    } catch (error) {
      throw this.#connectionError(error, signal);
    }
  }

  /**
   * Logs in when challenged. `target`: relative to the repository, or an address that the registry has named. Rejects with
   * a TransientError, REGISTRY_UNAUTHORIZED or REGISTRY_UNAVAILABLE, but not because of the status of the response.
   */
  async send(
    target: string | URL,
    request: RegistryRequest,
    signal: AbortSignal,
    scope = `repository:${this.#options.path}:pull`,
  ): Promise<HttpResponse> {
    const { endpoint, path, findAuth } = this.#options;
    const url = new URL(target, new URL(`/v2/${path}/`, endpoint.url));
    const first = await this.#ask(url, request, signal);
    if (first.status !== 401) return first;
    const said = await this.explanation(first);
    const challenge = parseChallenge(first.headers['www-authenticate'] ?? '');
    this.#auth ??= findAuth?.();
    // The token may have expired: retry once with a new one.
    const authorization = challenge && (await this.#login(challenge, scope, signal));
    if (authorization === undefined) throw this.#refused(said);
    this.#authorization = authorization;
    return await this.#ask(url, request, signal);
  }

  /** For a plain web server, which gets the login without a challenge. */
  download(url: URL, signal: AbortSignal): Promise<HttpResponse> {
    this.#authorization = basicOf(this.#auth);
    return this.#ask(url, {}, signal);
  }

  async #ask(url: URL, request: RegistryRequest, signal: AbortSignal): Promise<HttpResponse> {
    const { endpoint } = this.#options;
    const { origin, protocol } = endpoint.url;
    if (url.protocol === 'http:' && protocol === 'https:' && isVerifiedAt(endpoint.url, endpoint))
      throw new ClusterError(
        'REGISTRY_UNAVAILABLE',
        `registry ${this.host} redirects to ${url.origin}, which does not use TLS`,
      );
    const authorization = url.origin === origin ? this.#authorization : '';
    const response = await this.#send(url, request, authorization, signal);
    if (response.status !== 401 || response.url.origin === origin) return response;
    // A challenge names the server that gets the password, so only the registry's own is answered.
    response.discard();
    throw new ClusterError(
      'REGISTRY_UNAUTHORIZED',
      `registry ${this.host} redirects to ${response.url.origin}, which asks for a login: ` +
        'credentials are not sent to other hosts',
      { details: { registry: this.host } },
    );
  }

  async #send(
    url: URL,
    { method, headers = {}, body, form }: RegistryRequest,
    authorization: string,
    signal: AbortSignal,
  ): Promise<HttpResponse> {
    const { endpoint, http } = this.#options;
    const { trust, isVerified } = endpoint;
    const all = authorization === '' ? headers : { ...headers, authorization };
    const request = { url, headers: all, trust, isVerified, signal };
    try {
      if (form === undefined) return await http.follow(request, method, body);
      return await http.send(request, 'POST', Buffer.from(form.toString()));
    } catch (error) {
      throw this.#connectionError(error, signal);
    }
  }

  async #login(
    challenge: Challenge,
    scope: string,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    const { endpoint } = this.#options;
    const headers = { 'content-type': 'application/x-www-form-urlencoded' };
    const known = async (response: HttpResponse): Promise<HttpResponse> => {
      // OAuth2 rejects a refresh token with this status.
      if (response.status === 400) throw this.#refused(await this.explanation(response));
      await this.#expect(response, [200]);
      return response;
    };
    return await authorizationFor(challenge, scope, this.#auth, {
      registry: this.host,
      isSecure: endpoint.url.protocol === 'https:',
      get: async (url, basic) => known(await this.#send(url, {}, basic, signal)),
      post: async (url, form) => known(await this.#send(url, { form, headers }, '', signal)),
    });
  }

  /** What the body of an error says, for the end of a message. Consumes the response. */
  async explanation(response: HttpResponse): Promise<string> {
    const auth = this.#auth;
    const sent = [basicOf(auth), this.#authorization].map((one) => one.replace(/^\w+ /, ''));
    const secrets = [auth?.password ?? '', auth?.identityToken ?? '', ...sent];
    return explanationOf(await response.excerpt(errorBodyBytesMax), secrets);
  }

  async #expect(response: HttpResponse, statuses: readonly number[]): Promise<void> {
    if (statuses.includes(response.status)) return;
    const said = await this.explanation(response);
    const { status } = response;
    if (status === 401 || status === 403) throw this.#refused(said);
    const after = Number(response.headers['retry-after'] ?? 0) * 1_000;
    const why = status === 429 ? 'too many requests' : `status ${status}`;
    const text = `registry ${this.host} responded with ${why}`;
    if (status === 429 || status >= 500)
      throw new TransientError(`${text}${said}`, after > 0 ? after : 0);
    throw new ClusterError('REGISTRY_UNAVAILABLE', `${text} for ${this.#options.path}${said}`);
  }

  #refused(said: string): ClusterError {
    const [{ path, advice }, auth] = [this.#options, this.#auth];
    const what = path === '' ? 'the login' : `access to ${path}`;
    const hint =
      auth === undefined
        ? `check the name, or log in with '${advice.login} ${this.host}'`
        : `check ${path === '' ? '' : 'the name and '}the ${describe(auth)}`;
    return new ClusterError(
      'REGISTRY_UNAUTHORIZED',
      `registry ${this.host} denied ${what}: ${hint}${said}`,
      { details: { registry: this.host } },
    );
  }

  #connectionError(error: unknown, signal: AbortSignal): unknown {
    signal.throwIfAborted();
    if (error instanceof ClusterError) return error;
    const rejected = rejectedCertificate(error, 'registry', this.#options.advice.addAuthority);
    if (rejected === undefined) return new TransientError(reasonOf(error), 0, error);
    const text = `registry ${this.host} ${rejected.what}: ${rejected.remedy}`;
    const details = { registry: this.host };
    return new ClusterError('REGISTRY_UNAVAILABLE', text, { cause: error, details });
  }
}

function describe({ username, identityToken }: RegistryLogin): string {
  if (identityToken !== '') return 'identity token';
  return `password of user ${username}`;
}
