/** Connections in the simulated cluster: Raft between managers, and sessions between agents and managers. */
import { ClusterError } from '#lib';
import type { AgentMessage, CallContext, ManagerMessage } from '#proto';
import { NodeRole, RaftJoinRequest, RaftLeaveRequest, SnapshotChunk } from '#proto';
import type { ManagerClient, SessionHandlers, SessionStream, WorkStream } from '#agent';
import type { ManagerAddresses } from '#agent';
import { storeVersion } from '#manager';
import type { Manager, ManagerTransport } from '#manager';
import type { MembershipClient } from '#manager/replication/join-group';
import { toSnapshotHeader, toWire } from '#manager/replication/raft-wire';
import type { MemberAddress } from '#manager/replication/raft-wire';
import { Channel } from '#manager/base/agent-requests/channel';
import type { MemberId, RaftMessage, SnapshotMeta } from 'raft-ts';
import type { ClusterNetwork, SimStream } from './cluster-network.ts';
import type { VirtualClock } from '#test/_support/virtual-clock';
import type { SimProcess } from './sim-process.ts';

const queueMax = 100_000;

/** The hosts as seen by the connections. */
export interface SimEndpoint {
  readonly id: string;
  readonly isManager: boolean;
  readonly address: string;
  readonly clock: VirtualClock;
  readonly network: ClusterNetwork;
  readonly process: SimProcess | undefined;
  readonly hasPower?: boolean;
  /** Undefined while it is not running. */
  readonly manager: Manager | undefined;
}

export interface Hosts {
  byAddress(address: string): SimEndpoint | undefined;
}

interface WorkStreams {
  openWork(
    host: SimEndpoint,
    process: SimProcess,
    leader: SimEndpoint,
    signal: AbortSignal,
  ): WorkStream;
}

export function callerContext(
  host: SimEndpoint,
  signal = new AbortController().signal,
): CallContext {
  const role = host.isManager ? NodeRole.MANAGER : NodeRole.WORKER;
  return { caller: { kind: 'node', nodeId: host.id, role }, address: host.address, signal };
}

function unavailable(address: string): ClusterError {
  return new ClusterError('UNAVAILABLE', `connection refused: ${address}`);
}

/** Opens an agent's sessions over streams that the simulation can cut. */
export class SimManagerClient implements ManagerClient {
  readonly #host: SimEndpoint;
  readonly #process: SimProcess;
  readonly #hosts: Hosts;
  readonly #addresses: ManagerAddresses;
  readonly #work: WorkStreams | undefined;
  /** The manager of the latest session. */
  #target: SimEndpoint | undefined;

  constructor(
    host: SimEndpoint,
    process: SimProcess,
    hosts: Hosts,
    addresses: ManagerAddresses,
    work?: WorkStreams,
  ) {
    this.#work = work;
    this.#host = host;
    this.#process = process;
    this.#hosts = hosts;
    this.#addresses = addresses;
  }

  openSession(handlers: SessionHandlers): SessionStream {
    const address = this.#addresses.pick();
    const target = this.#hosts.byAddress(address);
    this.#target = target;
    const stream = this.#host.network.open(this.#host.id, target?.id ?? address);
    const requests = new Channel<AgentMessage>(queueMax);
    let isClosed = false;
    const close = (error: unknown): void => {
      if (isClosed) return;
      isClosed = true;
      this.#addresses.failed(address, error);
      handlers.onClose(error);
    };
    stream.attach('client', {
      onClose: (error) => this.#process.deliver(() => close(error), stream),
    });
    stream.send('server', () => this.#accept(target, stream, requests, address));
    const receive = (message: ManagerMessage): void => {
      if (isClosed) return;
      if (message.body?.kind === 'session') {
        this.#addresses.update(message.body.session.managerAddresses);
        this.#addresses.worked(address);
      }
      handlers.onMessage(message);
    };
    this.#receivers.set(stream, (message) => this.#process.deliver(() => receive(message), stream));
    return {
      send: (message) => {
        if (!isClosed) stream.send('server', () => requests.tryPush(message));
      },
      close: () => {
        if (isClosed) return;
        isClosed = true;
        stream.end('client', new ClusterError('CANCELLED', 'the agent closed the session'));
      },
    };
  }

  readonly #receivers = new WeakMap<SimStream, (message: ManagerMessage) => void>();

  openWork(signal: AbortSignal): WorkStream {
    if (this.#work === undefined || this.#target === undefined)
      throw new ClusterError('UNIMPLEMENTED', 'not simulated');
    return this.#work.openWork(this.#host, this.#process, this.#target, signal);
  }

  /** The manager's side of the stream. */
  #accept(
    target: SimEndpoint | undefined,
    stream: SimStream,
    requests: Channel<AgentMessage>,
    address: string,
  ): void {
    const server = target?.process;
    const manager = target?.manager;
    if (server?.isAlive !== true || manager === undefined) {
      stream.end('server', unavailable(address));
      return;
    }
    const controller = new AbortController();
    stream.attach('server', {
      onClose: (error) =>
        server.deliver(() => {
          controller.abort(error);
          requests.end();
        }),
    });
    server.deliver(() => {
      const context = callerContext(this.#host, controller.signal);
      void this.#serve(server, stream, () =>
        manager.handlers.dispatcher.session(requests, context),
      );
    });
  }

  async #serve(
    server: SimProcess,
    stream: SimStream,
    answer: () => AsyncIterable<ManagerMessage>,
  ): Promise<void> {
    const receive = this.#receivers.get(stream);
    let error: unknown = new ClusterError('UNAVAILABLE', 'the manager closed the session');
    try {
      for await (const message of answer()) {
        if (!server.isAlive) return;
        stream.send('client', () => receive?.(message));
      }
    } catch (thrown) {
      error = thrown;
    }
    if (server.isAlive) stream.end('server', error);
  }
}

/** Only Raft messages can be lost when a link is cut. */
export function simTransport(
  host: SimEndpoint,
  process: SimProcess,
  hosts: Hosts,
  addressOf: (id: MemberId) => MemberAddress | undefined,
): ManagerTransport {
  const { clock, network } = host;
  const reach = (address: string): SimEndpoint | undefined => {
    const target = hosts.byAddress(address);
    return target === undefined || network.isCut(host.id, target.id) ? undefined : target;
  };
  const post = (address: string, message: RaftMessage): void => {
    clock.after(network.delayMs(), () => {
      const target = process.isAlive ? reach(address) : undefined;
      const receiver = target?.process;
      receiver?.deliver(() => {
        const { caller } = callerContext(host);
        // As on a real link, the sender does not notice that the message was rejected.
        try {
          target?.manager?.handlers.raftTransport.receive({ messages: [toWire(message)] }, caller);
        } catch (error) {
          if (!(error instanceof ClusterError)) throw error;
        }
      });
    });
  };
  return {
    send: (message) => {
      const address = addressOf(message.to)?.address;
      if (address !== undefined && process.isAlive) post(address, message);
    },
    sendSnapshot: async (header, meta, chunks) => {
      await clock.wait(network.delayMs());
      const manager = reach(addressOf(header.to)?.address ?? '')?.manager;
      if (manager === undefined) throw unavailable('unknown manager');
      const parts = snapshotParts(header, meta, chunks);
      await process.guard(
        manager.handlers.raftTransport.installSnapshot(parts, callerContext(host)),
      );
    },
    isAlive: async (id) => {
      await process.guard(clock.wait(1));
      return reach(addressOf(id)?.address ?? '')?.manager !== undefined;
    },
    probe: async (address) => {
      await clock.wait(network.delayMs());
      if (reach(address)?.manager === undefined) throw unavailable(address);
    },
    close: () => undefined,
  };
}

/** Forwards calls to the leader, as the daemon does. */
export function simMembershipClient(
  host: SimEndpoint,
  process: SimProcess,
  hosts: Hosts,
): MembershipClient {
  const { clock, network } = host;
  const leaderAt = (address: string): SimEndpoint => {
    const asked = hosts.byAddress(address);
    const leader =
      asked?.manager?.isLeader() === true ? address : asked?.manager?.leader()?.address;
    const target = leader === undefined ? undefined : hosts.byAddress(leader);
    if (target?.manager === undefined || network.isCut(host.id, target.id))
      throw unavailable(address);
    return target;
  };
  return {
    join: async (address, self, raftId) => {
      await clock.wait(network.delayMs());
      const request = RaftJoinRequest.create({ address: self, raftId, storeVersion });
      const membership = leaderAt(address).manager?.handlers.raftMembership;
      if (membership === undefined) throw unavailable(address);
      return process.guard(membership.join(request, callerContext(host)));
    },
    report: async (address) => {
      await clock.wait(network.delayMs());
      const target = hosts.byAddress(address);
      const membership = target?.manager?.handlers.raftMembership;
      if (membership === undefined || network.isCut(host.id, target?.id ?? host.id))
        throw unavailable(address);
      return process.guard(membership.getManagerReport({}, callerContext(host)));
    },
    leave: async (address, force) => {
      await clock.wait(network.delayMs());
      const membership = leaderAt(address).manager?.handlers.raftMembership;
      if (membership === undefined) throw unavailable(address);
      const request = RaftLeaveRequest.create({ force });
      return process.guard(membership.leave(request, callerContext(host)));
    },
  };
}

async function* snapshotParts(
  header: RaftMessage,
  meta: SnapshotMeta,
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<SnapshotChunk> {
  const first = toSnapshotHeader(header, meta);
  yield SnapshotChunk.create({ part: { kind: 'header', header: first } });
  for await (const chunk of chunks) yield SnapshotChunk.create({ part: { kind: 'chunk', chunk } });
}
