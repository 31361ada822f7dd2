import { humanMemory } from '#lib';
import {
  Volume,
  VolumeMovePhase,
  diskOf,
  isMissing,
  toFields,
  toJson,
  wantsTwoCopies,
} from '#proto';
import type { Node } from '#proto';
import type { Connection } from '#client/connection';
import { listNodes } from '#client/lists';
import type { Printable } from '../output/format.ts';
import { sameNodeWarning } from '#spec/validation';
import { handoverText } from '#spec/mirror-text';
import { ago } from '#spec/units';

/** Host names by node id. */
export const hostnamesIn = (nodes: readonly Node[]): ReadonlyMap<string, string> =>
  new Map(nodes.map(({ id, description }) => [id, description?.hostname || id]));

export async function hostnamesOf(connection: Connection): Promise<ReadonlyMap<string, string>> {
  return hostnamesIn(await listNodes(connection));
}

/** E.g. "host1", or "host1 -> host2" during a move. */
export function placeOf(
  { nodeId, move, search }: Volume,
  hostnames: ReadonlyMap<string, string>,
): string {
  if (search !== undefined) return 'unknown';
  const host = (id: string): string => hostnames.get(id) ?? id;
  return move === undefined ? host(nodeId) : `${host(nodeId)} -> ${host(move.nodeId) || '?'}`;
}

/** The volume's folder, if its node reports that it lacks the data; otherwise empty. */
export function missingFolder(volume: Volume, nodes: readonly Node[]): string {
  const node = nodes.find(({ id }) => id === volume.nodeId);
  if (volume.search !== undefined || !isMissing(volume, node)) return '';
  return `${node?.description?.volumeReport?.directory}/${volume.id}`;
}

/** One line about the present move, or the last one that failed; empty without either. */
export function moveText(volume: Volume, hostnames: ReadonlyMap<string, string>): string {
  const { move, failedMoves } = volume;
  if (move === undefined) {
    const failed = failedMoves.at(-1);
    if (failed === undefined) return '';
    if (failed.nodeId === '') return 'cancelled';
    return `failed, to ${hostnames.get(failed.nodeId) ?? failed.nodeId}: ${failed.error}`;
  }
  const state =
    move.phase === VolumeMovePhase.AHEAD
      ? 'copying while its tasks run'
      : 'copying the remaining changes while its tasks are stopped';
  return (
    handoverText(volume) ?? (move.error === '' ? state : `${state}; last error: ${move.error}`)
  );
}

/** E.g. "5 hours ago, now failing"; empty without a schedule. */
export function lastBackupOf({ spec, lastBackup }: Volume, nowMs: number): string {
  if (spec?.backup === undefined) return '';
  const { atMs = 0, error = '' } = lastBackup ?? {};
  const last = atMs === 0 ? 'None' : ago(nowMs, atMs);
  return error === '' ? last : `${last}, now failing`;
}

export const printable = (volume: Volume): Printable => ({
  json: toJson(Volume, volume),
  fields: toFields(Volume, volume),
});

export async function backupWarnings(
  connection: Connection,
  volume: Volume | undefined,
): Promise<readonly string[]> {
  if (volume?.spec?.backup?.url !== '') return [];
  const hostnames = await hostnamesOf(connection);
  return sameNodeWarning(volume, (id) => hostnames.get(id) ?? id);
}

/** What keeps a volume with a size from getting a node, or a copy on another one. */
export async function storageWarnings(
  connection: Connection,
  volume: Volume | undefined,
): Promise<readonly string[]> {
  const storage = volume?.spec?.storage;
  if (volume === undefined || storage === undefined) return [];
  const { sizeBytes, filesystem } = diskOf(storage);
  const others = (await listNodes(connection)).filter(({ id }) => id !== volume.nodeId);
  const reports = others.flatMap(({ description }) => description?.volumeReport ?? []);
  const isMirrored = wantsTwoCopies(volume);
  const able = reports.filter(
    ({ filesystems, canMirror }) => filesystems.includes(filesystem) && (canMirror || !isMirrored),
  );
  const roomy = able.filter(({ freeBytes }) => freeBytes >= sizeBytes).length;
  const needsHome = volume.nodeId === '';
  const needsStandby = storage.standbyPeriodMs > 0 && !volume.standby?.nodeId;
  const needsSecond = isMirrored && !volume.mirror?.secondaryId;
  if (roomy >= Number(needsHome) + Number(needsStandby || needsSecond)) return [];
  const unsupported = reports.find((one) => one.unsupported[filesystem])?.unsupported[filesystem];
  const why = able.length === 0 && unsupported !== undefined ? `: ${unsupported}` : '';
  const room = `has ${filesystem}${isMirrored ? ', DRBD' : ''} and ${humanMemory(sizeBytes)} to spare${why}`;
  return needsHome && roomy === 0
    ? [`tasks that mount the volume will wait, because no node ${room}`]
    : [`the volume gets no ${needsSecond ? 'second' : 'standby'} copy until a second node ${room}`];
}
