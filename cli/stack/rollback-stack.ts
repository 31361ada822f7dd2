import { ClusterError } from '#lib';
import { ControlService, StackRunState, parseSnapshotId } from '#proto';
import type { RollbackStackResponse } from '#proto';
import { nameOf } from '#client/lists';
import { awaitRunState } from '#client/stack/run-state';
import { warner } from '../cli.ts';
import type { Cli } from '../cli.ts';
import type { Connection } from '#client/connection';
import { awaitDeployment, printChanges } from './deploy-stack.ts';
import { awaitOperation } from '../volume/follow-volume.ts';
import { stackDisplay } from './progress-display.ts';
import { requireStarted } from './run-state.ts';

export interface RollbackOptions {
  /** 0 = the previous successful revision. */
  readonly toRevision: number;
  readonly restoresData?: boolean;
  readonly isDetached: boolean;
  readonly isQuiet: boolean;
  /** The revision that the stack must still have. */
  readonly revision?: number | undefined;
  /** Runs before the services are awaited, since they may need it. */
  readonly onStarted?: () => Promise<void>;
}

/** Restores an earlier revision of a stack, and waits until its services are healthy. */
export async function rollbackStack(
  cli: Cli,
  connection: Connection,
  ref: string,
  { toRevision, revision, restoresData = false, isDetached, isQuiet, onStarted }: RollbackOptions,
): Promise<void> {
  const answer = await connection.call(ControlService.rollbackStack, {
    ref,
    toRevision,
    revision,
    restoresData,
  });
  if (restoresData && answer.volumes.length === 0)
    throw new ClusterError(
      'UNIMPLEMENTED',
      'the services are being rolled back, but no data is: the managers have a version without snapshots',
    );
  answer.warnings.forEach(warner(cli));
  if (!isQuiet) printChanges(cli, answer.changes);
  for (const volume of isQuiet ? [] : answer.volumes) {
    const { name } = parseSnapshotId(volume.operation?.snapshot ?? '') ?? {};
    cli.terminal.out(`Restoring volume ${nameOf(volume)} from snapshot ${name}\n`);
  }
  await onStarted?.();
  if (isDetached) return;
  if (restoresData) return awaitRestart(cli, connection, answer, isQuiet);
  const { spec, stack } = await connection.call(ControlService.getStack, { ref });
  const deployment = {
    name: stack?.name ?? ref,
    revision: answer.stack?.revision ?? 0,
    services: (spec?.services ?? []).map(({ name }) => name),
    hasGood: true,
    keepsFailed: false,
  };
  await awaitDeployment(cli, connection, deployment, isQuiet);
}

/** The stack stops, gets its data, and starts again unless it was stopped before. */
async function awaitRestart(
  cli: Cli,
  connection: Connection,
  { stack, volumes }: RollbackStackResponse,
  isQuiet: boolean,
): Promise<void> {
  const name = stack?.name ?? '';
  for (const volume of volumes)
    await awaitOperation(cli, connection, volume, `restored, and stack ${name} stays stopped`);
  if (stack?.runStatus?.state !== StackRunState.RESTARTING) return;
  const show = isQuiet ? undefined : stackDisplay(cli, false);
  await requireStarted(
    cli,
    connection,
    name,
    await awaitRunState(cli, connection, name, 'restart', Infinity, show),
  );
}
