/**
 * The scheduler's view of the cluster, updated from store events: nodes, what is reserved on them,
 * and where the tasks of each service are. Every update costs O(log nodes).
 */
import BTreeModule from 'sorted-btree';
import { assert } from '#lib';
import { TaskState } from '#proto';
import type { Node, PortConfig, Task } from '#proto';
import { heldHostPorts, wantedHostPorts } from './host-ports.ts';
import { ImageIndex } from './image-index.ts';
import { KindIndex } from './kind-index.ts';
import type { KindRecord } from './kind-index.ts';
import { describeNode, newNodeRecord } from './node-record.ts';
import type { NodeRecord } from './node-record.ts';
import { priorityOf } from '../preemption/priority.ts';
import { demandOf } from './resources.ts';
import type { Demand } from './resources.ts';
import { ServiceRecord } from './service-record.ts';
import type { SlotHolder } from './service-record.ts';
import { VolumeIndex } from './volume-index.ts';

const BTree = BTreeModule.default;

/** What one task reserves on its node. */
interface Reservation extends SlotHolder {
  readonly serviceId: string;
  readonly demand: Demand;
  readonly ports: readonly PortConfig[];
  /** The task is meant to run and counts for balance. One that is stopping only holds resources. */
  readonly isWanted: boolean;
  /**
   * Held for a nominated task that waits for victims to stop. Rules about other tasks ignore it:
   * the task may never start, and nothing should be placed near it.
   */
  readonly isNominated: boolean;
  readonly priority: number;
  readonly kind: KindRecord;
}

function byCountThenId(a: NodeRecord, b: NodeRecord): number {
  if (a.orderedCount !== b.orderedCount) return a.orderedCount - b.orderedCount;
  if (a.id === b.id) return 0;
  return a.id < b.id ? -1 : 1;
}

/** Whether the task holds resources of its node: from its assignment until it has stopped. */
function holdsResources(task: Task): boolean {
  const state = task.status?.state ?? TaskState.NEW;
  return task.nodeId !== '' && state >= TaskState.ASSIGNED && state < TaskState.COMPLETE;
}

export class ClusterView {
  readonly #nodes = new Map<string, NodeRecord>();
  readonly #services = new Map<string, ServiceRecord>();
  readonly #reservations = new Map<string, Reservation>();
  /** Task ids by node, so that a node that is added (again) gets its totals. */
  readonly #byNode = new Map<string, Set<string>>();
  readonly #order = new BTree<NodeRecord, undefined>(undefined, byCountThenId);
  readonly #outOfOrder = new Set<NodeRecord>();
  /** Number of assigned tasks by priority; no zeros. */
  readonly #priorities = new Map<number, number>();
  /** Tasks by kind and node, for rules about other tasks. */
  readonly kinds = new KindIndex();
  readonly images: ImageIndex;
  /** Updated by the caller. */
  readonly volumes = new VolumeIndex();

  /** `images`: the images that nodes hold; updated by the caller. */
  constructor(images: ImageIndex = new ImageIndex()) {
    this.images = images;
  }

  get nodeCount(): number {
    return this.#nodes.size;
  }

  node(id: string): NodeRecord | undefined {
    return this.#nodes.get(id);
  }

  nodes(): Iterable<NodeRecord> {
    return this.#nodes.values();
  }

  /**
   * Nodes ordered by task count, then id. The view's nodes must not change during the iteration.
   */
  nodesByLoad(): Iterable<NodeRecord> {
    this.updateOrder(Infinity);
    return this.#order.keys();
  }

  /**
   * Does part of the reordering that `nodesByLoad` starts with, for up to `countMax` nodes. False
   * when none is left.
   */
  updateOrder(countMax: number): boolean {
    let count = 0;
    for (const record of this.#outOfOrder) {
      if (count++ >= countMax) return true;
      this.#outOfOrder.delete(record);
      this.#order.delete(record);
      record.orderedCount = record.taskCount;
      this.#order.set(record, undefined);
    }
    return false;
  }

  /** Whether any node runs a task of lower priority. O(priorities in use). */
  hasLowerThan(priority: number): boolean {
    for (const one of this.#priorities.keys()) if (one < priority) return true;
    return false;
  }

  service(id: string): ServiceRecord | undefined {
    return this.#services.get(id);
  }

  /** Adds or updates a node. */
  setNode(node: Node): void {
    const existing = this.#nodes.get(node.id);
    if (existing !== undefined) {
      describeNode(existing, node);
      return;
    }
    const record = newNodeRecord(node, this.volumes);
    this.#nodes.set(node.id, record);
    for (const taskId of this.#byNode.get(node.id) ?? []) {
      const reservation = this.#reservations.get(taskId);
      assert(reservation, 'a task on a node has a reservation');
      this.#count(record, reservation, 1);
    }
    this.#outOfOrder.delete(record);
    record.orderedCount = record.taskCount;
    this.#order.set(record, undefined);
  }

  removeNode(id: string): void {
    const record = this.#nodes.get(id);
    if (record === undefined) return;
    this.#outOfOrder.delete(record);
    this.#order.delete(record);
    this.#nodes.delete(id);
  }

  /** Adds or updates a task; `old` is its previous state, if any. */
  setTask(task: Task, old?: Task): void {
    this.#noteFailure(task, old);
    if (!holdsResources(task)) {
      this.#unreserve(task.id);
      return;
    }
    const existing = this.#reservations.get(task.id);
    // In a topology spread, a lost task must not keep its replacement out of its zone.
    const isWanted = task.desiredState <= TaskState.COMPLETE && !task.isLost;
    const ports = heldHostPorts(task);
    if (
      existing !== undefined &&
      existing.nodeId === task.nodeId &&
      existing.isWanted === isWanted &&
      existing.ports.length === 0 &&
      ports.length === 0
    )
      return;
    this.#unreserve(task.id);
    this.#reserve(task.id, {
      nodeId: task.nodeId,
      serviceId: task.serviceId,
      slot: task.slot,
      specVersion: task.specVersion,
      demand: existing?.demand ?? demandOf(task),
      ports,
      isWanted,
      isNominated: false,
      priority: priorityOf(task),
      kind: this.kinds.recordOf(task),
    });
  }

  removeTask(taskId: string): void {
    this.#unreserve(taskId);
  }

  /** What the task reserves on this node; undefined if nothing. */
  demandOn(nodeId: string, taskId: string): Demand | undefined {
    const reservation = this.#reservations.get(taskId);
    return reservation?.nodeId === nodeId ? reservation.demand : undefined;
  }

  /**
   * Counts the task as placed before the store confirms it. Returns the record of its kind, to be
   * passed for the next task of the same kind: the lookup is slow.
   */
  assume(task: Task, nodeId: string, demand: Demand, known?: KindRecord): KindRecord {
    this.#unreserve(task.id);
    const { serviceId, slot, specVersion } = task;
    const ports = wantedHostPorts(task);
    const kind = known ?? this.kinds.recordOf(task);
    const priority = priorityOf(task);
    const isNominated = false;
    const reservation = {
      nodeId,
      serviceId,
      slot,
      specVersion,
      demand,
      ports,
      isWanted: true,
      isNominated,
      priority,
      kind,
    };
    this.#reserve(task.id, reservation);
    return kind;
  }

  /**
   * Reserves resources, ports and a replica slot on the node for a task that waits for victims to
   * stop. Ended by `release`, or by placing the task.
   */
  nominate(task: Task, nodeId: string): void {
    this.#unreserve(task.id);
    this.#reserve(task.id, {
      nodeId,
      serviceId: task.serviceId,
      slot: task.slot,
      specVersion: task.specVersion,
      demand: demandOf(task),
      ports: wantedHostPorts(task),
      isWanted: true,
      isNominated: true,
      priority: priorityOf(task),
      kind: this.kinds.recordOf(task),
    });
  }

  /** Ends `nominate`; no effect on a task that has been assigned since. */
  release(taskId: string): void {
    if (this.#reservations.get(taskId)?.isNominated === true) this.#unreserve(taskId);
  }

  /** Undoes `assume` when the store rejected the placement; `task` is the stored state. */
  forget(taskId: string, task: Task | undefined): void {
    if (task === undefined) this.#unreserve(taskId);
    else this.setTask(task, task);
  }

  /** Forgets a removed service. */
  removeService(id: string): void {
    if (this.#services.get(id)?.taskCounts.size === 0) this.#services.delete(id);
  }

  #noteFailure(task: Task, old: Task | undefined): void {
    const state = task.status?.state;
    const isFailure =
      task.preemptedBy === undefined &&
      (state === TaskState.FAILED || state === TaskState.REJECTED);
    if (!isFailure || task.nodeId === '' || task.slot === 0 || old?.status?.state === state) return;
    const record = this.#serviceRecord(task.serviceId);
    record.failed(task.nodeId, task.specVersion, task.status?.changedAtMs ?? 0);
  }

  #serviceRecord(id: string): ServiceRecord {
    const existing = this.#services.get(id);
    if (existing !== undefined) return existing;
    const record = new ServiceRecord();
    this.#services.set(id, record);
    return record;
  }

  #reserve(taskId: string, reservation: Reservation): void {
    this.#reservations.set(taskId, reservation);
    this.#countKind(reservation, 1);
    const onNode = this.#byNode.get(reservation.nodeId);
    if (onNode === undefined) this.#byNode.set(reservation.nodeId, new Set([taskId]));
    else onNode.add(taskId);
    if (reservation.isWanted) this.#serviceRecord(reservation.serviceId).count(reservation, 1);
    const record = this.#nodes.get(reservation.nodeId);
    if (record !== undefined) this.#count(record, reservation, 1);
  }

  #unreserve(taskId: string): void {
    const reservation = this.#reservations.get(taskId);
    if (reservation === undefined) return;
    this.#reservations.delete(taskId);
    this.#countKind(reservation, -1);
    const onNode = this.#byNode.get(reservation.nodeId);
    onNode?.delete(taskId);
    if (onNode?.size === 0) this.#byNode.delete(reservation.nodeId);
    if (reservation.isWanted) this.#services.get(reservation.serviceId)?.count(reservation, -1);
    const record = this.#nodes.get(reservation.nodeId);
    if (record !== undefined) this.#count(record, reservation, -1);
  }

  #countKind({ isNominated, kind, nodeId, isWanted, priority }: Reservation, sign: 1 | -1): void {
    if (isNominated) return;
    this.kinds.count(kind, nodeId, isWanted, sign);
    const count = (this.#priorities.get(priority) ?? 0) + sign;
    if (count === 0) this.#priorities.delete(priority);
    else this.#priorities.set(priority, count);
  }

  #count(record: NodeRecord, reservation: Reservation, sign: 1 | -1): void {
    record.reserved.add(reservation.demand, sign);
    if (sign > 0) record.ports.take(reservation.ports);
    else record.ports.release(reservation.ports);
    if (!reservation.isWanted) return;
    record.taskCount += sign;
    assert(record.taskCount >= 0, 'the task count of a node is not negative');
    this.#outOfOrder.add(record);
  }
}
