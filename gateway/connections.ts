import type { Clock, Timer } from '#lib';
import type { Limits } from './options.ts';

interface Connection {
  readonly host: string;
  readonly close: () => void;
  /** Set while it is unauthenticated. */
  deadline: Timer | undefined;
}

/** The open connections, by the client's host:port. Authenticated ones do not count towards the limits of the others. */
export class Connections {
  readonly #clock: Clock;
  readonly #limits: Limits;
  readonly #all = new Map<string, Connection>();
  readonly #unauthenticatedByHost = new Map<string, number>();
  #unauthenticated = 0;

  constructor(clock: Clock, limits: Limits) {
    this.#clock = clock;
    this.#limits = limits;
  }

  get count(): number {
    return this.#all.size;
  }

  /** False if a limit is reached. */
  admit(address: string, host: string, close: () => void): boolean {
    const limits = this.#limits;
    const ofHost = this.#unauthenticatedByHost.get(host) ?? 0;
    const isFull =
      this.#all.size >= limits.connections ||
      this.#unauthenticated >= limits.unauthenticated ||
      ofHost >= limits.unauthenticatedPerHost;
    if (isFull || this.#all.has(address)) return false;
    const deadline = this.#clock.after(limits.unauthenticatedMs, close);
    this.#all.set(address, { host, close, deadline });
    this.#unauthenticated++;
    this.#unauthenticatedByHost.set(host, ofHost + 1);
    return true;
  }

  /** Gives an unauthenticated connection its full time again, so that it is not closed while it loads a file of the page. */
  extend(address: string, ms = this.#limits.unauthenticatedMs): void {
    const connection = this.#all.get(address);
    if (connection?.deadline === undefined) return;
    connection.deadline.cancel();
    connection.deadline = this.#clock.after(ms, connection.close);
  }

  /** Idempotent. */
  setAuthenticated(address: string): void {
    const connection = this.#all.get(address);
    if (connection?.deadline === undefined) return;
    connection.deadline.cancel();
    connection.deadline = undefined;
    this.#unauthenticated--;
    const left = (this.#unauthenticatedByHost.get(connection.host) ?? 1) - 1;
    if (left === 0) this.#unauthenticatedByHost.delete(connection.host);
    else this.#unauthenticatedByHost.set(connection.host, left);
  }

  forget(address: string): void {
    this.setAuthenticated(address);
    this.#all.delete(address);
  }

  closeAll(): void {
    for (const { close } of this.#all.values()) close();
  }
}
