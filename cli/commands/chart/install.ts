import { ClusterError } from '#lib';
import { StackState } from '#proto';
import { addReleaseFlags, installRelease } from '../../chart/install-release.ts';
import type { ReleaseFlags } from '../../chart/install-release.ts';
import { findRelease } from '#client/stack/release';
import { chartArgument } from '../../chart/source-flags.ts';
import { readValues } from '../../chart/value-flags.ts';
import type { Cli } from '../../cli.ts';
import type { CommandModule } from '../../command.ts';
import { addExamples } from '../../flags/shared-flags.ts';
import { withPlanCodes } from '../../plan/plan-change.ts';

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        'Installs a chart and waits until all its services are healthy. If one fails, everything that was installed is removed.',
      )
      .argument('<NAME>', 'name of the new release')
      .argument('<CHART>', chartArgument);
    addReleaseFlags(command);
    addExamples(command, [
      'tsctl chart install site charts/web --set replicas=3',
      'tsctl chart install site oci://registry.example/charts/web --version ^1.2',
      '# A public Helm chart',
      'tsctl chart install db postgresql --repo https://charts.example -n shop',
    ]);
    command.action((name: string, reference: string, options: ReleaseFlags) =>
      withPlanCodes(options, () => install(cli, name, reference, options)),
    );
  },
};

async function install(
  cli: Cli,
  name: string,
  reference: string,
  options: ReleaseFlags,
): Promise<void> {
  const values = await readValues(cli, options);
  const connection = await cli.connect();
  const current = await findRelease(connection, name, options.namespace);
  const isLeftOver =
    current?.stack.status?.state === StackState.FAILED && current.stack.lastGoodRevision === 0;
  if (current !== undefined && !isLeftOver)
    throw new ClusterError(
      'ALREADY_EXISTS',
      `release ${name} already exists: use 'tsctl chart upgrade' or choose another name`,
    );
  await installRelease(cli, connection, { name, reference, values, current }, options);
}
