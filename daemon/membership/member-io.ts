/**
 * Runs the agent on every node of a cluster, and a manager on nodes with that role. Applies role changes and new manager
 * addresses that the managers send.
 */
import { Wakeup, ClusterError, hasCode, messageOf, sleep } from '#lib';
import type { InitialObjects, SeedState } from '#manager';
import { renewalRetryMs } from '#manager/trust/ca/renewal';
import { effectiveRole } from '#manager/trust/ca/roles';
import { readNodeCertificate } from '#manager/trust/ca/certificates-io';
import { DispatcherService, NodeData, NodeRole } from '#proto';
import type { ControlService, Handlers, SessionInfo } from '#proto';
import { callUnary } from '#proto/rpc';
import { CertificateRenewer } from '../tls/certificate-renewer-io.ts';
import { Channels } from '../tls/manager-channels-io.ts';
import type { CertificateFactory } from './create-cluster.ts';
import type { ManagerServer, ManagerServerOptions } from '../manager/manager-server-io.ts';
import type { NodeFiles, NodeRecord } from '../node-files/node-record.ts';
import type { TlsMaterial } from '../tls/peer-identity.ts';
import { splitHostPort } from '../options/addresses.ts';
import { requireRoomForLog } from './log-room-io.ts';
import { forceNewCluster, rejoin, updateAddress } from './member-operations-io.ts';
import type { MemberContext } from './member-operations-io.ts';
import { requireSameStore } from '../options/store-option.ts';
import type { AgentPart, Basics, MakeAgent, MemberOperations, MemberPart } from '../interfaces.ts';

const managersMax = 64;
const leaveDeadlineMs = 5_000;
const ownDataDeadlineMs = 3_000;

export interface MemberOptions extends Basics {
  readonly record: NodeRecord;
  readonly material: TlsMaterial;
  readonly first: InitialObjects | undefined;
  readonly seed?: SeedState | undefined;
  /** The current name of this host. */
  readonly hostname: () => string;
  /** The store that this daemon is configured for; see `storeName`. */
  readonly storeName: string;
  readonly files: NodeFiles;
  readonly certificates: CertificateFactory;
  readonly makeAgent: MakeAgent;
  readonly loadServer: LoadManagerServer;
}

/** Lazily loads the manager code; resolves to a factory for the manager server. */
export type LoadManagerServer = () => Promise<
  (options: Omit<ManagerServerOptions, 'makeManager'>) => ManagerServer
>;

export class Member implements MemberPart {
  readonly #options: MemberOptions;
  readonly #channels: Channels;
  readonly #stopping = new AbortController();
  readonly #wakeup = new Wakeup();
  #record: NodeRecord;
  readonly #renewer: CertificateRenewer;
  #first: InitialObjects | undefined;
  #seed: SeedState | undefined;
  #agent: AgentPart | undefined;
  #host: ManagerServer | undefined;
  #work: Promise<unknown> = Promise.resolve();
  #lastOperation: Promise<unknown> = Promise.resolve();
  #desiredRole: NodeRole;
  /** `node.role` as last sent by the managers: MANAGER while this node is a Raft member, or about to become one. */
  #publishedRole: NodeRole;
  /** The node was removed from the Raft members: its local log must not be used again. */
  #isRemovedFromRaft = false;
  /** A newer version has written the state, or the log is damaged: starting the manager again does not help. */
  #isUnusable = false;
  #hasSession = false;
  #error = '';

  constructor(options: MemberOptions) {
    this.#options = options;
    this.#record = options.record;
    this.#first = options.first;
    this.#seed = options.seed;
    this.#channels = new Channels(options.material);
    this.#desiredRole = options.record.role;
    this.#publishedRole = options.record.role;
    this.#renewer = new CertificateRenewer({
      ...options,
      channels: this.#channels,
      rotateServer: (material) => this.#host?.rotate(material),
      managers: () => this.#renewalManagers(),
      signal: this.signal,
    });
  }

  get record(): NodeRecord {
    return this.#record;
  }
  /** Set while the manager is running or starting; undefined if it failed to start, see `error`. */
  get control(): Handlers<typeof ControlService> | undefined {
    if (this.#error !== '') return undefined;
    return this.#record.role === NodeRole.MANAGER ? this.#host?.control : undefined;
  }
  get isLeader(): boolean {
    return this.#host?.manager.isLeader() ?? false;
  }
  get leader(): { readonly nodeId: string; readonly address: string } | undefined {
    return this.#host?.manager.leader();
  }
  get hasSession(): boolean {
    return this.#hasSession;
  }
  get error(): string {
    return this.#error;
  }
  get problem(): string {
    return this.#agent?.problem || this.#renewer.problem;
  }
  get cutOff(): string {
    return this.#agent?.cutOff ?? '';
  }
  get signal(): AbortSignal {
    return this.#stopping.signal;
  }

  whyNotLeave(): string | undefined {
    return this.#host?.manager.whyNotLeave();
  }

  async ownData(): Promise<NodeData | undefined> {
    const limits = { deadlineMs: ownDataDeadlineMs, signal: this.signal };
    const ask = async (address: string): Promise<NodeData> =>
      await callUnary(
        this.#channels.channelFor(address),
        DispatcherService.getNodeData,
        {},
        limits,
      );
    try {
      return await Promise.any(this.#knownManagers().map(ask));
    } catch {
      return (await this.#agent?.mayHaveVolumes()) === true ? undefined : NodeData.create();
    }
  }

  /** Administrative operations; they run one at a time. */
  readonly operations: MemberOperations = {
    forceNewCluster: (isForced) =>
      this.#serialized(() => forceNewCluster(this.#context(), isForced)),
    rejoin: () => this.#serialized(() => rejoin(this.#context())),
    updateAddress: (change) => this.#serialized(() => updateAddress(this.#context(), change)),
  };

  #context(): MemberContext {
    return {
      ...this.#options,
      record: this.#record,
      error: this.#error,
      signal: this.signal,
      host: () => this.#host,
      channelFor: this.#channels.channelFor,
      stopHost: async () => {
        await this.#host?.stop();
        this.#host = undefined;
      },
      startManager: () => this.#startManager(),
      useRecord: async (record) => {
        this.#record = record;
        await this.#options.files.saveNode(record);
      },
      useMaterial: async (material) => {
        await this.#renewer.use(material);
        // Close connections that use the previous certificate: it may have expired.
        this.#channels.dropRetired();
      },
      restartAgent: async () => {
        await this.#agent?.stop();
        this.#agent = this.#makeAgent();
        await this.#agent.start();
      },
    };
  }

  /** Serializes everything that starts or stops the manager. */
  #serialized<T>(work: () => Promise<T>): Promise<T> {
    const own = this.#lastOperation.then(work);
    this.#lastOperation = own.catch(() => undefined);
    return own;
  }

  /** Starts agent and manager in parallel. If the manager fails to start, it is retried later. */
  async start(): Promise<void> {
    this.#agent = this.#makeAgent();
    // A worker has a log only if its demotion was interrupted. That Raft member is removed, so the log is deleted.
    const manager =
      this.#record.role === NodeRole.MANAGER ? this.#startManager() : this.#wipeManager();
    await Promise.all([this.#agent.start(), manager.catch((error) => this.#onStartFailure(error))]);
    this.#work = Promise.all([this.#reconcile(), this.#renewer.run()]);
  }

  #makeAgent(): AgentPart {
    return this.#options.makeAgent({
      ...this.#options,
      nodeId: this.#record.nodeId,
      address: splitHostPort(this.#record.advertiseAddress, 0, '--advertise-addr').host,
      dataPathAddress: this.#record.dataPathAddress,
      directory: this.#options.files.agentDirectory,
      openCipher: () => this.#options.files.agentCipher(),
      channelFor: this.#channels.channelFor,
      sessionSocketFor: this.#channels.sessionSocketFor,
      streamSocketFor: this.#channels.streamSocketFor,
      taskSocketFor: this.#channels.taskSocketFor,
      managerAddresses: this.#knownManagers(),
      certificateRoot: this.#renewer.rootDigest,
      onSession: (session) => this.#onSession(session),
    });
  }

  /** Containers keep running. */
  async stop(): Promise<void> {
    this.#stopping.abort(new ClusterError('CANCELLED', 'this node is stopping'));
    // In parallel: the work may be blocked by a manager that is waiting to be added.
    await Promise.allSettled([this.#work, this.#agent?.stop(), this.#host?.stop()]);
    await this.#host?.stop();
    this.#channels.close();
  }

  /** Stops the tasks of this node and leaves the Raft members, if the other managers are reachable. */
  async leave(): Promise<void> {
    const { log } = this.#options;
    await this.#agent?.drainAll().catch((error: unknown) => {
      log.warn('failed to stop all tasks', { reason: messageOf(error) });
    });
    const deadline = AbortSignal.timeout(leaveDeadlineMs);
    await this.#host?.manager.leaveMembership(deadline).catch((error: unknown) => {
      log.warn('failed to leave the raft members', { reason: messageOf(error) });
    });
    await this.stop();
  }

  async #startManager(): Promise<void> {
    requireSameStore(this.#record.store, this.#options.storeName);
    const { files } = this.#options;
    this.#isUnusable = false;
    await requireRoomForLog(files.managerDirectory);
    const makeServer = await this.#options.loadServer();
    this.signal.throwIfAborted();
    const host = makeServer({
      ...this.#options,
      record: this.#record,
      material: this.#renewer.material,
      directory: files.managerDirectory,
      keyring: files.keyring,
      resealFiles: () => this.#reseal(),
      channelFor: this.#channels.channelFor,
      socketFor: this.#channels.socketFor,
      first: this.#first,
      seed: this.#seed,
      onLeader: (address) => this.#agent?.followLeader(address),
      onUnusable: (error) => {
        this.#onStartFailure(error);
        this.#isUnusable = true;
        void this.#serialized(() => this.#stopUnusable());
      },
    });
    this.#host = host;
    try {
      await host.start();
    } catch (error) {
      this.#host = undefined;
      await host.stop().catch(() => undefined);
      throw error;
    }
    if (!this.#isUnusable) this.#error = '';
    if (this.#first !== undefined) await files.saveFirst(undefined);
    this.#first = undefined;
    this.#seed = undefined;
    host.syncKeys();
  }

  /** Deletes the manager's files. Workers are never locked, since `tsctl unlock` is for managers. */
  async #wipeManager(): Promise<void> {
    const { keyring } = this.#options.files;
    await this.#options.files.wipeManager();
    if (keyring.lockVersion > 0) await keyring.relock(undefined, 0);
    if (!keyring.isRotating) return;
    await this.#reseal();
    await keyring.dropOld();
  }

  /** Encrypts the private key with the current data key. */
  #reseal(): Promise<void> {
    return this.#renewer.store(() => this.#renewer.material);
  }

  async #stopManager(): Promise<void> {
    await this.#host?.stop();
    this.#host = undefined;
    await this.#wipeManager();
  }

  async #stopUnusable(): Promise<void> {
    await this.#host?.stop().catch(() => undefined);
    this.#host = undefined;
  }

  #onStartFailure(error: unknown): void {
    this.#isUnusable = hasCode(error, 'NEWER_FORMAT');
    this.#error = messageOf(error);
    this.#options.log.error('manager failed to start', { reason: this.#error, err: error });
    this.#wakeup.trigger();
  }

  #onSession(session: SessionInfo): void {
    this.#hasSession = true;
    if (session.node !== undefined) {
      this.#desiredRole = effectiveRole(session.node);
      this.#onPublishedRole(session.node.role);
    }
    const managers = session.managerAddresses.slice(0, managersMax);
    if (managers.length > 0) this.#record = { ...this.#record, managerAddresses: managers };
    this.#renewer.follow(session);
    this.#wakeup.trigger();
  }

  /**
   * `node.role` becomes WORKER only after the node was removed from the Raft members. This has to be remembered: if the node
   * is promoted again immediately, the desired role alone would not show it.
   */
  #onPublishedRole(role: NodeRole): void {
    const wasManager = this.#publishedRole === NodeRole.MANAGER;
    if (role === NodeRole.WORKER && wasManager && !this.isLeader) this.#isRemovedFromRaft = true;
    this.#publishedRole = role;
  }

  /** Reconciles certificate, manager and record with the last session info. Level-triggered. */
  async #reconcile(): Promise<void> {
    const { signal } = this.#stopping;
    const { clock, random, log, files } = this.#options;
    let saved = this.#record;
    for (let failures = 0; !signal.aborted; ) {
      try {
        await this.#wakeup.wait(signal);
        if (this.#record !== saved) await files.saveNode(this.#record);
        saved = this.#record;
        await this.#serialized(() => this.#reconcileRole());
        saved = this.#record;
        failures = 0;
      } catch (error) {
        if (signal.aborted) return;
        log.warn('role change failed', { reason: messageOf(error) });
        await sleep(clock, Math.min(10_000, renewalRetryMs(failures++, random)), signal).catch(
          () => undefined,
        );
        this.#wakeup.trigger();
      }
    }
  }

  async #reconcileRole(): Promise<void> {
    if (this.#isRemovedFromRaft) await this.#stopManager();
    this.#isRemovedFromRaft = false;
    const wanted = this.#desiredRole;
    const held = readNodeCertificate(this.#renewer.material.certificatePem).role;
    // The managers accept a node as a peer only after it has requested a manager certificate.
    const isManagerPublished =
      wanted !== NodeRole.MANAGER || this.#publishedRole === NodeRole.MANAGER;
    if (held !== wanted || !isManagerPublished) await this.#renewer.renew();
    const { role } = readNodeCertificate(this.#renewer.material.certificatePem);
    if (role !== this.#record.role) {
      if (role === NodeRole.MANAGER) await this.#options.files.wipeManager();
      this.#record = { ...this.#record, role };
      await this.#options.files.saveNode(this.#record);
      this.#options.log.info('role changed', { isManager: role === NodeRole.MANAGER });
    }
    if (role === NodeRole.MANAGER && this.#host === undefined && !this.#isUnusable)
      await this.#startManager().catch((error: unknown) => {
        this.#error = messageOf(error);
        throw error;
      });
    if (role === NodeRole.WORKER) {
      if (this.#host !== undefined) await this.#stopManager();
      // A manager startup error is irrelevant on a worker.
      this.#error = '';
    }
  }

  /** Includes this node's own manager, as the others may be permanently lost. */
  #knownManagers(): readonly string[] {
    const { role, advertiseAddress, managerAddresses } = this.#record;
    const own = role === NodeRole.MANAGER ? [advertiseAddress] : [];
    return [...new Set([...managerAddresses, ...own])];
  }

  #renewalManagers(): readonly string[] {
    const isManager = this.#host !== undefined && this.#desiredRole === NodeRole.MANAGER;
    const own = isManager ? [this.#record.advertiseAddress] : [];
    return [...new Set([...own, ...this.#record.managerAddresses])];
  }
}
