import test from 'ava';
import { Role, VolumeReport, VolumeSpec, VolumeStorage } from '#proto';
import { aGrant } from '../../../_support/callers.ts';
import { CLUSTER, TwoStacks, labelsOf, mounting, replicas } from '../../../_support/two-stacks.ts';

const gibibyte = 2 ** 30;
const tooMuch = new RegExp(`more than ${10 * gibibyte} reserved bytes of disk`);
const sized = (size: number, standbyPeriodMs = 0): VolumeStorage =>
  VolumeStorage.create({ sizeBytes: size * gibibyte, standbyPeriodMs });

/** Its two nodes have 10 GiB each. */
async function aWorld(): Promise<TwoStacks> {
  const world = await TwoStacks.make();
  const volumeReport = VolumeReport.create({ filesystems: ['btrfs'], freeBytes: 10 * gibibyte });
  await world.store.update((tx) => {
    for (const { description, ...node } of tx.list('node'))
      tx.update('node', { ...node, description: description && { ...description, volumeReport } });
  });
  return world;
}

const specOf = (name: string, storage: VolumeStorage): VolumeSpec =>
  VolumeSpec.create({ name, labels: labelsOf('a'), storage });

test('a stack may reserve half of the disks, with its standby copies and the volumes of its slots', async (t) => {
  const world = await aWorld();
  const { ann, hank } = world;
  const create = (name: string, storage: VolumeStorage, caller = ann) =>
    world.ask(caller, 'createVolume', { spec: specOf(name, storage) });
  t.regex(await create('a_db-1', sized(6, 5_000)), tooMuch);
  t.is(await create('a_db-1', sized(3)), 'accepted');
  const slots = mounting(CLUSTER, 'a_db-{{.Task.Slot}}', { storage: sized(3) });
  t.is(await world.create(ann, 'a_db', slots, replicas(3)), 'accepted');
  t.regex(await world.update(ann, 'a_db', slots, replicas(4)), tooMuch);
  t.regex(await create('a_more', sized(2)), tooMuch);
  t.is(await create('a_more', sized(2), hank), 'accepted');
  const resize = (size: number) =>
    world.ask(ann, 'updateVolume', { ref: 'a_more', spec: specOf('a_more', sized(size)) });
  t.regex(await resize(3), tooMuch);
  t.is(await resize(1), 'accepted');
});

test('other stacks do not find the snapshots of a volume, and viewers only list them', async (t) => {
  const world = await aWorld();
  const viewer = await world.caller(aGrant(Role.VIEWER, 'b'));
  const request = { ref: 'b_data', snapshot: 'one', name: 'a_copy', labels: labelsOf('a') };
  const writes = ['createSnapshot', 'removeSnapshot', 'restoreSnapshot', 'cloneVolume'] as const;
  for (const method of [...writes, 'listSnapshots'] as const)
    t.regex(await world.ask(world.ann, method, request), /^NOT_FOUND/, method);
  for (const method of writes)
    t.regex(await world.ask(viewer, method, request), /^PERMISSION_DENIED/, method);
});
