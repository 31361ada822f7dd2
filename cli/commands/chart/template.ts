import { ClusterError, UsageError } from '#lib';
import { globExpression } from '#spec/chart/chart-functions-io';
import type { CommandModule } from '../../command.ts';
import { checkValues } from '#spec/chart/check-values';
import { kubeVersion } from '#spec/chart/capabilities';
import { manifestsOf } from '#spec/chart/manifests';
import { renderChart } from '#spec/chart/render-chart';
import type { RenderedChart, RenderedFile } from '#spec/chart/render-chart';
import { resolveValues } from '#spec/chart/resolve-values';
import { addSourceFlags, chartArgument, openSource } from '../../chart/source-flags.ts';
import type { SourceFlags } from '../../chart/source-flags.ts';
import { addValueFlags, chartEnvironment, readValues } from '../../chart/value-flags.ts';
import type { ValueFlags } from '../../chart/value-flags.ts';
import { addExamples, collect } from '../../flags/shared-flags.ts';
import { printData } from '../../output/safe-terminal.ts';

interface Options extends SourceFlags, ValueFlags {
  readonly showOnly?: readonly string[];
  readonly isUpgrade?: boolean;
  readonly skipTests?: boolean;
  readonly hooks?: boolean;
  readonly includeCrds?: boolean;
  readonly namespace?: string;
  readonly kubeVersion?: string;
  readonly apiVersions?: readonly string[];
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .argument('<NAME|CHART>', 'name of the release (default release-name)')
      .argument('[CHART]', chartArgument)
      .option(
        '-s, --show-only <template>',
        'only show this file, e.g. templates/web.yaml or charts/*/templates/* (repeatable)',
        collect,
      )
      .option('--is-upgrade', 'render as an upgrade (sets .Release.IsUpgrade)')
      .option('--skip-tests', 'omit tests from the output')
      .option('--no-hooks', 'omit the hooks and tests of a Kubernetes chart')
      .option('--include-crds', "also show the files in the chart's crds directory")
      .option('-n, --namespace <namespace>', 'namespace of the release (default "default")')
      .option(
        '--kube-version <version>',
        `render for this version of Kubernetes (default ${kubeVersion})`,
      )
      .option(
        '-a, --api-versions <versions>',
        'add to .Capabilities.APIVersions, e.g. monitoring.coreos.com/v1 (repeatable)',
        collect,
      );
    addValueFlags(command);
    addSourceFlags(command);
    addExamples(command, [
      'tsctl chart template shop charts/web --set replicas=3',
      '# Show the whole project in canonical form',
      'tsctl chart template charts/web | tsctl stack config -c -',
    ]);
    command.action(async (first: string, second: string | undefined, options: Options) => {
      const [name, reference] = second === undefined ? ['release-name', first] : [first, second];
      const values = await readValues(cli, options);
      const resolved = resolveValues(await openSource(cli, reference, options), values);
      await checkValues(resolved);
      const isUpgrade = options.isUpgrade === true;
      const release = {
        name,
        namespace: options.namespace,
        revision: isUpgrade ? 2 : 1,
        isUpgrade,
      };
      const rendered = renderChart(resolved, release, {
        ...chartEnvironment,
        kubeVersion: options.kubeVersion,
        apiVersions: options.apiVersions?.flatMap((one) => one.split(',')),
      });
      const [files, others] = [documentsOf(rendered, options), rendered.files];
      if (options.showOnly !== undefined) {
        for (const one of options.showOnly) {
          const pattern = globExpression(one);
          const found = [...files, ...others].filter(
            ({ path }) => path === one || pattern.test(path.slice(resolved.name.length + 1)),
          );
          if (found.length === 0)
            throw new UsageError(`--show-only ${one}: the chart renders no such file`);
          for (const file of found)
            printData(cli.terminal, others.includes(file) ? file.text : shown(file));
        }
        return;
      }
      if (files.length === 0)
        throw new ClusterError('INVALID_ARGUMENT', `${reference} renders nothing`);
      printData(cli.terminal, files.map(shown).join(''));
    });
  },
};

function documentsOf(
  { format, documents, tests, crds }: RenderedChart,
  { skipTests = false, hooks: hasHooks = true, includeCrds = false }: Options,
): readonly RenderedFile[] {
  if (format === 'compose') return skipTests ? documents : [...documents, ...tests];
  const isShown = (hook: string): boolean => hasHooks && !(skipTests && hook.startsWith('test'));
  const manifests = manifestsOf(documents).filter(({ hooks }) => hooks.every(isShown));
  return includeCrds ? [...crds, ...manifests] : manifests;
}

/** As a document of a YAML stream. */
const shown = ({ path, text }: RenderedFile): string =>
  `---\n# Source: ${path}\n${text.replace(/^\s*---\s*\n/, '').trim()}\n`;
