import { ClusterError, UsageError } from '#lib';
import { ControlService } from '#proto';
import type { CloneStackResponse } from '#proto';
import type { Connection } from '#client/connection';
import { nameOf } from '#client/lists';
import { awaitRunState } from '#client/stack/run-state';
import { asciiHost } from '#spec/service/route-url';
import { warner } from '../../cli.ts';
import type { Cli } from '../../cli.ts';
import type { CommandModule } from '../../command.ts';
import { addExamples, collect } from '../../flags/shared-flags.ts';
import { printChanges } from '../../stack/deploy-stack.ts';
import { stackDisplay } from '../../stack/progress-display.ts';
import { requireStarted } from '../../stack/run-state.ts';
import { awaitOperation } from '../../volume/follow-volume.ts';

interface Options {
  readonly route?: readonly string[];
  readonly share?: readonly string[];
  readonly start: boolean;
  readonly detach?: boolean;
  readonly quiet?: boolean;
}

function parseHosts(text: string): readonly [string, string] {
  const [, from, to] = /^([^=/\s]+)=([^=/\s]+)$/.exec(text) ?? [];
  if (from === undefined || to === undefined)
    throw new UsageError(
      `invalid --route ${JSON.stringify(text)}: use two host names, as in shop.example.com=staging.example.com`,
    );
  return [asciiHost(from), asciiHost(to)];
}

/** The managers take the steps; this only waits and shows progress. */
async function awaitClone(
  cli: Cli,
  connection: Connection,
  { stack, volumes }: CloneStackResponse,
  { start, quiet = false }: Options,
): Promise<void> {
  const name = stack?.name ?? '';
  for (const [at, volume] of volumes.entries()) {
    if (!quiet)
      cli.terminal.out(`Copying the data of ${nameOf(volume)} (${at + 1}/${volumes.length})\n`);
    await awaitOperation(cli, connection, volume, 'copied').catch((cause: unknown) => {
      if (!(cause instanceof ClusterError) || cause.details['operation'] === undefined) throw cause;
      throw new ClusterError(
        cause.code,
        `${cause.message}; stack ${name} stays stopped: remove it with 'tsctl stack rm --volumes ${name}'`,
      );
    });
  }
  const show = quiet || !start ? undefined : stackDisplay(cli, false);
  const action = start ? 'restart' : 'stop';
  const status = await awaitRunState(cli, connection, name, action, Infinity, show);
  await requireStarted(cli, connection, name, status);
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'Copies a stack as it runs now, with its data, secrets, configs and networks, and waits until the clone is ' +
          'healthy. The clone publishes no ports, its schedules are suspended, and its routes get its name in front ' +
          'of their hosts. It still reaches what its settings name outside the cluster, such as a database or a mail server.',
      )
      .argument('<STACK>', 'name of the stack')
      .argument('<NAME>', 'name of the new stack')
      .option(
        '--route <host=host>',
        "the clone's host for one of the original's (repeatable; default: NAME.HOST)",
        collect,
      )
      .option(
        '--share <name>',
        "an external network or volume, a volume with options, a path on the nodes, or the network 'host' that both stacks may use (repeatable)",
        collect,
      )
      .option('--no-start', 'leave the clone stopped, so that you can change its settings first')
      .option('-q, --quiet', 'suppress progress output')
      .option('-d, --detach', 'exit immediately instead of waiting for the data and the services');
    addExamples(command, [
      'tsctl stack clone shop staging',
      'tsctl stack clone --route shop.example.com=staging.example.com shop staging',
      '# Change a setting before anything runs',
      'tsctl stack clone --no-start shop staging',
    ]);
    command.action(async (ref: string, name: string, options: Options) => {
      const hosts = Object.fromEntries((options.route ?? []).map(parseHosts));
      const request = { ref, name, hosts, shared: options.share ?? [], isStopped: !options.start };
      const connection = await cli.connect();
      const answer = await connection.call(ControlService.cloneStack, request);
      answer.warnings.forEach(warner(cli));
      if (options.quiet !== true) {
        printChanges(cli, answer.changes);
        for (const host of new Set(Object.values(answer.stack?.origin?.hosts ?? {})))
          cli.terminal.out(`Creating routes for ${host}\n`);
      }
      try {
        if (options.detach !== true) await awaitClone(cli, connection, answer, options);
        cli.terminal.out(`${name}\n`);
      } catch (error) {
        if (!cli.signal.aborted) throw error;
        cli.terminal.out(
          `\nThe clone continues in the background.\nUse 'tsctl stack ps ${name}' to check progress.\n`,
        );
      }
    });
  },
};
