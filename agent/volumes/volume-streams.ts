/** Node-to-node volume copies, as streams that do not pass through the leader. */
import { ClusterError } from '#lib';
import { VolumeSendMode, WorkSendVolume } from '#proto';
import type { NodeStream, VolumeData } from '#proto';
import type { VolumeUsers } from '../restic/restic.ts';
import type { StreamHandler } from '../streams/stream-server.ts';
import { goalOf, isFinal } from '../task/task-spec.ts';
import type { TaskView } from '../task/task-record.ts';
import type { ClusterVolumes } from './cluster-volumes.ts';
import type { ShareUser } from './share/share-keeper.ts';

/** Below the limit for one message. */
const chunkBytes = 512 << 10;

export interface VolumeSource {
  readonly volumes: ClusterVolumes;
  readonly currentTasks: () => readonly TaskView[];
}

const isActive = (view: TaskView): boolean =>
  !isFinal(view.status.state) ||
  [...view.containers.values()].some(({ phase }) => phase === 'running');

/** Whether the task mounts the volume's files on this node, or may soon. */
export const isMounting = (view: TaskView, volumeId: string): boolean =>
  view.task.volumes.some((volume) => volume.volumeId === volumeId && !volume.isServed) &&
  isActive(view);

/** The tasks that mount the volume by NFS, or may soon. */
export const shareUsers = (views: readonly TaskView[], volumeId: string): readonly ShareUser[] =>
  views.flatMap((view) => {
    const volume = view.task.volumes.find((one) => one.volumeId === volumeId && one.isServed);
    if (volume === undefined || !isActive(view)) return [];
    const isEnding = view.isDropped || isFinal(view.status.state) || goalOf(view.task) === 'stop';
    return { filesEpoch: volume.filesEpoch, isStopping: isEnding };
  });

/** Afterwards no task up to this epoch uses the volume. FAILED_PRECONDITION if one still does. `isStaying`: see `VolumeState`. */
export async function closeVolume(
  { volumeId, epoch, sinceEpoch }: VolumeData,
  { volumes, currentTasks }: VolumeSource,
  isStaying = false,
): Promise<void> {
  // In this order: no task can begin to use it after the check.
  await volumes.close(volumeId, epoch, sinceEpoch, isStaying);
  const user = currentTasks().find((view) => isMounting(view, volumeId));
  if (user !== undefined)
    throw new ClusterError('FAILED_PRECONDITION', `task ${user.task.id} still uses the volume`);
}

/** The data in chunks. FAILED_PRECONDITION for the final copy of a volume that a task still uses. */
export async function* volumeData(
  request: WorkSendVolume,
  { volumes, currentTasks }: VolumeSource,
  signal: AbortSignal,
  replies?: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const { volumeId, mode } = request;
  const source = { volumes, currentTasks };
  if (mode === VolumeSendMode.FINAL) await closeVolume(request, source);
  const { pids, requireSame } = volumeUsers(volumeId, source);
  const isFromFiles =
    mode === VolumeSendMode.ARCHIVE && !(await volumes.sized.hasSnapshots(volumeId));
  const requireSameUsers = (): void => {
    if (isFromFiles) requireSame();
  };
  let isFirst = true;
  for await (const bytes of volumes.send(request, pids, signal, replies)) {
    // An archive of files in use begins after the pause, and is read from a copy.
    if (isFirst) requireSameUsers();
    isFirst = false;
    for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.subarray(at, at + chunkBytes);
  }
  if (pids.length === 0) requireSameUsers();
}

export function volumeUsers(volumeId: string, source: VolumeSource): VolumeUsers {
  const pids = pidsUsing([volumeId], source);
  const requireSame = (): void => {
    if (pidsUsing([volumeId], source).every((pid) => pids.includes(pid))) return;
    const text = 'a task started during the backup, so it would not be consistent: try again';
    throw new ClusterError('UNAVAILABLE', text);
  };
  return { pids, requireSame };
}

/** The processes of the running containers whose tasks mount one of the volumes. */
export const pidsUsing = (
  volumeIds: readonly string[],
  { currentTasks }: VolumeSource,
): readonly number[] =>
  currentTasks()
    .filter((view) => volumeIds.some((id) => isMounting(view, id)))
    .flatMap((view) => [...view.containers.values()])
    .flatMap(({ phase, pid }) => (phase === 'running' ? [pid] : []));

/** The receiver's end of a copy. */
export interface VolumeLink {
  readonly chunks: AsyncIterable<Uint8Array>;
  /** Omitted if the data goes only one way. */
  readonly reply?: (message: Uint8Array) => Promise<void>;
}

interface Arrival {
  readonly stream: NodeStream;
  readonly done: () => void;
}

/** The sending and receiving ends of volume streams. */
export class VolumeStreams {
  readonly #volumes: ClusterVolumes;
  readonly #tasks: () => readonly TaskView[];
  readonly #awaited = new Map<string, (arrival: Arrival) => void>();

  constructor(volumes: ClusterVolumes, tasks: () => readonly TaskView[]) {
    this.#volumes = volumes;
    this.#tasks = tasks;
  }

  /** By kind. */
  handlers(): readonly (readonly [string, StreamHandler])[] {
    return [
      ['volume-send', (stream, request, signal) => this.#send(stream, request, signal)],
      ['volume-receive', (stream, request) => this.#receive(stream, request)],
    ];
  }

  /** The data of the stream with this id, which another node will open. Call it before that node is asked to. */
  expect(id: string, signal: AbortSignal): VolumeLink {
    const { promise, resolve, reject } = Promise.withResolvers<Arrival>();
    promise.catch(() => undefined);
    this.#awaited.set(id, resolve);
    const stop = (): void => {
      this.#awaited.delete(id);
      reject(signal.reason);
      // If it has arrived and is not read to the end, the other node would wait forever, with the volume locked.
      const giveUp = ({ stream, done }: Arrival): void => {
        stream.fail(new ClusterError('CANCELLED', 'the node is no longer expecting this volume'));
        done();
      };
      promise.then(giveUp, () => undefined);
    };
    signal.addEventListener('abort', stop, { once: true });
    return {
      chunks: read(promise),
      reply: async (message) => (await promise).stream.send(message),
    };
  }

  async #send(stream: NodeStream, request: Uint8Array, signal: AbortSignal): Promise<void> {
    const source = { volumes: this.#volumes, currentTasks: this.#tasks };
    const data = volumeData(WorkSendVolume.decode(request), source, signal, stream.incoming);
    for await (const chunk of data) await stream.send(chunk);
  }

  async #receive(stream: NodeStream, request: Uint8Array): Promise<void> {
    const id = Buffer.from(request).toString();
    const take = this.#awaited.get(id);
    this.#awaited.delete(id);
    if (take === undefined)
      throw new ClusterError('FAILED_PRECONDITION', 'the node is not expecting this volume');
    const { promise, resolve } = Promise.withResolvers<void>();
    take({ stream, done: resolve });
    await promise;
  }
}

async function* read(arrival: Promise<Arrival>): AsyncGenerator<Uint8Array> {
  const { stream, done } = await arrival;
  try {
    yield* stream.incoming;
  } finally {
    done();
  }
}
