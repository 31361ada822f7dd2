/** Access to registries: which mirrors, addresses, proxies and credentials are tried, and in which order. */
import { ClusterError, deferred, hasCode, messageOf, withDeadline } from '#lib';
import type { Clock, Logger, Ms, ProxySettings } from '#lib';
import type { RegistryAuth, RegistryLogin } from '#proto';
import type { Registries } from '../runtime/registry-port.ts';
import { HttpClient } from '#lib/http-client-io';
import { formatReference } from '#archive/images-io';
import type { ImageReference } from '#archive/images-io';
import { RegistryClient } from '#archive/registry-io';
import type { RegistryEndpoint } from '#archive/registry-io';
import { registryEndpoints } from './registry-config-io.ts';
import type { RegistryConfig } from './registry-config-io.ts';

export interface RegistryAccessOptions {
  readonly config: RegistryConfig;
  readonly proxy: ProxySettings;
  readonly clock: Clock;
  readonly log: Logger;
}

/** A registry or mirror with credentials to try. */
export interface Candidate {
  readonly client: RegistryClient;
  /** The last candidate: worth more retries. */
  readonly isLast: boolean;
}

/** How long, after the agent starts, a denied pull waits for the managers to send the cluster's credentials. */
const loginsDeadlineMs: Ms = 15_000;

export class RegistryAccess implements Registries {
  readonly #options: RegistryAccessOptions;
  readonly #logins = new ClusterLogins();

  constructor(options: RegistryAccessOptions) {
    this.#options = options;
  }

  setLogins(logins: readonly RegistryLogin[]): void {
    this.#logins.set(logins);
  }

  async checkLogin(login: RegistryLogin, signal: AbortSignal): Promise<void> {
    const { registry, auth } = login;
    await this.#withClients(async (http) => {
      const all = await registryEndpoints(this.#options.config, registry);
      // Never sent to a mirror.
      const own = all.filter(({ host }) => host === registry);
      let failure: unknown;
      for (const endpoint of own) {
        try {
          await this.#client(endpoint, '', auth, http).check(signal);
          return;
        } catch (error) {
          signal.throwIfAborted();
          failure = moreInformative(failure, error, true);
          if (isFinal(error)) break;
        }
      }
      throw explained(failure, registry, 'a login');
    });
  }

  /**
   * Runs `work` with each candidate until one succeeds: mirrors first, then the registry itself. While access is denied,
   * each is tried with the cluster's credentials for it and then anonymously; the registry itself is first tried with `auth`.
   * Rejects with the registry's own error: REGISTRY_UNAUTHORIZED, REGISTRY_UNAVAILABLE, or an error from `work`.
   */
  async first<T>(
    reference: ImageReference,
    auth: RegistryAuth | undefined,
    signal: AbortSignal,
    work: (candidate: Candidate) => Promise<T>,
  ): Promise<T> {
    const { config, log } = this.#options;
    return await this.#withClients(async (http) => {
      const endpoints = await registryEndpoints(config, reference.host);
      let failure: unknown;
      for (const [index, endpoint] of endpoints.entries()) {
        const isOwn = endpoint.host === reference.host;
        const isLast = index === endpoints.length - 1;
        const ask = async (as: RegistryAuth | undefined): Promise<T> =>
          await work({ client: this.#client(endpoint, reference.path, as, http), isLast });
        try {
          // A mirror gets its own credentials, never the upstream registry's.
          const given = isOwn ? auth : undefined;
          return await this.#withEachLogin(endpoint.host, given, signal, ask);
        } catch (error) {
          signal.throwIfAborted();
          failure = moreInformative(failure, error, isOwn);
          log.debug('registry request failed', { registry: endpoint.host, err: error });
          if (isOwn && isFinal(error)) break;
        }
      }
      throw explained(failure, reference.host, `image ${formatReference(reference)}`);
    });
  }

  /** Rejects with the first denial, which concerns the credentials that should have worked. */
  async #withEachLogin<T>(
    registry: string,
    auth: RegistryAuth | undefined,
    signal: AbortSignal,
    ask: (auth: RegistryAuth | undefined) => Promise<T>,
  ): Promise<T> {
    let refusal: unknown;
    for await (const { of, login } of this.#candidates(registry, auth, signal)) {
      try {
        return await ask(login);
      } catch (error) {
        // NOT_FOUND without credentials may only mean that the image is private.
        if (!hasCode(error, 'REGISTRY_UNAUTHORIZED'))
          throw login === undefined ? (refusal ?? error) : error;
        refusal ??= error;
        if (login !== undefined)
          this.#options.log.warn('registry rejected credentials', { registry, of });
      }
    }
    throw refusal;
  }

  async *#candidates(
    registry: string,
    auth: RegistryAuth | undefined,
    signal: AbortSignal,
  ): AsyncGenerator<{ readonly of: string; readonly login: RegistryAuth | undefined }> {
    if (auth !== undefined) yield { of: 'the service', login: auth };
    const isEarly = !this.#logins.isKnown;
    const present = this.#logins.of(registry);
    if (present !== undefined) yield { of: 'the cluster', login: present };
    yield { of: 'anonymous', login: undefined };
    if (!isEarly) return;
    const { clock } = this.#options;
    const what = "waiting for the cluster's registry credentials";
    await withDeadline(clock, loginsDeadlineMs, what, this.#logins.known).catch(() => undefined);
    signal.throwIfAborted();
    const later = this.#logins.of(registry);
    if (later !== undefined) yield { of: 'the cluster', login: later };
  }

  #client(
    endpoint: RegistryEndpoint,
    path: string,
    auth: RegistryAuth | undefined,
    http: HttpClient,
  ): RegistryClient {
    const file = `${this.#options.config.folders[0] ?? ''}/${endpoint.host}/ca.crt`;
    const addAuthority = `put its CA into ${file} on every node, or add it to the trust store of the hosts (update-ca-certificates)`;
    const advice = { addAuthority, login: 'tsctl login' };
    return new RegistryClient({ endpoint, path, auth, http, advice });
  }

  async #withClients<T>(work: (http: HttpClient) => Promise<T>): Promise<T> {
    const http = new HttpClient(this.#options.proxy);
    try {
      return await work(http);
    } finally {
      http.close();
    }
  }
}

/** Picks the more informative error: the registry's over a mirror's, and of its two addresses the one that responded. */
function moreInformative(known: unknown, error: unknown, isOwn: boolean): unknown {
  const isBetter = !(known instanceof ClusterError) || (isOwn && error instanceof ClusterError);
  return isBetter ? error : known;
}

/** Another address of the same registry would give the same error. */
function isFinal(error: unknown): boolean {
  return error instanceof ClusterError && error.code !== 'REGISTRY_UNAVAILABLE';
}

function explained(error: unknown, registry: string, what: string): unknown {
  if (error instanceof ClusterError) return error;
  return new ClusterError(
    'REGISTRY_UNAVAILABLE',
    `registry ${registry} does not answer for ${what}: ${messageOf(error)}`,
    { cause: error, details: { registry } },
  );
}

/** The cluster's registry credentials, as last sent by the managers. In memory only; unknown before the first session. */
class ClusterLogins {
  readonly #first = deferred<void>();
  #byRegistry: ReadonlyMap<string, RegistryAuth> | undefined;

  get isKnown(): boolean {
    return this.#byRegistry !== undefined;
  }

  /** Resolves once they are known. */
  get known(): Promise<void> {
    return this.#first.promise;
  }

  set(logins: readonly RegistryLogin[]): void {
    this.#byRegistry = new Map(
      logins.flatMap(({ registry, auth }) => (auth === undefined ? [] : [[registry, auth]])),
    );
    this.#first.resolve();
  }

  of(registry: string): RegistryAuth | undefined {
    return this.#byRegistry?.get(registry);
  }
}
