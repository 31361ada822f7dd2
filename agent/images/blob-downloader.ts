/** Gets all blobs of an image into the content store: in parallel, resumable, from other nodes if they have them. */
import { ClusterError, hasCode, mapBounded } from '#lib';
import type { Clock, Logger, Ms, Random } from '#lib';
import type { ImageProgressEvent } from '../runtime/port.ts';
import { formatReference } from '#archive/images-io';
import type {
  BlobCall,
  BlobDescriptor,
  BlobSink,
  ImageReference,
  Manifest,
} from '#archive/images-io';
import { TransientError } from '#archive/registry-io';
import { retrying } from './retrying.ts';
import type { BlobPeers } from './sharing/blob-supply.ts';
import type { Downloads } from './sharing/downloads.ts';

/** Concurrent layer downloads per image. */
const layerDownloadsMax = 3;
/** Attempts per blob, including the first. */
const blobTriesMax = 5;
/** Larger images are rejected. */
const imageBytesMax = 128 * 2 ** 30;

export interface BlobDownloaderOptions {
  readonly blobs: BlobSink;
  readonly peers: BlobPeers;
  readonly downloads: Downloads;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

/** An index or manifest. */
export interface ImageDocument {
  readonly digest: string;
  readonly bytes: Uint8Array;
}

export interface WantedImage {
  readonly reference: ImageReference;
  readonly target: BlobDescriptor;
  readonly manifest: Manifest;
  /** The manifest, and the index that refers to it. */
  readonly documents: readonly ImageDocument[];
  /** The blob's bytes from `offset` on, from the registry. */
  readonly download: (
    digest: string,
    offset: number,
    signal: AbortSignal,
  ) => AsyncIterable<Uint8Array>;
}

export class BlobDownloader {
  readonly #options: BlobDownloaderOptions;

  constructor(options: BlobDownloaderOptions) {
    this.#options = options;
  }

  async fetchAll(
    image: WantedImage,
    onProgress: (event: ImageProgressEvent) => void,
    call: BlobCall,
  ): Promise<void> {
    const { blobs, clock } = this.#options;
    const { manifest, reference } = image;
    const parts = [...manifest.layers, manifest.config];
    const bytesTotal = parts.reduce((sum, part) => sum + part.size, 0);
    if (bytesTotal > imageBytesMax)
      throw new ClusterError(
        'IMAGE_INVALID',
        `image ${formatReference(reference)} is larger than ${imageBytesMax} bytes`,
      );
    const meter = new ProgressMeter(clock, bytesTotal, onProgress);
    // The first failure aborts the other downloads.
    const ended = new AbortController();
    const both = { ...call, signal: AbortSignal.any([call.signal, ended.signal]) };
    await mapBounded(parts, layerDownloadsMax, async (part) => {
      try {
        await this.#blob(image, part, meter, both);
      } catch (error) {
        ended.abort(error);
        throw error;
      }
    });
    for (const { digest, bytes } of image.documents)
      await blobs.write(
        {
          ref: `tessera-document-${digest}`,
          expected: digest,
          sizeBytes: bytes.length,
          labels: {},
        },
        () => whole(bytes),
        call,
      );
    meter.finish();
  }

  async #blob(
    image: WantedImage,
    part: BlobDescriptor,
    meter: ProgressMeter,
    call: BlobCall,
  ): Promise<void> {
    const { downloads } = this.#options;
    // Another pull may be downloading it. Afterwards it still has to be added to this pull's lease.
    for (;;) {
      const other = downloads.of(part.digest);
      if (other === undefined) break;
      await other.done.catch(() => undefined);
      call.signal.throwIfAborted();
    }
    const ref = `tessera-blob-${part.digest}`;
    await downloads.run(part.digest, { ref, sizeBytes: part.size }, () =>
      this.#fetchBlob(image, part, ref, meter, call),
    );
  }

  async #fetchBlob(
    image: WantedImage,
    part: BlobDescriptor,
    ref: string,
    meter: ProgressMeter,
    call: BlobCall,
  ): Promise<void> {
    const { blobs, peers } = this.#options;
    const { signal } = call;
    const write = { ref, expected: part.digest, sizeBytes: part.size, labels: {} };
    const supply = peers.supply(part.digest, image.target.digest);
    /** The offset at which the first attempt starts. */
    let firstOffset: number | undefined;
    const attempt = () =>
      blobs.write(
        write,
        (offset) => {
          meter.set(part.digest, offset);
          firstOffset ??= offset;
          const bytes = supply.read(offset, signal, () =>
            image.download(part.digest, offset, signal),
          );
          return meter.count(part.digest, bounded(bytes, part.size - offset, part));
        },
        call,
      );
    for (;;)
      try {
        await retrying({ ...this.#options, delayAfter }, blobTriesMax, signal, attempt);
        break;
      } catch (error) {
        signal.throwIfAborted();
        // The partial data of an earlier pull, possibly damaged by a power cut, has been removed: retry from the start.
        const wasResumed = (firstOffset ?? 0) > 0 && hasCode(error, 'IMAGE_INVALID');
        if (wasResumed) firstOffset = 0;
        else if (!supply.mayRetry(error)) throw error;
      }
    meter.set(part.digest, part.size);
  }
}

/** For `retrying`. */
export function delayAfter(error: unknown): Ms | undefined {
  if (error instanceof TransientError) return error.retryAfterMs;
  // The store releases its lock on a broken write with a short delay.
  return error instanceof ClusterError && /locked/.test(error.message) ? 0 : undefined;
}

/** IMAGE_INVALID at the first byte beyond the size in the manifest, so that a registry cannot fill the disk. */
async function* bounded(
  bytes: AsyncIterable<Uint8Array>,
  bytesMax: number,
  part: BlobDescriptor,
): AsyncGenerator<Uint8Array> {
  let left = bytesMax;
  for await (const piece of bytes) {
    left -= piece.length;
    if (left < 0)
      throw new ClusterError(
        'IMAGE_INVALID',
        `blob ${part.digest} is larger than the ${part.size} bytes stated in its manifest`,
      );
    yield piece;
  }
}

async function* whole(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}

const periodMs = 100;

/** Reports the downloaded bytes of an image, at most ten times a second. */
class ProgressMeter {
  readonly #clock: Clock;
  readonly #bytesTotal: number;
  readonly #report: (event: ImageProgressEvent) => void;
  readonly #done = new Map<string, number>();
  #reportedAtMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, bytesTotal: number, report: (event: ImageProgressEvent) => void) {
    this.#clock = clock;
    this.#bytesTotal = bytesTotal;
    this.#report = report;
  }

  /** Downloaded bytes of one part. */
  set(part: string, bytes: number): void {
    this.#done.set(part, bytes);
    if (this.#clock.monotonic() - this.#reportedAtMs < periodMs) return;
    this.#send('downloading');
  }

  /** Passes the bytes through and counts them. */
  async *count(part: string, source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const bytes of source) {
      this.set(part, (this.#done.get(part) ?? 0) + bytes.length);
      yield bytes;
    }
  }

  finish(): void {
    this.#send('downloaded');
  }

  #send(status: string): void {
    this.#reportedAtMs = this.#clock.monotonic();
    const bytesDone = [...this.#done.values()].reduce((sum, bytes) => sum + bytes, 0);
    this.#report({ status, bytesDone, bytesTotal: this.#bytesTotal });
  }
}
