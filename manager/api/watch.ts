import { ClusterError, hasCode } from '#lib';
import type { Timer } from '#lib';
import type { WatchRequest, WatchResponse } from '#proto';
import type { Commit, ReadTransaction, Store, StoreEvent, Watch } from '../store/types.ts';
import { Channel, abortWith } from '../base/agent-requests/index.ts';
import type { ControlHandlers, ControlOptions } from './options.ts';
import { findService } from '../base/objects/refs.ts';
import { WatchMessages, bookmark } from './watch-messages.ts';

/** Commits queued for one watch; when full, the stream ends with LIMIT_EXCEEDED. */
const watchQueueMax = 1000;
/** Maximum open watches; more fail with LIMIT_EXCEEDED. */
const watchesMax = 1000;
/** How often a watch without events gets a bookmark, ms. */
export const bookmarkPeriodMs = 5_000;

function* currentObjects(tx: ReadTransaction, serviceId: string): Iterable<StoreEvent> {
  const old = undefined;
  const kind = 'create';
  const service = serviceId === '' ? undefined : tx.get('service', serviceId);
  if (serviceId === '') {
    for (const object of tx.list('node')) yield { kind, table: 'node', object, old };
    for (const object of tx.list('service')) yield { kind, table: 'service', object, old };
  } else if (service !== undefined) yield { kind, table: 'service', object: service, old };
  const tasks = serviceId === '' ? tx.list('task') : tx.tasksOfService(serviceId);
  for (const object of tasks) yield { kind, table: 'task', object, old };
}

interface Started extends Watch {
  readonly serviceId: string;
  /** The initial state; undefined when the watch resumes from a version. */
  readonly image: ReadTransaction | undefined;
  /** Whether the watch starts from a timestamp rather than a version. */
  readonly isSince: boolean;
}

/** Synchronous: nothing is committed between subscribing and taking the image. */
function start(store: Store, request: WatchRequest, onCommit: (commit: Commit) => void): Started {
  const { serviceRef, fromVersion, sinceMs } = request;
  const isResumed = fromVersion > 0 || sinceMs > 0;
  const from = fromVersion > 0 ? { fromVersion } : { sinceMs };
  const begin = (serviceId: string): Started => {
    const watch = store.watch(onCommit, {
      name: 'control',
      ...(isResumed ? from : {}),
      ...(serviceId === '' ? {} : { only: { kind: 'service', serviceId } }),
    });
    const image = isResumed ? undefined : store.readSnapshot();
    return { ...watch, serviceId, image, isSince: isResumed && fromVersion === 0 };
  };
  if (serviceRef === '') return begin('');
  try {
    return begin(store.view((tx) => findService(tx, serviceRef).id));
  } catch (error) {
    if (!isResumed || !hasCode(error, 'NOT_FOUND')) throw error;
    // The service may have been removed while the client was disconnected: it must see that event.
    const resumed = begin(serviceRef);
    if (resumed.missed.length > 0) return resumed;
    resumed.cancel();
    throw error;
  }
}

/** Periodically sends the current version to a watch that is up to date. */
class Bookmarks {
  readonly #options: ControlOptions;
  readonly #queue: Channel<Commit>;
  #sentVersion: number;
  #timer: Timer;

  constructor(options: ControlOptions, queue: Channel<Commit>, version: number) {
    this.#options = options;
    this.#queue = queue;
    this.#sentVersion = version;
    this.#timer = this.#next();
  }

  sent(version: number): void {
    this.#sentVersion = version;
  }

  stop(): void {
    this.#timer.cancel();
  }

  #next(): Timer {
    return this.#options.clock.after(bookmarkPeriodMs, () => {
      const version = this.#options.store.view((tx) => tx.version);
      // Queued commits carry the version themselves.
      if (version > this.#sentVersion && this.#queue.length === 0) {
        this.#queue.tryPush({ version, events: [] });
        this.#sentVersion = version;
      }
      this.#timer = this.#next();
    });
  }
}

async function* messagesOf(
  messages: WatchMessages,
  watch: Started,
  queue: Channel<Commit>,
  nowMs: number,
): AsyncGenerator<WatchResponse> {
  if (watch.image !== undefined)
    yield* messages.snapshot(watch.version, currentObjects(watch.image, watch.serviceId));
  else {
    const [first] = watch.missed;
    if (watch.isSince)
      yield bookmark((first?.version ?? watch.version + 1) - 1, Math.min(nowMs, watch.keptSinceMs));
    for (const commit of watch.missed) yield* messages.commit(commit);
    yield bookmark(watch.version);
  }
  for await (const commit of queue)
    if (commit.events.length === 0) yield bookmark(commit.version);
    else yield* messages.commit(commit);
}

/** LIMIT_EXCEEDED. The caller lowers the count when its watch ends. */
export function countWatch(open: { count: number }): void {
  if (open.count >= watchesMax)
    throw new ClusterError(
      'LIMIT_EXCEEDED',
      `${watchesMax} watches are already open: close some, or try again later`,
    );
  open.count++;
}

/** Streams the current objects or the missed events, then every commit, in order and without gaps. */
export function watchHandlers(options: ControlOptions): Pick<ControlHandlers, 'watch'> {
  const { store, clock, managerStatus, openWatches = { count: 0 } } = options;
  return {
    async *watch(request: WatchRequest, { signal }) {
      countWatch(openWatches);
      const queue = new Channel<Commit>(watchQueueMax);
      let watch: Started | undefined;
      let bookmarks: Bookmarks | undefined;
      const onCommit = (commit: Commit): void => {
        if (commit.events.length === 0 || queue.tryPush(commit)) return;
        const reason = `the watch fell behind by ${watchQueueMax} commits: resume it from the last`;
        queue.abort(new ClusterError('LIMIT_EXCEEDED', `${reason} version received`));
      };
      try {
        await store.readBarrier(signal);
        watch = start(store, request, onCommit);
        bookmarks = new Bookmarks(options, queue, watch.version);
        abortWith(signal, queue as Channel<never>);
        const messages = new WatchMessages(clock, managerStatus, signal, request.isDetailed);
        for await (const message of messagesOf(messages, watch, queue, clock.now())) {
          bookmarks.sent(message.version);
          yield message;
        }
      } finally {
        openWatches.count--;
        watch?.cancel();
        bookmarks?.stop();
        queue.abort();
      }
    },
  };
}
