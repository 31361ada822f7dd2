import type { Clock, Observer, StateMachine, Transport } from '../ports.ts';
import type { Entry, MemberId, MembershipChange, ProposeOutcome } from '../types.ts';
import type { NodeSettings } from './options.ts';
import type { RaftNodeConfig } from './config.ts';
import type { RaftInspection, Seen } from './inspection.ts';
import type { RaftMessage } from '../message.ts';
import type { RaftStatus, RejectReason, SnapshotMeta } from '../types.ts';
import type { Write } from '../core/ready.ts';
import { Applier } from './applier.ts';
import { checkedBootstrap } from './config.ts';
import { coreOptionsOf, settingsOf } from './options.ts';
import { DurableLog } from '../log/durable-log.ts';
import { LeadershipTransfers } from './leadership-transfers.ts';
import { Proposals } from './proposals.ts';
import { RaftAssertionError } from '../assert.ts';
import { RaftCore } from '../core/raft-core.ts';
import { isRaftError, notLeaderError, RaftError, stoppedError } from '../errors.ts';
import { Reads } from './reads.ts';
import { Receiving } from './receiving.ts';
import { rekey } from './rekey.ts';
import { SlowPeers } from './slow-peers.ts';
import { Snapshots } from './snapshots.ts';
import { Ticker } from './ticker.ts';
import { laterTurn, Turns } from './turns.ts';

/**
 * A Raft member: the core, its durable log, a transport and a state machine.
 *
 * A new leader may not have applied all of its predecessor's writes: await `readIndex()` before reading them. Proposals do not
 * throw if leadership is lost or the queue is full; see `ProposeOutcome`. After a failed write the member stops itself and
 * calls `observer.failed`.
 */
export class RaftNode {
  readonly #clock: Clock;
  readonly #transport: Transport;
  readonly #machine: StateMachine;
  readonly #observer: Observer;
  readonly #settings: NodeSettings;
  readonly #core: RaftCore;
  readonly #log: DurableLog;
  readonly #applier: Applier;
  readonly #snapshots: Snapshots;
  readonly #receiving: Receiving;
  readonly #proposals: Proposals;
  readonly #reads: Reads;
  readonly #handOvers: LeadershipTransfers;
  readonly #slowPeers: SlowPeers;
  readonly #seen: Seen;
  readonly #turns: Turns;
  readonly #ticker: Ticker;
  #writing: Promise<void> | null = null;
  #stopped: Promise<void> | null = null;

  private constructor(
    config: RaftNodeConfig,
    settings: NodeSettings,
    core: RaftCore,
    log: DurableLog,
  ) {
    this.#clock = config.clock;
    this.#transport = config.transport;
    this.#machine = config.stateMachine;
    this.#observer = config.observer ?? {};
    this.#settings = settings;
    this.#core = core;
    this.#log = log;
    this.#receiving = new Receiving(log);
    this.#turns = new Turns(config.clock, (commitToSend) => this.#runTurn(commitToSend));
    this.#proposals = new Proposals(settings);
    this.#reads = new Reads(settings.readsMax);
    this.#seen = { role: 'follower', term: core.term, leaderId: 0, commit: core.log.commit };
    this.#snapshots = new Snapshots(
      core,
      log,
      settings,
      config.clock,
      {
        changed: () => this.#changed(),
        damaged: () => this.#maybeTake(core.appliedIndex),
        failed: (error) => this.#fail('DISK_FAILED', error),
      },
      this.#observer,
    );
    const applied = (entry: Entry): void => {
      const leaving = entry.kind === 'membership' ? core.leavingIndex(entry.index) : 0;
      this.#proposals.applied(entry, leaving);
    };
    const done = (index: number, isFull: boolean): void => this.#applied(index, isFull);
    const failed = (error: unknown): void => this.#fail('BROKEN', error);
    const { commit } = core.log;
    this.#applier = new Applier(
      config.stateMachine,
      config.clock,
      { applied, done, failed },
      { membership: core.membershipAt(commit), index: commit, batchMax: settings.applyBatchMax },
    );
    this.#handOvers = new LeadershipTransfers(core, config.clock, this.#observer, settings, () =>
      this.#changed(),
    );
    this.#slowPeers = new SlowPeers(core, config.transport, settings);
    this.#ticker = new Ticker(core, config.clock, settings.tickMs, (nextMs) => this.#tick(nextMs));
  }

  /**
   * Recovers the member from its disk and starts it. A single voter becomes leader within milliseconds. Throws `RaftError`
   * (`BAD_INPUT`, `DATA_LOSS`, `WRONG_KEY`, `UNKNOWN_FORMAT`) or disk errors.
   */
  static async open(config: RaftNodeConfig): Promise<RaftNode> {
    const settings = settingsOf(config.options ?? {});
    const bootstrap = checkedBootstrap(config);
    const pause = (): Promise<void> => laterTurn(config.clock);
    const options = { ...settings, bootstrap, cipher: config.cipher, pause };
    const { log, recovered } = await DurableLog.open(config.disk, options);
    let node: RaftNode;
    try {
      const core = new RaftCore(coreOptionsOf(config.id, config.random, settings), recovered);
      const { snapshot } = recovered;
      if (snapshot.index > 0) {
        await config.stateMachine.restore(snapshot, log.readSnapshot(snapshot));
      }
      node = new RaftNode(config, settings, core, log);
    } catch (error) {
      await log.close().catch(() => undefined);
      throw error;
    }
    const voters = node.#core.membership.members.filter(({ role }) => role === 'voter');
    if (voters.length === 1) node.campaign();
    else node.#changed();
    return node;
  }

  /**
   * Proposes an entry. Do not modify the bytes afterwards. Proposals that arrive while the disk is busy share the next write.
   */
  propose(data: Uint8Array): Promise<ProposeOutcome> {
    const refusal = this.#refusal() ?? this.#proposals.refusal(data);
    if (refusal !== null) return Promise.resolve(this.#rejected(refusal));
    const outcome = this.#proposals.add(data);
    this.#turns.proposeSoon();
    return outcome;
  }

  /**
   * One change at a time; `committed` means that it is in effect and applied here. A joint change (see `MembershipChange`) is
   * committed when the old members no longer have a vote. If leadership is lost in between, the next leader completes it.
   */
  changeMembership(change: MembershipChange): Promise<ProposeOutcome> {
    const refusal = this.#refusal();
    if (refusal !== null) return Promise.resolve(this.#rejected(refusal));
    const result = this.#core.proposeChange(change);
    if (result.kind === 'rejected') return Promise.resolve(this.#rejected(result.reason));
    const outcome = this.#proposals.track(result.index, this.#core.term);
    this.#ticker.restart();
    this.#changed();
    return outcome;
  }

  /**
   * Resolves when this leader has applied everything that was acknowledged before the call. A majority confirms that it is still
   * the leader (thesis §6.4), or its lease does (option `reads`, §6.4.1). Other members reject with `NOT_LEADER` and `leaderId`.
   * Also rejects with `QUEUE_FULL`, `STOPPED`, or the signal's reason. Without a majority it rejects after an election timeout.
   */
  async readIndex(signal?: AbortSignal): Promise<number> {
    const refusal = this.#refusal();
    if (refusal === 'stopped') throw stoppedError();
    if (refusal !== null) throw notLeaderError(this.#core.leaderId);
    const { token, index } = this.#reads.add(signal);
    this.#core.setClock(this.#clock.monotonic());
    this.#core.read(token);
    this.#changed();
    return index;
  }

  status(): RaftStatus {
    return this.#core.status();
  }

  /** Read-only internal state, for tests. */
  get inspection(): RaftInspection {
    return this.#core;
  }

  /**
   * Transfers leadership to `to`, after bringing it up to date. Resolves to true when this member is no longer the leader, and
   * to false if it was not the leader, `to` is not a voter, or an election timeout has passed. Proposals are queued in
   * the meantime.
   */
  transferLeadership(to: MemberId): Promise<boolean> {
    return this.#refusal() === null ? this.#handOvers.to(to) : Promise.resolve(false);
  }

  /** Changes the option `snapshotEntries`. `BAD_INPUT` below 1. */
  setSnapshotEntries(entries: number): void {
    settingsOf({ snapshotEntries: entries });
    this.#snapshots.setEntries(entries);
  }

  /** Re-encrypts the log after the cipher's key has changed; resolves when no file needs an older key. */
  rekey(): Promise<void> {
    return rekey({
      log: this.#log,
      clock: this.#clock,
      pollMs: this.#settings.tickMs,
      isStopped: () => this.#stopped !== null,
      takeSnapshot: () => this.#maybeTake(this.#core.appliedIndex),
      failed: (error) => this.#fail('DISK_FAILED', error),
    });
  }

  /** Starts an election. No effect on leaders and on members without a vote. */
  campaign(): void {
    this.#guarded(() => this.#core.campaign());
  }

  /** Handles a message from another member. Invalid and outdated messages are ignored. */
  receive(message: RaftMessage): void {
    this.#slowPeers.heard(message);
    this.#guarded(() => this.#core.step(message));
  }

  /**
   * Handles a snapshot from the leader. Resolves when it is durable and has replaced the log; the state machine is restored
   * afterwards. Rejects with `BUSY`, `STALE`, `STOPPED`, or errors from `chunks` or the disk; nothing has changed then.
   */
  async receiveSnapshot(
    header: RaftMessage,
    meta: SnapshotMeta,
    chunks: AsyncIterable<Uint8Array>,
  ): Promise<void> {
    if (this.#stopped !== null) throw stoppedError();
    if (header.kind !== 'snapshot' || header.to !== this.#core.id) {
      throw new RaftError('BAD_INPUT', 'invalid snapshot header');
    }
    this.#receiving.requireIdle();
    this.receive(header);
    if (header.term >= this.#core.term && meta.index > this.#core.log.commit) {
      await this.#receiving.save(meta, chunks);
    }
    let result = 'stale';
    this.#guarded(() => {
      result = this.#core.installSnapshot(header, meta);
    });
    if (this.#stopped !== null) throw stoppedError();
    if (result === 'stale') throw new RaftError('STALE', 'the sender is no longer the leader');
  }

  /**
   * Stops the member. Queued proposals are rejected; those in the log but not applied are `unknown`. Waits for the write in
   * progress. Idempotent.
   */
  stop(): Promise<void> {
    this.#stopped ??= this.#shutDown();
    return this.#stopped;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  async #shutDown(): Promise<void> {
    this.#ticker.stop();
    this.#turns.cancel();
    this.#applier.stop();
    this.#proposals.rejectQueued('stopped', 0);
    this.#proposals.forget(0, 'the member was stopped before the entry was applied');
    this.#reads.rejectAll(stoppedError());
    this.#handOvers.stop();
    await this.#snapshots.stop(stoppedError());
    await this.#writing;
    await this.#receiving.stop();
    await this.#log.close();
  }

  #tick(nextMs: number): void {
    this.#guarded(() => this.#core.tick());
    this.#guarded(() => this.#handOvers.ticked(nextMs));
    this.#slowPeers.ticked();
  }

  /** Calls the core; a violated invariant stops the member. */
  #guarded(call: () => void): void {
    if (this.#stopped !== null) return;
    try {
      this.#core.setClock(this.#clock.monotonic());
      call();
      this.#changed();
    } catch (error) {
      this.#fail('BROKEN', error);
    }
  }

  #changed(): void {
    if (this.#stopped !== null) return;
    this.#notify();
    this.#turns.schedule();
  }

  #runTurn(commitToSend: number): void {
    if (this.#stopped !== null) return;
    try {
      this.#turn(commitToSend);
    } catch (error) {
      this.#fail('BROKEN', error);
    }
  }

  #turn(commitToSend: number): void {
    const core = this.#core;
    this.#proposals.feed(core);
    const ready = core.ready(commitToSend);
    for (const message of ready.messages) this.#send(message);
    const writing = ready.write === null ? undefined : this.#persist(ready.write);
    if (writing !== undefined) this.#writing = writing;
    if (ready.restore !== null) {
      const meta = ready.restore;
      this.#applier.restore(meta, () => this.#log.readSnapshot(meta));
    }
    this.#reads.confirm(ready.reads, core.appliedIndex);
    if (ready.committed.length > 0) this.#applier.apply(ready.committed, core.role, writing);
    this.#notify();
  }

  async #persist(write: Write): Promise<void> {
    const startedAt = this.#clock.monotonic();
    this.#handOvers.writeBegan();
    this.#proposals.writeBegan();
    try {
      const bytes = await this.#log.append(write);
      if (this.#stopped !== null) return;
      this.#handOvers.writeEnded();
      const tookMs = this.#clock.monotonic() - startedAt;
      this.#observer.synced?.({ entries: write.entries.length, bytes, tookMs });
    } catch (error) {
      this.#fail('DISK_FAILED', error);
      return;
    }
    for (const message of write.messages) this.#send(message);
    this.#guarded(() => this.#core.advance(write));
  }

  #send(message: RaftMessage): void {
    if (message.kind === 'snapshot') void this.#snapshots.send(message, this.#transport);
    else this.#transport.send(message);
  }

  #applied(index: number, isFull: boolean): void {
    this.#core.applied(index);
    this.#proposals.restored(index);
    this.#reads.applied(index);
    this.#maybeTake(index);
    // After a full batch there are more: yield to the event loop first.
    if (isFull) this.#clock.after(0, () => this.#changed());
    else this.#turns.schedule();
  }

  #maybeTake(index: number): void {
    if (this.#applier.isIdle) this.#snapshots.maybeTake(this.#machine, index);
  }

  /** Notifies observers and pending calls of changes in the core. */
  #notify(): void {
    const { role, term, leaderId } = this.#core;
    const { commit } = this.#core.log;
    const seen = this.#seen;
    const wasLeader = seen.role === 'leader';
    const isSame = role === seen.role && term === seen.term && leaderId === seen.leaderId;
    if (isSame && commit === seen.commit) return this.#handOvers.note();
    const isDeposed = wasLeader && (role !== 'leader' || term !== seen.term);
    if (commit !== seen.commit) {
      this.#observer.committed?.({ index: commit, term: this.#core.log.termOf(commit) ?? 0 });
      if (role === 'leader') this.#turns.sendCommitSoon(commit);
    }
    Object.assign(seen, { role, term, leaderId, commit });
    if (isDeposed) this.#deposed();
    if (!isSame) this.#observer.roleChanged?.({ role, term, leaderId });
    this.#handOvers.note();
  }

  #deposed(): void {
    const { leaderId, log } = this.#core;
    this.#proposals.rejectQueued('not-leader', leaderId);
    this.#proposals.forget(log.commit, 'leadership was lost before a majority had the entry');
    this.#reads.rejectAsked(notLeaderError(leaderId));
    this.#snapshots.abortSending(notLeaderError(leaderId));
  }

  #fail(kind: 'DISK_FAILED' | 'BROKEN', error: unknown): void {
    if (this.#stopped !== null) return;
    let code: 'DISK_FAILED' | 'BROKEN' | 'DATA_LOSS' = kind;
    if (error instanceof RaftAssertionError) code = 'BROKEN';
    if (isRaftError(error, 'DATA_LOSS')) code = 'DATA_LOSS';
    this.stop().catch(() => undefined);
    this.#observer.failed?.({ code, error });
  }

  #refusal(): 'stopped' | 'not-leader' | null {
    if (this.#stopped !== null) return 'stopped';
    return this.#core.role === 'leader' ? null : 'not-leader';
  }

  #rejected(reason: RejectReason): ProposeOutcome {
    return { kind: 'rejected', reason, leaderId: this.#core.leaderId };
  }
}
