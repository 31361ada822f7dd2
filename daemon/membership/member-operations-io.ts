/** Administrative operations on a cluster node; most of them restart its manager. */
import { ClusterError, messageOf, sleep } from '#lib';
import { signingRoot, trustBundle } from '#manager/trust/ca/root-rotation';
import { certificateLifeDefaultMs } from '#manager/trust/ca/signer';
import { GetManagerReportRequest, ManagerState, NodeRole, RaftMembershipService } from '#proto';
import type { ManagerReport } from '#proto';
import { callUnary } from '#proto/rpc';
import type { CertificateFactory } from './create-cluster.ts';
import type { ManagerServer } from '../manager/manager-server-io.ts';
import type { NodeFiles, NodeRecord } from '../node-files/node-record.ts';
import type { TlsMaterial } from '../tls/peer-identity.ts';
import type { AddressChange, Basics, ChannelFor, ManagerPart } from '../interfaces.ts';
import { forcedNotes, refuseWithQuorum } from './quorum-recovery.ts';
import { managerDown } from '../errors.ts';

const reportDeadlineMs = 2_000;
/** How long to wait until the managers have stored a new address. */
const addressWaitMs = 15_000;
const pollMs = 50;

/** What these operations need from `Member`. */
export interface MemberContext extends Basics {
  readonly record: NodeRecord;
  /** Why the manager is not running; empty if it is. */
  readonly error: string;
  readonly files: NodeFiles;
  readonly certificates: CertificateFactory;
  readonly signal: AbortSignal;
  readonly channelFor: ChannelFor;
  host(): ManagerServer | undefined;
  stopHost(): Promise<void>;
  startManager(): Promise<void>;
  useRecord(record: NodeRecord): Promise<void>;
  useMaterial(material: TlsMaterial): Promise<void>;
  restartAgent(): Promise<void>;
}

/** See docs/internals/decisions/0006-sole-survivor.md. FAILED_PRECONDITION while a majority answers, unless forced. */
export async function forceNewCluster(
  context: MemberContext,
  isForced: boolean,
): Promise<readonly string[]> {
  const host = context.host();
  if (host === undefined) throw managerDown(context.error);
  const call = { caller: { kind: 'local' }, address: '', signal: context.signal } as const;
  if (!isForced) refuseWithQuorum(await host.control.getClusterStatus({}, call));
  await host.manager.forceNewCluster();
  await context.stopHost();
  await context.startManager();
  const manager = context.host()?.manager;
  if (manager !== undefined) await signOwn(context, manager);
  return forcedNotes(manager?.forced);
}

/** The remaining manager has the CA key and signs its own certificate: the current one may have expired. */
async function signOwn(context: MemberContext, manager: ManagerPart): Promise<void> {
  const { certificates, clock } = context;
  const { nodeId, clusterId } = context.record;
  const cluster = manager.store.view((tx) => tx.get('cluster', clusterId));
  const root = signingRoot(cluster);
  if (cluster === undefined || root === undefined) return;
  const { keyPem, csrDer } = await certificates.makeKeyAndRequest();
  const certificatePem = await certificates.signer.sign({
    root,
    csrDer,
    nodeId,
    clusterId,
    role: NodeRole.MANAGER,
    nowMs: clock.now(),
    lifeMs: cluster.spec?.certificateLifeMs || certificateLifeDefaultMs,
  });
  await context.useMaterial({ keyPem, certificatePem, rootPem: trustBundle(cluster) });
}

/** FAILED_PRECONDITION when the log is not damaged, or no other manager is the leader: this log may be the last copy. */
export async function rejoin(context: MemberContext): Promise<readonly string[]> {
  if (context.host() !== undefined)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      "this manager is running and its log is not damaged: there is nothing to repair (see 'tsctl cluster status')",
    );
  const { managerAddresses, advertiseAddress } = context.record;
  await requireLeaderElsewhere(
    context,
    managerAddresses.filter((address) => address !== advertiseAddress),
  );
  const { path, removed } = await context.files.moveRaftLogAside(context.clock.now());
  context.log.warn('damaged log moved aside', { path, removed });
  await context.startManager();
  return [
    `The damaged log was moved to ${path}: delete it when it is no longer needed.`,
    ...removed.map((old) => `Deleted an older damaged log: ${old}.`),
    'This manager has rejoined the others under a new Raft ID, and its state is up to date.',
  ];
}

/** Without a quorum the other managers cannot add this one: then its log must not be moved aside. */
async function requireLeaderElsewhere(
  context: MemberContext,
  others: readonly string[],
): Promise<void> {
  if (others.length === 0)
    throw new ClusterError(
      'FAILED_PRECONDITION',
      "there are no other managers to rejoin: restore a backup ('tsctl leave --force', then 'tsctl init --restore FILE')",
    );
  const reports = await Promise.all(others.map((address) => reportOf(context, address)));
  const answered = reports.filter((report) => report !== undefined);
  const hasLeader = answered.some((report) => report.state === ManagerState.LEADER);
  if (hasLeader) return;
  throw new ClusterError(
    'QUORUM_AT_RISK',
    `${answered.length} of the ${others.length} other managers respond and none of them is the leader: without a quorum they cannot add this manager. Start them first, or recover from one of them ('tsctl init --force-new-cluster' there). The log of this manager was not changed`,
  );
}

async function reportOf(
  context: MemberContext,
  address: string,
): Promise<ManagerReport | undefined> {
  const { getManagerReport } = RaftMembershipService;
  const request = GetManagerReportRequest.create();
  const limits = { deadlineMs: reportDeadlineMs, signal: context.signal };
  return callUnary(context.channelFor(address), getManagerReport, request, limits).catch(
    () => undefined,
  );
}

/** Changes the addresses of this node. If its manager cannot start with them, the old ones are restored. */
export async function updateAddress(
  context: MemberContext,
  change: AddressChange,
): Promise<readonly string[]> {
  const before = context.record;
  const next = changedRecord(before, change);
  const isManager = before.role === NodeRole.MANAGER;
  if (isManager) await context.stopHost();
  await context.useRecord(next);
  try {
    if (isManager) await context.startManager();
  } catch (error) {
    await context.useRecord(before);
    await context.startManager().catch((again: unknown) => {
      context.log.error('manager failed to start at its old address', {
        reason: messageOf(again),
      });
    });
    throw error;
  }
  await context.restartAgent();
  if (!isManager) return ['This node now connects to its managers at the given addresses.'];
  const isKnown = await addressIsKnown(context, next.advertiseAddress);
  return [
    isKnown
      ? 'The managers have stored the new address and send it to all connected nodes.'
      : 'The other managers do not have the new address yet: they get it as soon as a majority of them is reachable.',
    "On nodes that were down, or that know only this manager, run 'tsctl cluster update-address --manager ADDRESS'.",
  ];
}

function changedRecord(before: NodeRecord, change: AddressChange): NodeRecord {
  const advertiseAddress = change.advertiseAddress ?? before.advertiseAddress;
  const listenAddress = change.listenAddress ?? before.listenAddress;
  const known = change.managerAddresses ?? before.managerAddresses;
  const managerAddresses = known.map((address) =>
    address === before.advertiseAddress ? advertiseAddress : address,
  );
  return { ...before, advertiseAddress, listenAddress, managerAddresses };
}

async function addressIsKnown(context: MemberContext, address: string): Promise<boolean> {
  const { clock, record, signal } = context;
  const until = clock.monotonic() + addressWaitMs;
  while (clock.monotonic() < until) {
    const store = context.host()?.manager.store;
    const node = store?.view((tx) => tx.get('node', record.nodeId));
    if (node?.managerStatus?.address === address) return true;
    await sleep(clock, pollMs, signal);
  }
  return false;
}
