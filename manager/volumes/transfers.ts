/** The volume mover's interface for copying volumes between nodes, and its implementation using agent requests. */
import { ClusterError, newId, withDeadline } from '#lib';
import type { Clock, Ms, Random } from '#lib';
import {
  VolumeSendMode,
  WorkDown,
  WorkPullImage,
  WorkReceiveVolume,
  WorkSendVolume,
  WorkStoreBackup,
  WorkUploadVolume,
} from '#proto';
import type { ObjectStore, RegistryAuth, Volume, VolumeDisk, WorkRemoveVolume } from '#proto';
import type {
  AgentAnswer,
  AgentExchange,
  AgentRequestKind,
  AgentRequestRouter,
} from '../base/agent-requests/index.ts';
import { connectNodes } from '../base/streams/open-stream.ts';
import type { SizedAction, SizedRequests } from './node-requests.ts';

export interface VolumeTransfer {
  readonly volumeId: string;
  readonly fromNodeId: string;
  /** The volume's current epoch; the copy gets the next one. */
  readonly epoch: number;
  readonly sinceEpoch: number;
  readonly toNodeId: string;
  readonly mode: VolumeSendMode;
  /** As in `WorkReceiveVolume`. */
  readonly disk?: VolumeDisk | undefined;
  readonly lineage?: number;
  /** As in `WorkSendVolume`. */
  readonly snapshot?: string;
  /** The copy is that of another volume, with this epoch. */
  readonly into?: { readonly volumeId: string; readonly epoch: number };
}

/** The requests to the two nodes. The sender's lacks its `base`. */
export function requestsOf(transfer: VolumeTransfer): readonly [WorkSendVolume, WorkReceiveVolume] {
  const { volumeId, epoch, sinceEpoch, mode, disk, lineage = 0, snapshot = '', into } = transfer;
  return [
    WorkSendVolume.create({ volumeId, epoch, sinceEpoch, mode, snapshot }),
    WorkReceiveVolume.create({ volumeId, epoch: epoch + 1, mode, disk, lineage, ...into }),
  ];
}

/** Every operation can be retried after any error. */
export interface VolumeTransfers extends SizedRequests {
  /** The number of bytes, once they are durable. */
  copy(transfer: VolumeTransfer, signal: AbortSignal): Promise<number>;
  remove(nodeId: string, request: WorkRemoveVolume, signal: AbortSignal): Promise<void>;
  /** Resolves when the node has the image. */
  pull(nodeId: string, image: ImageToPull, signal: AbortSignal): Promise<void>;
}

export interface BackupTransfers {
  /** Archives the volume into `store`, or the folder of its policy; the size in bytes once it is durable. */
  backup(
    volume: Volume,
    atMs: Ms,
    signal: AbortSignal,
    store: ObjectStore | undefined,
    owner: string,
  ): Promise<number>;
}

export interface ImageToPull {
  readonly image: string;
  readonly auth: RegistryAuth | undefined;
}

/** A transfer fails if the node accepts no data for this long. Generous: the node may be flushing its cache. */
const stallDeadlineMs: Ms = 300_000;
const removeDeadlineMs: Ms = 600_000;

export interface StreamRelay {
  /** host:port of the manager that relays the data. */
  readonly address: () => string;
  /** Cryptographically secure, for stream ids. */
  readonly random: Random;
}

export class NodeTransfers implements VolumeTransfers, BackupTransfers {
  readonly #work: AgentRequestRouter;
  readonly #clock: Clock;
  readonly #relay: StreamRelay | undefined;

  /** `relay`: joins streams of two nodes; without it, their data passes through this manager's memory. */
  constructor(work: AgentRequestRouter, clock: Clock, relay?: StreamRelay) {
    this.#work = work;
    this.#clock = clock;
    this.#relay = relay;
  }

  async copy(transfer: VolumeTransfer, signal: AbortSignal): Promise<number> {
    const { fromNodeId, toNodeId } = transfer;
    const [sendVolume, receiveVolume] = requestsOf(transfer);
    const relay = this.#relay;
    const areStreaming =
      this.#work.servesStreams(fromNodeId, 'volume-send') &&
      this.#work.servesStreams(toNodeId, 'volume-receive');
    if (relay !== undefined && areStreaming) return this.#connect(transfer, relay, signal);
    return this.receive(toNodeId, receiveVolume, signal, (base) =>
      this.send(fromNodeId, { ...sendVolume, base }, signal),
    );
  }

  async sized(
    nodeId: string,
    action: SizedAction,
    signal: AbortSignal,
  ): Promise<readonly string[]> {
    const exchange = this.#request(
      nodeId,
      { kind: 'sizedVolume', sizedVolume: { action } },
      signal,
    );
    const read = async (): Promise<readonly string[]> => {
      let ids: readonly string[] | undefined;
      for await (const answer of exchange.answers)
        if (answer.kind === 'snapshotIds') ids = answer.snapshotIds.ids;
      signal.throwIfAborted();
      if (ids !== undefined) return ids;
      throw new ClusterError('UNAVAILABLE', `node ${nodeId} did not answer`);
    };
    // A conversion copies all files, and the node ends it if it makes no progress.
    if (action.kind === 'convert') return read();
    return withDeadline(this.#clock, removeDeadlineMs, 'changing the volume', read()).finally(() =>
      exchange.cancel(),
    );
  }

  /** The nodes exchange the data on a stream of their own. */
  async #connect(
    transfer: VolumeTransfer,
    { address, random }: StreamRelay,
    signal: AbortSignal,
  ): Promise<number> {
    const { fromNodeId, toNodeId } = transfer;
    const [send, receive] = requestsOf(transfer);
    const streamId = newId(random);
    const receiveVolume = { ...receive, streamId };
    const exchange = this.#request(toNodeId, { kind: 'receiveVolume', receiveVolume }, signal);
    let copiedBytes = 0;
    let isConnected = false;
    try {
      for await (const answer of exchange.answers) {
        if (answer.kind !== 'volumeReady') continue;
        copiedBytes = answer.volumeReady.copiedBytes;
        if (isConnected) continue;
        isConnected = true;
        const { base } = answer.volumeReady;
        const request = WorkSendVolume.encode({ ...send, base });
        const from = { nodeId: fromNodeId, kind: 'volume-send', request };
        const to = { nodeId: toNodeId, kind: 'volume-receive', request: Buffer.from(streamId) };
        await connectNodes(this.#work, [from, to], address(), streamId);
      }
      signal.throwIfAborted();
      if (isConnected) return copiedBytes;
      throw new ClusterError('UNAVAILABLE', `node ${toNodeId} did not accept the volume`);
    } finally {
      exchange.cancel();
    }
  }

  /** What the node sends. Leaving the iteration cancels the request. */
  send(
    nodeId: string,
    sendVolume: WorkSendVolume,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array> {
    return this.#chunks(nodeId, { kind: 'sendVolume', sendVolume }, signal);
  }

  /** As `receive`, with an archive in a folder of a node. */
  async restore(
    fromNodeId: string,
    path: string,
    toNodeId: string,
    receiveVolume: WorkReceiveVolume,
    signal: AbortSignal,
  ): Promise<void> {
    const chunks = this.#chunks(fromNodeId, { kind: 'readBackup', readBackup: { path } }, signal);
    try {
      // A mistyped path fails before the volume is locked.
      const first = await chunks.next();
      await this.receive(toNodeId, receiveVolume, signal, async function* () {
        if (first.done !== true) yield first.value;
        yield* chunks;
      });
    } finally {
      await chunks.return(undefined);
    }
  }

  async *#chunks(
    nodeId: string,
    kind: AgentRequestKind,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array> {
    const exchange = this.#request(nodeId, kind, signal);
    for await (const answer of exchange.answers)
      if (answer.kind === 'volumeChunk') yield answer.volumeChunk;
    signal.throwIfAborted();
  }

  /** Sends the chunks that `open` returns for the copy that the node has. Resolves when they are durable. */
  async receive(
    nodeId: string,
    receiveVolume: WorkReceiveVolume,
    signal: AbortSignal,
    open: (base: string) => AsyncIterable<Uint8Array>,
  ): Promise<number> {
    const exchange = this.#request(nodeId, { kind: 'receiveVolume', receiveVolume }, signal);
    const answers = exchange.answers[Symbol.asyncIterator]();
    try {
      const first = await answers.next();
      const ready: AgentAnswer | undefined = first.done === true ? undefined : first.value;
      if (ready?.kind !== 'volumeReady')
        throw new ClusterError('UNAVAILABLE', `node ${nodeId} did not accept the volume`);
      return await this.#feed(exchange, answers, open(ready.volumeReady.base), signal);
    } finally {
      exchange.cancel();
    }
  }

  async remove(nodeId: string, removeVolume: WorkRemoveVolume, signal: AbortSignal): Promise<void> {
    const exchange = this.#request(nodeId, { kind: 'removeVolume', removeVolume }, signal);
    const done = exchange.answers[Symbol.asyncIterator]().next();
    await withDeadline(this.#clock, removeDeadlineMs, 'removing the volume', done).finally(() =>
      exchange.cancel(),
    );
    signal.throwIfAborted();
  }

  async pull(nodeId: string, image: ImageToPull, signal: AbortSignal): Promise<void> {
    const pullImage = WorkPullImage.create(image);
    const exchange = this.#request(nodeId, { kind: 'pullImage', pullImage }, signal);
    for await (const _ of exchange.answers);
  }

  async backup(
    { id, nodeId, epoch, sinceEpoch, replacedAtMs, spec }: Volume,
    atMs: Ms,
    signal: AbortSignal,
    store: ObjectStore | undefined,
    owner: string,
  ): Promise<number> {
    const policy = spec?.backup;
    if (policy === undefined) return 0;
    const { directory, keep } = policy;
    if (store !== undefined) {
      let bytes = 0;
      const volume = { id, nodeId, epoch, sinceEpoch, replacedAtMs };
      for await (const written of this.upload(volume, store, keep, signal)) bytes = written;
      return bytes;
    }
    const storeBackup = WorkStoreBackup.create({
      directory,
      keep,
      replacedAtMs,
      atMs,
      owner,
      volumeName: spec?.name ?? '',
    });
    const exchange = this.#request(policy.nodeId, { kind: 'storeBackup', storeBackup }, signal);
    const { ARCHIVE: mode } = VolumeSendMode;
    const chunks = this.send(
      nodeId,
      WorkSendVolume.create({ volumeId: id, epoch, sinceEpoch, mode }),
      signal,
    );
    try {
      const answers = exchange.answers[Symbol.asyncIterator]();
      return await this.#feed(exchange, answers, chunks, signal);
    } finally {
      exchange.cancel();
    }
  }

  /** The node writes an archive into the store. Yields the number of bytes written so far. */
  async *upload(
    {
      id: volumeId,
      nodeId,
      epoch,
      sinceEpoch,
      replacedAtMs,
    }: Pick<Volume, 'id' | 'nodeId' | 'epoch' | 'sinceEpoch' | 'replacedAtMs'>,
    store: ObjectStore,
    keep: number,
    signal: AbortSignal,
  ): AsyncGenerator<number> {
    const volume = WorkSendVolume.create({
      volumeId,
      epoch,
      sinceEpoch,
      mode: VolumeSendMode.ARCHIVE,
    });
    const uploadVolume = WorkUploadVolume.create({ volume, store, keep, replacedAtMs });
    const exchange = this.#request(nodeId, { kind: 'uploadVolume', uploadVolume }, signal);
    for await (const answer of exchange.answers)
      if (answer.kind === 'volumeReady') yield answer.volumeReady.copiedBytes;
    signal.throwIfAborted();
  }

  /** The node reads an archive from the object store named in the request. Resolves when the data is durable. */
  async download(
    nodeId: string,
    receiveVolume: WorkReceiveVolume,
    signal: AbortSignal,
  ): Promise<void> {
    const exchange = this.#request(nodeId, { kind: 'receiveVolume', receiveVolume }, signal);
    for await (const _ of exchange.answers);
    signal.throwIfAborted();
  }

  #request(
    nodeId: string,
    kind: Parameters<AgentRequestRouter['request']>[1],
    signal: AbortSignal,
  ): AgentExchange {
    signal.throwIfAborted();
    const exchange = this.#work.request(nodeId, kind);
    const cancel = (): void =>
      exchange.cancel(new ClusterError('CANCELLED', 'the copy was cancelled'));
    signal.addEventListener('abort', cancel, { once: true });
    return exchange;
  }

  async #feed(
    exchange: AgentExchange,
    answers: AsyncIterator<AgentAnswer>,
    chunks: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<number> {
    // The node answers when it is done. If it fails earlier, sending fails with its error.
    const ended = answers.next();
    ended.catch(() => undefined);
    const send = async (body: WorkDown['body']): Promise<void> => {
      const sent = exchange.send(WorkDown.create({ body }));
      sent.catch(() => undefined);
      await withDeadline(this.#clock, stallDeadlineMs, 'sending data to the node', sent);
    };
    let bytes = 0;
    for await (const chunk of chunks) {
      await send({ kind: 'chunk', chunk });
      bytes += chunk.length;
    }
    await send({ kind: 'end', end: true });
    await ended;
    signal.throwIfAborted();
    return bytes;
  }
}
