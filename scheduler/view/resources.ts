/** Resource reservations against node capacity. */
import { reservationsOf } from '#proto';
import type { Resources, Task } from '#proto';
import type { Shortage } from '../filters/refusal.ts';

/** Resources reserved by a task; 0 or a missing kind: none. */
export interface Demand {
  readonly cpuNano: number;
  readonly memoryBytes: number;
  readonly pids: number;
  /** Generic resources by kind; undefined if none, the usual case. */
  readonly generic: readonly (readonly [string, number])[] | undefined;
}

/**
 * Assumed usage, for scores only, of a task without a reservation, so that such tasks do not pile
 * up.
 */
export const unsetCpuNano = 100_000_000;
export const unsetMemoryBytes = 200 * 2 ** 20;

export const noDemand: Demand = { cpuNano: 0, memoryBytes: 0, pids: 0, generic: undefined };

export function demandOf(task: Task): Demand {
  const reserved = reservationsOf(task.spec);
  if (reserved === undefined) return noDemand;
  const generic = Object.entries(reserved.generic).filter(([, count]) => count > 0);
  return {
    cpuNano: reserved.cpuNano,
    memoryBytes: reserved.memoryBytes,
    pids: reserved.pids,
    generic: generic.length === 0 ? undefined : generic,
  };
}

/** Total reservations of the tasks on one node. */
export class Reserved {
  cpuNano = 0;
  memoryBytes = 0;
  pids = 0;
  readonly generic = new Map<string, number>();
  /** The same for scores, where a task without reservations counts with the assumed usage. */
  readonly scored: { cpuNano: number; memoryBytes: number; readonly generic: Map<string, number> };

  constructor() {
    this.scored = { cpuNano: 0, memoryBytes: 0, generic: this.generic };
  }

  /** An independent copy. */
  copy(): Reserved {
    const copy = new Reserved();
    copy.cpuNano = this.cpuNano;
    copy.memoryBytes = this.memoryBytes;
    copy.pids = this.pids;
    for (const [kind, count] of this.generic) copy.generic.set(kind, count);
    copy.scored.cpuNano = this.scored.cpuNano;
    copy.scored.memoryBytes = this.scored.memoryBytes;
    return copy;
  }

  /** `sign` is 1 to add, -1 to take away. */
  add(demand: Demand, sign: 1 | -1): void {
    this.scored.cpuNano += sign * (demand.cpuNano || unsetCpuNano);
    this.scored.memoryBytes += sign * (demand.memoryBytes || unsetMemoryBytes);
    this.cpuNano += sign * demand.cpuNano;
    this.memoryBytes += sign * demand.memoryBytes;
    this.pids += sign * demand.pids;
    for (const [kind, count] of demand.generic ?? [])
      this.generic.set(kind, (this.generic.get(kind) ?? 0) + sign * count);
  }

  /**
   * Whether `demand` fits next to the existing reservations. Kinds that are not requested are
   * ignored.
   */
  hasCapacityFor(demand: Demand, capacity: Resources | undefined): boolean {
    if (demand === noDemand) return true;
    const fits = (amount: number, reserved: number, has: number | undefined): boolean =>
      amount === 0 || amount + reserved <= (has ?? 0);
    return (
      fits(demand.cpuNano, this.cpuNano, capacity?.cpuNano) &&
      fits(demand.memoryBytes, this.memoryBytes, capacity?.memoryBytes) &&
      // A node that reports no process limit has none.
      (!capacity?.pids || fits(demand.pids, this.pids, capacity.pids)) &&
      (demand.generic ?? []).every(([kind, count]) =>
        fits(count, this.generic.get(kind) ?? 0, capacity?.generic[kind]),
      )
    );
  }

  /** Resources that `demand` exceeds; empty if `hasCapacityFor` holds. */
  shortages(demand: Demand, capacity: Resources | undefined): readonly Shortage[] {
    const demands: (readonly [string, number, number, number])[] = [
      ['cpu', demand.cpuNano, this.cpuNano, capacity?.cpuNano ?? 0],
      ['memory', demand.memoryBytes, this.memoryBytes, capacity?.memoryBytes ?? 0],
    ];
    if (capacity?.pids) demands.push(['pids', demand.pids, this.pids, capacity.pids]);
    for (const [kind, count] of demand.generic ?? [])
      demands.push([kind, count, this.generic.get(kind) ?? 0, capacity?.generic[kind] ?? 0]);
    return demands
      .filter(([, need, reserved, has]) => need > 0 && need + reserved > has)
      .map(([name, need, reserved, has]) => ({
        name,
        need,
        have: Math.max(0, has - reserved),
        capacity: has,
      }));
  }
}

/** Whether the reservations of all `added` tasks fit next to those of the `present` ones. */
export function fitBeside(
  added: readonly Task[],
  present: readonly Task[],
  capacity: Resources | undefined,
): boolean {
  const reserved = new Reserved();
  for (const task of present) reserved.add(demandOf(task), 1);
  for (const demand of added.map(demandOf)) {
    if (!reserved.hasCapacityFor(demand, capacity)) return false;
    reserved.add(demand, 1);
  }
  return true;
}
