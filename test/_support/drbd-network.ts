/** The connections between simulated DRBD devices. Each side notices a broken one at its own time. */
import type { Clock, Random } from '#lib';
import { Link } from './drbd-device.ts';
import type { DrbdDevice, Socket } from './drbd-device.ts';

export interface DrbdEndpoint {
  readonly nodeId: string;
  readonly device: DrbdDevice | undefined;
  /** The node that it connects to. */
  readonly peerId: string;
}

interface End {
  readonly host: DrbdEndpoint;
  readonly device: DrbdDevice;
  readonly socket: Socket;
  readonly outbox: ((peer: DrbdDevice) => void)[];
  isSending: boolean;
  isWaiting: boolean;
}

const isOpen = ({ host, device, socket }: End): boolean =>
  host.device === device && device.socket === socket;

export class DrbdNetwork {
  readonly hosts: DrbdEndpoint[] = [];
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #reaches: (fromId: string, toId: string) => boolean;
  readonly #dialing = new Set<DrbdEndpoint>();
  #connections: (readonly [End, End])[] = [];

  constructor(clock: Clock, random: Random, reaches: (fromId: string, toId: string) => boolean) {
    this.#clock = clock;
    this.#random = random;
    this.#reaches = reaches;
  }

  /** To be called after every change of a device, a host or what reaches what. */
  changed(): void {
    this.#connections = this.#connections.filter((ends) => ends.some(isOpen));
    for (const [a, b] of this.#connections) {
      this.#watch(a, b);
      this.#watch(b, a);
    }
    for (const host of this.hosts) {
      if (this.#dialing.has(host) || this.#partnerOf(host) === undefined) continue;
      this.#dialing.add(host);
      this.#clock.after(100 + this.#random.below(3_000), () => {
        this.#dialing.delete(host);
        const partner = this.#partnerOf(host);
        if (partner !== undefined) this.#connect(host, partner);
      });
    }
  }

  #isClear({ nodeId: a }: DrbdEndpoint, { nodeId: b }: DrbdEndpoint): boolean {
    return this.#reaches(a, b) && this.#reaches(b, a);
  }

  #partnerOf(host: DrbdEndpoint): DrbdEndpoint | undefined {
    const listens = ({ device }: DrbdEndpoint): boolean => device?.state.link === Link.WFConnection;
    if (!listens(host)) return undefined;
    const other = this.hosts.find(({ nodeId }) => nodeId === host.peerId);
    const isMutual = other?.peerId === host.nodeId && listens(other);
    return isMutual && this.#isClear(host, other) ? other : undefined;
  }

  #connect(first: DrbdEndpoint, second: DrbdEndpoint): void {
    const endOf = (host: DrbdEndpoint, device: DrbdDevice, send: () => void): End => {
      const outbox: End['outbox'] = [];
      const socket: Socket = {
        winsTies: host === first,
        send(receive) {
          outbox.push(receive);
          send();
        },
        close: () => socket.send((peer) => peer.lose()),
      };
      return { host, device, socket, outbox, isSending: false, isWaiting: false };
    };
    if (first.device === undefined || second.device === undefined) return;
    const a: End = endOf(first, first.device, () => this.#send(a, b));
    const b: End = endOf(second, second.device, () => this.#send(b, a));
    a.device.greet(a.socket, b.device);
    b.device.greet(b.socket, a.device);
    this.#connections.push([a, b]);
  }

  #send(from: End, to: End): void {
    if (from.isSending || from.outbox.length === 0) return;
    from.isSending = true;
    this.#clock.after(1 + this.#random.below(this.#random.below(8) === 0 ? 300 : 10), () => {
      from.isSending = false;
      if (!this.#reaches(from.host.nodeId, to.host.nodeId)) return;
      const receive = from.outbox.shift();
      if (isOpen(to)) receive?.(to.device);
      this.#send(from, to);
    });
  }

  /** A side whose pings get no answer gives up. */
  #watch(own: End, other: End): void {
    const isAnswered = (): boolean => isOpen(other) && this.#isClear(own.host, other.host);
    this.#send(own, other);
    if (own.isWaiting || !isOpen(own) || isAnswered()) return;
    own.isWaiting = true;
    const spreadMs = this.#random.below(6) === 0 ? 27_000 : 3_000;
    this.#clock.after(3_000 + this.#random.below(spreadMs), () => {
      own.isWaiting = false;
      if (isOpen(own) && !isAnswered()) own.device.lose();
    });
  }
}
