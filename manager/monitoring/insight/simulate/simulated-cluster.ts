import { Pacer } from '#lib';
import type { Clock, Ms, Random } from '#lib';
import { NetworkAddress, NodeState, TaskState, UpdateState } from '#proto';
import type { Node, SchedulingSpec, Service, Task, Volume } from '#proto';
import { ClusterView, priorityOf, scoringOf } from '#scheduler';
import type { ImageIndex, ScoringConfig } from '#scheduler';
import { DelayQueue } from '../../../base/loops/delay-queue.ts';
import { nodesLostTogether } from '../../../base/loops/node-table.ts';
import type { Change, PlanContext } from '../../../leader/orchestrator/plan.ts';
import { planService } from '../../../leader/orchestrator/plan-service.ts';
import { isWaiting as isDependent } from '../../../base/tasks/dependencies.ts';
import { withoutTimes } from '../../../base/tasks/job-config.ts';
import type { PlannedPreemption } from '../../../leader/scheduling/attempt.ts';
import { attachmentsOf, needsIngress } from '../../../base/tasks/network-needs.ts';
import { acceptsEmptyVolume, acceptsStandby } from '../../../base/tasks/service-config.ts';
import {
  isOnNode,
  isStopped,
  isWaitingForNode,
  isWanted,
  stateOf,
  statusWith,
} from '../../../base/tasks/task-state.ts';
import { release } from './simulated-dependencies.ts';
import { gapReason } from './simulated-gap.ts';
import { SimulatedScheduler } from './simulated-scheduler.ts';
import { SimulatedTasks, isAtRest, makesRoom } from './simulated-tasks.ts';
import { SimulatedVolumes } from './simulated-volumes.ts';

/** Limits of `settle`: steps, and tasks checked in all of them. */
const stepsMax = 20_000;
const checkedMax = 5_000_000;
/** After this many rechecks with no effect on any node, only failing attempts are left and `settle` stops. */
const idleMax = 20;
/** How long agents take to start or stop a task. */
const agentMs: Ms = 1_000;
/** Tasks read per turn of the event loop. */
const readSlice = { itemsMax: 2_000, bytesMax: Infinity } as const;
/** Services planned per turn of the event loop. */
const slice = { itemsMax: 20, bytesMax: Infinity } as const;

export interface SimulatedState {
  readonly nodes: Iterable<Node>;
  readonly services: Iterable<Service>;
  readonly tasks: Iterable<Task>;
  readonly scheduling: SchedulingSpec | undefined;
  /** Images reported by nodes, read-only. */
  readonly images?: ImageIndex;
  /** Volumes pin their tasks to the nodes that have the data. */
  readonly volumes: Iterable<Volume>;
  /** Data is moved to wherever its tasks go, except from lost nodes. */
  readonly movesData?: boolean;
}

/** An update whose tasks were not scheduled in time: the only way an update can fail in a simulation. */
export interface FailedUpdate {
  /** Otherwise the service is rolled back. */
  readonly isPaused: boolean;
  /** Tasks without a node, and why. */
  readonly count: number;
  readonly reason: string;
}

/** Undefined unless the update of the service has just failed. `waiting`: all tasks without a node. */
function failedUpdate(
  { id, updateStatus }: Service,
  waiting: Iterable<Task>,
  reasonOf: (taskId: string) => string | undefined,
): FailedUpdate | undefined {
  const state = updateStatus?.canary === undefined ? updateStatus?.state : UpdateState.NONE;
  const isPaused = state === UpdateState.PAUSED || state === UpdateState.ROLLBACK_PAUSED;
  if (!isPaused && state !== UpdateState.ROLLBACK_STARTED) return undefined;
  const tasks = [...waiting].filter(({ serviceId }) => serviceId === id);
  const [first] = tasks;
  return first && { isPaused, count: tasks.length, reason: reasonOf(first.id) ?? '' };
}

/** The task in another state. */
function inState(task: Task, state: TaskState, nowMs: Ms): Task {
  const runningAtMs = state === TaskState.RUNNING ? nowMs : (task.status?.runningAtMs ?? 0);
  return { ...task, status: statusWith(task, { state, changedAtMs: nowMs, runningAtMs }) };
}

/** The new task after allocation. It needs addresses: updates replace tasks that lack an ingress address. */
function allocated(task: Task, services: ReadonlyMap<string, Service>, nowMs: Ms): Task {
  const isOnIngress = needsIngress(services.get(task.serviceId));
  const length = attachmentsOf(task.spec).length + Number(isOnIngress);
  const networks = Array.from({ length }, () => NetworkAddress.create());
  return inState({ ...task, networks }, TaskState.PENDING, nowMs);
}

/** The task after its agent has acted; undefined when it is removed. `node`: its assigned node, if that exists. */
function afterAgent(task: Task, node: Node | undefined, nowMs: Ms): Task | undefined {
  if (task.desiredState >= TaskState.REMOVE) return undefined;
  const isNodeLost = task.nodeId !== '' && node === undefined;
  if (!isWanted(task) || isNodeLost) {
    const end = isNodeLost ? TaskState.ORPHANED : TaskState.SHUTDOWN;
    return isStopped(task) ? task : inState(task, end, nowMs);
  }
  const state = stateOf(task);
  const isNodeReady = node?.status?.state === NodeState.READY;
  const isStarting = state >= TaskState.ASSIGNED && state < TaskState.RUNNING;
  if (!isStarting || !isNodeReady || task.desiredState < TaskState.RUNNING) return task;
  return inState(task, TaskState.RUNNING, nowMs);
}

/**
 * An in-memory cluster whose containers never exit by themselves. The leader decides everything it can before agents act, as
 * in reality, where stopping a container takes longer than a decision.
 */
export class SimulatedCluster {
  readonly nodes = new Map<string, Node>();
  readonly tasks = new SimulatedTasks();
  /** Services whose tasks have changed since the beginning. */
  readonly changedServices = new Set<string>();
  readonly view: ClusterView;
  readonly #services = new Map<string, Service>();
  readonly #scheduler: SimulatedScheduler;
  /** The number of preempted tasks, by pair of services: "batch shop". */
  readonly #preempted = new Map<string, number>();
  readonly #clock: Clock;
  readonly #random: Random;
  /** Services whose tasks have changed since they were planned. */
  readonly #unplanned = new Set<string>();
  /** When to plan services again without a change. */
  readonly #rechecks = new DelayQueue();
  /** Services that wait for others. */
  readonly #dependent = new Set<string>();
  /** Tasks for which an agent may have something to do. */
  readonly #touched = new Set<string>();
  /** Number of tasks that have freed capacity since the last scheduling pass. */
  #leftCount = 0;
  /** Several tasks freed capacity, or several services started, at once: in a real cluster, their order is unknown. */
  #isRaced = false;
  /** Tasks that were placed or preempted after that race. */
  readonly #likely = new Set<string>();
  readonly #waiting = new Map<string, Task>();
  readonly #scoring: ScoringConfig;
  readonly #volumes: SimulatedVolumes;
  #nowMs: Ms;
  #changeCount = 0;
  /** The number of changes that the last scheduling pass has seen. */
  #passedAt = -1;
  #checkedCount = 0;
  #idleCount = 0;
  /** Updates that failed, by service. */
  readonly failures = new Map<string, FailedUpdate>();
  /** Why an update left the routes of a service without a task, by service. */
  readonly gaps = new Map<string, string>();
  /** False when something, such as an update, was still in progress when the limits were reached. */
  isSettled = true;

  private constructor(state: SimulatedState, clock: Clock, random: Random) {
    this.#clock = clock;
    this.#random = random;
    this.#nowMs = clock.now();
    this.#scoring = scoringOf(state.scheduling);
    this.view = new ClusterView(state.images);
    const nodeOf = (id: string): Node | undefined => this.nodes.get(id);
    this.#volumes = new SimulatedVolumes(this.view, nodeOf, state.movesData === true);
    this.#scheduler = new SimulatedScheduler({
      view: this.view,
      scoring: this.#scoring,
      random,
      state: {
        node: nodeOf,
        service: (id) => this.#services.get(id),
        tasksOfService: (id) => this.tasks.ofService(id),
        tasksOfNode: (id) => this.tasks.ofNode(id),
      },
    });
  }

  /** Reads the whole state, over several turns of the event loop if it is large. */
  static async of(
    state: SimulatedState,
    clock: Clock,
    random: Random,
    signal?: AbortSignal,
  ): Promise<SimulatedCluster> {
    const cluster = new SimulatedCluster(state, clock, random);
    const pacer = new Pacer(clock, readSlice);
    for (const node of state.nodes) cluster.setNode(node);
    for (const volume of state.volumes) cluster.setVolume(volume);
    for (const service of state.services) cluster.setService(service);
    for (const task of state.tasks) {
      cluster.#setTask(task);
      if (pacer.shouldYield()) await pacer.yield(signal);
    }
    cluster.#changeCount = 0;
    cluster.changedServices.clear();
    return cluster;
  }

  get nowMs(): Ms {
    return this.#nowMs;
  }

  get scoring(): ScoringConfig {
    return this.#scoring;
  }

  get services(): ReadonlyMap<string, Service> {
    return this.#services;
  }

  /** Changes to tasks and services so far. */
  get changeCount(): number {
    return this.#changeCount;
  }

  /** Tasks without a node. */
  get waiting(): Iterable<Task> {
    return this.#waiting.values();
  }

  setNode(node: Node): void {
    this.nodes.set(node.id, node);
    this.view.setNode(node);
    if (node.status?.state === NodeState.DOWN)
      for (const task of this.tasks.ofNode(node.id))
        if (
          isWanted(task) &&
          !this.#volumes.takeOver(task) &&
          !acceptsEmptyVolume(this.#services.get(task.serviceId))
        )
          this.#volumes.lose(task, acceptsStandby(this.#services.get(task.serviceId)));
    this.#noteNode(node.id);
  }

  removeNode(id: string): void {
    this.nodes.delete(id);
    this.view.removeNode(id);
    this.#noteNode(id);
  }

  setService(service: Service): void {
    this.#services.set(service.id, withoutTimes(service));
    if (isDependent(service)) this.#dependent.add(service.id);
    else this.#dependent.delete(service.id);
    this.#unplanned.add(service.id);
    this.#changeCount++;
  }

  setVolume(volume: Volume): void {
    this.#volumes.set(volume);
  }

  failoverNotes(): readonly string[] {
    return this.#volumes.failoverNotes();
  }

  /** Why a task is pending, from the scheduler's last attempt. */
  reasonOf(taskId: string): string | undefined {
    return this.#scheduler.reasons.get(taskId);
  }

  /** Whether its node depends on which of several tasks stops first. */
  isLikely(task: Task): boolean {
    return this.#likely.has(task.id) || (this.#isRaced && isWaitingForNode(task));
  }

  /** Such as "2 tasks of batch are preempted for shop". */
  preemptions(shown = (serviceName: string): string => serviceName): readonly string[] {
    return [...this.#preempted].map(([pair, count]) => {
      const [victim, preemptor] = pair.split(' ').map(shown);
      const tasks = count === 1 ? `1 task of ${victim} is` : `${count} tasks of ${victim} are`;
      return `${tasks} preempted for ${preemptor}`;
    });
  }

  /** DOWN nodes whose tasks are not replaced because most nodes went down together. */
  heldNodes(): ReadonlySet<string> {
    const down = [...this.nodes.values()].filter(({ status }) => status?.state === NodeState.DOWN);
    return nodesLostTogether(down, this.nodes.size);
  }

  /** Runs the cluster until nothing changes any more. */
  async settle(signal?: AbortSignal): Promise<void> {
    const pacer = new Pacer(this.#clock, slice);
    this.#checkedCount = 0;
    this.#idleCount = 0;
    for (let step = 0; step < stepsMax && this.#checkedCount < checkedMax; step++) {
      if (await this.#lead(pacer, signal)) continue;
      if (this.#release() || this.#runAgents()) continue;
      const nextAtMs = this.#rechecks.nextAtMs;
      if (nextAtMs === Infinity || this.#idleCount++ > idleMax) return;
      this.#nowMs = Math.max(this.#nowMs, nextAtMs);
      for (const id of this.#rechecks.takeDue(this.#nowMs)) this.#unplanned.add(id);
    }
    this.isSettled = false;
  }

  #world(): PlanContext {
    const held = this.heldNodes();
    return {
      nowMs: this.#nowMs,
      random: this.#random,
      node: (id) => this.nodes.get(id),
      nodes: () => this.nodes.values(),
      tasksOfNode: (id) => this.tasks.ofNode(id),
      replaceAtMs: ({ id }) => (held.has(id) ? Infinity : 0),
      // Budgets limit how fast tasks move, not where they end up.
      budgets: { allows: () => true, take: () => undefined },
      isSharedVolume: (name) => this.#volumes.isShared(name),
    };
  }

  #noteNode(id: string): void {
    this.#changeCount++;
    for (const { id: taskId } of this.tasks.ofNode(id)) this.#touched.add(taskId);
    for (const serviceId of this.#services.keys()) this.#unplanned.add(serviceId);
  }

  /** Adds or updates a task. A task without addresses gets them immediately. */
  #setTask(given: Task): void {
    const isNew = stateOf(given) === TaskState.NEW && isWanted(given);
    const task = isNew ? allocated(given, this.#services, this.#nowMs) : given;
    const old = this.tasks.set(task);
    this.#changeCount++;
    if (!isAtRest(task)) this.#touched.add(task.id);
    this.#unplanned.add(task.serviceId);
    this.changedServices.add(task.serviceId);
    if (isWaitingForNode(task)) this.#waiting.set(task.id, task);
    else this.#waiting.delete(task.id);
    if (isOnNode(task)) this.#idleCount = 0;
    if (old !== undefined && makesRoom(old, task)) this.#leftCount++;
    const { nominations } = this.#scheduler;
    const nodeId = isWaitingForNode(task) ? task.nominatedNodeId : '';
    if (nodeId === '') nominations.delete(task.id);
    else if (nominations.nodeOf(task.id) !== nodeId) nominations.set(task, nodeId);
    if (stateOf(task) >= TaskState.ASSIGNED) this.view.setTask(task, old);
  }

  #removeTask(task: Task): void {
    if (isOnNode(task)) this.#leftCount++;
    this.tasks.delete(task);
    this.#waiting.delete(task.id);
    this.#unplanned.add(task.serviceId);
    this.changedServices.add(task.serviceId);
    this.#changeCount++;
    this.#scheduler.nominations.delete(task.id);
    this.view.removeTask(task.id);
  }

  #apply(serviceId: string, change: Change): void {
    if (change.kind === 'create') {
      // Created now, so that it is newer than the task it replaces.
      const meta = { version: 0, createdAtMs: this.#nowMs, updatedAtMs: this.#nowMs };
      this.#setTask({ ...change.task, meta });
      return;
    }
    if (change.kind === 'service') {
      const service = this.#services.get(serviceId);
      if (service === undefined) return;
      const next = { ...service, ...change.set };
      const failure = failedUpdate(next, this.waiting, (id) => this.reasonOf(id));
      if (failure !== undefined) this.failures.set(serviceId, failure);
      this.setService(next);
      return;
    }
    const task = this.tasks.get(change.taskId);
    if (task === undefined) return;
    if (change.kind === 'lost') this.#setTask({ ...task, isLost: change.isLost });
    else if (task.desiredState < change.state)
      this.#setTask({ ...task, desiredState: change.state });
    const service = this.#services.get(serviceId);
    if (service === undefined || !isWanted(task) || stateOf(task) !== TaskState.RUNNING) return;
    const isShared = (name: string): boolean => this.#volumes.isShared(name);
    const gap = gapReason(service, this.tasks.ofService(serviceId), isShared);
    if (gap !== undefined) this.gaps.set(serviceId, gap);
  }

  /** The decisions of the orchestrator and the scheduler. Returns whether anything changed. */
  async #lead(pacer: Pacer, signal?: AbortSignal): Promise<boolean> {
    const before = this.#changeCount;
    const world = this.#world();
    const unplanned = [...this.#unplanned];
    this.#unplanned.clear();
    for (const id of unplanned) {
      if (pacer.shouldYield()) await pacer.yield(signal);
      const service = this.#services.get(id);
      if (service !== undefined) this.#plan(world, service);
    }
    await this.#place(pacer, signal);
    return this.#changeCount > before;
  }

  #plan(world: PlanContext, service: Service): void {
    const slots = this.tasks.slots(service.id);
    for (const { tasks } of slots.values()) this.#checkedCount += tasks.length;
    const { steps, recheckAtMs, slotRechecks } = planService(world, service, slots);
    for (const { changes } of steps) for (const change of changes) this.#apply(service.id, change);
    const atMs = slotRechecks.reduce((min, one) => Math.min(min, one.atMs), recheckAtMs);
    this.#rechecks.set(service.id, atMs);
  }

  /** Starts services whose dependencies are now satisfied. Returns whether anything changed. */
  #release(): boolean {
    const { started, completed, isImmediate } = release(
      this.#dependent,
      this.#services,
      this.tasks,
    );
    for (const id of isImmediate ? this.#touched : []) {
      this.#likely.add(id);
      this.#isRaced = true;
    }
    for (const task of completed) this.#setTask(inState(task, TaskState.COMPLETE, this.#nowMs));
    for (const service of started) this.setService(service);
    return started.length + completed.length > 0;
  }

  /** Returns whether any agent had something to do. */
  #runAgents(): boolean {
    const touched = [...this.#touched];
    this.#touched.clear();
    const before = this.#changeCount;
    const nowMs = this.#nowMs + agentMs;
    for (const id of touched) {
      const task = this.tasks.get(id);
      if (task === undefined) continue;
      const next = afterAgent(task, this.nodes.get(task.nodeId), nowMs);
      if (next === task) continue;
      if (next === undefined) this.#removeTask(task);
      else this.#setTask(next);
    }
    if (this.#changeCount === before) return false;
    this.#nowMs = nowMs;
    return true;
  }

  /** A scheduling pass, if anything has changed since the last one. */
  async #place(pacer: Pacer, signal?: AbortSignal): Promise<void> {
    if (this.#waiting.size === 0 || this.#passedAt === this.#changeCount) return;
    this.#passedAt = this.#changeCount;
    if (this.#leftCount > 1 && this.#scheduler.reasons.size > 0) this.#isRaced = true;
    this.#leftCount = 0;
    const pending = [...this.#waiting.values()];
    const results = await this.#scheduler.pass(pending, this.#nowMs, pacer, signal);
    // Several victims are replaced in any order.
    const victims = results.flatMap(({ preemptions }) => preemptions.flatMap((one) => one.victims));
    if (victims.length > 1) this.#isRaced = true;
    for (const { placed, preemptions, unnominated } of results) {
      for (const { task, nodeId } of placed) this.#assign(task, nodeId);
      for (const preemption of preemptions) this.#preempt(preemption);
      for (const id of unnominated) this.#nominate(id, '');
    }
  }

  #assign(task: Task, nodeId: string): void {
    if (!this.#volumes.mount(task, nodeId)) {
      this.view.forget(task.id, undefined);
      return;
    }
    if (this.#isRaced) this.#likely.add(task.id);
    const assigned = { ...task, nodeId, nominatedNodeId: '', assignedAtMs: this.#nowMs };
    this.#setTask(inState(assigned, TaskState.ASSIGNED, this.#nowMs));
  }

  #preempt({ task, nodeId, victims, displaced }: PlannedPreemption): void {
    const preemptedBy = {
      taskId: task.id,
      taskName: `${task.serviceName}.${task.slot}`,
      priority: priorityOf(task),
    };
    for (const { id } of victims) {
      const victim = this.tasks.get(id);
      if (victim === undefined || !isWanted(victim)) continue;
      if (this.#isRaced) this.#likely.add(id);
      this.#setTask({ ...victim, desiredState: TaskState.SHUTDOWN, preemptedBy });
      const pair = `${victim.serviceName} ${task.serviceName}`;
      this.#preempted.set(pair, (this.#preempted.get(pair) ?? 0) + 1);
    }
    for (const id of displaced) this.#nominate(id, '');
    this.#nominate(task.id, nodeId);
  }

  #nominate(taskId: string, nodeId: string): void {
    const task = this.tasks.get(taskId);
    if (task !== undefined && task.nominatedNodeId !== nodeId)
      this.#setTask({ ...task, nominatedNodeId: nodeId });
  }
}
