/**
 * Steers the mirrors of volumes. Each node with a copy has one open request, which carries its orders and brings its
 * reports. Reports live only in this leader's memory; orders follow from what is committed.
 */
import { hasCode, messageOf, sleep } from '#lib';
import type { Counter, Ms } from '#lib';
import { WorkMirrors, hasTwoCopies, wantsTwoCopies } from '#proto';
import type { MirrorReport, Node, ShareReport, Volume } from '#proto';
import type { AgentRequestRouter } from '../../base/agent-requests/index.ts';
import type { LeaderLoop, LoopDependencies } from '../../base/loops/leader-loops.ts';
import { isRelevantNodeChange } from '../../base/loops/node-table.ts';
import { ReconcileLoop } from '../../base/loops/reconcile-loop.ts';
import type { ReadTransaction, StoreEvent, Subscription } from '../../store/types.ts';
import { stateOf } from '../../base/tasks/task-state.ts';
import { pendingBytesIn } from '../../base/tasks/volume-location.ts';
import { nextUserOf } from '../claims.ts';
import { hasFailoverRoom } from '../failover-room.ts';
import { lineageOf } from '../node-requests.ts';
import type { VolumeTransfers } from '../transfers.ts';
import { groupsOf } from '../volume-groups.ts';
import { companions, imagesOf, usersOf, withPresentPlacement } from '../volume-users.ts';
import { chooseSecondary } from './choose-secondary.ts';
import { nextRecord } from './mirror-record.ts';
import { ordersOf } from './orders.ts';
import type { OrderFacts } from './orders.ts';
import { withShareError, withShares } from './share-orders.ts';

/** For the deadlines in the plans: soon while a volume has one copy, since a failover may be due. */
const recheckMs = { single: 1_000, paired: 10_000 } as const;
const reopenMs: Ms = 250;
/** Asking a busy node again would only make it busier. */
const acceptDeadlineMs: Ms = 30_000;
const pullRetryMs: Ms = 60_000;

export interface MirrorLoopOptions extends LoopDependencies {
  readonly work: Pick<AgentRequestRouter, 'request' | 'isConnected'>;
  readonly transfers: Pick<VolumeTransfers, 'pull'>;
}

interface Link {
  readonly text: string;
  readonly abort: AbortController;
}

export class MirrorLoop implements LeaderLoop {
  readonly #options: MirrorLoopOptions;
  readonly #loop: ReconcileLoop;
  readonly #abort = new AbortController();
  /** All by node id. */
  readonly #links = new Map<string, Link>();
  readonly #reports = new Map<string, ReadonlyMap<string, MirrorReport>>();
  readonly #keys = new Map<string, string>();
  readonly #shares = new Map<string, readonly ShareReport[]>();
  /** By volume id: the secondary, and the images that it has been asked to pull. */
  readonly #pulled = new Map<string, string>();
  readonly #failovers: Counter;
  #watch: Subscription | undefined;

  constructor(options: MirrorLoopOptions) {
    this.#options = options;
    this.#failovers = options.metrics.counter(
      'tessera_volume_failovers_total',
      'Times that the second copy of a volume has taken over from a lost one.',
    );
    this.#loop = new ReconcileLoop({
      ...options,
      name: 'mirrors',
      pass: () => this.#pass(),
      onFailure: () => this.#loop.trigger(),
      catchUp: (signal) => options.store.readBarrier(signal),
    });
  }

  start(): void {
    this.#watch = this.#options.store.watch(
      ({ events }) => {
        if (events.some((event) => this.#isRelevant(event))) this.#loop.trigger();
      },
      { name: 'mirrors' },
    );
    this.#loop.start();
  }

  async stop(): Promise<void> {
    this.#watch?.cancel();
    this.#abort.abort();
    await this.#loop.stop();
    for (const { abort } of this.#links.values()) abort.abort();
  }

  #isRelevant(event: StoreEvent): boolean {
    if (event.table === 'volume') return true;
    if (event.table === 'node')
      return event.kind !== 'update' || isRelevantNodeChange(event.old, event.object);
    if (event.table !== 'task' || this.#links.size === 0 || event.object.volumes.length === 0)
      return false;
    return event.kind !== 'update' || stateOf(event.old) !== stateOf(event.object);
  }

  async #pass(): Promise<Ms> {
    const { clock, store } = this.#options;
    const startedAt = clock.monotonic();
    const image = store.readSnapshot();
    const volumes = [...image.list('volume')];
    const sized = volumes.filter(({ disk }) => disk !== undefined);
    const nodes = sized.length === 0 && this.#links.size === 0 ? [] : [...image.list('node')];
    this.#order(image, volumes, nodes);
    const changes = [...this.#plan(image, volumes, nodes)];
    for (const volume of volumes) {
      const next = withShareError(image, volume, this.#shares);
      if (next !== volume && changes.every((one) => one.next.id !== volume.id))
        changes.push({ next });
    }
    const tookMs = clock.monotonic() - startedAt;
    // Each is written only if the volume is still as it was read.
    await store.batch(changes, (tx, { next }) => tx.update('volume', next));
    return tookMs;
  }

  #plan(
    image: ReadTransaction,
    all: readonly Volume[],
    nodes: readonly Node[],
  ): readonly { readonly next: Volume }[] {
    const nowMs = this.#options.clock.now();
    const volumes = all.filter((one) => one.mirror ?? one.operation ?? wantsTwoCopies(one));
    for (const id of this.#pulled.keys())
      if (!image.get('volume', id)?.mirror) this.#pulled.delete(id);
    if (volumes.length === 0) return [];
    const pendingBytes = pendingBytesIn(all);
    return groupsOf(image, volumes).flatMap((group) => {
      const users = group.flatMap((volume) => usersOf(image, volume));
      const tasks =
        users.length > 0
          ? users.map((task) => withPresentPlacement(image, task))
          : group.map((one) => nextUserOf(image, one));
      return group.flatMap((volume) => {
        const { secondaryId } = volume.mirror ?? {};
        const own = usersOf(image, volume);
        const others = own.flatMap((task) => companions(image, task, volume));
        const follows = (one: Volume): boolean =>
          one.nodeId === secondaryId ||
          (hasTwoCopies(one) && one.mirror?.secondaryId === secondaryId);
        const next = nextRecord(volume, {
          nowMs,
          node: (id) => image.get('node', id),
          report: (id) => this.#reports.get(id)?.get(volume.id),
          userCount: own.length,
          canFollow: others.every(follows),
          choice: chooseSecondary(volume, group, {
            nowMs,
            nodes,
            tasks,
            pendingBytes,
            hasRoom: (node) => hasFailoverRoom(image, node, volume, tasks, volumes),
          }),
        });
        if (volume.mirror !== undefined)
          this.#loop.triggerAt(nowMs + recheckMs[hasTwoCopies(volume) ? 'paired' : 'single']);
        if (secondaryId) this.#pullImages(volume.id, secondaryId, own.flatMap(imagesOf));
        this.#note(volume, next);
        return next === volume ? [] : [{ next }];
      });
    });
  }

  #note(before: Volume, { mirror, spec, nodeId }: Volume): void {
    if (mirror === undefined || before.mirror?.failoverAtMs === mirror.failoverAtMs) return;
    if (mirror.failoverAtMs === 0) return;
    this.#failovers.inc();
    const fields = { volume: spec?.name, from: before.nodeId, to: nodeId };
    this.#options.log.warn('volume continues with its second copy', fields);
  }

  /** So that the tasks start at once after a failover. */
  #pullImages(volumeId: string, nodeId: string, all: ReturnType<typeof imagesOf>): void {
    const { transfers, work, log, clock } = this.#options;
    const { signal } = this.#abort;
    const images = new Map(all.map((one) => [one.image, one]));
    const text = [nodeId, ...images.keys()].join();
    if (this.#pulled.get(volumeId) === text || !work.isConnected(nodeId)) return;
    this.#pulled.set(volumeId, text);
    Promise.all([...images.values()].map((one) => transfers.pull(nodeId, one, signal)))
      .catch(async (error: unknown) => {
        log.info('pre-pulling images failed', { nodeId, err: messageOf(error) });
        await sleep(clock, pullRetryMs, signal);
        this.#pulled.delete(volumeId);
      })
      // It only fails when the loop stops.
      .catch(() => undefined);
  }

  #order(image: ReadTransaction, volumes: readonly Volume[], nodes: readonly Node[]): void {
    const facts: OrderFacts = {
      nodes: new Map(nodes.map((node) => [node.id, node])),
      lineage: (volume) => lineageOf(image, volume),
      publicKey: (id) => this.#keys.get(id) ?? '',
    };
    const wanted = withShares(ordersOf(volumes, facts), image, facts, this.#shares);
    for (const nodeId of new Set([...wanted.keys(), ...this.#links.keys()])) {
      const work = wanted.get(nodeId) ?? lastOrders(image, volumes, nodeId);
      const text = JSON.stringify(work ?? '');
      const link = this.#links.get(nodeId);
      if (link?.text === text) continue;
      link?.abort.abort();
      this.#links.delete(nodeId);
      if (work === undefined) {
        this.#reports.delete(nodeId);
        this.#keys.delete(nodeId);
        this.#shares.delete(nodeId);
        continue;
      }
      const abort = new AbortController();
      this.#links.set(nodeId, { text, abort });
      void this.#keep(nodeId, work, abort.signal);
    }
  }

  /** Opens the request again whenever it ends. One without orders is over with its first answer. */
  async #keep(nodeId: string, mirrors: WorkMirrors, signal: AbortSignal): Promise<void> {
    const { clock, work, log } = this.#options;
    while (!signal.aborted) {
      try {
        if (work.isConnected(nodeId)) await this.#listen(nodeId, mirrors, signal);
      } catch (error) {
        if (!hasCode(error, 'UNAVAILABLE') && !hasCode(error, 'NOT_LEADER'))
          log.info('following the copies of a node failed', { nodeId, err: messageOf(error) });
      }
      if (signal.aborted) return;
      if (this.#reports.delete(nodeId)) this.#loop.trigger();
      // It only fails when it is aborted.
      await sleep(clock, reopenMs, signal).catch(() => undefined);
    }
  }

  async #listen(nodeId: string, mirrors: WorkMirrors, signal: AbortSignal): Promise<void> {
    const { work } = this.#options;
    const exchange = work.request(nodeId, { kind: 'mirrors', mirrors }, '', acceptDeadlineMs);
    const cancel = (): void => exchange.cancel();
    signal.addEventListener('abort', cancel, { once: true });
    try {
      for await (const answer of exchange.answers) {
        if (signal.aborted || answer.kind !== 'mirrorReports') return;
        const { reports, publicKey, shares } = answer.mirrorReports;
        this.#shares.set(nodeId, mirrors.shares.length === 0 ? [] : shares);
        this.#reports.set(nodeId, new Map(reports.map((one) => [one.volumeId, one])));
        if (/^[A-Za-z0-9+/]{43}=$/.test(publicKey)) this.#keys.set(nodeId, publicKey);
        if (mirrors.peers.length === 0) {
          this.#links.get(nodeId)?.abort.abort();
          this.#links.delete(nodeId);
          this.#reports.delete(nodeId);
          this.#keys.delete(nodeId);
        }
        this.#loop.trigger();
      }
    } finally {
      signal.removeEventListener('abort', cancel);
    }
  }
}

/** For a node that had orders: none, so that it removes its tunnel. Undefined if it cannot be told. */
function lastOrders(
  image: ReadTransaction,
  volumes: readonly Volume[],
  nodeId: string,
): WorkMirrors | undefined {
  const isSearching = volumes.some(({ search }) => search !== undefined);
  return image.get('node', nodeId) === undefined || isSearching ? undefined : WorkMirrors.create();
}
