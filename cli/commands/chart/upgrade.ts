import { addReleaseFlags, installRelease } from '../../chart/install-release.ts';
import type { ReleaseFlags } from '../../chart/install-release.ts';
import { findRelease, requireRelease, valuesOf } from '#client/stack/release';
import type { CurrentRelease } from '#client/stack/release';
import { chartArgument } from '../../chart/source-flags.ts';
import { readValues } from '../../chart/value-flags.ts';
import { overlay } from '#spec/chart/values';
import type { Values } from '#spec/chart/values';
import { UsageError } from '#lib';
import { StackState } from '#proto';
import { warner } from '../../cli.ts';
import type { Cli } from '../../cli.ts';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';
import { withPlanCodes } from '../../plan/plan-change.ts';

interface Options extends ReleaseFlags {
  readonly install?: boolean;
  readonly resetValues?: boolean;
  readonly reuseValues?: boolean;
  readonly resetThenReuseValues?: boolean;
}

/** As in Helm, an upgrade without values keeps the release's values. */
function valuesAfter(current: CurrentRelease | undefined, given: Values, options: Options): Values {
  const { resetThenReuseValues = Object.keys(given).length === 0 } = options;
  const { resetValues = false, reuseValues = resetThenReuseValues } = options;
  if (current === undefined || resetValues || !reuseValues) return given;
  return overlay(valuesOf(current), given);
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'Upgrades a release to a new chart version or new values. If a service fails, the release is rolled back.',
      )
      .argument('<NAME>', 'name of the release')
      .argument('<CHART>', chartArgument)
      .option('-i, --install', 'install the release if it does not exist')
      .option(
        '--reuse-values',
        "reuse the values set for the release, on top of the new chart's defaults",
      )
      .option(
        '--reset-values',
        "reset values to the chart's defaults (default if values are given)",
      )
      .option('--reset-then-reuse-values', 'same as --reuse-values');
    addReleaseFlags(command);
    addExamples(command, [
      '# Show what would change, and on which nodes new tasks would run',
      'tsctl chart upgrade site charts/web --set replicas=5 --dry-run',
      'tsctl chart upgrade site charts/web --reuse-values --set replicas=5',
      'tsctl chart upgrade --install site oci://registry.example/charts/web',
    ]);
    command.action((name: string, reference: string, options: Options) =>
      withPlanCodes(options, () => upgrade(cli, name, reference, options)),
    );
  },
};

async function upgrade(cli: Cli, name: string, reference: string, options: Options): Promise<void> {
  if (options.resetValues === true && options.reuseValues === true)
    throw new UsageError('use either --reset-values or --reuse-values');
  const given = await readValues(cli, options);
  const connection = await cli.connect();
  const find = options.install === true ? findRelease : requireRelease;
  const current = await find(connection, name, options.namespace);
  const values = valuesAfter(current, given, options);
  const isImplied = options.reuseValues === undefined && options.resetThenReuseValues === undefined;
  const isReused = Object.keys(values).length > Object.keys(given).length;
  if (isImplied && isReused && current?.stack.status?.state === StackState.FAILED)
    warner(cli)(`reusing the values of the failed revision of ${name}: --reset-values drops them`);
  await installRelease(cli, connection, { name, reference, values, current }, options);
}
