/** The rules for the scheduled backups of volumes. Pure. */
import { durationText } from '#lib';
import type { Ms } from '#lib';
import type { Node, Volume } from '#proto';
import { dateOf } from '../../ingress/certificates/status.ts';
import type { ReadTransaction } from '../../store/types.ts';
import { isDown } from './nodes.ts';
import { hostOf, namesText, well } from './verdict.ts';
import type { Verdict, Verdicts } from './verdict.ts';

/** `nodes`: those that a backup needs. */
function backupFailed({ spec, lastBackup }: Volume, nodes: readonly Node[]): Verdict {
  if (!lastBackup?.error) return well;
  const name = spec?.name ?? '';
  // After a node has returned, only the next attempt shows whether anything else is wrong.
  const mayBeCause = (node: Node): boolean =>
    isDown(node) || (node.status?.changedAtMs ?? 0) > lastBackup.triedAtMs;
  return {
    condition: {
      isCritical: true,
      summary: `the backup of volume ${name} has failed`,
      cause: lastBackup.error,
      remedy: `check the destination in 'tsctl volume inspect ${name}'; the backup is tried again within 5 minutes`,
      isInhibited: nodes.some(mayBeCause),
    },
  };
}

export function judgeVolume(tx: ReadTransaction, volume: Volume, nowMs: Ms): Verdicts {
  const { spec, meta, nodeId, lastBackup } = volume;
  if (spec?.backup === undefined || nodeId === '' || volume.isFresh) return {};
  const { name, backup: policy } = spec;
  const nodes = [nodeId, policy.nodeId].flatMap((id) => tx.get('node', id) ?? []);
  const failed = backupFailed(volume, nodes);
  // Until the first attempt has ended, the last change is the one that has made a backup due.
  const firstDueMs = lastBackup === undefined ? meta?.updatedAtMs : meta?.createdAtMs;
  const overdueAtMs = (lastBackup?.atMs || (firstDueMs ?? 0)) + 2 * policy.periodMs;
  if (overdueAtMs > nowMs)
    return { 'backup-failed': failed, 'backup-overdue': { recheckAtMs: overdueAtMs } };
  const last = lastBackup?.atMs ? `the last one is of ${dateOf(lastBackup.atMs)}` : 'it has none';
  const down = namesText(nodes.filter(isDown).map(hostOf));
  const condition = {
    isCritical: true,
    summary: `the backup of volume ${name} is overdue`,
    cause: `one is due every ${durationText(policy.periodMs)}, and ${last}${down && `; node ${down} is down`}`,
    remedy: `see 'tsctl volume inspect ${name}'; 'tsctl volume backup ${name} FILE' makes a copy by hand`,
    sinceMs: overdueAtMs,
    isInhibited: failed.condition !== undefined && down === '',
  };
  return { 'backup-failed': failed, 'backup-overdue': { condition } };
}
