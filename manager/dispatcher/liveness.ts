import type { Clock, Ms, Timer } from '#lib';

interface Watched {
  graceMs: Ms;
  /** Applies from the next message on: until then the node may not know the new period. */
  nextGraceMs: Ms;
  lastSeenAt: Ms;
  /** The node may be silent until this time. */
  excusedUntil: Ms;
  dueAt: Ms;
  timer: Timer;
}

/**
 * A check that runs late by more than this (ms) means that this process was stalled: messages may be
 * unread, so the node gets another third of its grace period.
 */
const stallMs = 200;
const restartMs: Ms = 120_000;

const expiryOf = ({ lastSeenAt, graceMs, excusedUntil }: Watched): Ms =>
  Math.max(lastSeenAt + graceMs, excusedUntil);

/**
 * Detects nodes that sent nothing within their grace period. A message only updates a field; the timer
 * checks it when it fires and is rearmed for the remaining time.
 */
export class Liveness {
  readonly #clock: Clock;
  readonly #onExpired: (nodeId: string) => void;
  readonly #watched = new Map<string, Watched>();

  /** `onExpired` is called once per `watch`, which ends the watch. */
  constructor(clock: Clock, onExpired: (nodeId: string) => void) {
    this.#clock = clock;
    this.#onExpired = onExpired;
  }

  /** Starts now; replaces an earlier watch of the same node. */
  watch(nodeId: string, graceMs: Ms): void {
    this.forget(nodeId);
    const now = this.#clock.monotonic();
    const watched: Watched = {
      graceMs,
      nextGraceMs: graceMs,
      lastSeenAt: now,
      excusedUntil: now,
      dueAt: now + graceMs,
      timer: this.#clock.after(graceMs, () => this.#check(nodeId, watched)),
    };
    this.#watched.set(nodeId, watched);
  }

  /** The node has sent a message. */
  seen(nodeId: string): void {
    const watched = this.#watched.get(nodeId);
    if (watched === undefined) return;
    watched.lastSeenAt = this.#clock.monotonic();
    if (watched.nextGraceMs !== watched.graceMs) {
      watched.graceMs = watched.nextGraceMs;
      watched.timer.cancel();
      this.#arm(nodeId, watched);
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
    if (watched !== undefined) watched.excusedUntil = this.#clock.monotonic() + restartMs;
  }

  forget(nodeId: string): void {
    this.#watched.get(nodeId)?.timer.cancel();
    this.#watched.delete(nodeId);
  }

  clear(): void {
    for (const watched of this.#watched.values()) watched.timer.cancel();
    this.#watched.clear();
  }

  #check(nodeId: string, watched: Watched): void {
    const now = this.#clock.monotonic();
    const lateMs = now - watched.dueAt;
    if (lateMs > stallMs)
      watched.lastSeenAt = Math.max(watched.lastSeenAt, now - (2 * watched.graceMs) / 3);
    if (expiryOf(watched) > now) {
      this.#arm(nodeId, watched);
      return;
    }
    this.#watched.delete(nodeId);
    this.#onExpired(nodeId);
  }

  #arm(nodeId: string, watched: Watched): void {
    const now = this.#clock.monotonic();
    const leftMs = Math.max(0, expiryOf(watched) - now);
    watched.dueAt = now + leftMs;
    watched.timer = this.#clock.after(leftMs, () => this.#check(nodeId, watched));
  }
}
