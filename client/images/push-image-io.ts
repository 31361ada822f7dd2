/** Pushes local images to the cluster: only the layers that no node has, and only once. */
import { createReadStream, createWriteStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import { ClusterError, hasCode } from '#lib';
import { familiarName, parseReference } from '#archive/images-io';
import { systemRandom } from '#lib/random-io';
import { ControlService, LoadImageHeader, LoadImageRequest } from '#proto';
import type { ImageProgress } from '#proto';
import type { FrontEnd } from '../front-end.ts';
import { followTransfer, retryTransfer } from './retry-transfer.ts';
import { partialArchive, readParts } from './archive-parts-io.ts';
import type { OpenArchive } from './archive-parts-io.ts';
import { saveLocalImage, withTemporaryFile } from './local-image-io.ts';

/** Below the API limit of 1 MiB per chunk. */
const chunkBytes = 512 << 10;

interface PushOptions {
  /** Take the image from this tool: docker, podman or buildah. Default: the first that has it. */
  readonly tool?: string;
  /** The name in the cluster; default: the local one. */
  readonly name?: string;
  /** The name to use instead if the caller may not store images under that one. */
  readonly fallbackName?: string;
}

export interface PushedImage {
  /** E.g. `web:1`. */
  readonly name: string;
  readonly digest: string;
}

/** Pushes an image that docker, podman or buildah has on this machine. */
export async function pushImage(
  front: FrontEnd,
  image: string,
  options: PushOptions = {},
): Promise<PushedImage> {
  parseReference(image);
  const [pushed] = await withTemporaryFile(front.env, 'image.tar', async (path) => {
    await saveLocalImage(image, path, front.env, front.signal, options.tool);
    const { name = image, fallbackName } = options;
    const pushAs = (one: string) => pushArchive(front, () => createReadStream(path), one);
    return await pushAs(name).catch((error: unknown) => {
      const isNameRefused =
        hasCode(error, 'PERMISSION_DENIED') && error.details['field'] === 'name';
      if (!isNameRefused || fallbackName === undefined) throw error;
      return pushAs(fallbackName);
    });
  });
  if (pushed === undefined) throw new ClusterError('IMAGE_INVALID', `image ${image} is empty`);
  return pushed;
}

/** Pushes the images of an archive; `path` '-' = standard input. `name`: replaces the name of a single image. */
export async function pushArchiveFile(
  front: FrontEnd,
  path: string,
  name: string,
): Promise<readonly PushedImage[]> {
  if (path !== '-') {
    const found = await stat(path).catch((error: unknown) => error as NodeJS.ErrnoException);
    if (!(found instanceof Error) && found.isFile())
      return await pushArchive(front, () => createReadStream(path), name);
    const why = found instanceof Error ? (found.code ?? found.message) : 'not a regular file';
    const words = why === 'ENOENT' ? 'no such file' : why;
    throw new ClusterError('INVALID_ARGUMENT', `cannot read archive ${path}: ${words}`);
  }
  // The archive is read twice, so standard input is copied to a file first.
  return await withTemporaryFile(front.env, 'image.tar', async (copy) => {
    await pipeline(process.stdin, createWriteStream(copy), { signal: front.signal });
    return await pushArchive(front, () => createReadStream(copy), name);
  });
}

async function pushArchive(
  front: FrontEnd,
  open: OpenArchive,
  name: string,
): Promise<readonly PushedImage[]> {
  const random = systemRandom();
  const parts = await readParts(open, name, random, front.signal);
  const connection = await front.connect();
  const digests = parts.layers.map(({ digest }) => digest);
  const names = parts.plan.images.map((image) => familiarName(image.name)).join(' ');
  async function* run(): AsyncGenerator<ImageProgress> {
    const { digests: held } = await connection.call(ControlService.findImageLayers, { digests });
    const missing = parts.layers.filter(({ digest }) => !held.includes(digest));
    const missingBytes = missing.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    const counts = { layers: digests.length, missingLayers: missing.length, missingBytes };
    front.report({ kind: 'send', images: names, ...counts });
    const wanted = new Set(missing.map(({ digest }) => digest));
    const archive = partialArchive(open, parts, wanted, random, front.signal);
    yield* connection.exchange(ControlService.loadImage, requests(archive, name), front.signal);
  }
  const answers = retryTransfer(front, connection, { what: `sending ${names}`, run });
  const pushed = new Map<string, PushedImage>();
  await followTransfer(answers, (progress) => {
    const { image, digest, isDone } = progress;
    if (isDone && digest !== '' && !pushed.has(image)) pushed.set(image, { name: image, digest });
    front.report({ kind: 'progress', progress });
  });
  return [...pushed.values()];
}

async function* requests(
  archive: AsyncIterable<Uint8Array>,
  name: string,
): AsyncGenerator<LoadImageRequest> {
  const header = LoadImageHeader.create({ isPush: true, name });
  yield LoadImageRequest.create({ part: { kind: 'header', header } });
  let held: Uint8Array[] = [];
  let size = 0;
  const message = (): LoadImageRequest => {
    const chunk = Buffer.concat(held);
    held = [];
    size = 0;
    return LoadImageRequest.create({ part: { kind: 'chunk', chunk } });
  };
  for await (const bytes of archive)
    for (let at = 0; at < bytes.length; at += chunkBytes) {
      const piece = bytes.subarray(at, at + chunkBytes);
      if (size + piece.length > chunkBytes) yield message();
      held.push(piece);
      size += piece.length;
    }
  if (size > 0) yield message();
}
