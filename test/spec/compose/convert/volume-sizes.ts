/** Volumes with a size in Compose files. */
import test from 'ava';
import { VolumeLossAction } from '#proto';
import type { ComposeService, ComposeVolume } from '#spec/compose/model';
import { stackSpecOf } from '#spec/compose/convert/stack-spec';
import type { ConvertedStack } from '#spec/compose/convert/stack-spec';

function convert(
  given: unknown,
  volume: Partial<ComposeVolume> = {},
  service: Partial<ComposeService> = {},
): ConvertedStack {
  const volumes = [{ type: 'volume', source: 'db', target: '/data' } as const];
  const db = { image: 'db:1', command: null, entrypoint: null, networks: {}, volumes, ...service };
  return stackSpecOf(
    {
      name: 'shop',
      services: { db },
      volumes: { db: { name: 'shop_db', 'x-tessera': given, ...volume } },
    },
    { files: new Map(), env: new Map(), isLocal: () => false },
  );
}

const mountOf = ({ spec }: ConvertedStack) => spec.services[0]?.task?.containers[0]?.mounts[0];

test("a volume's x-tessera sets its size and schedules, also beside backups", (t) => {
  const converted = convert(
    {
      ...{ size: '20G', 'snapshot-every': '1h', 'snapshot-keep': 6, 'standby-every': '10s' },
      ...{ 'deployment-snapshots': false, 'backup-every': '1h', 'backup-to': 'host1:/b' },
    },
    {},
    { 'x-tessera': { 'on-volume-loss': 'standby' } },
  );
  t.like(converted.spec.volumes[0], {
    backup: { periodMs: 3_600_000 },
    storage: {
      sizeBytes: 20 * 2 ** 30,
      snapshotPeriodMs: 3_600_000,
      snapshotKeep: 6,
      standbyPeriodMs: 10_000,
      skipsDeploymentSnapshots: true,
    },
  });
  t.is(converted.spec.services[0]?.volumeLoss, VolumeLossAction.STANDBY);
  t.is(mountOf(converted)?.storage, undefined, 'a new size must not replace the tasks');
  t.deepEqual(converted.warnings, []);
  const inOptions = convert(undefined, { driver_opts: { size: '1G' } }).spec.volumes[0];
  t.deepEqual([inOptions?.options, inOptions?.storage?.sizeBytes], [{}, 2 ** 30]);
  for (const size of ['', 'none']) t.is(convert({ size }).spec.volumes[0]?.storage, undefined);
});

test('the mount has the size of a volume with a template in its name', (t) => {
  const converted = convert({ size: '1G', filesystem: 'ext4' }, { name: 'db-{{.Task.Slot}}' });
  t.like(mountOf(converted)?.storage, { sizeBytes: 2 ** 30, filesystem: 'ext4' });
  t.deepEqual([converted.spec.volumes, converted.warnings], [[], []]);
});

test('a size that has no effect causes a warning', (t) => {
  const size = { size: '1G' };
  for (const [converted, why] of [
    [convert(size, { external: true }), /external volumes: use 'tsctl volume update shop_db'/],
    [
      convert(size, {}, { deploy: { mode: 'global', resources: {}, placement: {} } }),
      /volumes of global services/,
    ],
    [convert(size, { name: 'db-{{.Node.ID}}' }), /a node or a task in the name/],
  ] as const) {
    t.regex(converted.warnings.join(), why);
    t.is(mountOf(converted)?.storage, undefined);
  }
});

test('errors in a size name the volume and the field', (t) => {
  const refused = (...given: Parameters<typeof convert>): string =>
    (t.throws(() => convert(...given))?.message ?? '').replace('volumes.db.x-tessera: ', '>');
  t.regex(refused({ sise: '1G' }), /^>unknown field 'sise'.*size/);
  t.regex(refused({ size: 20 }), /^>size .*from 256M/);
  t.regex(refused({ 'standby-every': '10s' }), /^>.*add size, such as 10G/);
  t.regex(refused({ size: '1G', filesystem: 'ext4', 'standby-every': '5s' }), /^>ext4 has no snap/);
  const nfs = { driver_opts: { type: 'nfs', device: 'a:/b' } };
  t.regex(refused({ size: '1G' }, nfs), /^>size cannot be combined with driver_opts/);
});
