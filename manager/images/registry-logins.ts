/** Checks and stores the cluster's registry credentials. */
import { ClusterError } from '#lib';
import { RegistryLogin, registryName } from '#proto';
import type { RegistryAuth } from '#proto';
import { invalid, limits, quoted } from '#spec/validation';
import { clusterOf } from '../base/objects/refs.ts';
import type { WriteTransaction } from '../store/types.ts';

export function registryOf(text: string): string {
  const registry = registryName(text);
  if (registry === undefined)
    throw invalid('registry', `invalid registry ${quoted(text)}: use HOST or HOST:PORT`);
  return registry;
}

export function checkedAuth(auth: RegistryAuth | undefined): RegistryAuth {
  const { username = '', password = '', identityToken = '' } = auth ?? {};
  if (auth === undefined || (password === '' && identityToken === ''))
    throw invalid('auth', 'no password or identity token given');
  if (username === '' && identityToken === '') throw invalid('auth', 'no user name given');
  if (username.includes(':')) throw invalid('auth.username', "the user name must not contain ':'");
  if (username.length + password.length + identityToken.length > limits.authLengthMax)
    throw invalid('auth', `the credentials are longer than ${limits.authLengthMax} characters`);
  return auth;
}

/** Replaces the entry of the same registry; sorted, so that equal logins encode to equal bytes. */
function withLogin(
  current: readonly RegistryLogin[],
  login: RegistryLogin,
): readonly RegistryLogin[] {
  const others = current.filter(({ registry }) => registry !== login.registry);
  const all = [...others, login].toSorted((a, b) => (a.registry < b.registry ? -1 : 1));
  const bytes = all.reduce((sum, one) => sum + RegistryLogin.encode(one).length, 0);
  if (all.length > limits.registryLoginsMax || bytes > limits.registryLoginsBytesMax)
    throw new ClusterError(
      'LIMIT_EXCEEDED',
      `the cluster can store credentials for at most ${limits.registryLoginsMax} registries, ` +
        `${limits.registryLoginsBytesMax} bytes in total: remove some with 'tsctl logout'`,
    );
  return all;
}

export function storeLogin(tx: WriteTransaction, login: RegistryLogin): void {
  const current = clusterOf(tx);
  const registryLogins = withLogin(current.registryLogins, login);
  tx.update('cluster', { ...current, registryLogins: [...registryLogins] });
}

export function removeLogin(tx: WriteTransaction, registry: string): void {
  const current = clusterOf(tx);
  const registryLogins = current.registryLogins.filter((one) => one.registry !== registry);
  if (registryLogins.length === current.registryLogins.length)
    throw new ClusterError(
      'NOT_FOUND',
      `the cluster has no credentials for registry ${registry}: see 'tsctl registry ls'`,
    );
  tx.update('cluster', { ...current, registryLogins });
}
