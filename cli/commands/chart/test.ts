import { ClusterError, hasCode, messageOf } from '#lib';
import { ControlService } from '#proto';
import type { ServiceSpec } from '#proto';
import { requireRelease } from '#client/stack/release';
import type { Cli } from '../../cli.ts';
import { listTasks } from '#client/lists';
import type { Connection } from '#client/connection';
import { addNamespaceFlag } from '../../chart/release-flags.ts';
import type { NamespaceFlag } from '../../chart/release-flags.ts';
import type { CommandModule } from '../../command.ts';
import { parseDuration } from '#spec/scalars/duration';
import { addExamples } from '../../flags/shared-flags.ts';
import { awaitRemoval } from '#client/progress/removal';
import { followService } from '../../service/progress/follow.ts';
import { createOneOffJob, followOneOffJob } from '#client/one-off-job';
import { stackLabel } from '#spec/stack-label';
import { lastOutput } from '#client/logs/last-output';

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
        if (!(await runTest(cli, connection, test, timeoutMs, options.logs === true))) failed++;
      if (failed > 0)
        throw new ClusterError(
          'FAILED_PRECONDITION',
          `${failed} of ${tests.length} tests of release ${name} failed`,
        );
    });
  },
};

/** Detaches the test from the stack, whose next deployment would otherwise remove it. */
function withoutStackLabel(spec: ServiceSpec): ServiceSpec {
  const { [stackLabel]: _, ...labels } = spec.labels;
  return { ...spec, labels };
}

async function removeTest(cli: Cli, connection: Connection, ref: string): Promise<void> {
  try {
    const { service } = await connection.call(ControlService.getService, { ref });
    await connection.call(ControlService.removeService, { ref });
    if (service !== undefined) await awaitRemoval(cli, connection, service.id, cli.signal);
  } catch (error) {
    if (!hasCode(error, 'NOT_FOUND')) throw error;
  }
}

/** Prints the result; returns whether the test passed. */
async function runTest(
  cli: Cli,
  connection: Connection,
  spec: ServiceSpec,
  timeoutMs: number,
  hasLogs: boolean,
): Promise<boolean> {
  const { name } = spec;
  // Clean up after an interrupted run.
  await removeTest(cli, connection, name);
  const { service } = await createOneOffJob(connection, {
    spec: withoutStackLabel(spec),
    stackAmong: () => spec.labels[stackLabel] ?? '',
  });
  const id = service?.id ?? '';
  let problem = '';
  try {
    const options = {
      isQuiet: true,
      timeoutMs,
      ...(service === undefined ? {} : { changed: service }),
    };
    await followService(cli, connection, id, options);
  } catch (error) {
    problem = messageOf(error);
  }
  cli.signal.throwIfAborted();
  const [task] = await followOneOffJob(connection, service?.spec, () =>
    listTasks(connection, { serviceRef: id, includeHistory: true }),
  );
  const lines =
    task === undefined || (problem === '' && !hasLogs)
      ? []
      : await lastOutput(cli, connection, task.id);
  cli.terminal.out(`${name}: ${problem === '' ? 'succeeded' : `failed: ${problem}`}\n`);
  for (const line of lines) cli.terminal.out(`${line}\n`);
  await removeTest(cli, connection, id);
  return problem === '';
}
