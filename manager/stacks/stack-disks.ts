/** What a deployment does to the sizes and schedules of its volumes. */
import { StackSpec, VolumeStorage } from '#proto';
import type { Volume } from '#proto';
import type { ReadTransaction } from '../store/types.ts';
import { findStackRevision } from './stack-revisions.ts';

/** The settings in the stack's present revision, by the names of its volumes. */
export function deployedStorage(
  tx: ReadTransaction,
  { name, volumes }: StackSpec,
): ReadonlyMap<string, VolumeStorage | undefined> {
  const stack = tx.byName('stack', name);
  const hasSizes = volumes.some((one) => tx.byName('volume', one.name)?.spec?.storage);
  if (stack === undefined || stack.revision === 0 || !hasSizes) return new Map();
  const spec = StackSpec.decode(findStackRevision(tx, stack, stack.revision).spec);
  return new Map(spec.volumes.map((one) => [one.name, one.storage]));
}

/**
 * A setting follows the files if they have it, or had it in the last deployment (`deployed`). Otherwise it stays as it
 * was set by hand. A disk stays in any case.
 */
export function mergedStorage(
  { spec, disk }: Volume,
  given: VolumeStorage | undefined,
  deployed: VolumeStorage | undefined,
): VolumeStorage | undefined {
  if (given === undefined && deployed === undefined) return spec?.storage;
  if (given === undefined && disk === undefined) return undefined;
  const present = VolumeStorage.create(spec?.storage);
  const next = VolumeStorage.create(given);
  const filesystem =
    next.filesystem || (disk === undefined && deployed?.filesystem ? '' : present.filesystem);
  const sourceOf = (field: string, key: keyof VolumeStorage): VolumeStorage =>
    next[key] || deployed?.[key] || next.resetFields.includes(field) || filesystem === 'ext4'
      ? next
      : present;
  const { snapshotPeriodMs, snapshotKeep } = sourceOf('snapshot-every', 'snapshotPeriodMs');
  const { skipsDeploymentSnapshots } = sourceOf('deployment-snapshots', 'skipsDeploymentSnapshots');
  return VolumeStorage.create({
    sizeBytes: (given ?? present).sizeBytes,
    filesystem,
    snapshotPeriodMs,
    snapshotKeep,
    skipsDeploymentSnapshots,
    standbyPeriodMs: sourceOf('standby-every', 'standbyPeriodMs').standbyPeriodMs,
  });
}
