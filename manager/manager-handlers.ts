import type { Basics } from '#lib';
import type {
  AuthenticationService,
  AuditService,
  CertificateAuthorityService,
  ControlService,
  Handlers,
  HistoryService,
  ManagerReport,
  RaftMembershipService,
} from '#proto';
import type { ImageIndex } from '#scheduler';
import { authenticationHandlers } from './access/auth/handlers.ts';
import { providerAccess } from './access/auth/oidc/login-handlers.ts';
import { certificateHandlers, makeJoinToken } from './trust/ca/index.ts';
import type { CertificateSigner } from './trust/ca/index.ts';
import type { Alerts } from './monitoring/alerts/index.ts';
import { auditedLogins } from './access/audit/index.ts';
import type { AuditLog } from './access/audit/index.ts';
import { auditServiceHandlers, controlHandlers } from './api/index.ts';
import type { PackBackup } from './api/index.ts';
import { dispatcherHandlers } from './leader/dispatcher/index.ts';
import type { Dispatcher, DispatcherHandlers } from './leader/dispatcher/index.ts';
import { clusterStatus } from './replication/cluster-status.ts';
import { managerReport } from './replication/manager-report.ts';
import type { DiskUsage } from './replication/manager-report.ts';
import type { History } from './monitoring/history/index.ts';
import { BlobFinder } from './images/index.ts';
import type { ReportedImages } from './images/index.ts';
import type { MembershipClient } from './replication/join-group.ts';
import { membershipHandlers } from './replication/membership-handlers.ts';
import type { Membership } from './replication/membership.ts';
import type { Replication } from './replication/replication.ts';
import { transportHandlers } from './replication/raft/transport-handlers.ts';
import type { RaftReceiver } from './replication/raft/transport-handlers.ts';
import type { Store } from './store/types.ts';
import type { AgentRequestRouter } from './base/agent-requests/index.ts';
import type { Calculations } from './autoscaler/index.ts';

/** The handlers of all services of a manager. */
export interface ManagerHandlers {
  readonly control: Handlers<typeof ControlService>;
  readonly authentication: Handlers<typeof AuthenticationService>;
  readonly audit: Handlers<typeof AuditService>;
  readonly history?: Handlers<typeof HistoryService> | undefined;
  readonly dispatcher: DispatcherHandlers;
  readonly certificates: Handlers<typeof CertificateAuthorityService>;
  readonly raftTransport: RaftReceiver;
  readonly raftMembership: Handlers<typeof RaftMembershipService>;
}

export interface ManagerHandlersOptions extends Basics {
  readonly nodeId: string;
  readonly clusterId: string;
  readonly storeVersion: number;
  /** host:port of this manager. */
  readonly address: string;
  readonly client: MembershipClient;
  readonly diskUsage?: (() => Promise<DiskUsage>) | undefined;
  readonly store: Store;
  readonly audit: AuditLog;
  readonly history: History | undefined;
  readonly calculations: Calculations;
  readonly alerts: Alerts | undefined;
  readonly signer: CertificateSigner;
  readonly storeName?: string;
  readonly dispatcher: Dispatcher;
  readonly work: AgentRequestRouter;
  readonly images: ImageIndex;
  readonly reportedImages: ReportedImages;
  readonly replicator: Replication;
  readonly membership: Membership;
  readonly image: () => AsyncIterable<Uint8Array>;
  readonly packBackup: PackBackup;
  readonly canRemoveManager: (nodeId: string) => string | undefined;
}

/** host:port of every manager, the leader first. */
function addressesOf(replicator: Replication): readonly string[] {
  const { members } = replicator.status();
  const leaderFirst = members.toSorted((a, b) => Number(b.isLeader) - Number(a.isLeader));
  return leaderFirst.map((member) => member.address);
}

export function managerHandlers(options: ManagerHandlersOptions): ManagerHandlers {
  const { replicator, membership, random, client } = options;
  const blobs = new BlobFinder(options);
  const report = (): Promise<ManagerReport> => managerReport(options);
  const managerAddresses = (): readonly string[] => addressesOf(replicator);
  const providers = providerAccess(options.clock);
  return {
    authentication: auditedLogins(options.audit, options.store, (store) =>
      authenticationHandlers({ ...options, store, managerAddresses, providers }),
    ),
    control: controlHandlers({
      ...options,
      blobs,
      managerStatus: () =>
        replicator.status().members.map(({ raftId, isLeader, isReachable, isSilent }) => ({
          raftId,
          isLeader,
          reachable: isReachable,
          isSilent,
        })),
      needsQuorum: () => replicator.status().needsQuorum,
      managerAddress: (nodeId) =>
        replicator.status().members.find((member) => member.nodeId === nodeId)?.address,
      canRemoveManager: options.canRemoveManager,
      expectRestart: options.dispatcher.expectRestart,
      handOver: () => membership.handOver(),
      clusterStatus: (signal) =>
        clusterStatus(
          {
            ...options,
            needsQuorum: replicator.status().needsQuorum,
            own: report,
            ask: (address, until) => client.report(address, until),
          },
          signal,
        ),
      makeSuccessor: (request) => options.signer.makeSuccessor(request),
      makeToken: (_role, rootCa) => makeJoinToken(rootCa.digest, random),
    }),
    audit: auditServiceHandlers(options.audit),
    history: options.history?.handlers,
    dispatcher: dispatcherHandlers({
      ...options,
      blobs,
      leaderAddress: () => replicator.status().leader?.address,
    }),
    certificates: certificateHandlers({
      ...options,
      log: options.log.child({ module: 'ca' }),
      managerAddresses,
    }),
    raftTransport: transportHandlers({
      ...options,
      log: options.log.child({ module: 'raft' }),
      addressOf: (id) => replicator.addressOf(id),
    }),
    raftMembership: membershipHandlers(membership, report, options.store),
  };
}
