/** `stack stop`, `stack start` and `stack restart`. The managers take the steps; this only waits and shows progress. */
import type { Command } from 'commander';
import { ClusterError } from '#lib';
import { ControlService, StackRunStatus } from '#proto';
import type { Cli } from '../cli.ts';
import { addWaitFlags, timeoutOf } from '../service/progress/wait-flags.ts';
import type { WaitFlags } from '../service/progress/wait-flags.ts';
import type { Connection } from '#client/connection';
import { lastOutput } from '#client/logs/last-output';
import { stackDisplay } from './progress-display.ts';
import type { Action } from '#client/stack/run-state';
import { awaitRunState } from '#client/stack/run-state';

interface Options extends WaitFlags {
  readonly quiet?: boolean;
}

/** FAILED_PRECONDITION if a service has failed, after the output of its task. */
export async function requireStarted(
  cli: Cli,
  connection: Connection,
  name: string,
  { failedService, failedTaskId, message }: StackRunStatus,
): Promise<void> {
  if (failedService === '') return;
  const output = failedTaskId === '' ? [] : await lastOutput(cli, connection, failedTaskId);
  for (const line of output) cli.terminal.err(`${line}\n`);
  throw new ClusterError(
    'FAILED_PRECONDITION',
    `stack ${name} has not started completely: service ${failedService} failed: ${message}; see 'tsctl stack ps ${name}'`,
  );
}

async function run(cli: Cli, ref: string, action: Action, options: Options): Promise<void> {
  // An invalid timeout is reported before anything is stopped.
  const timeoutMs = timeoutOf(options);
  const show = options.quiet === true ? undefined : stackDisplay(cli, false);
  const connection = await cli.connect();
  const { stack } =
    action === 'start'
      ? await connection.call(ControlService.startStack, { ref })
      : await connection.call(ControlService.stopStack, { ref, isRestart: action === 'restart' });
  const name = stack?.name ?? ref;
  try {
    const status =
      options.detach === true
        ? StackRunStatus.create()
        : await awaitRunState(cli, connection, name, action, timeoutMs, show);
    await requireStarted(cli, connection, name, status);
    cli.terminal.out(`${name}\n`);
  } catch (error) {
    if (!cli.signal.aborted) throw error;
    cli.terminal.out(
      `\nThe ${action} continues in the background.\nUse 'tsctl stack ps ${name}' to check progress.\n`,
    );
  }
}

/** Adds the argument, the flags and the action. */
export function addRunAction(command: Command, cli: Cli, action: Action): void {
  command
    .argument('<STACK>', 'name of the stack')
    .option('-q, --quiet', 'suppress progress output');
  addWaitFlags(command, 'exit immediately instead of waiting for the services');
  command.action((ref: string, options: Options) => run(cli, ref, action, options));
}
