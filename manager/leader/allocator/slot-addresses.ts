import { TaskState } from '#proto';
import type { Service, Task } from '#proto';
import { isGivenUp } from '../orchestrator/restart.ts';
import { keepsAddresses, restartConfigOf } from '../../base/tasks/service-config.ts';
import { bySuccession, isLaterHolder } from '../../base/tasks/slot.ts';
import { changedAtMs, isStopped, isWanted, stateOf } from '../../base/tasks/task-state.ts';
import type { Keeper } from './address-pool.ts';
import type { NetworkTable } from './network-table.ts';

interface SlotRecord {
  /** By id. */
  readonly tasks: Map<string, Task>;
  /** The latest task with addresses. It may have been deleted, or have lost its addresses. */
  latest: Task | undefined;
  /** How its addresses are kept. */
  keeper: Keeper | undefined;
}

/** Needs addresses and has none yet. */
const isNext = (task: Task): boolean => isWanted(task) && stateOf(task) === TaskState.NEW;

/**
 * The tasks in each slot of ordered services: a slot's next task gets the previous task's addresses.
 * Built from the stored tasks, including stopped ones.
 */
export class SlotAddresses {
  readonly #networks: NetworkTable;
  /** By service id and slot. */
  readonly #slots = new Map<string, Map<number, SlotRecord>>();
  /** By task id. */
  readonly #slotOf = new Map<string, SlotRecord>();

  constructor(networks: NetworkTable) {
    this.#networks = networks;
  }

  latestOf(serviceId: string, slot: number): Task | undefined {
    return this.#slots.get(serviceId)?.get(slot)?.latest;
  }

  /** The task that is waiting for this task's addresses. */
  nextAfter(taskId: string): Task | undefined {
    const record = this.#slotOf.get(taskId);
    return record?.latest?.id === taskId ? [...record.tasks.values()].find(isNext) : undefined;
  }

  noteTask(task: Task, service: Service | undefined): void {
    if (!keepsAddresses(service, task.slot)) return;
    const record = this.#recordOf(task);
    record.tasks.set(task.id, task);
    const { latest } = record;
    if (task.networks.length > 0 && (latest === undefined || isLaterHolder(task, latest))) {
      if (latest !== undefined && latest.id !== task.id) this.#release(record);
      record.latest = task;
    }
    this.#keep(record, service);
  }

  /** The task was deleted. */
  forgetTask(taskId: string, serviceOf: (id: string) => Service | undefined): void {
    const record = this.#slotOf.get(taskId);
    const task = record?.tasks.get(taskId);
    if (record === undefined || task === undefined) return;
    this.#slotOf.delete(taskId);
    record.tasks.delete(taskId);
    this.#keep(record, serviceOf(task.serviceId));
  }

  /** Releases the addresses of slots that the service no longer has. */
  noteService(serviceId: string, service: Service | undefined): void {
    const slots = this.#slots.get(serviceId);
    if (slots === undefined) return;
    for (const [slot, record] of slots) {
      if (keepsAddresses(service, slot)) {
        this.#keep(record, service);
        continue;
      }
      slots.delete(slot);
      for (const id of record.tasks.keys()) this.#slotOf.delete(id);
      this.#release(record);
    }
    if (slots.size === 0) this.#slots.delete(serviceId);
  }

  #recordOf({ id, serviceId, slot }: Task): SlotRecord {
    const slots = this.#slots.get(serviceId) ?? new Map<number, SlotRecord>();
    this.#slots.set(serviceId, slots);
    const record = slots.get(slot) ?? { tasks: new Map(), latest: undefined, keeper: undefined };
    slots.set(slot, record);
    this.#slotOf.set(id, record);
    return record;
  }

  #keep(record: SlotRecord, service: Service | undefined): void {
    const { latest, keeper } = record;
    if (latest === undefined) return;
    const isReserved = isAwaited(record, service);
    const idleSinceMs = isStopped(latest) ? changedAtMs(latest) : Infinity;
    if (keeper?.isReserved === isReserved && keeper.idleSinceMs === idleSinceMs) return;
    record.keeper = { slot: slotIdOf(latest), idleSinceMs, isReserved };
    for (const one of latest.networks) {
      if (one.networkId === this.#networks.ingressId) continue;
      this.#networks.pool(one.networkId)?.keep(one, record.keeper);
      if (keeper?.isReserved === true) this.#networks.noteFreed(one.networkId);
    }
  }

  #release(record: SlotRecord): void {
    const { latest } = record;
    record.keeper = undefined;
    if (latest === undefined) return;
    for (const one of latest.networks) {
      this.#networks.pool(one.networkId)?.unkeep(one, slotIdOf(latest));
      this.#networks.noteFreed(one.networkId);
    }
  }
}

/** Whether the last task has stopped, and the slot is going to have another one that needs its addresses. */
function isAwaited({ tasks, latest }: SlotRecord, service: Service | undefined): boolean {
  const holder = tasks.get(latest?.id ?? '');
  if (holder === undefined || holder.networks.length === 0 || !isStopped(holder)) return false;
  const members = [...tasks.values()]
    .filter(({ desiredState }) => desiredState < TaskState.REMOVE)
    .toSorted(bySuccession);
  const last = members.at(-1);
  if (last === undefined || isNext(last)) return true;
  if (isWanted(last) && !isStopped(last)) return false;
  return !isGivenUp(members, last, restartConfigOf(service?.spec?.task));
}

/** A cluster-wide id for the slot. */
export function slotIdOf({ serviceId, slot }: Task): string {
  return `${serviceId}/${slot}`;
}
