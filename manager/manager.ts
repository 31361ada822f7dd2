import { ClusterError, hasCode, messageOf, sleep } from '#lib';
import type { Ms } from '#lib';
import type { Task } from '#proto';
import { ImageIndex } from '#scheduler';
import { ImageCopier, ImagePruner, ReportedImages } from './images/index.ts';
import type { MemberId } from 'raft-ts';
import { credentialReaper } from './access/auth/credential-reaper.ts';
import { askProxy } from './base/agent-requests/ask-proxy.ts';
import { AddressLoop, observeAddresses } from './ingress/addresses/index.ts';
import { Alerts } from './monitoring/alerts/index.ts';
import { AuditLog } from './access/audit/index.ts';
import { History, OutputCollector } from './monitoring/history/index.ts';
import { loginRefresher } from './access/auth/oidc/login-refresher.ts';
import { RootRotator } from './trust/ca/root-rotator.ts';
import { joinGroup } from './replication/join-group.ts';
import type { LoopDependencies, LoopFactories } from './base/loops/leader-loops.ts';
import { Leadership } from './replication/leadership.ts';
import { managerHandlers } from './manager-handlers.ts';
import type { ManagerHandlers } from './manager-handlers.ts';
import { assertTransition } from './base/tasks/task-transitions.ts';
import { CanaryWatcher } from './leader/orchestrator/index.ts';
import { requireCommandAuthor } from './access/confinement/index.ts';
import { Dispatcher } from './leader/dispatcher/index.ts';
import { Demand } from './ingress/demand.ts';
import { loadMember, newRaftId, saveMember } from './replication/member-file.ts';
import type { MemberRecord } from './replication/member-file.ts';
import { followLeader } from './replication/follow-leader.ts';
import { ForceNewCluster } from './replication/force-new-cluster.ts';
import type { ForceNewClusterResult } from './replication/force-new-cluster.ts';
import { followSnapshotInterval } from './replication/raft/snapshot-interval.ts';
import { removalRisk } from './replication/replication-status.ts';
import type { ReplicationStatus } from './replication/replication-status.ts';
import { Membership } from './replication/membership.ts';
import { watchDisk } from './replication/disk-watch.ts';
import { RaftReplicator } from './replication/raft/raft-replicator.ts';
import type { MemberAddress } from './replication/raft-wire.ts';
import type { Replication } from './replication/replication.ts';
import { leavingMembers, RoleManager } from './replication/role-manager.ts';
import { ClusterVersionUpdater } from './replication/cluster-version-updater.ts';
import { ClusterStore } from './store/cluster-store.ts';
import { storeVersion } from './store/stored-versions.ts';
import type { AnyObject, Store, Subscription, TableName } from './store/types.ts';
import {
  NodeTransfers,
  MirrorLoop,
  StandbyLoop,
  VolumeBackups,
  VolumeMover,
  backupRequests,
  relayAddress,
  observeVolumes,
  snapshotSchedule,
} from './volumes/index.ts';
import { AgentRequestRouter, hostsIn } from './base/agent-requests/index.ts';
import type { ManagerOptions, ManagerTransport } from './manager-options.ts';
import { Autoscaler } from './autoscaler/index.ts';
import type { Calculations } from './autoscaler/index.ts';
import { recentUsage } from './monitoring/usage/index.ts';

/** How long a joining member waits to become a voter; promotion continues in the background afterwards. */
const voterWaitMs: Ms = 15_000;
const leaveRetryMs: Ms = 200;
const bootstrapPollMs: Ms = 10;

/**
 * One manager: the store, its replication and, while it is the leader, the leader's loops. The handlers
 * are usable immediately; until `start` has opened the log they answer like those of a follower.
 */
export class Manager {
  readonly store: Store;
  readonly audit: AuditLog;
  readonly history: History | undefined;
  readonly handlers: ManagerHandlers;
  readonly #options: ManagerOptions;
  readonly #clusterStore: ClusterStore;
  readonly #storeVersion: number;
  readonly #replicator: Replication;
  readonly #transport: ManagerTransport;
  readonly #membership: Membership;
  readonly #demand: Demand;
  readonly #calculations: Calculations = new Map();
  readonly #dispatcher: Dispatcher;
  readonly #leadership: Leadership;
  readonly #stopping = new AbortController();
  #announcing: Promise<void> = Promise.resolve();
  #following: Subscription | undefined;
  readonly #forcing: ForceNewCluster;
  #stopped: Promise<void> | undefined;

  constructor(options: ManagerOptions) {
    const log = options.log.child({ module: 'manager' });
    this.#options = { ...options, log };
    this.#storeVersion = options.storeVersion ?? storeVersion;
    const addressOf = (id: MemberId): MemberAddress | undefined => this.#replicator.addressOf(id);
    this.#transport = options.transport(addressOf);
    this.#replicator =
      options.replication?.(options) ??
      new RaftReplicator({
        ...options,
        log: options.log.child({ module: 'raft' }),
        transport: this.#transport,
        disk: options.disk('raft'),
      });
    this.#clusterStore = new ClusterStore({
      ...options,
      log: options.log.child({ module: 'store' }),
      replicator: this.#replicator,
      check: checkChange,
      storeVersion: this.#storeVersion,
    });
    this.store = this.#clusterStore;
    this.#replicator.attach(this.#clusterStore);
    this.audit = new AuditLog({ ...options, log, store: this.store });
    this.history = this.#makeHistory();
    this.#membership = new Membership({
      ...options,
      log,
      store: this.store,
      replicator: this.#replicator,
      probe: (address, deadlineMs) => this.#transport.probe(address, deadlineMs),
    });
    const own = { ...options, log, store: this.store, replicator: this.#replicator };
    this.#forcing = new ForceNewCluster(own);
    const work = new AgentRequestRouter({ ...options, hostOf: hostsIn(this.store) });
    const images = new ImageIndex();
    const reportedImages = new ReportedImages();
    this.#demand = new Demand({ ...options, store: this.store });
    const reported = { images, reportedImages, demand: this.#demand };
    this.#dispatcher = new Dispatcher({ ...options, store: this.store, work, ...reported });
    observeVolumes({ ...own, isLeader: () => this.isLeader() });
    observeAddresses({ ...own, isLeader: () => this.isLeader() });
    const { alertSender: sender } = options;
    const managers = (): ReplicationStatus => this.status();
    const alerts =
      sender &&
      new Alerts({
        ...own,
        sender,
        managers,
        drains: work.logs,
        askProxy: (...request) => askProxy({ work, clock: options.clock }, ...request),
        isLeader: () => this.isLeader(),
      });
    this.#leadership = new Leadership({
      ...options,
      log,
      store: this.store,
      replicator: this.#replicator,
      prepare: async () => {
        await this.#bootstrap();
        await this.#forcing.demoteLost();
      },
      loops: { ...this.#loops(images, work, reportedImages), ...alerts?.loops },
    });
    this.handlers = managerHandlers({
      ...options,
      storeVersion: this.#storeVersion,
      store: this.store,
      audit: this.audit,
      alerts,
      history: this.history,
      calculations: this.#calculations,
      dispatcher: this.#dispatcher,
      work,
      images,
      reportedImages,
      replicator: this.#replicator,
      membership: this.#membership,
      image: () => this.#clusterStore.snapshot(),
      canRemoveManager: (nodeId) => this.canRemoveManager(nodeId),
    });
  }

  /** Re-encrypts the log and the history with the cipher's current key; older keys are no longer needed when it resolves. */
  async rekey(): Promise<void> {
    await this.#replicator.rekey?.();
    await this.history?.rekey();
  }

  status(): ReplicationStatus {
    return this.#replicator.status();
  }

  isLeader(): boolean {
    return this.#replicator.isLeader();
  }

  /** undefined while there is no leader. */
  leader(): MemberAddress | undefined {
    return this.#replicator.status().leader;
  }

  /** Why the node must remain a manager, in one line; undefined if it can be demoted. Only valid on the leader. */
  canRemoveManager(nodeId: string): string | undefined {
    const status = this.#replicator.status();
    const { members } = status;
    const member = members.find((one) => one.nodeId === nodeId);
    if (member === undefined) return undefined;
    const risk = removalRisk(status, member.raftId, leavingMembers(this.store, members));
    return risk === undefined ? undefined : `this manager cannot be demoted: ${risk}`;
  }

  /** Why this manager must not leave now (last manager, quorum); undefined if it can. */
  whyNotLeave(): string | undefined {
    const { members, raftId, leader, needsQuorum } = this.#replicator.status();
    if (members.length === 0) return undefined;
    if (leader === undefined) {
      return 'the cluster has no leader, and leaving may permanently lose the quorum';
    }
    // A follower does not know which members are reachable: the leader will refuse an unsafe change.
    const seen = this.isLeader() ? members : members.map((one) => ({ ...one, isReachable: true }));
    const leaving = leavingMembers(this.store, members);
    return removalRisk({ members: seen, needsQuorum }, raftId, leaving);
  }

  /** The next start makes this the only manager: see docs/internals/decisions/0006-sole-survivor.md. */
  forceNewCluster(): Promise<void> {
    return this.#forcing.order(this.#options.random);
  }

  /** The result of a start after `forceNewCluster`; undefined after a normal start. */
  get forced(): ForceNewClusterResult | undefined {
    return this.#forcing.found;
  }

  /** Removes this manager from the Raft group, retrying until `signal` aborts. Does nothing on the last manager. */
  async leaveMembership(signal: AbortSignal): Promise<void> {
    const { client, clock, address } = this.#options;
    const isForced = this.whyNotLeave() !== undefined;
    for (;;) {
      signal.throwIfAborted();
      const { members, raftId, leader } = this.#replicator.status();
      const others = members.filter((one) => one.raftId !== raftId);
      if (others.length === 0 || others.length === members.length) return;
      try {
        if (this.isLeader()) await this.#membership.handOver();
        else if (leader !== undefined && leader.address !== address) {
          await client.leave(leader.address, isForced, signal);
          return;
        }
      } catch (error) {
        if (hasCode(error, 'QUORUM_AT_RISK')) throw error;
        this.#options.log.warn('leaving the cluster failed, retrying', {
          reason: messageOf(error),
        });
      }
      await sleep(clock, leaveRetryMs, signal);
    }
  }

  /** Resolves when the log is open and, on a new member, it has joined the group. */
  async start(): Promise<void> {
    const { log, nodeId, address, first } = this.#options;
    const record = await this.#forcing.forceLog(await this.#memberRecord());
    const { signal } = this.#stopping;
    if (this.history !== undefined) await this.history.start();
    signal.throwIfAborted();
    followLeader(this.#replicator, (leader) => {
      this.history?.catchUpSoon();
      this.#options.onLeader?.(leader);
    });
    await this.#replicator.start({
      raftId: record.raftId,
      self: { nodeId, address },
      isFirst: first !== undefined,
      seed: this.#options.seed,
      contacts: record.contacts,
    });
    signal.throwIfAborted();
    this.#following = followSnapshotInterval(this.store, this.#replicator);
    this.#leadership.start();
    if (record.forced !== undefined) await this.#forcing.untilDone(this.#stopping.signal);
    else if (first !== undefined) await this.#untilBootstrapped();
    else if (!this.#replicator.hasMembership()) await this.#join(record);
    const { diskUsage } = this.#options;
    if (diskUsage !== undefined)
      void watchDisk({ ...this.#options, diskUsage }, this.#stopping.signal);
    this.#announcing = this.#announceAddress(record);
    log.info('manager started', { raftId: record.raftId, address });
  }

  stop(): Promise<void> {
    this.#stopped ??= this.#shutDown();
    return this.#stopped;
  }

  async #shutDown(): Promise<void> {
    this.#stopping.abort(new ClusterError('CANCELLED', 'this manager is stopping'));
    await this.audit.stop();
    if (this.isLeader()) await this.#membership.handOver().catch(() => false);
    // Raft first: this settles all writes that the loops are waiting for.
    await this.#replicator.stop();
    await this.#leadership.stop();
    await this.#announcing;
    if (this.history !== undefined) await this.history.stop();
    this.#following?.cancel();
    this.#clusterStore.close();
    this.#transport.close();
  }

  #makeHistory(): History | undefined {
    const { historyPorts: ports, nodeId } = this.#options;
    if (ports === undefined) return undefined;
    return new History({
      ...this.#options,
      store: this.store,
      disk: ports.disk,
      peers: (signal) =>
        this.status()
          .members.filter((member) => member.nodeId !== nodeId)
          .map(({ address }) => ports.peer(address, signal)),
    });
  }

  #loops(
    images: ImageIndex,
    work: AgentRequestRouter,
    reportedImages: ReportedImages,
  ): LoopFactories {
    const { log } = this.#options;
    const dependencies: LoopDependencies = { ...this.#options, store: this.store, images };
    const { clock, random, address, nodeId } = this.#options;
    const transfers = new NodeTransfers(work, clock, {
      address: () => relayAddress(this.store, nodeId) ?? address,
      random: random.fork('volume streams'),
    });
    const { history } = this;
    return {
      roles: () =>
        new RoleManager({
          ...this.#options,
          log,
          store: this.store,
          replicator: this.#replicator,
          membership: this.#membership,
        }),
      clusterVersion: () =>
        new ClusterVersionUpdater({
          ...this.#options,
          storeVersion: this.#storeVersion,
          log,
          store: this.store,
          replicator: this.#replicator,
          membership: this.#membership,
        }),
      rootCertificate: () => new RootRotator({ ...this.#options, log, store: this.store }),
      credentials: () => credentialReaper(dependencies),
      logins: () => loginRefresher(dependencies),
      ...this.#options.loops(dependencies),
      dispatcher: () => this.#dispatcher,
      addresses: () => new AddressLoop(dependencies),
      canaries: () => new CanaryWatcher({ ...dependencies, work }),
      ...(history && { outputs: () => new OutputCollector({ ...dependencies, work, history }) }),
      autoscaler: () =>
        new Autoscaler({
          ...dependencies,
          demand: this.#demand,
          calculations: this.#calculations,
          readUsage: (tasks, signal) => recentUsage({ work, clock }, tasks, signal),
        }),
      images: () => new ImagePruner({ ...dependencies, work, reportedImages }),
      imageCopies: () => new ImageCopier({ ...dependencies, work, reportedImages }),
      volumes: () => new VolumeMover({ ...dependencies, transfers }),
      volumeSnapshots: () => snapshotSchedule({ ...dependencies, transfers }),
      volumeStandbys: () => new StandbyLoop({ ...dependencies, transfers }),
      volumeMirrors: () => new MirrorLoop({ ...dependencies, work, transfers }),
      volumeBackups: () =>
        new VolumeBackups({
          ...dependencies,
          transfers,
          requests: backupRequests(work, clock),
          requireCommandAuthor,
        }),
    };
  }

  async #memberRecord(): Promise<MemberRecord> {
    const disk = this.#options.disk('member');
    const known = await loadMember(disk);
    if (known !== undefined) return known;
    const record = { raftId: newRaftId(this.#options.random), contacts: new Map() };
    await saveMember(disk, record);
    return record;
  }

  async #join(record: MemberRecord): Promise<void> {
    const { peers, address, disk, clock, log } = this.#options;
    const { signal } = this.#stopping;
    const self = { address, raftId: record.raftId };
    const others = peers.filter((peer) => peer !== address);
    const contacts = await joinGroup(this.#options, others, self, signal);
    await saveMember(disk('member'), { ...record, contacts });
    this.#replicator.addContacts(contacts);
    const until = clock.monotonic() + voterWaitMs;
    while (clock.monotonic() < until) {
      const { members, raftId } = this.#replicator.status();
      if (members.some((member) => member.raftId === raftId && member.isVoter)) return;
      await sleep(clock, 50, signal);
    }
    log.warn('joined the group, but not a voter yet', { raftId: record.raftId });
  }

  /** Announces a changed address to the other managers, which cannot reach this one until then. */
  async #announceAddress(record: MemberRecord): Promise<void> {
    const { address, log } = this.#options;
    const { signal } = this.#stopping;
    const { members, raftId } = this.#replicator.status();
    const self = members.find((member) => member.raftId === raftId);
    if (self === undefined || self.address === address) return;
    log.info('address changed', { from: self.address, to: address });
    try {
      const others = members.filter((member) => member.raftId !== raftId);
      if (others.length === 0) await this.#renameSelf();
      else {
        const peers = others.map((member) => member.address);
        await joinGroup(this.#options, peers, { address, raftId: record.raftId }, signal);
      }
    } catch (error) {
      if (!signal.aborted)
        log.error('announcing the new address failed', { reason: messageOf(error) });
    }
  }

  /** Changes the address of the only manager, once it has become the leader. */
  async #renameSelf(): Promise<void> {
    const { nodeId, address, clock } = this.#options;
    const { signal } = this.#stopping;
    while (!this.isLeader()) await sleep(clock, bootstrapPollMs, signal);
    await this.store.readBarrier(signal);
    await this.#membership.rename({ nodeId, address }, this.#replicator.status().raftId);
  }

  /** Creates the initial objects of a new cluster if they are missing. */
  async #bootstrap(): Promise<void> {
    const { first, clusterId } = this.#options;
    const exists = this.store.view((tx) => tx.get('cluster', clusterId) !== undefined);
    if (first === undefined || exists) return;
    await this.store.update((tx) => {
      if (tx.get('cluster', first.cluster.id) === undefined)
        tx.create('cluster', { ...first.cluster, storeVersion: this.#storeVersion });
      if (tx.get('node', first.node.id) === undefined) tx.create('node', first.node);
    });
  }

  /** Waits until the store has the cluster object, created now or in an earlier term. */
  async #untilBootstrapped(): Promise<void> {
    const { clock, clusterId } = this.#options;
    const { signal } = this.#stopping;
    while (this.store.view((tx) => tx.get('cluster', clusterId)) === undefined) {
      await sleep(clock, bootstrapPollMs, signal);
    }
  }
}

/** Rejects task state changes that the transition table does not allow. */
function checkChange(
  table: TableName,
  old: AnyObject | undefined,
  next: AnyObject | undefined,
): void {
  if (table !== 'task' || old === undefined || next === undefined) return;
  assertTransition(old as Task, next as Task);
}
