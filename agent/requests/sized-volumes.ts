/** Snapshots, standby copies, second copies and sizes of the volumes on this host. */
import { ClusterError } from '#lib';
import { VolumeData } from '#proto';
import type { WorkMirrors, WorkSizedVolume } from '#proto';
import { asRuntimeError } from '../volumes/runtime-error.ts';
import { closeVolume, pidsUsing } from '../volumes/volume-streams.ts';
import type { VolumeSource } from '../volumes/volume-streams.ts';
import { sendUp } from './request-context.ts';
import type { RequestContext } from './request-context.ts';

export async function changeSizedVolume(
  request: WorkSizedVolume,
  context: RequestContext,
): Promise<void> {
  const ids = await performSized(request, context, context.signal);
  await sendUp(context, { kind: 'snapshotIds', snapshotIds: { ids } });
}

export async function followMirrors(work: WorkMirrors, context: RequestContext): Promise<void> {
  if (context.mirrors === undefined)
    throw new ClusterError('UNIMPLEMENTED', 'this node cannot have copies of volumes');
  for await (const mirrorReports of context.mirrors.follow(work, context.signal))
    await sendUp(context, { kind: 'mirrorReports', mirrorReports });
}

/** Returns the ids of `SnapshotIds`. */
export function performSized(
  { action }: WorkSizedVolume,
  source: VolumeSource,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { sized } = source.volumes;
  return asRuntimeError(async () => {
    switch (action?.kind) {
      case 'takeSnapshots': {
        const { takeSnapshots } = action;
        const volumeIds = takeSnapshots.volumes.map(({ volumeId }) => volumeId);
        const isTaken = await sized.takeSnapshots(takeSnapshots, pidsUsing(volumeIds, source));
        return isTaken ? [takeSnapshots.snapshot] : [];
      }
      case 'listSnapshots':
        return sized.listSnapshots(action.listSnapshots);
      case 'removeSnapshots':
        await sized.removeSnapshots(action.removeSnapshots);
        break;
      case 'restoreSnapshot':
        await closeVolume(VolumeData.create(action.restoreSnapshot.volume), source, true);
        await sized.restoreSnapshot(action.restoreSnapshot);
        break;
      case 'grow':
        await sized.grow(action.grow);
        break;
      case 'convert':
        if (action.convert.isFinal)
          await closeVolume(VolumeData.create(action.convert.volume), source, true);
        await sized.convert(action.convert, signal);
        break;
      case 'useStandby':
        await sized.useStandby(action.useStandby);
        break;
      case 'removeStandby':
        await sized.removeStandby(action.removeStandby);
        break;
      case undefined:
        throw new ClusterError('UNIMPLEMENTED', 'this node does not know the request: update it');
    }
    return [];
  });
}
