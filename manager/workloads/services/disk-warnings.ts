/** Warnings about sizes and standby copies that would not do what a service expects of them. */
import { humanMemory } from '#lib';
import { clusterMountsOf, diskOf } from '#proto';
import type { Node, Service, Volume, VolumeStorage } from '#proto';
import { clusterVolumesOf, mountStorageOf } from '#spec/template/task-templates';
import type { ReadTransaction } from '../../store/types.ts';
import { acceptsStandby, replicasOf } from '../../base/tasks/service-config.ts';
import { isMountedAnywhere } from '../../base/tasks/volume-location.ts';
import { diskObstacle } from '../../volumes/plan-operation.ts';
import { withDefaultCopies } from '../../volumes/require-copies.ts';

/** Slots of a service that are looked at. */
const slotsMax = 20;

interface Mounted {
  readonly name: string;
  readonly volume: Volume | undefined;
  /** What the mount asks for. */
  readonly asked: VolumeStorage | undefined;
  /** What the volume has once the task runs. */
  readonly storage: VolumeStorage | undefined;
}

function mountedIn(tx: ReadTransaction, { id, spec }: Service, slot: number): readonly Mounted[] {
  const { name: serviceName = '', labels = {}, task } = spec ?? {};
  const named = { serviceId: id, serviceName, labels, slot, spec: task };
  const settings = mountStorageOf(named);
  return clusterVolumesOf(named).flatMap((name) => {
    const [volume, asked] = [tx.byName('volume', name), settings.get(name)];
    if (volume !== undefined && isMountedAnywhere(volume)) return [];
    const storage = (volume?.isAutomatic === false ? undefined : asked) ?? volume?.spec?.storage;
    return { name, volume, asked, storage };
  });
}

function unusedSettings({ name, asked, storage }: Mounted): readonly string[] {
  if (asked === undefined) return [];
  const isMet =
    storage !== undefined &&
    storage.sizeBytes >= asked.sizeBytes &&
    (asked.snapshotPeriodMs === 0 || storage.snapshotPeriodMs > 0) &&
    (asked.standbyPeriodMs === 0 || storage.standbyPeriodMs > 0) &&
    (asked.copies !== 2 || storage.copies === 2);
  if (isMet) return [];
  return [
    `volume ${name} was not created by a task, so the mount's size and schedules have no effect on it: use 'tsctl volume update ${name}'`,
  ];
}

function lackOfRoom(tx: ReadTransaction, { name, volume, storage }: Mounted): readonly string[] {
  if (storage === undefined || (volume !== undefined && volume.nodeId !== '')) return [];
  const disk = diskOf(storage);
  const freeBytes = (node: Node): number => node.description?.volumeReport?.freeBytes ?? 0;
  const nodes = [...tx.list('node')].sort((a, b) => freeBytes(b) - freeBytes(a));
  const obstacles = nodes.map((node) => diskObstacle(node, disk, disk.sizeBytes));
  if (obstacles.length === 0 || obstacles.includes(undefined)) return [];
  return [
    `no node has room for volume ${name} of ${humanMemory(disk.sizeBytes)}, so its task waits: ${obstacles[0]}`,
  ];
}

function lackOfStandby(service: Service, mounted: readonly Mounted[]): readonly string[] {
  const hasStandby = ({ storage }: Mounted): boolean => (storage?.standbyPeriodMs ?? 0) > 0;
  const without = mounted.find((one) => !hasStandby(one));
  const other = mounted.find(hasStandby);
  if (without === undefined || (other === undefined && !acceptsStandby(service))) return [];
  const remedy = `give it ${without.storage === undefined ? 'a size and ' : ''}standby-every`;
  return [
    other === undefined
      ? `volume ${without.name} has no standby copy, so on-volume-loss standby has no effect, and the task waits for a lost node: ${remedy}`
      : `volume ${other.name} has a standby copy and ${without.name} has none, so their task cannot go on after the loss of its node: ${remedy}`,
  ];
}

function lackOfCopy(tx: ReadTransaction, mounted: readonly Mounted[]): readonly string[] {
  const hasTwo = ({ volume, storage }: Mounted): boolean =>
    (volume === undefined
      ? storage && withDefaultCopies(tx, storage).copies
      : storage?.copies || volume.spec?.storage?.copies) === 2;
  const [without, other] = [mounted.find((one) => !hasTwo(one)), mounted.find(hasTwo)];
  if (without === undefined || other === undefined) return [];
  return [
    `volume ${other.name} has two copies and ${without.name} has one, so their task cannot go on after the loss of its node: give it ${without.storage === undefined ? 'a size and ' : ''}two copies`,
  ];
}

/** One line each, for the first slot that has any. */
export function diskWarnings(tx: ReadTransaction, service: Service): readonly string[] {
  if (service.isRemoving) return [];
  if (clusterMountsOf(service.spec?.task).length === 0)
    return acceptsStandby(service)
      ? ['on-volume-loss standby has no effect, because the service mounts no cluster volume']
      : [];
  for (let slot = 1; slot <= Math.min(Math.max(1, replicasOf(service)), slotsMax); slot++) {
    const mounted = mountedIn(tx, service, slot);
    const warnings = [
      ...mounted.flatMap((one) => [...unusedSettings(one), ...lackOfRoom(tx, one)]),
      ...lackOfStandby(service, mounted),
      ...lackOfCopy(tx, mounted),
    ];
    if (warnings.length > 0) return warnings;
  }
  return [];
}
