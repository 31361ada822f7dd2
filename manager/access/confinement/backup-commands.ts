/** A stored backup command has the rights of its author, also in services that are deployed later. Pure. */
import { ClusterError, hasCode } from '#lib';
import type { Task, Volume } from '#proto';
import type { ReadTransaction, WriteTransaction } from '../../store/types.ts';
import { requireExec } from './changes.ts';
import type { Change } from './changes.ts';
import { Rights } from './rights.ts';
import { unscoped } from '../../store/unscoped.ts';

/** Records the caller's grants with each command that it has set. They outlast its credential, which may be that of one job. */
export function recordCommandAuthors(
  tx: WriteTransaction,
  { subject }: Rights,
  changes: readonly Change[],
): void {
  for (const change of changes.filter(({ table }) => table === 'volume')) {
    const { before, after } = change as Change<'volume'>;
    const { command = '' } = after?.spec?.backup ?? {};
    if (after !== undefined && command !== '' && command !== before?.spec?.backup?.command)
      tx.update('volume', { ...after, commandGrants: subject.grants });
  }
}

/** PERMISSION_DENIED if the author of the volume's command could not enter the task. */
export function requireCommandAuthor(tx: ReadTransaction, volume: Volume, task: Task): void {
  const { commandGrants: grants, spec } = volume;
  if (grants.length === 0) return;
  const author = { kind: 'user', name: '', grants } as const;
  try {
    requireExec(new Rights(unscoped(tx), author, () => undefined), task);
  } catch (cause) {
    if (!hasCode(cause, 'PERMISSION_DENIED')) throw cause;
    throw new ClusterError(
      'PERMISSION_DENIED',
      `service ${task.serviceName} has more rights than the author of the backup command of volume ${spec?.name}: somebody who may enter its tasks must review the command, remove it with --backup-command '', and set it again`,
      { cause },
    );
  }
}
