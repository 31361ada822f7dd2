/** Flags for charts in registries and repositories. */
import type { Command } from 'commander';
import { ClusterError, UsageError } from '#lib';
import { warner } from '../cli.ts';
import type { Cli } from '../cli.ts';
import { readInput } from '../files/input-file-io.ts';
import type { Chart } from '#spec/chart/chart';
import type { PulledChart } from './chart-registry-io.ts';
import { isInRepository, openChart } from '#client/checkout/open-chart-io';
import type { ChartSource } from '#client/checkout/open-chart-io';
import type { Login, RegistryAccess } from './registry-request-io.ts';

export interface SourceFlags {
  readonly version?: string;
  readonly repo?: string;
  readonly username?: string;
  readonly passwordStdin?: boolean;
  readonly caFile?: string;
  readonly insecureSkipTlsVerify?: boolean;
  readonly plainHttp?: boolean;
}

export const chartArgument =
  'chart directory, archive, oci://REGISTRY/PATH/NAME, a name in --repo, or REPO/NAME after helm repo add';

export function addRegistryFlags(command: Command): void {
  command
    .option('--ca-file <file>', "verify the registry's certificate using this CA bundle")
    .option('--insecure-skip-tls-verify', "skip verification of the registry's TLS certificate")
    .option('--plain-http', 'connect to the registry without TLS');
}

export function addSourceFlags(command: Command): void {
  command.option(
    '--version <version>',
    'chart version or constraint in the registry, e.g. 1.2.3 or ^1.2 (default: latest)',
  );
  command
    .option('--repo <url>', 'find the chart in this repository, which has an index.yaml')
    .option('--username <name>', 'user name for the repository')
    .option('--password-stdin', "read the repository's password from standard input");
  addRegistryFlags(command);
}

export async function registryAccess(cli: Cli, flags: SourceFlags): Promise<RegistryAccess> {
  const { caFile, insecureSkipTlsVerify = false, plainHttp = false } = flags;
  return {
    env: cli.env,
    signal: cli.signal,
    isInsecure: insecureSkipTlsVerify,
    isPlainHttp: plainHttp,
    ...(caFile === undefined ? {} : { ca: await readInput(cli, '--ca-file', caFile) }),
  };
}

async function loginOf(
  cli: Cli,
  { username, passwordStdin }: SourceFlags,
): Promise<Login | undefined> {
  if ((username === undefined) === (passwordStdin === true))
    throw new UsageError('use --username together with --password-stdin');
  if (username === undefined) return undefined;
  const password = await readInput(cli, '--password-stdin', '-');
  return { username, password: password.replace(/\r?\n$/, '') };
}

export async function pullSource(
  cli: Cli,
  { reference, version, repository, isDependency = false }: ChartSource,
  flags: SourceFlags,
): Promise<PulledChart> {
  // Loaded only here, to keep the start short for local charts.
  const { pullChart } = await import('./chart-registry-io.ts');
  const { downloadChart, knownRepositories, pullFromRepository } = await import(
    './chart-repository-io.ts'
  );
  const access = await registryAccess(cli, flags);
  // The login is for the chart that the user has named.
  const login = isDependency ? undefined : await loginOf(cli, flags);
  const from = (address: string, name: string): Promise<PulledChart> =>
    pullFromRepository(
      { repository: address, name, constraint: version, login },
      access,
      warner(cli),
    );
  if (repository !== undefined && !repository.startsWith('oci://'))
    return await from(repository, reference);
  if (repository !== undefined || reference.startsWith('oci://')) {
    if (login !== undefined)
      throw new UsageError("--username is not for registries: use 'docker login'");
    const prefix = repository?.replace(/\/?$/, '/') ?? '';
    return await pullChart(`${prefix}${reference}`, version, access);
  }
  if (/^https?:\/\//.test(reference)) return await downloadChart(reference, access, login);
  if (!isInRepository(reference))
    throw new ClusterError(
      'INVALID_ARGUMENT',
      `${reference}: a chart to download must be oci://REGISTRY/PATH/NAME, the URL of an archive, or a name with --repo URL`,
    );
  const [alias = '', name = ''] = reference.split('/');
  const known = (await knownRepositories(cli.env)).find((one) => one.name === alias);
  if (known !== undefined) return await from(known.url, name);
  throw new ClusterError(
    'NOT_FOUND',
    `${reference}: no such directory or archive, and Helm has no repository ${alias}: for a chart in a repository, use ${name} --repo URL`,
  );
}

export const sourceOf = (reference: string, { version = '', repo }: SourceFlags): ChartSource => ({
  reference,
  version,
  repository: repo,
});

export const openSource = (cli: Cli, reference: string, flags: SourceFlags): Promise<Chart> =>
  openChart(sourceOf(reference, flags), async (one) => (await pullSource(cli, one, flags)).archive);
