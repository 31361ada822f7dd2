/** The images of all nodes as one list. */
import { ClusterError } from '#lib';
import { ControlService } from '#proto';
import { familiarImage } from '#spec/service/familiar-image';
import type { Connection } from '../connection.ts';

export interface ClusterImage {
  /** Of its index or manifest. It is the image's id. */
  readonly digest: string;
  /** Each with a tag, or else with the digest, and the nodes that have the image under it. */
  readonly names: ReadonlyMap<string, readonly string[]>;
  readonly sizeBytes: number;
  readonly createdAtMs: number;
  /** 0 = it comes from a registry. */
  readonly loadedAtMs: number;
}

/** Newest first. Nodes that do not answer are left out, unless none does. `nodeRefs`: default all. */
export async function clusterImages(
  connection: Connection,
  nodeRefs: readonly string[] = [],
): Promise<readonly ClusterImage[]> {
  const { nodes } = await connection.call(ControlService.listImages, { nodeRefs });
  if (nodes.length > 0 && nodes.every(({ error }) => error !== ''))
    throw new ClusterError('UNAVAILABLE', `no node lists its images: ${nodes[0]?.error}`);
  const copies = nodes.flatMap(({ nodeId, images }) => images.map((one) => ({ ...one, nodeId })));
  return [...Map.groupBy(copies, ({ digest }) => digest)]
    .map(([digest, own]) => {
      const names = [...new Set(own.flatMap((one) => one.names))].toSorted();
      const holders = (name: string): readonly string[] =>
        own.filter((one) => one.names.includes(name)).map(({ nodeId }) => nodeId);
      return {
        digest,
        names: new Map(names.map((name) => [name, holders(name)])),
        sizeBytes: Math.max(...own.map(({ sizeBytes }) => sizeBytes)),
        createdAtMs: Math.max(...own.map(({ createdAtMs }) => createdAtMs)),
        loadedAtMs: Math.max(...own.map(({ loadedAtMs }) => loadedAtMs)),
      };
    })
    .toSorted((a, b) => b.createdAtMs - a.createdAtMs);
}

export interface FoundImage extends ClusterImage {
  /** One of its names, and the nodes that have it under that. */
  readonly name: string;
  readonly nodeIds: readonly string[];
}

const found = (image: ClusterImage, [name, nodeIds]: readonly [string, readonly string[]]) => ({
  ...image,
  name,
  nodeIds,
});

/** Nodes may have different images under one tag: the one that was loaded last comes first, and then the newest. */
export function imagesNamed(all: readonly ClusterImage[], name: string): readonly FoundImage[] {
  const [wanted, digest] = [familiarImage(name), name.split('@')[1]];
  return all
    .flatMap((image) =>
      [...image.names]
        .filter(([own]) =>
          digest === undefined ? familiarImage(own) === wanted : image.digest === digest,
        )
        .map((entry) => found(image, entry)),
    )
    .toSorted((a, b) => b.loadedAtMs - a.loadedAtMs);
}

/** By name, or else by the beginning of its id. NOT_FOUND. */
export function findImage(all: readonly ClusterImage[], ref: string): FoundImage {
  const [named] = imagesNamed(all, ref);
  if (named !== undefined) return named;
  const [, hex] = /^(?:sha256:)?([0-9a-f]{4,64})$/.exec(ref) ?? [];
  const [image, other] = all.filter(({ digest }) => hex && digest.startsWith(`sha256:${hex}`));
  if (other !== undefined)
    throw new ClusterError('INVALID_ARGUMENT', `several images have an ID that begins with ${ref}`);
  const [entry] = image?.names ?? [];
  if (image === undefined || entry === undefined)
    throw new ClusterError('NOT_FOUND', `No such image: ${ref}`);
  return found(image, entry);
}
