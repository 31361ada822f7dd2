import { hasCode } from '#lib';
import { ControlService } from '#proto';
import type { CommandModule } from '../command.ts';
import { filtered, matchesLabel } from '../flags/filters.ts';
import { addExamples, collect } from '../flags/shared-flags.ts';
import { listVolumes, nameOf } from '../volume/volumes.ts';

interface Options {
  readonly all?: boolean;
  readonly dryRun?: boolean;
  readonly filter?: readonly string[];
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'Deletes volumes that no service uses, including their data. By default, only volumes that were created ' +
          'automatically for services are removed, e.g. for slots that no longer exist.',
      )
      .option('-a, --all', "also remove volumes created with 'tsctl volume create'")
      .option('--dry-run', 'only print which volumes would be removed')
      .option(
        '--filter <label=key[=value]>',
        'only remove volumes with this label (repeatable)',
        collect,
      )
      .option('-f, --force', 'accepted for compatibility: there is no confirmation prompt');
    addExamples(command, ['tsctl volume prune --dry-run', 'tsctl volume prune --all']);
    command.action(async (options: Options) => {
      const connection = await cli.connect();
      const candidates = filtered(await listVolumes(connection), options.filter, {
        label: ({ spec }, value) => matchesLabel(spec?.labels ?? {}, value),
      }).filter(({ isAutomatic }) => isAutomatic || options.all === true);
      for (const volume of candidates) {
        const { id: ref } = volume;
        const { services } = await connection.call(ControlService.getVolume, { ref });
        if (services.length > 0) continue;
        try {
          if (options.dryRun !== true) await connection.call(ControlService.removeVolume, { ref });
        } catch (error) {
          // A service started using it in the meantime.
          if (hasCode(error, 'FAILED_PRECONDITION')) continue;
          throw error;
        }
        cli.terminal.out(`${nameOf(volume)}\n`);
      }
    });
  },
};
