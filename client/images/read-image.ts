/** Inspects, saves and tags an image that a node has. Descriptions have Docker's fields. */
import * as v from 'valibot';
import { ClusterError } from '#lib';
import { ControlService, LoadImageHeader, LoadImageRequest } from '#proto';
import type { ImageProgress } from '#proto';
import type { Connection } from '../connection.ts';
import type { ClusterImage, FoundImage } from './cluster-images.ts';

/** Below the API limit of 1 MiB per chunk. */
const chunkBytes = 512 << 10;

const text = v.fallback(v.string(), '');
const step = v.object({
  created: text,
  created_by: text,
  comment: text,
  empty_layer: v.fallback(v.boolean(), false),
});
const configSchema = v.object({
  ...{ created: text, author: text, comment: text, architecture: text, variant: text, os: text },
  config: v.fallback(v.record(v.string(), v.unknown()), {}),
  rootfs: v.object({ diff_ids: v.array(v.string()) }),
  history: v.fallback(v.array(step), []),
});

const requestOf = ({ name, nodeIds }: FoundImage, hasArchive: boolean) => ({
  image: name,
  nodeRef: nodeIds[0] ?? '',
  hasArchive,
});

async function describe(connection: Connection, image: FoundImage) {
  const parts = connection.stream(ControlService.readImage, requestOf(image, false));
  for await (const { config, layerBytes } of parts)
    return { ...v.parse(configSchema, JSON.parse(new TextDecoder().decode(config))), layerBytes };
  throw new ClusterError('UNAVAILABLE', `the node did not describe ${image.name}: try again`);
}

export function repositoryNames({ names, digest }: ClusterImage) {
  const all = [...names.keys()];
  const byDigest = all.map((name) => `${name.replace(/@.*|:[^/]*$/, '')}@${digest}`);
  return {
    RepoTags: all.filter((name) => !name.includes('@')),
    RepoDigests: [...new Set(byDigest)],
  };
}

export async function inspectImage(connection: Connection, image: FoundImage) {
  const document = await describe(connection, image);
  return {
    Id: image.digest,
    ...repositoryNames(image),
    Parent: '',
    Comment: document.comment,
    Created: document.created || '0001-01-01T00:00:00Z',
    Author: document.author,
    Config: document.config,
    Architecture: document.architecture,
    Variant: document.variant,
    Os: document.os,
    Size: image.sizeBytes,
    RootFS: { Type: 'layers', Layers: document.rootfs.diff_ids },
  };
}

/** Newest first. Sizes are those of the layers as they are stored, which is usually compressed. */
export async function imageHistory(connection: Connection, image: FoundImage) {
  const { history, layerBytes } = await describe(connection, image);
  const unknown = { created: '', created_by: '', comment: '', empty_layer: false };
  const steps = history.length > 0 ? history : layerBytes.map(() => unknown);
  const sizes = layerBytes.values();
  return steps
    .map(({ created, created_by: CreatedBy, comment: Comment, empty_layer: isEmpty }, at) => ({
      Id: at === steps.length - 1 ? image.digest : '<missing>',
      Created: Math.floor(Date.parse(created) / 1000) || 0,
      CreatedBy,
      Tags: at === steps.length - 1 ? repositoryNames(image).RepoTags : null,
      Size: isEmpty ? 0 : (sizes.next().value ?? 0),
      Comment,
    }))
    .toReversed();
}

export async function* imageArchive(
  connection: Connection,
  image: FoundImage,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const parts = connection.stream(ControlService.readImage, requestOf(image, true), signal);
  for await (const { chunk } of parts) if (chunk.length > 0) yield chunk;
  if (signal.aborted) throw new ClusterError('CANCELLED', 'interrupted: the image was not saved');
}

/** An error in reading the archive is thrown instead of the failures that it causes on the nodes. */
export async function* loadArchive(
  connection: Connection,
  given: Partial<LoadImageHeader>,
  archive: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): AsyncGenerator<ImageProgress> {
  const faults: unknown[] = [];
  async function* requests(): AsyncGenerator<LoadImageRequest> {
    const header = LoadImageHeader.create(given);
    yield LoadImageRequest.create({ part: { kind: 'header', header } });
    try {
      for await (const bytes of archive)
        for (let at = 0; at < bytes.length; at += chunkBytes) {
          const chunk = bytes.subarray(at, at + chunkBytes);
          yield LoadImageRequest.create({ part: { kind: 'chunk', chunk } });
        }
    } catch (error) {
      faults.push(error);
      throw error;
    }
  }
  try {
    for await (const one of connection.exchange(ControlService.loadImage, requests(), signal))
      if (faults.length === 0) yield one;
  } catch (error) {
    faults.push(error);
  }
  if (faults.length > 0) throw faults[0];
}

/** Loads the image under the new name on the nodes that have it. Others get it from them, like any loaded image. */
export function tagImage(
  connection: Connection,
  image: FoundImage,
  name: string,
  signal: AbortSignal,
): AsyncIterable<ImageProgress> {
  if (name === '' || name.includes('@'))
    throw new ClusterError('INVALID_ARGUMENT', `invalid name '${name}': use REPOSITORY[:TAG]`);
  const archive = imageArchive(connection, image, signal);
  return loadArchive(connection, { name, nodeRefs: image.nodeIds }, archive, signal);
}
