/** Turns commits into the events of the journal. A commit itself only pays for an entry in a queue. */
import { Pacer } from '#lib';
import type { Basics, Counter, Ms } from '#lib';
import { RecordedEvent, TaskState, WatchEvent, WatchEventKind } from '#proto';
import { eventTypes, eventsOf } from '#spec/events/describe';
import type { Commit, Store, StoreEvent } from '../../store/types.ts';
import type { EventJournal } from './event-journal.ts';
import { eventsPerMinuteMax } from './limits.ts';
import { stackOfStored } from '../../base/objects/stored-stack.ts';

/** Changes that wait to be recorded; commits beyond this become a hole. */
const queuedMax = 500_000;
const slice = { itemsMax: 2_000, bytesMax: Infinity } as const;

const tables: ReadonlySet<string> = new Set(eventTypes);
const kinds = {
  create: WatchEventKind.CREATE,
  update: WatchEventKind.UPDATE,
  remove: WatchEventKind.REMOVE,
} as const;

/** Each class has its own limit per minute, so that a large deployment hides neither failures nor other objects. */
function classOf(change: StoreEvent): string {
  if (change.table !== 'task' || change.kind !== 'update') return change.table;
  const state = change.object.status?.state;
  return state === TaskState.FAILED || state === TaskState.REJECTED ? 'failure' : 'task';
}

function watchEventOf({ kind, table, object, old }: StoreEvent): WatchEvent {
  const wrap = (one: unknown) => ({ kind: table, [table]: one }) as unknown as WatchEvent['object'];
  const previous = kind === 'update' ? WatchEvent.create({ object: wrap(old) }) : undefined;
  return WatchEvent.create({ kind: kinds[kind], object: wrap(object), previous });
}

export class EventRecorder {
  readonly #store: Store;
  readonly #journal: EventJournal;
  readonly #pacer: Pacer;
  readonly #omitted: Counter;
  #queue: { readonly afterVersion: number; readonly commit: Commit }[] = [];
  #queued = 0;
  #version = 0;
  #minute = 0;
  /** Events recorded in that minute, by class. */
  readonly #counts = new Map<string, number>();
  #recording: Promise<unknown> = Promise.resolve();

  constructor(options: Basics & { readonly store: Store }, journal: EventJournal) {
    this.#store = options.store;
    this.#journal = journal;
    this.#pacer = new Pacer(options.clock, slice);
    this.#omitted = options.metrics.counter(
      'tessera_history_omitted_changes_total',
      'Changes that were not recorded as events because there were too many.',
    );
  }

  /** Every commit of the store, from its first. */
  add(commit: Commit): void {
    const afterVersion = this.#version;
    this.#version = commit.version;
    // A restored snapshot has no time, and does not tell what happened.
    if (commit.atMs === undefined || this.#queued > queuedMax) return;
    this.#queue.push({ afterVersion, commit });
    this.#queued += commit.events.length + 1;
  }

  /** Resolves when the journal has the commits that were added before the call. */
  record(): Promise<void> {
    const recorded = this.#recording.then(() => this.#recordQueued());
    this.#recording = recorded.catch(() => undefined);
    return recorded;
  }

  async #recordQueued(): Promise<void> {
    const [queue, reached] = [this.#queue, this.#version];
    [this.#queue, this.#queued] = [[], 0];
    for (const { afterVersion, commit } of queue) {
      const { version, atMs = 0 } = commit;
      if (!this.#journal.accepts(version, atMs)) continue;
      const events: RecordedEvent[] = [];
      let omitted = 0;
      for (const change of commit.events) {
        if (!tables.has(change.table)) continue;
        const found = this.#describe(change, version, atMs);
        if (found === undefined) omitted++;
        else events.push(...found);
        if (found !== undefined && this.#pacer.shouldYield()) await this.#pacer.yield();
      }
      if (omitted > 0) this.#omitted.inc({}, omitted);
      this.#journal.append({ afterVersion, version, atMs, events, isCut: omitted > 0 });
    }
    this.#journal.skipTo(reached);
  }

  /** undefined if the limit of its class is reached. */
  #describe(change: StoreEvent, version: number, atMs: Ms): readonly RecordedEvent[] | undefined {
    const minute = Math.floor(atMs / 60_000);
    if (minute !== this.#minute) this.#counts.clear();
    this.#minute = minute;
    const name = classOf(change);
    const count = this.#counts.get(name) ?? 0;
    if (count >= eventsPerMinuteMax) return undefined;
    const events = eventsOf(watchEventOf(change), atMs);
    this.#counts.set(name, count + events.length);
    const stack = this.#store.view((tx) => stackOfStored(tx, change.table, change.object)) ?? '';
    return events.map((event) => RecordedEvent.create({ ...event, version, stack }));
  }
}
