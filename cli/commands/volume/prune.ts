import { hasCode } from '#lib';
import { ControlService } from '#proto';
import type { Volume } from '#proto';
import type { CommandModule } from '../../command.ts';
import { confirm } from '../../output/confirm.ts';
import { filtered, matchesLabel } from '../../flags/filters.ts';
import { addExamples, collect } from '../../flags/shared-flags.ts';
import { listVolumes, nameOf } from '#client/lists';
import { policies, policyLabel } from '#spec/namespace';

interface Options {
  readonly all?: boolean;
  readonly dryRun?: boolean;
  readonly force?: boolean;
  readonly filter?: readonly string[];
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'Deletes the cluster volumes of removed services, including their data. By default, only volumes that were ' +
          'created automatically are removed. Volumes of existing services and stacks are kept, even if those are ' +
          "scaled down or stopped: remove them with 'tsctl volume rm'.\n\nIn a terminal, it asks before it deletes.",
      )
      .option(
        '-a, --all',
        "also remove the volumes of removed stacks, and those of 'tsctl volume create'",
      )
      .option('--dry-run', 'only print which volumes would be removed')
      .option(
        '--filter <label=key[=value]>',
        'only remove volumes with this label (repeatable)',
        collect,
      )
      .option('-f, --force', 'do not ask for confirmation');
    addExamples(command, ['tsctl volume prune --dry-run', 'tsctl volume prune --all']);
    command.action(async (options: Options) => {
      const connection = await cli.connect();
      const candidates = filtered(await listVolumes(connection), options.filter, {
        label: ({ spec }, value) => matchesLabel(spec?.labels ?? {}, value),
      }).filter(
        ({ isAutomatic, spec }) =>
          (isAutomatic || options.all === true) && spec?.labels[policyLabel] !== policies.keep,
      );
      const unused: Volume[] = [];
      for (const volume of candidates) {
        const { services, stack } = await connection.call(ControlService.getVolume, {
          ref: volume.id,
        });
        if (services.length === 0 && stack === '') unused.push(volume);
      }
      const names = unused.map((volume) => `  ${nameOf(volume)}\n`).join('');
      if (unused.length > 0 && options.dryRun !== true && options.force !== true)
        await confirm(cli, `These volumes and their data will be deleted:\n${names}Continue?`);
      for (const volume of unused) {
        const request = { ref: volume.id, isPruning: true };
        try {
          if (options.dryRun !== true) await connection.call(ControlService.removeVolume, request);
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
