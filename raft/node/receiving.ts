import type { DurableLog } from '../log/durable-log.ts';
import type { SnapshotMeta } from '../types.ts';
import { RaftError, stoppedError } from '../errors.ts';

/** Saves the snapshot that the leader sends: one at a time, and not after `stop`. */
export class Receiving {
  readonly #log: DurableLog;
  #saving: Promise<unknown> | null = null;
  #interrupt: (reason: Error) => void = () => undefined;

  constructor(log: DurableLog) {
    this.#log = log;
  }

  /** Throws `BUSY` while a snapshot is being received. */
  requireIdle(): void {
    if (this.#saving !== null) throw new RaftError('BUSY', 'another snapshot is being received');
  }

  /**
   * Resolves when the snapshot is durable. Rejects with `STOPPED`, or errors from `chunks` or the disk; no file is left
   * then.
   */
  async save(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const interrupted = new Promise<never>((_, reject) => {
      this.#interrupt = reject;
    });
    interrupted.catch(() => undefined);
    const saving = this.#log.saveSnapshot(meta, interruptible(chunks, interrupted));
    this.#saving = saving.catch(() => undefined);
    try {
      await saving;
    } finally {
      this.#saving = null;
    }
  }

  /** Does not wait for the sender, which may be slow or gone. */
  async stop(): Promise<void> {
    this.#interrupt(stoppedError());
    await this.#saving;
  }
}

async function* interruptible(
  chunks: AsyncIterable<Uint8Array>,
  interrupted: Promise<never>,
): AsyncGenerator<Uint8Array> {
  const iterator = chunks[Symbol.asyncIterator]();
  try {
    for (;;) {
      const next = await Promise.race([iterator.next(), interrupted]);
      if (next.done === true) return;
      yield next.value;
    }
  } finally {
    // Not awaited: it may wait for the chunk that does not arrive.
    iterator.return?.().catch(() => undefined);
  }
}
