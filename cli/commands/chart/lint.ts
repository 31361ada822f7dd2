import { ClusterError } from '#lib';
import { lintChart } from '#spec/chart/lint-chart';
import { addRegistryFlags, openSource } from '../../chart/source-flags.ts';
import type { SourceFlags } from '../../chart/source-flags.ts';
import { addValueFlags, readValues, chartEnvironment } from '../../chart/value-flags.ts';
import type { ValueFlags } from '../../chart/value-flags.ts';
import type { CommandModule } from '../../command.ts';
import { addExamples, ignoreRolesHelp } from '../../flags/shared-flags.ts';
import { resolve } from 'node:path';

interface Options extends Omit<SourceFlags, 'version'>, ValueFlags {
  readonly namespace?: string;
  readonly ignoreRoles?: boolean;
  readonly skipCrds?: boolean;
  readonly strict?: boolean;
  readonly quiet?: boolean;
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .argument('<CHART...>', 'chart directories or archives')
      .option('-n, --namespace <name>', 'namespace to render the charts for')
      .option('--ignore-roles', ignoreRolesHelp)
      .option('--skip-crds', "leave out the files in the chart's crds directory")
      .option('--strict', 'also fail on warnings')
      .option('--quiet', 'only print warnings and errors');
    addValueFlags(command);
    addRegistryFlags(command);
    addExamples(command, ['tsctl chart lint charts/web', 'tsctl chart lint --strict charts/*']);
    command.action(async (paths: readonly string[], options: Options) => {
      const values = await readValues(cli, options);
      let failed = 0;
      for (const path of paths) {
        const found = await lintChart(resolve(path), values, () => openSource(cli, path, options), {
          ...chartEnvironment,
          namespace: options.namespace,
          ignoresRoles: options.ignoreRoles === true,
          skipsCrds: options.skipCrds === true,
        });
        const isBad = found.some(
          ({ severity }) =>
            severity === 'ERROR' || (severity === 'WARNING' && options.strict === true),
        );
        if (isBad) failed++;
        const shown = found.filter(({ severity }) => options.quiet !== true || severity !== 'INFO');
        if (options.quiet === true && shown.length === 0) continue;
        const lines = shown.map(({ severity, text }) => `[${severity}] ${text}\n`).join('');
        cli.terminal.out(`==> Linting ${path}\n${lines}\n`);
      }
      const summary = `${paths.length} chart(s) linted, ${failed} chart(s) failed`;
      if (failed > 0) throw new ClusterError('INVALID_ARGUMENT', summary);
      if (options.quiet !== true) cli.terminal.out(`${summary}\n`);
    });
  },
};
