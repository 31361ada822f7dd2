/** How tsctl, the dashboard and alerts describe volumes with two copies. */
import { MirrorPhase, hasTwoCopies, wantsTwoCopies } from '#proto';
import type { Volume } from '#proto';

type HostOf = (nodeId: string) => string;

/** E.g. "host2, current" or "host2, catching up (35%)"; empty if the volume has none, and needs none. */
export function secondCopyText(volume: Volume, hostOf: HostOf): string {
  const { mirror, nodeId } = volume;
  if (!wantsTwoCopies(volume)) return mirror === undefined ? '' : 'being removed';
  if (nodeId === '') return 'with its first task';
  if (volume.search !== undefined) return 'unknown';
  if (!mirror?.secondaryId) return mirror?.error || volume.failedOperation ? 'none' : 'none yet';
  const host = hostOf(mirror.secondaryId);
  if (hasTwoCopies(volume)) return `${host}, current`;
  if (mirror.phase === MirrorPhase.MEETING) return `${host}, not known to be current`;
  if (mirror.sealingId === mirror.secondaryId) return `${host}, taking over`;
  if (mirror.isBlank) return `${host}, being created`;
  if (mirror.phase === MirrorPhase.ARMING) return `${host}, catching up (100%)`;
  const isBehind = mirror.unfitSinceMs !== 0 || mirror.phase !== MirrorPhase.ALONE;
  return isBehind ? `${host}, behind` : `${host}, catching up (${mirror.syncedPercent}%)`;
}

/** Whether DRBD has yet to be put under the volume's data, which no task may use at that moment. */
export const restartsForCopy = (volume: Volume): boolean =>
  wantsTwoCopies(volume) && volume.nodeId !== '' && !volume.isFresh && volume.mirror === undefined;
