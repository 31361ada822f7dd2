/** Writes an image as a tar archive that is both an OCI layout and a Docker archive, without holding its layers in memory. */
import { once } from 'node:events';
import tar from 'tar-stream';
import { ClusterError } from '#lib';
import { choosePlatform, documentBytesMax, mediaTypes, parseTarget } from './manifest.ts';
import type { BlobDescriptor, Manifest } from './manifest.ts';
import { familiarName, isDigestName, parseReference } from './reference.ts';

export interface StoredImage {
  /** In full. */
  readonly name: string;
  /** Its index or manifest. */
  readonly target: Pick<BlobDescriptor, 'mediaType' | 'digest' | 'size'>;
  /** The one whose blobs are stored. */
  readonly platform: Parameters<typeof choosePlatform>[1];
  read(digest: string): AsyncIterable<Uint8Array>;
}

interface ImageParts {
  /** Indexes, the manifest and the configuration, by digest. */
  readonly documents: ReadonlyMap<string, Uint8Array>;
  readonly manifest: Manifest;
  readonly config: Uint8Array;
}

const depthMax = 8;

/** IMAGE_INVALID. */
export async function partsOfImage(image: StoredImage): Promise<ImageParts> {
  const invalid = (why: string): Error =>
    new ClusterError('IMAGE_INVALID', `${image.name}: ${why}`);
  const documents = new Map<string, Uint8Array>();
  const read = async (digest: string): Promise<Uint8Array> => {
    let whole: Uint8Array = new Uint8Array();
    for await (const bytes of image.read(digest)) {
      whole = Buffer.concat([whole, bytes]);
      if (whole.length > documentBytesMax) throw invalid(`${digest} is too large`);
    }
    documents.set(digest, whole);
    return whole;
  };
  let digest: string | undefined = image.target.digest;
  for (let depth = 0; digest !== undefined && depth < depthMax; depth++) {
    const target = parseTarget(await read(digest), digest);
    if (target.kind === 'manifest') {
      const { manifest } = target;
      return { documents, manifest, config: await read(manifest.config.digest) };
    }
    digest = choosePlatform(target.manifests, image.platform)?.digest;
  }
  throw invalid("it has no manifest for this node's platform");
}

const pathOf = (digest: string): string => `blobs/${digest.replace(':', '/')}`;

function listings({ name, target }: StoredImage, { config, layers }: Manifest) {
  const { mediaType, digest, size } = target;
  const { tag } = parseReference(name);
  const annotations = {
    'io.containerd.image.name': name,
    ...(tag === '' ? {} : { 'org.opencontainers.image.ref.name': tag }),
  };
  const forDocker = {
    Config: pathOf(config.digest),
    RepoTags: isDigestName(name) ? null : [familiarName(name)],
    Layers: layers.map((layer) => pathOf(layer.digest)),
  };
  const manifests = [{ mediaType, digest, size, annotations }];
  return {
    'oci-layout': { imageLayoutVersion: '1.0.0' },
    'index.json': { schemaVersion: 2, mediaType: mediaTypes.index, manifests },
    'manifest.json': [forDocker],
  };
}

/** The index is kept as it is, and with it the image's digest. Of its platforms, the archive has only the stored one. */
export async function* packImage(
  image: StoredImage,
  { documents, manifest }: ImageParts,
): AsyncGenerator<Uint8Array> {
  const pack = tar.pack();
  // The stream's reader gets the error.
  pack.on('error', () => undefined);
  const end = new AbortController();
  const { signal } = end;
  const fixed = { mode: 0o644, mtime: new Date(0) };
  const write = async (): Promise<void> => {
    const small = [
      ...Object.entries(listings(image, manifest)).map(
        ([name, value]) => [name, Buffer.from(JSON.stringify(value))] as const,
      ),
      ...[...documents].map(([digest, bytes]) => [pathOf(digest), Buffer.from(bytes)] as const),
    ];
    for (const [name, bytes] of small)
      pack.entry({ ...fixed, name }, bytes).on('error', () => undefined);
    for (const [digest, size] of new Map(manifest.layers.map((one) => [one.digest, one.size]))) {
      const entry = pack.entry({ ...fixed, name: pathOf(digest), size });
      entry.on('error', (error: Error) => pack.destroy(error));
      for await (const bytes of image.read(digest)) {
        signal.throwIfAborted();
        if (!entry.write(bytes)) await once(entry, 'drain', { signal });
      }
      entry.end(Buffer.alloc(0));
    }
    pack.finalize();
  };
  write().catch((error: unknown) => pack.destroy(error as Error));
  try {
    yield* pack as AsyncIterable<Uint8Array>;
  } finally {
    end.abort();
    pack.destroy();
  }
}
