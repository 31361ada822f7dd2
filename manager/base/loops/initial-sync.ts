import { Pacer } from '#lib';
import type { Clock } from '#lib';
import type { Commit, ReadTransaction, Store } from '../../store/types.ts';

/** Objects loaded per turn of the event loop; a few milliseconds. */
export const objectsPerSlice = 2_000;

/**
 * Loads the state at the start of a term in slices, so that a new leader's event loop stays
 * responsive. Commits that arrive in the meantime are queued and applied afterwards, in order.
 */
export class InitialSync {
  readonly #pacer: Pacer;
  readonly #inbox: Commit[] = [];
  #image: ReadTransaction | undefined;

  /** Must be created in the same turn of the event loop as the watch. */
  constructor(store: Store, clock: Clock) {
    this.#pacer = new Pacer(clock, { itemsMax: objectsPerSlice, bytesMax: Infinity });
    this.#image = store.readSnapshot();
  }

  /** Queues the commit while the sync is running; false once it is done. */
  defer(commit: Commit): boolean {
    if (this.#image === undefined) return false;
    this.#inbox.push(commit);
    return true;
  }

  /** Runs once. After a failure, `load` starts over with the same state. */
  async run(
    load: (state: ReadTransaction, pacer: Pacer) => Promise<void>,
    apply: (commit: Commit) => void,
  ): Promise<void> {
    if (this.#image === undefined) return;
    await load(this.#image, this.#pacer);
    this.#image = undefined;
    for (const commit of this.#inbox.splice(0)) apply(commit);
  }
}
