import type { RegistryLogin } from '#proto';

/** Port for registry access. */
export interface Registries {
  /** Replaces the cluster's credentials, which are kept in memory only. */
  setLogins(logins: readonly RegistryLogin[]): void;
  /** Resolves when the registry accepts the credentials. REGISTRY_UNAUTHORIZED, REGISTRY_UNAVAILABLE. */
  checkLogin(login: RegistryLogin, signal: AbortSignal): Promise<void>;
}
