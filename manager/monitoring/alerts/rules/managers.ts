/** The rules for the group of managers and for its root certificate. Pure. */
import type { Ms } from '#lib';
import { dateOf } from '../../../ingress/certificates/status.ts';
import type { MemberStatus, ReplicationStatus } from '../../../replication/replication-status.ts';
import type { ReadTransaction } from '../../../store/types.ts';
import { dayMs } from '../kinds.ts';
import { diskNote, isDown } from './nodes.ts';
import { hostOf, namesText, well } from './verdict.ts';
import type { Verdict, Verdicts } from './verdict.ts';

/** Whether a manager answers is not in the store, so it is polled. */
const pollMs: Ms = 5_000;
const rootWarningMs: Ms = 30 * dayMs;

export type Managers = Pick<ReplicationStatus, 'members' | 'needsQuorum'>;

const isLost = ({ isReachable, isSilent }: MemberStatus): boolean => !isReachable || isSilent;

const nodesOf = (tx: ReadTransaction, members: readonly MemberStatus[]) =>
  members.flatMap(({ nodeId }) => tx.get('node', nodeId) ?? []);

/** A single manager is a choice, and raises no alert. But it does not end one, since no manager may fail then either. */
function quorumAtRisk(tx: ReadTransaction, managers: Managers, hasFired: boolean): Verdict {
  const voters = managers.members.filter(({ isVoter }) => isVoter);
  const lost = voters.filter(isLost);
  const reachable = voters.length - lost.length;
  const needed = managers.needsQuorum ? Math.floor(voters.length / 2) + 1 : 1;
  if (reachable > needed || (voters.length < 2 && !hasFired)) return well;
  const summary = 'the cluster would stop if one more manager were lost';
  if (lost.length === 0) {
    const cause = `it has only ${voters.length === 1 ? 'one manager' : 'two managers, and needs both'}`;
    const remedy = `add ${voters.length === 1 ? 'managers' : 'a third'} with 'tsctl node promote NODE'`;
    return { condition: { summary, cause, remedy } };
  }
  const nodes = nodesOf(tx, lost);
  const downSince = nodes.filter(isDown).map(({ status }) => status?.changedAtMs ?? 0);
  const hosts = nodes.map(hostOf);
  const condition = {
    isCritical: true,
    summary,
    cause: `${reachable} of ${voters.length} managers can be reached, and ${namesText(hosts) || 'the others'} cannot${nodes.map(diskNote).join('')}`,
    remedy: `see 'tsctl cluster status', and bring them back; or replace them with 'tsctl node demote ${hosts.join(' ') || 'NODE'}', then 'tsctl node promote NODE'`,
    // The time of node-down, so that a lost manager is one message.
    sinceMs: downSince.length === lost.length ? Math.max(...downSince) : undefined,
  };
  return { condition };
}

/** The node of such a manager still sends heartbeats, as when its log is damaged or cannot be written. */
function managerDown(tx: ReadTransaction, { members }: Managers, quorum: Verdict): Verdict {
  const lost = nodesOf(tx, members.filter(isLost));
  const nodes = lost.filter((node) => !isDown(node));
  if (nodes.length === 0) return { isUndecided: lost.length > 0 };
  const hosts = namesText(nodes.map(hostOf));
  return {
    condition: {
      summary: `the manager on ${hosts} does not answer`,
      cause: `the leader cannot replicate to it, although its node is not down${nodes.map(diskNote).join('')}`,
      remedy: `see 'tsctl cluster status', and 'tsctl info' on ${hosts}`,
      isInhibited: quorum.condition?.isCritical === true,
    },
  };
}

export function judgeManagers(
  tx: ReadTransaction,
  managers: Managers,
  hasFired: boolean,
  nowMs: Ms,
): Verdicts {
  const quorum = quorumAtRisk(tx, managers, hasFired);
  const recheckAtMs = managers.members.length > 1 || hasFired ? nowMs + pollMs : Infinity;
  return {
    'quorum-at-risk': { ...quorum, recheckAtMs },
    'manager-down': managerDown(tx, managers, quorum),
  };
}

/** `endMs`: when the root certificate expires. */
export function rootExpiring(endMs: Ms, nowMs: Ms): Verdict {
  if (endMs - rootWarningMs > nowMs) return { recheckAtMs: endMs - rootWarningMs };
  return {
    condition: {
      isCritical: true,
      summary: "the cluster's root certificate expires soon",
      cause: `it ends on ${dateOf(endMs)}, and with it the certificates of all nodes`,
      remedy: "run 'tsctl swarm ca --rotate'; 'tsctl info' shows which nodes a rotation waits for",
    },
  };
}
