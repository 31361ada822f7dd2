/** How tsctl, the dashboard and alerts describe volumes with two copies. */
import { humanMemory } from '#lib';
import type { Ms } from '#lib';
import { MirrorPhase, VolumeMovePhase, hasTwoCopies, wantsTwoCopies, isServed } from '#proto';
import type { Node, Volume } from '#proto';
import { ageText } from './volume-text.ts';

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
  wantsTwoCopies(volume) &&
  volume.nodeId !== '' &&
  !volume.isFresh &&
  volume.mirror === undefined &&
  !isServed(volume);

/** Why the node cannot have a copy of a volume with two; undefined if it can. */
export function mirrorObstacle({ id, description }: Node): string | undefined {
  const { hostname = id, volumeReport: report } = description ?? {};
  if (report?.canMirror === true) return undefined;
  const why = report === undefined ? 'it has not reported yet' : report.unsupported['drbd'];
  return `node ${hostname} cannot have a copy: ${why ?? 'update its tesserad'}`;
}

/** Whether the node can have a copy of a volume with two, or why not; empty if it does not say. */
export function mirrorSupportText({ description }: Node): string {
  const { canMirror = false, unsupported = {} } = description?.volumeReport ?? {};
  if (canMirror) return 'possible';
  return unsupported['drbd'] === undefined ? '' : `not possible: ${unsupported['drbd']}`;
}

/** The comparison in progress, or the result of the last one; empty if there was none. */
export function comparisonText({ mirror }: Volume, nowMs: Ms): string {
  const { startedAtMs = 0, atMs = 0, differentBytes = 0 } = mirror?.comparison ?? {};
  if (startedAtMs !== 0) return `running for ${ageText(nowMs - startedAtMs)}`;
  const found = differentBytes === 0 ? 'no differences' : `${humanMemory(differentBytes)} differ`;
  return atMs === 0 ? '' : `${ageText(nowMs - atMs)} ago, ${found}`;
}

/** Describes a failover of a volume with two copies. */
export const secondCopyTookOver = 'the second copy took over, and no write was lost';

/** What a move waits for, since it copies nothing itself; undefined for a volume with one copy. */
export function handoverText({ mirror, move }: Volume): string | undefined {
  if (mirror === undefined || move === undefined) return undefined;
  if (move.phase === VolumeMovePhase.FINAL) return 'handing over to its second copy';
  const error = mirror.error && `; last error: ${mirror.error}`;
  return `its tasks keep running until the second copy there is current${error}`;
}

/** How many copies are known to have every write. */
export function currentCopies(volume: Volume): number {
  if (hasTwoCopies(volume)) return 2;
  return volume.mirror?.phase === MirrorPhase.MEETING ? 0 : 1;
}
