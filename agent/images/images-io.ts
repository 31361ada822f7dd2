/** The `Images` port on containerd. Look-ups are cached. */
import { ContentService, Image, Namespace, NamespacesService } from '#proto/containerd';
import { ClusterError, newId } from '#lib';
import type { Basics, Ms } from '#lib';
import type { ImageInfo, Platform, RegistryAuth } from '#proto';
import { ImageInfo as ImageInfoCodec } from '#proto';
import type { ImageConfig, ImageProgressEvent, Images } from '../runtime/port.ts';
import type { PruneResult, PruneRequest } from '../runtime/prune-request.ts';
import { alreadyExists, isNotFound } from '../runtime/containerd/connection-io.ts';
import type { ContainerdConnection } from '../runtime/containerd/connection-io.ts';
import {
  ArchiveReader,
  digestOf,
  familiarName,
  formatReference,
  isDigestName,
  parseReference,
  planArchive,
  recordName,
  viewOf,
} from '#archive/images-io';
import type { ArchiveImage, BlobCall, BlobDescriptor, ImageReference } from '#archive/images-io';
import type { StoredImage } from '#archive/images-io';
import { ImagePruner } from './image-pruner-io.ts';
import { loadedAtMs, usedAtMs } from './image-records-io.ts';
import { ImageStore } from './image-store-io.ts';
import type { ResolvedImage } from './image-store-io.ts';
import { withLease } from './leases-io.ts';

export interface FetchedImage {
  /** Its index or manifest. */
  readonly target: BlobDescriptor;
  /** When it was loaded from an archive on another node; 0 = it comes from a registry. */
  readonly loadedAtMs: Ms;
}

export interface ImageFetcher {
  /** Fetches all blobs of an image into the content store. `present`: what the node has under this name. */
  fetch(
    reference: ImageReference,
    auth: RegistryAuth | undefined,
    onProgress: (event: ImageProgressEvent) => void,
    call: { readonly signal: AbortSignal; readonly lease: string },
    present?: BlobDescriptor,
  ): Promise<FetchedImage>;
  /** Gets missing layers of an image from other nodes; its manifests are in the store. */
  complete(image: ArchiveImage, call: BlobCall): Promise<void>;
  /** The current digest of the tag in its registry. Fails like `Images.pull`. */
  resolve(
    reference: ImageReference,
    auth: RegistryAuth | undefined,
    signal: AbortSignal,
  ): Promise<string>;
}

export interface ContainerdImagesOptions extends Basics {
  readonly containerd: ContainerdConnection;
  readonly platform: Platform;
  readonly fetcher: (store: ImageStore) => ImageFetcher;
}

/** Look-ups are cached for this long, so that thirty containers of one image need only one. */
const rememberMs = 2_000;
/** Maximum number of cached look-ups. */
const rememberedMax = 256;

interface Pull {
  readonly promise: Promise<ResolvedImage>;
  readonly listeners: Set<(event: ImageProgressEvent) => void>;
  readonly controller: AbortController;
  waiters: number;
  /** If the pull is aborted, its downloaded bytes are kept for another attempt. */
  isKept: boolean;
}

export class ContainerdImages implements Images {
  readonly #options: ContainerdImagesOptions;
  readonly #store: ImageStore;
  readonly #fetcher: ImageFetcher;
  readonly #pruner: ImagePruner;
  readonly #remembered = new Map<
    string,
    { readonly atMs: number; readonly image: Promise<ResolvedImage | undefined> }
  >();
  /** By digest, so entries never become outdated. */
  readonly #byTarget = new Map<string, ResolvedImage>();
  readonly #pulls = new Map<string, Pull>();

  constructor(options: ContainerdImagesOptions) {
    this.#options = options;
    this.#store = new ImageStore(options);
    this.#fetcher = options.fetcher(this.#store);
    this.#pruner = new ImagePruner({
      ...options,
      records: this.#store.records,
      resolve: (image, signal) => this.#resolveTarget(image, signal),
    });
  }

  async find(name: string, signal: AbortSignal): Promise<ImageConfig | undefined> {
    return (await this.resolve(name, signal))?.config;
  }

  /** Like `find`, with the snapshot that containers start from. */
  async resolve(name: string, signal: AbortSignal): Promise<ResolvedImage | undefined> {
    const fullName = recordName(parseReference(name));
    const { clock } = this.#options;
    const known = this.#remembered.get(fullName);
    if (known !== undefined && clock.monotonic() - known.atMs < rememberMs)
      return await known.image;
    const image = this.#lookUp(fullName, signal);
    this.#remembered.set(fullName, { atMs: clock.monotonic(), image });
    for (const oldest of this.#remembered.keys()) {
      if (this.#remembered.size <= rememberedMax) break;
      this.#remembered.delete(oldest);
    }
    const forget = (): void => {
      if (this.#remembered.get(fullName)?.image === image) this.#remembered.delete(fullName);
    };
    image.then((found) => found ?? forget(), forget);
    return await image;
  }

  /** Clears the cache; call it after images were changed by other means. */
  forget(): void {
    this.#remembered.clear();
    this.#byTarget.clear();
  }

  async pull(
    name: string,
    auth: RegistryAuth | undefined,
    onProgress: (event: ImageProgressEvent) => void,
    signal: AbortSignal,
    isKeptOnAbort = true,
  ): Promise<ImageConfig> {
    signal.throwIfAborted();
    const reference = parseReference(name);
    const key = JSON.stringify([formatReference(reference), auth]);
    let pull = this.#pulls.get(key);
    // An aborted pull first has to release its lease.
    while (pull?.controller.signal.aborted === true) {
      await pull.promise.catch(() => undefined);
      signal.throwIfAborted();
      pull = this.#pulls.get(key);
    }
    if (pull === undefined) {
      const controller = new AbortController();
      const listeners = new Set<(event: ImageProgressEvent) => void>();
      const report = (event: ImageProgressEvent): void => {
        for (const listener of listeners) listener(event);
      };
      const isKept = (): boolean => this.#pulls.get(key)?.isKept ?? true;
      const promise = this.#pull(reference, auth, report, controller.signal, isKept).finally(() =>
        this.#pulls.delete(key),
      );
      pull = { promise, listeners, controller, waiters: 0, isKept: false };
      this.#pulls.set(key, pull);
    }
    pull.isKept ||= isKeptOnAbort;
    return (await this.#join(pull, onProgress, signal)).config;
  }

  async digestAtRegistry(
    name: string,
    auth: RegistryAuth | undefined,
    signal: AbortSignal,
  ): Promise<string> {
    const reference = parseReference(name);
    return reference.digest || (await this.#fetcher.resolve(reference, auth, signal));
  }

  async load(
    archive: AsyncIterable<Uint8Array>,
    name: string,
    signal: AbortSignal,
    atMs = this.#options.clock.now(),
    isPartial = false,
  ): Promise<readonly string[]> {
    const { containerd, clock, random } = this.#options;
    const leaseId = `tessera-load-${newId(random)}`;
    await this.ensureNamespace(signal);
    const names = await withLease(containerd, clock, leaseId, never, async (lease) => {
      const call = { signal, lease };
      const contents = await new ArchiveReader(this.#store.blobs, random, call).read(archive);
      const plan = planArchive(viewOf(contents), name);
      for (const { digest, bytes } of plan.documents)
        await this.#store.blobs.write(
          // Unique, since the same archive may be loaded twice at the same time.
          { ref: `${leaseId}-${digest}`, expected: digest, sizeBytes: bytes.length, labels: {} },
          () => one(bytes),
          call,
        );
      for (const image of plan.images) {
        if (isPartial) await this.#fetcher.complete(image, call);
        await this.#store.adopt(image.name, image.target, call, atMs);
      }
      return plan.images.map((image) => image.name);
    });
    this.#remembered.clear();
    return names.map(familiarName);
  }

  async list(signal: AbortSignal): Promise<readonly ImageInfo[]> {
    const byDigest = Map.groupBy(
      await this.#store.records.list(signal),
      ({ target }) => target?.digest ?? '',
    );
    const infos: ImageInfo[] = [];
    for (const [digest, records] of byDigest) {
      const [image = Image.create()] = records;
      const resolved = await this.#resolveTarget(image, signal).catch(() => undefined);
      const tags = records.filter(({ name }) => !isDigestName(name));
      infos.push(
        ImageInfoCodec.create({
          names: (tags.length > 0 ? tags : records).map(({ name }) => familiarName(name)).sort(),
          digest,
          sizeBytes: resolved?.sizeBytes ?? 0,
          createdAtMs: resolved?.createdAtMs ?? 0,
          loadedAtMs: Math.max(...records.map(loadedAtMs)),
          usedAtMs: Math.max(...records.map(usedAtMs)),
        }),
      );
    }
    return infos.toSorted((a, b) => ((a.names[0] ?? '') < (b.names[0] ?? '') ? -1 : 1));
  }

  async open(name: string, signal: AbortSignal): Promise<StoredImage> {
    const { containerd, platform } = this.#options;
    const fullName = recordName(parseReference(name));
    const { target } = (await this.#store.records.get(fullName, signal)) ?? {};
    if (target === undefined) throw new ClusterError('NOT_FOUND', `no image ${name} on this host`);
    async function* read(digest: string): AsyncGenerator<Uint8Array> {
      const request = { digest, offset: 0, size: 0 };
      for await (const { data } of containerd.stream(ContentService.read, request, { signal }))
        yield data;
    }
    return { name: fullName, target, platform, read };
  }

  async remove(name: string, force: boolean, signal: AbortSignal): Promise<void> {
    this.forget();
    await this.#store.records.remove(recordName(parseReference(name)), force, signal);
  }

  async markUsed(names: readonly string[], signal: AbortSignal): Promise<void> {
    const full = new Set(names.map((name) => recordName(parseReference(name))));
    if (full.size === 0) return;
    await this.#store.records.markUsed(full, this.#options.clock.now(), signal);
  }

  async prune(request: PruneRequest, signal: AbortSignal): Promise<PruneResult> {
    try {
      return await this.#pruner.prune(request, signal);
    } finally {
      this.forget();
    }
  }

  async diskPercent(signal: AbortSignal): Promise<number> {
    return await this.#pruner.diskPercent(signal);
  }

  /** Creates the containerd namespace if it does not exist. */
  async ensureNamespace(signal: AbortSignal): Promise<void> {
    const { containerd } = this.#options;
    const namespace = Namespace.create({ name: containerd.namespace });
    try {
      await containerd.call(NamespacesService.create, { namespace }, { signal });
    } catch (error) {
      if (!alreadyExists(error)) throw error;
    }
  }

  /** Waits for a shared pull, which is aborted when its last caller is. */
  async #join(
    pull: Pull,
    onProgress: (event: ImageProgressEvent) => void,
    signal: AbortSignal,
  ): Promise<ResolvedImage> {
    const aborted = Promise.withResolvers<never>();
    const onAbort = (): void => aborted.reject(signal.reason);
    pull.listeners.add(onProgress);
    pull.waiters++;
    signal.addEventListener('abort', onAbort, { once: true });
    try {
      return await Promise.race([pull.promise, aborted.promise]);
    } finally {
      signal.removeEventListener('abort', onAbort);
      pull.listeners.delete(onProgress);
      pull.waiters--;
      if (pull.waiters === 0) pull.controller.abort(signal.reason);
    }
  }

  async #pull(
    reference: ImageReference,
    auth: RegistryAuth | undefined,
    onProgress: (event: ImageProgressEvent) => void,
    signal: AbortSignal,
    isKept: () => boolean,
  ): Promise<ResolvedImage> {
    const { containerd, clock, log } = this.#options;
    const name = recordName(reference);
    await this.ensureNamespace(signal);
    const startedMs = clock.monotonic();
    // After a crash the same lease is used again, with the bytes that were downloaded.
    const what = new TextEncoder().encode(`${name}\n${auth?.username ?? ''}`);
    const leaseId = `tessera-pull-${digestOf(what).slice(7, 39)}`;
    const isKeptAfter = (): boolean => !signal.aborted || isKept();
    const { blobs } = this.#store;
    const image = await withLease(containerd, clock, leaseId, isKeptAfter, async (lease) => {
      const call = { signal, lease };
      try {
        const present = await this.#store.records.get(name, signal);
        const { target, loadedAtMs: atMs } = await this.#fetcher.fetch(
          reference,
          auth,
          onProgress,
          call,
          present?.target,
        );
        onProgress({ status: 'unpacking', bytesDone: 0, bytesTotal: 0 });
        const adopted = await this.#store.adopt(name, target, call, atMs);
        if (atMs > 0) await this.#tagLoaded(reference, target, atMs, signal);
        return adopted;
      } catch (error) {
        if (!isKeptAfter()) await blobs.leaseEnded(lease, true);
        throw error;
      }
    });
    await blobs.leaseEnded(leaseId, false);
    this.#remembered.clear();
    log.info('image pulled', { image: name, tookMs: Math.round(clock.monotonic() - startedMs) });
    return image;
  }

  /** Sets the tag as if the archive had been loaded here, since other nodes may lose it. A newer image keeps the tag. */
  async #tagLoaded(
    reference: ImageReference,
    target: BlobDescriptor,
    atMs: Ms,
    signal: AbortSignal,
  ): Promise<void> {
    if (reference.tag === '') return;
    const tag = formatReference({ ...reference, digest: '' });
    const present = await this.#store.records.get(tag, signal);
    if (present === undefined || loadedAtMs(present) < atMs)
      await this.#store.records.setTarget(tag, target, atMs, signal);
  }

  async #lookUp(name: string, signal: AbortSignal): Promise<ResolvedImage | undefined> {
    const { records } = this.#store;
    const record = await records.get(name, signal);
    // The host may have the digest under another name.
    const same =
      record === undefined && isDigestName(name)
        ? (await records.byDigest(name.slice(name.indexOf('@') + 1), signal))[0]
        : undefined;
    const target = (record ?? same)?.target;
    if (target === undefined) return undefined;
    const known = this.#byTarget.get(target.digest);
    const image = known ?? (await this.#resolveTarget(Image.create({ name, target }), signal));
    if (image === undefined) return undefined;
    if (known === undefined && !(await this.#store.isUnpacked(image, signal))) return undefined;
    if (same !== undefined) await records.setTarget(name, target, loadedAtMs(same), signal);
    this.#byTarget.set(target.digest, image);
    if (this.#byTarget.size > rememberedMax) this.#byTarget.clear();
    return { ...image, name };
  }

  /** Undefined if a blob is missing: the image must be pulled again. */
  async #resolveTarget(image: Image, signal: AbortSignal): Promise<ResolvedImage | undefined> {
    const { target } = image;
    if (target === undefined) return undefined;
    const known = this.#byTarget.get(target.digest);
    if (known !== undefined) return known;
    try {
      return await this.#store.resolve(image.name, target, { signal });
    } catch (error) {
      if (isNotFound(error)) return undefined;
      throw error;
    }
  }
}

const never = (): boolean => false;

async function* one(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}
