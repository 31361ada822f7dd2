/** Deploys a stack spec, from Compose files or from a chart, and waits for the deployment to succeed or fail. */
import { StackChangeKind } from '#proto';
import type { DeployStackRequest, StackChange, StackSpec } from '#proto';
import type { Cli } from '../cli.ts';
import type { Connection } from '#client/connection';
import { requireOpenRoutes } from '#client/stack/closed-routes';
import { followStack } from '#client/stack/follow-stack';
import { deploymentFailure, lateStackWarnings, startDeployment } from '#client/stack/deploy-stack';
import type { StartedDeployment } from '#client/stack/deploy-stack';
import { stackDisplay } from './progress-display.ts';
import { warner } from '../cli.ts';

export interface DeployOptions extends Partial<Omit<DeployStackRequest, 'spec'>> {
  readonly isDetached: boolean;
  readonly isQuiet: boolean;
}

const verbs: Readonly<Record<StackChangeKind, string>> = {
  [StackChangeKind.UNCHANGED]: '',
  [StackChangeKind.CREATED]: 'Creating',
  [StackChangeKind.UPDATED]: 'Updating',
  [StackChangeKind.REMOVED]: 'Removing',
};

export function printChanges(cli: Cli, changes: readonly StackChange[]): void {
  const changed = changes.filter(({ kind }) => kind !== StackChangeKind.UNCHANGED);
  for (const { kind, type, name } of changed) cli.terminal.out(`${verbs[kind]} ${type} ${name}\n`);
  if (changed.length === 0) cli.terminal.out('Nothing has changed\n');
}

/** Waits for a deployment that has already started. If it fails, prints the failed task's output. Ctrl-C detaches. */
export async function awaitDeployment(
  cli: Cli,
  connection: Connection,
  deployment: StartedDeployment,
  isQuiet: boolean,
): Promise<void> {
  const show = stackDisplay(cli, isQuiet);
  const ended = await followStack(cli, connection, deployment, show).catch((error: unknown) => {
    if (!cli.signal.aborted) throw error;
    cli.terminal.out(
      `\nThe deployment continues in the background.\nUse 'tsctl stack ps ${deployment.name}' to check progress.\n`,
    );
  });
  if (ended === undefined) return;
  const failure = deploymentFailure(deployment, ended.status);
  if (failure === undefined) return;
  for (const line of ended.output) cli.terminal.err(`${line}\n`);
  throw failure;
}

export async function deployStack(
  cli: Cli,
  connection: Connection,
  spec: StackSpec,
  { isDetached, isQuiet, ...request }: DeployOptions,
): Promise<void> {
  const warn = warner(cli);
  const started = await startDeployment(cli, connection, spec, request);
  for (const warning of started.warnings) warn(warning);
  if (!isQuiet) printChanges(cli, started.changes);
  if (isDetached) return;
  await awaitDeployment(cli, connection, started, isQuiet);
  for await (const warning of lateStackWarnings(connection, started)) warn(warning);
  if (!cli.signal.aborted) await requireOpenRoutes(cli, connection, spec);
}
