/** Keeps the standby copies of volumes up to date, and deletes received snapshots that nothing needs any more. */
import { hasCode, messageOf, sleep } from '#lib';
import type { Counter, Ms } from '#lib';
import { CopyPhase, NodeState, VolumeSendMode, hasSnapshots, snapshotId } from '#proto';
import type { Node, Volume } from '#proto';
import type { LeaderLoop, LoopDependencies } from '../base/loops/leader-loops.ts';
import type { ReadTransaction } from '../store/types.ts';
import { pendingBytesIn } from '../base/tasks/volume-location.ts';
import { nextUserOf } from './claims.ts';
import { dataOf, lineageOf, removeSnapshots, takeSnapshots } from './node-requests.ts';
import {
  afterUpdate,
  chooseTarget,
  commonBase,
  isUpdatable,
  leftoversOf,
  standbyPeriodOf,
  withTarget,
} from './plan-standby.ts';
import type { StandbyFacts, Update } from './plan-standby.ts';
import type { VolumeTransfers } from './transfers.ts';
import { expireCopies } from './volume-changes.ts';
import { canTakeSnapshot, groupsOf } from './volume-groups.ts';
import { VolumeJobs } from './volume-jobs.ts';
import type { VolumeJob } from './volume-jobs.ts';
import { imagesOf, usersOf, withPresentPlacement } from './volume-users.ts';

/** A failed update is repeated after the period, or after this if that is shorter. */
const retryMs: Ms = 10_000;
/** A node's report follows a deletion within this time. */
const reportedMs: Ms = 5_000;

type Options = LoopDependencies & { readonly transfers: VolumeTransfers };

const idsOf = (group: readonly Volume[]): readonly string[] => group.map(({ id }) => id);

export class StandbyLoop implements LeaderLoop {
  readonly #options: Options;
  readonly #jobs: VolumeJobs;
  /** By volume id: when its last update began, and the images that its target has been asked to pull. */
  #tried = new Map<string, { readonly atMs: Ms; readonly pulled: string }>();
  readonly #stopped = new AbortController();
  readonly #updates: Counter;
  readonly #bytes: Counter;

  constructor(options: Options) {
    this.#options = options;
    this.#jobs = new VolumeJobs(options, 'standby copies', (image) => this.#plan(image));
    this.#updates = options.metrics.counter(
      'tessera_volume_standby_updates_total',
      'Updates of standby copies, by outcome: copied, unchanged or failed.',
      ['outcome'],
    );
    this.#bytes = options.metrics.counter(
      'tessera_volume_standby_bytes_total',
      'Bytes sent to standby copies.',
    );
  }

  start(): void {
    this.#jobs.start();
  }

  stop(): Promise<void> {
    this.#stopped.abort();
    return this.#jobs.stop();
  }

  #plan(image: ReadTransaction): readonly VolumeJob[] {
    const all = [...image.list('volume')];
    const volumes = all.filter((one) => hasSnapshots(one) || one.standby !== undefined);
    this.#tried = new Map([...this.#tried].filter(([id]) => image.get('volume', id) !== undefined));
    if (volumes.length === 0) return [];
    const nodes = [...image.list('node')];
    const pendingBytes = pendingBytesIn(all);
    const wanted = volumes.filter((one) => standbyPeriodOf(one) > 0 && canTakeSnapshot(image, one));
    const ended = volumes.filter((one) => standbyPeriodOf(one) === 0 && one.standby !== undefined);
    return [
      ...ended.map((volume) => this.#write([volume], (one) => ({ ...one, standby: undefined }))),
      ...groupsOf(image, wanted).flatMap((group) => {
        const users = group
          .flatMap((volume) => usersOf(image, volume))
          .map((task) => withPresentPlacement(image, task));
        const tasks = users.length > 0 ? users : group.map((one) => nextUserOf(image, one));
        const facts = { nowMs: this.#options.clock.now(), nodes, tasks, pendingBytes };
        return this.#planGroup(image, group, facts);
      }),
      ...this.#planCleanup(image, volumes, nodes),
    ];
  }

  #planGroup(image: ReadTransaction, group: readonly Volume[], facts: StandbyFacts): VolumeJob[] {
    const target = chooseTarget(group, facts);
    const retarget = (volume: Volume): Volume => withTarget(volume, target, facts);
    if (group.some((volume) => retarget(volume) !== volume)) return [this.#write(group, retarget)];
    const node = image.get('node', target.nodeId);
    const volumeIds = idsOf(group);
    if (node?.status?.state !== NodeState.READY)
      return [
        {
          volumeIds,
          key: `wait ${volumeIds.join()}`,
          dueMs: target.recheckAtMs,
          run: () => Promise.resolve(),
        },
      ];
    if (!group.every(isUpdatable)) return [];
    const dueMsOf = (volume: Volume): Ms => {
      const { atMs = 0, error = '', nodeId } = volume.standby ?? {};
      const periodMs = standbyPeriodOf(volume);
      const isBehind = error !== '' || nodeId !== node.id;
      const lastMs = this.#tried.get(volume.id)?.atMs ?? atMs;
      // The clock was set back, or that of an earlier leader was ahead.
      if (lastMs > facts.nowMs) return 0;
      return lastMs + (isBehind ? Math.min(periodMs, retryMs) : periodMs);
    };
    return [
      {
        volumeIds,
        key: `update ${node.id} ${group.map(({ id, epoch }) => `${id}/${epoch}`).join()}`,
        dueMs: Math.min(...group.map(dueMsOf)),
        run: (signal) => this.#update(image, group, node, signal),
      },
    ];
  }

  /** Changes the records, unless their data has moved or was replaced in the meantime. */
  #write(group: readonly Volume[], change: (volume: Volume) => Volume): VolumeJob {
    const volumeIds = idsOf(group);
    const run = async (): Promise<void> =>
      void (await this.#options.store.update((tx) => {
        const present = group.flatMap(({ id }) => tx.get('volume', id) ?? []);
        if (group.some(({ epoch }, at) => present[at]?.epoch !== epoch)) return;
        for (const volume of present) {
          const next = change(volume);
          if (next !== volume) tx.update('volume', next);
        }
      }));
    return { volumeIds, key: `write ${volumeIds.join()}`, dueMs: 0, run };
  }

  async #update(
    image: ReadTransaction,
    group: readonly Volume[],
    target: Node,
    signal: AbortSignal,
  ): Promise<void> {
    const { clock, log } = this.#options;
    const atMs = clock.now();
    this.#noteAttempt(image, group, target, atMs);
    let update: Update;
    try {
      update = await this.#copy(image, group, target, atMs, signal);
    } catch (error) {
      signal.throwIfAborted();
      update = { kind: 'failed', error: messageOf(error) };
      if (update.error !== group[0]?.standby?.error)
        log.warn('updating a standby copy failed', {
          volume: group[0]?.spec?.name,
          err: update.error,
        });
      if (hasCode(error, 'DISK_FULL')) await this.#makeRoom(target);
    }
    this.#updates.inc({ outcome: update.kind });
    const recorded = (volume: Volume): Volume => {
      if (volume.standby?.targetId !== target.id) return volume;
      const standby = afterUpdate(volume.standby, update, atMs);
      return standby === volume.standby ? volume : { ...volume, standby };
    };
    if (group.some((volume) => recorded(volume) !== volume))
      await this.#write(group, recorded).run(signal);
  }

  /** Also has the target pull the images of the tasks, so that they start at once there. */
  #noteAttempt(image: ReadTransaction, group: readonly Volume[], target: Node, atMs: Ms): void {
    const { transfers, log } = this.#options;
    const images = group.flatMap((volume) => usersOf(image, volume)).flatMap(imagesOf);
    const distinct = new Map(images.map((one) => [one.image, one]));
    const pulled = [target.id, ...distinct.keys()].join();
    if (this.#tried.get(group[0]?.id ?? '')?.pulled !== pulled)
      for (const one of distinct.values())
        transfers
          .pull(target.id, one, this.#stopped.signal)
          .catch((error: unknown) =>
            log.info('pre-pulling images failed', { nodeId: target.id, err: messageOf(error) }),
          );
    for (const { id } of group) this.#tried.set(id, { atMs, pulled });
  }

  async #copy(
    image: ReadTransaction,
    group: readonly Volume[],
    target: Node,
    atMs: Ms,
    signal: AbortSignal,
  ): Promise<Update> {
    const { transfers } = this.#options;
    const snapshot = snapshotId(atMs, 'copy', target.id);
    const base = group.find(({ standby }) => standby?.snapshot)?.standby?.snapshot ?? '';
    const request = { snapshot, base, isOnlyIfChanged: commonBase(group, target) !== '' };
    if (!(await takeSnapshots(transfers, group, request, signal))) return { kind: 'unchanged' };
    for (const volume of group) {
      const transfer = {
        ...dataOf(volume),
        fromNodeId: volume.nodeId,
        toNodeId: target.id,
        mode: VolumeSendMode.STANDBY,
        snapshot,
        disk: volume.disk,
        lineage: lineageOf(image, volume),
      };
      this.#bytes.inc({}, await transfers.copy(transfer, signal));
    }
    return { kind: 'copied', snapshot };
  }

  /** The node deletes the copies that moves have left there. */
  async #makeRoom({ id }: Node): Promise<void> {
    const { store, clock } = this.#options;
    await store.update((tx) => {
      for (const volume of [...tx.list('volume')]) {
        const expired = expireCopies(volume, id, clock.now());
        if (expired !== volume) tx.update('volume', expired);
      }
    });
  }

  #planCleanup(
    image: ReadTransaction,
    volumes: readonly Volume[],
    nodes: readonly Node[],
  ): readonly VolumeJob[] {
    const { transfers, clock } = this.#options;
    const received = nodes.flatMap((node) =>
      (node.description?.volumeReport?.copies ?? [])
        .filter(({ phase }) => phase === CopyPhase.STANDBY)
        .map(({ volumeId }) => ({ volumeId, node })),
    );
    const holding = Map.groupBy(received, ({ volumeId }) => volumeId);
    const cloneIds = new Set(volumes.flatMap(({ operation }) => operation?.id ?? []));
    const ids = new Set([...idsOf(volumes), ...holding.keys()]);
    return [...ids].flatMap((id) => {
      const volume = image.get('volume', id);
      const home = image.get('node', volume?.nodeId ?? '');
      if (volume === undefined || home === undefined) return [];
      const others = (holding.get(id) ?? []).map(({ node }) => node);
      const { nodeIds, holders } = leftoversOf(volume, home, others, cloneIds);
      if (nodeIds.length + holders.length === 0) return [];
      const removeStandby = {
        volumeId: id,
        epoch: volume.epoch,
        lineage: lineageOf(image, volume),
      };
      const run = async (signal: AbortSignal): Promise<void> => {
        if (holders.length > 0) await removeSnapshots(transfers, volume, { holders }, signal);
        for (const nodeId of nodeIds)
          await transfers.sized(nodeId, { kind: 'removeStandby', removeStandby }, signal);
        await sleep(clock, reportedMs, signal);
      };
      // It does not hold up the volume's updates.
      const volumeIds = [`${id} leftovers`];
      return [{ volumeIds, key: `clean ${id} ${nodeIds.join()} ${holders.join()}`, dueMs: 0, run }];
    });
  }
}
