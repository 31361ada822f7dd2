import type { CoreOptions } from '../core/options.ts';
import type { MemberId } from '../types.ts';
import type { Random } from '../ports.ts';
import { coreDefaults } from '../core/options.ts';
import { RaftError } from '../errors.ts';

/** All options are optional; numbers are integers >= 1. */
export interface RaftNodeOptions {
  /** Length of a tick. Too short: needless elections on a busy host; too long: slow failover. */
  readonly tickMs?: number;
  /** Ticks without a leader before an election, plus a random number up to the same value. */
  readonly electionTicks?: number;
  readonly heartbeatTicks?: number;
  /**
   * How reads are made linearizable. `quorum`: a majority confirms the leader for each read, which takes a round trip. `lease`:
   * the leader answers by itself while a majority has confirmed it recently (thesis §6.4.1); this relies on clocks, see
   * `clockDriftPerMille`. Must be the same on all members.
   */
  readonly reads?: 'quorum' | 'lease';
  /**
   * For leases: maximum difference between the clock rates of two members, in milliseconds per second, including timers that
   * fire early. If it is exceeded, reads may be stale. Below 1000.
   */
  readonly clockDriftPerMille?: number;
  /**
   * Take a snapshot after this many applied entries (see also `RaftNode.setSnapshotEntries`) ...
   */
  readonly snapshotEntries?: number;
  /** ... or when the entries in memory exceed this size. */
  readonly snapshotBytes?: number;
  /** Entries kept after a snapshot, so that peers that lag slightly behind need no snapshot ... */
  readonly keepEntries?: number;
  /** ... up to this size. */
  readonly keepBytes?: number;
  /** Larger proposals are rejected with `too-large`. */
  readonly maxEntryBytes?: number;
  /** Queued proposals; further ones are rejected with `queue-full`. */
  readonly queueEntriesMax?: number;
  readonly queueBytesMax?: number;
  /** Proposals per write. */
  readonly batchEntriesMax?: number;
  readonly batchBytesMax?: number;
  /** Pending reads; further ones are rejected with `QUEUE_FULL`. */
  readonly readsMax?: number;
  readonly appendBytesMax?: number;
  readonly inflightMessagesMax?: number;
  readonly inflightBytesMax?: number;
  readonly uncommittedBytesMax?: number;
  readonly applyBatchMax?: number;
  readonly promoteLagMax?: number;
  readonly segmentBytesMax?: number;
  /**
   * A leader whose write takes longer transfers leadership, if the others have recently stored entries ten times as fast. If it is
   * too short, short stalls move leadership needlessly: copying a large file to the same disk can delay a write by 0.4 s.
   */
  readonly writeStallMs?: number;
  /** A leader also transfers leadership if its ticks are late by more than this three times in ten seconds, and the others are faster. */
  readonly loopLagMs?: number;
  /** Minimum time between two such transfers. */
  readonly handOverPauseMs?: number;
  /** How long a member may be silent without causing an election, while `Transport.isAlive` finds its process. */
  readonly slowPeerMs?: number;
  /** Timeout for sending a snapshot. */
  readonly snapshotSendMs?: number;
}

const { leaseMs: _, ...defaultsOfCore } = coreDefaults;

/** With these a killed leader is replaced within about 0.6 to 1.1 s. */
export const nodeDefaults = {
  ...defaultsOfCore,
  tickMs: 50,
  reads: 'quorum',
  clockDriftPerMille: 100,
  applyBatchMax: 1024,
  snapshotEntries: 10_000,
  snapshotBytes: 256 << 20,
  keepEntries: 500,
  keepBytes: 64 << 20,
  maxEntryBytes: 2 << 20,
  queueEntriesMax: 8192,
  queueBytesMax: 64 << 20,
  batchEntriesMax: 1024,
  batchBytesMax: 4 << 20,
  readsMax: 65_536,
  segmentBytesMax: 16 << 20,
  snapshotSendMs: 600_000,
  writeStallMs: 1000,
  loopLagMs: 250,
  handOverPauseMs: 60_000,
  slowPeerMs: 5000,
} as const satisfies Required<RaftNodeOptions>;

export type NodeSettings = Required<RaftNodeOptions>;

/** Throws `BAD_INPUT` for the first invalid option. */
export function settingsOf(options: RaftNodeOptions): NodeSettings {
  const settings: NodeSettings = { ...nodeDefaults, ...options };
  const { reads, ...numbers } = settings;
  if (reads !== 'quorum' && reads !== 'lease') {
    throw new RaftError('BAD_INPUT', `reads must be 'quorum' or 'lease', not ${String(reads)}`);
  }
  if (settings.clockDriftPerMille >= 1000) {
    throw new RaftError('BAD_INPUT', 'clockDriftPerMille must be below 1000');
  }
  for (const [name, value] of Object.entries(numbers)) {
    if (!Number.isSafeInteger(value) || value < 1) {
      throw new RaftError('BAD_INPUT', `${name} must be an integer >= 1, not ${value}`);
    }
  }
  return settings;
}

export function coreOptionsOf(id: MemberId, random: Random, settings: NodeSettings): CoreOptions {
  return {
    id,
    random,
    electionTicks: settings.electionTicks,
    heartbeatTicks: settings.heartbeatTicks,
    appendBytesMax: settings.appendBytesMax,
    inflightMessagesMax: settings.inflightMessagesMax,
    inflightBytesMax: settings.inflightBytesMax,
    uncommittedBytesMax: settings.uncommittedBytesMax,
    applyBatchMax: settings.applyBatchMax,
    promoteLagMax: settings.promoteLagMax,
    leaseMs: leaseMsOf(settings),
  };
}

/**
 * A voter refuses votes for `electionTicks` ticks, the first of which may be about to end: hence one tick less. The rest is reduced
 * by the maximum clock drift.
 */
function leaseMsOf(settings: NodeSettings): number {
  if (settings.reads === 'quorum') return 0;
  const { electionTicks, tickMs, clockDriftPerMille } = settings;
  const leaseMs = ((electionTicks - 1) * tickMs * (1000 - clockDriftPerMille)) / 1000;
  return Math.max(1, Math.floor(leaseMs));
}
