/** What users ask of restic repositories, and the command before a backup by hand. */
import { hasCode, withDeadline } from '#lib';
import type { Ms } from '#lib';
import { NodeState, VolumeChunk } from '#proto';
import type { BackupArchive, Node, Volume, WorkReceiveVolume, WorkRestic } from '#proto';
import { isStoreUrl } from '#spec/backup-policy';
import { printable, untilConnected } from '../../base/agent-requests/index.ts';
import { requireCommandAuthor } from '../../access/confinement/index.ts';
import { commandTask } from '../../volumes/backup-command.ts';
import { placeOnNode } from '../../volumes/backup-places.ts';
import { backupRequests, resultOf } from '../../volumes/backup-requests.ts';
import type { BackupRequests } from '../../volumes/backup-requests.ts';
import { nameOf, refused, secretFor } from '../../volumes/data-requests.ts';
import {
  backupAction,
  isSameFolder,
  knowsRestic,
  resticJob,
  snapshotLocation,
} from '../../volumes/restic-repositories.ts';
import type { BackupPlace, ResticJob } from '../../volumes/restic-repositories.ts';
import type { ControlOptions } from '../options.ts';

const listDeadlineMs: Ms = 300_000;
/** How many nodes are asked for a listing, if they lack restic. */
const listersMax = 3;

/** Empty = those of the volume's schedule. */
interface Secrets {
  readonly secret: string;
  readonly passwordSecret: string;
}

export interface VolumeRepository {
  readonly place: BackupPlace;
  readonly volumeName: string;
}

export class ResticBackups {
  readonly #options: ControlOptions;
  readonly #requests: BackupRequests;

  constructor(options: ControlOptions) {
    this.#options = options;
    this.#requests = backupRequests(options.work, options.clock);
  }

  /** The repository at `where`, or of the schedule if that is empty. PERMISSION_DENIED unless the caller may use it. */
  find(
    volume: Volume,
    where: string,
    given: Secrets,
    volumeName = nameOf(volume),
  ): VolumeRepository {
    const { store, confinement } = this.#options;
    const policy = volume.spec?.backup;
    const onNode = store.view((tx) => placeOnNode(tx, where));
    const named = onNode
      ? { nodeId: onNode.node.id, directory: onNode.path, url: '' }
      : { nodeId: '', directory: '', url: where };
    const folder = where === '' ? policy : named;
    if (folder === undefined || (where !== '' && onNode === undefined && !isStoreUrl(where)))
      throw refused(
        `name the place of the repository as NODE:/PATH or s3://BUCKET/FOLDER, or give volume ${nameOf(volume)} a backup schedule`,
      );
    const passwordSecret = given.passwordSecret || (policy?.passwordSecret ?? '');
    const place = { ...folder, secret: secretFor(volume, given), passwordSecret };
    // Whoever has set the schedule has chosen this folder and password for this volume, and for no other.
    const isOfSchedule = isSameFolder(place, policy) && volumeName === nameOf(volume);
    confinement?.requireBackup(volume, place.url === '' ? undefined : place.secret);
    if (place.url === '' && !isOfSchedule) confinement?.requireNodeFiles(volume);
    if (passwordSecret !== '' && (!isOfSchedule || passwordSecret !== policy?.passwordSecret))
      confinement?.requirePassword(volume, passwordSecret);
    return { place, volumeName };
  }

  async runCommand(volume: Volume, signal: AbortSignal): Promise<void> {
    const task = this.#options.store.view((tx) => commandTask(tx, volume));
    if (task === undefined) return;
    this.#options.confinement?.requireExec(task);
    this.#options.store.view((tx) => requireCommandAuthor(tx, volume, task));
    await this.#requests.runCommand(volume, task, signal);
  }

  /** `prepare` runs once the request has been checked. */
  async *backUp(
    volume: Volume,
    node: Node,
    repository: VolumeRepository,
    prepare: () => Promise<void>,
    signal: AbortSignal,
  ): AsyncGenerator<VolumeChunk> {
    const { store, clock } = this.#options;
    const job = await this.#job(node, repository, undefined);
    await prepare();
    const action = store.view((tx) => backupAction(tx, volume, clock.now()));
    for await (const step of this.#requests.restic({ ...job, action }, signal))
      if (typeof step === 'number') yield VolumeChunk.create({ storedBytes: step });
      else
        for (const { location, sizeBytes: storedBytes } of step)
          yield VolumeChunk.create({
            storedBytes,
            storedUrl: snapshotLocation(job, printable(location)),
          });
  }

  async restore(
    node: Node,
    repository: VolumeRepository,
    snapshot: string,
    volume: WorkReceiveVolume,
    signal: AbortSignal,
  ): Promise<void> {
    const job = await this.#job(node, repository, {
      kind: 'restore',
      restore: { volume, snapshot },
    });
    await resultOf(this.#requests.restic(job, signal));
  }

  /** Asks the volume's node, which is known to have restic, or else another one. */
  async list(
    volume: Volume,
    repository: VolumeRepository,
    signal: AbortSignal,
  ): Promise<readonly BackupArchive[]> {
    const { store, clock } = this.#options;
    const rank = ({ id }: Node): number => [repository.place.nodeId, volume.nodeId].indexOf(id);
    const nodes = store
      .view((tx) => [...tx.list('node')])
      .filter((node) => node.status?.state === NodeState.READY && knowsRestic(node))
      .toSorted((a, b) => rank(b) - rank(a));
    let failure: unknown;
    for (const node of nodes.slice(0, listersMax)) {
      const job = await this.#job(node, repository, { kind: 'list', list: true });
      const over = new AbortController();
      try {
        const listed = resultOf(this.#requests.restic(job, AbortSignal.any([signal, over.signal])));
        const all = await withDeadline(clock, listDeadlineMs, 'listing the backups', listed);
        return all.map((one) => ({
          ...one,
          location: snapshotLocation(job, printable(one.location)),
        }));
      } catch (error) {
        if (!hasCode(error, 'UNIMPLEMENTED')) throw error;
        failure ??= error;
      } finally {
        over.abort();
      }
    }
    throw failure ?? refused("no node is ready that can list backups: see 'tsctl node ls'");
  }

  async #job(
    node: Node,
    { place, volumeName }: VolumeRepository,
    action: WorkRestic['action'],
  ): Promise<ResticJob> {
    const { store, work, clock } = this.#options;
    const job = store.view((tx) => resticJob(tx, node, place, volumeName, action));
    await untilConnected(work, clock, [
      node,
      store.view((tx) => tx.get('node', job.folderNodeId)) ?? node,
    ]);
    return job;
  }
}
