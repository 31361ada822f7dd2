/** Gets blobs from other nodes, and detects when a node is unreachable, too slow or sends wrong data. */
import { ClusterError, hasCode, messageOf, withDeadline } from '#lib';
import type { Clock, Logger, Metrics, Ms } from '#lib';
import { FindBlobRequest } from '#proto';
import type { FindBlobResponse, NodeStream } from '#proto';
import type { PeerLink } from '../../runtime/sharing-port.ts';

/** After this many failures, the registry is the faster source. */
const failuresMax = 3;
/** A node below this rate is abandoned; bytes per second. */
const rateMin = 256 << 10;
/** The same for a node that is itself waiting for the registry. */
const waitingRateMin = 32 << 10;
/** Such a node's rate is also measured over this many periods. */
const waitingPeriods = 3;
/** A leader that did not answer, or has an older version, is not asked again for this long. */
const silentMs: Ms = 30_000;

export interface BlobPeersOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
}

/** A node did not deliver a blob: try another source immediately. */
class PeerFailure extends Error {
  override readonly name = 'PeerFailure';
}

export class BlobPeers {
  readonly #options: BlobPeersOptions;
  readonly #received;
  #link: PeerLink | undefined;
  #silentUntilMs: Ms = 0;

  constructor(options: BlobPeersOptions) {
    this.#options = options;
    this.#received = options.metrics.counter(
      'tessera_image_bytes_received_total',
      'Image bytes received by this node, by source (node, registry).',
      ['source'],
    );
  }

  useLink(link: PeerLink): void {
    this.#link = link;
  }

  /** `imageDigest`: the digest of the index or manifest that the image's name refers to. */
  supply(digest: string, imageDigest: string, isManifest = false): BlobSupply {
    const find = (request: Partial<FindBlobRequest>, signal: AbortSignal) =>
      this.#find(FindBlobRequest.create({ ...request, digest, imageDigest, isManifest }), signal);
    const connect = async (answer: FindBlobResponse): Promise<NodeStream | undefined> =>
      answer.hello && (await this.#link?.connect(answer.address, answer.hello));
    const count = (source: string, bytes: number): void => this.#received.inc({ source }, bytes);
    return new BlobSupply({ ...this.#options, digest, find, connect, count });
  }

  async #find(
    request: FindBlobRequest,
    signal: AbortSignal,
  ): Promise<FindBlobResponse | undefined> {
    const { clock, log } = this.#options;
    if (this.#link === undefined || clock.monotonic() < this.#silentUntilMs) return undefined;
    try {
      return await this.#link.find(request, signal);
    } catch (error) {
      signal.throwIfAborted();
      if (hasCode(error, 'DEADLINE_EXCEEDED')) this.#silentUntilMs = clock.monotonic() + silentMs;
      log.debug('asking the manager for a layer source failed', { err: messageOf(error) });
      return undefined;
    }
  }
}

interface SupplyOptions extends BlobPeersOptions {
  readonly digest: string;
  readonly find: (
    request: Partial<FindBlobRequest>,
    signal: AbortSignal,
  ) => Promise<FindBlobResponse | undefined>;
  readonly connect: (answer: FindBlobResponse) => Promise<NodeStream | undefined>;
  readonly count: (source: string, bytes: number) => void;
}

/** Fetches one blob from other nodes, for as long as any node can deliver it. */
export class BlobSupply {
  readonly #options: SupplyOptions;
  /** Node ids, one per failure. */
  readonly #failed: string[] = [];
  /** Nodes that contributed bytes to the latest write. */
  readonly #delivered = new Set<string>();
  /** When the image was loaded from an archive; 0 = it was not, or no node was found. */
  loadedAtMs: Ms = 0;

  constructor(options: SupplyOptions) {
    this.#options = options;
  }

  /** The bytes from `offset` on; `other` is used if no node has them. */
  async *read(
    offset: number,
    signal: AbortSignal,
    other: () => AsyncIterable<Uint8Array>,
  ): AsyncGenerator<Uint8Array> {
    const answer = await this.#ask(offset, signal);
    const nodeId = answer?.hello?.peerNodeId ?? '';
    const source = nodeId === '' ? 'registry' : 'node';
    const bytes = answer === undefined ? other() : this.#receive(answer, nodeId, signal);
    for await (const piece of bytes) {
      this.#options.count(source, piece.length);
      yield piece;
    }
  }

  /** Whether another attempt makes sense after this error, since a node was the cause. */
  mayRetry(error: unknown): boolean {
    if (error instanceof PeerFailure) return true;
    if (this.#delivered.size === 0 || !hasCode(error, 'IMAGE_INVALID')) return false;
    // They sent wrong data. Other nodes may have the right bytes, and may be the only source.
    this.#failed.push(...this.#delivered);
    this.#delivered.clear();
    return true;
  }

  async #ask(offset: number, signal: AbortSignal): Promise<FindBlobResponse | undefined> {
    if (this.#failed.length >= failuresMax) return undefined;
    const answer = await this.#options.find({ offset, failedNodeIds: this.#failed }, signal);
    if (answer?.hello === undefined) return undefined;
    this.loadedAtMs = answer.loadedAtMs;
    return answer;
  }

  async *#receive(
    answer: FindBlobResponse,
    nodeId: string,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array> {
    const { clock, log, connect, digest } = this.#options;
    const { patienceMs } = answer;
    let stop: (() => void) | undefined;
    try {
      const stream = await connect(answer);
      if (stream === undefined) throw new Error('no connection');
      stop = () =>
        stream.fail(new ClusterError('CANCELLED', 'the receiving node needs no more data'));
      signal.addEventListener('abort', stop, { once: true });
      const rate = new RateCheck(patienceMs);
      const messages = stream.incoming[Symbol.asyncIterator]();
      for (;;) {
        const sinceMs = clock.monotonic();
        const next = messages.next();
        next.catch(() => undefined);
        const { done, value } = await withDeadline(clock, patienceMs, 'waiting for data', next);
        if (done === true) {
          stream.end();
          return;
        }
        rate.count(value.length, clock.monotonic() - sinceMs);
        if (value.length === 0) continue;
        this.#delivered.add(nodeId);
        yield value;
      }
    } catch (error) {
      signal.throwIfAborted();
      this.#failed.push(nodeId);
      log.info('another node did not deliver a layer', { nodeId, digest, err: messageOf(error) });
      throw new PeerFailure(messageOf(error), { cause: error });
    } finally {
      if (stop !== undefined) signal.removeEventListener('abort', stop);
      stop?.();
    }
  }
}

/** Throws if the other node is too slow; time spent on this node does not count. */
class RateCheck {
  readonly #periodMs: Ms;
  #waitedMs: Ms = 0;
  #bytes = 0;
  #isWaiting = false;

  constructor(periodMs: Ms) {
    this.#periodMs = periodMs;
  }

  /** `bytes`: 0 if the node is itself waiting. `waitedMs`: how long this message took to arrive. */
  count(bytes: number, waitedMs: Ms): void {
    this.#bytes += bytes;
    this.#waitedMs += waitedMs;
    this.#isWaiting ||= bytes === 0;
    // If the registry is slow to start, downloading from it directly would be no faster.
    const periodMs = this.#isWaiting ? waitingPeriods * this.#periodMs : this.#periodMs;
    if (this.#waitedMs < periodMs) return;
    const wanted = this.#isWaiting ? waitingRateMin : rateMin;
    if (this.#bytes < (wanted * this.#waitedMs) / 1_000) throw new Error('the node is too slow');
    this.#waitedMs = 0;
    this.#bytes = 0;
    this.#isWaiting = false;
  }
}
