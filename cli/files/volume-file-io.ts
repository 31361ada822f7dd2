/** Archives of volumes: tar, compressed if the name ends in .gz or .tgz. */
import { createReadStream, createWriteStream } from 'node:fs';
import { open, rename, rm } from 'node:fs/promises';
import process from 'node:process';
import { PassThrough, Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { unpackedArchive } from '#archive/tar-io';
import { ClusterError, messageOf } from '#lib';
import { temporaryPathOf, outputTarget, syncFolderOf, copyOwnerAndMode } from '#lib/output-file-io';

function targetOf(path: string): ReturnType<typeof outputTarget> {
  try {
    return outputTarget(path);
  } catch (error) {
    const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT';
    const why = isMissing ? 'its folder does not exist on this machine' : messageOf(error);
    throw new ClusterError('FAILED_PRECONDITION', `${path}: ${why}`, { cause: error });
  }
}

/** A regular file is replaced atomically, and only its owner can read it. Returns the number of bytes written. */
export async function saveArchive(
  path: string,
  chunks: AsyncIterable<Uint8Array>,
): Promise<number> {
  let bytes = 0;
  async function* counted(written: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of written) {
      bytes += chunk.length;
      yield chunk;
    }
  }
  const source = Readable.from(chunks);
  const packer = /\.t?gz$/.test(path) ? createGzip() : new PassThrough();
  if (path === '-') {
    await pipeline(source, counted, process.stdout, { end: false });
    return bytes;
  }
  const target = targetOf(path);
  if (target.kind === 'stream') {
    await pipeline(source, packer, counted, createWriteStream(target.path, { flags: 'a' }));
    return bytes;
  }
  const temporary = temporaryPathOf(target.path);
  try {
    await pipeline(
      source,
      packer,
      counted,
      createWriteStream(temporary, { flags: 'wx', mode: 0o600 }),
    );
    const file = await open(temporary, 'r+');
    try {
      await file.sync();
    } finally {
      await file.close();
    }
    copyOwnerAndMode(temporary, target.present, true);
    await rename(temporary, target.path);
    syncFolderOf(target.path);
    return bytes;
  } catch (error) {
    await rm(temporary, { force: true });
    if (error instanceof ClusterError) throw error;
    throw new ClusterError('FAILED_PRECONDITION', `${path}: ${messageOf(error)}`, { cause: error });
  }
}

/** As `unpackedArchive`; '-' is the standard input. */
export async function* readArchive(path: string): AsyncGenerator<Uint8Array> {
  yield* unpackedArchive(path, path === '-' ? process.stdin : createReadStream(path));
}
