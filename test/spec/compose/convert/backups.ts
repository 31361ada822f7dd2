/** Backup schedules in Compose files. */
import test from 'ava';
import type { ComposeVolume } from '#spec/compose/model';
import { stackSpecOf } from '#spec/compose/convert/stack-spec';
import type { ConvertedStack } from '#spec/compose/convert/stack-spec';
import { withUsedObjects } from '#spec/compose/used-objects';

const schedule = { 'backup-every': '24h', 'backup-to': 's3://b/shop', 'backup-secret': 'vault' };

function convert(
  given: unknown,
  volume: Partial<ComposeVolume> = {},
  secrets = {},
): ConvertedStack {
  const project = {
    name: 'shop',
    services: { db: { image: 'db:1', command: null, entrypoint: null, networks: {} } },
    volumes: { db: { name: 'shop_db', 'x-tessera': given, ...volume } },
    secrets,
  };
  return stackSpecOf(project, {
    files: new Map(),
    env: new Map(),
    isLocal: () => false,
  });
}

test("a volume's x-tessera sets its backup schedule", (t) => {
  const backupOf = ({ spec }: ConvertedStack): unknown => spec.volumes[0]?.backup;
  const inStore = { periodMs: 86_400_000, keep: 7, url: 's3://b/shop', secret: 'vault' };
  t.like(backupOf(convert(schedule)), inStore);
  const own = { vault: { name: 'shop_vault', external: true } };
  t.like(backupOf(convert(schedule, {}, own)), { ...inStore, secret: 'shop_vault' });
  const folder = { 'backup-every': '1h', 'backup-keep': 3, 'backup-to': 'host1:/b' };
  t.like(backupOf(convert(folder)), { keep: 3, nodeId: 'host1', directory: '/b' });
  t.is(backupOf(convert(undefined)), undefined);
});

test('x-tessera chooses restic and a command', (t) => {
  const restic = { ...schedule, 'backup-format': 'restic', 'backup-password-secret': 'key' };
  const own = { key: { name: 'shop_key', external: true } };
  t.like(convert({ ...restic, 'backup-command': 'sync' }, {}, own).spec.volumes[0]?.backup, {
    format: 'restic',
    passwordSecret: 'shop_key',
    checkPeriodMs: 604_800_000,
    command: 'sync',
    commandTimeoutMs: 3_600_000,
  });
  t.throws(() => convert({ ...schedule, 'backup-format': 'restic' }), {
    message: /need .*backup-password-secret/,
  });
  t.throws(() => convert({ ...schedule, 'backup-password-secret': 'key' }), {
    message: /tar archives are neither encrypted/,
  });
});

test('the backup secret belongs to the stack', (t) => {
  const secrets = { vault: { name: 'shop_vault' }, other: { name: 'shop_other' } };
  const service = { image: 'db:1', command: null, entrypoint: null };
  const mount = { type: 'volume', source: 'db', target: '/data' } as const;
  const used = withUsedObjects({
    name: 'shop',
    services: { db: { ...service, volumes: [mount] } },
    volumes: { db: { name: 'shop_db', 'x-tessera': schedule } },
    secrets,
  });
  t.deepEqual(Object.keys(used.secrets ?? {}), ['vault']);
});

test('a schedule that has no effect causes a warning', (t) => {
  const { warnings } = convert(schedule, { external: true });
  t.deepEqual(warnings, ['volumes.db.x-tessera: no effect with external volumes']);
});

test('errors in x-tessera name the volume', (t) => {
  const refused = (given: unknown): string => t.throws(() => convert(given))?.message ?? '';
  t.regex(refused({ every: '1h' }), /^volumes\.db\.x-tessera: unknown field 'every'/);
  t.regex(refused({ 'backup-every': '1h' }), /^volumes\.db\.x-tessera: backups need both backup-/);
  t.regex(
    refused({ 'backup-every': 'none' }),
    /'tsctl volume update --backup-every none shop_db'$/,
  );
});
