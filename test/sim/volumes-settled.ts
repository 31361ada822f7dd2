/** What must hold for volumes with a size some time after the last fault. */
import type { Ms } from '#lib';
import { snapshotsOf } from '#proto';
import type { Volume } from '#proto';
import type { VolumesCluster } from './volumes-cluster.ts';

/** The longest period, and the slowest update of two volumes. */
const standbyAgeMaxMs: Ms = 45_000;
/** The recorded one, the one before it, and one that is being sent. */
const copySnapshotsMax = 3;

/** What is still to be done; undefined = nothing. */
export function unsettled(cluster: VolumesCluster): string | undefined {
  const volumes = cluster.view((tx) => [...tx.list('volume')]) ?? [];
  return volumes
    .map((volume) => [volume.spec?.name, whatIsLeft(cluster, volume)])
    .find(([, left]) => left !== undefined)
    ?.join(' ');
}

function whatIsLeft(
  { machines, states, clock }: VolumesCluster,
  volume: Volume,
): string | undefined {
  const { id, operation, move, standby, spec, disk, failedOperation, isRemoving } = volume;
  if (operation !== undefined || move !== undefined || isRemoving) return 'is still being changed';
  const home = states.homeOf(volume);
  // A clone that has failed or is lost.
  if (home === undefined || volume.search !== undefined) return undefined;
  const { sizeBytes = 0, standbyPeriodMs = 0 } = spec?.storage ?? {};
  if ((disk?.sizeBytes ?? 0) < sizeBytes && failedOperation === undefined) return 'lacks its size';
  const isWanted = standbyPeriodMs > 0 && disk !== undefined;
  const holderId = isWanted ? standby?.nodeId : undefined;
  const holder = machines.find(({ host }) => host.id === holderId);
  const data = holder?.disk.standby(id);
  const recent = states.since(id, clock.now() - standbyAgeMaxMs);
  if (isWanted && (data === undefined || !recent.includes(data)))
    return `has no current standby copy, but '${data}'`;
  const stray = machines.find((one) => one !== holder && one.disk.sized.standbys.has(id));
  if (stray !== undefined) return `has a stray standby copy on ${stray.host.id}`;
  const copies = snapshotsOf(Object.keys(home.snapshots(id))).filter(({ kind }) => kind === 'copy');
  if (copies.length > copySnapshotsMax || copies.some(({ name }) => name !== holderId))
    return `keeps the snapshots ${copies.map((one) => one.id).join(', ')}`;
  return undefined;
}
