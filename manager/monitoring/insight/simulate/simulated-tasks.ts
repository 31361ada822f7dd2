import { TaskState } from '#proto';
import type { Task } from '#proto';
import { bySuccession, slotKeyOf } from '../../../base/tasks/slot.ts';
import type { Slot } from '../../../base/tasks/slot.ts';
import { isOnNode, isStopped, isWanted, stateOf } from '../../../base/tasks/task-state.ts';

/** Its agent has nothing to do as long as its node is unchanged. */
export function isAtRest(task: Task): boolean {
  const isRunning = stateOf(task) === TaskState.RUNNING && isWanted(task);
  return isRunning || (isStopped(task) && task.desiredState < TaskState.REMOVE);
}

/** Some limits count only tasks that should run, others all that have not stopped. */
export function makesRoom(before: Task, after: Task): boolean {
  return isOnNode(before) && (!isOnNode(after) || (isWanted(before) && !isWanted(after)));
}

type Index = Map<string, Map<string, Task>>;

function put(index: Index, key: string, task: Task): void {
  const alike = index.get(key);
  if (alike === undefined) index.set(key, new Map([[task.id, task]]));
  else alike.set(task.id, task);
}

/** The tasks of a simulated cluster, indexed by service and by node. */
export class SimulatedTasks {
  readonly #all = new Map<string, Task>();
  readonly #byService: Index = new Map();
  readonly #byNode: Index = new Map();

  /** In insertion order. */
  all(): Iterable<Task> {
    return this.#all.values();
  }

  get(id: string): Task | undefined {
    return this.#all.get(id);
  }

  ofService(serviceId: string): Iterable<Task> {
    return this.#byService.get(serviceId)?.values() ?? [];
  }

  /** By key, sorted by slot number, which is the order in which the leader created them. */
  slots(serviceId: string): ReadonlyMap<string, Slot> {
    const slots = new Map<string, Slot & { readonly tasks: Task[] }>();
    for (const task of this.ofService(serviceId)) {
      const key = slotKeyOf(task);
      const slot = slots.get(key);
      const nodeId = task.slot > 0 ? '' : task.nodeId;
      if (slot === undefined) slots.set(key, { key, number: task.slot, nodeId, tasks: [task] });
      else slot.tasks.push(task);
    }
    for (const { tasks } of slots.values()) tasks.sort(bySuccession);
    return new Map([...slots].sort(([, a], [, b]) => a.number - b.number));
  }

  /** In the store's order, which breaks ties between preemption victims. */
  ofNode(nodeId: string): Iterable<Task> {
    const tasks = [...(this.#byNode.get(nodeId)?.values() ?? [])];
    return tasks.sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  /** Returns the previous version of the task. */
  set(task: Task): Task | undefined {
    const old = this.#all.get(task.id);
    if (old !== undefined && old.nodeId !== task.nodeId)
      this.#byNode.get(old.nodeId)?.delete(task.id);
    this.#all.set(task.id, task);
    put(this.#byService, task.serviceId, task);
    if (task.nodeId !== '') put(this.#byNode, task.nodeId, task);
    return old;
  }

  delete(task: Task): void {
    this.#all.delete(task.id);
    this.#byService.get(task.serviceId)?.delete(task.id);
    this.#byNode.get(task.nodeId)?.delete(task.id);
  }
}
