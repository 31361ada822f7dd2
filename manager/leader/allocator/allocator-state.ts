import { assert } from '#lib';
import type { Pacer } from '#lib';
import { Network, NetworkSpec, ServiceEndpoint } from '#proto';
import type { HostAddresses, Node, Task } from '#proto';
import type { ReadTransaction, StoreEvent } from '../../store/types.ts';
import type { Decision, Grant } from './decision.ts';
import type { Owner } from './network-address-pool.ts';
import { NetworkTable } from './network-table.ts';
import type { NetworkRecord } from './network-table.ts';
import { ServiceTable } from './service-table.ts';
import { TaskTable } from './task-table.ts';

/** Name of the network that the cluster creates for published ports. */
export const ingressName = 'ingress';
/** Tasks per transaction. */
const grantsPerDecision = 50;
/** Explanations written per round; the rest follows in the next. */
const explainedPerRound = 200;

export interface DecideOptions {
  readonly newId: () => string;
  /** Tasks processed per round; the rest follows in the next. */
  readonly tasksMax: number;
}

/**
 * Ids of objects being written, by table. Separate sets instead of joined keys: V8 interns every
 * string looked up in a set in a process-wide table, which blocks everything while it grows.
 */
class PendingWrites {
  readonly networks = new Set<string>();
  readonly services = new Set<string>();
  readonly tasks = new Set<string>();

  get isEmpty(): boolean {
    return this.networks.size + this.services.size + this.tasks.size === 0;
  }

  clear(): void {
    this.networks.clear();
    this.services.clear();
    this.tasks.clear();
  }
}

/**
 * The allocator's state: store events in, decisions out. Everything can be rebuilt from the store;
 * decided assignments count as used until `settle` has checked what was written.
 */
export class AllocatorState {
  readonly networks: NetworkTable;
  readonly services: ServiceTable;
  readonly tasks: TaskTable;
  /** Objects being written; `settle` handles their events. */
  readonly #inFlight = new PendingWrites();
  readonly #unexplained = new Map<string, string>();

  private constructor(tx: ReadTransaction) {
    this.networks = new NetworkTable(tx);
    this.services = new ServiceTable(this.networks);
    this.tasks = new TaskTable(this.networks, this.services);
    for (const node of tx.list('node')) this.tasks.abandoned.noteNode(node);
  }

  /** Builds the state from the store. */
  static of(tx: ReadTransaction): AllocatorState {
    const state = new AllocatorState(tx);
    const objects = state.#loadAll(tx);
    while (objects.next().done !== true);
    return state;
  }

  /** As `of`, in slices; `tx` must be immutable. */
  static async loadInSlices(
    tx: ReadTransaction,
    pacer: Pacer,
    signal: AbortSignal,
  ): Promise<AllocatorState> {
    const state = new AllocatorState(tx);
    for (const _ of state.#loadAll(tx)) if (pacer.shouldYield()) await pacer.yield(signal);
    return state;
  }

  /** Yields after every object. */
  *#loadAll(tx: ReadTransaction): Generator<undefined, void> {
    for (const service of tx.list('service')) {
      this.services.note(service);
      yield;
    }
    let newest: Task | undefined;
    for (const task of tx.list('task')) {
      this.tasks.note(task);
      if (task.networks.length > 0 && ageOf(task) >= ageOf(newest)) newest = task;
      yield;
    }
    // Continue after the most recent assignment, so that released addresses are reused as late as
    // possible.
    for (const { networkId } of newest?.networks ?? [])
      this.networks.pool(networkId)?.continueAfter(`task/${newest?.id ?? ''}`);
  }

  get hasWork(): boolean {
    const { networks, services, tasks } = this;
    return (
      networks.unallocated.size + networks.dirtyNodes.size + networks.freed.size > 0 ||
      networks.dirtyErrors.size + services.dirty.size + tasks.pending.size > 0 ||
      this.#unexplained.size + tasks.abandoned.count > 0
    );
  }

  apply(event: StoreEvent): void {
    const { id } = event.object;
    switch (event.table) {
      case 'node':
        this.#noteNode(id, event.kind === 'remove' ? undefined : event.object);
        break;
      case 'network':
        if (this.#inFlight.networks.has(id)) break;
        this.#noteNetwork(id, event.kind === 'remove' ? undefined : event.object);
        break;
      case 'service':
        if (this.#inFlight.services.has(id)) break;
        if (event.kind === 'remove') this.#retry(this.services.forget(id));
        else this.#retry(this.services.note(event.object));
        break;
      case 'task':
        if (this.#inFlight.tasks.has(id)) break;
        this.#noteTask(id, event.kind === 'remove' ? undefined : event.object);
        break;
      case 'cluster':
        break;
    }
  }

  /** Returns the decisions to write; must be followed by `settle`, or by a new state. */
  decide(options: DecideOptions): readonly Decision[] {
    assert(this.#inFlight.isEmpty, 'earlier decisions are not settled');
    const decisions: Decision[] = [];
    this.#decideGivenUp(options, decisions);
    this.#decideIngress(options, decisions);
    this.#decideNetworks(decisions);
    this.#retryWaiting();
    this.#decideNodes(decisions);
    this.#decideServices(decisions);
    this.#decideTasks(options, decisions);
    this.#decideErrors(decisions);
    return decisions;
  }

  /** Called after the decisions were written or skipped: updates their objects from the store. */
  settle(tx: ReadTransaction, decisions: readonly Decision[]): void {
    this.#inFlight.clear();
    for (const decision of decisions)
      switch (decision.kind) {
        case 'ingress':
          this.#noteNetwork(decision.network.id, tx.get('network', decision.network.id));
          break;
        case 'network':
        case 'error':
        case 'hosts':
          this.#noteNetwork(decision.networkId, tx.get('network', decision.networkId));
          break;
        case 'service': {
          const service = tx.get('service', decision.serviceId);
          if (service === undefined) this.#retry(this.services.forget(decision.serviceId));
          else this.#retry(this.services.note(service));
          break;
        }
        case 'tasks':
          for (const { taskId } of decision.grants) this.#noteTask(taskId, tx.get('task', taskId));
          break;
        case 'give-up':
          // The successors first: they hold the addresses, whether or not that was written.
          for (const { taskId } of decision.heirs?.values() ?? [])
            this.#noteTask(taskId, tx.get('task', taskId));
          for (const taskId of decision.taskIds) this.#noteTask(taskId, tx.get('task', taskId));
          break;
        case 'explain':
          break;
      }
  }

  #noteNode(id: string, node: Node | undefined): void {
    if (node === undefined) {
      this.networks.removeNode(id);
      this.tasks.abandoned.forgetNode(id);
      return;
    }
    this.networks.noteNode(node);
    this.tasks.noteNodeBack(this.tasks.abandoned.noteNode(node));
  }

  #noteTask(id: string, task: Task | undefined): void {
    if (task === undefined) this.tasks.remove(id);
    else this.tasks.note(task);
  }

  #noteNetwork(id: string, network: Network | undefined): void {
    if (network === undefined) {
      this.networks.forget(id);
      return;
    }
    if (this.networks.note(network)) this.services.reserveOn(id);
  }

  #retry(owners: Iterable<Owner>): void {
    for (const owner of owners) {
      const at = owner.indexOf('/') + 1;
      if (owner.startsWith('task/')) this.tasks.retry(owner.slice(at));
      else if (owner.startsWith('service/')) this.services.dirty.add(owner.slice(at));
    }
  }

  /** Only the slot's next task gets a freed address now; others wait a round, until the write is confirmed. */
  #decideGivenUp({ tasksMax }: DecideOptions, decisions: Decision[]): void {
    const all = this.tasks.abandoned.take(tasksMax);
    for (let at = 0; at < all.length; at += grantsPerDecision) {
      const taskIds = all.slice(at, at + grantsPerDecision);
      const heirs = new Map<string, Grant>();
      for (const taskId of taskIds) {
        this.#inFlight.tasks.add(taskId);
        const grant = this.tasks.succeed(taskId);
        if (grant === undefined) continue;
        this.#inFlight.tasks.add(grant.taskId);
        heirs.set(taskId, grant);
      }
      decisions.push({ kind: 'give-up', taskIds, heirs });
    }
  }

  #decideIngress({ newId }: DecideOptions, decisions: Decision[]): void {
    if (!this.services.isAnyPublishing || this.networks.ingressId !== '') return;
    const id = newId();
    const ingress = (isIpv6: boolean): Network =>
      Network.create({
        id,
        spec: NetworkSpec.create({ name: ingressName, isIpv6 }),
        isIngress: true,
      });
    // Clients may use IPv6 as well; without an IPv6 subnet, IPv4 still works.
    const dual = this.networks.choose(ingress(true));
    const bare = ingress(dual.kind === 'chosen');
    const segment = dual.kind === 'chosen' ? dual : this.networks.choose(bare);
    const network: Network =
      segment.kind === 'chosen'
        ? { ...bare, allocation: segment.allocation }
        : { ...bare, error: segment.error };
    decisions.push({ kind: 'ingress', network });
    this.#inFlight.networks.add(network.id);
    this.#noteNetwork(network.id, network);
  }

  #decideNetworks(decisions: Decision[]): void {
    for (const networkId of this.networks.unallocated) {
      this.networks.unallocated.delete(networkId);
      const record = this.networks.record(networkId);
      const { network } = record;
      if (network === undefined) continue;
      const segment = this.networks.choose(network);
      if (segment.kind === 'refused') {
        // Waiting tasks get the reason.
        if (record.refusal !== segment.error) this.#retry(record.waiters.takeAll());
        record.refusal = segment.error;
        this.networks.refused.add(networkId);
        this.networks.dirtyErrors.add(networkId);
        continue;
      }
      const { allocation } = segment;
      decisions.push({ kind: 'network', networkId, allocation });
      this.#inFlight.networks.add(networkId);
      this.networks.open(record, { ...network, allocation });
      this.services.reserveOn(networkId);
    }
  }

  /** Addresses were freed: retries as many waiting tasks as could succeed. */
  #retryWaiting(): void {
    for (const networkId of this.networks.freed) {
      const { pool, waiters, pendingNodes } = this.networks.record(networkId);
      if (pendingNodes.size > 0) this.networks.dirtyNodes.add(networkId);
      if (pool === undefined || waiters.isEmpty) continue;
      const room = pool.freeFor(this.networks.nodeCountOf(pool), pendingNodes.size);
      this.#retry(waiters.takeAny(Math.max(0, room)));
      this.networks.dirtyErrors.add(networkId);
    }
    this.networks.freed.clear();
  }

  #decideNodes(decisions: Decision[]): void {
    // A task bound to a node gets its addresses after the node has one.
    for (const task of this.tasks.takePendingOnNode()) this.#requestNodeAddresses(task);
    for (const networkId of this.networks.dirtyNodes) {
      this.networks.dirtyNodes.delete(networkId);
      const record = this.networks.record(networkId);
      if (record.pool === undefined) continue;
      const given = this.#giveNodes(record);
      const gone = [...record.removedNodes];
      record.removedNodes.clear();
      if (given.size + gone.length === 0) continue;
      // Fewer addresses may need to be held back for nodes.
      if (given.size > 0) this.networks.noteFreed(networkId);
      decisions.push({ kind: 'hosts', networkId, given, gone });
      this.#inFlight.networks.add(networkId);
    }
  }

  #requestNodeAddresses(task: Task): void {
    for (const networkId of this.tasks.networkIdsOf(task))
      this.networks.requestNodeAddress(networkId, task.nodeId);
  }

  #giveNodes({ pool, pendingNodes, network }: NetworkRecord): Map<string, HostAddresses> {
    const given = new Map<string, HostAddresses>();
    for (const nodeId of pendingNodes) {
      const taken = pool?.take(`node/${nodeId}`);
      if (taken?.kind !== 'taken') {
        if (network !== undefined) this.networks.dirtyErrors.add(network.id);
        break;
      }
      pendingNodes.delete(nodeId);
      given.set(nodeId, taken.addresses);
    }
    return given;
  }

  #decideServices(decisions: Decision[]): void {
    for (const serviceId of this.services.dirty) {
      this.services.dirty.delete(serviceId);
      const service = this.services.get(serviceId);
      if (service === undefined) continue;
      const endpoint = this.services.endpointOf(service);
      if (isSameEndpoint(endpoint, service.endpoint)) continue;
      decisions.push({ kind: 'service', serviceId, endpoint });
      this.#inFlight.services.add(serviceId);
    }
  }

  #decideTasks({ tasksMax }: DecideOptions, decisions: Decision[]): void {
    let grants: Grant[] = [];
    let count = 0;
    for (const task of this.tasks.pending.values()) {
      if (++count > tasksMax) break;
      const outcome = this.tasks.allocate(task);
      if (outcome.kind === 'waits') {
        if (task.status?.error !== outcome.error) this.#unexplained.set(task.id, outcome.error);
        continue;
      }
      this.#unexplained.delete(task.id);
      this.#inFlight.tasks.add(task.id);
      grants.push(outcome.grant);
      if (grants.length < grantsPerDecision) continue;
      decisions.push({ kind: 'tasks', grants });
      grants = [];
    }
    if (grants.length > 0) decisions.push({ kind: 'tasks', grants });
    let explained = 0;
    for (const [taskId, error] of this.#unexplained) {
      if (++explained > explainedPerRound) break;
      this.#unexplained.delete(taskId);
      decisions.push({ kind: 'explain', taskId, error });
    }
  }

  #decideErrors(decisions: Decision[]): void {
    for (const networkId of this.networks.dirtyErrors) {
      if (this.#inFlight.networks.has(networkId)) continue;
      this.networks.dirtyErrors.delete(networkId);
      const { network, pool, waiters, pendingNodes, refusal } = this.networks.record(networkId);
      if (network === undefined) continue;
      const isShort = pool !== undefined && (waiters.anyCount > 0 || pendingNodes.size > 0);
      const error = isShort ? pool.exhaustion(this.networks.nodeCountOf(pool)) : refusal;
      if (error === network.error) continue;
      decisions.push({ kind: 'error', networkId, error });
      this.#inFlight.networks.add(networkId);
    }
  }
}

function ageOf(task: Task | undefined): number {
  return task?.meta?.createdAtMs ?? -1;
}

function isSameEndpoint(a: ServiceEndpoint | undefined, b: ServiceEndpoint | undefined): boolean {
  if (a === undefined || b === undefined) return a === b;
  return Buffer.compare(ServiceEndpoint.encode(a), ServiceEndpoint.encode(b)) === 0;
}
