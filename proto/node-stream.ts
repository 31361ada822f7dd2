import type { ClusterError } from '#lib';

/**
 * A stream of messages between two nodes, or a node and a manager: a process in a task, files, volumes. How to use it:
 *
 * - The node: add a handler with a name of your own to `handlers` of `agent/streams/stream-server.ts`.
 * - A manager that is the other end: `StreamHub.expect`, then ask the leader to send WorkOpenStream to the node.
 * - Two nodes: `connectNodes` of `manager/base/streams/open-stream.ts`. Any manager relays the bytes without reading them.
 *
 * Nodes only connect to managers, as for everything else. Streams are independent of the agents' sessions: a stream continues
 * when the leader changes.
 */
export interface NodeStream {
  /**
   * The messages of the other end, in order. Ends when the peer calls `end`; throws the peer's error, or UNAVAILABLE if
   * the connection is lost. The other end has to wait while nothing is read here. Leaving the loop early fails the
   * stream.
   */
  readonly incoming: AsyncIterable<Uint8Array>;
  /** At most 1 MiB. Resolves when there is room for more; rejects once the stream is over. */
  send(message: Uint8Array): Promise<void>;
  /** No more messages from this end. The stream is over when both ends have called it. */
  end(): void;
  /** Ends the stream immediately; `incoming` of both ends throws the error. */
  fail(error: ClusterError): void;
}
