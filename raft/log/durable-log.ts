import type { Disk } from '../ports.ts';
import type { LogCipher } from './cipher.ts';
import type { HardState, Membership, SnapshotMeta } from '../types.ts';
import type { Recovered } from '../core/raft-core.ts';
import type { WalRecord } from './records.ts';
import type { Write } from '../core/ready.ts';
import { joinSnapshot } from './replay.ts';
import type { Replay } from './replay.ts';
import { SnapshotStore } from './snapshot-store.ts';
import { Wal } from './wal.ts';

export interface DurableLogOptions {
  /** A new segment is started when the current one exceeds this size. */
  readonly segmentBytesMax: number;
  /**
   * The members of a new cluster, the same on each of them. Used only if the directory is empty, or has only the remains of an
   * interrupted first start.
   */
  readonly bootstrap?: Membership | undefined;
  /** Encrypts everything. Cannot be added to an existing log. */
  readonly cipher?: LogCipher | undefined;
  /** Yields to the event loop; called regularly while a long log is read. Default: no yields. */
  readonly pause?: (() => Promise<void>) | undefined;
}

/** Whether there is at most the beginning of a segment, because of a crash before the bootstrap was written. */
function isBlank({ restart, entries, hardState }: Replay): boolean {
  return restart === null && entries.length === 0 && hardState.term === 0;
}

/** The directory of a member, with `wal/` and `snap/`. Single writer; completed writes are durable. */
export class DurableLog {
  readonly #wal: Wal;
  readonly #snapshots: SnapshotStore;

  private constructor(wal: Wal, snapshots: SnapshotStore) {
    this.#wal = wal;
    this.#snapshots = snapshots;
  }

  /**
   * Throws `RaftError`: `DATA_LOSS` for damage other than an incomplete last write, `WRONG_KEY` if the cipher does not know the key
   * or the log is not encrypted, `UNKNOWN_FORMAT`; or disk errors.
   */
  static async open(
    disk: Disk,
    options: DurableLogOptions,
  ): Promise<{ readonly log: DurableLog; readonly recovered: Recovered }> {
    const snapshots = new SnapshotStore(disk, options.cipher);
    const stored = await snapshots.open();
    const { wal, replay } = await Wal.open(disk, options);
    const log = new DurableLog(wal, snapshots);
    try {
      return { log, recovered: await log.#recover(replay, stored, options.bootstrap) };
    } catch (error) {
      await log.close().catch(() => undefined);
      throw error;
    }
  }

  /** Combines log and snapshot, and records in the log what it lacks: the bootstrap, or a received snapshot. */
  async #recover(
    replay: Replay,
    stored: SnapshotMeta | null,
    bootstrap: Membership | undefined,
  ): Promise<Recovered> {
    if (stored === null && bootstrap !== undefined && isBlank(replay)) {
      const meta = { index: 0, term: 0, membership: bootstrap };
      await this.#wal.append(replay.hardState, [{ kind: 'restart', meta }]);
      replay.restart = meta;
    }
    const joined = joinSnapshot(replay, stored);
    const hardState = hardStateOf(replay.hardState, joined.snapshot);
    if (joined.needsRestart) {
      await this.#wal.append(hardState, [{ kind: 'restart', meta: joined.snapshot }]);
    }
    const { snapshot, base, entries } = joined;
    return { hardState, snapshot, base, entries };
  }

  /** Performs one synced write. Returns its size. */
  append(write: Write): Promise<number> {
    const { hardState, snapshot, entries } = write;
    const records: WalRecord[] = [];
    if (snapshot !== null) records.push({ kind: 'restart', meta: snapshot });
    for (const entry of entries) records.push({ kind: 'entry', entry });
    return this.#wal.append(hardState, records);
  }

  /** Writes a durable snapshot and returns its size. Does not change the log. */
  saveSnapshot(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<number> {
    return this.#snapshots.save(meta, chunks);
  }

  readSnapshot(meta: SnapshotMeta): AsyncIterable<Uint8Array> {
    return this.#snapshots.read(meta);
  }

  /** Removes segments and snapshots that are not needed with `snapshot` and the entries from `keepFrom` on. */
  async compact(snapshot: SnapshotMeta, keepFrom: number): Promise<void> {
    await this.#snapshots.removeBefore(snapshot);
    await this.#wal.removeBefore(Math.min(keepFrom, snapshot.index + 1));
  }

  /**
   * The last index in a segment with an older key; 0 if only a snapshot has one; null if all files use the cipher's current key. A
   * snapshot at this index or later, followed by `compact`, removes those files.
   */
  get staleUntil(): number | null {
    return this.#wal.staleUntil ?? (this.#snapshots.isStale ? 0 : null);
  }

  /** Starts a new segment after the cipher's key has changed. */
  turn(): Promise<void> {
    return this.#wal.turn();
  }

  close(): Promise<void> {
    return this.#wal.close();
  }
}

function hardStateOf(hardState: HardState, snapshot: SnapshotMeta): HardState {
  return {
    // A received snapshot can have a newer term than the durable one.
    term: Math.max(hardState.term, snapshot.term),
    vote: snapshot.term > hardState.term ? 0 : hardState.vote,
    commit: Math.max(hardState.commit, snapshot.index),
  };
}
