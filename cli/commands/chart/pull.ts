import { join } from 'node:path';
import { unpackChart } from '#client/checkout/chart-archive-io';
import { writeArchive, writeChartFolder } from '../../chart/chart-files-io.ts';
import { readChart } from '#spec/chart/chart';
import { addSourceFlags, pullSource, sourceOf } from '../../chart/source-flags.ts';
import type { SourceFlags } from '../../chart/source-flags.ts';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';

interface Options extends SourceFlags {
  readonly destination: string;
  readonly untar?: boolean;
  readonly untardir: string;
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .argument(
        '<CHART>',
        'oci://REGISTRY/PATH/NAME, a name in --repo, or REPO/NAME after helm repo add',
      )
      .option('-d, --destination <dir>', 'directory to write the archive to', '.')
      .option('--untar', 'unpack the archive')
      .option('--untardir <dir>', 'directory to unpack into, relative to the destination', '.');
    addSourceFlags(command);
    addExamples(command, [
      'tsctl chart pull oci://registry.example/charts/web --version ^1.2',
      'tsctl chart pull oci://registry.example/charts/web --untar',
      'tsctl chart pull redis --repo https://charts.example',
    ]);
    command.action(async (reference: string, options: Options) => {
      const { archive, name, digest } = await pullSource(
        cli,
        sourceOf(reference, options),
        options,
      );
      const files = await unpackChart(name, archive);
      const { metadata } = await readChart(name, files, unpackChart);
      if (options.untar === true) {
        const folder = join(options.destination, options.untardir, metadata.name);
        await writeChartFolder(folder, files);
      } else
        await writeArchive(
          join(options.destination, `${metadata.name}-${metadata.version}.tgz`),
          archive,
        );
      cli.terminal.out(`Pulled: ${name}\nDigest: ${digest}\n`);
    });
  },
};
