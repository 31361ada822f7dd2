import { ClusterError } from '#lib';
import { StreamHello, WorkOpenStream } from '#proto';
import type { AgentRequestRouter } from '../agent-requests/index.ts';

/** One end of a stream: a node, the kind of handler to run there, and the request for that handler. */
export interface StreamEnd {
  readonly nodeId: string;
  readonly kind: string;
  readonly request: Uint8Array;
}

/**
 * On the leader: asks a node to connect to the manager at `address` and serve a stream there. Resolves when it has connected.
 * UNIMPLEMENTED if its version does not serve this kind; otherwise as `AgentRequestRouter.request`.
 */
export async function openStream(
  work: AgentRequestRouter,
  { nodeId, kind, request }: StreamEnd,
  address: string,
  hello: StreamHello,
): Promise<void> {
  if (work.isConnected(nodeId) && !work.servesStreams(nodeId, kind))
    throw new ClusterError(
      'UNIMPLEMENTED',
      `node ${nodeId} runs an older version of Tessera without ${kind}: upgrade it`,
    );
  const open = WorkOpenStream.create({ address, hello, kind, request });
  for await (const _ of work.request(nodeId, { kind: 'openStream', openStream: open }).answers);
}

/**
 * On the leader: opens a stream between two nodes. The manager at `address` relays the data; choose a
 * follower for large transfers. Resolves when both are connected; the nodes end the stream themselves.
 */
export async function connectNodes(
  work: AgentRequestRouter,
  ends: readonly [StreamEnd, StreamEnd],
  address: string,
  streamId: string,
): Promise<void> {
  const [a, b] = ends;
  const hello = (peerNodeId: string): StreamHello => StreamHello.create({ streamId, peerNodeId });
  await Promise.all([
    openStream(work, a, address, hello(b.nodeId)),
    openStream(work, b, address, hello(a.nodeId)),
  ]);
}
