import { ClusterError, hash32 } from '#lib';

/** One change received by a watcher. `print`: a fingerprint, equal for equal objects; empty for a removal. */
export interface WatchedEvent {
  readonly kind: 'create' | 'update' | 'remove';
  readonly key: string;
  readonly print: string;
  /** The previous object, if the event contains it. */
  readonly old?: string;
}

/** Object fingerprints by key. */
export type WatchedState = ReadonlyMap<string, string>;

function wrong(what: string): ClusterError {
  return new ClusterError('INTERNAL', what);
}

/** A canonical string for the state, independent of insertion order. */
function digest(state: WatchedState): string {
  const lines = [...state].map(([key, print]) => `${key} ${print}`);
  return lines.toSorted().join('\n');
}

/** The states of watchers by version, which must be the same for all of them. */
export class AgreedStates {
  readonly #hashes = new Map<number, { readonly hash: number; readonly who: string }>();

  get versionCount(): number {
    return this.#hashes.size;
  }

  /** Throws if another watcher had a different state at `version`. */
  add(who: string, version: number, state: WatchedState): void {
    const hash = hash32(digest(state));
    const known = this.#hashes.get(version);
    if (known === undefined) this.#hashes.set(version, { hash, who });
    else if (known.hash !== hash)
      throw wrong(`at version ${version} ${who} differs from ${known.who}`);
  }
}

/**
 * Checks the guarantees of a watch, as defined by etcd: ordered, unique (no duplicate events), reliable (no gaps) and atomic (complete
 * commits). Throws at the first violation.
 */
export class WatchChecker {
  readonly #who: string;
  readonly #state: Map<string, string>;
  #version: number;
  commitCount = 0;

  constructor(who: string, version: number, state: WatchedState = new Map()) {
    this.#who = who;
    this.#version = version;
    this.#state = new Map(state);
  }

  get version(): number {
    return this.#version;
  }

  get state(): WatchedState {
    return this.#state;
  }

  /** All events of one commit, in order. */
  commit(version: number, events: readonly WatchedEvent[]): void {
    // A snapshot of the current state is a commit without events.
    if (version < this.#version || (version === this.#version && events.length > 0))
      throw wrong(`${this.#who}: version ${version} came after ${this.#version}`);
    this.#version = version;
    this.commitCount++;
    for (const event of events) this.#apply(event);
  }

  isAt(present: WatchedState): boolean {
    return digest(this.#state) === digest(present);
  }

  /** Throws if the events do not result in `present`, the state at the last received version. */
  mustEqual(present: WatchedState): void {
    const own = digest(this.#state);
    const other = digest(present);
    if (own === other) return;
    throw wrong(
      `${this.#who}: at version ${this.#version} the events result in\n${own}\ninstead of\n${other}`,
    );
  }

  #apply({ kind, key, print, old }: WatchedEvent): void {
    const what = `${this.#who}: ${kind} of ${key} at version ${this.#version}`;
    const present = this.#state.get(key);
    if ((present === undefined) !== (kind === 'create'))
      throw wrong(`${what}, which ${present === undefined ? 'does not exist' : 'already exists'}`);
    if (old !== undefined && old !== present)
      throw wrong(`${what} replaces ${old}, but the state was ${present}`);
    if (kind === 'update' && present === print) throw wrong(`${what} changes nothing`);
    if (kind === 'remove') this.#state.delete(key);
    else this.#state.set(key, print);
  }
}
