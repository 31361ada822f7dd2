import { durationBuckets } from '#lib';
import type { Histogram, Ms, Timer } from '#lib';
import type { DeferredStopsOptions } from './deferred-stops.ts';

interface Drain {
  readonly beganAtMs: Ms;
  readonly timer: Timer;
  /** The ingress nodes that have not reported the task as drained. */
  readonly waitingFor: Set<string>;
}

/**
 * Defers the stop of a task until the proxies have finished its requests. A proxy outlives its agent, so a node without a
 * session is waited for too, until it is DOWN.
 */
export class RequestDrains {
  readonly #options: DeferredStopsOptions;
  readonly #delays: Histogram;
  readonly #drains = new Map<string, Drain>();
  readonly #unpublished = new Set<string>();

  constructor(options: DeferredStopsOptions) {
    this.#options = options;
    this.#delays = options.metrics.histogram(
      'tessera_dispatcher_request_drain_seconds',
      'Time for which task stops were deferred until the proxies had finished their requests.',
      durationBuckets,
      ['outcome'],
    );
  }

  has(taskId: string): boolean {
    return this.#drains.has(taskId);
  }

  begin(taskId: string, nodeIds: readonly string[], waitMaxMs: Ms): void {
    if (this.#drains.has(taskId) || nodeIds.length === 0) return;
    const { clock } = this.#options;
    const timer = clock.after(waitMaxMs, () => this.#end(taskId, 'late'));
    this.#drains.set(taskId, { beganAtMs: clock.monotonic(), timer, waitingFor: new Set(nodeIds) });
    this.#unpublished.add(taskId);
  }

  /** The tasks whose drain has begun since the last call. */
  takeUnpublished(): readonly string[] {
    const ids = [...this.#unpublished];
    this.#unpublished.clear();
    return ids;
  }

  /** The published drains that wait for this node. */
  awaiting(nodeId: string): readonly string[] {
    return [...this.#drains].flatMap(([id, { waitingFor }]) =>
      waitingFor.has(nodeId) && !this.#unpublished.has(id) ? id : [],
    );
  }

  drained(nodeId: string, taskIds: Iterable<string>): void {
    for (const id of taskIds) {
      const waitingFor = this.#drains.get(id)?.waitingFor;
      if (waitingFor?.delete(nodeId) === true && waitingFor.size === 0) this.#end(id, 'drained');
    }
  }

  /** The node is lost, or runs no proxy any more. */
  giveUp(nodeId: string): void {
    this.drained(nodeId, [...this.#drains.keys()]);
  }

  /** The task has exited, or its node is lost. */
  cancel(taskId: string): void {
    this.#end(taskId, 'gone');
  }

  clear(): void {
    for (const { timer } of this.#drains.values()) timer.cancel();
    this.#drains.clear();
    this.#unpublished.clear();
  }

  #end(taskId: string, outcome: 'drained' | 'late' | 'gone'): void {
    const drain = this.#drains.get(taskId);
    if (drain === undefined) return;
    drain.timer.cancel();
    this.#drains.delete(taskId);
    this.#unpublished.delete(taskId);
    this.#delays.observe((this.#options.clock.monotonic() - drain.beganAtMs) / 1000, { outcome });
    this.#options.release(taskId);
  }
}
