/** Sends and receives the files of cluster volumes. */
import { randomUUID } from 'node:crypto';
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterError } from '#lib';
import { VolumeSendMode } from '#proto';
import type { WorkReceiveVolume, WorkSendVolume } from '#proto';
import { completeArchive } from './complete-archive.ts';
import { archiveScript, receiveScript, restoreScript, sendScript } from './copy-scripts.ts';
import { keepData, removeCopies } from './leftovers-io.ts';
import { whilePaused } from './pause-io.ts';
import { feedTo, outputOf } from './pipe-io.ts';
import { received, receiving } from './volume-state.ts';
import type { VolumeState } from './volume-state.ts';

/** Maximum time that tasks stay paused; after that the backup fails. */
const pauseMsMax = 30_000;

/** Locks and state of the volumes' folders. UNAVAILABLE while a volume is locked. */
interface Folders {
  /** Locks the volume until `release`. Tasks may still use it. */
  read(volumeId: string): { readonly path: string; readonly release: () => void };
  write<T>(volumeId: string, work: (path: string) => Promise<T>): Promise<T>;
  state(path: string): Promise<VolumeState | undefined>;
  change(path: string, next: (state: VolumeState | undefined) => VolumeState): Promise<void>;
}

export class VolumeCopier {
  readonly #folders: Folders;

  constructor(folders: Folders) {
    this.#folders = folders;
  }

  async *send(
    request: WorkSendVolume,
    pids: readonly number[],
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array> {
    const { volumeId, mode, base } = request;
    const { path, release } = this.#folders.read(volumeId);
    try {
      await keepData(path);
      await mkdir(join(path, '_data'), { recursive: true });
      if (mode === VolumeSendMode.ARCHIVE) yield* archive(path, pids, signal);
      else {
        const copy = randomUUID();
        const kind = mode === VolumeSendMode.FINAL ? 'final' : 'ahead';
        // The receiver takes the copy's name from this first chunk.
        yield Buffer.from(copy);
        yield* outputOf('reading the volume', sendScript, [path, copy, base, kind], signal);
      }
    } finally {
      release();
    }
  }

  prepare({ volumeId, epoch, mode }: WorkReceiveVolume): Promise<string> {
    return this.#folders.write(volumeId, async (path) => {
      // The current data stays until the archive is complete.
      if (mode === VolumeSendMode.ARCHIVE) {
        receiving(await this.#folders.state(path), epoch);
        await mkdir(path, { recursive: true });
        return '';
      }
      await this.#folders.change(path, (state) => receiving(state, epoch));
      return (await this.#folders.state(path))?.copy ?? '';
    });
  }

  receive(
    { volumeId, epoch, mode }: WorkReceiveVolume,
    chunks: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<void> {
    return this.#folders.write(volumeId, async (path) => {
      let copy = '';
      if (mode === VolumeSendMode.ARCHIVE) {
        await keepData(path);
        try {
          const whole = completeArchive(chunks);
          await feedTo('restoring the volume', restoreScript, [path], whole, signal);
        } catch (error) {
          await removeCopies(path);
          throw error;
        }
        await this.#folders.change(path, (state) => received(receiving(state, epoch), '', true));
        return;
      }
      const stream = withoutName(chunks, (name) => (copy = name));
      await feedTo('writing the volume', receiveScript, [path], stream, signal);
      const isFinal = mode !== VolumeSendMode.AHEAD;
      await this.#folders.change(path, (state) => {
        if (state?.phase === 'receiving') return received(state, copy, isFinal);
        throw new ClusterError('FAILED_PRECONDITION', 'the volume is not prepared for a copy');
      });
    });
  }
}

/**
 * Files in use are copied first, and the copy is completed while the containers are paused: the archive is
 * crash-consistent, like after a power cut, which databases recover from.
 */
async function* archive(
  path: string,
  pids: readonly number[],
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const what = 'archiving the volume';
  if (pids.length === 0) {
    yield* outputOf(what, archiveScript, [join(path, '_data')], signal);
    return;
  }
  const stage = join(path, 'archive');
  const copy = (name: string, base: string, mode: string, until = signal): Promise<void> => {
    const chunks = outputOf(what, sendScript, [path, name, base, mode], until);
    return feedTo(what, receiveScript, [stage], chunks, until);
  };
  try {
    await rm(stage, { recursive: true, force: true });
    await mkdir(stage);
    await copy('archive1', '', 'ahead');
    await copy('archive2', 'archive1', 'ahead');
    await whilePaused(pids, () => {
      const until = AbortSignal.any([signal, AbortSignal.timeout(pauseMsMax)]);
      return copy('archive3', 'archive2', 'final', until);
    });
    yield* outputOf(what, archiveScript, [join(stage, '_data')], signal);
  } finally {
    await rm(stage, { recursive: true, force: true });
  }
}

/** Length of the UUID at the start of a copy. */
const nameBytes = 36;

/** The stream after the copy's name. */
async function* withoutName(
  chunks: AsyncIterable<Uint8Array>,
  onName: (name: string) => void,
): AsyncGenerator<Uint8Array> {
  let head = Buffer.alloc(0);
  for await (const chunk of chunks) {
    if (head.length >= nameBytes) {
      yield chunk;
      continue;
    }
    head = Buffer.concat([head, chunk]);
    if (head.length < nameBytes) continue;
    onName(head.subarray(0, nameBytes).toString());
    if (head.length > nameBytes) yield head.subarray(nameBytes);
  }
}
