import { ClusterError } from '#lib';
import type { WorkStream } from '../session/session-port.ts';

/** The file that the manager sends. Throws CANCELLED if the stream ends before the file is complete. */
export async function* chunksOf(stream: WorkStream, what: string): AsyncGenerator<Uint8Array> {
  for await (const { body } of stream.incoming) {
    if (body?.kind === 'end') return;
    if (body?.kind === 'chunk') yield body.chunk;
  }
  throw new ClusterError('CANCELLED', `the ${what} was incomplete`);
}
