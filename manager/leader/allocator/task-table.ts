import { TaskState } from '#proto';
import type { NetworkAddress, Task } from '#proto';
import { mention } from '../../base/tasks/mentions.ts';
import { isStopped, isWanted, stateOf } from '../../base/tasks/task-state.ts';
import type { Grant } from './decision.ts';
import { AbandonedTasks } from './abandoned-tasks.ts';
import { attachmentsOf, needsIngress } from '../../base/tasks/network-needs.ts';
import type { Owner, AddressResult, AddressRequest } from './network-address-pool.ts';
import type { NetworkTable } from './network-table.ts';
import type { ServiceTable } from './service-table.ts';
import { slotIdOf } from './slot-addresses.ts';

interface Held {
  readonly serviceId: string;
  readonly networkIds: readonly string[];
}

interface NetworkRequest extends AddressRequest {
  readonly networkId: string;
}

export type Outcome =
  | { readonly kind: 'granted'; readonly grant: Grant }
  | { readonly kind: 'waits'; readonly error: string };

/** Tasks with their addresses, and those waiting for some. */
export class TaskTable {
  readonly #networks: NetworkTable;
  readonly #services: ServiceTable;
  readonly #held = new Map<string, Held>();
  /** NEW tasks to be processed. */
  readonly pending = new Map<string, Task>();
  /** The pending tasks that are bound to a node. */
  readonly #pendingOnNode = new Set<string>();
  /** NEW tasks without a free address; also in the waiters of their networks. */
  readonly #waiting = new Map<string, { task: Task; readonly networkId: string }>();
  /** Duplicate addresses, which indicate a bug; logged by the loop. */
  readonly conflicts: string[] = [];
  readonly abandoned = new AbandonedTasks();

  constructor(networks: NetworkTable, services: ServiceTable) {
    this.#networks = networks;
    this.#services = services;
  }

  get waitingCount(): number {
    return this.#waiting.size;
  }

  /** Adds or updates a task. */
  note(task: Task): void {
    this.abandoned.noteTask(task);
    this.#services.slots.noteTask(task, this.#services.get(task.serviceId));
    if (isStopped(task)) {
      this.forget(task.id);
      return;
    }
    this.#services.noteHostPorts(task.id, task.status?.ports ?? []);
    if (task.networks.length > 0) this.#hold(task, task.networks);
    else this.#releaseAll(task.id);
    if (stateOf(task) !== TaskState.NEW || !isWanted(task)) {
      this.#dequeue(task.id);
      return;
    }
    const waiting = this.#waiting.get(task.id);
    if (waiting === undefined) {
      this.#refresh(task);
      return;
    }
    const isDue = waiting.task.desiredState !== task.desiredState;
    waiting.task = task;
    if (isDue) this.retry(task.id);
  }

  /** The node is back and may still run these stopping tasks: retries the tasks waiting for their addresses. */
  noteNodeBack(taskIds: Iterable<string>): void {
    for (const taskId of taskIds)
      for (const networkId of this.#held.get(taskId)?.networkIds ?? [])
        for (const owner of this.#networks.waitersFor(networkId, `task/${taskId}`))
          if (owner.startsWith('task/')) this.retry(owner.slice(5));
  }

  forget(taskId: string): void {
    this.abandoned.forgetTask(taskId);
    this.#services.noteHostPorts(taskId, []);
    this.#dequeue(taskId);
    this.#releaseAll(taskId);
  }

  /** The task was deleted. */
  remove(taskId: string): void {
    this.#services.slots.forgetTask(taskId, (id) => this.#services.get(id));
    this.forget(taskId);
  }

  /** Processes a waiting task again. */
  retry(taskId: string): void {
    const waiting = this.#waiting.get(taskId);
    if (waiting === undefined) return;
    this.#dequeue(taskId);
    this.#refresh(waiting.task);
  }

  /** Returns the pending tasks that are bound to a node, once each. */
  takePendingOnNode(): readonly Task[] {
    const tasks = [...this.#pendingOnNode].flatMap((id) => this.pending.get(id) ?? []);
    this.#pendingOnNode.clear();
    return tasks;
  }

  /** Assigns the task an address on each of its networks, or none at all. */
  allocate(task: Task): Outcome {
    this.pending.delete(task.id);
    const networks: NetworkAddress[] = [];
    for (const request of this.#requestsOf(task)) {
      const taken = this.#take(task, request);
      if (taken.kind === 'taken') {
        networks.push({ networkId: request.networkId, ...taken.addresses });
        continue;
      }
      // No other task could have used them, so none needs a retry.
      for (const { networkId } of networks)
        this.#networks.pool(networkId)?.release(`task/${task.id}`);
      this.#wait(task, request, taken);
      return { kind: 'waits', error: this.#errorOf(task, request, taken) };
    }
    this.#hold(task, networks);
    return { kind: 'granted', grant: { taskId: task.id, networks } };
  }

  /** Assigns an abandoned task's addresses to its slot's next task, if one is waiting for them. */
  succeed(taskId: string): Grant | undefined {
    const next = this.#services.slots.nextAfter(taskId);
    const latest = next && this.#services.slots.latestOf(next.serviceId, next.slot);
    if (next === undefined || latest === undefined || !this.#held.has(taskId)) return undefined;
    this.#releaseAll(taskId);
    this.#dequeue(next.id);
    const outcome = this.allocate(next);
    if (outcome.kind === 'granted') return outcome.grant;
    this.#hold(latest, latest.networks);
    return undefined;
  }

  /** The networks the task attaches to. */
  networkIdsOf(task: Task): readonly string[] {
    return this.#requestsOf(task).map(({ networkId }) => networkId);
  }

  #requestsOf(task: Task): readonly NetworkRequest[] {
    const { serviceId } = task;
    const latest = this.#services.slots.latestOf(serviceId, task.slot);
    const requests: NetworkRequest[] = attachmentsOf(task.spec).map(({ network, addresses }) => {
      const last = latest?.networks.find(({ networkId }) => networkId === network);
      return {
        networkId: network,
        serviceId,
        address: task.slot > 0 ? (addresses[task.slot - 1] ?? '') : '',
        last: last && { slot: slotIdOf(task), address: last.address, addressV6: last.addressV6 },
      };
    });
    if (!needsIngress(this.#services.get(serviceId))) return requests;
    const networkId = this.#networks.ingressId;
    return [...requests, { networkId, serviceId, address: '' }];
  }

  #take(task: Task, request: NetworkRequest): AddressResult {
    const pool = this.#networks.pool(request.networkId);
    if (pool === undefined)
      return { kind: 'exhausted', text: this.#networks.unavailableReason(request.networkId) };
    const isSame = request.address === '' && request.last !== undefined;
    const awaited = isSame ? this.#awaitedOf(task) : undefined;
    const address = awaited && pool.addressesOf(awaited)?.address;
    if (awaited !== undefined && address !== undefined)
      return { kind: 'occupied', address, owner: awaited };
    // A task bound to a node gets its address after the node.
    const isPlaced = task.nodeId !== '' && (!pool.isOverlay || pool.hasNode(task.nodeId));
    if (!isPlaced) return pool.takeForTask(task.id, request, this.#networks.nodeCountOf(pool));
    return pool.take(`task/${task.id}`, request);
  }

  /**
   * The slot's previous task, if it is about to stop and this task should wait for its addresses: this task
   * could not run earlier anyway.
   */
  #awaitedOf({ id, serviceId, slot, desiredState }: Task): Owner | undefined {
    const latest = this.#services.slots.latestOf(serviceId, slot);
    if (latest === undefined || latest.id === id || isStopped(latest) || isWanted(latest))
      return undefined;
    const isLost = !this.#networks.nodes.has(latest.nodeId) || this.abandoned.isDown(latest.nodeId);
    return desiredState < TaskState.RUNNING || isLost ? `task/${latest.id}` : undefined;
  }

  #errorOf(
    task: Task,
    request: NetworkRequest,
    taken: Exclude<AddressResult, { kind: 'taken' }>,
  ): string {
    if (taken.kind === 'exhausted') return taken.text;
    const name = this.#networks.nameOf(request.networkId);
    const address = `${name}: address ${taken.address}`;
    if (taken.owner === 'outside') return `${address} is not in its subnets`;
    const [kind = '', id = ''] = taken.owner.split('/');
    if (taken.owner === this.#awaitedOf(task))
      return `${address} becomes free when task ${id} stops`;
    if (kind === 'service')
      return `${address} ${mention('owningService', this.#services.get(id)?.spec?.name ?? id)}`;
    if (kind === 'task') return `${address} ${mention('owningTask', id)}`;
    return `${address} belongs to ${id === '' ? `the ${kind}` : `${kind} ${id}`}`;
  }

  #refresh(task: Task): void {
    this.pending.set(task.id, task);
    if (task.nodeId !== '') this.#pendingOnNode.add(task.id);
  }

  #wait(
    task: Task,
    { networkId, address, last }: NetworkRequest,
    taken: Exclude<AddressResult, { kind: 'taken' }>,
  ): void {
    const owner: Owner = `task/${task.id}`;
    const { waiters } = this.#networks.record(networkId);
    this.#waiting.set(task.id, { task, networkId });
    if (taken.kind === 'occupied') waiters.add(owner, taken.address);
    else if (address !== '' || last !== undefined) waiters.addFirst(owner);
    else waiters.add(owner, '');
    this.#networks.dirtyErrors.add(networkId);
  }

  #dequeue(taskId: string): void {
    this.pending.delete(taskId);
    this.#pendingOnNode.delete(taskId);
    const waiting = this.#waiting.get(taskId);
    if (waiting === undefined) return;
    this.#waiting.delete(taskId);
    this.#networks.record(waiting.networkId).waiters.remove(`task/${taskId}`);
    this.#networks.dirtyErrors.add(waiting.networkId);
  }

  #hold(task: Task, networks: readonly NetworkAddress[]): void {
    const networkIds = networks.map(({ networkId }) => networkId);
    const present = this.#held.get(task.id);
    for (const id of present?.networkIds ?? [])
      if (!networkIds.includes(id)) this.#releaseOne(task.id, task.serviceId, id);
    for (const { networkId, address, addressV6 } of networks) {
      const { pool } = this.#networks.record(networkId);
      const duplicate = pool?.occupy(`task/${task.id}`, { address, addressV6 });
      if (duplicate !== undefined) this.conflicts.push(`${duplicate} of network ${networkId}`);
      if (pool?.setPlaced(task.id, task.nodeId !== '') === true)
        this.#networks.noteFreed(networkId);
      if (task.nodeId !== '') this.#networks.requestNodeAddress(networkId, task.nodeId);
      if (present?.networkIds.includes(networkId) !== true)
        this.#services.countTask(task.serviceId, networkId, 1);
    }
    this.#held.set(task.id, { serviceId: task.serviceId, networkIds });
  }

  #releaseAll(taskId: string): void {
    const held = this.#held.get(taskId);
    if (held === undefined) return;
    this.#held.delete(taskId);
    for (const networkId of held.networkIds) this.#releaseOne(taskId, held.serviceId, networkId);
  }

  #releaseOne(taskId: string, serviceId: string, networkId: string): void {
    this.#release(networkId, taskId);
    this.#services.countTask(serviceId, networkId, -1);
  }

  #release(networkId: string, taskId: string): void {
    for (const owner of this.#networks.release(networkId, `task/${taskId}`))
      if (owner.startsWith('task/')) this.retry(owner.slice(5));
  }
}
