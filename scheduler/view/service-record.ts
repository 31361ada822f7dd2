/** One service in the view: where its tasks are, and where they failed recently. */
import type { Ms } from '#lib';

/**
 * A node where this many tasks of one service version failed within `failureWindowMs` is used last.
 */
export const failuresMax = 5;
export const failureWindowMs: Ms = 5 * 60_000;

/** A task that is meant to run. */
export interface SlotHolder {
  readonly nodeId: string;
  readonly slot: number;
  readonly specVersion: number;
}

/** Owned and changed by ClusterView only. */
export class ServiceRecord {
  /** Tasks that are meant to run, by node; no zeros. */
  readonly taskCounts = new Map<string, number>();
  /**
   * Failure times by node, for `failureVersion` only; up to `failuresMax` per node, oldest first.
   */
  readonly #failures = new Map<string, Ms[]>();
  #failureVersion = 0;
  /** By slot; no empty lists. A slot has two holders during a start-first update. */
  readonly #holders = new Map<number, readonly SlotHolder[]>();

  /** `change` is 1 or -1. */
  count(holder: SlotHolder, change: 1 | -1): void {
    const { nodeId, slot } = holder;
    const count = (this.taskCounts.get(nodeId) ?? 0) + change;
    if (count > 0) this.taskCounts.set(nodeId, count);
    else this.taskCounts.delete(nodeId);
    if (slot === 0) return;
    const before = this.#holders.get(slot) ?? [];
    const after = change > 0 ? [...before, holder] : before.filter((one) => one !== holder);
    if (after.length > 0) this.#holders.set(slot, after);
    else this.#holders.delete(slot);
  }

  /** By node, the number of tasks of other versions that stop once `tasks` have taken their slots. */
  replacedBy(tasks: readonly Omit<SlotHolder, 'nodeId'>[]): ReadonlyMap<string, number> {
    const counts = new Map<string, number>();
    for (const { slot, specVersion } of tasks)
      for (const old of this.#holders.get(slot) ?? [])
        if (old.specVersion !== specVersion)
          counts.set(old.nodeId, (counts.get(old.nodeId) ?? 0) + 1);
    return counts;
  }

  /** Records a failure. A newer service version starts from zero. */
  failed(nodeId: string, specVersion: number, atMs: Ms): void {
    if (specVersion < this.#failureVersion) return;
    if (specVersion > this.#failureVersion) {
      this.#failures.clear();
      this.#failureVersion = specVersion;
    }
    const times = this.#failures.get(nodeId) ?? [];
    times.push(atMs);
    times.sort((a, b) => a - b);
    if (times.length > failuresMax) times.shift();
    this.#failures.set(nodeId, times);
  }

  /** Whether tasks of this version keep failing on the node. */
  isFaulty(nodeId: string, specVersion: number, nowMs: Ms): boolean {
    if (this.#failures.size === 0 || specVersion !== this.#failureVersion) return false;
    const times = this.#failures.get(nodeId);
    const oldest = times?.[0];
    if (times === undefined || oldest === undefined) return false;
    const newest = times[times.length - 1] ?? oldest;
    if (newest <= nowMs - failureWindowMs) this.#failures.delete(nodeId);
    return times.length >= failuresMax && oldest > nowMs - failureWindowMs;
  }

  get isEmpty(): boolean {
    return this.taskCounts.size === 0 && this.#failures.size === 0;
  }
}
