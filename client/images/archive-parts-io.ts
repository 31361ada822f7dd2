/** Reads an image archive twice: first to list its contents, then to send the layers that the cluster lacks. */
import { createHash } from 'node:crypto';
import { pipeline } from 'node:stream/promises';
import { ClusterError } from '#lib';
import type { Random } from '#lib';
import { ArchiveReader, parseTarget, planArchive, viewOf } from '#archive/images-io';
import type { ArchivePlan, BlobSink, StoredBlob } from '#archive/images-io';
import tar from 'tar-stream';

/** An archive that can be read again from its beginning. */
export type OpenArchive = () => AsyncIterable<Uint8Array>;

export interface ArchiveParts {
  readonly plan: ArchivePlan;
  /** The layers of its images. */
  readonly layers: readonly StoredBlob[];
  /** All large files, in the order of the archive. */
  readonly files: readonly StoredBlob[];
}

/** `name`: for a single image, replaces its name. IMAGE_INVALID if the archive is invalid. */
export async function readParts(
  open: OpenArchive,
  name: string,
  random: Random,
  signal: AbortSignal,
): Promise<ArchiveParts> {
  const files: StoredBlob[] = [];
  const sink: BlobSink = {
    async write({ expected, sizeBytes }, source) {
      // A digest from a file name is trusted here; the node verifies it.
      const blob = expected === '' ? await hashed(source(0)) : { digest: expected, sizeBytes };
      files.push(blob);
      return blob;
    },
  };
  const contents = await new ArchiveReader(sink, random, { signal }).read(open());
  const plan = planArchive(viewOf(contents), name);
  const wanted = layersOf(plan);
  const known = new Map(files.map((file) => [file.digest, file]));
  return { plan, files, layers: [...known.values()].filter(({ digest }) => wanted.has(digest)) };
}

/** An OCI layout with the images of `parts`, containing only the `missing` layers. */
export async function* partialArchive(
  open: OpenArchive,
  { plan, files }: ArchiveParts,
  missing: ReadonlySet<string>,
  random: Random,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const pack = tar.pack();
  const written = writeAll();
  written.catch((error: unknown) => pack.destroy(error as Error));
  yield* pack as AsyncIterable<Uint8Array>;
  await written;

  async function writeAll(): Promise<void> {
    const manifests = plan.images.map(({ name, target }) => ({
      ...target,
      annotations: { 'io.containerd.image.name': name },
    }));
    const text = (value: unknown): Buffer => Buffer.from(JSON.stringify(value));
    pack.entry({ name: 'oci-layout' }, text({ imageLayoutVersion: '1.0.0' }));
    pack.entry({ name: 'index.json' }, text({ schemaVersion: 2, manifests }));
    for (const { digest, bytes } of plan.documents)
      pack.entry({ name: pathOf(digest) }, Buffer.from(bytes));
    const left = new Set(missing);
    let next = 0;
    const sink: BlobSink = {
      async write(_write, source) {
        const file = files[next++];
        if (file === undefined) throw new ClusterError('IMAGE_INVALID', 'the archive has changed');
        if (left.delete(file.digest)) await copy(file, source(0));
        return file;
      },
    };
    await new ArchiveReader(sink, random, { signal }).read(open());
    pack.finalize();
  }

  async function copy({ digest, sizeBytes }: StoredBlob, bytes: AsyncIterable<Uint8Array>) {
    await pipeline(bytes, pack.entry({ name: pathOf(digest), size: sizeBytes }));
  }
}

const pathOf = (digest: string): string => `blobs/sha256/${digest.slice(7)}`;

function layersOf({ images, documents }: ArchivePlan): ReadonlySet<string> {
  const known = new Map(documents.map(({ digest, bytes }) => [digest, bytes]));
  const layers = new Set<string>();
  const visit = (digest: string): void => {
    const bytes = known.get(digest);
    // The archive may contain only some of an index's platforms.
    if (bytes === undefined) return;
    known.delete(digest);
    const target = parseTarget(bytes, digest);
    if (target.kind === 'index') for (const child of target.manifests) visit(child.digest);
    else for (const layer of target.manifest.layers) layers.add(layer.digest);
  };
  for (const { target } of images) visit(target.digest);
  return layers;
}

async function hashed(bytes: AsyncIterable<Uint8Array>): Promise<StoredBlob> {
  const hash = createHash('sha256');
  let sizeBytes = 0;
  for await (const piece of bytes) {
    hash.update(piece);
    sizeBytes += piece.length;
  }
  return { digest: `sha256:${hash.digest('hex')}`, sizeBytes };
}
