import { ClusterError, messageOf } from '#lib';
import type { Logger, Metrics } from '#lib';
import { StreamHello } from '#proto';
import type { NodeStream, WorkOpenStream } from '#proto';

/** Serves one stream until it ends. A rejection is sent to the other end; the signal is aborted when the agent stops. */
export type StreamHandler = (
  stream: NodeStream,
  request: Uint8Array,
  signal: AbortSignal,
) => Promise<void>;

/** Connects to the manager at `address`. UNAVAILABLE, DEADLINE_EXCEEDED. */
export type ConnectStream = (address: string, hello: StreamHello) => Promise<NodeStream>;

export interface StreamServerOptions {
  readonly connect: ConnectStream;
  /** By kind. The managers learn the kinds from the session's hello. */
  readonly handlers: ReadonlyMap<string, StreamHandler>;
  readonly log: Logger;
  readonly metrics: Metrics;
}

/** Maximum concurrent streams; more are rejected. */
export const streamsMax = 256;

/** Serves streams that managers request. They are independent of the session in which they were requested. */
export class StreamServer {
  readonly #options: StreamServerOptions;
  readonly #running = new Set<Promise<void>>();
  readonly #stopping = new AbortController();
  readonly #done;

  constructor(options: StreamServerOptions) {
    this.#options = options;
    this.#done = options.metrics.counter(
      'tessera_agent_streams_total',
      'Streams that ended, by kind and outcome: processes in tasks, file copies.',
      ['kind', 'outcome'],
    );
  }

  get kinds(): readonly string[] {
    return [...this.#options.handlers.keys()];
  }

  /** Resolves when the stream is open. UNIMPLEMENTED for an unknown kind; LIMIT_EXCEEDED; `ConnectStream` errors. */
  async open({ kind, address, hello, request }: WorkOpenStream): Promise<void> {
    const handler = this.#options.handlers.get(kind);
    if (handler === undefined)
      throw new ClusterError('UNIMPLEMENTED', `this node does not serve streams of kind ${kind}`);
    if (this.#running.size >= streamsMax)
      throw new ClusterError('LIMIT_EXCEEDED', `this node already serves ${streamsMax} streams`);
    const stream = await this.#options.connect(address, hello ?? StreamHello.create());
    const served = this.#serve(kind, stream, () => handler(stream, request, this.#stopping.signal));
    this.#running.add(served);
    void served.finally(() => this.#running.delete(served));
  }

  /** Ends all streams and what they serve. */
  async stop(): Promise<void> {
    this.#stopping.abort(new ClusterError('UNAVAILABLE', 'tesserad is stopping on the node'));
    await Promise.all(this.#running);
  }

  async #serve(kind: string, stream: NodeStream, serve: () => Promise<void>): Promise<void> {
    try {
      await serve();
      stream.end();
      this.#done.inc({ kind, outcome: 'ok' });
    } catch (error) {
      this.#done.inc({ kind, outcome: 'failed' });
      const isOurs = error instanceof ClusterError;
      this.#options.log[isOurs ? 'debug' : 'error']('stream failed', { kind, err: error });
      stream.fail(isOurs ? error : new ClusterError('INTERNAL', messageOf(error)));
    }
  }
}
