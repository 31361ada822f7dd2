/** Backs up volumes and checks their repositories on their schedule. The last times are in the store, so that a new leader continues. */
import { hasCode, messageOf, sleep } from '#lib';
import type { Ms } from '#lib';
import { BackupCheck, VolumeBackup, isNodeAway } from '#proto';
import type { ObjectStore, Task, Volume, VolumeBackupPolicy, WorkRestic } from '#proto';
import { parseStoreUrl } from '#spec/validation';
import type { LeaderLoop, LoopDependencies } from '../base/loops/leader-loops.ts';
import { ReconcileLoop } from '../base/loops/reconcile-loop.ts';
import { findNode } from '../base/objects/refs.ts';
import type { ReadTransaction, Subscription } from '../store/types.ts';
import { commandTask } from './backup-command.ts';
import { knowsOwners, ownerOfBackups } from './backup-places.ts';
import { commandOutputOf, resultOf } from './backup-requests.ts';
import type { BackupRequests } from './backup-requests.ts';
import { nameOf } from './data-requests.ts';
import { backupKey, objectStoreOf } from './object-store.ts';
import { backupAction, isNewRepository, resticJob } from './restic-repositories.ts';
import type { ResticJob } from './restic-repositories.ts';
import type { BackupTransfers } from './transfers.ts';

/** Pause after a failed backup, unless the schedule is shorter. */
const retryMs: Ms = 300_000;
/** A backup that meets a move or a starting task, whose folder may not exist yet, is tried again before it counts as failed. */
const attemptsMax = 3;
/** After an election, nodes take longer to find the new leader. */
const attemptsWhileAwayMax = 15;
const attemptPauseMs: Ms = 2_000;
/** Pause after a failed check, which may have read much data. */
const checkRetryMs: Ms = 3_600_000;
/** Each check reads the next of this many parts of the data. */
const checkPartCount = 10;
/** Maximum concurrent backups. */
const jobsMax = 4;
/** Not 0, with which older agents delete all backups in a folder. */
const keepAll = 2 ** 31;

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

/** When the next check of its repository is due; Infinity = never. The first one follows the first backup. */
export function checkDueMs(volume: Volume): Ms {
  const { checkPeriodMs = 0 } = volume.spec?.backup ?? {};
  if (checkPeriodMs === 0 || !volume.lastBackup?.atMs || backupDueMs(volume) === Infinity)
    return Infinity;
  const { atMs = 0, triedAtMs = 0, error = '' } = volume.lastCheck ?? {};
  if (triedAtMs === 0) return 0;
  return error === '' ? atMs + checkPeriodMs : triedAtMs + Math.min(checkRetryMs, checkPeriodMs);
}

const jobOf = (
  tx: ReadTransaction,
  volume: Volume,
  policy: VolumeBackupPolicy,
  action: WorkRestic['action'],
): ResticJob => resticJob(tx, findNode(tx, volume.nodeId), policy, nameOf(volume), action);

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

interface Options extends LoopDependencies {
  readonly transfers: BackupTransfers;
  readonly requests: BackupRequests;
  /** Throws unless the volume's command may run in the task. */
  readonly requireCommandAuthor: (tx: ReadTransaction, volume: Volume, task: Task) => void;
}

export class VolumeBackups implements LeaderLoop {
  readonly #options: Options;
  readonly #loop: ReconcileLoop;
  readonly #abort = new AbortController();
  readonly #running = new Set<string>();
  readonly #done;
  #watch: Subscription | undefined;

  constructor(options: Options) {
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
      const [backupMs, checkMs] = [backupDueMs(volume), checkDueMs(volume)];
      const policy = volume.spec?.backup;
      const dueMs = Math.min(backupMs, checkMs);
      if (dueMs > nowMs) this.#loop.triggerAt(dueMs);
      else if (policy && !this.#running.has(volume.id) && this.#running.size < jobsMax)
        void (checkMs < backupMs
          ? this.#check(volume, policy, nowMs)
          : this.#backUp(volume, nowMs));
    }
    return Promise.resolve(0);
  }

  /** Tries again after errors that pass by themselves. */
  async #attempt<T>(volume: Volume, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const { clock, store } = this.#options;
    const { signal } = this.#abort;
    for (let count = 1; ; count++) {
      try {
        return await work(signal);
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

  /** Returns the size of the backup. */
  async #write(volume: Volume, atMs: Ms, signal: AbortSignal): Promise<number> {
    const { store, transfers, requests } = this.#options;
    const policy = volume.spec?.backup;
    if (policy?.format === 'restic') {
      // While the repository may be damaged, an older backup may be the last good one.
      const keep = volume.lastCheck?.error ? 0 : policy.keep;
      const job = store.view((tx) =>
        jobOf(tx, volume, policy, backupAction(tx, volume, atMs, keep)),
      );
      return (await resultOf(requests.restic(job, signal)))[0]?.sizeBytes ?? 0;
    }
    const target = store.view((tx) => targetOf(tx, volume, atMs));
    const safe = store.view((tx) => withSafeRetention(tx, volume));
    const owner = store.view((tx) => ownerOfBackups(tx, volume));
    return transfers.backup(safe, atMs, signal, target, owner);
  }

  async #backUp(volume: Volume, atMs: Ms): Promise<void> {
    const { store, log, requests } = this.#options;
    this.#running.add(volume.id);
    let done: Partial<VolumeBackup>;
    try {
      await this.#attempt(volume, async (signal) => {
        const task = store.view((tx) => commandTask(tx, volume));
        if (task === undefined) return;
        store.view((tx) => this.#options.requireCommandAuthor(tx, volume, task));
        await requests.runCommand(volume, task, signal);
      });
      const sizeBytes = await this.#attempt(volume, (signal) => this.#write(volume, atMs, signal));
      done = { atMs, sizeBytes, error: '', commandOutput: '' };
      this.#done.inc({ outcome: 'ok' });
    } catch (error) {
      done = { error: messageOf(error), commandOutput: commandOutputOf(error) };
      this.#done.inc({ outcome: 'failed' });
      if (!this.#abort.signal.aborted)
        log.error('volume backup failed', { volume: nameOf(volume), err: messageOf(error) });
    }
    await this.#record(volume, ({ lastBackup }) => ({
      lastBackup: VolumeBackup.create({ ...lastBackup, ...done, triedAtMs: atMs }),
    }));
  }

  async #check(volume: Volume, policy: VolumeBackupPolicy, atMs: Ms): Promise<void> {
    const { store, log, requests } = this.#options;
    this.#running.add(volume.id);
    const { passedCount = 0 } = volume.lastCheck ?? {};
    // A part that has failed is read again, so that the alert does not end while it is damaged.
    const check = { part: (passedCount % checkPartCount) + 1, partCount: checkPartCount };
    let done: Partial<BackupCheck> = { atMs, error: '', passedCount: passedCount + 1 };
    try {
      const job = store.view((tx) => jobOf(tx, volume, policy, { kind: 'check', check }));
      await this.#attempt(volume, (signal) => resultOf(requests.restic(job, signal)));
    } catch (error) {
      done = { error: messageOf(error) };
      if (!this.#abort.signal.aborted)
        log.error('check of backups failed', { volume: nameOf(volume), err: messageOf(error) });
    }
    await this.#record(volume, ({ spec, lastCheck }) =>
      spec?.backup?.checkPeriodMs
        ? { lastCheck: BackupCheck.create({ ...lastCheck, ...done, triedAtMs: atMs }) }
        : {},
    );
  }

  async #record(volume: Volume, change: (present: Volume) => Partial<Volume>): Promise<void> {
    const { store, log } = this.#options;
    try {
      // The new leader starts again.
      if (this.#abort.signal.aborted) return;
      await store.update((tx) => {
        const present = tx.get('volume', volume.id);
        if (present === undefined || isNewRepository(present.spec?.backup, volume.spec?.backup))
          return;
        tx.update('volume', { ...present, ...change(present) });
      });
    } catch (error) {
      if (!hasCode(error, 'NOT_LEADER')) log.warn('recording a backup failed', { err: error });
    } finally {
      this.#running.delete(volume.id);
      if (!this.#abort.signal.aborted) this.#loop.trigger();
    }
  }
}
