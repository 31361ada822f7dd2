import test from 'ava';
import { decodeBackup, restoredState } from '#manager/cluster/restore/restore';
import { AllocatorState } from '#manager/leader/allocator/allocator-state';
import { decodeSnapshot, encodeSnapshot } from '#manager/store/snapshot';
import { State } from '#manager/store/state';
import { definitionOf, tableNames } from '#manager/store/tables';
import type { AnyObject, TableName } from '#manager/store/tables';
import {
  Availability,
  BackupHeader,
  HostAddresses,
  JoinTokens,
  ManagerStatus,
  NetworkAddress,
  NetworkAllocation,
  NetworkAttachmentConfig,
  NodeDescription,
  NodeRole,
  NodeSpec,
  RootCa,
  ServiceEndpoint,
  StartOrder,
  SubnetConfig,
  Taint,
  TaintEffect,
  TaskState,
  TaskStatus,
  TaskVolume,
  Volume,
  VolumeMove,
  VolumeReport,
} from '#proto';
import type { Task } from '#proto';
import { networkFaults } from '#test/_support/network-invariants';
import { aNetwork, onNetworks, serviceOn } from '#test/_support/network-objects';
import { aCluster, aNode, aTask } from '#test/_support/objects';
import { aServiceOf } from '#test/_support/orchestration';

const nowMs = 1_000_000;
const old = JoinTokens.create({ worker: 'old-worker', manager: 'old-manager' });
const joinTokens = JoinTokens.create({ worker: 'new-worker', manager: 'new-manager' });
const self = {
  clusterId: 'cluster',
  node: aNode('self', { role: NodeRole.MANAGER }),
  joinTokens,
  nowMs,
};
const running = TaskStatus.create({ state: TaskState.RUNNING });

/** Fields that an object needs to be kept by a restore; for a new table, any object is kept. */
const samples: Partial<Record<TableName, AnyObject>> = {
  cluster: { ...aCluster(), rootCa: RootCa.create({ joinTokens: old }) },
  node: aNode('kept', { role: NodeRole.WORKER }),
  task: aTask({ id: 'kept', nodeId: 'kept', desiredState: TaskState.RUNNING, status: running }),
};

function sampleOf(table: TableName): AnyObject {
  const { codec } = definitionOf(table);
  return samples[table] ?? codec.create({ id: 'kept' });
}

function backupState(more: Partial<Record<TableName, readonly AnyObject[]>> = {}): State {
  const state = State.empty();
  state.version = 40;
  for (const table of tableNames)
    for (const object of [sampleOf(table), ...(more[table] ?? [])]) state.put(table, object);
  return state;
}

/** The state after a backup file and the first snapshot of the restored manager. */
async function restored(backup: State): Promise<State> {
  const header = BackupHeader.create({
    clusterId: 'cluster',
    version: backup.version,
    counts: Object.fromEntries(tableNames.map((table) => [table, backup.count(table)])),
  });
  const read = await decodeBackup(header, encodeSnapshot(backup));
  const { seed } = restoredState(read, self);
  return decodeSnapshot(seed.image(), (object) => object);
}

test('every table of the store survives backup and restore, except credentials', async (t) => {
  const backup = backupState();
  const state = await restored(backup);
  t.is(backup.count('credential'), 1);
  t.is(state.count('credential'), 0, 'it may have been revoked after the backup');
  for (const table of tableNames.filter((name) => name !== 'credential')) {
    const before = sampleOf(table);
    const after = state.get(table, before.id);
    t.truthy(after, `table ${table} is lost`);
    if (table !== 'cluster' && table !== 'volume')
      t.deepEqual(after, backup.get(table, before.id), table);
  }
  t.is(state.get('node', 'self')?.role, NodeRole.MANAGER);
});

test('a restore trusts nothing that the backup says about the data of volumes', async (t) => {
  const volumeReport = VolumeReport.create({ directory: '/volumes' });
  const named = (hostname: string): NodeDescription =>
    NodeDescription.create({ hostname, volumeReport });
  const volume = Volume.create({
    id: 'v',
    nodeId: 'w',
    epoch: 4,
    move: VolumeMove.create({ nodeId: 'm' }),
  });
  const opening = {
    nodeId: 'w',
    desiredState: TaskState.RUNNING,
    volumes: [TaskVolume.create({ isNew: true })],
  };
  const state = await restored(
    backupState({
      node: [
        aNode('w', { description: named('w') }),
        aNode('m', { role: NodeRole.MANAGER, description: named('host-m') }),
      ],
      volume: [volume],
      task: [
        aTask({ id: 'opening', ...opening }),
        aTask({ id: 'open', ...opening, status: running }),
      ],
    }),
  );
  const search = { startedAtMs: nowMs, formerManagers: ['host-m'] };
  t.like(state.get('volume', 'v'), { nodeId: 'w', epoch: 4, move: undefined, search });
  t.like(state.get('node', 'w')?.description, { hostname: 'w', volumeReport: undefined });
  t.falsy(state.get('task', 'opening'));
  t.truthy(state.get('task', 'open'));
});

test('a restore replaces both join tokens, and records its time', async (t) => {
  const cluster = (await restored(backupState())).get('cluster', 'cluster');
  t.deepEqual(cluster?.rootCa?.joinTokens, joinTokens);
  t.is(cluster?.restoredAtMs, nowMs);
});

test('restored workers and removed managers are listed by name', async (t) => {
  const named = (id: string, init: object): AnyObject =>
    aNode(id, { description: NodeDescription.create({ hostname: `host-${id}` }), ...init });
  const manager = {
    role: NodeRole.MANAGER,
    managerStatus: ManagerStatus.create({ address: '10.0.0.1:7377' }),
  };
  const backup = backupState({ node: [named('b', {}), named('a', {}), named('m', manager)] });
  const { seed, summary } = restoredState(backup, self);
  t.deepEqual(summary.workers, ['host-a', 'host-b', 'kept']);
  t.deepEqual(summary.managersRemoved, ['host-m']);
  const state = await decodeSnapshot(seed.image(), (object) => object);
  t.is(state.get('node', 'm'), undefined);
  const removed = state.get('cluster', 'cluster')?.removedNodes ?? [];
  t.deepEqual(
    removed.map(({ nodeId }) => nodeId),
    ['m'],
  );
});

test('the new manager gets the labels and taints of its host, and commands restore those of other managers', async (t) => {
  const manager = (hostname: string, labels: Record<string, string>): AnyObject =>
    aNode(`old-${hostname}`, {
      role: NodeRole.MANAGER,
      description: NodeDescription.create({ hostname }),
      spec: NodeSpec.create({
        labels,
        availability: Availability.PAUSE,
        taints: [Taint.create({ key: 'gpu', value: 'a', effect: TaintEffect.NO_EXECUTE })],
      }),
      taintedAtMs: { 'gpu:NoExecute': 5 },
    });
  const backup = backupState({
    node: [manager('host1', { disk: 'ssd', rack: 'old' }), manager('host2', { note: "it's" })],
  });
  const spec = NodeSpec.create({ labels: { rack: 'new' } });
  const description = NodeDescription.create({ hostname: 'host1' });
  const node = aNode('self', { role: NodeRole.MANAGER, description, spec });
  const { seed, summary } = restoredState(backup, { ...self, node });
  const state = await decodeSnapshot(seed.image(), (object) => object);
  const made = state.get('node', 'self');
  t.deepEqual(made?.spec?.labels, { disk: 'ssd', rack: 'new' });
  t.is(made?.spec?.availability, Availability.PAUSE);
  t.deepEqual(made?.taintedAtMs, { 'gpu:NoExecute': 5 });
  t.deepEqual(
    made?.spec?.taints.map(({ key }) => key),
    ['gpu'],
  );
  t.deepEqual(summary.settingsCommands, [
    `tsctl node update --label-add 'note=it'\\''s' --taint gpu=a:NoExecute host2`,
  ]);
});

test('slots of ordered services whose tasks are lost keep their addresses', async (t) => {
  const config = SubnetConfig.create({ subnet: '10.7.0.0/24', gateway: '10.7.0.1' });
  const allocation = NetworkAllocation.create({ vni: 4097, subnets: [config] });
  const service = aServiceOf('db', {
    replicas: 3,
    task: { networks: [NetworkAttachmentConfig.create({ network: '7' })] },
    spec: { startOrder: StartOrder.ORDERED },
  });
  const taskOf = (id: string, slot: number, state: TaskState, at: number): Task =>
    aTask({
      ...{ id, serviceId: 'db', slot, nodeId: id === 'kept2' ? 'kept' : 'gone' },
      ...{ spec: service.spec?.task, desiredState: TaskState.RUNNING },
      status: TaskStatus.create({ state, changedAtMs: at }),
      networks: [NetworkAddress.create({ networkId: '7', address: `10.7.0.${at}` })],
    });
  const { FAILED, RUNNING, SHUTDOWN } = TaskState;
  const backup = backupState({
    network: [aNetwork('7', { allocation })],
    node: [aNode('gone', { role: NodeRole.MANAGER })],
    service: [service],
    task: [
      ...[taskOf('old1', 1, SHUTDOWN, 11), taskOf('lost1', 1, RUNNING, 12)],
      ...[taskOf('old2', 2, SHUTDOWN, 21), taskOf('kept2', 2, RUNNING, 22)],
      ...[taskOf('old3', 3, FAILED, 31), taskOf('last3', 3, FAILED, 32)],
      taskOf('no4', 4, FAILED, 42),
    ],
  });
  const { summary } = restoredState(backup, self);
  t.is(summary.tasksKept, 2);
  t.is(summary.tasksDropped, 6);
  const state = await restored(backup);
  const left = [...state.list('task')].filter(({ serviceId }) => serviceId === 'db');
  t.deepEqual(left.map(({ id }) => id).toSorted(), ['kept2', 'last3', 'lost1']);
  for (const slot of [1, 3]) {
    const more = { slot, spec: service.spec?.task, desiredState: RUNNING };
    const status = TaskStatus.create();
    state.put('task', aTask({ id: `new${slot}`, serviceId: 'db', status, ...more }));
  }
  const decisions = AllocatorState.of(state).decide({ newId: () => 'ingress', tasksMax: 100 });
  const grants = decisions.flatMap((one) => (one.kind === 'tasks' ? one.grants : []));
  t.deepEqual(
    grants.map(({ taskId, networks }) => [taskId, networks[0]?.address]),
    [
      ['new1', '10.7.0.12'],
      ['new3', '10.7.0.32'],
    ],
  );
});

test('addresses of services, workers and kept tasks are not assigned again', async (t) => {
  const config = SubnetConfig.create({ subnet: '10.7.0.0/24', gateway: '10.7.0.1' });
  const network = aNetwork('7', {
    allocation: NetworkAllocation.create({ vni: 4097, subnets: [config] }),
    hosts: {
      kept: HostAddresses.create({ address: '10.7.0.2' }),
      gone: HostAddresses.create({ address: '10.7.0.3' }),
    },
  });
  const service = serviceOn('s1', ['7'], {
    endpoint: ServiceEndpoint.create({
      virtualAddresses: [NetworkAddress.create({ networkId: '7', address: '10.7.0.4' })],
    }),
  });
  const held = onNetworks('t1', ['7'], {
    nodeId: 'kept',
    networks: [NetworkAddress.create({ networkId: '7', address: '10.7.0.5' })],
  });
  const onManager = onNetworks('t2', ['7'], {
    nodeId: 'gone',
    networks: [NetworkAddress.create({ networkId: '7', address: '10.7.0.6' })],
  });
  const backup = backupState({
    network: [network],
    node: [aNode('gone', { role: NodeRole.MANAGER })],
    service: [service],
    task: [held, onManager],
  });
  const state = await restored(backup);
  t.deepEqual(state.get('task', 't1')?.networks, held.networks);
  t.is(state.get('task', 't2'), undefined);
  const replacement = { spec: service.spec?.task, status: TaskStatus.create(), serviceId: 's1' };
  for (let i = 0; i < 9; i++)
    state.put('task', aTask({ id: `new${i}`, desiredState: TaskState.RUNNING, ...replacement }));
  const pending = TaskStatus.create({ state: TaskState.PENDING });
  const allocator = AllocatorState.of(state);
  const decisions = allocator.decide({ newId: () => 'ingress', tasksMax: 100 });
  const grants = decisions.flatMap((one) => (one.kind === 'tasks' ? one.grants : []));
  t.is(grants.length, 9);
  for (const { taskId, networks } of grants) {
    const task = state.get('task', taskId);
    if (task !== undefined) state.put('task', { ...task, networks, status: pending });
  }
  t.deepEqual(allocator.tasks.conflicts, []);
  // The address of the lost manager is released in the same pass.
  const hosts = decisions.find((one) => one.kind === 'hosts' && one.networkId === '7');
  t.deepEqual(hosts?.kind === 'hosts' && hosts.gone, ['gone']);
  t.deepEqual(networkFaults(state), []);
});
