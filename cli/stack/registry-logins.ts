import { hasCode } from '#lib';
import type { ServiceSpec, StackSpec } from '#proto';
import type { Cli } from '../cli.ts';
import { withRegistryAuth } from '../image/registry-auth.ts';

/** Adds this machine's credentials for the images. Public images need none. */
export function withLogins(cli: Cli, spec: StackSpec): StackSpec {
  let missing = 0;
  const count = (): void => {
    missing++;
  };
  const services = spec.services.map((service): ServiceSpec => {
    try {
      return withRegistryAuth(service, cli.env, count);
    } catch (error) {
      if (!hasCode(error, 'FAILED_PRECONDITION')) throw error;
      count();
      return service;
    }
  });
  if (missing === services.length)
    cli.terminal.err('tsctl: warning: this machine has no credentials for these images\n');
  return { ...spec, services };
}
