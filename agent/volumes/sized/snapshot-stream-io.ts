/**
 * Makes the snapshots of one btrfs disk those of another, over a link that carries messages one way. The receiver first
 * says what it has, as the `base` of the request. The first byte of each message tells what follows:
 *
 *   M   the `Manifest`
 *   S   a stream of `btrfs send` begins; nothing follows
 *   D   a part of it
 *   E   its end
 *   Z   the end of all streams
 */
import { statfs } from 'node:fs/promises';
import { ClusterError, Ending } from '#lib';
import type { Ms } from '#lib';
import { VolumeSendMode } from '#proto';
import type { WorkSendVolume } from '#proto';
import { feedTo, outputOf } from '../pipe-io.ts';
import { missingSnapshot, parentFor, requireSnapshot } from './snapshot-rules.ts';
import { requireNoNested } from './subvolumes-io.ts';
import type { Subvolumes } from './subvolumes-io.ts';

export const snapshotsMark = 'btrfs:';

export interface ReceiverState {
  readonly ids: readonly string[];
  /** As in `StandbyState`. */
  readonly head: string;
  /** The last pass of this move was complete, and its head is the receiver's data already. */
  readonly isDone: boolean;
}

export interface Manifest {
  /** The snapshots that the receiver is to have. It may not get those that are deleted meanwhile. */
  readonly ids: readonly string[];
  readonly head: string;
  readonly usedBytes: number;
}

/** A copy fails if nothing arrives for this long. */
const stallMs: Ms = 600_000;

const sendScript = 'exec btrfs send --quiet "$@"';
/** Whatever paths the stream names, it reaches only this disk, and no device on it. */
const receiveScript = `set -eu; mount -n --bind -o nodev "$1" "$1"; exec btrfs --quiet receive --chroot "$1"`;

const message = (tag: string, body: Uint8Array | string = ''): Uint8Array =>
  Buffer.concat([Buffer.from(tag), typeof body === 'string' ? Buffer.from(body) : body]);

export const baseOf = (state: ReceiverState): string => `${snapshotsMark}${JSON.stringify(state)}`;

/** For a move, it takes the snapshot that the request names, in place of those of earlier passes. */
async function begin(
  disk: Subvolumes,
  { mode, snapshot }: WorkSendVolume,
  receiver: ReceiverState,
): Promise<Manifest> {
  const head = requireSnapshot(receiver.isDone ? receiver.head : snapshot);
  const isMove = mode === VolumeSendMode.AHEAD || mode === VolumeSendMode.FINAL;
  if (receiver.isDone) await disk.flush();
  const listing = await disk.list();
  if (receiver.isDone && !listing.current.has(head.id))
    throw new ClusterError('FAILED_PRECONDITION', 'the other node already has different data');
  let { snapshots } = listing;
  if (isMove && !receiver.isDone) {
    requireNoNested(listing);
    const earlier = snapshots.filter(
      ({ id, kind, name }) => kind === 'copy' && name === head.name && id !== receiver.head,
    );
    await disk.deleteUnused(earlier);
    await disk.take(head.id);
    snapshots = [...snapshots.filter((one) => !earlier.includes(one)), head];
  }
  if (!snapshots.some(({ id }) => id === head.id)) throw missingSnapshot(head);
  const sent = mode === VolumeSendMode.CLONE ? [head] : snapshots;
  const { blocks, bfree, bsize } = await statfs(disk.root);
  return {
    ids: sent.filter(({ kind }) => kind !== 'backup').map(({ id }) => id),
    head: head.id,
    usedBytes: (blocks - bfree) * bsize,
  };
}

export async function* sendSnapshots(
  disk: Subvolumes,
  request: WorkSendVolume,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const receiver = JSON.parse(request.base.slice(snapshotsMark.length)) as ReceiverState;
  using held = new DisposableStack();
  const manifest = await disk.locked(async () => {
    const begun = await begin(disk, request, receiver);
    held.use(disk.pin(begun.head));
    return begun;
  });
  yield message('M', JSON.stringify(manifest));
  const has = new Set(receiver.isDone ? manifest.ids : receiver.ids);
  for (const id of manifest.ids.filter((one) => !has.has(one))) {
    // Only these two are pinned: a first copy may take hours, in which the others must be free to make way.
    using used = new DisposableStack();
    const args = await disk.locked(async () => {
      const { snapshots } = await disk.list();
      const next = snapshots.find((one) => one.id === id);
      if (next === undefined) return undefined;
      const common = snapshots.filter((one) => has.has(one.id) && manifest.ids.includes(one.id));
      const parent = parentFor(next, common)?.id;
      used.use(disk.pin(id, parent ?? id));
      return [...(parent === undefined ? [] : ['-p', disk.pathOf(parent)]), disk.pathOf(id)];
    });
    if (args === undefined) continue;
    yield message('S');
    for await (const bytes of outputOf('reading the volume', sendScript, args, signal))
      yield message('D', bytes);
    yield message('E');
    has.add(id);
  }
  yield message('Z');
}

/** Resolves when the disk that `diskFor` has chosen durably has the manifest's head. */
export async function receiveSnapshots(
  diskFor: (manifest: Manifest) => Promise<Subvolumes>,
  chunks: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): Promise<Manifest> {
  const what = 'writing the copy of the volume';
  const failure = (why: string): ClusterError =>
    new ClusterError('UNAVAILABLE', `${what} failed: ${why}`);
  const messages = chunks[Symbol.asyncIterator]();
  const ending = new Ending();
  const abort = (): void => ending.end(signal.reason);
  signal.addEventListener('abort', abort, { once: true });
  const timer = setTimeout(() => ending.end(failure('it makes no progress')), stallMs);
  /** The next message, which must have one of these tags. */
  const next = async (tags: string): Promise<readonly [string, Buffer]> => {
    timer.refresh();
    const { done, value } = await ending.orEnd(messages.next());
    const bytes =
      done === true ? Buffer.alloc(0) : Buffer.from(value.buffer, value.byteOffset, value.length);
    const tag = bytes.toString('latin1', 0, 1);
    if (tag === '' || !tags.includes(tag)) throw failure('it is incomplete');
    return [tag, bytes.subarray(1)];
  };
  async function* stream(): AsyncGenerator<Uint8Array> {
    for (let [tag, bytes] = await next('DE'); tag === 'D'; [tag, bytes] = await next('DE'))
      yield bytes;
  }
  try {
    signal.throwIfAborted();
    const manifest = JSON.parse((await next('M'))[1].toString()) as Manifest;
    requireSnapshot(manifest.head);
    const disk = await diskFor(manifest);
    while ((await next('SZ'))[0] === 'S')
      await feedTo(what, receiveScript, [disk.root], stream(), signal);
    await disk.flush();
    if (!(await disk.listComplete()).includes(manifest.head)) throw failure('it is incomplete');
    return manifest;
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', abort);
    // Not awaited: a read may be pending until the request ends.
    messages.return?.().catch(() => undefined);
  }
}
