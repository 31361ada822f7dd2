/** Lists the archives of a volume, by asking the node that can see them. */
import { ClusterError, hasCode } from '#lib';
import { ListVolumeBackupsResponse, NodeState, Volume, VolumeSpec, WorkListBackups } from '#proto';
import type { ListVolumeBackupsRequest, Node } from '#proto';
import { checkedVolumeSpec, parseStoreUrl } from '#spec/validation';
import { firstAnswer } from '../../base/agent-requests/first-answer.ts';
import { printable, untilConnected } from '../../base/agent-requests/index.ts';
import { findNode, findVolume } from '../../base/objects/refs.ts';
import type { ReadTransaction } from '../../store/types.ts';
import {
  knowsOwners,
  ownerOfBackups,
  placeOnNode,
  requireKnowsOwners,
  volumeBackupWarnings,
} from '../../volumes/backup-places.ts';
import { hostOf, nameOf, refused, secretFor } from '../../volumes/data-requests.ts';
import { objectStoreOf } from '../../volumes/index.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';
import { ResticBackups } from './restic-backups.ts';

const timeoutMs = 60_000;
const listedMax = 10_000;

/** Backups outlive their volume, so with `from` its name is enough. */
function volumeOrName(tx: ReadTransaction, { ref, from }: ListVolumeBackupsRequest): Volume {
  try {
    return findVolume(tx, ref);
  } catch (error) {
    if (!hasCode(error, 'NOT_FOUND')) throw error;
    if (from !== '')
      return Volume.create({ spec: checkedVolumeSpec(VolumeSpec.create({ name: ref })) });
    const advice =
      'for the backups of a removed volume, add --from NODE:/PATH or s3://BUCKET/FOLDER';
    throw new ClusterError('NOT_FOUND', `${(error as Error).message}; ${advice}`);
  }
}

interface Source {
  readonly node: Node;
  readonly request: Partial<WorkListBackups>;
  /** With the name of an archive, it is what a restore takes. */
  readonly start: string;
}

const folderSource = (node: Node, directory: string): Source => ({
  node,
  request: { directory },
  start: `${hostOf(node)}:${directory.replace(/\/*$/, '/')}`,
});

function sourceOf(tx: ReadTransaction, volume: Volume, request: ListVolumeBackupsRequest): Source {
  const given = placeOnNode(tx, request.from);
  if (given !== undefined) return folderSource(given.node, given.path);
  const policy = volume.spec?.backup;
  const url = request.from || policy?.url;
  if (url === undefined)
    throw refused(
      `volume ${nameOf(volume)} has no backup schedule: add --from NODE:/PATH or s3://BUCKET/FOLDER`,
    );
  if (policy !== undefined && url === '')
    return folderSource(requireKnowsOwners(findNode(tx, policy.nodeId)), policy.directory);
  const place = parseStoreUrl(url);
  const folder = place.path === '' ? '' : `${place.path}/`;
  const store = objectStoreOf(tx, secretFor(volume, request), place, folder);
  const ready = [...tx.list('node')].filter(
    (one) => one.status?.state === NodeState.READY && knowsOwners(one),
  );
  // The volume's node is known to reach the store.
  const node = ready.find(({ id }) => id === volume.nodeId) ?? ready[0];
  if (node === undefined)
    throw refused("no node is ready that can list backups: see 'tsctl node ls'");
  return { node, request: { store }, start: `s3://${place.bucket}/${folder}` };
}

export function volumeBackupHandlers(
  options: ControlOptions,
): Pick<ControlHandlers, 'listVolumeBackups'> {
  const { store, work, clock, confinement } = options;
  const restic = new ResticBackups(options);
  return {
    async listVolumeBackups(request, { signal }) {
      await store.readBarrier(signal);
      const volume = store.view((tx) => volumeOrName(tx, request));
      const source = store.view((tx) => sourceOf(tx, volume, request));
      const isStore = source.request.store !== undefined;
      confinement?.requireBackup(volume, isStore ? secretFor(volume, request) : undefined);
      if (!isStore && request.from !== '') confinement?.requireNodeFiles(volume);
      await untilConnected(work, clock, [source.node]);
      const listBackups = WorkListBackups.create({ ...source.request, volumeName: nameOf(volume) });
      const limits = { what: 'listing the backups', timeoutMs, signal };
      const kind = { kind: 'listBackups', listBackups } as const;
      const answer = await firstAnswer(options, source.node.id, kind, limits);
      if (answer?.kind !== 'backupArchives')
        throw new ClusterError(
          'UNAVAILABLE',
          `node ${hostOf(source.node)} did not list the backups`,
        );
      const files = answer.backupArchives.archives.map((one) => ({
        ...one,
        location: `${source.start}${printable(one.location)}`,
      }));
      const hasPassword = Boolean(request.passwordSecret || volume.spec?.backup?.passwordSecret);
      const snapshots = hasPassword
        ? await restic.list(volume, restic.find(volume, request.from, request), signal)
        : [];
      const hint =
        !hasPassword && request.from !== '' && files.length === 0
          ? ['backups in the format restic are listed only with --password-secret']
          : [];
      return store.view((tx) => {
        const own = volume.id === '' ? undefined : ownerOfBackups(tx, volume);
        const archives = [...files, ...snapshots]
          .map((one) => ({ ...one, isOwn: one.owner === own }))
          .toSorted((a, b) => a.atMs - b.atMs)
          .slice(-listedMax);
        return ListVolumeBackupsResponse.create({
          archives,
          warnings: [...volumeBackupWarnings(tx, volume), ...hint],
        });
      });
    },
  };
}
