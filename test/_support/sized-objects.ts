/** The records of a volume `db` with a size, and what nodes report about it. */
import { CopyPhase, HeldCopy, NodeDescription, Volume, VolumeReport } from '#proto';
import { VolumeSpec, VolumeStorage } from '#proto';
import type { Node } from '#proto';

export const gibibyte = 2 ** 30;
export const disk = { filesystem: 'btrfs', sizeBytes: 10 * gibibyte };

export function aSizedVolume(
  init: Partial<Volume> = {},
  storage: Partial<VolumeStorage> = {},
): Volume {
  const spec = VolumeSpec.create({
    name: 'db',
    storage: VolumeStorage.create({ ...disk, ...storage }),
  });
  return Volume.create({ id: 'v', spec, nodeId: 'n1', epoch: 1, sinceEpoch: 1, disk, ...init });
}

/** `percent`: how full it is; 0 = not mounted. */
export const dataCopy = (percent: number, more: Partial<HeldCopy> = {}): HeldCopy =>
  HeldCopy.create({
    volumeId: 'v',
    epoch: 1,
    phase: CopyPhase.OPEN,
    disk,
    usedBytes: Math.round((disk.sizeBytes * percent) / 100),
    ...more,
  });

export const aStandbyCopy = (epoch = 1): HeldCopy =>
  dataCopy(0, { epoch, phase: CopyPhase.STANDBY, folder: '_standby' });

export function reporting(
  node: Node,
  copies: readonly HeldCopy[],
  more: Partial<VolumeReport> = {},
): Node {
  const room = { directory: '/v', filesystems: ['btrfs', 'ext4'], freeBytes: 100 * gibibyte };
  const volumeReport = VolumeReport.create({ ...room, copies, ...more });
  return { ...node, description: NodeDescription.create({ ...node.description, volumeReport }) };
}
