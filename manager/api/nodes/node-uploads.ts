/** Forwards a client's chunked upload to agents. */
import { ClusterError, withDeadline } from '#lib';
import type { Ms } from '#lib';
import { WorkDown } from '#proto';
import type { Node } from '#proto';
import type { AgentExchange } from '../../base/agent-requests/index.ts';
import type { ControlOptions } from '../options.ts';

const chunkBytesMax = 1 << 20;
/** A node that accepts no chunk for this long is dropped. */
const stallDeadlineMs: Ms = 30_000;

type Options = Pick<ControlOptions, 'clock' | 'log'>;

/** One node's part of a call: the exchange, or why it could not be opened. */
export interface Part {
  readonly node: Node;
  readonly exchange: AgentExchange | undefined;
  readonly error: unknown;
}

/** A message from the client. */
interface Upload {
  readonly part?:
    | { readonly kind: 'chunk'; readonly chunk: Uint8Array }
    | { readonly kind: 'header' }
    | undefined;
}

/** Sends `message` to all remaining nodes at the speed of the slowest; a stalled node is dropped. */
async function sendToAll(
  { clock, log }: Options,
  parts: readonly Part[],
  what: string,
  message: WorkDown,
): Promise<void> {
  await Promise.all(
    parts.map(async ({ node, exchange }) => {
      if (exchange === undefined) return;
      try {
        const sent = exchange.send(message);
        sent.catch(() => undefined);
        await withDeadline(clock, stallDeadlineMs, 'sending a chunk to the node', sent);
      } catch (error) {
        // The node's own error, if any, arrives with its answers.
        log.debug('node dropped from upload', { what, nodeId: node.id, err: error });
        exchange.cancel(
          new ClusterError('UNAVAILABLE', `the node stopped receiving the ${what}: try again`),
        );
      }
    }),
  );
}

/** Forwards the chunks that follow the header. `what`: "image" or "package", for errors. */
export async function feed(
  options: Options,
  parts: readonly Part[],
  what: string,
  chunks: AsyncIterator<Upload>,
): Promise<void> {
  for (;;) {
    const { done, value } = await chunks.next();
    if (done === true) break;
    if (value.part?.kind !== 'chunk')
      throw new ClusterError('INVALID_ARGUMENT', `only chunks may follow the ${what} header`);
    const { chunk } = value.part;
    if (chunk.length > chunkBytesMax)
      throw new ClusterError(
        'INVALID_ARGUMENT',
        `a chunk of ${chunk.length} bytes is too large: send at most ${chunkBytesMax}`,
      );
    await sendToAll(options, parts, what, WorkDown.create({ body: { kind: 'chunk', chunk } }));
  }
  await sendToAll(options, parts, what, WorkDown.create({ body: { kind: 'end', end: true } }));
}
