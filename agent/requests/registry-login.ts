import { ClusterError } from '#lib';
import { RegistryLogin } from '#proto';
import type { WorkCheckRegistryLogin } from '#proto';
import type { RequestContext } from './request-context.ts';

/** Fails with the registry's error. UNIMPLEMENTED on a host without registries. */
export async function checkRegistryLogin(
  request: WorkCheckRegistryLogin,
  { runtime, signal }: RequestContext,
): Promise<void> {
  const { registries } = runtime;
  if (registries === undefined)
    throw new ClusterError('UNIMPLEMENTED', 'this node does not pull images from registries');
  await registries.checkLogin(request.login ?? RegistryLogin.create(), signal);
}
