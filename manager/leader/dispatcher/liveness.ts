/**
 * Tells lost nodes from slow ones. A node is lost when it has been silent for its grace period, with three exceptions: time
 * in which this process stalled does not count (Lifeguard's local health), a node whose heartbeats the network often delays
 * has a longer grace period (as with phi accrual), and a host whose kernel answers gets more time. None of them applies to a
 * nearby host that loses power.
 */
import type { Clock, Ms, Timer } from '#lib';
import { NetworkDelays } from './network-delays.ts';
import { StallMeter } from './stall-meter.ts';

export interface LivenessOptions {
  readonly clock: Clock;
  /** Whether the kernel of the node's host answers now. Never rejects. */
  readonly probe: (nodeId: string) => Promise<boolean>;
  /** The node has outlasted its grace period because its host answers, or it has been heard from again. */
  readonly onSlow: (nodeId: string, isSlow: boolean) => void;
  /** Called once per `watch`, which ends the watch. `isHostUp`: the node is given up although its host answers. */
  readonly onExpired: (nodeId: string, isHostUp: boolean) => void;
}

/** Times are on the clock of the `StallMeter`. */
interface Watched {
  graceMs: Ms;
  /** Applies from the next message on: until then the node may not know the new period. */
  nextGraceMs: Ms;
  lastSeenAt: Ms;
  /** The meter's total at the last message. */
  stalledMs: Ms;
  /** When the last probe that the host answered was started. */
  answeredAt: Ms;
  /** The node may be silent until this time. */
  excusedUntil: Ms;
  isSlow: boolean;
  /** The agent has stopped on purpose, so an answer of its host means nothing. */
  hasStopped: boolean;
  timer: Timer | undefined;
}

const restartMs: Ms = 120_000;
/** The longest silence of a node whose host answers. Its tasks may be as stuck as its daemon. */
const slowMaxMs: Ms = 45_000;
/** Probes start when this share of the grace period is left, so that they do not delay the decision. */
const probingShare = 1 / 3;

/** A message only updates fields; the timer checks them when it fires and is rearmed for the remaining time. */
export class Liveness {
  readonly #options: LivenessOptions;
  readonly #stalls: StallMeter;
  readonly #watched = new Map<string, Watched>();
  /** Outlive sessions, since a bad link also breaks those. */
  readonly #delays = new NetworkDelays();

  constructor(options: LivenessOptions) {
    this.#options = options;
    this.#stalls = new StallMeter(options.clock);
  }

  /** Starts now; replaces an earlier watch of the same node. */
  watch(nodeId: string, graceMs: Ms): void {
    this.#watched.get(nodeId)?.timer?.cancel();
    this.#stalls.start();
    this.#delays.restart(nodeId);
    const now = this.#stalls.runningMs();
    const watched: Watched = {
      graceMs,
      nextGraceMs: graceMs,
      lastSeenAt: now,
      stalledMs: this.#stalls.totalMs,
      answeredAt: -Infinity,
      excusedUntil: now,
      isSlow: false,
      hasStopped: false,
      timer: undefined,
    };
    this.#watched.set(nodeId, watched);
    this.#check(nodeId, watched);
  }

  /** The node has sent a message, at `sentAtMs` of its own monotonic clock; 0 = it does not say. */
  seen(nodeId: string, sentAtMs: Ms = 0): void {
    const watched = this.#watched.get(nodeId);
    if (watched === undefined) return;
    watched.lastSeenAt = this.#stalls.runningMs();
    watched.stalledMs = this.#stalls.totalMs;
    if (sentAtMs > 0) this.#delays.arrived(nodeId, sentAtMs, watched.lastSeenAt);
    if (watched.isSlow) this.#options.onSlow(nodeId, false);
    watched.isSlow = false;
    if (watched.nextGraceMs !== watched.graceMs) {
      watched.graceMs = watched.nextGraceMs;
      watched.timer?.cancel();
      this.#check(nodeId, watched);
    }
  }

  /** Changes the grace period of a watched node: a longer one applies now, a shorter one from the next message on. */
  setGrace(nodeId: string, graceMs: Ms): void {
    const watched = this.#watched.get(nodeId);
    if (watched === undefined) return;
    watched.nextGraceMs = graceMs;
    watched.graceMs = Math.max(watched.graceMs, graceMs);
  }

  /** The node's agent is restarting: it may be silent for two minutes, once, until the next `watch`. */
  excuse(nodeId: string): void {
    const watched = this.#watched.get(nodeId);
    if (watched !== undefined) watched.excusedUntil = this.#stalls.runningMs() + restartMs;
  }

  /** The node's agent has stopped, as in a shutdown: it only has its grace period, until the next `watch`. */
  stopped(nodeId: string): void {
    const watched = this.#watched.get(nodeId);
    if (watched !== undefined) watched.hasStopped = true;
  }

  forget(nodeId: string): void {
    this.#watched.get(nodeId)?.timer?.cancel();
    this.#watched.delete(nodeId);
    this.#delays.forget(nodeId);
  }

  clear(): void {
    for (const watched of this.#watched.values()) watched.timer?.cancel();
    this.#watched.clear();
    this.#delays.clear();
    this.#stalls.stop();
  }

  #check(nodeId: string, watched: Watched): void {
    const { clock, onSlow, onExpired } = this.#options;
    const now = this.#stalls.runningMs();
    const { lastSeenAt, answeredAt } = watched;
    const graceMs = Math.max(watched.graceMs, this.#delays.graceMs(nodeId, now));
    // After a stall of this process, agents need time to connect again.
    const reconnectMs = Math.min(graceMs, this.#stalls.totalMs - watched.stalledMs);
    const dueAt = Math.max(lastSeenAt + graceMs + reconnectMs, watched.excusedUntil);
    const expiresAt = Math.max(dueAt, Math.min(answeredAt + graceMs, lastSeenAt + slowMaxMs));
    if (now >= expiresAt) {
      this.#watched.delete(nodeId);
      onExpired(nodeId, answeredAt + graceMs > now);
      return;
    }
    if (now >= dueAt && !watched.isSlow) {
      watched.isSlow = true;
      onSlow(nodeId, true);
    }
    const stepMs = graceMs * probingShare;
    // Timers may fire a little early.
    const isProbing = dueAt - stepMs - now < 2;
    if (isProbing && !watched.hasStopped) void this.#probe(nodeId, watched, now);
    const nextAt = isProbing ? now + stepMs : dueAt - stepMs;
    const wakeAt = expiresAt - nextAt < 2 ? expiresAt : nextAt;
    watched.timer = clock.after(Math.max(1, wakeAt - now), () => this.#check(nodeId, watched));
  }

  async #probe(nodeId: string, watched: Watched, startedAt: Ms): Promise<void> {
    if (await this.#options.probe(nodeId))
      watched.answeredAt = Math.max(watched.answeredAt, startedAt);
  }
}
