import { ControlService } from '#proto';
import { requireRouteSupport } from '#client/route-support';
import type { ServiceSpec } from '#proto';
import type { Cli } from '../../cli.ts';
import type { CommandModule } from '../../command.ts';
import { addExamples, collect } from '../../flags/shared-flags.ts';
import { readInput, readInputs } from '../../files/input-file-io.ts';
import { printSpec } from '../../service/print-spec.ts';
import { envFileWarnings } from '#spec/service/syntax/env-file';
import { lateWarnings } from '#client/updates';
import { specFromFlags, locateError, withLocations } from '../../service/flag-spec.ts';
import { addContainers, serviceFromFile, withCommandLine } from '../../service/flag-spec.ts';
import { addServiceFlags } from '../../service/service-flags.ts';
import { followService } from '../../service/progress/follow.ts';
import { withOwnLogin } from '../../image/registry-auth.ts';
import type { DescribedService } from '#spec/service/service-file';
import { addWaitFlags, timeoutOf } from '../../service/progress/wait-flags.ts';
import type { WaitFlags } from '../../service/progress/wait-flags.ts';

interface Options extends WaitFlags {
  readonly from?: string;
  readonly dryRun?: boolean;
  readonly quiet?: boolean;
  readonly withRegistryAuth?: boolean;
  readonly resolveImage: boolean;
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .argument('[IMAGE]', 'image to run (required unless the --from file sets one)')
      .argument('[CMD...]', "command to run instead of the image's default")
      .passThroughOptions()
      .option('--name <name>', 'name of the service (default: generated)')
      .option(
        '--mode <mode>',
        'service mode: replicated, global, replicated-job or global-job (default replicated)',
      )
      .option(
        '--from <file>',
        'read the service definition from a YAML file; flags take precedence',
      )
      .option('--dry-run', 'only print the resulting spec as JSON')
      .option('-q, --quiet', 'suppress progress output')
      .option('--env-file <file>', 'read environment variables from a file (repeatable)', collect)
      .option('--no-resolve-image', 'do not resolve the image to a digest')
      .option('--with-registry-auth', 'send local registry credentials to the nodes');
    addWaitFlags(command, 'exit immediately instead of waiting for the service to converge');
    addServiceFlags(command, 'create');
    addExamples(command, [
      '# Run three replicas of nginx and publish them on port 8080 of every node',
      'tsctl service create --name web --replicas 3 -p 8080:80 nginx',
      '# Serve port 8080 as https://app.example.com',
      'tsctl service create --route https://app.example.com=8080 app:2',
      '# Run one task on every node, with a host directory mounted',
      'tsctl service create --mode global \\',
      '  --mount type=bind,source=/var/log,target=/logs,readonly \\',
      '  busybox tail -f /logs/syslog',
      '# Limit memory, and set an environment variable',
      'tsctl service create --limit-memory 64m -e LEVEL=info app:2',
      '# Spread replicas evenly over zones, and never run two on one node',
      'tsctl service create --replicas 3 --spread node.labels.zone \\',
      '  --anti-affinity self@node.hostname web:2',
      '# Attach to a network with an additional DNS name',
      'tsctl service create --network name=backend,alias=cache redis',
      '# Run a job with 20 tasks, and schedule another one every night',
      'tsctl service create --reserve-cpu 1 --autoscale min=2,max=9,cpu=60% app:1',
      'tsctl service create --mode replicated-job --replicas 20 resize:1',
      "tsctl service create --mode replicated-job --schedule '0 3 * * *' backup:1",
      '# Create the service from web.yaml, overriding its number of replicas',
      'tsctl service create --from web.yaml --replicas 5',
    ]);
    command.addHelpText(
      'after',
      `
Example web.yaml. Its keys are the long flag names, plus 'image', 'args', and
the lists 'init-containers' and 'sidecars':
  name: web
  image: web:2
  replicas: 3
  env: {LEVEL: info}
  toleration: ["disk=slow:NoSchedule"]
  spread: [node.labels.zone]
  anti-affinity: [self@node.hostname]`,
    );
    command.action(async (image: string | undefined, args: readonly string[], options: Options) => {
      const described = await describedSpec(cli, image, args, options);
      let { spec } = described;
      if (options.dryRun === true) {
        printSpec(cli, spec);
        return;
      }
      if (options.withRegistryAuth === true) spec = withOwnLogin(cli, spec);
      const connection = await cli.connect();
      await requireRouteSupport(connection, [spec]);
      const answer = await connection
        .call(ControlService.createService, { spec, isImageUnresolved: !options.resolveImage })
        .catch((error: unknown) => {
          throw locateError(described.locations, error, described.containers);
        });
      for (const warning of answer.warnings) cli.terminal.err(`tsctl: warning: ${warning}\n`);
      const id = answer.service?.id ?? '';
      cli.terminal.out(`${id}\n`);
      if (options.detach === true) return;
      await followService(cli, connection, id, {
        isQuiet: options.quiet === true,
        timeoutMs: timeoutOf(options),
      });
      for (const warning of await lateWarnings(connection, id))
        cli.terminal.err(`tsctl: warning: ${warning}\n`);
    });
  },
};

/** The spec from the command line and the files that it refers to. */
async function describedSpec(
  cli: Cli,
  image: string | undefined,
  args: readonly string[],
  options: Options,
): Promise<{ readonly spec: ServiceSpec } & Pick<DescribedService, 'locations' | 'containers'>> {
  const { from } = options;
  const filed =
    from === undefined
      ? undefined
      : serviceFromFile(from, await readInput(cli, '--from', from), { ...options });
  const runs = withCommandLine(filed, image, args);
  const flags = filed?.flags ?? { ...options };
  const envFiles = (flags['envFile'] ?? []) as readonly string[];
  const texts = await readInputs(cli, '--env-file', envFiles);
  for (const warning of [...texts].flatMap(([path, text]) => envFileWarnings(path, text)))
    cli.terminal.err(`tsctl: warning: ${warning}\n`);
  const sources = { env: cli.env, readFile: (path: string) => texts.get(path) ?? '' };
  const { locations = new Map(), containers = [] } = filed ?? {};
  const make = (): ServiceSpec => specFromFlags(runs.image, runs.args, flags, sources);
  const spec = addContainers(withLocations(locations, make), containers, sources);
  return { spec, locations, containers };
}
