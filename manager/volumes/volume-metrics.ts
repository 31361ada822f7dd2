/** The metrics of volumes with a size. The leader reads them from the store at each scrape. */
import type { Clock, Labels, Metrics } from '#lib';
import { NodeState, hasTwoCopies, heldCopy, wantsTwoCopies } from '#proto';
import type { HeldCopy, Volume } from '#proto';
import { currentCopies } from '#spec/mirror-text';
import type { ReadTransaction } from '../store/types.ts';

/** Further volumes have no series. */
const volumesMax = 2_000;

export interface VolumeMetricsOptions {
  readonly metrics: Metrics;
  readonly clock: Clock;
  readonly store: { view<T>(read: (tx: ReadTransaction) => T): T };
  readonly isLeader: () => boolean;
}

type Samples = readonly (readonly [Labels, number])[];

/** What a node that is not ready has reported is outdated. */
function reportedCopy(tx: ReadTransaction, volume: Volume): HeldCopy | undefined {
  const node = tx.get('node', volume.nodeId);
  const held = node?.status?.state === NodeState.READY ? heldCopy(volume, node) : undefined;
  return held?.usedBytes ? held : undefined;
}

function roomOfNodes(tx: ReadTransaction): Samples {
  return [...tx.list('node')].flatMap(({ id, description, status }) => {
    const { hostname = '', volumeReport: report } = description ?? {};
    if (status?.state !== NodeState.READY || !report?.filesystems.length) return [];
    return [[{ node_id: id, hostname }, report.freeBytes] as const];
  });
}

export function observeVolumes({ metrics, clock, store, isLeader }: VolumeMetricsOptions): void {
  const onLeader = (read: (tx: ReadTransaction) => Samples) => (): Samples =>
    isLeader() ? store.view(read) : [];
  const gauge = (
    name: string,
    help: string,
    read: (volume: Volume, tx: ReadTransaction) => number | undefined,
  ): void => {
    const samples = (tx: ReadTransaction): Samples =>
      [...tx.list('volume')]
        .filter(({ disk, isRemoving }) => disk !== undefined && !isRemoving)
        .slice(0, volumesMax)
        .flatMap((volume) => {
          const value = read(volume, tx);
          return value === undefined ? [] : [[{ volume: volume.spec?.name ?? '' }, value] as const];
        });
    metrics.observedGauges(name, `${help} On the leader.`, ['volume'], onLeader(samples));
  };
  gauge(
    'tessera_volume_size_bytes',
    'The size of a volume that has one, for at most 2,000 volumes.',
    ({ disk }) => disk?.sizeBytes,
  );
  gauge(
    'tessera_volume_used_bytes',
    'What a mounted volume uses of its size, with its snapshots.',
    (volume, tx) => reportedCopy(tx, volume)?.usedBytes,
  );
  gauge(
    'tessera_volume_read_only',
    '1 if the file system of a mounted volume has turned read-only, otherwise 0.',
    (volume, tx) => {
      const held = reportedCopy(tx, volume);
      return held && Number(held.isReadOnly);
    },
  );
  gauge(
    'tessera_volume_standby_age_seconds',
    'The age of a standby copy, or how long there has been none. Up to a minute more while the volume does not change.',
    ({ standby }) =>
      standby && Math.max(0, clock.now() - (standby.atMs || standby.sinceMs)) / 1_000,
  );
  gauge(
    'tessera_volume_standby_period_seconds',
    'The time between two updates of a standby copy.',
    ({ spec }) => (spec?.storage?.standbyPeriodMs ?? 0) / 1_000 || undefined,
  );
  gauge(
    'tessera_volume_current_copies',
    'How many copies of a volume that should have two are known to have every write.',
    (volume) => (wantsTwoCopies(volume) ? currentCopies(volume) : undefined),
  );
  gauge(
    'tessera_volume_second_copy_synced_ratio',
    'How much of a second copy is up to date, from 0 to 1 in steps of 0.05; 0 while it is not connected.',
    (volume) => volume.mirror && (hasTwoCopies(volume) ? 1 : volume.mirror.syncedPercent / 100),
  );
  gauge(
    'tessera_volume_copies_different_bytes',
    'What the last comparison of two copies has found to differ.',
    ({ mirror }) => mirror?.comparison?.differentBytes,
  );
  metrics.observedGauges(
    'tessera_node_volume_room_bytes',
    "What volumes with a size may still reserve of a ready node's disk. On the leader.",
    ['node_id', 'hostname'],
    onLeader(roomOfNodes),
  );
}
