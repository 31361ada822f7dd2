/** Copies, backups and removals of volumes on this host. */
import { ClusterError } from '#lib';
import {
  BackupArchive,
  LocalVolumeAction,
  VolumeReady,
  WorkSendVolume,
  mountsLocalVolume,
  parseBackupName,
} from '#proto';
import type {
  ObjectStore,
  WorkListBackups,
  WorkLocalVolume,
  WorkReadBackup,
  WorkReceiveVolume,
  WorkRemoveVolume,
  WorkStoreBackup,
  WorkUploadVolume,
} from '#proto';
import type { StoredObject } from '../object-store/object-store.ts';
import { isRunning } from '../task/port-steps.ts';
import { isFinal } from '../task/task-spec.ts';
import { volumeData } from '../volumes/volume-streams.ts';
import type { VolumeLink } from '../volumes/volume-streams.ts';
import { chunksOf } from './chunks.ts';
import { sendUp } from './request-context.ts';
import type { RequestContext } from './request-context.ts';

export async function sendVolume(request: WorkSendVolume, context: RequestContext): Promise<void> {
  for await (const volumeChunk of volumeData(request, context, context.signal))
    await sendUp(context, { kind: 'volumeChunk', volumeChunk });
}

export async function receiveVolume(
  request: WorkReceiveVolume,
  context: RequestContext,
): Promise<void> {
  const { volumes, signal } = context;
  const base = await volumes.prepare(request);
  const { chunks, reply } = incoming(request, context);
  await sendUp(context, { kind: 'volumeReady', volumeReady: VolumeReady.create({ base }) });
  let copiedBytes = 0;
  async function* counted(): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      copiedBytes += chunk.length;
      yield chunk;
    }
  }
  await volumes.receive(request, counted(), signal, reply);
  await sendUp(context, { kind: 'volumeReady', volumeReady: VolumeReady.create({ copiedBytes }) });
}

export async function removeVolume(
  request: WorkRemoveVolume,
  { mirrors, volumes }: RequestContext,
): Promise<void> {
  if (!request.isLeftover) await mirrors?.forget(request.volumeId);
  await volumes.remove(request);
}

function incoming({ streamId, store }: WorkReceiveVolume, context: RequestContext): VolumeLink {
  const { volumeStreams, stream, signal } = context;
  if (store !== undefined) return { chunks: objectOf(store, context).read(signal) };
  if (streamId === '') return { chunks: chunksOf(stream, 'copy of the volume') };
  if (volumeStreams !== undefined) return volumeStreams.expect(streamId, signal);
  throw new ClusterError('UNIMPLEMENTED', 'this node does not serve streams');
}

export function objectOf(
  store: ObjectStore | undefined,
  { openObject }: RequestContext,
): StoredObject {
  if (openObject !== undefined && store !== undefined) return openObject(store);
  throw new ClusterError('UNIMPLEMENTED', 'this node has no access to object stores');
}

export async function uploadVolume(
  { volume, store, keep, replacedAtMs }: WorkUploadVolume,
  context: RequestContext,
): Promise<void> {
  const { signal } = context;
  const target = objectOf(store, context);
  const data = volumeData(WorkSendVolume.create(volume), context, signal);
  for await (const copiedBytes of target.write(data, signal)) {
    const volumeReady = VolumeReady.create({ copiedBytes });
    await sendUp(context, { kind: 'volumeReady', volumeReady });
  }
  await target.prune(keep, signal, replacedAtMs);
}

export function storeBackup(request: WorkStoreBackup, context: RequestContext): Promise<void> {
  const { volumes, stream, signal } = context;
  return volumes.storeBackup(request, chunksOf(stream, 'backup'), signal);
}

/** As many as a schedule can keep, and they fit into one message. */
export const listedMax = 10_000;

export async function listBackups(
  { volumeName, directory, store }: WorkListBackups,
  context: RequestContext,
): Promise<void> {
  const prefix = `${volumeName}-`;
  const files = await (store === undefined
    ? context.volumes.listBackups(directory, prefix)
    : objectOf(store, context).list(prefix, context.signal));
  const archives = files
    .flatMap(({ name: location, sizeBytes }) => {
      const { prefix: found, atMs = 0, owner = '' } = parseBackupName(location) ?? {};
      return found === prefix
        ? BackupArchive.create({ location, sizeBytes, atMs: Math.max(atMs, 0), owner })
        : [];
    })
    .toSorted((a, b) => a.atMs - b.atMs)
    .slice(-listedMax);
  await sendUp(context, { kind: 'backupArchives', backupArchives: { archives } });
}

export async function readBackup({ path }: WorkReadBackup, context: RequestContext): Promise<void> {
  for await (const volumeChunk of context.volumes.readBackup(path))
    await sendUp(context, { kind: 'volumeChunk', volumeChunk });
}

export function changeLocalVolume(
  request: WorkLocalVolume,
  { files, tasks }: RequestContext,
): Promise<void> {
  const { name, action } = request;
  if (action === LocalVolumeAction.CONVERT) return files.convertVolume(name, request);
  if (action !== LocalVolumeAction.REMOVE) return files.checkConversion(name);
  // The managers may have assigned a task since their own check.
  const user = tasks.find(
    ({ resolvedTask, status, containers }) =>
      mountsLocalVolume(resolvedTask.spec, name) &&
      (!isFinal(status.state) || [...containers.values()].some(isRunning)),
  );
  if (user === undefined) return files.removeVolume(name);
  throw new ClusterError(
    'FAILED_PRECONDITION',
    `volume ${name} is in use by service ${user.task.serviceName}`,
  );
}
