import test from 'ava';
import type protobuf from 'protobufjs';
import { reviseService, revisionsOf } from '#manager/base/objects/revisions';
import { decodeEntry } from '#manager/store/action';
import { storeVersion } from '#manager/store/stored-versions';
import { clusterVersionOf, isKnownToAll, VersionGate } from '#manager/store/version-gate';
import { State } from '#manager/store/state';
import {
  Cluster,
  ContainerSpec,
  ImageDigest,
  ManagerStatus,
  Node,
  NodeDescription,
  Service,
  ServiceSpec,
  StoreAction,
  StoreEntry,
  Task,
  TaskSpec,
} from '#proto';
import type { StoreActionKind } from '#proto';
import { Writer } from '#proto/codec';
import { makeTestStore } from '#test/_support/test-store';
import { VirtualClock } from '#test/_support/virtual-clock';

/** A cluster of this version, with an old manager and an old worker. */
function stateOf(storeVersion: number): State {
  const state = State.empty();
  state.put('cluster', Cluster.create({ id: 'c', storeVersion }));
  const described = (hostname: string): NodeDescription =>
    NodeDescription.create({ hostname, tesseraVersion: '0.1.0' });
  const managerStatus = ManagerStatus.create();
  state.put('node', Node.create({ id: 'm', description: described('old'), managerStatus }));
  state.put('node', Node.create({ id: 'w', description: described('worker') }));
  return state;
}

const serviceOf = (container: Partial<ContainerSpec>): Service => {
  const task = TaskSpec.create({ containers: [ContainerSpec.create(container)] });
  return Service.create({ id: 's', spec: ServiceSpec.create({ task }) });
};

test('nothing is rejected once the cluster version matches this build', (t) => {
  t.is(VersionGate.of(stateOf(storeVersion)), undefined);
  t.is(VersionGate.of(State.empty()), undefined);
  t.is(clusterVersionOf(stateOf(1)), 1);
});

test('a new field is rejected, and the error lists the managers to update', (t) => {
  const gate = VersionGate.of(stateOf(0));
  const plain = serviceOf({ image: 'a' });
  t.is(gate?.admit('service', undefined, plain).id, 's');
  t.throws(() => gate?.admit('service', plain, serviceOf({ hasInit: true })), {
    message:
      'ContainerSpec.hasInit needs cluster version 1, and the cluster has version 0: ' +
      'update tesserad on these managers first: old (0.1.0)',
  });
});

test('new fields that the cluster sets itself are omitted', (t) => {
  const gate = VersionGate.of(stateOf(0));
  const imageDigests = [ImageDigest.create({ image: 'a', digest: 'sha256:1' })];
  const service = gate?.admit('service', undefined, { ...serviceOf({ image: 'a' }), imageDigests });
  t.deepEqual((service as Service).imageDigests, []);
  t.false(isKnownToAll(stateOf(0), 'Service.imageDigests'));
  t.true(isKnownToAll(stateOf(1), 'Service.imageDigests'));
});

test('tasks of a service that already has a new field are written', (t) => {
  const gate = VersionGate.of(stateOf(0));
  const spec = serviceOf({ hasInit: true }).spec?.task;
  t.notThrows(() => gate?.admit('task', undefined, Task.create({ id: 't', spec })));
});

test('transactions that share an entry with a version change each use the version they read', async (t) => {
  const { store } = makeTestStore({ storeVersion, clock: new VirtualClock() });
  await store.update((tx) => {
    tx.create('cluster', Cluster.create({ id: 'c' }));
    tx.create('service', serviceOf({ image: 'a' }));
  });
  const change = (container: Partial<ContainerSpec>) =>
    store.update((tx) => {
      const current = tx.get('service', 's') as Service;
      reviseService(tx, current, { ...current, spec: serviceOf(container).spec }, 0);
    });
  const tooEarly = t.throwsAsync(change({ hasInit: true }), { code: 'FAILED_PRECONDITION' });
  const before = change({ image: 'b' });
  const raise = store.update((tx) => {
    for (const cluster of tx.list('cluster')) tx.update('cluster', { ...cluster, storeVersion });
  });
  const all = Promise.all([before, raise, change({ image: 'c' })]);
  await Promise.all([tooEarly, t.notThrowsAsync(all)]);
  t.is(new Set((await all).map(({ version }) => version)).size, 1, 'they share one entry');
  t.is(store.view((tx) => revisionsOf(tx, 's')).length, 1);
});

test('an entry of a newer version is rejected as a newer format', (t) => {
  /** An entry with one action, which has this field. */
  const entryWith = (tag: number, write: (writer: protobuf.Writer) => void): Uint8Array => {
    const writer = Writer.create();
    write(writer.uint32(10).fork().uint32(tag));
    return writer.ldelim().finish();
  };
  const newer = { code: 'NEWER_FORMAT' };
  t.like(
    t.throws(() => decodeEntry(entryWith((99 << 3) | 2, (w) => w.string('')))),
    newer,
  );
  const task = StoreAction.create({ target: { kind: 'task', task: Task.create({ id: 't' }) } });
  const action = { ...task, kind: 99 as StoreActionKind };
  const entry = StoreEntry.encode(StoreEntry.create({ actions: [action] }));
  const error = t.throws(() => decodeEntry(entry));
  t.like(error, newer);
  t.regex(error.message, /written by a newer version of Tessera: it has the action 99/);
});
