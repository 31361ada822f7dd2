/** Deploys a stack spec, from Compose files or from a chart, and waits for the deployment to succeed or fail. */
import { ClusterError } from '#lib';
import { ControlService, StackChangeKind } from '#proto';
import type { DeployStackRequest, StackChange, StackSpec } from '#proto';
import type { Cli } from '../cli.ts';
import type { Connection } from '#client/connection';
import { findClosedRoute } from '#client/stack/closed-routes';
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
  if (!cli.signal.aborted) await requireOpenRoutes(cli, connection, spec, started);
}

/** FAILED_PRECONDITION for a route that does not answer. The deployment is undone if it has changed that service. */
async function requireOpenRoutes(
  cli: Cli,
  connection: Connection,
  { name, services }: StackSpec,
  started: StartedDeployment & { readonly changes: readonly StackChange[] },
): Promise<void> {
  const closed = await findClosedRoute(cli, connection, services);
  if (closed === undefined) return;
  const isCause = started.changes.some(
    (one) =>
      one.type === 'service' && one.name === closed.service && one.kind === StackChangeKind.UPDATED,
  );
  const failure = (text: string): ClusterError =>
    new ClusterError('FAILED_PRECONDITION', `stack ${name} ${text}`);
  if (!isCause || !started.hasGood || started.keepsFailed)
    throw failure(`is deployed, but ${closed.text}: correct the route's port and deploy again`);
  const request = { ref: name, revision: started.revision };
  const { stack } = await connection.call(ControlService.rollbackStack, request);
  const { spec } = await connection.call(ControlService.getStack, { ref: name });
  const restored = (spec?.services ?? []).map((one) => one.name);
  const rollback = { ...started, revision: stack?.revision ?? 0, services: restored };
  await awaitDeployment(cli, connection, rollback, true);
  throw failure(`not deployed: ${closed.text}; the previous version was restored`);
}
