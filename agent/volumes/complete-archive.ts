import { ClusterError } from '#lib';

/** A tar archive ends with two blocks of zeros. */
const endBytes = 1_024;

/**
 * Passes the archive through; RUNTIME_ERROR if its end is missing. tar does not notice when an archive is cut off between
 * two files.
 */
export async function* completeArchive(
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  let end: Uint8Array = new Uint8Array(0);
  for await (const chunk of chunks) {
    end = Buffer.concat([end, chunk.subarray(-endBytes)]).subarray(-endBytes);
    yield chunk;
  }
  if (end.length < endBytes || end.some((byte) => byte !== 0))
    throw new ClusterError(
      'RUNTIME_ERROR',
      'restoring the volume failed: the archive is incomplete, and the volume is unchanged',
    );
}
