import { ClusterError } from '#lib';
import { ControlService } from '#proto';
import type { SecretSpec, ServiceSpec, StackSpec } from '#proto';
import { startDeployment } from '#client/stack/deploy-stack';
import { unlessMissing } from '#client/stack/deployed-stack';
import { nameLabel } from '#spec/namespace';
import { isInStack } from '#spec/stack-label';
import { warner } from '../cli.ts';
import type { Cli } from '../cli.ts';
import type { CommandModule } from '../command.ts';
import { addExamples, collect } from '../flags/shared-flags.ts';
import { addWaitFlags, timeoutOf } from '../service/progress/wait-flags.ts';
import type { WaitFlags } from '../service/progress/wait-flags.ts';
import { readApplied, stackAfter, titleOf } from '../stack/apply-manifests.ts';
import type { AppliedStack, ManifestFlags } from '../stack/apply-manifests.ts';
import { readManifestFiles } from '#client/checkout/manifest-files-io';
import { removeServices } from '../stack/remove-services.ts';

interface Options extends WaitFlags, ManifestFlags {
  readonly filename: readonly string[];
  readonly recursive?: boolean;
  readonly ignoreNotFound?: boolean;
  readonly quiet?: boolean;
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        "Removes the objects that these manifests name from the stack to which 'tsctl apply -f' has added them, and waits " +
          'until their tasks have stopped. The volumes of claims stay.',
      )
      .requiredOption(
        '-f, --filename <file>',
        "manifest, directory of manifests, or '-' for standard input (repeatable)",
        collect,
      )
      .option('-R, --recursive', 'also read subdirectories')
      .option('-n, --namespace <name>', "namespace (default: that of the objects, or 'default')")
      .option('--name <stack>', "name of the stack (default: the namespace's)")
      .option('--ignore-not-found', 'skip objects that the stack does not have')
      .option('-q, --quiet', 'do not list the deleted objects');
    addWaitFlags(command, 'exit immediately instead of waiting for the tasks to stop');
    addExamples(command, [
      'tsctl delete -f guestbook/',
      '# Run a Job again',
      'tsctl delete -f migrate.yaml --ignore-not-found',
      'tsctl apply -f migrate.yaml',
    ]);
    command.action((options: Options) => deleteObjects(cli, options));
  },
};

/** The stack's parts that were made from the given objects of a kind. */
const partsOf = <T extends Pick<SecretSpec, 'name' | 'labels'>>(
  { stack, given }: AppliedStack,
  kind: string,
  parts: readonly T[],
): readonly T[] =>
  parts.filter(
    ({ labels }) => isInStack({ labels }, stack) && `${kind}/${labels[nameLabel]}` in given,
  );

/** Tasks would keep a file for as long as they run, so that it would seem deleted without being so. */
function requireUnused(
  spec: StackSpec,
  kind: 'secret' | 'config',
  { name }: { name: string },
): void {
  const uses = ({ task }: ServiceSpec): boolean =>
    [...(task?.initContainers ?? []), ...(task?.containers ?? [])].some((one) =>
      one[`${kind}s`].some(({ source }) => source === name),
    );
  const user = spec.services.find(uses);
  if (user !== undefined)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `${titleOf(user)} still uses the ${kind} ${name}: delete it too, or apply it without`,
    );
}

async function deleteObjects(cli: Cli, options: Options): Promise<void> {
  timeoutOf(options);
  const manifests = await readManifestFiles(
    options.filename,
    options.recursive === true,
    cli.signal,
  );
  const applied = await readApplied(cli, manifests, options);
  const { connection, stack, revision, given, before } = applied;
  const { existing } = applied.state;
  const titles = Object.keys(given).filter((title) => title in before.objects);
  const missing = Object.keys(given).filter((title) => !titles.includes(title));
  if (missing.length > 0 && options.ignoreNotFound !== true)
    throw new ClusterError(
      'NOT_FOUND',
      `stack ${stack} has no ${missing.join(', ')}: check --namespace and --name, or add --ignore-not-found`,
    );
  if (titles.length === 0) {
    // They may be in another stack of the namespace.
    if (options.quiet !== true)
      cli.terminal.out(`Nothing was deleted: stack ${stack} has none of these objects\n`);
    return;
  }
  const spec = stackAfter(cli, applied, []);
  const files = [
    ...partsOf(applied, 'Secret', existing.secrets).map((one) => ['secret', one] as const),
    ...partsOf(applied, 'ConfigMap', existing.configs).map((one) => ['config', one] as const),
  ];
  for (const [kind, file] of files) requireUnused(spec, kind, file);
  // A rollback would bring the objects back, and pruning waits for all other services to be healthy.
  const request = { revision, isPruning: true, keepsFailed: true };
  const { warnings } = await startDeployment(cli, connection, spec, request);
  const services = (existing.services ?? [])
    .flatMap((one) => one.spec ?? [])
    .filter((one) => titles.includes(titleOf(one)));
  await removeServices(cli, connection, stack, services, options);
  const warn = warner(cli);
  for (const warning of warnings) warn(warning);
  if (options.detach !== true)
    for (const [kind, { name: ref }] of files) {
      const method = kind === 'secret' ? ControlService.removeSecret : ControlService.removeConfig;
      await unlessMissing(connection.call(method, { ref }));
    }
  for (const { name } of partsOf(applied, 'PersistentVolumeClaim', existing.volumes))
    warn(`the volume ${name} stays with its data: remove it with 'tsctl volume rm ${name}'`);
  if (titles.some((title) => title.startsWith('Namespace/')) && spec.services.length > 0)
    warn(`the other objects of the namespace stay: remove them with 'tsctl stack rm ${stack}'`);
  if (options.quiet !== true) for (const title of titles) cli.terminal.out(`${title} deleted\n`);
}
