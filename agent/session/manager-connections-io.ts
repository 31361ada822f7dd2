import type { Socket } from 'node:net';
import type { Logger, Ms } from '#lib';
import { ClusterError, Ending, isErrorCode, messageOf } from '#lib';
import { AgentMessage, DispatcherService, FrameReader, ManagerMessage, frameOf } from '#proto';
import type { FindBlobRequest, FindBlobResponse, SessionEnd, WorkDown, WorkUp } from '#proto';
import { callDuplex, callUnary, fromStatus, writeTo } from '#proto/rpc';
import type { grpc } from '#proto/rpc';
import type { ManagerAddresses } from './manager-addresses.ts';
import { tryNext } from './session-port.ts';
import type { ManagerClient, SessionHandlers, SessionStream, WorkStream } from './session-port.ts';

/** Unsent bytes for a manager that does not read; if there are more, the session is closed. */
const unsentBytesMax = 16 << 20;
/** A powered-off host never responds. Long enough for one lost packet, and shorter than a new leader's grace period. */
const connectDeadlineMs: Ms = 1_500;
/** After a close, pending messages get this long to be flushed. */
const closeDeadlineMs: Ms = 5_000;
/** The leader may have to ask several nodes. */
const findDeadlineMs: Ms = 15_000;

export interface ManagerConnectionsOptions {
  /** Updated by each session with the addresses that its manager sends. */
  readonly addresses: ManagerAddresses;
  /** A shared channel to `address`, owned by the caller. */
  readonly channelFor: (address: string) => grpc.Client;
  /** Starts a new connection to `address` for one session. */
  readonly sessionSocketFor: (address: string) => Socket;
  readonly log: Logger;
}

/** Connects the agent to the managers: one TLS connection for the session, gRPC for work requests. */
export class ManagerConnections implements ManagerClient {
  readonly #options: ManagerConnectionsOptions;
  /** The manager of the current session; work streams go there too. */
  #address = '';

  constructor(options: ManagerConnectionsOptions) {
    this.#options = options;
  }

  /** Address of the current or last session; empty before the first one. */
  get address(): string {
    return this.#address;
  }

  openSession(handlers: SessionHandlers): SessionStream {
    const { addresses, sessionSocketFor, log } = this.#options;
    const address = addresses.pick();
    log.debug('opening session', { address });
    this.#address = address;
    const socket = sessionSocketFor(address);
    const reader = new FrameReader();
    let isOver = false;
    const end = (error: ClusterError): void => {
      if (isOver) return;
      isOver = true;
      addresses.failed(address, error);
      socket.destroy();
      handlers.onClose(error);
    };
    const take = (message: ManagerMessage): void => {
      const { body } = message;
      if (body?.kind === 'end') {
        end(errorOf(body.end));
        return;
      }
      if (body?.kind === 'session') {
        addresses.update(body.session.managerAddresses);
        addresses.worked(address);
      }
      handlers.onMessage(message);
    };
    const unreached = (why: string, cause?: unknown): void => {
      const details: Record<string, string> = addresses.known.length > 1 ? tryNext : {};
      end(new ClusterError('UNAVAILABLE', why, { details, cause }));
    };
    let isConnected = false;
    // A busy event loop runs overdue timers before it notices that the connection was established.
    const onSilence = (): void =>
      void setImmediate(() => {
        if (!isConnected) unreached(`${address} does not answer`);
      });
    socket.setTimeout(connectDeadlineMs, onSilence);
    socket.once('connect', () => {
      isConnected = true;
      socket.setTimeout(0, onSilence);
    });
    socket.setNoDelay(true);
    socket.on('data', (piece: Uint8Array) => {
      try {
        for (const frame of reader.read(piece)) if (!isOver) take(ManagerMessage.decode(frame));
      } catch (error) {
        end(new ClusterError('INTERNAL', messageOf(error), { cause: error }));
      }
    });
    socket.on('error', (cause) => {
      if (isConnected) end(new ClusterError('UNAVAILABLE', messageOf(cause), { cause }));
      else unreached(messageOf(cause), cause);
    });
    socket.on('close', () =>
      end(new ClusterError('UNAVAILABLE', 'the manager closed the session')),
    );
    return {
      send: (message) => {
        if (isOver) return;
        socket.write(frameOf(AgentMessage.encode(message)));
        if (socket.writableLength > unsentBytesMax)
          end(new ClusterError('LIMIT_EXCEEDED', 'the manager does not read from the session'));
      },
      close: () => {
        if (isOver) return;
        isOver = true;
        // The manager may have stopped responding: the next session goes to another one.
        addresses.failed(address, undefined);
        socket.end();
        socket.setTimeout(closeDeadlineMs, () => socket.destroy());
      },
    };
  }

  openWork(signal: AbortSignal): WorkStream {
    const channel = this.#options.channelFor(this.#address);
    const call = callDuplex(channel, DispatcherService.work, { signal });
    const over = new Ending();
    const end = (error: unknown): void => over.end(fromStatus(error));
    call.on('error', end);
    call.on('close', () => end(new ClusterError('CANCELLED', 'the manager closed the stream')));
    return {
      send: (message: WorkUp) => over.orEnd(writeTo(call, message)),
      incoming: incoming(call),
      close: () => {
        call.end();
      },
    };
  }

  async findBlob(request: FindBlobRequest, signal: AbortSignal): Promise<FindBlobResponse> {
    const channel = this.#options.channelFor(this.#address);
    const limits = { deadlineMs: findDeadlineMs, signal };
    return await callUnary(channel, DispatcherService.findBlob, request, limits);
  }
}

function errorOf({ code, message, details }: SessionEnd): ClusterError {
  return new ClusterError(isErrorCode(code) ? code : 'INTERNAL', message, {
    details: { ...details },
  });
}

/** The call stays open when the iteration ends: the response may still have to be sent. */
async function* incoming(
  call: grpc.ClientDuplexStream<WorkUp, WorkDown>,
): AsyncGenerator<WorkDown> {
  try {
    for await (const message of call.iterator({ destroyOnReturn: false }))
      yield message as WorkDown;
  } catch (error) {
    throw fromStatus(error);
  }
}
