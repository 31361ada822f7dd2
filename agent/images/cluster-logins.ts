import { deferred } from '#lib';
import type { RegistryAuth, RegistryLogin } from '#proto';

/** The cluster's registry credentials, as last sent by the managers. In memory only; unknown before the first session. */
export class ClusterLogins {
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
