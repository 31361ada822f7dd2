import { ClusterError } from '#lib';
import type {
  AgentMessage,
  CallContext,
  DispatcherService,
  Handlers,
  ManagerMessage,
} from '#proto';
import { Channel, abortWith } from '../../base/agent-requests/index.ts';
import type { AgentRequestRouter } from '../../base/agent-requests/index.ts';
import type { BlobFinder } from '../../images/index.ts';
import type { Store } from '../../store/types.ts';
import { nodeDataOf } from '../../volumes/node-data.ts';
import type { SessionInput, SessionLink, SessionPeer } from './agent-session.ts';
import type { Dispatcher } from './dispatcher.ts';

/** Messages queued for one agent; when full, the session ends and the agent starts a new one. */
const sessionQueueMax = 256;

export interface DispatcherHandlerOptions {
  readonly dispatcher: Dispatcher;
  readonly store: Store;
  readonly work: AgentRequestRouter;
  readonly blobs: Pick<BlobFinder, 'find'>;
  /** host:port of the leader, if known. */
  leaderAddress(): string | undefined;
}

function nodeIdOf(context: CallContext): string {
  if (context.caller.kind === 'node') return context.caller.nodeId;
  throw new ClusterError(
    'UNAUTHENTICATED',
    'only nodes of the cluster may open a session: connect with a node certificate of this cluster',
  );
}

export interface DispatcherHandlers extends Handlers<typeof DispatcherService> {
  /** As `session`, over a dedicated connection. Throws NOT_LEADER, which `link.close` may also report. */
  readonly openSession: (peer: SessionPeer, link: SessionLink) => SessionInput;
}

/** The dispatcher's streams, independent of their transport. NOT_LEADER on followers. */
export function dispatcherHandlers(options: DispatcherHandlerOptions): DispatcherHandlers {
  const { dispatcher, work } = options;
  const notLeader = (): ClusterError => {
    const leaderAddress = options.leaderAddress() ?? '';
    const where = leaderAddress === '' ? 'there is currently no leader' : `use ${leaderAddress}`;
    return new ClusterError('NOT_LEADER', `this manager is not the leader: ${where}`, {
      details: leaderAddress === '' ? {} : { leaderAddress },
    });
  };
  const withLeader = (error: ClusterError): ClusterError =>
    error.code === 'NOT_LEADER' ? notLeader() : error;

  return {
    openSession(peer, link) {
      if (!dispatcher.isRunning) throw notLeader();
      return dispatcher.openSession(peer, {
        send: (message) => link.send(message),
        close: (error) => link.close(withLeader(error)),
        isAcknowledged: link.isAcknowledged,
      });
    },

    session(request: AsyncIterable<AgentMessage>, context: CallContext) {
      const nodeId = nodeIdOf(context);
      if (!dispatcher.isRunning) throw notLeader();
      const out = new Channel<ManagerMessage>(sessionQueueMax);
      const link: SessionLink = {
        send(message) {
          if (out.tryPush(message) || out.isClosed) return;
          out.abort(
            new ClusterError(
              'LIMIT_EXCEEDED',
              `the agent fell behind by ${sessionQueueMax} messages: open a new session`,
            ),
          );
        },
        close: (error) => out.end(withLeader(error)),
      };
      const session = dispatcher.openSession({ nodeId, address: context.address }, link);
      out.onClose(() => session.closed());
      abortWith(context.signal, out as Channel<never>);
      void (async () => {
        try {
          for await (const message of request) session.receive(message);
          out.end();
        } catch (error) {
          out.abort(error);
        }
      })();
      return out;
    },

    work(request, context) {
      nodeIdOf(context);
      if (!dispatcher.isRunning) throw notLeader();
      return work.handle(request, context);
    },

    async getNodeData(_request, context) {
      const nodeId = nodeIdOf(context);
      if (!dispatcher.isRunning) throw notLeader();
      await options.store.readBarrier(context.signal);
      return options.store.view((tx) => nodeDataOf(tx, nodeId));
    },

    async findBlob(request, context) {
      const nodeId = nodeIdOf(context);
      if (!dispatcher.isRunning) throw notLeader();
      return await options.blobs.find(nodeId, request);
    },
  };
}
