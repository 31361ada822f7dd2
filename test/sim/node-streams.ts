/** The streams that carry the data of volumes in the simulated cluster: answers to work requests, and streams between nodes. */
import { ClusterError, sleep } from '#lib';
import type { Ms, Random } from '#lib';
import type { NodeStream, StreamHello, WorkDown, WorkUp } from '#proto';
import type { WorkStream } from '#agent';
import { Channel } from '#manager/base/agent-requests/channel';
import { callerContext } from './cluster-connections.ts';
import type { SimEndpoint } from './cluster-connections.ts';
import type { Side, SimStream } from './cluster-network.ts';
import type { SimProcess } from './sim-process.ts';

const queueMax = 1_000;
/** How long the first end of a stream waits for the second. */
const meetMs: Ms = 10_000;

const cancelled = (): ClusterError => new ClusterError('CANCELLED', 'the stream was closed');

/** One end of a stream between nodes. */
interface End {
  readonly side: Side;
  readonly process: SimProcess;
  readonly incoming: Channel<Uint8Array>;
  error?: unknown;
}

interface Meeting {
  readonly link: SimStream;
  readonly first: End;
  readonly arrive: (second: End) => void;
}

export class NodeStreams {
  readonly #random: Random;
  readonly #messageMsMax: Ms;
  readonly #meetings = new Map<string, Meeting>();

  /** `messageMsMax`: the longest time for one message between nodes, which stands for a whole volume. */
  constructor(random: Random, messageMsMax: Ms) {
    this.#random = random;
    this.#messageMsMax = messageMsMax;
  }

  openWork(
    host: SimEndpoint,
    process: SimProcess,
    leader: SimEndpoint,
    signal: AbortSignal,
  ): WorkStream {
    const { process: server, manager } = leader;
    if (server === undefined || manager === undefined)
      throw new ClusterError('UNAVAILABLE', `connection refused: ${leader.address}`);
    const link = host.network.open(host.id, leader.id);
    const [up, down] = [new Channel<WorkUp>(queueMax), new Channel<WorkDown>(queueMax)];
    const call = new AbortController();
    const toServer = (fn: () => void): void => link.send('server', () => server.deliver(fn, link));
    const hangUp = (error: unknown): void => {
      call.abort(error);
      up.end();
    };
    link.attach('client', { onClose: (error) => process.deliver(() => down.end(error), link) });
    link.attach('server', { onClose: (error) => server.deliver(() => hangUp(error), link) });
    const cancel = (): void => {
      if (!process.isAlive) return;
      down.abort(cancelled());
      link.end('client', cancelled());
    };
    signal.addEventListener('abort', cancel, { once: true });
    const serve = async (): Promise<void> => {
      let failure: unknown;
      try {
        for await (const message of manager.handlers.dispatcher.work(
          up,
          callerContext(host, call.signal),
        ))
          if (server.isAlive)
            link.send('client', () => process.deliver(() => down.tryPush(message), link));
      } catch (error) {
        failure = error;
      }
      if (server.isAlive) link.end('server', failure);
    };
    toServer(() => void serve());
    return {
      incoming: down,
      send: (message) => {
        if (!process.isAlive || signal.aborted) return Promise.reject(cancelled());
        toServer(() => up.tryPush(message));
        return Promise.resolve();
      },
      close: () => {
        if (process.isAlive) toServer(() => up.end());
      },
    };
  }

  /** The two nodes are connected directly: the manager that relays the bytes is left out. */
  connect(
    host: SimEndpoint,
    process: SimProcess,
    { streamId, peerNodeId }: StreamHello,
  ): Promise<NodeStream> {
    const incoming = new Channel<Uint8Array>(queueMax);
    const meeting = this.#meetings.get(streamId);
    this.#meetings.delete(streamId);
    const own: End = { side: meeting === undefined ? 'client' : 'server', process, incoming };
    const link = meeting?.link ?? host.network.open(host.id, peerNodeId);
    link.attach(own.side, { onClose: (error) => process.deliver(() => failEnd(own, error), link) });
    const { promise: peer, resolve: arrive } = Promise.withResolvers<End | undefined>();
    if (meeting === undefined) {
      this.#meetings.set(streamId, { link, first: own, arrive });
      host.clock.after(meetMs, () => {
        if (!this.#meetings.delete(streamId)) return;
        link.break(new ClusterError('UNAVAILABLE', 'the other node did not connect'));
        arrive(undefined);
      });
    } else {
      meeting.arrive(own);
      arrive(meeting.first);
      if (link.isOver) failEnd(own, cancelled());
    }
    return Promise.resolve(this.#streamOf(own, peer, link));
  }

  #streamOf(own: End, peer: Promise<End | undefined>, link: SimStream): NodeStream {
    const post = (fn: (other: End) => void): void =>
      void peer.then((other) => {
        if (other !== undefined && own.process.isAlive)
          link.send(other.side, () => other.process.deliver(() => fn(other), link));
      });
    return {
      incoming: own.incoming,
      send: async (message) => {
        await sleep(own.process.clock, this.#random.below(this.#messageMsMax));
        if (own.error !== undefined) throw own.error;
        post((other) => other.incoming.tryPush(message));
      },
      end: () => post((other) => other.incoming.end()),
      fail: (error) => {
        failEnd(own, error);
        post((other) => failEnd(other, error));
      },
    };
  }
}

function failEnd(end: End, error: unknown): void {
  end.error ??= error;
  end.incoming.abort(error);
}
