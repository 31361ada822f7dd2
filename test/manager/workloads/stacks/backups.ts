/** Backups of a stack's volumes are configured manually, and outlive deployments. */
import test from 'ava';
import { UpdateVolumeRequest, VolumeBackupPolicy, VolumeSpec } from '#proto';
import type { RemoveStackResponse, VolumeSpec as Spec } from '#proto';
import { aCall } from '#test/_support/control';
import { StackWorld, stackSecret, stackService } from '#test/_support/stack-world';

test('neither a deployment nor removing the stack stops the backups of a volume', async (t) => {
  const world = await StackWorld.make();
  const credentials = 'aws_access_key_id=a\naws_secret_access_key=b\n';
  const parts = {
    secrets: [stackSecret('shop_s3', credentials), stackSecret('shop_key', 'x')],
    volumes: [VolumeSpec.create({ name: 'shop_data' })],
  };
  const present = (): Spec | undefined =>
    world.store.view((tx) => tx.byName('volume', 'shop_data')?.spec);
  await world.deploy([stackService('shop_web')], parts);
  const backup = VolumeBackupPolicy.create({
    periodMs: 3_600_000,
    keep: 3,
    url: 's3://bucket/shop',
    secret: 'shop_s3',
  });
  const spec = { ...VolumeSpec.create(present()), backup };
  const update = UpdateVolumeRequest.create({ ref: 'shop_data', spec });
  await world.call(world.control.updateVolume(update, aCall()) as Promise<unknown>);
  await world.deploy([stackService('shop_web', { image: 'app:2' })], parts);
  t.is(await world.settled(), 'DEPLOYED');
  t.deepEqual(present()?.backup, backup);

  const { warnings } = (await world.remove()) as RemoveStackResponse;
  t.deepEqual(warnings, ['secret shop_s3 stays, because the backups of volume shop_data need it']);
  await world.clock.until(() => world.stack() === undefined, 60_000, 'the stack is gone');
  const secrets = world.store.view((tx) =>
    ['shop_s3', 'shop_key'].filter((name) => tx.byName('secret', name) !== undefined),
  );
  t.deepEqual(secrets, ['shop_s3']);
});

test('the backup secret can be in the same stack, even in its first deployment', async (t) => {
  const world = await StackWorld.make();
  const credentials = 'aws_access_key_id=a\naws_secret_access_key=b\n';
  const backup = VolumeBackupPolicy.create({
    periodMs: 3_600_000,
    keep: 3,
    url: 's3://bucket/shop',
    secret: 'shop_s3',
  });
  await world.deploy([stackService('shop_web')], {
    secrets: [stackSecret('shop_s3', credentials)],
    volumes: [VolumeSpec.create({ name: 'shop_data', backup })],
  });
  t.is(await world.settled(), 'DEPLOYED');
});
