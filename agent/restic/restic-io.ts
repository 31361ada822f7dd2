import { access } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterError, messageOf } from '#lib';
import { BackupArchive, ResticRepository, WorkReceiveVolume, WorkSendVolume } from '#proto';
import type { ResticBackup, ResticRestore } from '#proto';
import { toolEnvironment } from '../host/command-io.ts';
import { confinedScript } from '../volumes/copy-scripts.ts';
import { KeyedQueue } from '../volumes/keyed-queue.ts';
import { outputOf } from '../volumes/pipe-io.ts';
import { asRuntimeError } from '../volumes/runtime-error.ts';
import type { VolumeCopier } from '../volumes/volume-copier-io.ts';
import { folderRepository } from './folder-repository-io.ts';
import { ResticSession, isLocked } from './restic-session-io.ts';
import { outdatedSnapshots, parseSnapshots, tagsOf } from './restic.ts';
import type { Restic, VolumeUsers } from './restic.ts';

/** They are arguments. The next backups delete the rest. */
const forgottenMax = 1_000;

/** `directory`: for restic's cache and temporary files. Only calls that write take a lock in the repository. */
export function hostRestic(directory: string, copier: VolumeCopier): Restic {
  /** By repository. */
  const queue = new KeyedQueue();
  return {
    openFolder: folderRepository,
    run: ({ repository: place = ResticRepository.create(), action }, files, usersOf, signal) =>
      asRuntimeError(async () => {
        await requireRestic();
        const session = new ResticSession(place, files, directory, signal);
        const inTurn = <T>(work: () => Promise<T>): Promise<T> =>
          queue.run(place.name, async () => {
            try {
              return await work();
            } finally {
              // If this fails too, the next backup does it.
              await session.clean().catch(() => undefined);
            }
          });
        if (action?.kind === 'backup')
          return [await inTurn(() => backUp(session, action.backup, copier, usersOf, signal))];
        const exists = await session.exists();
        if (action?.kind === 'list') return exists ? list(session) : [];
        if (!exists) throw new ClusterError('NOT_FOUND', `there is no repository ${place.name}`);
        if (action?.kind === 'restore') await restore(session, action.restore, copier);
        else if (action?.kind === 'check') {
          const { part, partCount } = action.check;
          const args = ['check', '--no-lock', `--read-data-subset=${part}/${partCount}`];
          await inTurn(() => session.run('the check', args));
        } else throw new ClusterError('UNIMPLEMENTED', 'this node lacks this action of restic');
        return [];
      }),
  };
}

async function requireRestic(): Promise<void> {
  const paths = toolEnvironment.PATH.split(':').map((folder) => join(folder, 'restic'));
  await Promise.any(paths.map((path) => access(path))).catch(() => {
    throw new ClusterError(
      'UNIMPLEMENTED',
      "the program 'restic' is not installed: run 'apt install restic' or 'dnf install restic' there",
    );
  });
}

const list = async (session: ResticSession): Promise<readonly BackupArchive[]> =>
  parseSnapshots(await session.run('listing the backups', ['snapshots', '--no-lock', '--json']));

async function backUp(
  session: ResticSession,
  request: ResticBackup,
  copier: VolumeCopier,
  usersOf: (volumeId: string) => VolumeUsers,
  signal: AbortSignal,
): Promise<BackupArchive> {
  const { volume = WorkSendVolume.create(), atMs, isScheduled, keep, replacedAtMs } = request;
  const owner = isScheduled ? request.owner : '';
  await session.prepare();
  const write = async (): Promise<BackupArchive> => {
    const { pids, requireSame } = usersOf(volume.volumeId);
    await using files = await copier.stillFiles(volume, pids, signal);
    if (!files.isSnapshot) requireSame();
    const sizeBytes = await sizeOf(files.folder, signal);
    const time = Temporal.Instant.fromEpochMilliseconds(atMs).toString().slice(0, 19);
    // restic skips the files that are unchanged since the last snapshot with this host and path.
    const host = `--host=tessera-${request.owner}`;
    const flags = [
      host,
      `--time=${time.replace('T', ' ')}`,
      `--tag=${tagsOf({ sizeBytes, owner })}`,
    ];
    const location = await session.backUp(files.folder, flags, () => {
      // These are the volume's own files, not a copy.
      if (!files.isSnapshot && pids.length === 0) requireSame();
    });
    return BackupArchive.create({ location, atMs, sizeBytes, owner });
  };
  const written = await write();
  if (keep === 0) return written;
  try {
    const ids = outdatedSnapshots(await list(session), written, keep, replacedAtMs);
    if (ids.length > 0)
      await session.run('deleting old backups', [
        'forget',
        '--prune',
        ...ids.slice(0, forgottenMax),
      ]);
  } catch (cause) {
    // Somebody reads the repository. The next backup deletes them.
    if (isLocked(cause)) return written;
    const text = `the backup was written, but ${messageOf(cause)}`;
    throw new ClusterError('RUNTIME_ERROR', text, { cause });
  }
  return written;
}

async function sizeOf(folder: string, signal: AbortSignal): Promise<number> {
  const args = [folder, 'du', '--summarize', '--bytes', '/data'];
  const output = outputOf('measuring the volume', confinedScript('ro'), args, signal);
  return Number.parseInt(Buffer.concat(await Array.fromAsync(output)).toString(), 10);
}

async function restore(
  session: ResticSession,
  { volume = WorkReceiveVolume.create(), snapshot }: ResticRestore,
  copier: VolumeCopier,
): Promise<void> {
  // A wrong password or id fails before the volume is locked.
  const [found, other] = (await list(session)).filter((one) => one.location.startsWith(snapshot));
  if (found === undefined || other !== undefined)
    throw new ClusterError(
      'NOT_FOUND',
      `the repository has ${found === undefined ? 'no' : 'more than one'} backup ${snapshot}: see 'tsctl volume backups VOLUME'`,
    );
  await copier.prepare(volume);
  await copier.restore(volume, async (folder) => {
    const args = ['restore', '--no-lock', '--target=/', found.location];
    await session.run('restoring the volume', args, { data: { folder, access: 'rw' } });
  });
}
