import { ClusterError, UsageError, messageOf } from '#lib';
import { readTextFile } from '#lib/text-file-io';
import { ControlService } from '#proto';
import type { ApplyPlanResponse } from '#proto';
import type { Cli } from '../cli.ts';
import type { Connection } from '#client/connection';
import type { CommandModule } from '../command.ts';
import { parseDuration } from '#spec/scalars/duration';
import { addExamples, collect, ignoreRolesHelp } from '../flags/shared-flags.ts';
import { addPlanFlags, isPlanWanted, planDeployment, withPlanCodes } from '../plan/plan-change.ts';
import type { PlanFlags } from '../plan/plan-change.ts';
import { parsePlanFile } from '../plan/plan-file.ts';
import { followService } from '../service/progress/follow.ts';
import { addWaitFlags, timeoutOf } from '../service/progress/wait-flags.ts';
import type { WaitFlags } from '../service/progress/wait-flags.ts';
import { readApplied, stackAfter } from '../stack/apply-manifests.ts';
import type { ManifestFlags } from '../stack/apply-manifests.ts';
import { awaitDeployment, deployStack, printChanges } from '../stack/deploy-stack.ts';
import { looksLikeManifest, readManifestFiles } from '#client/checkout/manifest-files-io';
import { withLogins } from '../stack/registry-logins.ts';

interface Options extends WaitFlags, ManifestFlags, PlanFlags {
  readonly filename?: readonly string[];
  readonly recursive?: boolean;
  readonly keepFailed?: boolean;
  readonly withRegistryAuth?: boolean;
  readonly quiet?: boolean;
}

const manifestFlags = [
  'recursive',
  'namespace',
  'name',
  'prune',
  'ignoreRoles',
  'withRegistryAuth',
  'keepFailed',
  'dryRun',
  'planOut',
  'format',
] as const;

/** The maximum message size, base64-encoded. */
const fileBytesMax = 8 << 20;
/** Long, because the cluster computes the plan again to compare the two. */
const deadlineMs = 300_000;

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'Deploys Kubernetes manifests as a stack, and waits until all services are healthy. If one fails, the stack is ' +
          'rolled back. As with kubectl, objects that were applied earlier stay.\n\n' +
          'With FILE, applies a plan saved with --plan-out. If the cluster has changed so that the result would differ ' +
          'from the plan, nothing is applied and the differences are reported.',
      )
      .argument('[FILE]', 'plan file')
      .option(
        '-f, --filename <file>',
        "manifest, directory of manifests, or '-' for standard input (repeatable)",
        collect,
      )
      .option('-R, --recursive', 'also read subdirectories')
      .option('-n, --namespace <name>', "namespace (default: that of the objects, or 'default')")
      .option('--name <stack>', "name of the stack (default: the namespace's)")
      .option('--prune', "remove the stack's objects that are not in these files, except volumes")
      .option('--ignore-roles', ignoreRolesHelp)
      .option('--with-registry-auth', "send this machine's registry credentials to the nodes")
      .option('--keep-failed', 'do not roll back if a service fails')
      .option('-q, --quiet', 'suppress progress output');
    addWaitFlags(command, 'exit immediately instead of waiting for the services');
    addPlanFlags(command);
    addExamples(command, [
      'tsctl apply -f guestbook/',
      'tsctl apply -f shop.yaml --namespace prod --name shop --dry-run',
      '# Save a plan, and apply it later',
      'tsctl stack deploy --plan-out shop.plan shop',
      'tsctl apply shop.plan',
    ]);
    command.action(async (path: string | undefined, options: Options) => {
      if ((path === undefined) === (options.filename === undefined))
        throw new UsageError('specify either manifests with -f, or a plan file');
      if (path === undefined) await withPlanCodes(options, () => applyManifests(cli, options));
      else await applyPlan(cli, path, options);
    });
  },
};

async function applyManifests(cli: Cli, options: Options): Promise<void> {
  const timeoutMs = options.timeout === undefined ? 0 : parseDuration('--timeout', options.timeout);
  const { filename = [], recursive = false } = options;
  const manifests = await readManifestFiles(filename, recursive, cli.signal);
  const applied = await readApplied(cli, manifests, options);
  const { connection, revision } = applied;
  const whole = stackAfter(cli, applied, manifests);
  const spec = options.withRegistryAuth === true ? withLogins(cli, whole) : whole;
  const settings = {
    revision,
    isPruning: true,
    keepsFailed: options.keepFailed === true,
    timeoutMs,
  };
  const output = { isDetached: options.detach === true, isQuiet: options.quiet === true };
  if (isPlanWanted(options)) await planDeployment(cli, connection, { ...settings, spec }, options);
  else await deployStack(cli, connection, spec, { ...settings, ...output });
}

async function applyPlan(cli: Cli, path: string, options: Options): Promise<void> {
  const other = manifestFlags.find((one) => options[one] !== undefined);
  if (other !== undefined)
    throw new UsageError(
      `--${other.replace(/[A-Z]/g, '-$&').toLowerCase()} is for manifests, which are given with -f`,
    );
  const text = await readPlan(cli, path);
  if (looksLikeManifest(text))
    throw new UsageError(`${path} is a manifest: use 'tsctl apply -f ${path}'`);
  const sealed = parsePlanFile(path, text);
  const connection = await cli.connect();
  const limits = { deadlineMs, signal: cli.signal };
  const applied = await connection.call(ControlService.applyPlan, { sealed }, limits);
  for (const warning of applied.plan?.warnings ?? [])
    cli.terminal.err(`tsctl: warning: ${warning}\n`);
  await follow(cli, connection, applied, options);
}

async function readPlan(cli: Cli, path: string): Promise<string> {
  try {
    return await readTextFile(path, { bytesMax: fileBytesMax, signal: cli.signal });
  } catch (error) {
    throw new UsageError(messageOf(error));
  }
}

async function follow(
  cli: Cli,
  connection: Connection,
  { answer }: ApplyPlanResponse,
  options: Options,
): Promise<void> {
  const isQuiet = options.quiet === true;
  switch (answer?.kind) {
    case 'updateService': {
      const { service } = answer.updateService;
      if (service === undefined) return;
      cli.terminal.out(`${service.id}\n`);
      const timeoutMs = timeoutOf(options);
      if (options.detach !== true)
        await followService(cli, connection, service.id, { isQuiet, changed: service, timeoutMs });
      return;
    }
    case 'deployStack':
    case 'rollbackStack': {
      const { stack, changes } =
        answer.kind === 'deployStack' ? answer.deployStack : answer.rollbackStack;
      if (!isQuiet) printChanges(cli, changes);
      if (stack === undefined || options.detach === true) return;
      const { spec } = await connection.call(ControlService.getStack, { ref: stack.name });
      const services = (spec?.services ?? []).map(({ name }) => name);
      const deployment = {
        name: stack.name,
        revision: stack.revision,
        services,
        hasGood: stack.lastGoodRevision > 0,
        keepsFailed: stack.deployment?.keepsFailed === true,
      };
      await awaitDeployment(cli, connection, deployment, isQuiet);
      return;
    }
    case 'removeStack':
      return;
    case undefined:
      throw new ClusterError('INTERNAL', 'the cluster did not report what it changed');
  }
}
