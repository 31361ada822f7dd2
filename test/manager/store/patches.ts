/** Updates are replicated as patches, and every member gets the same object. */
import test from 'ava';
import fc from 'fast-check';
import {
  NetworkAddress,
  PreemptedBy,
  StoreAction,
  StoreActionKind,
  StoreEntry,
  Task,
  TaskStatus,
} from '#proto';
import { patched, patchOf } from '#manager/store/patch';
import { aTask } from '../../_support/objects.ts';
import { makeTestStore } from '../../_support/test-store.ts';

/** Parts of a task, including defaults, so that a change may also clear a field. */
const parts: fc.Arbitrary<Partial<Task>> = fc.record(
  {
    nodeId: fc.constantFrom('', 'n1', 'n2'),
    slot: fc.nat({ max: 2 }),
    assignedAtMs: fc.constantFrom(0, 5, 2 ** 50),
    labels: fc.dictionary(fc.constantFrom('a', 'b'), fc.constantFrom('', 'x')),
    networks: fc.array(fc.constant(NetworkAddress.create({ networkId: 'net' }))),
    preemptedBy: fc.constantFrom(undefined, PreemptedBy.create({ taskId: 't9' })),
    status: fc.constantFrom(undefined, TaskStatus.create({ message: 'waits' })),
  },
  { requiredKeys: [] },
);

test('applying a patch gives the same object as the update', (t) => {
  fc.assert(
    fc.property(parts, parts, (first, second) => {
      const before = aTask(first);
      const after = { ...before, ...second };
      const patch = patchOf('task', before, after);
      const travelled = { ...patch, object: Task.decode(Task.encode(patch.object as Task)) };
      t.deepEqual(
        Task.encode(patched('task', before, travelled) as Task),
        Task.encode(after),
        `${patch.changed.join()}`,
      );
    }),
    { numRuns: 500, seed: 11 },
  );
});

test('an entry holds only the changed fields of an update, and members keep the others', async (t) => {
  const { store, replicator } = makeTestStore();
  const follower = makeTestStore().store;
  const labels = { filler: 'x'.repeat(10_000) };
  await store.update((tx) => tx.create('task', aTask({ labels, nodeId: 'n1', slot: 3 })));
  await store.update((tx) => {
    const task = tx.get('task', 't1');
    if (task !== undefined) tx.update('task', { ...task, nodeId: '', slot: 4 });
  });
  const [created, updated] = replicator.entries;
  if (created === undefined || updated === undefined) return t.fail('two entries');
  t.true(updated.entry.length < 60, `${updated.entry.length} bytes`);
  follower.apply(created.version, created.entry);
  const before = follower.view((tx) => tx.get('task', 't1'));
  follower.apply(updated.version, updated.entry);
  const after = follower.view((tx) => tx.get('task', 't1'));
  t.is(after?.labels, before?.labels, 'the same object');
  t.like(after, { nodeId: '', slot: 4, labels });
  t.is(before?.nodeId, 'n1', 'the previous object is unchanged');
});

test('entries with whole objects, as older versions wrote them, are supported', (t) => {
  const { store } = makeTestStore();
  const entryOf = (kind: StoreActionKind, task: Task, baseVersion: number): Uint8Array => {
    const action = StoreAction.create({ kind, target: { kind: 'task', task } });
    return StoreEntry.encode(StoreEntry.create({ actions: [action], baseVersion }));
  };
  store.apply(1, entryOf(StoreActionKind.CREATE, aTask({ nodeId: 'n1', slot: 2 }), 0));
  store.apply(2, entryOf(StoreActionKind.UPDATE, aTask({ slot: 3 }), 1));
  t.like(
    store.view((tx) => tx.get('task', 't1')),
    { nodeId: '', slot: 3 },
  );
});

test('unknown fields are omitted from a patch', (t) => {
  const before = aTask({ nodeId: 'n1' });
  const patch = { object: aTask({ nodeId: 'n2' }), changed: [1, 6, 9_999] };
  t.deepEqual(patched('task', before, patch), { ...before, nodeId: 'n2' });
});
