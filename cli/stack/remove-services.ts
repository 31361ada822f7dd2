import { ControlService } from '#proto';
import type { ServiceSpec } from '#proto';
import type { Connection } from '#client/connection';
import { listServices } from '#client/lists';
import { awaitRemoval } from '#client/progress/removal';
import { unlessMissing } from '#client/stack/deployed-stack';
import { isInStack } from '#spec/stack-label';
import type { Cli } from '../cli.ts';
import { timeoutOf, untilRemoved } from '../service/progress/wait-flags.ts';
import type { WaitFlags } from '../service/progress/wait-flags.ts';

/** Removes those of these services that still exist in the stack. */
export async function removeServices(
  cli: Cli,
  connection: Connection,
  stack: string,
  specs: readonly ServiceSpec[],
  flags: WaitFlags,
): Promise<void> {
  const names = new Set(specs.map(({ name }) => name));
  const ids = (await listServices(connection)).services
    .filter(({ spec }) => isInStack(spec, stack) && names.has(spec.name))
    .map(({ id }) => id);
  for (const ref of ids)
    await unlessMissing(connection.call(ControlService.removeService, { ref }));
  if (flags.detach === true) return;
  const wait = async (signal: AbortSignal): Promise<void> => {
    for (const id of ids) await awaitRemoval(cli, connection, id, signal);
  };
  const describe = (): string => `the tasks of ${stack} have not all stopped`;
  await untilRemoved(cli, 'tsctl service ls', timeoutOf(flags), wait, describe);
}
