import { LocalService } from '#proto';
import { UsageError } from '#lib';
import type { CommandModule } from '../../command.ts';
import { purge, requireThisHost } from '../../cluster/purge-io.ts';
import { addExamples } from '../../flags/shared-flags.ts';

interface Options {
  readonly force?: boolean;
  readonly purge?: boolean;
  readonly volumes?: boolean;
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        "Stops the tasks on this node and deletes its cluster state. Run 'tsctl node drain --wait NODE' first if it has volumes.",
      )
      .option(
        '-f, --force',
        'leave even if the cluster would lose quorum, or the only copy of a volume',
      )
      .option(
        '--purge',
        'also stop tesserad, and delete its containers, images, networks, firewall rules and files from this host',
      )
      .option('--volumes', 'with --purge: also delete the volumes');
    addExamples(command, ['tsctl leave', 'tsctl leave --force', 'tsctl leave --purge --volumes']);
    command.action(async (options: Options) => {
      if (options.volumes === true && options.purge !== true)
        throw new UsageError('--volumes requires --purge');
      const connection = await cli.connect();
      const info = options.purge === true ? await connection.call(LocalService.info) : undefined;
      if (info !== undefined) requireThisHost(connection.target, info);
      const { warnings } = await connection.call(
        LocalService.leave,
        { force: options.force === true },
        { deadlineMs: 60_000 },
      );
      for (const warning of warnings) cli.terminal.err(`tsctl: warning: ${warning}\n`);
      cli.terminal.out('Node left the cluster.\n');
      if (info !== undefined)
        purge(cli.installDir, info, options.volumes === true ? 'delete' : 'keep');
    });
  },
};
