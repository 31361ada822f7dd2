/** Connects the registry client as Helm does: with the logins in docker's configuration, and the CAs of this machine. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createSecureContext, getCACertificates } from 'node:tls';
import { ClusterError, UsageError, hasCode, messageOf, proxyFromEnvironment } from '#lib';
import { HttpClient } from '#lib/http-client-io';
import { isLoopback } from '#lib/http-request-io';
import type { HttpResponse } from '#lib/http-client-io';
import { RegistryClient } from '#archive/registry-io';
import type { RegistryLogin, RegistryRequest } from '#archive/registry-io';
import { defaultRegistry } from '#proto';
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

export interface RegistryResponse extends Pick<HttpResponse, 'url' | 'status' | 'headers'> {
  readonly body: Uint8Array;
  /** What the body of an error says, for the end of a message; otherwise empty. */
  readonly explanation: string;
}

/** Longest time without any data. */
const idleMaxMs = 60_000;
const defaultBytesMax = 4 << 20;

const advice = { addAuthority: 'give its CA with --ca-file', login: 'docker login' };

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

/** Docker Hub has its API at this host, while `docker login` stores the login for `docker.io`. */
const hubHost = 'registry-1.docker.io';
const hubNames: ReadonlySet<string> = new Set([defaultRegistry, 'index.docker.io', hubHost]);

function storedLogin(host: string, env: Env): RegistryLogin | undefined {
  for (const name of host === hubHost ? [hubHost, defaultRegistry] : [host]) {
    try {
      return dockerLogin(name, env);
    } catch (error) {
      if (!hasCode(error, 'NOT_FOUND') && !hasCode(error, 'FAILED_PRECONDITION')) throw error;
    }
  }
  return undefined;
}

/** Sends one request at a time, and reads whole responses. REGISTRY_UNAVAILABLE if the server does not respond. */
export class RegistryConnection {
  readonly #access: RegistryAccess;
  readonly #at: { readonly host: string; readonly path: string };
  readonly #http: HttpClient;
  #client: RegistryClient | undefined;

  constructor(at: { readonly host: string; readonly path: string }, access: RegistryAccess) {
    this.#access = access;
    this.#at = at;
    this.#http = new HttpClient(proxyFromEnvironment(access.env), idleMaxMs);
  }

  /** `target`: relative to the repository, or an address that the registry has named. */
  async send(
    target: string | URL,
    { bytesMax = defaultBytesMax, ...request }: RegistryRequest & { bytesMax?: number } = {},
  ): Promise<RegistryResponse> {
    const client = (this.#client ??= await this.#connect());
    const scope = `repository:${this.#at.path}:${request.method ? 'pull,push' : 'pull'}`;
    return this.#read(client, client.send(target, request, this.#access.signal, scope), bytesMax);
  }

  /** For a plain web server. */
  download(url: URL, bytesMax: number, login: Login | undefined): Promise<RegistryResponse> {
    const given = login && { ...login, identityToken: '' };
    const client = this.#clientOf(this.#access.isPlainHttp === true, given);
    return this.#read(client, client.download(url, this.#access.signal), bytesMax);
  }

  /** As on nodes, a loopback registry may use plain HTTP. */
  async #connect(): Promise<RegistryClient> {
    const { isPlainHttp = false, signal } = this.#access;
    const url = new URL(`https://${this.#at.host}/v2/`);
    if (isPlainHttp || !isLoopback(url)) return this.#clientOf(isPlainHttp);
    const probe = { url, headers: {}, trust: undefined, isVerified: false, signal };
    const hasTls = await this.#http.send(probe, 'GET', new Uint8Array()).catch(() => false);
    this.#http.close();
    return this.#clientOf(hasTls === false);
  }

  #clientOf(isPlain: boolean, auth?: RegistryLogin): RegistryClient {
    const { ca, env, isInsecure = false } = this.#access;
    const { host: name, path } = this.#at;
    const host = hubNames.has(name) ? hubHost : name;
    const own = ca === undefined ? caCertificatesOf(name) : [ca];
    const known = [...getCACertificates('default'), ...getCACertificates('system'), ...own];
    const endpoint = {
      host,
      url: new URL(`${isPlain ? 'http' : 'https'}://${host}/`),
      trust: createSecureContext({ ca: known }),
      isVerified: (url: URL) => !isInsecure && (!isLoopback(url) || own.length > 0),
    };
    const findAuth = () => storedLogin(host, env);
    return new RegistryClient({ endpoint, path, auth, findAuth, http: this.#http, advice });
  }

  async #read(
    client: RegistryClient,
    sent: Promise<HttpResponse>,
    bytesMax: number,
  ): Promise<RegistryResponse> {
    try {
      const response = await sent;
      return response.status < 400
        ? { ...response, body: await response.bytes(bytesMax), explanation: '' }
        : { ...response, body: new Uint8Array(), explanation: await client.explanation(response) };
    } catch (cause) {
      if (cause instanceof ClusterError || cause instanceof UsageError) throw cause;
      this.#access.signal.throwIfAborted();
      const code = cause instanceof RangeError ? 'LIMIT_EXCEEDED' : 'REGISTRY_UNAVAILABLE';
      throw new ClusterError(code, `${client.host}: ${messageOf(cause)}`, { cause });
    } finally {
      this.#http.close();
    }
  }
}
