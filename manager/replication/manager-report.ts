import { ManagerMember, ManagerReport, ManagerState } from '#proto';
import type { GatewayProblem } from '#proto';
import type { Store } from '../store/types.ts';
import type { ReplicationStatus } from './replication-status.ts';
import type { Replication } from './replication.ts';

/** Size of the replicated log and free space on its disk, bytes. */
export interface DiskUsage {
  readonly logBytes: number;
  readonly snapshotBytes: number;
  readonly freeBytes: number;
  readonly totalBytes: number;
}

/** The HTTP API of a manager. */
export interface GatewayStatus {
  /** Undefined unless it is listening. */
  readonly port: number | undefined;
  /** Why it is not, if it should be. */
  readonly problem: GatewayProblem | undefined;
}

export interface ReporterOptions {
  readonly gatewayStatus?: (() => GatewayStatus) | undefined;
  readonly nodeId: string;
  /** host:port of this manager. */
  readonly address: string;
  /** The highest cluster version that this manager supports. */
  readonly storeVersion: number;
  readonly store: Store;
  readonly replicator: Replication;
  /** Omitted if there is no real disk. */
  readonly diskUsage?: (() => Promise<DiskUsage>) | undefined;
}

function stateOf(status: ReplicationStatus, isVoter: boolean, isCandidate: boolean): ManagerState {
  if (status.isLeader) return ManagerState.LEADER;
  if (!isVoter) return ManagerState.LEARNER;
  return isCandidate ? ManagerState.CANDIDATE : ManagerState.FOLLOWER;
}

/** The status of this manager, leader or not; mostly empty before its log is open. */
export async function managerReport(options: ReporterOptions): Promise<ManagerReport> {
  const { nodeId, address, store, replicator, storeVersion } = options;
  const usage = await options.diskUsage?.();
  const description = store.view((tx) => tx.get('node', nodeId)?.description);
  const status = replicator.status();
  const logStatus = replicator.logStatus?.();
  const { port: gatewayPort, problem } = options.gatewayStatus?.() ?? {};
  const base = {
    gatewayPort,
    gatewayProblem: problem,
    problems: problem === undefined ? [] : [problem.text],
    nodeId,
    address,
    storeVersion,
    hostname: description?.hostname ?? '',
    version: description?.tesseraVersion ?? '',
    logBytes: usage?.logBytes ?? 0,
    snapshotBytes: usage?.snapshotBytes ?? 0,
    diskFreeBytes: usage?.freeBytes ?? 0,
    diskTotalBytes: usage?.totalBytes ?? 0,
  };
  const { members, raftId, leader } = status;
  if (members.length === 0)
    return ManagerReport.create({ ...base, raftId, problems: ['not a member yet'] });
  const isVoter = members.some((member) => member.raftId === raftId && member.isVoter);
  return ManagerReport.create({
    ...base,
    ...logStatus,
    raftId,
    isVoter,
    state: stateOf(status, isVoter, logStatus?.isCandidate ?? false),
    term: status.term,
    leaderNodeId: leader?.nodeId ?? '',
    members: members.map((member) => ManagerMember.create(member)),
  });
}
