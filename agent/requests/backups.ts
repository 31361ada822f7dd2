/** Backups with restic, and the command that runs before a backup of any format. */
import { ClusterError, hasCode } from '#lib';
import { BackupCommandResult, MountKind, ResticRepository, VolumeReady } from '#proto';
import type { WorkBackupCommand, WorkRestic } from '#proto';
import { remoteRepository, serveRepository } from '../restic/remote-repository.ts';
import type { RepositoryLink } from '../restic/remote-repository.ts';
import type { Repository } from '../restic/repository.ts';
import type { Restic } from '../restic/restic.ts';
import { volumeUsers } from '../volumes/volume-streams.ts';
import { chunksOf } from './chunks.ts';
import { sendUp } from './request-context.ts';
import type { RequestContext } from './request-context.ts';
import { listedMax, objectOf } from './volumes.ts';

function resticOf({ volumes }: RequestContext): Restic {
  if (volumes.restic !== undefined) return volumes.restic;
  throw new ClusterError('UNIMPLEMENTED', 'this node cannot run restic');
}

const linkOf = (context: RequestContext): RepositoryLink => ({
  incoming: chunksOf(context.stream, 'exchange with the repository'),
  send: (volumeChunk) => sendUp(context, { kind: 'volumeChunk', volumeChunk }),
});

export async function runRestic(request: WorkRestic, context: RequestContext): Promise<void> {
  const { signal, clock } = context;
  const restic = resticOf(context);
  const { store, directory, isRemote } = request.repository ?? ResticRepository.create();
  using stored = store && objectOf(store, context).openRepository(signal);
  const files =
    stored?.repository ??
    (isRemote ? remoteRepository(linkOf(context), clock) : restic.openFolder(directory));
  let copiedBytes = 0;
  const counted: Repository = async (call, body) => {
    const answer = await files(call, body);
    if (call.verb === 'write' && call.name.startsWith('data/')) {
      copiedBytes += body?.length ?? 0;
      const volumeReady = VolumeReady.create({ copiedBytes });
      await sendUp(context, { kind: 'volumeReady', volumeReady });
    }
    return answer;
  };
  const all = await restic.run(request, counted, (id) => volumeUsers(id, context), signal);
  const backupArchives = { archives: all.slice(-listedMax) };
  await sendUp(context, { kind: 'backupArchives', backupArchives });
}

/** Until the manager cancels the request. */
export function serveFolder(directory: string, context: RequestContext): Promise<void> {
  return serveRepository(linkOf(context), resticOf(context).openFolder(directory));
}

/** The runtime keeps the start of the output, and its end tells why the command failed. */
const outputBytesMax = 4 << 20;
const outputEndLength = 1_000;

export async function runBackupCommand(
  { taskId, volumeName, command, timeoutMs }: WorkBackupCommand,
  context: RequestContext,
): Promise<void> {
  const view = context.tasks.find(({ task }) => task.id === taskId);
  const mounts = (view?.resolvedTask.spec?.containers ?? []).flatMap(({ name, mounts: all }) =>
    all
      .filter(
        ({ kind, source }) =>
          kind === MountKind.CLUSTER && source.toLowerCase() === volumeName.toLowerCase(),
      )
      .map(({ isReadOnly }) => ({ name, isReadOnly })),
  );
  const { name = '' } = mounts.find(({ isReadOnly }) => !isReadOnly) ?? mounts[0] ?? {};
  const container = view?.containers.get(name);
  const stopped = new ClusterError('UNAVAILABLE', 'the task for the backup command is not running');
  if (container?.phase !== 'running') throw stopped;
  const request = { args: ['/bin/sh', '-c', command], timeoutMs, outputBytesMax };
  const { exitCode, output } = await context.runtime
    .exec(container.id, request, context.signal)
    .catch((error: unknown) => {
      throw hasCode(error, 'NOT_FOUND') ? stopped : error;
    });
  const backupCommandResult = BackupCommandResult.create({
    exitCode: exitCode ?? 0,
    isTimedOut: exitCode === undefined,
    output: exitCode === 0 ? '' : output.trim().slice(-outputEndLength).toWellFormed(),
  });
  await sendUp(context, { kind: 'backupCommandResult', backupCommandResult });
}
