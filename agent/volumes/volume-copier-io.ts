/**
 * Sends and receives the files of cluster volumes. The two nodes of a move agree on the method themselves, so managers
 * of any version can run it: a receiver that can use rsync marks its `base`, and a sender that can too marks its first
 * message. Otherwise the last copy is a tar archive of all files, in the format that every version knows.
 * Disks with btrfs send their snapshots instead.
 */
import { randomUUID } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterError } from '#lib';
import type { Ms } from '#lib';
import { VolumeSendMode, hasSnapshots } from '#proto';
import type { VolumeDisk, WorkReceiveVolume, WorkSendVolume } from '#proto';
import {
  archiveScript,
  extractScript,
  flushScript,
  receiveTarScript,
  sendTarScript,
  tarCopyStart,
} from './copy-scripts.ts';
import { writingTo } from './disk-space-io.ts';
import { feedTo, outputOf, runScript } from './pipe-io.ts';
import { RsyncSender, receivePass, rsyncVersion } from './rsync-io.ts';
import { createDataDisk, growDisk, readDisk, removeDisk, renameDisk } from './sized/disk-io.ts';
import type { SizedVolumeDisks } from './sized/sized-volumes-io.ts';
import { snapshotsMark } from './sized/snapshot-stream-io.ts';
import { filesOf, replaceFiles, stillFiles } from './volume-files-io.ts';
import type { StillFiles } from './volume-files-io.ts';
import { readState, requireData } from './volume-folder-io.ts';
import { received, receiving, requireCurrent } from './volume-state.ts';
import type { VolumeLocks, VolumeState } from './volume-state.ts';

/** Followed by the name of a copy. */
const rsyncMark = 'rsync:';
/** A tar archive without files. */
const emptyArchiveBytes = 10_240;

type Reply = (message: Uint8Array) => Promise<void>;

/** A move that this node is sending. */
interface Outgoing {
  readonly epoch: number;
  /** The `base` of a receiver that has all of the last pass. */
  readonly base: string;
  readonly sender: RsyncSender;
}

export class VolumeCopier {
  readonly #folders: VolumeLocks;
  readonly #sized: SizedVolumeDisks;
  readonly #settleMs: Ms;
  /** By volume id. Without an entry, as after a restart, a pass compares the content of all files. */
  readonly #outgoing = new Map<string, Outgoing>();

  /** `settleMs`: see `RsyncSender`. */
  constructor(folders: VolumeLocks, sized: SizedVolumeDisks, settleMs: Ms) {
    this.#folders = folders;
    this.#sized = sized;
    this.#settleMs = settleMs;
  }

  async *send(
    request: WorkSendVolume,
    pids: readonly number[],
    signal: AbortSignal,
    replies?: AsyncIterable<Uint8Array>,
  ): AsyncGenerator<Uint8Array> {
    const { volumeId, mode, base } = request;
    if (base.startsWith(snapshotsMark)) return yield* this.#sized.send(request, signal);
    if (mode === VolumeSendMode.ARCHIVE) {
      await using files = await this.stillFiles(request, pids, signal);
      return yield* outputOf('archiving the volume', archiveScript, [files.folder], signal);
    }
    using lock = this.#folders.read(volumeId);
    const { path } = lock;
    await requireData(path);
    requireCurrent(await readState(path), request.sinceEpoch);
    if (replies !== undefined && base.startsWith(rsyncMark) && (await hasRsync()))
      yield* this.#sendPass(request, await filesOf(path), replies, signal);
    else {
      this.#outgoing.delete(volumeId);
      yield* tarCopy(await filesOf(path), mode === VolumeSendMode.FINAL, signal);
    }
  }

  /** The files for a backup, with the lock that they need. */
  async stillFiles(
    { volumeId, sinceEpoch }: WorkSendVolume,
    pids: readonly number[],
    signal: AbortSignal,
  ): Promise<StillFiles> {
    await using held = new AsyncDisposableStack();
    const lock = held.use(new DisposableStack());
    const { path } = lock.use(this.#folders.read(volumeId));
    await requireData(path);
    requireCurrent(await readState(path), sinceEpoch);
    const files = held.use(await stillFiles(path, pids, this.#settleMs, signal));
    // A long backup must not hold up a restore or a move.
    if (files.isSnapshot) lock.dispose();
    const moved = held.move();
    return { ...files, [Symbol.asyncDispose]: () => moved.disposeAsync() };
  }

  /** Replaces the files with those of a backup, which `fill` writes into an empty folder. Call `prepare` first. */
  restore(request: WorkReceiveVolume, fill: (folder: string) => Promise<void>): Promise<void> {
    const { volumeId, epoch } = request;
    return this.#write(volumeId, async (path) => {
      await replaceFiles(path, request, fill);
      await this.#folders.change(path, (state) => received(receiving(state, epoch), '', true));
    });
  }

  async *#sendPass(
    { volumeId, epoch, mode, base }: WorkSendVolume,
    data: string,
    replies: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array> {
    const isFinal = mode === VolumeSendMode.FINAL;
    const last = this.#outgoing.get(volumeId);
    const isContinued = last?.epoch === epoch && last.base === base;
    const sender = isContinued ? last.sender : new RsyncSender(data, this.#settleMs);
    const name = `${rsyncMark}${randomUUID()}`;
    if (!isFinal) this.#outgoing.set(volumeId, { epoch, base: name, sender });
    yield Buffer.from(name);
    yield* sender.pass(isFinal, replies, signal);
    if (isFinal) this.#outgoing.delete(volumeId);
  }

  prepare(request: WorkReceiveVolume): Promise<string> {
    const { volumeId, epoch, mode, streamId, disk } = request;
    if (isOfSnapshots(request)) return this.#sized.prepare(request);
    return this.#write(volumeId, async (path) => {
      // The current data stays until the archive is complete.
      if (mode === VolumeSendMode.ARCHIVE) {
        receiving(await readState(path), epoch);
        await mkdir(path, { recursive: true });
        return '';
      }
      await this.#folders.change(path, (state) => receiving(state, epoch));
      if (disk !== undefined) await this.#provideDisk(path, epoch, disk);
      if (streamId === '' || !(await hasRsync())) return '';
      return `${rsyncMark}${(await readState(path))?.copy ?? ''}`;
    });
  }

  receive(
    request: WorkReceiveVolume,
    chunks: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
    reply?: Reply,
  ): Promise<void> {
    const { volumeId, epoch, mode } = request;
    if (isOfSnapshots(request)) return this.#sized.receive(request, chunks, signal);
    if (mode === VolumeSendMode.ARCHIVE)
      return this.restore(request, (folder) =>
        feedTo('restoring the volume', extractScript, [folder], chunks, signal),
      );
    return this.#write(volumeId, async (path) => {
      const prepared = (state: VolumeState | undefined): VolumeState => {
        if (state?.phase === 'receiving' && state.epoch === epoch) return state;
        throw new ClusterError('FAILED_PRECONDITION', 'the volume is not prepared for a copy');
      };
      prepared(await readState(path));
      const data = await filesOf(path);
      const isFinal = mode !== VolumeSendMode.AHEAD;
      await mkdir(data, { recursive: true });
      const copy = await receiveCopy(data, isFinal, chunks, reply, signal);
      await runScript('writing the volume', flushScript, [data], signal);
      await this.#folders.change(path, (state) => received(prepared(state), copy, isFinal));
    });
  }

  /** For a copy that is being received. */
  async #provideDisk(path: string, epoch: number, disk: VolumeDisk): Promise<void> {
    const [data, staged] = [join(path, '_data'), join(path, '_new')];
    if ((await readDisk(data)) !== undefined) return growDisk(data, disk.sizeBytes);
    await this.#folders.change(path, () => ({ epoch, phase: 'receiving', copy: '' }));
    await removeDisk(data);
    await createDataDisk(staged, disk);
    await renameDisk(staged, data);
  }

  #write<T>(volumeId: string, work: (path: string) => Promise<T>): Promise<T> {
    return this.#folders.write(volumeId, (path) => writingTo(path, () => work(path)));
  }
}

const isOfSnapshots = (request: WorkReceiveVolume): boolean =>
  hasSnapshots(request) && request.mode !== VolumeSendMode.ARCHIVE;

const hasRsync = async (): Promise<boolean> => (await rsyncVersion()) !== undefined;

/** The last copy replaces all files, so those before it are empty. */
async function* tarCopy(
  data: string,
  isFinal: boolean,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  yield Buffer.from(tarCopyStart);
  if (isFinal) yield* outputOf('reading the volume', sendTarScript, [data], signal);
  else yield Buffer.concat([Buffer.from('0\n'), Buffer.alloc(emptyArchiveBytes)]);
}

/** Returns the name of the copy; empty if the next one cannot build on it. */
async function receiveCopy(
  data: string,
  isFinal: boolean,
  chunks: AsyncIterable<Uint8Array>,
  reply: Reply | undefined,
  signal: AbortSignal,
): Promise<string> {
  const messages = chunks[Symbol.asyncIterator]();
  try {
    const first = await messages.next();
    const head = first.done === true ? Buffer.alloc(0) : Buffer.from(first.value);
    const name = head.toString('latin1', 0, 64);
    if (reply !== undefined && name.startsWith(rsyncMark)) {
      await receivePass(data, isFinal, { messages, reply }, signal);
      return name.slice(rsyncMark.length);
    }
    async function* all(): AsyncGenerator<Uint8Array> {
      yield head;
      yield* { [Symbol.asyncIterator]: () => messages };
    }
    await feedTo('writing the volume', receiveTarScript, [data], all(), signal);
    return '';
  } finally {
    // Not awaited: a read may be pending until the request ends.
    messages.return?.().catch(() => undefined);
  }
}
