/** Takes snapshots on their schedule. The time of the last one is in the store, so that a new leader continues. */
import { messageOf } from '#lib';
import type { Ms } from '#lib';
import { VolumeBackup, timedSnapshotId } from '#proto';
import type { Volume } from '#proto';
import type { LeaderLoop, LoopDependencies } from '../base/loops/leader-loops.ts';
import { takeSnapshots } from './node-requests.ts';
import type { SizedRequests } from './node-requests.ts';
import { canTakeSnapshot, groupsOf } from './volume-groups.ts';
import { VolumeJobs } from './volume-jobs.ts';

/** Pause after a failure. */
const retryMs: Ms = 60_000;

const periodOf = ({ spec }: Volume): Ms => spec?.storage?.snapshotPeriodMs ?? 0;

function dueMsOf(volume: Volume): Ms {
  const { atMs = 0, triedAtMs = 0, error = '' } = volume.lastSnapshot ?? {};
  return error === '' ? atMs + periodOf(volume) : triedAtMs + retryMs;
}

export function snapshotSchedule(
  options: LoopDependencies & { readonly transfers: SizedRequests },
): LeaderLoop {
  const { store, clock, log, metrics, transfers } = options;
  const taken = metrics.counter(
    'tessera_volume_snapshots_total',
    'Scheduled snapshots of volumes.',
    ['outcome'],
  );
  const take = async (group: readonly Volume[], signal: AbortSignal): Promise<void> => {
    const atMs = clock.now();
    const snapshot = timedSnapshotId(atMs, 'scheduled', 'scheduled');
    const keep = Math.max(...group.map(({ spec }) => spec?.storage?.snapshotKeep ?? 0));
    let outcome: Partial<VolumeBackup> = { atMs, error: '' };
    try {
      await takeSnapshots(transfers, group, { snapshot, keep }, signal);
    } catch (error) {
      signal.throwIfAborted();
      outcome = { error: messageOf(error) };
      log.error('volume snapshot failed', { volume: group[0]?.spec?.name, err: outcome.error });
    }
    taken.inc({ outcome: outcome.error === '' ? 'ok' : 'failed' });
    await store.update((tx) => {
      for (const present of group.flatMap(({ id }) => tx.get('volume', id) ?? [])) {
        const last = { ...present.lastSnapshot, ...outcome, triedAtMs: atMs };
        tx.update('volume', { ...present, lastSnapshot: VolumeBackup.create(last) });
      }
    });
  };
  return new VolumeJobs(options, 'volume snapshots', (image) => {
    const scheduled = [...image.list('volume')].filter(
      (volume) => periodOf(volume) > 0 && canTakeSnapshot(image, volume),
    );
    // A group follows the shortest period and the largest number among its volumes.
    return groupsOf(image, scheduled).map((group) => {
      const volumeIds = group.map(({ id }) => id);
      const dueMs = Math.min(...group.map(dueMsOf));
      return { volumeIds, key: volumeIds.join(), dueMs, run: (signal) => take(group, signal) };
    });
  });
}
