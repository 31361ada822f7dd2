/** What the commands for providers and their rules share. */
import type { Command } from 'commander';
import { ClusterError, UsageError } from '#lib';
import { ControlService, ProviderType } from '#proto';
import type { Provider, ProviderSpec } from '#proto';
import type { Cli } from '../cli.ts';
import { readInput } from '../files/input-file-io.ts';
import { collect } from '../flags/shared-flags.ts';

export const providerTypes = {
  oidc: ProviderType.OIDC,
  github: ProviderType.GITHUB,
  gitlab: ProviderType.GITLAB,
} as const;

export interface ProviderOptions {
  readonly clientId?: string;
  readonly clientSecretFile?: string;
  readonly dashboardClientId?: string;
  readonly dashboardSecretFile?: string;
  readonly scope?: readonly string[];
  readonly groupsClaim?: string;
  readonly ca?: string;
}

export function addProviderFlags(command: Command): void {
  command
    .option('--client-id <id>', "the cluster's client ID at the provider")
    .option(
      '--client-secret-file <file>',
      "file with the client's secret, or '-' for standard input",
    )
    .option(
      '--dashboard-client-id <id>',
      'ID of a second client for logins to the dashboard (default: the same client)',
    )
    .option('--dashboard-secret-file <file>', "file with that client's secret")
    .option(
      '--scope <scope>',
      'scope to ask for (repeatable; default: profile, email, and groups and offline_access if offered)',
      collect,
    )
    .option(
      '--groups-claim <claim>',
      "claim with a person's groups, such as realm_access.roles (default groups)",
    )
    .option('--ca <file>', "root certificates to trust for the provider (default: the system's)");
}

/** The fields that the flags set. */
export async function providerFields(
  cli: Cli,
  options: ProviderOptions,
): Promise<Partial<ProviderSpec>> {
  const { clientId, clientSecretFile, scope, groupsClaim, ca } = options;
  const secret =
    clientSecretFile && (await readInput(cli, '--client-secret-file', clientSecretFile));
  const { dashboardClientId, dashboardSecretFile: dashboardFile } = options;
  if ([clientSecretFile, dashboardFile, ca].filter((path) => path === '-').length > 1)
    throw new UsageError('only one file can be read from standard input');
  const dashboardSecret =
    dashboardFile && (await readInput(cli, '--dashboard-secret-file', dashboardFile));
  return {
    ...(dashboardClientId !== undefined && { dashboardClientId }),
    ...(dashboardSecret !== undefined && { dashboardClientSecret: dashboardSecret.trim() }),
    ...(clientId !== undefined && { clientId }),
    ...(secret !== undefined && { clientSecret: secret.trim() }),
    ...(scope !== undefined && {
      scopes: scope.flatMap((one) => one.split(/\s+/)).filter(Boolean),
    }),
    ...(groupsClaim !== undefined && { groupsClaim }),
    ...(ca !== undefined && { caPem: ca && (await readInput(cli, '--ca', ca)) }),
  };
}

export const providerName = ({ spec }: Provider): string => spec?.name ?? '';

export async function listProviders(cli: Cli): Promise<readonly Provider[]> {
  const { providers } = await (await cli.connect()).call(ControlService.listProviders);
  return providers.toSorted((a, b) => providerName(a).localeCompare(providerName(b), 'en'));
}

/** The provider with this name; without a name, the only one. */
export async function findProvider(cli: Cli, name: string | undefined): Promise<Provider> {
  const all = await listProviders(cli);
  const [found, other] = all.filter((one) => name === undefined || providerName(one) === name);
  if (other !== undefined)
    throw new UsageError(`--provider is required: use ${all.map(providerName).join(' or ')}`);
  if (found !== undefined) return found;
  throw new ClusterError(
    'NOT_FOUND',
    name === undefined
      ? "the cluster has no provider: add one with 'tsctl auth-provider create'"
      : `provider ${name} not found: see 'tsctl auth-provider ls'`,
  );
}
