/** Runs a test or hook of a release as a job, and removes it again. */
import { hasCode, messageOf } from '#lib';
import { ControlService } from '#proto';
import type { ServiceSpec } from '#proto';
import type { Connection } from '#client/connection';
import { listTasks } from '#client/lists';
import { lastOutput } from '#client/logs/last-output';
import { createOneOffJob, followOneOffJob } from '#client/one-off-job';
import { awaitRemoval } from '#client/progress/removal';
import { stackLabel, stackOf } from '#spec/stack-label';
import type { Cli } from '../cli.ts';
import { followService } from '../service/progress/follow.ts';

/** Detaches the job from the stack, whose next deployment would otherwise remove it. */
function withoutStackLabel(spec: ServiceSpec): ServiceSpec {
  const { [stackLabel]: _, ...labels } = spec.labels;
  return { ...spec, labels };
}

async function removeJob(cli: Cli, connection: Connection, ref: string): Promise<void> {
  try {
    const { service } = await connection.call(ControlService.getService, { ref });
    await connection.call(ControlService.removeService, { ref });
    if (service !== undefined) await awaitRemoval(cli, connection, service.id, cli.signal);
  } catch (error) {
    if (!hasCode(error, 'NOT_FOUND')) throw error;
  }
}

/** Prints the result; returns whether the job succeeded. */
export async function runJob(
  cli: Cli,
  connection: Connection,
  spec: ServiceSpec,
  timeoutMs: number,
  hasLogs: boolean,
): Promise<boolean> {
  const { name } = spec;
  // Clean up after an interrupted run.
  await removeJob(cli, connection, name);
  const { service } = await createOneOffJob(connection, {
    spec: withoutStackLabel(spec),
    stackAmong: () => stackOf(spec),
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
  await removeJob(cli, connection, id);
  return problem === '';
}
