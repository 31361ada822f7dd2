import { UsageError, shortId } from '#lib';
import { ControlService } from '#proto';
import { parseDuration } from '#spec/scalars/duration';
import { listStacks } from '#client/stack/list-stacks';
import { warner } from '../../cli.ts';
import type { CommandModule } from '../../command.ts';
import { addExamples, once } from '../../flags/shared-flags.ts';

const objectTypes = ['node', 'service', 'volume'] as const;

interface Options extends Readonly<Partial<Record<(typeof objectTypes)[number], string>>> {
  readonly stack?: string;
  readonly kind?: string;
  readonly all?: boolean;
  readonly for: string;
  readonly comment?: string;
}

/** An empty value, as from an unset variable, must not widen the silence to everything. */
function requireOneTarget(ref: string | undefined, options: Options): void {
  const { kind, stack, all } = options;
  const targets = [ref, ...objectTypes.map((type) => options[type]), stack, all && 'all'];
  const given = targets.filter((one) => typeof one === 'string');
  const choices = 'an alert, --node, --service, --volume, --stack or --all';
  if ([...given, kind].includes('')) throw new UsageError('a name is empty: say what to silence');
  if (given.length > 1) throw new UsageError(`give only one of ${choices}`);
  if (given.length === 0 && kind === undefined)
    throw new UsageError(`say what to silence: give --kind, ${choices}`);
  if (kind !== undefined && ref !== undefined)
    throw new UsageError('an alert has its kind already: leave out --kind');
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        "Silenced alerts still appear in 'tsctl alert ls'. Those that are firing when the silence ends are sent " +
          'then. Prints the ID of the silence.',
      )
      .argument('[ALERT]', 'ID of an alert; stands for its kind and object')
      .option('--node <node>', 'silence the alerts of this node', once('--node'))
      .option('--service <service>', 'silence the alerts of this service', once('--service'))
      .option('--volume <volume>', 'silence the alerts of this volume', once('--volume'))
      .option(
        '--stack <stack>',
        'silence the alerts of this stack and its objects',
        once('--stack'),
      )
      .option('--all', 'silence the alerts of the whole cluster')
      .option(
        '--kind <kind>',
        "only alerts of this kind; see 'tsctl alert rule ls'",
        once('--kind'),
      )
      .option('--for <duration>', 'how long the silence lasts', '2h')
      .option('--comment <text>', 'why the alerts are silenced');
    addExamples(command, [
      "tsctl alert silence --node host2 --for 30m --comment 'new disk'",
      'tsctl alert silence --stack staging --kind deployment-failed --for 90d',
      'tsctl alert silence 3k8f0qz1m2ab',
    ]);
    command.action(async (ref: string | undefined, options: Options) => {
      requireOneTarget(ref, options);
      const objectType = objectTypes.find((type) => options[type] !== undefined);
      const request = {
        ref: ref ?? '',
        kind: options.kind ?? '',
        objectType: objectType ?? '',
        objectRef: (objectType && options[objectType]) ?? '',
        stack: options.stack ?? '',
        durationMs: parseDuration('--for', options.for),
        comment: options.comment ?? '',
      };
      const connection = await cli.connect();
      const { silence } = await connection.call(ControlService.createAlertSilence, request);
      cli.terminal.out(`${shortId(silence?.id ?? '')}\n`);
      if (request.stack === '') return;
      const stacks = await listStacks(connection);
      if (!stacks.some(({ stack }) => stack.name === request.stack))
        warner(cli)(`there is no stack ${request.stack} yet: see 'tsctl stack ls'`);
    });
  },
};
