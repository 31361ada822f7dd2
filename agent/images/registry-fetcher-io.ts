/**
 * Fetches images into the content store: manifests from registries, mirrors first, or from the node where the image was
 * loaded; layers from other nodes if they have them. Everything is verified against its digest.
 */
import { ClusterError, hasCode, messageOf } from '#lib';
import type { Platform, RegistryAuth } from '#proto';
import { isNotFound } from '../runtime/containerd/connection-io.ts';
import type { ImageProgressEvent } from '../runtime/port.ts';
import {
  choosePlatform,
  digestOf,
  documentBytesMax,
  familiarName,
  formatReference,
  mediaTypes,
  parseReference,
  parseTarget,
} from '#archive/images-io';
import type {
  ArchiveImage,
  BlobCall,
  BlobDescriptor,
  ImageReference,
  Manifest,
} from '#archive/images-io';
import type { BlobStore } from './blob-store-io.ts';
import { BlobDownloader, delayAfter } from './blob-downloader.ts';
import type { BlobDownloaderOptions, ImageDocument } from './blob-downloader.ts';
import { noPlatform } from './image-store-io.ts';
import type { RegistryAccess } from './registry-access-io.ts';
import type { RegistryClient } from '#archive/registry-io';
import type { FetchedImage, ImageFetcher } from './images-io.ts';
import { retrying } from './retrying.ts';

export interface RegistryFetcherOptions extends BlobDownloaderOptions {
  readonly access: RegistryAccess;
  readonly platform: Platform;
  /** Reads a small blob from the content store. */
  readonly readBlob: BlobStore['read'];
}

/** Attempts per manifest, including the first; few, since a user may be waiting. */
const documentTriesMax = 3;

interface FetchCall {
  readonly signal: AbortSignal;
  readonly lease: string;
}

interface Document extends ImageDocument {
  readonly mediaType: string;
}

interface Manifests {
  readonly target: BlobDescriptor;
  readonly manifest: Manifest;
  readonly documents: readonly Document[];
}

export class RegistryFetcher implements ImageFetcher {
  readonly #options: RegistryFetcherOptions;
  readonly #downloader: BlobDownloader;

  constructor(options: RegistryFetcherOptions) {
    this.#options = options;
    this.#downloader = new BlobDownloader(options);
  }

  async fetch(
    reference: ImageReference,
    auth: RegistryAuth | undefined,
    onProgress: (event: ImageProgressEvent) => void,
    call: FetchCall,
    present?: BlobDescriptor,
  ): Promise<FetchedImage> {
    onProgress({ status: 'resolving', bytesDone: 0, bytesTotal: 0 });
    const loaded = await this.#fetchLoaded(reference, onProgress, call);
    if (loaded !== undefined) return loaded;
    return await this.#options.access.first(reference, auth, call.signal, async (candidate) => {
      onProgress({ status: 'resolving', bytesDone: 0, bytesTotal: 0 });
      const { client } = candidate;
      const tries = candidate.isLast ? documentTriesMax : 1;
      const unchanged = present && (await this.#unchanged(client, reference, present, call));
      const found =
        unchanged ??
        (await this.#manifests(reference, (wanted) =>
          this.#document(client, reference, wanted, tries, call.signal),
        ));
      // The blobs come from where the manifest was found.
      const download = client.blob.bind(client);
      await this.#downloader.fetchAll({ ...found, reference, download }, onProgress, call);
      return { target: found.target, loadedAtMs: 0 };
    });
  }

  async resolve(
    reference: ImageReference,
    auth: RegistryAuth | undefined,
    signal: AbortSignal,
  ): Promise<string> {
    return await this.#options.access.first(reference, auth, signal, async ({ client }) => {
      const digest = await client.digest(reference.tag, signal);
      return digest ?? (await this.#document(client, reference, reference.tag, 1, signal)).digest;
    });
  }

  async complete({ name, target }: ArchiveImage, call: BlobCall): Promise<void> {
    const reference = { ...parseReference(name), digest: target.digest };
    let found: Manifests;
    try {
      found = await this.#stored(reference, target, call);
    } catch (error) {
      // The archive has no image for this platform: the image store reports that.
      if (isNotFound(error)) return;
      throw error;
    }
    const download = noFallback;
    await this.#downloader.fetchAll({ ...found, reference, download }, () => undefined, call);
  }

  #stored(reference: ImageReference, target: BlobDescriptor, call: BlobCall): Promise<Manifests> {
    return this.#manifests({ ...reference, digest: target.digest }, async (digest) => {
      const bytes = await this.#options.readBlob(digest, documentBytesMax, call);
      return { bytes, digest, mediaType: target.mediaType };
    });
  }

  /** The stored manifests of `present`, if the registry has the same image under this name. */
  async #unchanged(
    client: RegistryClient,
    reference: ImageReference,
    present: BlobDescriptor,
    call: FetchCall,
  ): Promise<Manifests | undefined> {
    try {
      const digest = await client.digest(reference.digest || reference.tag, call.signal);
      return digest === present.digest ? await this.#stored(reference, present, call) : undefined;
    } catch (error) {
      if (hasCode(error, 'REGISTRY_UNAUTHORIZED')) throw error;
      // The download that follows has retries, and replaces a lost manifest.
      call.signal.throwIfAborted();
      return undefined;
    }
  }

  /** Fetches an image that another node loaded from an archive and that may be in no registry. Undefined if there is none. */
  async #fetchLoaded(
    reference: ImageReference,
    onProgress: (event: ImageProgressEvent) => void,
    call: FetchCall,
  ): Promise<FetchedImage | undefined> {
    if (reference.digest === '') return undefined;
    const { log } = this.#options;
    let loadedAtMs = 0;
    try {
      const found = await this.#manifests(reference, async (wanted) => {
        const supply = this.#options.peers.supply(wanted, reference.digest, true);
        for (;;)
          try {
            const document = await collect(supply.read(0, call.signal, noFallback), wanted);
            loadedAtMs = supply.loadedAtMs;
            return document;
          } catch (error) {
            if (!supply.mayRetry(error)) throw error;
          }
      });
      const download = noFallback;
      await this.#downloader.fetchAll({ ...found, reference, download }, onProgress, call);
      return { target: found.target, loadedAtMs };
    } catch (error) {
      call.signal.throwIfAborted();
      if (error instanceof NoNode && loadedAtMs === 0) return undefined;
      const image = formatReference(reference);
      log.warn('no node could send the image, trying its registry', {
        image,
        err: messageOf(error),
      });
      return undefined;
    }
  }

  async #manifests(
    reference: ImageReference,
    read: (wanted: string) => Promise<Document>,
  ): Promise<Manifests> {
    const top = await read(reference.digest === '' ? reference.tag : reference.digest);
    const target = { mediaType: top.mediaType, digest: top.digest, size: top.bytes.length };
    const name = formatReference(reference);
    const parsed = parseTarget(top.bytes, `image ${name}`);
    if (parsed.kind === 'manifest') return { target, manifest: parsed.manifest, documents: [top] };
    const { platform } = this.#options;
    const chosen = choosePlatform(parsed.manifests, platform);
    if (chosen === undefined) throw noPlatform(name, parsed.manifests, platform);
    const inner = await read(chosen.digest);
    const innerParsed = parseTarget(inner.bytes, `image ${name}: ${chosen.digest}`);
    if (innerParsed.kind !== 'manifest')
      throw new ClusterError('IMAGE_INVALID', `image ${name}: an index within an index`);
    return { target, manifest: innerParsed.manifest, documents: [inner, top] };
  }

  async #document(
    client: RegistryClient,
    reference: ImageReference,
    wanted: string,
    tries: number,
    signal: AbortSignal,
  ): Promise<Document> {
    const options = { ...this.#options, delayAfter };
    const name = familiarName(formatReference(reference));
    const found = await retrying(options, tries, signal, () =>
      client.manifest(wanted, name, signal),
    );
    const digest = digestOf(found.bytes);
    if (wanted.startsWith('sha256:') && digest !== wanted)
      throw new ClusterError(
        'IMAGE_INVALID',
        `registry ${client.host} returned ${digest} instead of ${wanted}`,
      );
    return { ...found, digest };
  }
}

class NoNode extends ClusterError {}

function noFallback(): never {
  throw new NoNode(
    'UNAVAILABLE',
    'part of the image is no longer available on any node: try again',
  );
}

/** A manifest or index from another node. */
async function collect(source: AsyncIterable<Uint8Array>, wanted: string): Promise<Document> {
  const parts: Uint8Array[] = [];
  let size = 0;
  for await (const part of source) {
    size += part.length;
    if (size > documentBytesMax) break;
    parts.push(part);
  }
  const bytes = Buffer.concat(parts);
  if (digestOf(bytes) !== wanted)
    throw new ClusterError(
      'IMAGE_INVALID',
      `a node returned content that does not match ${wanted}`,
    );
  const { kind } = parseTarget(bytes, wanted);
  return { bytes, digest: wanted, mediaType: mediaTypes[kind] };
}
