/** The rules for volumes and their scheduled backups. Pure. */
import { durationText } from '#lib';
import type { Ms } from '#lib';
import { NodeState, isMissing } from '#proto';
import type { Node, Volume } from '#proto';
import { dateOf } from '../../../ingress/certificates/status.ts';
import type { ReadTransaction } from '../../../store/types.ts';
import { isDown } from './nodes.ts';
import { endedBy, hostOf, namesText, well } from './verdict.ts';
import type { Verdict, Verdicts } from './verdict.ts';

/** `nodes`: those that a backup needs. */
function backupFailed({ spec, lastBackup, lastCheck }: Volume, nodes: readonly Node[]): Verdict {
  const failed = [lastBackup, lastCheck].find((one) => one?.error);
  if (failed === undefined) return { isUndecided: lastBackup === undefined };
  const name = spec?.name ?? '';
  // After a node has returned, only the next attempt shows whether anything else is wrong.
  const mayBeCause = (node: Node): boolean =>
    isDown(node) || (node.status?.changedAtMs ?? 0) > failed.triedAtMs;
  const isCheck = failed === lastCheck;
  return {
    condition: {
      isCritical: true,
      summary: isCheck
        ? `the backups of volume ${name} have failed their check`
        : `the backup of volume ${name} has failed`,
      cause: failed.error,
      remedy: isCheck
        ? `repair the repository with restic, or start a new one with 'tsctl volume update --backup-to NODE:/PATH ${name}'; it is checked again within an hour`
        : `check the destination in 'tsctl volume inspect ${name}'; the backup is tried again within 5 minutes`,
      isInhibited: nodes.some(mayBeCause),
    },
  };
}

function judgeBackups(tx: ReadTransaction, volume: Volume, nowMs: Ms): Verdicts {
  const { spec, meta, nodeId, lastBackup } = volume;
  if (spec?.backup === undefined)
    return endedBy(['backup-failed', 'backup-overdue'], 'its backups were turned off');
  if (nodeId === '' || volume.isFresh)
    return { 'backup-failed': { isUndecided: true }, 'backup-overdue': { isUndecided: true } };
  const { name, backup: policy } = spec;
  const nodes = [nodeId, policy.nodeId].flatMap((id) => tx.get('node', id) ?? []);
  const failed = backupFailed(volume, nodes);
  // Until the first attempt has ended, the last change is the one that has made a backup due.
  const firstDueMs = lastBackup === undefined ? meta?.updatedAtMs : meta?.createdAtMs;
  const overdueAtMs = (lastBackup?.atMs || (firstDueMs ?? 0)) + 2 * policy.periodMs;
  if (overdueAtMs > nowMs) {
    const overdue = { isUndecided: !lastBackup?.atMs, recheckAtMs: overdueAtMs };
    return { 'backup-failed': failed, 'backup-overdue': overdue };
  }
  const last = lastBackup?.atMs ? `the last one is of ${dateOf(lastBackup.atMs)}` : 'it has none';
  const down = namesText(nodes.filter(isDown).map(hostOf));
  const byHand = nodes.some((node) => node.id === nodeId && !isDown(node))
    ? `; 'tsctl volume backup ${name} FILE' makes a copy by hand`
    : '';
  const condition = {
    isCritical: true,
    summary: `the backup of volume ${name} is overdue`,
    cause: `one is due every ${durationText(policy.periodMs)}, and ${last}${down && `; node ${down} is down`}`,
    remedy: `see 'tsctl volume inspect ${name}'${byHand}`,
    sinceMs: overdueAtMs,
    isInhibited: failed.condition !== undefined && down === '',
  };
  return { 'backup-failed': failed, 'backup-overdue': { condition } };
}

/** While its node is down, that is the alert. */
function volumeMissing(tx: ReadTransaction, volume: Volume): Verdict {
  const node = tx.get('node', volume.nodeId);
  const name = volume.spec?.name ?? '';
  const missing = (cause: string, remedy: string): Verdict => ({
    condition: {
      isCritical: true,
      summary: `the data of volume ${name} is missing`,
      cause,
      remedy: `${remedy}, or restore a backup with 'tsctl volume restore ${name} FILE'`,
    },
  });
  if (volume.search !== undefined)
    return missing(
      'it has not been located since the cluster was restored',
      'start or join the hosts that may have it',
    );
  if (volume.nodeId === '' || volume.isFresh) return well;
  if (node === undefined)
    return missing('its node was removed from the cluster', 'join that host again');
  if (!isMissing(volume, node)) return { isUndecided: node.status?.state !== NodeState.READY };
  return missing(`node ${hostOf(node)} no longer has it`, 'mount its disk again');
}

export const judgeVolume = (tx: ReadTransaction, volume: Volume, nowMs: Ms): Verdicts => ({
  ...judgeBackups(tx, volume, nowMs),
  'volume-missing': volumeMissing(tx, volume),
});
