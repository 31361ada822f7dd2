import { ClusterError } from '#lib';
import { requireRelease } from '#client/stack/release';
import { addNamespaceFlag } from '../../chart/release-flags.ts';
import type { NamespaceFlag } from '../../chart/release-flags.ts';
import { runJob } from '../../chart/run-job.ts';
import type { CommandModule } from '../../command.ts';
import { parseDuration } from '#spec/scalars/duration';
import { addExamples } from '../../flags/shared-flags.ts';

interface Options extends NamespaceFlag {
  readonly logs?: boolean;
  readonly timeout: string;
}

export const command: CommandModule = {
  configure(command, cli) {
    command
      .description(
        "Runs a release's tests, one at a time: the test hooks of a Kubernetes chart, or the services in templates/tests.",
      )
      .argument('<NAME>', 'name of the release')
      .option('--logs', 'also print the output of tests that succeed')
      .option('--timeout <duration>', 'time to wait for each test', '5m');
    addNamespaceFlag(command);
    addExamples(command, ['tsctl chart test site', 'tsctl chart test --logs site']);
    command.action(async (name: string, options: Options) => {
      const timeoutMs = parseDuration('--timeout', options.timeout) || Infinity;
      const connection = await cli.connect();
      const { tests } = (await requireRelease(connection, name, options.namespace)).spec;
      if (tests.length === 0) throw new ClusterError('NOT_FOUND', `release ${name} has no tests`);
      let failed = 0;
      for (const test of tests)
        if (!(await runJob(cli, connection, test, timeoutMs, options.logs === true))) failed++;
      if (failed > 0)
        throw new ClusterError(
          'FAILED_PRECONDITION',
          `${failed} of ${tests.length} tests of release ${name} failed`,
        );
    });
  },
};
