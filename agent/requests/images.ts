import { packImage, partsOfImage } from '#archive/images-io';
import { ClusterError } from '#lib';
import type { ReadImageRequest } from '#proto';
import type { WorkFindBlobs, WorkLoadImage, WorkPruneImages, WorkPullImage } from '#proto';
import type { WorkCheckRegistryLogin, WorkRemoveImage, WorkResolveImage } from '#proto';
import {
  FoundBlobs,
  ImagePart,
  ImageProgress,
  NodeImages,
  PrunedImages,
  RegistryLogin,
  ResolvedImage,
} from '#proto';
import { imagesInUse } from '../task/task-record.ts';
import { chunksOf } from './chunks.ts';
import { sendUp } from './request-context.ts';
import type { RequestContext } from './request-context.ts';

/** Receives an archive in chunks from the manager; sends one progress message per loaded name. */
export async function loadImage(request: WorkLoadImage, context: RequestContext): Promise<void> {
  const { runtime, nodeId, stream, signal } = context;
  const { name, loadedAtMs, isPartial } = request;
  const archive = chunksOf(stream, 'archive');
  const names = await runtime.images.load(archive, name, signal, loadedAtMs, isPartial);
  for (const image of names) {
    const digest = (await runtime.images.find(image, signal))?.digest ?? '';
    const loaded = { nodeId, image, status: 'loaded', isDone: true, digest };
    const imageProgress = ImageProgress.create(loaded);
    await sendUp(context, { kind: 'imageProgress', imageProgress });
  }
}

/** Progress is sent as fast as the stream takes it; events in between are skipped. */
export async function pullImage(request: WorkPullImage, context: RequestContext): Promise<void> {
  const { runtime, nodeId, signal } = context;
  const { image, auth } = request;
  let isSending = false;
  const onProgress = (event: {
    readonly status: string;
    readonly bytesDone: number;
    readonly bytesTotal: number;
  }): void => {
    if (isSending) return;
    isSending = true;
    const imageProgress = ImageProgress.create({ nodeId, image, ...event });
    const sent = (): void => {
      isSending = false;
    };
    sendUp(context, { kind: 'imageProgress', imageProgress }).then(sent, sent);
  };
  const config = await runtime.images.pull(image, auth, onProgress, signal, false);
  const { digest } = config;
  const status = `pulled ${digest}`;
  const imageProgress = ImageProgress.create({ nodeId, image, status, isDone: true, digest });
  await sendUp(context, { kind: 'imageProgress', imageProgress });
}

export async function resolveImage(
  request: WorkResolveImage,
  context: RequestContext,
): Promise<void> {
  const { runtime, signal } = context;
  const digest = await runtime.images.digestAtRegistry(request.image, request.auth, signal);
  await sendUp(context, { kind: 'resolvedImage', resolvedImage: ResolvedImage.create({ digest }) });
}

/** Sends which of the blobs this node has; none on a host that does not exchange images. */
export async function findBlobs(request: WorkFindBlobs, context: RequestContext): Promise<void> {
  const { runtime, signal } = context;
  const digests = (await runtime.sharing?.find(request.digests, signal)) ?? [];
  await sendUp(context, { kind: 'foundBlobs', foundBlobs: FoundBlobs.create({ digests }) });
}

export async function listImages(context: RequestContext): Promise<void> {
  const { runtime, nodeId, signal } = context;
  const images = NodeImages.create({ nodeId, images: await runtime.images.list(signal) });
  await sendUp(context, { kind: 'images', images });
}

/** Bytes per message. */
const pieceBytes = 256 << 10;

export async function readImage(request: ReadImageRequest, context: RequestContext): Promise<void> {
  const { runtime, signal } = context;
  const image = await runtime.images.open?.(request.image, signal);
  if (image === undefined) throw new ClusterError('UNIMPLEMENTED', 'this node has no image store');
  const send = (part: Partial<ImagePart>): Promise<void> =>
    sendUp(context, { kind: 'imagePart', imagePart: ImagePart.create(part) });
  const parts = await partsOfImage(image);
  await send({ config: parts.config, layerBytes: parts.manifest.layers.map(({ size }) => size) });
  if (!request.hasArchive) return;
  for await (const bytes of packImage(image, parts))
    for (let at = 0; at < bytes.length; at += pieceBytes)
      await send({ chunk: bytes.subarray(at, at + pieceBytes) });
}

export async function removeImage(
  request: WorkRemoveImage,
  context: RequestContext,
): Promise<void> {
  const { runtime, nodeId, signal } = context;
  await runtime.images.remove(request.image, request.force, signal);
  const imageProgress = ImageProgress.create({
    nodeId,
    image: request.image,
    status: 'removed',
    isDone: true,
  });
  await sendUp(context, { kind: 'imageProgress', imageProgress });
}

/** Sends the list of removed images; on a dry run, the images that would be removed. */
export async function pruneImages(work: WorkPruneImages, context: RequestContext): Promise<void> {
  const { runtime, nodeId, signal, tasks } = context;
  const { isAll = false, untilMs = 0, isDryRun = false } = work.request ?? {};
  const pruned = await runtime.images.prune(
    {
      needed: work.needed,
      inUse: imagesInUse(tasks),
      isAll,
      untilMs,
      isDryRun,
      diskPercent: work.diskPercent,
      cause: work.isAutomatic ? (work.diskPercent > 0 ? 'disk' : 'age') : 'request',
    },
    signal,
  );
  const prunedImages = PrunedImages.create({ nodeId, ...pruned });
  await sendUp(context, { kind: 'prunedImages', prunedImages });
}

/** Fails with the registry's error. UNIMPLEMENTED on a host without registries. */
export async function checkRegistryLogin(
  request: WorkCheckRegistryLogin,
  { runtime, signal }: RequestContext,
): Promise<void> {
  const { registries } = runtime;
  if (registries === undefined)
    throw new ClusterError('UNIMPLEMENTED', 'this node does not pull images from registries');
  await registries.checkLogin(request.login ?? RegistryLogin.create(), signal);
}
