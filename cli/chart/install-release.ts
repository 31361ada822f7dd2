/** Flags and steps that `chart install` and `chart upgrade` share. */
import type { Command } from 'commander';
import { ControlService } from '#proto';
import type { StackSpec } from '#proto';
import { withTesseraCommands } from '#spec/chart/notes';
import type { Cli } from '../cli.ts';
import type { Connection } from '#client/connection';
import { parseDuration } from '#spec/scalars/duration';
import { addPlanFlags, isPlanWanted, planDeployment } from '../plan/plan-change.ts';
import type { PlanFlags } from '../plan/plan-change.ts';
import { deployStack } from '../stack/deploy-stack.ts';
import { readDeployedProxies } from '#client/stack/deployed-proxies';
import { readDeployedStack } from '#client/stack/deployed-stack';
import { withLogins } from '../stack/registry-logins.ts';
import { prepareRelease } from '#spec/chart/release-spec';
import type { CurrentRelease } from '#client/stack/release';
import { readNamespace } from '#client/stack/namespace';
import { ignoreRolesHelp } from '../flags/shared-flags.ts';
import type { HooksFlag, NamespaceFlag } from './release-flags.ts';
import { addSourceFlags, openSource } from './source-flags.ts';
import type { SourceFlags } from './source-flags.ts';
import { addValueFlags, chartEnvironment } from './value-flags.ts';
import type { ValueFlags } from './value-flags.ts';
import type { Values } from '#spec/chart/values';
import { warner } from '../cli.ts';
import { readDeployedSockets } from '#client/stack/deployed-sockets';

export interface ReleaseFlags extends SourceFlags, ValueFlags, PlanFlags, NamespaceFlag, HooksFlag {
  readonly ignoreRoles?: boolean;
  readonly skipCrds?: boolean;
  readonly regenerateSecrets?: boolean;
  readonly wait?: boolean;
  readonly atomic?: boolean;
  readonly detach?: boolean;
  readonly quiet?: boolean;
  readonly timeout?: string;
  readonly withRegistryAuth?: boolean;
}

export function addReleaseFlags(command: Command): void {
  addValueFlags(command);
  addSourceFlags(command);
  command
    .option(
      '-n, --namespace <name>',
      "namespace of a Kubernetes chart (default: the release's, or 'default')",
    )
    .option('--create-namespace', 'has no effect: namespaces are created as needed')
    .option('--ignore-roles', ignoreRolesHelp)
    .option('--skip-crds', "leave out the files in the chart's crds directory")
    .option(
      '--regenerate-secrets',
      'replace generated passwords that cannot be kept, even if the release has volumes',
    )
    .option('--no-hooks', "do not run the chart's hooks")
    .option('--atomic', 'if a service fails, roll back to the previous version (default true)')
    .option(
      '--wait',
      'wait until all services are healthy (default true); if given, also before post-install and post-upgrade hooks',
    )
    .option('-d, --detach', 'exit immediately instead of waiting')
    .option('-q, --quiet', 'suppress progress output')
    .option(
      '--timeout <duration>',
      'fail the release if the services are not healthy within this time, e.g. 5m (default: no limit)',
    )
    .option('--with-registry-auth', "send this machine's registry credentials to the nodes");
  addPlanFlags(command);
}

export interface ReleaseRequest {
  readonly name: string;
  readonly reference: string;
  readonly values: Values;
  /** The release being upgraded. */
  readonly current: CurrentRelease | undefined;
}

/** Older managers would store the hooks of removals and rollbacks without checking them. */
async function withStorableHooks(
  cli: Cli,
  connection: Connection,
  spec: StackSpec,
): Promise<StackSpec> {
  if (spec.hooks.length === 0) return spec;
  const { cluster } = await connection.call(ControlService.getCluster, {});
  if ((cluster?.storeVersion ?? 0) >= 6) return spec;
  warner(cli)("the chart's delete and rollback hooks need cluster version 6, and will not run");
  return { ...spec, hooks: [] };
}

/** Resolves when all services are healthy, or immediately with --detach. */
export async function installRelease(
  cli: Cli,
  connection: Connection,
  { name, reference, values, current }: ReleaseRequest,
  flags: ReleaseFlags,
): Promise<void> {
  const timeoutMs = flags.timeout === undefined ? 0 : parseDuration('--timeout', flags.timeout);
  const revision = current?.stack.revision ?? 0;
  const chart = await openSource(cli, reference, flags);
  const namespace = flags.namespace ?? (current?.spec.namespace || 'default');
  // The install hooks of a release that has never worked are still to be run.
  const isUpgrade =
    current !== undefined && (current.spec.namespace === '' || current.stack.lastGoodRevision > 0);
  const originalName = current?.stack.origin?.release;
  const release = { name, originalName, namespace, revision: revision + 1, isUpgrade };
  const place = { stack: name, namespace, isDeployed: current !== undefined };
  const deployed = current && (await readDeployedStack(connection, name, false));
  const options = {
    ...chartEnvironment,
    deployed,
    readSockets: () => readDeployedSockets(connection, name),
    readProxies: () => readDeployedProxies(connection, name),
    readState: () => readNamespace(connection, place),
    ignoresRoles: flags.ignoreRoles === true,
    skipsCrds: flags.skipCrds === true,
    regeneratesSecrets: flags.regenerateSecrets === true,
    skipsHooks: flags.hooks === false,
    awaitsHealth: flags.wait === true,
    warn: warner(cli),
  };
  const prepared = await prepareRelease(chart, values, release, options);
  const { notes, located } = prepared;
  const refuse = (error: unknown): never => {
    throw located?.(error) ?? error;
  };
  const stored = await withStorableHooks(cli, connection, prepared.spec);
  const spec = flags.withRegistryAuth === true ? withLogins(cli, stored) : stored;
  const settings = {
    revision,
    isPruning: true,
    isImageUpdated: true,
    keepsFailed: flags.atomic === false,
    timeoutMs,
  };
  if (isPlanWanted(flags)) {
    await planDeployment(cli, connection, { ...settings, spec }, flags).catch(refuse);
    return;
  }
  const isDetached = flags.detach === true;
  const isQuiet = flags.quiet === true;
  await deployStack(cli, connection, spec, { ...settings, isDetached, isQuiet }).catch(refuse);
  // After Ctrl-C, nobody knows yet how it ends.
  if (cli.signal.aborted) return;
  const done = `${isUpgrade ? 'upgraded' : 'installed'}${isDetached ? ' in the background' : ''}`;
  const what = `${chart.metadata.name} ${chart.metadata.version}`;
  cli.terminal.out(`Release ${name} is ${done}: ${what}\n`);
  if (notes !== '' && flags.quiet !== true)
    cli.terminal.out(`\n${withTesseraCommands(notes, spec)}\n`);
}
