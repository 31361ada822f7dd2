/** Deployments that change the sizes and schedules of volumes. The tests play the part of the nodes. */
import test from 'ava';
import { sleep } from '#lib';
import { Mount, MountKind, NodeState, RestartCondition, RestartPolicy, StackState } from '#proto';
import { TaskSpec, VolumeLossAction, VolumeReport, VolumeSpec, VolumeStorage } from '#proto';
import { CopyPhase, DeployStackRequest, HeldCopy, StackSpec, diskOf } from '#proto';
import type { PlanChangesResponse, ServiceSpec, Volume } from '#proto';
import { storeVersion } from '#manager/store/stored-versions';
import { afterStep, beginDiskChange, failOperation } from '#manager/volumes/plan-operation';
import { storageInFile } from '#spec/volume-storage';
import { refusal } from '#test/_support/control';
import { StackWorld, stackService } from '#test/_support/stack-world';

const gibibyte = 2 ** 30;
type Fields = Readonly<Record<string, string>>;
const storageOf = (fields: Fields) => storageInFile((name) => fields[name], String);
const declared = (fields: Fields, name = 'shop_db') =>
  VolumeSpec.create({ name, storage: storageOf(fields) });

function db(image = 'app:1', mounts: readonly Partial<Mount>[] = [{}]): ServiceSpec {
  const spec = stackService('shop_db', { image });
  const all = mounts.map((one, at) =>
    Mount.create({ kind: MountKind.CLUSTER, source: 'shop_db', target: `/${at}`, ...one }),
  );
  const containers = (spec.task?.containers ?? []).map((one) => ({ ...one, mounts: all }));
  return { ...spec, task: TaskSpec.create({ containers }) };
}

/** One node with 10 GiB to spare, which reports the data of all its volumes. */
async function aWorld() {
  const world = await StackWorld.make(1);
  const edit = (change: (volume: Volume) => Volume = (one) => one) =>
    world.write((tx) => {
      const volumes = [...tx.list('volume')].map((one) => change({ ...one, isFresh: false }));
      for (const one of volumes) tx.update('volume', one);
      const copies = volumes.map(({ id: volumeId, epoch, disk }) =>
        HeldCopy.create({ volumeId, epoch, disk, phase: CopyPhase.OPEN }),
      );
      const free = { filesystems: ['btrfs', 'ext4'], freeBytes: 10 * gibibyte };
      const volumeReport = VolumeReport.create({ ...free, copies });
      for (const { description, ...node } of tx.list('node'))
        tx.update('node', {
          ...node,
          description: description && { ...description, storeVersion, volumeReport },
        });
    });
  await edit();
  const volume = (): Volume | undefined => world.store.view((tx) => [...tx.list('volume')][0]);
  const deploy = (fields: Fields, service = db()) =>
    world.deploy([service], { volumes: [declared(fields)] });
  const begin = () =>
    edit((one) => {
      const node = world.store.view((tx) => tx.get('node', one.nodeId));
      return node ? beginDiskChange(one, node, world.clock.now(), true) : one;
    });
  const step = () => edit((one) => (one.operation ? afterStep(one, one.operation, false) : one));
  const stateAfter = async (ms: number) => {
    await world.clock.resolve(sleep(world.clock, ms), 2 * ms);
    return world.stack()?.status?.state;
  };
  const start = async (fields: Fields, service = db()) => {
    await deploy(fields, service);
    await world.settled();
    await edit();
  };
  return { world, edit, volume, deploy, begin, step, stateAfter, start };
}

test('a schedule ends when the files drop it, and one that was set by hand when they turn it off', async (t) => {
  const { world, edit, volume, deploy } = await aWorld();
  const after = async (fields: Fields) => {
    await deploy(fields, stackService('shop_web'));
    await world.settled();
    const { snapshotPeriodMs, standbyPeriodMs, resetFields } = VolumeStorage.create(
      volume()?.spec?.storage,
    );
    t.deepEqual(resetFields, []);
    return [snapshotPeriodMs, standbyPeriodMs];
  };
  const size = '1G';
  t.deepEqual(await after({ size, 'snapshot-every': '1m' }), [60_000, 0]);
  const storage = storageOf({ size, 'snapshot-every': '1m', 'standby-every': '5s' });
  await edit((one) => ({ ...one, spec: VolumeSpec.create({ ...one.spec, storage }) }));
  t.deepEqual(await after({ size }), [0, 5_000]);
  t.deepEqual(await after({ size, 'standby-every': 'none' }), [0, 0]);
  t.deepEqual(await after({ size, 'standby-every': '9s' }), [0, 9_000]);
  await edit((one) => ({ ...one, disk: diskOf(storage) }));
  t.deepEqual(await after({}), [0, 0]);
  t.is(volume()?.spec?.storage?.sizeBytes, gibibyte, 'a disk stays');
  await world.rollback();
  t.is(volume()?.spec?.storage?.standbyPeriodMs, 9_000);
});

test('a size that does not fit is refused before anything changes', async (t) => {
  const { world, deploy, start } = await aWorld();
  await start({});
  t.regex(
    await refusal(deploy({ size: '11G' }, db('app:2'))),
    /shop_db cannot get a size of 11GiB: node \S+ can spare 10GiB/,
  );
  t.is(world.stack()?.revision, 1);
});

const once = RestartPolicy.create({ condition: RestartCondition.NONE });
for (const [title, image, restart] of [
  ['an unchanged service', 'app:1', undefined],
  ['a changed service', 'app:2', undefined],
  ['a service that is never restarted', 'app:2', once],
] as const)
  test(`a deployment waits for a slow conversion, which restarts ${title}`, async (t) => {
    const { world, deploy, begin, step, stateAfter, start } = await aWorld();
    const service = (name: string): ServiceSpec => ({
      ...db(name),
      task: TaskSpec.create({ ...db(name).task, restart }),
    });
    await start({}, service('app:1'));
    const { warnings } = await deploy({ size: '1G' }, service(image));
    t.regex(warnings.join(), /shop_db gets a size of 1GiB.*tasks restart/);
    await begin();
    await stateAfter(2_000);
    await step();
    t.is(await stateAfter(600_000), StackState.DEPLOYING);
    t.is(world.running('shop_db').length, 0);
    await step();
    t.is(await world.settled(), 'DEPLOYED');
    t.deepEqual(world.images(), { shop_db: [image] });
  });

test('a conversion that fails undoes the deployment, and the next one tries again', async (t) => {
  const { world, edit, volume, deploy, begin, stateAfter, start } = await aWorld();
  await start({});
  await deploy({ size: '1G' });
  await begin();
  await edit((one) => failOperation(one, 'the files do not fit', world.clock.now()));
  t.is(await world.settled(), 'ROLLED_BACK');
  t.regex(world.stack()?.status?.message ?? '', /shop_db: giving it a size has failed: the files/);
  t.is(volume()?.spec?.storage, undefined);
  await deploy({ size: '1G' });
  t.is(await stateAfter(60_000), StackState.DEPLOYING);
});

test('a volume on a lost node does not hold up a deployment', async (t) => {
  const { world, deploy, start } = await aWorld();
  await start({});
  await world.write((tx) => {
    for (const { status, ...node } of tx.list('node'))
      tx.update('node', { ...node, status: status && { ...status, state: NodeState.DOWN } });
  });
  const { warnings } = await deploy({ size: '1G' }, stackService('shop_web', { replicas: 0 }));
  t.regex(warnings.join(), /only when its node and its data are back/);
  t.is(await world.settled(), 'DEPLOYED');
});

test('the volumes of slots are checked and awaited too', async (t) => {
  const { world, edit, begin, step, stateAfter } = await aWorld();
  const deploy = (size: string) =>
    world.deploy([
      db('app:1', [
        { source: 'shop_db-{{.Task.Slot}}', storage: storageOf({ size, filesystem: 'ext4' }) },
      ]),
    ]);
  await deploy('1G');
  await world.settled();
  await edit();
  t.regex(await refusal(deploy('12G')), /shop_db-1 cannot get a size of 12GiB/);
  await deploy('2G');
  t.is(await stateAfter(60_000), StackState.DEPLOYING);
  await begin();
  await step();
  t.is(await world.settled(), 'DEPLOYED');
});

test('a plan says that volumes do not fit, also if each would alone', async (t) => {
  const { world } = await aWorld();
  const plan = async (size: string) => {
    const other = { ...db('app:1', [{ source: 'shop_b' }]), name: 'shop_b' };
    const volumes = [declared({ size }), declared({ size }, 'shop_b')];
    const spec = StackSpec.create({ name: 'shop', services: [db(), other], volumes });
    const deployStack = DeployStackRequest.create({ spec, isImageUnresolved: true });
    const change = { request: { kind: 'deployStack', deployStack } } as const;
    return ((await world.ask('planChanges', { change, isKept: false })) as PlanChangesResponse)
      .plan;
  };
  t.deepEqual((await plan('5G'))?.waits, []);
  t.regex((await plan('6G'))?.waits[0]?.reason ?? '', /too little disk space/);
  t.regex(
    (await plan('11G'))?.warnings.join() ?? '',
    /no node has room for volume shop_db of 11GiB/,
  );
});

test('settings that would not protect a task cause warnings', async (t) => {
  const standby = { size: '1G', 'standby-every': '5s' };
  const warningsOf = async (service: ServiceSpec, ...volumes: readonly VolumeSpec[]) =>
    (await (await aWorld()).world.deploy([service], { volumes })).warnings.join();
  const following = { ...db(), volumeLoss: VolumeLossAction.STANDBY };
  t.is(await warningsOf(following, declared(standby)), '');
  t.regex(await warningsOf(following, declared({})), /shop_db has no standby copy/);
  const two = db('app:1', [{}, { source: 'shop_wal' }]);
  t.regex(await warningsOf(two, declared(standby), declared({}, 'shop_wal')), /shop_wal has none/);
  const sized = db('app:1', [{ storage: storageOf({ size: '1G' }) }]);
  t.regex(await warningsOf(sized, declared({})), /was not created by a task/);
  t.is(await warningsOf(sized, declared({ size: '1G' })), '');
});

test('a deployment with two copies is refused without two nodes that can have one', async (t) => {
  const { deploy, start } = await aWorld();
  await start({ size: '1G' });
  await t.throwsAsync(deploy({ size: '1G', copies: '2' }), { message: /cannot have two copies/ });
});
