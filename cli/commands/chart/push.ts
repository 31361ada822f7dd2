import { packChart, unpackChart } from '#client/checkout/chart-archive-io';
import { chartBytesMax } from '#client/checkout/chart-folder-io';
import { isFolder } from '../../chart/chart-files-io.ts';
import { pushChart } from '../../chart/chart-registry-io.ts';
import { readChart } from '#spec/chart/chart';
import { addRegistryFlags, openSource, registryAccess } from '../../chart/source-flags.ts';
import type { SourceFlags } from '../../chart/source-flags.ts';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';
import { readDataFile } from '#lib/text-file-io';

export const command: CommandModule = {
  configure(command, cli) {
    command
      .argument('<CHART>', "chart directory, or an archive from 'tsctl chart package'")
      .argument('<REGISTRY>', 'oci://REGISTRY[/PATH]; the chart name is appended');
    addRegistryFlags(command);
    addExamples(command, [
      'docker login registry.example',
      'tsctl chart push web-1.0.0.tgz oci://registry.example/charts',
    ]);
    command.action(async (path: string, registry: string, options: SourceFlags) => {
      const archive = (await isFolder(path))
        ? await packChart(await openSource(cli, path, options))
        : await readDataFile(path, { bytesMax: chartBytesMax, signal: cli.signal });
      const { metadata } = await readChart(path, await unpackChart(path, archive), unpackChart);
      const access = await registryAccess(cli, options);
      const { name, digest } = await pushChart(archive, metadata, registry, access);
      cli.terminal.out(`Pushed: ${name}\nDigest: ${digest}\n`);
    });
  },
};
