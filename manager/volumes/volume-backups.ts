/** Backs up volumes on their schedule. The time of the last backup is in the store, so that a new leader continues. */
import { hasCode, messageOf, sleep } from '#lib';
import type { Ms } from '#lib';
import { VolumeBackup, isNodeAway } from '#proto';
import type { ObjectStore, Volume } from '#proto';
import { parseStoreUrl } from '#spec/validation';
import type { LeaderLoop, LoopDependencies } from '../loops/leader-loops.ts';
import { ReconcileLoop } from '../loops/reconcile-loop.ts';
import type { ReadTransaction, Subscription } from '../store/types.ts';
import { knowsOwners, ownerOfBackups } from './backup-places.ts';
import { backupKey, objectStoreOf } from './object-store.ts';

/** Pause after a failed backup, unless the schedule is shorter. */
const retryMs: Ms = 300_000;
/** A backup that meets a move or a starting task, whose folder may not exist yet, is tried again before it counts as failed. */
const attemptsMax = 3;
/** After an election, nodes take longer to find the new leader. */
const attemptsWhileAwayMax = 15;
const attemptPauseMs: Ms = 2_000;
/** Maximum concurrent backups. */
const jobsMax = 4;
/** Not 0, with which older agents delete all backups in a folder. */
const keepAll = 2 ** 31;

export interface BackupTransfers {
  /** Archives the volume into `store`, or the folder of its policy; the size in bytes once it is durable. */
  backup(
    volume: Volume,
    atMs: Ms,
    signal: AbortSignal,
    store: ObjectStore | undefined,
    owner: string,
  ): Promise<number>;
}

/** When the next backup is due; Infinity = never. */
export function backupDueMs({ spec, nodeId, isRemoving, isFresh, lastBackup, search }: Volume): Ms {
  const policy = spec?.backup;
  if (policy === undefined || nodeId === '' || isFresh || isRemoving) return Infinity;
  // Its node may have an outdated copy, whose backups would displace better ones.
  if (search !== undefined) return Infinity;
  if (lastBackup === undefined) return 0;
  const { atMs, triedAtMs, error } = lastBackup;
  return error === '' ? atMs + policy.periodMs : triedAtMs + Math.min(retryMs, policy.periodMs);
}

/** Undefined if the policy names a node. */
function targetOf(tx: ReadTransaction, volume: Volume, atMs: Ms): ObjectStore | undefined {
  const { spec } = volume;
  const { url = '', secret = '' } = spec?.backup ?? {};
  if (url === '') return undefined;
  const place = parseStoreUrl(url);
  return objectStoreOf(
    tx,
    secret,
    place,
    backupKey(place, spec?.name ?? '', atMs, ownerOfBackups(tx, volume)),
  );
}

/** An older agent would delete the backups of other volumes with the same name, so it deletes none. */
function withSafeRetention(tx: ReadTransaction, volume: Volume): Volume {
  const { spec, nodeId } = volume;
  if (spec?.backup === undefined) return volume;
  const writer = tx.get('node', spec.backup.url === '' ? spec.backup.nodeId : nodeId);
  if (knowsOwners(writer)) return volume;
  return { ...volume, spec: { ...spec, backup: { ...spec.backup, keep: keepAll } } };
}

export class VolumeBackups implements LeaderLoop {
  readonly #options: LoopDependencies & { readonly transfers: BackupTransfers };
  readonly #loop: ReconcileLoop;
  readonly #abort = new AbortController();
  readonly #running = new Set<string>();
  readonly #done;
  #watch: Subscription | undefined;

  constructor(options: LoopDependencies & { readonly transfers: BackupTransfers }) {
    this.#options = options;
    this.#done = options.metrics.counter(
      'tessera_volume_backups_total',
      'Scheduled backups of volumes.',
      ['outcome'],
    );
    this.#loop = new ReconcileLoop({
      ...options,
      name: 'volume backups',
      pass: () => this.#pass(),
      onFailure: () => this.#loop.trigger(),
      catchUp: (signal) => options.store.readBarrier(signal),
    });
  }

  start(): void {
    const onVolume = { only: { kind: 'table', table: 'volume' }, name: 'volume backups' } as const;
    this.#watch = this.#options.store.watch(() => this.#loop.trigger(), onVolume);
    this.#loop.start();
  }

  async stop(): Promise<void> {
    this.#watch?.cancel();
    this.#abort.abort();
    await this.#loop.stop();
  }

  #pass(): Promise<Ms> {
    const { clock, store } = this.#options;
    const nowMs = clock.now();
    for (const volume of store.readSnapshot().list('volume')) {
      const dueMs = backupDueMs(volume);
      if (dueMs > nowMs) this.#loop.triggerAt(dueMs);
      else if (!this.#running.has(volume.id) && this.#running.size < jobsMax)
        void this.#backUp(volume, nowMs);
    }
    return Promise.resolve(0);
  }

  async #attempt(volume: Volume, atMs: Ms, target: ObjectStore | undefined): Promise<number> {
    const { clock, store, transfers } = this.#options;
    const { signal } = this.#abort;
    const owner = store.view((tx) => ownerOfBackups(tx, volume));
    for (let count = 1; ; count++) {
      try {
        return await transfers.backup(volume, atMs, signal, target, owner);
      } catch (error) {
        const mayPass = hasCode(error, 'UNAVAILABLE') || hasCode(error, 'DATA_LOSS');
        if (!mayPass || count >= (isNodeAway(error) ? attemptsWhileAwayMax : attemptsMax))
          throw error;
        await sleep(clock, attemptPauseMs, signal);
        // Its node would have an outdated copy.
        if (store.view((tx) => tx.get('volume', volume.id))?.epoch !== volume.epoch) throw error;
      }
    }
  }

  async #backUp(volume: Volume, atMs: Ms): Promise<void> {
    const { store, log } = this.#options;
    this.#running.add(volume.id);
    const name = volume.spec?.name;
    let done: Partial<VolumeBackup>;
    try {
      const target = store.view((tx) => targetOf(tx, volume, atMs));
      const safe = store.view((tx) => withSafeRetention(tx, volume));
      const sizeBytes = await this.#attempt(safe, atMs, target);
      done = { atMs, sizeBytes, error: '' };
      this.#done.inc({ outcome: 'ok' });
    } catch (error) {
      done = { error: messageOf(error) };
      this.#done.inc({ outcome: 'failed' });
      if (!this.#abort.signal.aborted)
        log.error('volume backup failed', { volume: name, err: messageOf(error) });
    }
    try {
      // The new leader restarts the backup.
      if (this.#abort.signal.aborted) return;
      await store.update((tx) => {
        const present = tx.get('volume', volume.id);
        if (present === undefined) return;
        const lastBackup = VolumeBackup.create({
          ...present.lastBackup,
          ...done,
          triedAtMs: atMs,
        });
        tx.update('volume', { ...present, lastBackup });
      });
    } catch (error) {
      if (!hasCode(error, 'NOT_LEADER')) log.warn('recording a backup failed', { err: error });
    } finally {
      this.#running.delete(volume.id);
      if (!this.#abort.signal.aborted) this.#loop.trigger();
    }
  }
}
