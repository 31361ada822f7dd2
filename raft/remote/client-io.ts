import type { Socket } from 'node:net';
import type { Clock } from '../ports.ts';
import type { ProposeOutcome, RejectReason } from '../types.ts';
import { remoteDefaults } from './limits.ts';
import type { RemoteOptions } from './limits.ts';
import { writeTogether } from './socket-io.ts';
import { decodeOutcome, frame, FrameCutter, OUTCOME_BYTES_MAX } from './wire.ts';

interface Waiting {
  readonly bytes: number;
  readonly dueMs: number;
  readonly resolve: (outcome: ProposeOutcome) => void;
}

/**
 * Proposes entries from another process, over a socket to a member that calls `serveProposals`. Proposals are
 * pipelined, in custom frames: for small entries a grpc-js call costs more than the replication. The caller has to
 * reconnect, and to follow the leader, which `not-leader` outcomes name.
 */
export class ProposalClient {
  readonly #socket: Socket;
  readonly #clock: Clock;
  readonly #limits: Required<RemoteOptions>;
  /** Pending proposals by number, oldest first. */
  readonly #waiting = new Map<number, Waiting>();
  #waitingBytes = 0;
  #number = 0;
  #alarm: { cancel(): void } | undefined;
  #isEnded = false;

  /** The socket may still be connecting. It is destroyed after an invalid answer. */
  constructor(socket: Socket, clock: Clock, options: RemoteOptions = {}) {
    this.#socket = socket;
    this.#clock = clock;
    this.#limits = { ...remoteDefaults, ...options };
    const cutter = new FrameCutter(OUTCOME_BYTES_MAX);
    socket.on('data', (piece: Uint8Array) => {
      try {
        for (const { number, body } of cutter.cut(piece)) this.#settle(number, decodeOutcome(body));
      } catch (error) {
        socket.destroy(error as Error);
      }
    });
    socket.on('error', () => socket.destroy());
    socket.on('close', () => this.#end());
  }

  /**
   * Like `RaftNode.propose`; never rejects. Additional outcomes: `rejected` without being sent (`too-large`, `queue-full`, or
   * `stopped` if the connection is closed), and `unknown` if there is no answer within `timeoutMs` or the connection closes.
   */
  propose(data: Uint8Array): Promise<ProposeOutcome> {
    const reason = this.#refusal(data.length);
    if (reason !== null) return Promise.resolve({ kind: 'rejected', reason, leaderId: 0 });
    const number = (this.#number = (this.#number + 1) >>> 0);
    writeTogether(this.#socket, frame(number, data));
    this.#waitingBytes += data.length;
    const dueMs = this.#clock.monotonic() + this.#limits.timeoutMs;
    return new Promise((resolve) => {
      this.#waiting.set(number, { bytes: data.length, dueMs, resolve });
      this.#alarm ??= this.#clock.after(this.#limits.timeoutMs, () => this.#sweep());
    });
  }

  /** Closes the connection; pending proposals are `unknown`. */
  close(): void {
    this.#socket.destroy();
    this.#end();
  }

  #refusal(bytes: number): RejectReason | null {
    const { entryBytesMax, unansweredMax, unansweredBytesMax } = this.#limits;
    if (this.#isEnded || this.#socket.destroyed) return 'stopped';
    if (bytes > entryBytesMax) return 'too-large';
    const isFull =
      this.#waiting.size >= unansweredMax || this.#waitingBytes + bytes > unansweredBytesMax;
    return isFull ? 'queue-full' : null;
  }

  /** Ignored if the proposal has timed out. */
  #settle(number: number, outcome: ProposeOutcome): void {
    const one = this.#waiting.get(number);
    if (one === undefined) return;
    this.#waiting.delete(number);
    this.#waitingBytes -= one.bytes;
    one.resolve(outcome);
  }

  /** All proposals have the same timeout, so the oldest one expires first. */
  #sweep(): void {
    this.#alarm = undefined;
    const now = this.#clock.monotonic();
    for (const [number, { dueMs }] of this.#waiting) {
      if (dueMs > now) {
        this.#alarm = this.#clock.after(dueMs - now, () => this.#sweep());
        return;
      }
      this.#settle(number, { kind: 'unknown', reason: 'timeout' });
    }
  }

  #end(): void {
    this.#isEnded = true;
    this.#alarm?.cancel();
    this.#alarm = undefined;
    for (const number of [...this.#waiting.keys()])
      this.#settle(number, {
        kind: 'unknown',
        reason: 'the connection was closed before the answer',
      });
  }
}
