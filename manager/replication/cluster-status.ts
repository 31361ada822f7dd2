import { hasCode, messageOf } from '#lib';
import { GetClusterStatusResponse, ManagerMember, ManagerReport, ManagerState } from '#proto';
import type { Node } from '#proto';
import type { Store } from '../store/types.ts';
import { clusterVersionOf } from '../store/version-gate.ts';

/** Timeout of the request to each manager. */
export const reportDeadlineMs = 2_000;

/** Limits beyond which a manager is reported as slow, lagging or short of disk space. */
const lagMax = 1_000;
const fsyncMedianMaxMs = 100;
const diskFreeMinRatio = 0.05;
const diskFreeMinBytes = 1 << 30;

export interface ClusterStatusOptions {
  readonly clusterId: string;
  readonly store: Store;
  /** See `ReplicationStatus`. */
  readonly needsQuorum: boolean;
  /** The report of this manager. */
  readonly own: () => Promise<ManagerReport>;
  /** Rejects if the manager at `address` does not answer within `reportDeadlineMs`. */
  readonly ask: (address: string, signal: AbortSignal) => Promise<ManagerReport>;
}

/**
 * The status of all managers as seen from this one, which asks each of them directly and in
 * parallel. Works without a leader; takes at most twice `reportDeadlineMs`.
 */
export async function clusterStatus(
  options: ClusterStatusOptions,
  signal: AbortSignal,
): Promise<GetClusterStatusResponse> {
  const { store, ask } = options;
  const own = await options.own();
  const reports = new Map<number, ManagerReport>([[own.raftId, own]]);
  const askAll = async (members: readonly ManagerMember[]): Promise<void> => {
    const missing = members.filter((member) => !reports.has(member.raftId));
    const requests = missing.map(async (member) => {
      const node = store.view((tx) => tx.get('node', member.nodeId));
      const report = await ask(member.address, signal).catch((error: unknown) =>
        unreachableReport(member, node, unreachableReason(error)),
      );
      const isOther = report.state !== ManagerState.UNREACHABLE && report.raftId !== member.raftId;
      const why = 'does not answer: another manager is at its address';
      reports.set(member.raftId, isOther ? unreachableReport(member, node, why) : report);
    });
    await Promise.all(requests);
  };
  await askAll(own.members);
  // A manager that lags behind may have an outdated member list: use the leader's.
  const { members } = leaderOf([...reports.values()]) ?? own;
  await askAll(members);
  const rows = members.map((member) => reports.get(member.raftId) ?? own);
  const all = rows.length === 0 ? [own] : rows;
  const status = summary(options.clusterId, own, all, options.needsQuorum);
  return { ...status, clusterVersion: store.view(clusterVersionOf) };
}

/** A short reason, since the transport's own messages are long. */
function unreachableReason(error: unknown): string {
  const text = messageOf(error);
  if (/E(?:HOST|NET)UNREACH/.test(text))
    return 'does not answer: is the host running and reachable?';
  if (hasCode(error, 'DEADLINE_EXCEEDED'))
    return `does not answer within ${reportDeadlineMs / 1_000} s: is the host running and reachable?`;
  if (text.includes('ECONNREFUSED'))
    return "does not answer: nothing listens at its address: see 'tsctl info' there";
  return `does not answer: ${text}`;
}

function unreachableReport(
  member: ManagerMember,
  node: Node | undefined,
  why: string,
): ManagerReport {
  return ManagerReport.create({
    ...member,
    hostname: node?.description?.hostname ?? '',
    version: node?.description?.tesseraVersion ?? '',
    problems: [why],
  });
}

/** The leader of the highest term: a deposed one may not know yet. */
function leaderOf(reports: readonly ManagerReport[]): ManagerReport | undefined {
  return reports
    .filter((report) => report.state === ManagerState.LEADER)
    .toSorted((a, b) => b.term - a.term)[0];
}

/** Combines the reports; `rows` has one per manager. */
export function summary(
  clusterId: string,
  own: ManagerReport,
  rows: readonly ManagerReport[],
  needsQuorum = true,
): GetClusterStatusResponse {
  const leader = leaderOf(rows);
  const newest = leader?.commitIndex ?? Math.max(...rows.map((row) => row.commitIndex));
  const voterIds = new Set(
    (leader ?? own).members.filter((member) => member.isVoter).map((member) => member.raftId),
  );
  const reached = rows.filter((row) => isReachable(row) && voterIds.has(row.raftId)).length;
  const managers = rows.map((row) => {
    const lagEntries = isReachable(row) ? Math.max(0, newest - row.appliedIndex) : 0;
    return { ...row, lagEntries, problems: problemsOf({ ...row, lagEntries }) };
  });
  return GetClusterStatusResponse.create({
    clusterId,
    answeredBy: own.nodeId,
    managers: managers.toSorted((a, b) => (a.hostname < b.hostname ? -1 : 1)),
    voters: voterIds.size,
    votersReached: reached,
    quorum: needsQuorum ? Math.floor(voterIds.size / 2) + 1 : 1,
    leaderNodeId: leader?.nodeId ?? '',
  });
}

const isReachable = (row: ManagerReport): boolean => row.state !== ManagerState.UNREACHABLE;

/** Problems to report to the user; empty if there are none. */
function problemsOf(row: ManagerReport): readonly string[] {
  if (!isReachable(row)) return row.problems;
  const problems = [...row.problems];
  if (row.leaderNodeId === '' && row.problems.length === 0) problems.push('no leader known');
  if (row.state === ManagerState.LEARNER) problems.push('has no vote yet');
  if (row.lagEntries > lagMax) problems.push(`${row.lagEntries} entries behind`);
  if (row.fsyncMedianMs > fsyncMedianMaxMs)
    problems.push(`slow disk: ${Math.round(row.fsyncMedianMs)} ms per write`);
  const { diskFreeBytes: free, diskTotalBytes: total } = row;
  if (total > 0 && free < Math.min(total * diskFreeMinRatio, diskFreeMinBytes))
    problems.push('disk nearly full');
  return problems;
}
