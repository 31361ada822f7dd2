/** Flags and output of `service logs` and `stack logs`. */
import type { Command } from 'commander';
import { ClusterError, UsageError, hasCode, messageOf } from '#lib';
import { ControlService, LogOptions, compileLogFilter } from '#proto';
import type { Task } from '#proto';
import { warner } from '../../cli.ts';
import type { Cli } from '../../cli.ts';
import type { Connection } from '#client/connection';
import { listNodes, listTasks } from '#client/lists';
import { parseInteger } from '#spec/scalars/integer';
import { collect } from '../../flags/shared-flags.ts';
import { parseSince } from '../../flags/since.ts';
import { refuseFlags } from '../unsupported-flags.ts';
import { LogPrinter } from './log-lines.ts';
import { mergedChunks, readLogs } from '#client/logs/log-stream';

export interface LogFlags {
  readonly follow?: boolean;
  readonly tail: string;
  readonly since?: string;
  readonly until?: string;
  readonly grep?: readonly string[];
  readonly timestamps?: boolean;
  readonly raw?: boolean;
  readonly resolve: boolean;
  readonly trunc: boolean;
  readonly taskIds: boolean;
}

export function addLogFlags(command: Command): void {
  command
    .option('-f, --follow', 'follow log output')
    .option('-n, --tail <n>', "number of lines to show from the end of each task's logs", 'all')
    .option(
      '--since <time>',
      'show logs since a timestamp (e.g. 2026-01-31T10:00:00) or relative time (e.g. 10m)',
    )
    .option('--until <time>', 'show logs before a timestamp or relative time')
    .option(
      '--grep <pattern>',
      'show only lines that match a regular expression (RE2); if repeated, any of them',
      collect,
    )
    .option('-t, --timestamps', 'show timestamps')
    .option('--raw', 'print logs unformatted, without task names')
    .option('--no-resolve', 'do not map IDs to names')
    .option('--no-trunc', 'do not truncate output')
    .option('--no-task-ids', 'do not include task IDs in the output');
  refuseFlags(command, { '--details': 'log lines have no extra attributes: omit it' });
}

/** `refs`: services and tasks. */
export async function printLogs(
  cli: Cli,
  connection: Connection,
  refs: readonly string[],
  options: LogFlags,
): Promise<void> {
  const { since, until, grep: patterns = [] } = options;
  const timeOf = (flag: string, text: string): number =>
    parseSince(flag, text, cli.clock, warner(cli));
  const request = LogOptions.create({
    follow: options.follow === true,
    isRaw: options.raw === true,
    sinceMs: since === undefined ? 0 : timeOf('--since', since),
    // 0 would mean no limit.
    untilMs: until === undefined ? 0 : Math.max(1, timeOf('--until', until)),
    grep: patterns.length > 1 ? patterns.map((one) => `(?:${one})`).join('|') : (patterns[0] ?? ''),
    ...(options.tail === 'all' ? {} : { tail: parseInteger('--tail', options.tail, 0, 1e9) }),
  });
  for (const grep of new Set([...patterns, request.grep]))
    await compileLogFilter({ ...request, grep }).catch((error: unknown) => {
      throw new UsageError(messageOf(error));
    });
  const printer = new LogPrinter({
    isRaw: options.raw === true,
    hasTimes: options.timestamps === true,
    hasNames: options.resolve,
    hasTaskIds: options.taskIds,
    isTruncated: options.trunc,
    hasColour: cli.terminal.hasColour,
  });
  const refresh = async (): Promise<void> => {
    printer.setNodes(await listNodes(connection));
    for (const ref of refs) printer.setTasks(await tasksFor(connection, ref));
  };
  if (options.raw !== true) await refresh();
  const streams = refs.map((ref) => readLogs(cli, connection, ref, request));
  let hasFailed = false;
  const reloadedFor = new Set<string>();
  try {
    for await (const chunk of mergedChunks(streams, request.follow, cli.signal)) {
      // The task was created later: reload the tasks once.
      if (options.raw !== true && !printer.knows(chunk) && !reloadedFor.has(chunk.taskId)) {
        reloadedFor.add(chunk.taskId);
        await refresh();
      }
      const { out, err } = printer.print(chunk);
      if (out.length > 0) cli.terminal.out(out);
      if (err.length > 0) cli.terminal.err(err);
      // With --follow, the request to the node is retried.
      hasFailed ||= chunk.error !== '' && !request.follow;
    }
  } catch (error) {
    if (!cli.signal.aborted) throw error;
  }
  if (hasFailed) throw new ClusterError('UNAVAILABLE', 'the logs of some nodes could not be read');
}

/** All tasks of the service, or the task itself. None if there is neither: nodes may have logs of a removed service. */
async function tasksFor(connection: Connection, ref: string): Promise<readonly Task[]> {
  try {
    return await listTasks(connection, { serviceRef: ref, includeHistory: true });
  } catch (error) {
    if (!hasCode(error, 'NOT_FOUND')) throw error;
  }
  try {
    const { task } = await connection.call(ControlService.getTask, { ref });
    return task === undefined ? [] : [task];
  } catch (error) {
    if (!hasCode(error, 'NOT_FOUND')) throw error;
    return [];
  }
}
