import { Option } from 'commander';
import { hasCode } from '#lib';
import { ControlService, StackSpec } from '#proto';
import type { Cli } from '../../cli.ts';
import type { CommandModule } from '../../command.ts';
import { parseChoice } from '#spec/scalars/choice';
import { parseDuration } from '#spec/scalars/duration';
import { addExamples, collect } from '../../flags/shared-flags.ts';
import {
  addPlanFlags,
  isPlanWanted,
  planDeployment,
  withPlanCodes,
} from '../../plan/plan-change.ts';
import type { PlanFlags } from '../../plan/plan-change.ts';
import { deployStack } from '../../stack/deploy-stack.ts';
import { withOnlyServices } from '#spec/compose/only-services';
import { containerOf, editContainer } from '#spec/service/edit';
import { addProjectFlags, projectRequest } from '../../stack/project-flags.ts';
import { readStack } from '#client/checkout/read-stack-io';
import type { ProjectFlags } from '../../stack/project-flags.ts';
import type { ReadStack } from '#client/checkout/read-stack-io';
import { withLogins } from '../../stack/registry-logins.ts';
import { hidingCredentials } from '../../output/hide-credentials.ts';
import { valuesIn } from '#spec/plan/private-values';
import { frontEnd } from '../../front-end.ts';

interface Options extends ProjectFlags, PlanFlags {
  readonly build?: boolean;
  readonly detach?: boolean;
  readonly only?: readonly string[];
  readonly prune?: boolean;
  readonly quiet?: boolean;
  readonly keepFailed?: boolean;
  readonly resolveImage: string;
  readonly timeout?: string;
  readonly withRegistryAuth?: boolean;
}

const resolveImageModes = {
  always: { isImageUpdated: true, isImageUnresolved: false },
  changed: { isImageUpdated: false, isImageUnresolved: false },
  never: { isImageUpdated: false, isImageUnresolved: true },
};

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'Deploys the services in Compose files, with their networks, volumes, secrets and configs, and waits until all ' +
          'services are healthy. If one fails, the stack is rolled back.',
      )
      .argument('[STACK]', 'name of the stack to create or update (default: the project name)');
    addProjectFlags(command);
    command
      .option(
        '--build',
        "build and push images for all services with 'build', even those that set 'image'",
      )
      .addOption(
        new Option(
          '--only <service>',
          'deploy only this service, and leave the others as they are (repeatable)',
        )
          .argParser(collect)
          .conflicts('prune'),
      )
      .option('--prune', 'remove services that are no longer in the files')
      .option(
        '--resolve-image <when>',
        'query the registry to resolve image digests: always, changed or never',
        'always',
      )
      .option('--with-registry-auth', "send this machine's registry credentials to the nodes")
      .option('--keep-failed', 'do not roll back if a service fails')
      .option('-q, --quiet', 'suppress progress output')
      .option('-d, --detach', 'exit immediately instead of waiting for the services')
      .option(
        '--timeout <duration>',
        'fail the deployment if the services are not healthy within this time, e.g. 5m (default: no limit)',
      );
    addPlanFlags(command);
    addExamples(command, [
      '# Deploy compose.yaml from the current directory',
      'tsctl stack deploy shop',
      '# Settings in the second file override the first',
      'tsctl stack deploy -c compose.yaml -c production.yaml shop',
      '# Show what would change, and on which nodes new tasks would run',
      'tsctl stack deploy --dry-run shop',
      '# Deploy one service, without the jobs and services it depends on',
      'tsctl stack deploy --only web shop',
      '# Remove services that are no longer in the file',
      'tsctl stack deploy --prune -c compose.yaml shop',
    ]);
    command.action((name: string | undefined, options: Options) =>
      withPlanCodes(options, () => deploy(cli, name, options)),
    );
  },
};

async function deploy(cli: Cli, name: string | undefined, options: Options): Promise<void> {
  const timeoutMs = options.timeout === undefined ? 0 : parseDuration('--timeout', options.timeout);
  const settings = {
    ...parseChoice('--resolve-image', options.resolveImage, resolveImageModes),
    isPruning: options.prune === true,
    keepsFailed: options.keepFailed === true,
    timeoutMs,
    ...(options.only === undefined ? {} : { isPartial: true }),
  };
  const { spec, fileValues, credentials, located } = await describedStack(cli, name, options);
  const connection = await cli.connect();
  const request = { ...settings, hiddenValues: valuesIn(spec, fileValues) };
  await hidingCredentials(cli, credentials, (quiet) =>
    isPlanWanted(options)
      ? planDeployment(quiet, connection, { ...request, spec }, options, fileValues)
      : deployStack(quiet, connection, spec, {
          ...request,
          isDetached: options.detach === true,
          isQuiet: options.quiet === true,
        }),
  ).catch((error: unknown) => {
    throw located(error);
  });
}

async function describedStack(
  cli: Cli,
  name: string | undefined,
  options: Options,
): Promise<ReadStack> {
  const builds = { isAll: options.build === true, only: options.only };
  const [front, request] = [frontEnd(cli, options.quiet), projectRequest(cli, name, options)];
  // A saved plan must name the images that it will run.
  const isBuilding = !isPlanWanted(options) || options.planOut !== undefined;
  const read = await readStack(front, request, isBuilding ? builds : undefined);
  const whole = isBuilding ? read.spec : await withCurrentImages(cli, read, builds.isAll);
  const spec = options.only === undefined ? whole : withOnlyServices(whole, '--only', options.only);
  return { ...read, spec: options.withRegistryAuth === true ? withLogins(cli, spec) : spec };
}

/**
 * A dry run builds nothing, so services whose images a deployment would build keep their current images. `isAll`: also
 * services that name an image.
 */
async function withCurrentImages(
  cli: Cli,
  { project, spec }: ReadStack,
  isAll: boolean,
): Promise<StackSpec> {
  const built = Object.entries(project.services).flatMap(([key, { build, image }]) =>
    build !== undefined && (isAll || image === undefined) ? [`${spec.name}_${key}`] : [],
  );
  if (built.length === 0) return spec;
  cli.terminal.err(
    'tsctl: warning: a dry run does not build images and assumes they are unchanged: --plan-out builds them\n',
  );
  const connection = await cli.connect();
  const current = await connection
    .call(ControlService.getStack, { ref: spec.name })
    .catch((error: unknown) => {
      if (hasCode(error, 'NOT_FOUND')) return undefined;
      throw error;
    });
  const images = new Map(current?.spec?.services.map((one) => [one.name, containerOf(one).image]));
  const services = spec.services.map((one) => {
    const image = built.includes(one.name) ? images.get(one.name) : undefined;
    return image === undefined ? one : editContainer(one, (container) => ({ ...container, image }));
  });
  return { ...spec, services };
}
