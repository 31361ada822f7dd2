import { ControlService } from '#proto';
import { warner } from '../cli.ts';
import type { Cli } from '../cli.ts';
import type { Connection } from '#client/connection';
import { awaitDeployment, printChanges } from './deploy-stack.ts';

export interface RollbackOptions {
  /** 0 = the previous successful revision. */
  readonly toRevision: number;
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
  { toRevision, revision, isDetached, isQuiet, onStarted }: RollbackOptions,
): Promise<void> {
  const answer = await connection.call(ControlService.rollbackStack, { ref, toRevision, revision });
  answer.warnings.forEach(warner(cli));
  if (!isQuiet) printChanges(cli, answer.changes);
  await onStarted?.();
  if (isDetached) return;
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
