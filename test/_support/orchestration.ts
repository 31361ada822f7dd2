/** The leader's loops that create and place tasks, with a test store, a virtual clock and simulated agents. */
import { seededRandom, silentLogger, silentMetrics } from '#lib';
import { NodeDescription, NodeSpec, NodeState, NodeStatus, Placement, Resources } from '#proto';
import { Service, ServiceSpec, TaskSpec, TaskState, TaskStatus } from '#proto';
import type { Node, Task } from '#proto';
import type { LeaderLoop } from '#manager/base/loops/leader-loops';
import { orchestrationLoops } from '#manager/orchestration-loops';
import { assertTransition } from '#manager/leader/orchestrator/index';
import type { ClusterStore } from '#manager/store/cluster-store';
import { FaultyReplicator } from './faulty-replicator.ts';
import { storeVersion } from '#manager/store/stored-versions';
import type { ProposalFate } from './faulty-replicator.ts';
import { aNode } from './objects.ts';
import { makeTestStore } from './test-store.ts';
import { VirtualClock } from './virtual-clock.ts';

export interface OrchestrationWorldOptions {
  readonly seed?: number;
  readonly commitDelayMs?: number;
  /** Turns on the version gate. */
  readonly isGated?: boolean;
  /** What happens to each proposal; default: all are committed. */
  readonly fate?: () => ProposalFate;
}

/** Behaviour of the simulated agents; tests may change it at any time. */
export interface AgentBehaviour {
  /** Time from ASSIGNED to READY. */
  prepareMs: number;
  /** Time from READY to RUNNING. */
  startMs: number;
  /** Time from the change of the desired state to SHUTDOWN. */
  stopMs: number;
  /** When and how a task exits after it starts; undefined = it keeps running. */
  fate: (task: Task) => { readonly afterMs: number; readonly state: TaskState } | undefined;
}

/** A READY node with 8 CPUs and 8 GiB of memory. */
function readyNode(id: string, init: Partial<Node> = {}): Node {
  const resources = Resources.create({ cpuNano: 8e9, memoryBytes: 8 * 2 ** 30 });
  return aNode(id, {
    spec: NodeSpec.create(),
    status: NodeStatus.create({ state: NodeState.READY, address: '10.0.0.1' }),
    description: NodeDescription.create({ hostname: id, resources, storeVersion }),
    ...init,
  });
}

export interface ServiceShape {
  readonly replicas?: number;
  readonly isGlobal?: boolean;
  readonly task?: Partial<TaskSpec>;
  readonly spec?: Partial<ServiceSpec>;
}

export function aServiceOf(id: string, shape: ServiceShape = {}): Service {
  const mode =
    shape.isGlobal === true
      ? ({ kind: 'global', global: {} } as const)
      : ({ kind: 'replicated', replicated: { replicas: shape.replicas ?? 1 } } as const);
  const task = TaskSpec.create(shape.task ?? {});
  const spec = ServiceSpec.create({ name: id, task, mode, ...shape.spec });
  return Service.create({ id, spec, specVersion: 1 });
}

export function withConstraints(...constraints: readonly string[]): Partial<TaskSpec> {
  return { placement: Placement.create({ constraints }) };
}

export class OrchestrationWorld {
  readonly clock = new VirtualClock();
  readonly store: ClusterStore;
  readonly agents: AgentBehaviour = {
    prepareMs: 5,
    startMs: 5,
    stopMs: 5,
    fate: () => undefined,
  };
  /** Shared by all terms, as in a manager, so that ids are not repeated. */
  readonly #makers: ReturnType<typeof orchestrationLoops>;
  /** Nodes with disconnected agents. */
  readonly silent = new Set<string>();
  readonly #moves = new Set<string>();
  #loops: LeaderLoop[] = [];
  commitCount = 0;

  constructor(options: OrchestrationWorldOptions = {}) {
    const { fate } = options;
    const { store } = makeTestStore({
      clock: this.clock,
      commitDelayMs: options.commitDelayMs ?? 1,
      ...(options.isGated === true ? { storeVersion } : {}),
      wrap: (inner) => (fate === undefined ? inner : new FaultyReplicator(inner, fate)),
      check: (table, old, next) => {
        if (table === 'task' && old !== undefined && next !== undefined)
          assertTransition(old as Task, next as Task);
      },
    });
    this.store = store;
    const random = seededRandom(options.seed ?? 1);
    const basics = { store, clock: this.clock, random };
    this.#makers = orchestrationLoops({ ...basics, log: silentLogger, metrics: silentMetrics });
    store.watch((commit) => {
      this.commitCount++;
      for (const event of commit.events)
        if (event.table === 'task' && event.kind !== 'remove') this.#follow(event.object);
    });
  }

  /** Starts a term of leadership. */
  lead(): void {
    this.#loops = Object.values(this.#makers).map((make) => make());
    for (const loop of this.#loops) void loop.start();
  }

  /** Ends the term. */
  async resign(): Promise<void> {
    for (const loop of this.#loops.splice(0))
      await this.clock.resolve(Promise.resolve(loop.stop()), 10_000);
  }

  async addNodes(count: number, init: (at: number) => Partial<Node> = () => ({})): Promise<void> {
    for (let at = 1; at <= count; at++)
      await this.write((tx) => tx.create('node', readyNode(`n${at}`, init(at))));
  }

  write(change: Parameters<ClusterStore['update']>[0]): Promise<unknown> {
    return this.clock.resolve(this.store.update(change), 10_000);
  }

  async createService(service: Service): Promise<void> {
    await this.write((tx) => tx.create('service', service));
  }

  async changeService(id: string, change: (service: Service) => Service): Promise<void> {
    await this.write((tx) => {
      const service = tx.get('service', id);
      if (service !== undefined) tx.update('service', change(service));
    });
  }

  async changeNode(id: string, change: (node: Node) => Node): Promise<void> {
    await this.write((tx) => {
      const node = tx.get('node', id);
      if (node !== undefined) tx.update('node', change(node));
    });
  }

  /** Loses the host: its agent is disconnected, and its node DOWN. */
  async loseNode(id: string): Promise<void> {
    this.silent.add(id);
    await this.setNodeState(id, NodeState.DOWN);
  }

  async setNodeState(id: string, state: NodeState): Promise<void> {
    const changedAtMs = this.clock.now();
    await this.changeNode(id, (node) => ({
      ...node,
      status: { ...NodeStatus.create(), ...node.status, state, changedAtMs },
    }));
  }

  /** Makes a task's container exit unexpectedly. */
  async endTask(id: string, state: TaskState): Promise<void> {
    await this.clock.resolve(this.#report(id, state), 10_000);
  }

  /** Like `endTask`, while the caller advances the time. */
  failTask(id: string): Promise<void> {
    return this.#report(id, TaskState.FAILED);
  }

  tasks(serviceId: string): readonly Task[] {
    return this.store.view((tx) => [...tx.tasksOfService(serviceId)]);
  }

  running(serviceId: string): readonly Task[] {
    return this.tasks(serviceId).filter(
      (task) => task.status?.state === TaskState.RUNNING && task.desiredState === TaskState.RUNNING,
    );
  }

  service(id: string): Service | undefined {
    return this.store.view((tx) => tx.get('service', id));
  }

  untilRunning(serviceId: string, count: number, withinMs = 60_000): Promise<void> {
    const isSo = (): boolean => this.running(serviceId).length === count;
    return this.clock.until(isSo, withinMs, `${count} tasks of ${serviceId} RUNNING`);
  }

  /** Reconnected agents check their tasks again, as in a new session. */
  nudge(): void {
    this.store.view((tx) => {
      for (const task of tx.list('task')) this.#follow(task);
    });
  }

  #follow(task: Task): void {
    const state = task.status?.state ?? TaskState.NEW;
    if (state < TaskState.ASSIGNED || state >= TaskState.COMPLETE) return;
    if (task.desiredState > TaskState.COMPLETE) {
      this.#move(task, TaskState.SHUTDOWN, this.agents.stopMs);
      return;
    }
    if (state < TaskState.READY) this.#move(task, TaskState.READY, this.agents.prepareMs);
    else if (state < TaskState.RUNNING && task.desiredState >= TaskState.RUNNING) {
      const fate = this.agents.fate(task);
      if (state < TaskState.STARTING) this.#move(task, TaskState.STARTING, 0);
      else if (fate === undefined) this.#move(task, TaskState.RUNNING, this.agents.startMs);
      else this.#move(task, fate.state, fate.afterMs);
    }
  }

  #move(task: Task, state: TaskState, afterMs: number): void {
    const key = `${task.id}/${state}`;
    if (this.#moves.has(key)) return;
    this.#moves.add(key);
    this.clock.after(afterMs, () => {
      this.#moves.delete(key);
      if (!this.silent.has(task.nodeId)) void this.#report(task.id, state);
    });
  }

  async #report(taskId: string, state: TaskState): Promise<void> {
    await this.store.update((tx) => {
      const task = tx.get('task', taskId);
      const present = task?.status?.state ?? TaskState.NEW;
      if (task === undefined || present >= state || present >= TaskState.COMPLETE) return;
      const changedAtMs = this.clock.now();
      const runningAtMs = state === TaskState.RUNNING ? changedAtMs : task.status?.runningAtMs;
      const status = TaskStatus.create({
        ...task.status,
        state,
        changedAtMs,
        runningAtMs: runningAtMs ?? 0,
      });
      tx.update('task', { ...task, status });
    });
  }
}
