/**
 * All tasks by service and slot, updated from store events, so that no event scans a whole service.
 * Holds the store's own objects and never changes them.
 */
import { assert } from '#lib';
import type { Pacer } from '#lib';
import type { Task } from '#proto';
import type { ReadTransaction, StoreEvent } from '../../store/types.ts';
import { bySuccession, isFilled, slotKeyOf } from '../../base/tasks/slot.ts';
import type { Slot } from '../../base/tasks/slot.ts';

interface SlotRecord extends Slot {
  readonly tasks: Task[];
}

interface ServiceSlots {
  readonly slots: Map<string, SlotRecord>;
  /** Slots with a task that is not marked for removal. */
  filledCount: number;
}

const noSlots: ReadonlyMap<string, Slot> = new Map();

export class TaskIndex {
  readonly #services = new Map<string, ServiceSlots>();

  /** Reloads everything from an immutable state. */
  async load(tx: ReadTransaction, pacer: Pacer, signal: AbortSignal): Promise<void> {
    this.#services.clear();
    for (const task of tx.list('task')) {
      this.#add(task);
      if (pacer.shouldYield()) await pacer.yield(signal);
    }
    for (const { slots } of this.#services.values())
      for (const slot of slots.values()) {
        if (slot.tasks.length > 1) slot.tasks.sort(bySuccession);
        if (pacer.shouldYield()) await pacer.yield(signal);
      }
  }

  apply(event: StoreEvent): void {
    if (event.table !== 'task') return;
    if (event.kind === 'create') this.#add(event.object);
    else if (event.kind === 'update') this.#replace(event.object);
    else this.#remove(event.object);
  }

  /** Ids of services with tasks, including removed services. */
  serviceIds(): Iterable<string> {
    return this.#services.keys();
  }

  slots(serviceId: string): ReadonlyMap<string, Slot> {
    return this.#services.get(serviceId)?.slots ?? noSlots;
  }

  slot(serviceId: string, key: string): Slot | undefined {
    return this.#services.get(serviceId)?.slots.get(key);
  }

  /** Number of slots with a task that is not marked for removal. */
  filledCount(serviceId: string): number {
    return this.#services.get(serviceId)?.filledCount ?? 0;
  }

  #add(task: Task): void {
    let service = this.#services.get(task.serviceId);
    if (service === undefined) {
      service = { slots: new Map(), filledCount: 0 };
      this.#services.set(task.serviceId, service);
    }
    const key = slotKeyOf(task);
    const slot = service.slots.get(key);
    if (slot === undefined) {
      const nodeId = task.slot > 0 ? '' : task.nodeId;
      // Created with its task: an array that grows reserves room for 17 elements, and most slots
      // hold one.
      const created: SlotRecord = { key, number: task.slot, nodeId, tasks: [task] };
      service.slots.set(key, created);
      count(service, false, created);
      return;
    }
    const wasFilled = isFilled(slot);
    slot.tasks.push(task);
    count(service, wasFilled, slot);
  }

  #find(task: Task): { service: ServiceSlots; slot: SlotRecord; at: number } {
    const service = this.#services.get(task.serviceId);
    const slot = service?.slots.get(slotKeyOf(task));
    const at = slot?.tasks.findIndex(({ id }) => id === task.id) ?? -1;
    assert(
      service !== undefined && slot !== undefined && at >= 0,
      `task ${task.id} is not in the index`,
    );
    return { service, slot, at };
  }

  #replace(task: Task): void {
    const { service, slot, at } = this.#find(task);
    const wasFilled = isFilled(slot);
    slot.tasks[at] = task;
    count(service, wasFilled, slot);
  }

  #remove(task: Task): void {
    const { service, slot, at } = this.#find(task);
    const wasFilled = isFilled(slot);
    slot.tasks.splice(at, 1);
    count(service, wasFilled, slot);
    if (slot.tasks.length === 0) service.slots.delete(slot.key);
    if (service.slots.size === 0) this.#services.delete(task.serviceId);
  }
}

function count(service: ServiceSlots, wasFilled: boolean, slot: Slot): void {
  service.filledCount += Number(isFilled(slot)) - Number(wasFilled);
}
