import { assert, ClusterError, hasCode, messageOf, rateLimitedLogger } from '#lib';
import type { Basics, Ms } from '#lib';
import { forceSoleVoter, isRaftError, membersOf, RaftNode, seedLog } from 'raft-ts';
import type {
  Disk,
  Entry,
  ForcedVoter,
  LogCipher,
  MemberId,
  MembershipChange,
  ProposeOutcome,
  RaftMessage,
  RaftNodeOptions,
  SnapshotMeta,
  Transport,
} from 'raft-ts';
import type { ReplicatedState, ReplicateOutcome } from '../../store/replicator.ts';
import type { Subscription } from '../../store/types.ts';
import { noReplication, replicationStatus } from '../replication-status.ts';
import type { ReplicationStatus } from '../replication-status.ts';
import { raftObserver } from './raft-metrics.ts';
import { fromMemberContext, toMemberContext } from '../raft-wire.ts';
import type { MemberAddress } from '../raft-wire.ts';
import type { Replication, LogStatus, ReplicationStart } from '../replication.ts';

export interface RaftReplicatorOptions extends Basics {
  readonly transport: Transport;
  /** Dedicated to the log and its snapshots. */
  readonly disk: Disk;
  /** Encrypts the log; without it the log is stored in plain text. */
  readonly cipher?: LogCipher | undefined;
  readonly raft?: RaftNodeOptions;
  /** Raft has stopped because of a disk error or a damaged log. The process should exit. */
  readonly onFailed: (error: ClusterError) => void;
}

/** Managers share their hosts with tasks, so short stalls are normal. A new leader costs every agent its session. */
const stallLimits: RaftNodeOptions = { writeStallMs: 5_000, loopLagMs: 2_000 };
const countMax = 128;

/** The last 128 durations, for a median that reflects the disk's current latency. */
export class RecentTimes {
  readonly #times: Ms[] = [];
  #next = 0;
  #last: Ms = 0;

  add(tookMs: Ms): void {
    this.#times[this.#next] = tookMs;
    this.#next = (this.#next + 1) % countMax;
    this.#last = tookMs;
  }

  /** 0 before the first. */
  get last(): Ms {
    return this.#last;
  }

  /** 0 before the first. */
  get median(): Ms {
    const sorted = this.#times.toSorted((a, b) => a - b);
    return sorted[Math.floor((sorted.length - 1) / 2)] ?? 0;
  }
}

/**
 * Replication with the embedded Raft. Between `start` and `stop` it is a member, or waits to become
 * one.
 */
export class RaftReplicator implements Replication {
  readonly #options: RaftReplicatorOptions;
  /** Durations of recent writes to the log. */
  readonly #syncTimes = new RecentTimes();
  #state: ReplicatedState | undefined;
  #opening: Promise<void> | undefined;
  #node: RaftNode | undefined;
  #contacts: ReadonlyMap<MemberId, MemberAddress> = new Map();
  #listeners: readonly (() => void)[] = [];

  constructor(options: RaftReplicatorOptions) {
    this.#options = options;
  }

  /** Once, before `start`. */
  attach(state: ReplicatedState): void {
    this.#state = state;
  }

  /** Recovers log and state from disk. DATA_LOSS if they are damaged. */
  start(start: ReplicationStart): Promise<void> {
    this.#opening = this.#open(start);
    return this.#opening;
  }

  async #open(start: ReplicationStart): Promise<void> {
    const state = this.#state;
    assert(state !== undefined, 'a replicator is started with a state attached');
    assert(this.#node === undefined, 'a replicator is started once');
    this.#contacts = start.contacts;
    const { clock, random, transport, disk, cipher, raft } = this.#options;
    const member = {
      id: start.raftId,
      role: 'voter' as const,
      context: toMemberContext(start.self),
    };
    try {
      if (start.seed !== undefined) {
        const { index, image } = start.seed;
        const meta = { index, term: 1, membership: { members: [member] } };
        await seedLog(disk, meta, image(), { cipher });
      }
      this.#node = await RaftNode.open({
        id: start.raftId,
        clock,
        random,
        transport,
        disk,
        observer: this.#observer(),
        stateMachine: {
          apply: (entry: Entry) => state.apply(entry.index, entry.data),
          snapshot: () => state.snapshot(),
          restore: (meta, chunks) => state.restore(meta.index, chunks),
          membershipChanged: () => this.#notify(),
        },
        ...(cipher === undefined ? {} : { cipher }),
        options: { ...stallLimits, ...raft },
        ...(start.isFirst ? { bootstrap: { members: [member] } } : {}),
      });
    } catch (error) {
      throw isDiskError(error) ? diskFailed(error) : toClusterError(error);
    }
    this.#notify();
  }

  async forceNewCluster(raftId: MemberId, self: MemberAddress): Promise<ForcedVoter> {
    assert(this.#node === undefined, 'a log is forced before it is opened');
    const { disk, cipher } = this.#options;
    const member = { id: raftId, context: toMemberContext(self) };
    try {
      return await forceSoleVoter(disk, member, { cipher });
    } catch (error) {
      throw isDiskError(error) ? diskFailed(error) : toClusterError(error);
    }
  }

  async stop(): Promise<void> {
    // Wait for a pending open, so that the node it creates is stopped too.
    await this.#opening?.catch(() => undefined);
    await this.#node?.stop();
  }

  setSnapshotInterval(entries: number): void {
    this.#node?.setSnapshotEntries(entries);
  }

  async rekey(): Promise<void> {
    await this.#node?.rekey();
  }

  async propose(entry: Uint8Array): Promise<ReplicateOutcome> {
    if (this.#node === undefined) {
      const reason = 'not started yet';
      return { kind: 'rejected', reason, isLeadershipLost: true };
    }
    return fromOutcome(await this.#node.propose(entry));
  }

  async readBarrier(signal?: AbortSignal): Promise<void> {
    if (this.#node === undefined) {
      throw new ClusterError('NOT_LEADER', 'this manager is still starting: try another manager');
    }
    try {
      await this.#node.readIndex(signal);
    } catch (error) {
      throw toClusterError(error);
    }
  }

  status(): ReplicationStatus {
    return this.#node === undefined ? noReplication : replicationStatus(this.#node.status());
  }

  logStatus(): LogStatus | undefined {
    if (this.#node === undefined) return undefined;
    const { role, commitIndex, appliedIndex, lastIndex } = this.#node.status();
    return {
      isCandidate: role === 'candidate' || role === 'pre-candidate',
      commitIndex,
      appliedIndex,
      lastIndex,
      fsyncMedianMs: this.#syncTimes.median,
      fsyncLastMs: this.#syncTimes.last,
    };
  }

  isLeader(): boolean {
    return this.#node?.inspection.role === 'leader';
  }

  /** True once the log contains a membership: received from a leader, or created here. */
  hasMembership(): boolean {
    return (this.#node?.inspection.membership.members.length ?? 0) > 0;
  }

  /**
   * The address of a member, from the latest membership in the log or else from the contacts given
   * at joining.
   */
  addressOf(id: MemberId): MemberAddress | undefined {
    const membership = this.#node?.inspection.membership ?? { members: [] };
    const member = membersOf(membership).find((one) => one.id === id);
    return member === undefined ? this.#contacts.get(id) : fromMemberContext(member.context);
  }

  addContacts(contacts: ReadonlyMap<MemberId, MemberAddress>): void {
    this.#contacts = new Map([...this.#contacts, ...contacts]);
  }

  /** Called after each change of role, leader, term or members; read `status` then. */
  onChange(listener: () => void): Subscription {
    const own = (): void => listener();
    this.#listeners = [...this.#listeners, own];
    return {
      cancel: () => {
        this.#listeners = this.#listeners.filter((other) => other !== own);
      },
    };
  }

  /** Leader only; `committed` when the change is in effect and applied here. */
  async changeMembership(change: MembershipChange): Promise<ProposeOutcome> {
    if (this.#node === undefined) return { kind: 'rejected', reason: 'stopped', leaderId: 0 };
    const outcome = await this.#node.changeMembership(change);
    const fields = { change: change.kind, ...('id' in change && { raftId: change.id }) };
    const { log } = this.#options;
    if (outcome.kind === 'committed') log.info('raft membership changed', fields);
    else log.debug('raft membership not changed', { ...fields, reason: outcome.reason });
    return outcome;
  }

  /** True once this member is no longer the leader. */
  async transferLeadership(to: MemberId): Promise<boolean> {
    return (await this.#node?.transferLeadership(to)) ?? false;
  }

  /** Called by the transport; dropped while not running. */
  receive(message: RaftMessage): void {
    this.#node?.receive(message);
  }

  async receiveSnapshot(
    header: RaftMessage,
    meta: SnapshotMeta,
    chunks: AsyncIterable<Uint8Array>,
  ): Promise<void> {
    if (this.#node === undefined) {
      throw new ClusterError('UNAVAILABLE', 'this manager is still starting');
    }
    try {
      await this.#node.receiveSnapshot(header, meta, chunks);
    } catch (error) {
      throw toClusterError(error);
    }
  }

  #notify(): void {
    for (const listener of this.#listeners) listener();
  }

  #observer(): ReturnType<typeof raftObserver> {
    const { metrics, log, clock, onFailed } = this.#options;
    return raftObserver(metrics, rateLimitedLogger(log, clock), () => this.#node?.status(), {
      roleChanged: () => this.#notify(),
      synced: (tookMs) => this.#syncTimes.add(tookMs),
      failed: (code, error) => {
        log.error('raft has stopped', { code, err: error });
        onFailed(failureError(code, error));
        this.#notify();
      },
    });
  }
}

function fromOutcome(outcome: ProposeOutcome): ReplicateOutcome {
  switch (outcome.kind) {
    case 'committed':
      return { kind: 'committed', version: outcome.index };
    case 'rejected': {
      const isLeadershipLost = outcome.reason === 'not-leader' || outcome.reason === 'stopped';
      return { kind: 'rejected', reason: outcome.reason, isLeadershipLost };
    }
    default:
      return outcome;
  }
}

function toClusterError(error: unknown): unknown {
  return isRaftError(error) ? fromRaftError(error) : error;
}

/** Names the command to recover with. */
function damagedLog(error: unknown): ClusterError {
  const what = isRaftError(error) ? error.problem : messageOf(error);
  return new ClusterError(
    'DATA_LOSS',
    `${what}: run 'tsctl cluster rejoin' on this host to join the other managers again`,
    { cause: error },
  );
}

function isDiskError(error: unknown): boolean {
  return Object.hasOwn(diskHelp, (error as { readonly code?: string }).code ?? '');
}

/** The error of a manager whose log has failed; one line, with what to do. */
function failureError(code: string, error: unknown): ClusterError {
  if (code === 'DISK_FAILED') return diskFailed(error);
  if (code === 'DATA_LOSS') return damagedLog(error);
  if (hasCode(error, 'NEWER_FORMAT')) return error;
  const what = `the replicated log has failed (${code}) and this manager has stopped`;
  return new ClusterError('DATA_LOSS', `${what}: ${messageOf(error)}`, { cause: error });
}

const diskHelp: Readonly<Record<string, string>> = {
  ENOSPC: 'free some space on that file system, or move the data directory to a larger one',
  EDQUOT: 'raise the quota of that file system',
  EROFS: 'remount that file system read-write',
  EIO: 'the disk is failing: check the kernel log and replace it',
};

/** Names the path, the system error and what to do. Acknowledged changes are never lost. */
function diskFailed(error: unknown): ClusterError {
  const { code = '', path = '' } = error as { readonly code?: string; readonly path?: string };
  const help = diskHelp[code] ?? 'check that disk';
  const where = path === '' || messageOf(error).includes(path) ? '' : ` (${path})`;
  return new ClusterError(
    'DISK_FAILED',
    `cannot write to the log of this manager: ${messageOf(error)}${where}: ${help}, then restart tesserad; no acknowledged change is lost`,
    { cause: error },
  );
}

function fromRaftError(error: { readonly code: string; readonly message: string }): ClusterError {
  const options = { cause: error };
  switch (error.code) {
    case 'NOT_LEADER':
      return new ClusterError('NOT_LEADER', 'this manager is not the leader', options);
    case 'QUEUE_FULL':
      return new ClusterError(
        'LIMIT_EXCEEDED',
        `too many pending reads: ${error.message}`,
        options,
      );
    case 'DISK_FAILED':
      return diskFailed(error);
    case 'WRONG_KEY':
      return new ClusterError('INVALID_KEY', `the replicated log: ${error.message}`, options);
    case 'UNKNOWN_FORMAT':
      return new ClusterError(
        'NEWER_FORMAT',
        `the log of this manager was written by a newer version of Tessera: ${error.message}. Nothing was changed`,
        options,
      );
    case 'DATA_LOSS':
      return damagedLog(error);
    case 'BAD_INPUT':
      return new ClusterError('INVALID_ARGUMENT', `the replicated log: ${error.message}`, options);
    default:
      return new ClusterError('UNAVAILABLE', `the replicated log: ${error.message}`, options);
  }
}
