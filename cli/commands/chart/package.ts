import { join } from 'node:path';
import { packChart } from '#client/checkout/chart-archive-io';
import { writeArchive } from '../../chart/chart-files-io.ts';
import { withVersions } from '#spec/chart/chart';
import { addRegistryFlags, openSource } from '../../chart/source-flags.ts';
import type { SourceFlags } from '../../chart/source-flags.ts';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';
import { forEach } from '../../output/inspect.ts';

interface Options extends Omit<SourceFlags, 'version'> {
  readonly destination: string;
  readonly version?: string;
  readonly appVersion?: string;
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .argument('<DIR...>', 'chart directories')
      .option('-d, --destination <dir>', 'directory to write the archive to', '.')
      .option('--version <version>', 'override the version in Chart.yaml')
      .option('--app-version <version>', 'override the appVersion in Chart.yaml');
    addRegistryFlags(command);
    addExamples(command, [
      '# Write web-1.0.0.tgz, including all dependencies',
      'tsctl chart package charts/web',
    ]);
    command.action(
      async (folders: readonly string[], { version, appVersion, ...options }: Options) => {
        await forEach(cli, folders, async (folder) => {
          const chart = withVersions(await openSource(cli, folder, options), {
            version,
            appVersion,
          });
          const { name, version: packed } = chart.metadata;
          const path = join(options.destination, `${name}-${packed}.tgz`);
          await writeArchive(path, await packChart(chart));
          cli.terminal.out(`Successfully packaged chart and saved it to: ${path}\n`);
        });
      },
    );
  },
};
