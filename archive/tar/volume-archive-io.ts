/** Reads the archive of a volume: tar, plain or compressed with gzip. */
import { Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { ClusterError, messageOf } from '#lib';

/** Below the API limit of 1 MiB per chunk. */
const chunkBytes = 512 << 10;
const gzipMagic = Buffer.from([0x1f, 0x8b]);

/** The uncompressed archive in chunks. INVALID_ARGUMENT, which names `path`, if it cannot be read or is not an archive. */
export async function* unpackedArchive(path: string, input: Readable): AsyncGenerator<Uint8Array> {
  try {
    yield* unpacked(path, input);
  } catch (cause) {
    if (cause instanceof ClusterError) throw cause;
    const isDamaged = (cause as NodeJS.ErrnoException).code?.startsWith('Z_') === true;
    const what = isDamaged ? `${path} is cut off or damaged` : `cannot read ${path}`;
    throw new ClusterError('INVALID_ARGUMENT', `${what}: ${messageOf(cause)}`, { cause });
  }
}

async function* unpacked(path: string, input: Readable): AsyncGenerator<Uint8Array> {
  const iterator = (input as AsyncIterable<Buffer>)[Symbol.asyncIterator]();
  const first = await iterator.next();
  if (first.done === true)
    throw new ClusterError('INVALID_ARGUMENT', `${path} is empty: specify a volume archive`);
  async function* whole(): AsyncGenerator<Buffer> {
    yield first.value as Buffer;
    yield* { [Symbol.asyncIterator]: () => iterator };
  }
  const isPacked = first.value.subarray(0, 2).equals(gzipMagic);
  const source = Readable.from(whole());
  const plain = isPacked ? source.pipe(createGunzip()) : source;
  source.on('error', (error) => plain.destroy(error));
  let isChecked = false;
  for await (const bytes of plain as AsyncIterable<Buffer>) {
    // "ustar" at 257 in the header of the first file.
    if (!isChecked && bytes.length >= 262 && bytes.subarray(257, 262).toString() !== 'ustar')
      throw new ClusterError('INVALID_ARGUMENT', `${path} is not a tar archive`);
    isChecked = true;
    for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.subarray(at, at + chunkBytes);
  }
}
