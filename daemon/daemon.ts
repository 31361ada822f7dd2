import { ClusterError, deferred, messageOf, sleep } from '#lib';
import { parseUnlockKey } from '#manager/trust/keys/index';
import {
  ControlService,
  InfoResponse,
  JoinResponse,
  LeaveResponse,
  LocalState,
  NodeData,
} from '#proto';
import { NodeRole, UnlockResponse } from '#proto';
import type { Handlers, InitRequest, InitResponse, JoinRequest, LeaveRequest } from '#proto';
import type { HostCheck, HostProblem, HostSettings, LocalService, UnlockRequest } from '#proto';
import type { InitialObjects, SeedState } from '#manager';
import { advertiseAddress, dataPathAddress, listenAddress } from './options/addresses.ts';
import { splitHostPort } from './options/addresses.ts';
import type { HostAddress } from './options/addresses.ts';
import { decodeInitialObjects, encodeInitialObjects } from './node-files/initial-objects.ts';
import { initResponse } from './membership/init-response.ts';
import type { CertificateFactory, CreateClusterOptions } from './membership/create-cluster.ts';
import { healthText, memberInfo, problemsOf } from './api/node-info.ts';
import { Joiner, prepareJoin } from './membership/joiner.ts';
import type { JoinAnswer, RequestCertificate } from './membership/joiner.ts';
import type { NodeFiles, NodeRecord } from './node-files/node-record.ts';
import { operationHandlers } from './membership/operation-handlers.ts';
import type { TlsMaterial } from './tls/peer-identity.ts';
import type { Basics, MemberPart } from './interfaces.ts';
import type { RestoredCluster } from './membership/restored-cluster.ts';
import {
  alreadyInCluster,
  changing,
  delegating,
  leaveWarnings,
  locked,
  lockedLeave,
} from './errors.ts';
import { managerDown, notInCluster, notManager, refuseLeaving } from './errors.ts';
import { refuseLeavingInactive, unreadable } from './errors.ts';

const joinWaitMs = 20_000;
const sessionPollMs = 20;
const unlockWaitMs = 10_000;

export interface DaemonOptions extends Basics {
  readonly files: NodeFiles;
  readonly hostname: string;
  /** The store this daemon uses when it is a manager; see `storeName`. */
  readonly storeName: string;
  readonly version: string;
  readonly pid: number;
  readonly host?: HostSettings;
  readonly hostAddresses: () => readonly HostAddress[];
  /** The local address used to reach `host`; undefined if there is no route. */
  readonly addressTowards: (host: string) => Promise<string | undefined>;
  readonly certificates: CertificateFactory;
  readonly requestCertificate: RequestCertificate;
  /** Verifies a backup and creates the first manager from it; see `restore-cluster-io.ts`. */
  readonly restore: (options: CreateClusterOptions) => Promise<RestoredCluster>;
  readonly makeMember: (start: MemberStart) => Promise<MemberPart>;
  /** Problems found on this host. Default: none. */
  readonly hostProblems?: () => readonly HostProblem[];
  /** Tries this host; the result includes the `reported` problems. Default: no checks. */
  readonly checkHost?: ((reported: readonly HostProblem[]) => Promise<HostCheck[]>) | undefined;
}

/** What `makeMember` needs to start a cluster node. */
export interface MemberStart {
  readonly record: NodeRecord;
  readonly material: TlsMaterial;
  readonly first: InitialObjects | undefined;
  /** State from a restored backup; set on the first start only. */
  readonly seed?: SeedState | undefined;
}

type State =
  | { readonly kind: 'inactive' }
  /** Starting, creating a cluster or leaving one. */
  | { readonly kind: 'changing' }
  | { readonly kind: 'joining'; readonly joiner: Joiner; readonly done: Promise<JoinResponse> }
  /** An encrypted manager that needs its unlock key: only the containers are running. */
  | { readonly kind: 'locked' }
  | { readonly kind: 'active'; readonly member: MemberPart };

/** The state machine of a host: inactive, joining a cluster, or a member of one. Changes run one at a time. */
export class Daemon {
  readonly #options: DaemonOptions;
  readonly #operations: ReturnType<typeof operationHandlers>;
  /** `changing` until the state is loaded, because calls may arrive before `start`. */
  #state: State = { kind: 'changing' };
  #error = '';
  #isStopped = false;
  readonly #loaded = deferred<void>();

  constructor(options: DaemonOptions) {
    this.#options = options;
    this.#operations = operationHandlers(() => this.#member(), options.hostAddresses);
  }

  /**
   * Resumes the membership, or the unfinished join, that is stored on disk. Never rejects: errors are shown by Info, and
   * `leave --force` resets the node.
   */
  async start(): Promise<void> {
    try {
      await this.#resume();
    } catch (error) {
      this.#error = messageOf(error);
      this.#options.log.error('cannot load the state of this node', { err: error });
      if (this.#state.kind === 'changing' && !this.#isStopped) this.#state = { kind: 'inactive' };
    } finally {
      this.#loaded.resolve();
    }
  }

  async #resume(): Promise<void> {
    const { files } = this.#options;
    const record = await files.loadNode();
    if (record !== undefined && (await files.openKeys()) === 'locked') {
      this.#state = { kind: 'locked' };
      this.#options.log.warn('this manager is locked: waiting for its unlock key');
      return;
    }
    const material = record === undefined ? undefined : await files.loadMaterial();
    if (record !== undefined && material !== undefined) {
      await files.saveJoin(undefined);
      const bytes = await files.loadFirst();
      const first = bytes === undefined ? undefined : decodeInitialObjects(bytes);
      const isOurs = first?.cluster.id === record.clusterId;
      await this.#activate({ record, material, first: isOurs ? first : undefined });
      return;
    }
    const join = await files.loadJoin();
    if (join === undefined) this.#state = { kind: 'inactive' };
    else void this.#join(new Joiner({ ...this.#options, join }));
  }

  /** Containers keep running; the next start resumes the membership. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    const state = this.#state;
    if (state.kind === 'active') await state.member.stop();
    if (state.kind === 'joining') {
      state.joiner.cancel();
      await state.done.catch(() => undefined);
    }
  }

  /** An error that needs an operator; empty if there is none. */
  get error(): string {
    if (this.#state.kind === 'locked') return locked().message;
    if (this.#state.kind !== 'active') return this.#error;
    return this.#state.member.error || this.#state.member.problem;
  }

  /** `error`, and host problems that keep tasks from running, one per line; empty when healthy. */
  get health(): string {
    return healthText(this.error, this.problems);
  }

  get problems(): HostProblem[] {
    return problemsOf(this.#options.hostProblems?.() ?? [], this.#state);
  }

  handlers(): Handlers<typeof LocalService> {
    return {
      info: async () => {
        await this.#loaded.promise;
        return this.#info();
      },
      init: (request) => this.#init(request),
      join: (request) => this.#joinCluster(request),
      leave: (request) => this.#leave(request),
      ...this.#operations,
      unlock: (request) => this.#unlock(request),
      diagnoseHost: async () => ({
        checks: (await this.#options.checkHost?.(this.problems)) ?? [],
      }),
    };
  }

  /** The control API for the local socket. Calls fail with the reason if this node does not run a manager. */
  control(): Handlers<typeof ControlService> {
    return delegating(ControlService, () => {
      if (this.#state.kind === 'changing') throw changing();
      if (this.#state.kind === 'locked') throw locked();
      if (this.#state.kind !== 'active') throw this.#notActive();
      const { control, record, error } = this.#state.member;
      if (control !== undefined) return control;
      throw record.role === NodeRole.MANAGER ? managerDown(error) : notManager();
    });
  }

  #refuseUnlessInactive(): void {
    if (this.#state.kind === 'changing') throw changing();
    if (this.#state.kind === 'locked') throw locked();
    if (this.#state.kind !== 'inactive' || this.#error !== '') throw alreadyInCluster();
  }

  #info(): InfoResponse {
    const { version, pid, host } = this.#options;
    const base = { tesseraVersion: version, pid, host, error: this.error, problems: this.problems };
    const state = this.#state;
    if (state.kind === 'inactive')
      return InfoResponse.create({
        ...base,
        state: this.#error === '' ? LocalState.INACTIVE : LocalState.ERROR,
      });
    if (state.kind === 'locked') return InfoResponse.create({ ...base, state: LocalState.LOCKED });
    if (state.kind !== 'active') {
      const error = state.kind === 'joining' ? state.joiner.lastError : '';
      return InfoResponse.create({ ...base, error, state: LocalState.PENDING });
    }
    return InfoResponse.create({ ...base, ...memberInfo(state.member), error: this.error });
  }

  async #init(request: InitRequest): Promise<InitResponse> {
    if (request.forceNewCluster) return this.#operations.forceNewCluster(request);
    await this.#loaded.promise;
    this.#refuseUnlessInactive();
    this.#state = { kind: 'changing' };
    const { files } = this.#options;
    try {
      // Leftovers of an interrupted leave must not become part of the new cluster.
      await files.wipe();
      const listen = listenAddress(request.listenAddress, this.#options.hostAddresses());
      const options = {
        ...this.#options,
        request,
        listenAddress: listen,
        dataPathAddress: dataPathAddress(request.dataPathAddress, this.#options.hostAddresses()),
        advertiseAddress: advertiseAddress(
          request.advertiseAddress,
          splitHostPort(listen, 0, '--listen-addr'),
          this.#options.hostAddresses(),
        ),
      };
      const isRestore = request.restorePath !== '';
      return await (isRestore ? this.#restore(options) : this.#createCluster(options));
    } catch (error) {
      const state = this.#state as State;
      if (state.kind === 'active') await state.member.stop();
      await files.wipe();
      this.#state = { kind: 'inactive' };
      throw error;
    }
  }

  async #createCluster(options: CreateClusterOptions): Promise<InitResponse> {
    const { files } = this.#options;
    const { createCluster } = await import('./membership/create-cluster.ts');
    const { record, material, first } = await createCluster(options);
    const { lock } = first.cluster;
    await files.createKeys(lock);
    await files.saveFirst(encodeInitialObjects(first));
    await files.saveMaterial(material);
    await files.saveNode(record);
    await this.#activateOrThrow({ record, material, first });
    return initResponse(record, first.cluster.rootCa?.joinTokens, [], lock);
  }

  async #restore(options: CreateClusterOptions): Promise<InitResponse> {
    const { files } = this.#options;
    const { record, material, seed, tokens, notes } = await this.#options.restore(options);
    await files.createKeys();
    await files.saveMaterial(material);
    await this.#activateOrThrow({ record, material, first: undefined, seed });
    // Last, so that an interrupted restore leaves no node.json: the host is then in no cluster.
    await files.saveNode(record);
    return initResponse(record, tokens, notes);
  }

  async #member(): Promise<MemberPart> {
    await this.#loaded.promise;
    if (this.#state.kind === 'changing') throw changing();
    if (this.#state.kind === 'locked') throw locked();
    if (this.#state.kind !== 'active') throw this.#notActive();
    return this.#state.member;
  }

  #notActive(): ClusterError {
    return this.#error === '' ? notInCluster() : unreadable(this.#error);
  }

  async #activateOrThrow(start: MemberStart): Promise<void> {
    const member = await this.#activate(start);
    if (member.error !== '') throw new ClusterError('FAILED_PRECONDITION', member.error);
  }

  async #joinCluster(request: JoinRequest): Promise<JoinResponse> {
    await this.#loaded.promise;
    this.#refuseUnlessInactive();
    this.#state = { kind: 'changing' };
    let joiner: Joiner;
    try {
      const join = await prepareJoin(request, this.#options);
      await this.#options.files.wipe();
      await this.#options.files.saveJoin(join);
      joiner = new Joiner({ ...this.#options, join });
    } catch (error) {
      this.#state = { kind: 'inactive' };
      throw error;
    }
    const done = this.#join(joiner);
    const timeout = deferred<never>();
    const timer = this.#options.clock.after(joinWaitMs, () =>
      timeout.reject(
        new ClusterError(
          'DEADLINE_EXCEEDED',
          `Timeout was reached before node joined. The attempt to join the cluster will continue in the background${this.#lastFailure(joiner)}. Use 'tsctl info' to see its state, or 'tsctl leave' to cancel it.`,
        ),
      ),
    );
    try {
      return await Promise.race([done, timeout.promise]);
    } finally {
      timer.cancel();
    }
  }

  #lastFailure(joiner: Joiner): string {
    const reason = this.error || joiner.lastError;
    return reason === '' ? '' : ` (last error: ${reason})`;
  }

  /** Resolves when this host is a member; rejects if the cluster refuses it. */
  #join(joiner: Joiner): Promise<JoinResponse> {
    const done = this.#finishJoin(joiner);
    this.#state = { kind: 'joining', joiner, done };
    done.catch((error: unknown) => {
      if (!this.#isStopped) this.#options.log.error('join failed', { reason: messageOf(error) });
    });
    return done;
  }

  async #finishJoin(joiner: Joiner): Promise<JoinResponse> {
    const { files, clock } = this.#options;
    let answer: JoinAnswer;
    try {
      answer = await joiner.run();
    } catch (error) {
      if (!joiner.isCancelled) {
        await files.saveJoin(undefined);
        this.#state = { kind: 'inactive' };
      }
      throw error;
    }
    await files.openKeys();
    await files.saveMaterial(answer.material);
    await files.saveNode(answer.record);
    await files.saveJoin(undefined);
    const member = await this.#activate({ ...answer, first: undefined });
    if (member.error !== '')
      throw new ClusterError(
        'FAILED_PRECONDITION',
        `joined the cluster, but the manager is not running: ${member.error}`,
      );
    while (!member.hasSession) await sleep(clock, sessionPollMs, member.signal);
    return JoinResponse.create({ nodeId: answer.record.nodeId, role: answer.record.role });
  }

  async #activate(start: MemberStart): Promise<MemberPart> {
    const member = await this.#options.makeMember(start);
    if (this.#isStopped) throw new ClusterError('CANCELLED', 'the daemon is stopping');
    this.#state = { kind: 'active', member };
    this.#loaded.resolve();
    await member.start();
    return member;
  }

  /** A wrong key changes nothing. */
  async #unlock(request: UnlockRequest): Promise<UnlockResponse> {
    await this.#loaded.promise;
    const { kind } = this.#state;
    if (kind === 'changing') throw changing();
    if (kind === 'inactive') throw this.#notActive();
    if (kind !== 'locked') throw new ClusterError('FAILED_PRECONDITION', 'this node is not locked');
    this.#state = { kind: 'changing' };
    try {
      await this.#options.files.unlockKeys(parseUnlockKey(request.key));
    } catch (error) {
      this.#state = { kind: 'locked' };
      throw error;
    }
    this.#options.log.info('manager unlocked');
    // If the manager is slow to start or fails, Info reports it, as after any restart.
    const waited = deferred<void>();
    const timer = this.#options.clock.after(unlockWaitMs, () => waited.resolve());
    await Promise.race([this.start(), waited.promise]);
    timer.cancel();
    return UnlockResponse.create();
  }

  async #leave(request: LeaveRequest): Promise<LeaveResponse> {
    await this.#loaded.promise;
    const state = this.#state;
    const { files } = this.#options;
    if (state.kind === 'inactive') {
      refuseLeavingInactive(this.#error, request.force);
      await files.wipe();
      this.#error = '';
      return LeaveResponse.create();
    }
    if (state.kind === 'changing') throw changing();
    const data = state.kind === 'active' ? await state.member.ownData() : NodeData.create();
    if (this.#state !== state) throw changing();
    if (state.kind === 'active' && !request.force) refuseLeaving(state.member, data);
    if (state.kind === 'locked' && !request.force) throw lockedLeave();
    this.#state = { kind: 'changing' };
    if (state.kind === 'active') await state.member.leave();
    if (state.kind === 'joining') {
      state.joiner.cancel();
      await state.done.catch(() => undefined);
      this.#state = { kind: 'changing' };
    }
    await files.wipe();
    this.#state = { kind: 'inactive' };
    this.#options.log.info('left the cluster');
    return LeaveResponse.create({ warnings: leaveWarnings(data) });
  }
}
