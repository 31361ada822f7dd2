import test from 'ava';
import { MountKind, Task, UpdateOrder } from '#proto';
import type { ConvertedManifests } from '#spec/kubernetes/index';
import { clusterVolumesOf } from '#spec/template/task-templates';
import { convert, object, refusal, workload } from '../../_support/manifests.ts';
import { configMap, secret, web, webContainer, webService, webTask } from '../../_support/pods.ts';

const nothing = { secrets: [], configs: [], volumes: [] };
const madeFrom = (name: string, more: object = {}) => ({
  'io.kubernetes.namespace': 'default',
  'io.kubernetes.name': name,
  ...more,
});

const claim = (name: string, spec: object = {}) =>
  object('PersistentVolumeClaim', name, { spec: { accessModes: ['ReadWriteOnce'], ...spec } });

/** With `volume` at /data. */
const mounting = (volume: object, mount: object = {}, pod: object = {}, rest: object = {}) =>
  web(
    { volumeMounts: [{ name: 'data', mountPath: '/data', ...mount }] },
    { volumes: [{ name: 'data', ...volume }], ...pod },
    rest,
  );
const claiming = (claimName: string, rest: object = {}) =>
  mounting({ persistentVolumeClaim: { claimName } }, {}, {}, rest);

function filesOf(converted: ConvertedManifests): readonly string[] {
  const { secrets, configs } = webContainer(converted);
  return [...secrets, ...configs].map(
    ({ target, source, mode = 0, gid }) => `${target} ${source} ${mode.toString(8)} ${gid}`,
  );
}

test('every key gets a valid name of its own that does not depend on other objects', (t) => {
  const keys = ['.env', 'a.b', 'ends_', 'key', 'KEY', 'x'.repeat(200), `${'x'.repeat(200)}y`];
  const db = secret('db', Object.fromEntries(keys.map((key) => [key, key])));
  const { secrets } = convert([db, secret('db.a', { b: 'other' })]).spec;
  const names = secrets.map(({ spec }) => spec?.name ?? '');
  // A release that changes these names loses the passwords of installed charts.
  t.deepEqual(names.slice(0, 5), [
    'shop_db..env',
    'shop_db.KEY-c6587bc3',
    'shop_db.a.b',
    'shop_db.ends_-445a1f73',
    'shop_db.key',
  ]);
  t.deepEqual(secrets.slice(0, -1), convert([db]).spec.secrets);
});

test('data is decoded, text replaces it, and empty values can be stored', (t) => {
  const db = { ...secret('db', { b: 'text', c: '' }), data: { a: '/wA=', b: 'b2xk' } };
  const [a, b, c] = convert([db]).spec.secrets;
  t.deepEqual([a?.data.toHex(), new TextDecoder().decode(b?.data)], ['ff00', 'text']);
  t.like(c?.spec, {
    templateDriver: 'golang',
    labels: madeFrom('db', { 'io.kubernetes.key': 'c' }),
  });
});

test('a volume of files hides the directory, and has the modes of Kubernetes', (t) => {
  const settings = configMap('settings', { a: '1', b: '2' });
  const whole = convert([settings, mounting({ configMap: { name: 'settings' } })]);
  t.deepEqual(filesOf(whole), ['/data/a shop_settings.a 644 0', '/data/b shop_settings.b 644 0']);
  t.like(webContainer(whole).mounts, [
    { kind: MountKind.TMPFS, target: '/data', isReadOnly: true },
  ]);
  const items = [
    { key: 'a', path: 'in/one', mode: 0o500 },
    { key: 'b', path: 'in2' },
  ];
  const chosen = { configMap: { name: 'settings', defaultMode: 0o400, items } };
  const filesAt = (subPath: string, pod = {}) =>
    convert([settings, mounting(chosen, { subPath }, pod)]);
  t.deepEqual(filesOf(filesAt('./in/')), ['/data/one shop_settings.a 500 0']);
  const single = filesAt('in2', { securityContext: { fsGroup: 9 } });
  t.deepEqual(filesOf(single), ['/data shop_settings.b 440 9']);
  t.deepEqual(webContainer(single).mounts, []);
});

test('a mount inside a volume of files replaces the file at its path', (t) => {
  const volumes = [
    { name: 'all', configMap: { name: 'settings' } },
    { name: 'one', secret: { secretName: 'db' } },
  ];
  const volumeMounts = [
    { name: 'one', mountPath: '/etc/app/a', subPath: 'a' },
    { name: 'all', mountPath: '/etc/app/' },
  ];
  const objects = [configMap('settings', { a: '1', b: '2' }), secret('db', { a: '3' })];
  t.deepEqual(filesOf(convert([...objects, web({ volumeMounts }, { volumes })])), [
    '/etc/app/a shop_db.a 644 0',
    '/etc/app/b shop_settings.b 644 0',
  ]);
});

test('a projected volume joins its sources, but gets no token', (t) => {
  const downwardAPI = { items: [{ path: 'labels', fieldRef: { fieldPath: 'metadata.labels' } }] };
  const sources = [
    { secret: { name: 'db' } },
    { configMap: { name: 'none', optional: true } },
    { downwardAPI },
  ];
  const converted = convert([secret('db', { a: '1' }), mounting({ projected: { sources } })], {
    existing: nothing,
  });
  t.deepEqual(
    filesOf(converted).map((line) => line.split(' ')[0]),
    ['/data/a', '/data/labels'],
  );
  t.is(new TextDecoder().decode(converted.spec.configs[0]?.data), 'app="web"');
  const token = { projected: { sources: [{ serviceAccountToken: { path: 'token' } }] } };
  t.regex(refusal([mounting(token)]), /serviceAccountToken: not supported/);
});

test('a Secret outside the manifests is found in its namespace, or refused', (t) => {
  const pod = [mounting({ secret: { secretName: 'db' } })];
  const key = { 'io.kubernetes.key': 'password' };
  const filesWith = (name: string, labels: object) =>
    filesOf(convert(pod, { existing: { ...nothing, secrets: [{ name, labels: { ...labels } }] } }));
  t.deepEqual(filesWith('keys_db.password', madeFrom('db', key)), [
    '/data/password keys_db.password 644 0',
  ]);
  t.deepEqual(filesWith('default_db.password', {}), ['/data/password default_db.password 644 0']);
  t.throws(
    () => filesWith('eu_db.password', madeFrom('db', { ...key, 'io.kubernetes.namespace': 'eu' })),
    {
      message:
        /Secret\/db is neither in the manifests nor in namespace default.*tsctl secret create default_db\.KEY/,
    },
  );
  t.regex(convert(pod).warnings.join(), /Secret\/db is not in the manifests/);
});

test('emptyDir and hostPath take subpaths', (t) => {
  const mountOf = (volume: object, mount: object) =>
    webContainer(convert([mounting(volume, mount)])).mounts[0];
  t.like(mountOf({ emptyDir: { medium: 'Memory', sizeLimit: '1Mi' } }, { subPath: 'a//b/' }), {
    kind: MountKind.SCRATCH,
    isInMemory: true,
    tmpfsSizeBytes: 1 << 20,
    subpath: 'a/b',
  });
  t.like(
    mountOf({ hostPath: { path: '/srv/app/', type: 'DirectoryOrCreate' } }, { subPath: 'logs' }),
    {
      kind: MountKind.BIND,
      source: '/srv',
      subpath: 'app/logs',
    },
  );
  t.regex(refusal([mounting({}, { subPath: '../a' })]), /subPath: expected a relative path/);
});

test('two versions of a Deployment write to a claim at once only if it is ReadWriteMany', (t) => {
  const once = webService(convert([claim('db'), claiming('db')]));
  t.like(once.task?.containers[0]?.mounts, [
    { kind: MountKind.CLUSTER, source: 'shop_db', isCopyDisabled: true, isShared: false },
  ]);
  t.deepEqual(
    [once.update?.order, once.rollback?.order],
    [UpdateOrder.STOP_FIRST, UpdateOrder.STOP_FIRST],
  );
  const many = webService(
    convert([claim('db', { accessModes: ['ReadWriteMany'] }), claiming('db')]),
  );
  t.like(many, {
    update: { order: UpdateOrder.START_FIRST },
    task: { containers: [{ mounts: [{ isShared: true }] }] },
  });
});

test('each pod of a StatefulSet has its own claim, counted from 0', (t) => {
  const volumeClaimTemplates = [
    { metadata: { name: 'data' }, spec: { accessModes: ['ReadWriteOnce'] } },
  ];
  const set = (replicas: number) =>
    convert([
      mounting(
        { emptyDir: {} },
        {},
        {},
        { kind: 'StatefulSet', spec: { replicas, volumeClaimTemplates } },
      ),
    ]);
  const spec = webTask(set(2));
  const mounted = [1, 2].flatMap((slot) => clusterVolumesOf(Task.create({ slot, spec })));
  t.deepEqual(mounted, ['shop_data-web-0', 'shop_data-web-1']);
  t.deepEqual(
    set(2).spec.volumes.map(({ name }) => name),
    mounted,
  );
  t.deepEqual(webTask(set(500)), spec);
  t.false(spec.isAtMostOne);
});

test('a claim that should have data never becomes an empty volume', (t) => {
  const existing = { ...nothing, volumes: [{ name: 'old_db', labels: madeFrom('db') }] };
  t.is(webContainer(convert([claiming('db')], { existing })).mounts[0]?.source, 'old_db');
  t.regex(refusal([claiming('db')], { existing: nothing }), /PersistentVolumeClaim\/db is neither/);
  t.regex(refusal([claim('db')], { existing }), /already has the claim db, as volume old_db/);
  t.regex(refusal([claim('db', { volumeName: 'archive' })]), /no free PersistentVolume\/archive/);
  t.regex(
    refusal([claim('db', { dataSource: { name: 'snapshot' } })]),
    /dataSource: not supported/,
  );
});

test('a claim is bound to the smallest PersistentVolume that fits', (t) => {
  const volume = (name: string, storage: string) =>
    object('PersistentVolume', name, {
      spec: {
        capacity: { storage },
        accessModes: ['ReadWriteOnce'],
        nfs: { server: 'nas', path: `/${name}` },
      },
    });
  const volumes = [volume('a', '1Gi'), volume('b', '9Gi'), volume('c', '5Gi')];
  const db = claim('db', { resources: { requests: { storage: '2Gi' } } });
  const daemons = claiming('db', { kind: 'DaemonSet' });
  const { spec, warnings } = convert([...volumes, db, daemons]);
  t.deepEqual(spec.volumes[0]?.options, { type: 'nfs', o: 'addr=nas', device: ':/c' });
  t.regex(warnings.join(), /PersistentVolume\/a: spec: no claim .* \(and 1 more/);
  t.regex(refusal([db, daemons]), /a DaemonSet cannot use it/);
});

const sizedSpec = (storageClassName: string, storage: string) => ({
  storageClassName,
  resources: { requests: { storage } },
});
const annotated = (spec: object, annotations: object) =>
  object('PersistentVolumeClaim', 'db', { spec }, { annotations });

test('only the built-in storage classes give a claim a size, of at least the smallest one', (t) => {
  const storageOf = (given: object) => convert([given]).spec.volumes[0]?.storage;
  t.is(storageOf(claim('db', sizedSpec('standard', '8Gi'))), undefined);
  t.like(storageOf(claim('db', sizedSpec('tessera-two-copies', '1Gi'))), { copies: 2 });
  const many = (name: string) => ({ ...sizedSpec(name, '1Gi'), accessModes: ['ReadWriteMany'] });
  t.is(storageOf(claim('db', many('tessera-btrfs')))?.access, '');
  t.is(storageOf(claim('db', many('tessera-shared')))?.access, 'many');
  t.like(storageOf(claim('db', sizedSpec('tessera-ext4', '10Mi'))), {
    sizeBytes: 256 * 2 ** 20,
    filesystem: 'ext4',
  });
  const annotations = { 'tessera.io/standby-every': '10s', 'helm.sh/resource-policy': 'keep' };
  t.like(storageOf(annotated(sizedSpec('tessera-btrfs', '1G'), annotations)), {
    sizeBytes: 954 * 2 ** 20,
    standbyPeriodMs: 10_000,
  });
});

test('the pods of a StatefulSet create further volumes with the size of their template', (t) => {
  const set = (storageClassName: string) => {
    const volumeClaimTemplates = [
      { metadata: { name: 'data' }, spec: sizedSpec(storageClassName, '1Gi') },
    ];
    const containers = [
      { name: 'web', image: 'app:1', volumeMounts: [{ name: 'data', mountPath: '/d' }] },
    ];
    return convert([
      workload('web', { kind: 'StatefulSet', spec: { volumeClaimTemplates }, pod: { containers } }),
    ]);
  };
  const sized = set('tessera-btrfs');
  t.is(sized.spec.volumes[0]?.storage?.sizeBytes, 2 ** 30);
  t.is(webContainer(sized).mounts[0]?.storage?.sizeBytes, 2 ** 30);
  t.is(webContainer(set('standard')).mounts[0]?.storage, undefined);
});

test('settings of a claim that cannot work are refused', (t) => {
  const standby = { 'tessera.io/standby-every': '10s' };
  const btrfs = sizedSpec('tessera-btrfs', '1Gi');
  for (const [given, why] of [
    [annotated({}, standby), /needs storageClassName: tessera-btrfs/],
    [annotated(sizedSpec('tessera-ext4', '1Gi'), standby), /ext4 has no snapshots/],
    [annotated(btrfs, { 'tessera.io/standby': '10s' }), /unknown annotation/],
    [annotated(btrfs, { 'tessera.io/snapshot-every': '1s' }), /tessera.io\/snapshot-every/],
    [claim('db', { storageClassName: 'tessera-btrfs' }), /requests.storage: is required/],
    [claim('db', { ...btrfs, dataSource: { name: 'a' } }), /tsctl volume clone/],
    [
      { ...object('VolumeSnapshot', 'a'), apiVersion: 'snapshot.storage.k8s.io/v1' },
      /tsctl volume snapshot/,
    ],
  ] as const)
    t.regex(refusal([given]), why);
});
