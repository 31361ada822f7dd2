/** Despite changes between decisions and writes no address is assigned twice, and the state can be rebuilt. */
import { deepStrictEqual } from 'node:assert';
import test from 'ava';
import fc from 'fast-check';
import { seededRandom, newId } from '#lib';
import { AllocatorState } from '#manager/leader/allocator/allocator-state';
import type { Decision } from '#manager/leader/allocator/decision';
import { writeDecision } from '#manager/leader/allocator/write-decision';
import type { ClusterStore } from '#manager/store/cluster-store';
import type { ReadTransaction, WriteTransaction } from '#manager/store/types';
import { EndpointSpec, Network, NetworkAttachmentConfig, NetworkSpec, NodeState } from '#proto';
import { NodeStatus, PortConfig } from '#proto';
import { PublishMode, Service, StartOrder, SubnetConfig, Task, TaskSpec } from '#proto';
import { TaskState, TaskStatus } from '#proto';
import { networkFaults } from '#test/_support/network-invariants';
import { aNode } from '#test/_support/objects';
import { aServiceOf } from '#test/_support/orchestration';
import { makeTestStore } from '#test/_support/test-store';

const { COMPLETE } = TaskState;

type Move =
  | {
      readonly kind: 'network';
      readonly at: number;
      readonly bits: number;
      readonly isIpv6: boolean;
    }
  | {
      readonly kind: 'service';
      readonly at: number;
      readonly on: readonly number[];
      readonly how: number;
    }
  | {
      readonly kind: 'task';
      readonly at: number;
      readonly of: number;
      readonly slot: number;
      /** The task is waiting for its predecessor to stop. */
      readonly isReady: boolean;
    }
  | { readonly kind: 'step' | 'remove' | 'unwanted'; readonly at: number }
  | { readonly kind: 'down' | 'up'; readonly at: number }
  | { readonly kind: 'node' | 'lost-node' | 'lost-service' | 'lost-network'; readonly at: number }
  /** A pass of the allocator; `written` of its decisions reach the store. */
  | { readonly kind: 'round'; readonly written: number }
  /** A new leader starts, with some decisions of the previous one written without an acknowledgement. */
  | { readonly kind: 'leader'; readonly written: number };

/** Initial objects, so that most steps have an effect. */
const beginning: readonly Move[] = [
  { kind: 'network', at: 0, bits: 29, isIpv6: false },
  { kind: 'network', at: 1, bits: 28, isIpv6: true },
  { kind: 'service', at: 0, on: [0], how: 1 },
  { kind: 'service', at: 1, on: [0, 1], how: 4 },
  { kind: 'service', at: 2, on: [1], how: 3 },
  { kind: 'node', at: 0 },
  { kind: 'node', at: 1 },
];

const small = fc.nat(5);
const move: fc.Arbitrary<Move> = fc.oneof(
  {
    weight: 10,
    arbitrary: fc.record({
      kind: fc.constant('task' as const),
      at: fc.nat(15),
      of: fc.nat(2),
      slot: fc.integer({ min: 1, max: 4 }),
      isReady: fc.boolean(),
    }),
  },
  {
    weight: 8,
    arbitrary: fc.record({
      kind: fc.constant('round' as const),
      written: fc.constantFrom(0, 1, 2, 99, 99),
    }),
  },
  {
    weight: 6,
    arbitrary: fc.record({
      kind: fc.constantFrom('step' as const, 'step' as const, 'step' as const, 'remove' as const),
      at: fc.nat(15),
    }),
  },
  {
    weight: 3,
    arbitrary: fc.record({ kind: fc.constant('unwanted' as const), at: fc.nat(15) }),
  },
  {
    weight: 2,
    arbitrary: fc.record({
      kind: fc.constantFrom('node' as const, 'down' as const, 'up' as const),
      at: fc.nat(2),
    }),
  },
  fc.record({
    kind: fc.constant('network' as const),
    at: small,
    bits: fc.constantFrom(0, 28, 29),
    isIpv6: fc.boolean(),
  }),
  fc.record({
    kind: fc.constant('service' as const),
    at: small,
    on: fc.uniqueArray(small, { maxLength: 2 }),
    how: fc.nat(7),
  }),
  fc.record({
    kind: fc.constantFrom(
      'node' as const,
      'lost-node' as const,
      'lost-service' as const,
      'lost-network' as const,
    ),
    at: small,
  }),
  fc.record({ kind: fc.constant('leader' as const), written: fc.constantFrom(0, 1, 99) }),
);

function putNetwork(
  tx: WriteTransaction,
  { at, bits, isIpv6 }: Extract<Move, { kind: 'network' }>,
): void {
  if (tx.get('network', `net${at}`) !== undefined) return;
  const subnets = bits === 0 ? [] : [SubnetConfig.create({ subnet: `10.0.${at}.0/${bits}` })];
  const spec = NetworkSpec.create({ name: `net${at}`, subnets, isIpv6 });
  tx.create('network', Network.create({ id: `net${at}`, spec }));
}

function putService(
  tx: WriteTransaction,
  { at, on, how: setting }: Extract<Move, { kind: 'service' }>,
): void {
  const how = setting % 4;
  const startOrder = setting < 4 ? StartOrder.PARALLEL : StartOrder.ORDERED;
  const networks = on.map((net) =>
    NetworkAttachmentConfig.create({
      network: `net${net}`,
      addresses: how === 1 ? [`10.0.${net}.${at + 3}`, `10.0.${net}.${at + 9}`] : [],
    }),
  );
  const publishedPort = how === 2 ? 0 : 8000 + at;
  const port = PortConfig.create({ targetPort: 80, publishedPort, mode: PublishMode.INGRESS });
  const endpoint = EndpointSpec.create({ ports: how >= 2 ? [port] : [] });
  const shape = { replicas: 3, task: { networks }, spec: { endpoint, startOrder } };
  const made = aServiceOf(`s${at}`, shape);
  const present = tx.get('service', made.id);
  if (present === undefined) tx.create('service', made);
  else tx.update('service', { ...present, spec: made.spec });
}

function putTask(
  tx: WriteTransaction,
  { at, of, slot, isReady }: Extract<Move, { kind: 'task' }>,
): void {
  const service = tx.get('service', `s${of}`);
  if (service === undefined || tx.get('task', `t${at}`) !== undefined) return;
  tx.create(
    'task',
    Task.create({
      id: `t${at}`,
      serviceId: service.id,
      slot,
      spec: service.spec?.task ?? TaskSpec.create(),
      desiredState: isReady ? TaskState.READY : TaskState.RUNNING,
      status: TaskStatus.create({ state: TaskState.NEW }),
    }),
  );
}

/** The next step of scheduler and agent. */
function stepTask(tx: WriteTransaction, at: number): void {
  const task = tx.get('task', `t${at}`);
  const state = task?.status?.state ?? TaskState.NEW;
  const nodes = [...tx.list('node')];
  const node = nodes[at % nodes.length];
  if (task === undefined || state === TaskState.NEW || node === undefined) return;
  const next = { [TaskState.PENDING]: TaskState.ASSIGNED, [TaskState.ASSIGNED]: TaskState.RUNNING };
  const to = next[state as keyof typeof next] ?? TaskState.FAILED;
  const nodeId = task.nodeId === '' ? node.id : task.nodeId;
  tx.update('task', { ...task, nodeId, status: TaskStatus.create({ ...task.status, state: to }) });
}

function removeTask(tx: WriteTransaction, at: number): void {
  if (tx.get('task', `t${at}`) !== undefined) tx.remove('task', `t${at}`);
}

/** The orchestrator replaces the task. */
function forsakeTask(tx: WriteTransaction, at: number): void {
  const task = tx.get('task', `t${at}`);
  if (task !== undefined) tx.update('task', { ...task, desiredState: TaskState.SHUTDOWN });
}

function setNodeState(tx: WriteTransaction, id: string, state: NodeState): void {
  const node = tx.get('node', id);
  if (node !== undefined) tx.update('node', { ...node, status: NodeStatus.create({ state }) });
}

/** Replaced tasks on DOWN nodes that still have addresses. */
function hoarders(tx: ReadTransaction): readonly string[] {
  return [...tx.list('task')]
    .filter(({ status, networks }) => networks.length > 0 && (status?.state ?? 0) < COMPLETE)
    .filter(({ desiredState }) => desiredState > COMPLETE)
    .filter(({ nodeId }) => tx.get('node', nodeId)?.status?.state === NodeState.DOWN)
    .map(({ id }) => id);
}

function removeUnused(tx: WriteTransaction, table: 'service' | 'network', id: string): void {
  if (tx.get(table, id) === undefined) return;
  const isUsed = (task: Task): boolean =>
    table === 'service'
      ? task.serviceId === id
      : task.networks.some(({ networkId }) => networkId === id);
  for (const task of tx.list('task')) if (isUsed(task)) return;
  if (table === 'network')
    for (const service of tx.list('service') as Iterable<Service>)
      if (service.spec?.task?.networks.some(({ network }) => network === id) === true) return;
  if (table === 'network')
    for (const { endpoint } of tx.list('service'))
      if (endpoint?.virtualAddresses.some(({ networkId }) => networkId === id) === true) return;
  tx.remove(table, id);
}

function toggleNode(tx: WriteTransaction, id: string, isThere: boolean): void {
  const present = tx.get('node', id);
  if (isThere && present === undefined) tx.create('node', aNode(id));
  if (!isThere && present !== undefined) tx.remove('node', id);
}

function change(tx: WriteTransaction, one: Move): void {
  switch (one.kind) {
    case 'network':
      return putNetwork(tx, one);
    case 'service':
      return putService(tx, one);
    case 'task':
      return putTask(tx, one);
    case 'step':
      return stepTask(tx, one.at);
    case 'remove':
      return removeTask(tx, one.at);
    case 'unwanted':
      return forsakeTask(tx, one.at);
    case 'down':
    case 'up':
      return setNodeState(tx, `n${one.at}`, one.kind === 'up' ? NodeState.READY : NodeState.DOWN);
    case 'node':
    case 'lost-node':
      return toggleNode(tx, `n${one.at}`, one.kind === 'node');
    case 'lost-service':
      return removeUnused(tx, 'service', `s${one.at}`);
    case 'lost-network':
      return removeUnused(tx, 'network', `net${one.at}`);
    case 'round':
    case 'leader':
  }
}

class Bench {
  readonly store: ClusterStore = makeTestStore().store;
  readonly faults: string[] = [];
  /** Decisions of the last pass. */
  last: readonly Decision[] = [];
  readonly #random = seededRandom(7);
  /** A node that joins again gets another id. */
  readonly #removedNodes = new Set<number>();
  #state = this.#rebuilt();

  constructor() {
    this.store.watch((commit) => {
      for (const event of commit.events) this.#state.apply(event);
      this.faults.push(...this.store.view(networkFaults));
    });
  }

  async play(moves: readonly Move[]): Promise<void> {
    for (const one of moves) {
      if (one.kind === 'round') await this.round(one.written);
      else if (one.kind === 'leader') await this.#succeed(one.written);
      else if (one.kind === 'node' && this.#removedNodes.has(one.at)) continue;
      else await this.store.update((tx) => change(tx, one));
      if (one.kind === 'lost-node') this.#removedNodes.add(one.at);
    }
  }

  /** If not everything is written, the pass has failed and the state is rebuilt. */
  async round(written = Infinity): Promise<number> {
    const decisions = this.#decide();
    await this.#write(decisions.slice(0, written));
    if (written >= decisions.length) this.store.view((tx) => this.#state.settle(tx, decisions));
    else this.#state = this.#rebuilt();
    return decisions.length;
  }

  /** Runs passes until there are no more decisions. */
  async rest(): Promise<void> {
    for (let round = 0; round < 20; round++) if ((await this.round()) === 0) return;
    throw new Error('the allocator does not converge');
  }

  /** Owners of all addresses, by the current state and by a rebuilt one. */
  books(): readonly [unknown, unknown] {
    const of = (state: AllocatorState): unknown =>
      this.store.view((tx) =>
        [...tx.list('network')].map(({ id }) => state.networks.pool(id)?.owners()),
      );
    return [of(this.#state), of(this.#rebuilt())];
  }

  /** The last decisions of the old leader are written after the start of the new one, or lost. */
  async #succeed(written: number): Promise<void> {
    const decisions = this.#decide();
    await this.#write(decisions.slice(0, written));
    this.#state = this.#rebuilt();
  }

  #decide(): readonly Decision[] {
    this.last = this.#state.decide({ newId: () => newId(this.#random), tasksMax: 100 });
    return this.last;
  }

  async #write(decisions: readonly Decision[]): Promise<void> {
    await this.store.batch(decisions, (tx, decision) => writeDecision(tx, decision, 1));
  }

  #rebuilt(): AllocatorState {
    return this.store.view((tx) => AllocatorState.of(tx));
  }
}

/** With one free address, a service can get it, but not a task: the task's node would have none. */
const lastAddress: readonly Move[] = [
  { kind: 'task', at: 0, of: 0, slot: 3, isReady: false },
  { kind: 'round', written: 99 },
  { kind: 'service', at: 2, on: [], how: 0 },
  { kind: 'step', at: 0 },
  { kind: 'service', at: 2, on: [0], how: 0 },
  { kind: 'task', at: 1, of: 0, slot: 3, isReady: false },
  { kind: 'step', at: 0 },
  { kind: 'round', written: 99 },
  { kind: 'service', at: 1, on: [], how: 0 },
  { kind: 'round', written: 99 },
  { kind: 'unwanted', at: 0 },
  { kind: 'node', at: 0 },
];

const manyMoves = fc
  .array(move, { minLength: 20, maxLength: 120 })
  .map((moves) => [...beginning, ...moves]);

test('no address is assigned twice, whatever is created, lost, partially written or taken over', async (t) => {
  await fc.assert(
    fc.asyncProperty(manyMoves, async (moves) => {
      const bench = new Bench();
      await bench.play(moves);
      deepStrictEqual(bench.faults, []);
    }),
    { seed: 401, numRuns: 150 },
  );
  t.pass();
});

test('after convergence the state equals a rebuilt one, and no request that can be met is waiting', async (t) => {
  await fc.assert(
    fc.asyncProperty(manyMoves, async (moves) => {
      const bench = new Bench();
      await bench.play(moves);
      await bench.rest();
      const [running, rebuilt] = bench.books();
      deepStrictEqual(running, rebuilt);
      deepStrictEqual(bench.faults, []);
      deepStrictEqual(bench.store.view(hoarders), []);
      // A rebuilt state checks all waiting requests and must find nothing to assign.
      await bench.play([{ kind: 'leader', written: 0 }]);
      await bench.round();
      // The reason for waiting may differ, since the number of reserved addresses may have changed.
      const left = bench.last.filter(({ kind }) => kind !== 'explain' && kind !== 'error');
      if (left.length > 0) throw new Error(`left: ${JSON.stringify(left)}`);
    }),
    { seed: 402, numRuns: 150, examples: [[[...beginning, ...lastAddress]]] },
  );
  t.pass();
});
