import type { Clock, Logger, Ms, Random, Timer } from '#lib';
import { backoffMs, messageOf } from '#lib';
import { Listener } from './listener-io.ts';
import type { OnMessage } from './listener-io.ts';

export interface ListenerSetOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  /** For logs; default: the name server. */
  readonly what?: string;
  readonly port: number;
  readonly onMessage: OnMessage;
  /** Listening on an address has failed. */
  readonly onFailure: () => void;
}

/** Backoff between attempts: the address exists only once its network's bridge is up. */
const retryMs = { baseMs: 20, maxMs: 1_000, jitter: 0.2 } as const;
/** Attempts before a missing address is logged. */
const quietAttemptsMax = 10;

/** State of one address: opening, open, or waiting for the next attempt. */
interface AddressState {
  listener: Listener | undefined;
  timer: Timer | undefined;
  isDropped: boolean;
}

/**
 * Listens on a set of addresses as soon as they exist. A socket survives the deletion of its bridge and works again when
 * another bridge gets the address.
 */
export class ListenerSet {
  readonly #options: ListenerSetOptions;
  readonly #states = new Map<string, AddressState>();

  constructor(options: ListenerSetOptions) {
    this.#options = options;
  }

  /** Addresses it is listening on. */
  get open(): readonly { readonly address: string; readonly port: number }[] {
    const open: { readonly address: string; readonly port: number }[] = [];
    for (const [address, { listener }] of this.#states)
      if (listener !== undefined) open.push({ address, port: listener.port });
    return open;
  }

  /** Replaces the set of addresses. */
  want(addresses: ReadonlySet<string>): void {
    for (const [address, state] of this.#states) {
      if (addresses.has(address)) continue;
      state.isDropped = true;
      state.timer?.cancel();
      state.listener?.close();
      this.#states.delete(address);
    }
    for (const address of addresses) {
      if (this.#states.has(address)) continue;
      const state: AddressState = { listener: undefined, timer: undefined, isDropped: false };
      this.#states.set(address, state);
      void this.#open(address, state, 1);
    }
  }

  async #open(address: string, state: AddressState, attempt: number): Promise<void> {
    const { port, onMessage } = this.#options;
    try {
      const listener = await Listener.open(address, port, onMessage, (error) => {
        if (state.listener !== listener) return;
        listener.close();
        state.listener = undefined;
        this.#retry(address, state, error, 1);
      });
      if (state.isDropped) listener.close();
      else state.listener = listener;
    } catch (error) {
      this.#retry(address, state, error, attempt);
    }
  }

  #retry(address: string, state: AddressState, error: unknown, attempt: number): void {
    if (state.isDropped) return;
    const { clock, random, log, onFailure, what = 'name server' } = this.#options;
    const isAbsent = hasErrno(error, 'EADDRNOTAVAIL');
    if (attempt === (isAbsent ? quietAttemptsMax : 1)) {
      onFailure();
      const reason = hasErrno(error, 'EADDRINUSE')
        ? 'the port is in use by another program on this host: configure it to listen on other addresses'
        : messageOf(error);
      log.warn(`${what} cannot listen on an address yet`, { address, reason });
    }
    const delayMs: Ms = backoffMs(retryMs, Math.min(attempt, 20), random);
    state.timer = clock.after(delayMs, () => void this.#open(address, state, attempt + 1));
  }
}

const hasErrno = (error: unknown, code: string): boolean =>
  error instanceof Error && (error as NodeJS.ErrnoException).code === code;
