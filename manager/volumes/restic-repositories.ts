/** The restic repositories of volumes: where they are, their passwords, and what nodes are asked to do there. Pure. */
import { ClusterError } from '#lib';
import type { Ms } from '#lib';
import { ResticBackup, ResticRepository, WorkSendVolume } from '#proto';
import type { Node, Volume, VolumeBackupPolicy, WorkRestic } from '#proto';
import { parseStoreUrl } from '#spec/validation';
import { findNode } from '../base/objects/refs.ts';
import type { ReadTransaction } from '../store/types.ts';
import { ownerOfBackups } from './backup-places.ts';
import { hostOf, refused } from './data-requests.ts';
import { objectStoreOf } from './object-store.ts';
import { unscoped } from '../store/unscoped.ts';

/** A folder of a node or in a store, as in a schedule, and the secrets for it. */
export type BackupPlace = Pick<
  VolumeBackupPolicy,
  'nodeId' | 'directory' | 'url' | 'secret' | 'passwordSecret'
>;

export interface ResticJob {
  /** It runs restic. */
  readonly nodeId: string;
  readonly host: string;
  /** It has the repository; empty for a store. */
  readonly folderNodeId: string;
  readonly repository: ResticRepository;
  readonly action: WorkRestic['action'];
}

const passwordLengthMax = 4_096;

/** As restic reads a password file: without the white space around it. */
export function passwordOf(tx: ReadTransaction, name: string): string {
  if (name === '')
    throw new ClusterError(
      'INVALID_ARGUMENT',
      'no password for the repository: name the secret that has it with --password-secret',
    );
  const secret = tx.byName('secret', name);
  if (secret === undefined)
    throw new ClusterError('NOT_FOUND', `secret ${name} not found: see 'tsctl secret ls'`);
  // A caller's view has no data of a shared secret. The password goes only to the node.
  const { data } = unscoped(tx).get('secret', secret.id) ?? secret;
  const password = Buffer.from(data).toString().trim();
  if (password === '' || password.length > passwordLengthMax || /[\p{Cc}\uFFFD]/u.test(password))
    throw refused(
      `secret ${name} is not a password: use one line of text, such as the output of 'openssl rand -hex 32'`,
    );
  return password;
}

/** From this cluster version on, an agent runs restic and backup commands. */
export const knowsRestic = (node: Node): boolean => (node.description?.storeVersion ?? 0) >= 7;

export function requireKnowsRestic(node: Node, what = 'backups with restic'): Node {
  if (knowsRestic(node)) return node;
  throw refused(`node ${hostOf(node)} does not support ${what}: update its tesserad`);
}

const trimmed = (path: string): string => path.replace(/\/+$/, '');

export const isSameFolder = (a: BackupPlace, b: BackupPlace | undefined): boolean =>
  a.nodeId === b?.nodeId &&
  trimmed(a.directory) === trimmed(b.directory) &&
  trimmed(a.url) === trimmed(b.url);

/** Whether `next` writes to a restic repository that the backups and checks of `before` say nothing about. */
export const isNewRepository = (
  next: VolumeBackupPolicy | undefined,
  before: VolumeBackupPolicy | undefined,
): boolean =>
  next?.format === 'restic' && (before?.format !== 'restic' || !isSameFolder(next, before));

/** The record of the volume's backups once it has this schedule. */
export function recordsAfter(
  { spec, lastBackup, lastCheck }: Volume,
  next: VolumeBackupPolicy | undefined,
): Pick<Volume, 'lastBackup' | 'lastCheck'> {
  if (isNewRepository(next, spec?.backup)) return { lastBackup: undefined, lastCheck: undefined };
  return { lastBackup, lastCheck: next?.checkPeriodMs ? lastCheck : undefined };
}

/** What `node` does with the repository of the volumes named `volumeName`, which is the folder NAME.restic at `place`. */
export function resticJob(
  tx: ReadTransaction,
  node: Node,
  place: BackupPlace,
  volumeName: string,
  action: WorkRestic['action'],
): ResticJob {
  const password = passwordOf(tx, place.passwordSecret);
  const job = { nodeId: requireKnowsRestic(node).id, host: hostOf(node), action };
  const folder = `${volumeName}.restic`;
  if (place.url === '') {
    const holder = requireKnowsRestic(findNode(tx, place.nodeId));
    const directory = `${trimmed(place.directory)}/${folder}`;
    const name = `${hostOf(holder)}:${directory}`;
    const repository = ResticRepository.create({ name, password, directory });
    return { ...job, folderNodeId: holder.id, repository };
  }
  const parsed = parseStoreUrl(place.url);
  const key = `${parsed.path === '' ? '' : `${parsed.path}/`}${folder}`;
  const store = objectStoreOf(tx, place.secret, parsed, `${key}/`);
  const name = `s3://${parsed.bucket}/${key}`;
  return {
    ...job,
    folderNodeId: '',
    repository: ResticRepository.create({ name, password, store }),
  };
}

/** `keep`: undefined for a backup by hand, which retention never deletes. */
export function backupAction(
  tx: ReadTransaction,
  volume: Volume,
  atMs: Ms,
  keep?: number,
): WorkRestic['action'] {
  const { id: volumeId, epoch, sinceEpoch, replacedAtMs } = volume;
  const backup = ResticBackup.create({
    volume: WorkSendVolume.create({ volumeId, epoch, sinceEpoch }),
    atMs: Math.floor(atMs),
    owner: ownerOfBackups(tx, volume),
    isScheduled: keep !== undefined,
    keep: keep ?? 0,
    replacedAtMs,
  });
  return { kind: 'backup', backup };
}

/** PLACE/NAME.restic@ID, with restic's short id. */
export const snapshotLocation = ({ repository }: ResticJob, id: string): string =>
  `${repository.name}@${id.slice(0, 8)}`;

/** Undefined unless `text` is PLACE/NAME.restic, with or without an id. */
export function parseSnapshotLocation(
  text: string,
): { readonly place: string; readonly volumeName: string; readonly id: string } | undefined {
  const [, place, volumeName = '', id = ''] =
    /^(.+)\/(\w[\w.-]*)\.restic(?:@([^/]*)|\/)?$/.exec(text) ?? [];
  if (place === undefined) return undefined;
  if (/^[\da-f]{8,64}$/.test(id)) return { place, volumeName, id };
  throw new ClusterError(
    'INVALID_ARGUMENT',
    `name one backup of the repository, as in ${volumeName}.restic@1a2b3c4d: see 'tsctl volume backups ${volumeName}'`,
  );
}
