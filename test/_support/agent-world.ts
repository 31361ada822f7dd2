/** One agent on a simulated host, and a fake manager. */
import { ClusterError, seededRandom, silentLogger, silentMetrics } from '#lib';
import type { Assignments, SessionInfo, Task, TaskStatus } from '#proto';
import * as wire from '#proto';
import {
  Agent,
  SimulatedFiles,
  SimulatedGuard,
  SimulatedNetworks,
  SimulatedRuntime,
  SimulatedStorage,
} from '#agent';
import type {
  GenericResources,
  ManagerClient,
  NetworkConsumer,
  NetworkView,
  PeerLink,
  SessionHandlers,
  SessionStream,
  ViewChanges,
  WorkStream,
} from '#agent';
import { VirtualClock } from '#test/_support/virtual-clock';

export const nodeId = 'node1';

/** A task of one container as a manager assigns it. */
export function assigned(id: string, init: Partial<Task> = {}, env: readonly string[] = []): Task {
  const main = wire.ContainerSpec.create({ image: 'web:1', env });
  return wire.Task.create({
    id,
    nodeId,
    serviceId: 'service1',
    serviceName: 'web',
    slot: 1,
    spec: wire.TaskSpec.create({ containers: [main] }),
    desiredState: wire.TaskState.RUNNING,
    status: wire.TaskStatus.create({ state: wire.TaskState.ASSIGNED }),
    ...init,
  });
}

interface FakeSession {
  readonly handlers: SessionHandlers;
  sequence: number;
  /** Messages in transit are lost. */
  isLost: boolean;
}

/** A manager that records all messages; tests decide what it sends. */
export class FakeManager implements ManagerClient {
  readonly #clock: VirtualClock;
  /** Delay of a message, each way. */
  delayMs = 1;
  /** Cannot be reached. */
  isDown = false;
  /** Answers hellos with the session. */
  isWelcoming = true;
  /** Receives messages but sends none. */
  isMute = false;
  /** Acknowledges statuses. */
  isAccepting = true;
  heartbeatPeriodMs = 1_000;
  /** The latest accepted status by task. */
  readonly statuses = new Map<string, TaskStatus>();
  /** All received states in order, by task. */
  readonly states = new Map<string, number[]>();
  /** The full task set for the next session. */
  readonly tasks = new Map<string, Task>();
  readonly batches: wire.StatusBatch[] = [];
  readonly descriptions: wire.NodeDescription[] = [];
  /** Sequence numbers of the received NetworksApplied messages. */
  readonly networksApplied: number[] = [];
  /** Secrets and configs for the next session. */
  readonly payloads = new Map<string, wire.Payload>();
  /** The full set of networks for the next session; none = no message. */
  networks: wire.NetworkChanges | undefined;
  heartbeats = 0;
  goodbyes = 0;
  restarts = 0;
  sessions = 0;
  openError: ClusterError | undefined;
  #last: Assignments | undefined;
  #session: FakeSession | undefined;

  constructor(clock: VirtualClock) {
    this.#clock = clock;
  }

  get isOpen(): boolean {
    return this.#session !== undefined;
  }

  openSession(handlers: SessionHandlers): SessionStream {
    const session: FakeSession = { handlers, sequence: 0, isLost: false };
    let isOver = false;
    const close = (error: unknown): void => {
      if (isOver) return;
      isOver = true;
      if (this.#session === session) this.#session = undefined;
      handlers.onClose(error);
    };
    if (this.isDown) {
      const error = this.openError ?? new ClusterError('UNAVAILABLE', 'connection refused');
      this.#clock.after(this.delayMs, () => close(error));
    } else {
      this.#session = session;
      this.sessions++;
    }
    return {
      send: (message) => {
        this.#clock.after(this.delayMs, () => {
          if (!session.isLost && !this.isDown) this.#receive(message);
        });
      },
      close: () => {
        isOver = true;
        if (this.#session === session) this.#session = undefined;
      },
    };
  }

  openWork(_signal: AbortSignal): WorkStream {
    throw new ClusterError('UNIMPLEMENTED', 'not part of this test');
  }

  /** Ends the session, as a manager crash does. */
  disconnect(error: unknown = new ClusterError('UNAVAILABLE', 'connection reset')): void {
    const session = this.#session;
    this.#session = undefined;
    if (session !== undefined) session.isLost = true;
    session?.handlers.onClose(error);
  }

  /** Sends an increment: created or changed tasks, and removed ones. */
  assign(tasks: readonly Task[], removedTaskIds: readonly string[] = []): void {
    for (const task of tasks) this.tasks.set(task.id, task);
    for (const id of removedTaskIds) this.tasks.delete(id);
    const session = this.#session;
    if (session === undefined) return;
    const sequence = ++session.sequence;
    this.sendAssignments(wire.Assignments.create({ sequence, tasks, removedTaskIds }));
  }

  /** Changes the desired state of an assigned task. */
  desire(taskId: string, desiredState: wire.TaskState): void {
    const task = this.tasks.get(taskId);
    if (task === undefined) throw new Error(`no task ${taskId}`);
    this.assign([{ ...task, desiredState }]);
  }

  /** Skips a sequence number, as if a message were lost. */
  skipSequence(): void {
    if (this.#session !== undefined) this.#session.sequence++;
  }

  sendNetworks(networks: wire.NetworkChanges): void {
    this.#send({ body: { kind: 'networks', networks } });
  }

  /** Sends the last assignments again. */
  repeatLast(): void {
    if (this.#last !== undefined) this.sendAssignments(this.#last);
  }

  sendAssignments(assignments: Assignments): void {
    this.#last = assignments;
    this.#send({ body: { kind: 'assignments', assignments } });
  }

  #send(message: wire.ManagerMessage): void {
    const session = this.#session;
    if (session === undefined || this.isMute) return;
    this.#clock.after(this.delayMs, () => {
      if (this.#session === session) session.handlers.onMessage(message);
    });
  }

  #receive({ body }: wire.AgentMessage): void {
    switch (body?.kind) {
      case 'hello':
        if (this.isWelcoming) this.#welcome();
        return;
      case 'heartbeat':
        this.heartbeats++;
        this.#send({ body: { kind: 'heartbeat', heartbeat: body.heartbeat } });
        return;
      case 'statuses':
        this.#accept(body.statuses);
        return;
      case 'networksApplied':
        this.networksApplied.push(body.networksApplied.sequence);
        return;
      case 'description':
        this.descriptions.push(body.description);
        return;
      case 'restarting':
        this.restarts++;
        return;
      case 'goodbye':
        this.goodbyes++;
    }
  }

  sendInfo(): void {
    const info: SessionInfo = wire.SessionInfo.create({
      sessionId: `session${this.sessions}`,
      heartbeatPeriodMs: this.heartbeatPeriodMs,
      managerAddresses: ['m1:7377'],
    });
    this.#send({ body: { kind: 'session', session: info } });
  }

  #welcome(): void {
    this.sendInfo();
    if (this.#session !== undefined) this.#session.sequence = 1;
    if (this.networks !== undefined) this.sendNetworks(this.networks);
    const tasks = [...this.tasks.values()].map((task) => {
      const status = this.statuses.get(task.id) ?? task.status;
      return status === undefined ? task : { ...task, status };
    });
    const payloads = [...this.payloads.values()];
    this.sendAssignments(wire.Assignments.create({ sequence: 1, isFull: true, tasks, payloads }));
  }

  #accept(batch: wire.StatusBatch): void {
    this.batches.push(batch);
    if (!this.isAccepting) return;
    for (const { taskId, status } of batch.updates) {
      if (status === undefined) continue;
      this.states.set(taskId, [...(this.states.get(taskId) ?? []), status.state]);
      if (status.state >= (this.statuses.get(taskId)?.state ?? 0))
        this.statuses.set(taskId, status);
    }
    const accepted = wire.StatusesAccepted.create({ sequence: batch.sequence });
    this.#send({ body: { kind: 'statusesAccepted', statusesAccepted: accepted } });
  }
}

/** Records network changes; applies them immediately, or when the test resolves them. */
export class GatedConsumer implements NetworkConsumer {
  readonly name = 'gated';
  readonly changes: ViewChanges[] = [];
  /** Changes that wait while `isHeld`. */
  readonly waiting: PromiseWithResolvers<void>[] = [];
  isHeld = false;
  view: NetworkView | undefined;

  apply(view: NetworkView, changes: ViewChanges): Promise<void> {
    this.view = view;
    this.changes.push(changes);
    if (!this.isHeld) return Promise.resolve();
    const gate = Promise.withResolvers<void>();
    this.waiting.push(gate);
    return gate.promise;
  }

  reroute(changes: ViewChanges): void {
    this.changes.push(changes);
  }

  /** Task ids of the endpoints in the view. */
  get taskIds(): readonly string[] {
    return [...(this.view?.endpoints.values() ?? [])].map(({ taskId }) => taskId);
  }
}

/** The second consumer: records whether its calls have to wait for the first, and whether they are done. */
export class SecondConsumer implements NetworkConsumer {
  readonly name = 'later';
  readonly calls: { readonly mustWait: boolean; isSettled: boolean }[] = [];

  async apply(
    _view: NetworkView,
    _changes: ViewChanges,
    _source?: string,
    before?: Promise<unknown>,
  ): Promise<void> {
    const call = { mustWait: before !== undefined, isSettled: false };
    this.calls.push(call);
    await before;
    call.isSettled = true;
  }
}

/** A simulated host, which outlives its agent. */
export class AgentWorld {
  readonly clock = new VirtualClock();
  readonly random;
  readonly runtime: SimulatedRuntime;
  readonly networks: SimulatedNetworks;
  readonly guard: SimulatedGuard;
  readonly files = new SimulatedFiles();
  readonly storage = new SimulatedStorage();
  readonly manager: FakeManager;
  readonly infos: SessionInfo[] = [];
  node = wire.NodeDescription.create({ hostname: 'host1' });
  describe = (): Promise<wire.NodeDescription> => Promise.resolve(this.node);
  readonly consumer = new GatedConsumer();
  readonly later = new SecondConsumer();
  /** Tests replace its methods. */
  readonly peerLink: PeerLink = { listen: () => undefined, ask: () => Promise.resolve('unknown') };
  readonly genericResources: GenericResources;
  agent: Agent;
  #agents = 0;

  constructor(seed = 1, genericResources: GenericResources = new Map()) {
    this.genericResources = genericResources;
    this.random = seededRandom(seed);
    const { clock } = this;
    this.runtime = new SimulatedRuntime({ clock, random: this.random.fork('runtime') });
    this.networks = new SimulatedNetworks(clock);
    this.guard = new SimulatedGuard(clock, this.runtime);
    this.manager = new FakeManager(clock);
    this.agent = this.#makeAgent();
  }

  /** Boots the agent and waits for its first session. */
  async begin(): Promise<void> {
    this.agent.start();
    await this.until('a session', () => this.agent.isConnected);
  }

  /** The agent is killed and restarted. Containers keep running. */
  async crash(): Promise<void> {
    this.agent.abandon();
    this.runtime.agentKilled();
    this.manager.disconnect();
    this.restart();
    await this.until('a session', () => this.agent.isConnected);
  }

  /** Starts a new agent; the old one must be abandoned. */
  restart(): void {
    this.agent = this.#makeAgent();
    this.agent.start();
  }

  until(what: string, condition: () => boolean, withinMs = 60_000): Promise<void> {
    return this.clock.until(condition, withinMs, what);
  }

  /** Waits until the manager sees the task in this state. */
  reaches(taskId: string, state: wire.TaskState, withinMs?: number): Promise<void> {
    const name = wire.TaskStateNames[state] ?? String(state);
    const isReached = (): boolean => this.manager.statuses.get(taskId)?.state === state;
    return this.until(`task ${taskId} ${name}`, isReached, withinMs);
  }

  /** The state of the task's container on the host. */
  container(taskId: string, name = 'main') {
    return this.runtime.peek().find(({ id }) => id === `${taskId}.${name}`);
  }

  #makeAgent(): Agent {
    const { clock, runtime, networks, files, storage, manager } = this;
    return new Agent({
      nodeId,
      address: '192.0.2.1',
      runtime,
      networks,
      taskGuard: this.guard,
      peerLink: this.peerLink,
      networkConsumers: [this.consumer, this.later],
      genericResources: this.genericResources,
      files,
      storage,
      clock,
      managerClient: manager,
      random: this.random.fork(`agent${++this.#agents}`),
      log: silentLogger,
      metrics: silentMetrics,
      describe: () => this.describe(),
      onSession: (info) => this.infos.push(info),
    });
  }
}
