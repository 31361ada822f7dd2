import test from 'ava';
import fc from 'fast-check';
import {
  ContainerSpec,
  EndpointSpec,
  LifecycleHook,
  Mount,
  MountKind,
  Placement,
  PortConfig,
  Protocol,
  PublishMode,
  ReplicatedMode,
  ResourceRequirements,
  Resources,
  RestartPolicy,
  ServiceSpec,
  TaskSpec,
  UpdateConfig,
} from '#proto';
import { normaliseSpec, parseImageReference } from '#spec/validation';
import { aCall, aSpec, makeTestControl, refusal, withContainer } from '../../_support/control.ts';

const container = ContainerSpec.create({ image: 'web' });
const task = (init: Partial<TaskSpec>): ServiceSpec =>
  aSpec({ task: TaskSpec.create({ containers: [container], ...init }) });
const limit = (init: Partial<Resources>): ServiceSpec =>
  task({ resources: ResourceRequirements.create({ limits: Resources.create(init) }) });
const reserve = (init: Partial<Resources>, limits?: Partial<Resources>): ServiceSpec =>
  task({
    resources: ResourceRequirements.create({
      reservations: Resources.create(init),
      limits: limits === undefined ? undefined : Resources.create(limits),
    }),
  });
const place = (init: Partial<Placement>): ServiceSpec =>
  task({ placement: Placement.create(init) });
const restart = (init: Partial<RestartPolicy>): ServiceSpec =>
  task({ restart: RestartPolicy.create(init) });
const host = (init: Partial<PortConfig>): PortConfig =>
  PortConfig.create({ targetPort: 80, mode: PublishMode.HOST, ...init });
const publish = (...ports: PortConfig[]): ServiceSpec =>
  aSpec({ endpoint: EndpointSpec.create({ ports }) });
const mounts = (...list: Partial<Mount>[]): ServiceSpec =>
  withContainer({ mounts: list.map((mount) => Mount.create(mount)) });

const refused: readonly (readonly [ServiceSpec, string])[] = [
  [
    aSpec({ name: 'we b' }),
    'INVALID_SPEC: invalid --name "we b": use letters and digits, with - and _ between them, at most 63 characters',
  ],
  [
    aSpec({ name: '-web' }),
    'INVALID_SPEC: invalid --name "-web": use letters and digits, with - and _ between them, at most 63 characters',
  ],
  [
    aSpec({ name: 'a'.repeat(64) }),
    `INVALID_SPEC: invalid --name "${'a'.repeat(64)}": use letters and digits, with - and _ between them, at most 63 characters`,
  ],
  [
    aSpec({
      mode: { kind: 'replicated', replicated: ReplicatedMode.create({ replicas: 100_001 }) },
    }),
    'INVALID_SPEC: --replicas is 100001: use a whole number from 0 to 100000',
  ],
  [
    ServiceSpec.create({ name: 'web' }),
    'INVALID_SPEC: the service has no task spec: specify an image',
  ],
  [
    aSpec({ task: TaskSpec.create() }),
    'INVALID_SPEC: the service has no container: specify an image',
  ],
  [
    aSpec({ labels: { 'a b': '1' } }),
    'INVALID_SPEC: invalid --label name "a b": use no spaces and no \'=\', at most 256 characters',
  ],
  [
    aSpec({ labels: { a: 'x'.repeat(4097) } }),
    'INVALID_SPEC: --label "a": the value is longer than 4096 characters',
  ],
  [
    withContainer({ image: '' }),
    'INVALID_SPEC: no image specified: use one such as registry/path:tag',
  ],
  [
    withContainer({ image: 'Web' }),
    'INVALID_SPEC: invalid image reference "Web": the name must be lowercase',
  ],
  [
    withContainer({ image: 'web:' }),
    'INVALID_SPEC: invalid image reference "web:": the tag after \':\' is missing',
  ],
  [
    withContainer({ image: 'web@sha256:12' }),
    'INVALID_SPEC: invalid image reference "web@sha256:12": the digest must be sha256: and 64,' +
      ' or sha512: and 128, lowercase hex digits',
  ],
  [
    withContainer({ name: 'Main' }),
    'INVALID_SPEC: invalid container name "Main": use lowercase letters, digits and -, at most 63 characters',
  ],
  [
    task({ containers: [container, ContainerSpec.create({ image: 'b', name: 'main' })] }),
    'INVALID_SPEC: duplicate container name "main"',
  ],
  [withContainer({ env: ['A'] }), 'INVALID_SPEC: invalid --env "A": use NAME=VALUE'],
  [withContainer({ env: ['=1'] }), 'INVALID_SPEC: invalid --env "=1": use NAME=VALUE'],
  [
    withContainer({ env: [`A=${'x'.repeat(131_072)}`] }),
    'INVALID_SPEC: --env "A" is longer than 131072 bytes: shorten it',
  ],
  [
    withContainer({ env: Array.from({ length: 1001 }, (_, i) => `A${i}=1`) }),
    'INVALID_SPEC: --env: too many entries (1001): use at most 1000',
  ],
  [
    withContainer({ command: ['a\0b'] }),
    'INVALID_SPEC: --entrypoint contains a NUL character: remove it',
  ],
  [
    withContainer({ workingDirectory: 'tmp' }),
    'INVALID_SPEC: invalid --workdir "tmp": use an absolute path without \'..\'',
  ],
  [
    withContainer({ user: 'a b' }),
    'INVALID_SPEC: invalid --user "a b": use uid, name, uid:gid or name:group',
  ],
  [
    withContainer({ postStart: [LifecycleHook.create()] }),
    'INVALID_SPEC: post_start has no command: add one',
  ],
  [
    withContainer({ preStop: [LifecycleHook.create({ command: ['a'], user: 'a b' })] }),
    'INVALID_SPEC: invalid user "a b" of pre_stop: use uid, name, uid:gid or name:group',
  ],
  [
    withContainer({
      preStop: Array.from({ length: 17 }, () => LifecycleHook.create({ command: ['a'] })),
    }),
    'INVALID_SPEC: pre_stop: too many entries (17): use at most 16',
  ],
  [
    withContainer({ capabilityAdd: ['net admin'] }),
    'INVALID_SPEC: invalid --cap-add "NET ADMIN": use a capability such as CAP_NET_ADMIN, or ALL',
  ],
  [
    withContainer({ stopSignal: 'TERM!' }),
    'INVALID_SPEC: invalid --stop-signal "TERM!": use a name such as SIGTERM',
  ],
  [
    withContainer({ stopGracePeriodMs: 31_536_000_001 }),
    'INVALID_SPEC: --stop-grace-period is 365d1ms: use a duration from 0s to 365d',
  ],
  [
    withContainer({ sysctls: { 'no spaces': '1' } }),
    'INVALID_SPEC: invalid --sysctl "no spaces": use a name such as net.ipv4.ip_forward',
  ],
  [
    mounts({ kind: MountKind.BIND, source: '/a' }),
    'INVALID_SPEC: --mount has no target: add target=/path',
  ],
  [
    mounts({ kind: MountKind.BIND, target: '/a' }),
    'INVALID_SPEC: --mount "/a" has no source: add source=/path',
  ],
  [
    mounts({ kind: MountKind.BIND, source: '/a/../b', target: '/a' }),
    'INVALID_SPEC: invalid --mount source "/a/../b": use an absolute path without \'..\'',
  ],
  [
    mounts({ kind: MountKind.VOLUME, source: 'v', target: 'data' }),
    'INVALID_SPEC: invalid --mount target "data": use an absolute path without \'..\'',
  ],
  [
    mounts({ kind: MountKind.VOLUME, source: '/srv', target: '/data' }),
    'INVALID_SPEC: invalid volume name "/srv" in --mount: use letters, digits, _ . -, at most' +
      ' 128 characters, or type=bind for a path',
  ],
  [
    mounts({ kind: MountKind.TMPFS, source: 'x', target: '/data' }),
    'INVALID_SPEC: --mount "/data": type=tmpfs takes no source',
  ],
  [
    mounts({ kind: MountKind.VOLUME, target: '/data', tmpfsSizeBytes: 1 }),
    'INVALID_SPEC: --mount "/data": tmpfs-size and tmpfs-mode require type=tmpfs',
  ],
  [
    mounts(
      { kind: MountKind.VOLUME, source: 'a', target: '/data' },
      { kind: MountKind.VOLUME, source: 'b', target: '/data/' },
    ),
    'INVALID_SPEC: duplicate --mount target "/data"',
  ],
  ...['../a', '/a', 'a/../../b'].map((subpath): readonly [ServiceSpec, string] => [
    mounts({ kind: MountKind.VOLUME, source: 'a', target: '/data', subpath }),
    `INVALID_SPEC: --mount "/data": volume-subpath is "${subpath}": use a relative path without '.' and '..', such as a/b`,
  ]),
  [
    mounts({ kind: MountKind.SCRATCH, source: '../a', target: '/data' }),
    'INVALID_SPEC: --mount "/data": name the scratch volume with source=NAME: use letters, digits, _ . -',
  ],
  [
    mounts({ kind: MountKind.SCRATCH, source: 'a', target: '/data', tmpfsSizeBytes: 1 }),
    'INVALID_SPEC: --mount "/data": the size of a scratch volume on disk cannot be limited: add medium=memory',
  ],
  [
    mounts(
      { kind: MountKind.SCRATCH, source: 'a', target: '/a' },
      { kind: MountKind.SCRATCH, source: 'a', target: '/b', isInMemory: true },
    ),
    'INVALID_SPEC: the mounts of scratch volume "a" at "/a" and "/b" differ in medium or size: give both the same',
  ],
  [
    mounts({ kind: MountKind.TMPFS, target: '/' }),
    "INVALID_SPEC: --mount target '/' would hide the image: use a directory in it",
  ],
  [
    limit({ cpuNano: 999_999 }),
    'INVALID_SPEC: --limit-cpu 0.000999999 is out of range: use 0.001 to 4096',
  ],
  [
    limit({ memoryBytes: (4 << 20) - 1 }),
    'INVALID_SPEC: --limit-memory 4194303 bytes is too small: use at least 4MiB',
  ],
  [
    reserve({ memoryBytes: 1 }),
    'INVALID_SPEC: --reserve-memory 1 bytes is too small: use at least 4MiB',
  ],
  [
    reserve({ cpuNano: 2e9 }, { cpuNano: 1e9 }),
    'INVALID_SPEC: --reserve-cpu 2 exceeds --limit-cpu 1: lower it, or raise the limit',
  ],
  [
    place({ constraints: ['node.labels.zone'] }),
    'INVALID_SPEC: constraint "node.labels.zone": has neither == nor !=: use KEY==VALUE or' +
      ' KEY!=VALUE, e.g. node.labels.zone==a',
  ],
  [
    place({ preferences: ['binpack'] }),
    'INVALID_SPEC: placement preference "binpack" is invalid: use spread=node.labels.NAME',
  ],
  [
    restart({ delayMs: 2000, delayMaxMs: 1000 }),
    'INVALID_SPEC: --restart-max-delay 1s is below --restart-delay 2s: raise it',
  ],
  [
    task({ hostname: 'no_underscore' }),
    'INVALID_SPEC: invalid --hostname "no_underscore": use letters, digits, - and dots',
  ],
  [
    aSpec({ update: UpdateConfig.create({ maxFailureRatio: 1.5 }) }),
    'INVALID_SPEC: --update-max-failure-ratio 1.5 is out of range: use 0 to 1',
  ],
  [
    aSpec({ rollback: UpdateConfig.create({ failureAction: 2 }) }),
    'INVALID_SPEC: --rollback-failure-action rollback is not supported: use pause or continue',
  ],
  [
    publish(host({ targetPort: 0 })),
    'INVALID_SPEC: --publish target is 0: use a whole number from 1 to 65535',
  ],
  [
    publish(host({ publishedPort: 65_536 })),
    'INVALID_SPEC: --publish published is 65536: use a whole number from 1 to 65535',
  ],
  [
    publish(host({ publishedPort: 80 }), host({ publishedPort: 80, targetPort: 81 })),
    'INVALID_SPEC: duplicate --publish of host port 80/tcp: give each a different port',
  ],
  [
    publish(host({ hostIp: `${':'.repeat(4_000)}x` })),
    'INVALID_SPEC: --publish host_ip is too long for an IP address',
  ],
  [
    publish(host({ hostIp: 'localhost' })),
    'INVALID_SPEC: --publish host_ip "localhost" is not an IP address: use one, or omit it',
  ],
  [
    aSpec({
      mode: { kind: 'global', global: {} },
      task: TaskSpec.create({
        containers: [container],
        placement: Placement.create({ replicasMaxPerNode: 1 }),
      }),
    }),
    'INVALID_SPEC: --replicas-max-per-node requires --mode replicated: a global service has one task per' +
      ' node',
  ],
  [
    withContainer({ args: Array.from({ length: 3 }, () => 'x'.repeat(100_000)) }),
    'INVALID_SPEC: the spec of service web is too large (300051 bytes): reduce it to at most 262144',
  ],
];

test('every invalid service spec is rejected with one line that says what to do', async (t) => {
  const { control, store } = await makeTestControl();
  for (const [spec, text] of refused)
    t.is(await refusal(control.createService({ spec }, aCall())), text);
  t.is(
    store.view((tx) => tx.count('service')),
    0,
    'nothing half-done',
  );
  for (const [, text] of refused) t.false(text.includes('\n'));
});

const accepted: readonly ServiceSpec[] = [
  aSpec(),
  aSpec({ name: 'a' }),
  aSpec({ name: `a${'_-'.repeat(30)}9` }),
  aSpec({ mode: { kind: 'replicated', replicated: ReplicatedMode.create({ replicas: 0 }) } }),
  aSpec({ mode: { kind: 'global', global: {} } }),
  aSpec({ labels: { 'traefik.http.routers.a.tls.domains[0].main': 'x', 'com.example/a': '' } }),
  withContainer({ user: '1000:1000', workingDirectory: '/srv', env: ['A=', 'B=c=d'] }),
  withContainer({ capabilityAdd: ['net_admin', 'ALL'], stopSignal: 'sigusr1' }),
  limit({ cpuNano: 1_000_000, memoryBytes: 4 << 20, pids: 1 }),
  place({ constraints: ['node.labels.zone != a'], preferences: ['spread=node.labels.rack'] }),
  publish(host({ publishedPort: 53 }), host({ publishedPort: 53, protocol: Protocol.UDP })),
  publish(
    host({ publishedPort: 80, hostIp: '10.0.0.1' }),
    host({ publishedPort: 80, hostIp: '::1' }),
  ),
  publish(host({}), host({})),
];

test('specs at the limits are accepted', async (t) => {
  for (const spec of accepted) {
    const { control } = await makeTestControl();
    t.is(await refusal(control.createService({ spec }, aCall())), 'accepted');
  }
});

test('two services may publish the same host port: the scheduler uses different nodes', async (t) => {
  const { control } = await makeTestControl();
  const port = publish(host({ publishedPort: 80 }));
  await control.createService({ spec: { ...port, name: 'a' } }, aCall());
  t.is(await refusal(control.createService({ spec: { ...port, name: 'b' } }, aCall())), 'accepted');
});

test('a port may be published on all addresses of each family, as Compose files do', async (t) => {
  const { control } = await makeTestControl();
  const ports = ['0.0.0.0', '::'].map((hostIp) => host({ publishedPort: 80, hostIp }));
  const spec = publish(...ports);
  const { service } = await control.createService({ spec }, aCall());
  t.deepEqual(
    service?.spec?.endpoint?.ports.map(({ hostIp }) => hostIp),
    ['0.0.0.0', '::'],
  );
});

test('image references are parsed', (t) => {
  const cases = [
    ['web', '', 'web', '', ''],
    ['web:1.0', '', 'web', '1.0', ''],
    ['a/b/c', '', 'a/b/c', '', ''],
    ['localhost/a', 'localhost', 'a', '', ''],
    ['host:5000/a:b', 'host:5000', 'a', 'b', ''],
    ['[::1]:5000/a', '[::1]:5000', 'a', '', ''],
    ['registry.example.com/a__b.c-d', 'registry.example.com', 'a__b.c-d', '', ''],
    [`a@sha256:${'0'.repeat(64)}`, '', 'a', '', `sha256:${'0'.repeat(64)}`],
  ] as const;
  for (const [text, registry, path, tag, digest] of cases)
    t.deepEqual(parseImageReference(text), { registry, path, tag, digest }, text);
  for (const bad of ['', ':', '@', 'a b', 'A', 'a//b', 'a:b:c', '-a', 'a-', 'http://a/b', 'a@b'])
    t.is(typeof parseImageReference(bad), 'string', bad);
});

test('normalising is idempotent, and equal maps encode to equal bytes', (t) => {
  const spec = fc
    .tuple(fc.dictionary(fc.string(), fc.string()), fc.array(fc.constantFrom('', 'a', 'b')))
    .map(([labels, names]) =>
      aSpec({
        labels,
        task: TaskSpec.create({
          containers: names.map((name) => ContainerSpec.create({ name, image: 'x', labels })),
        }),
      }),
    );
  fc.assert(
    fc.property(spec, (given) => {
      const once = normaliseSpec(given);
      t.deepEqual(normaliseSpec(once), once);
      const labels = Object.fromEntries(Object.entries(given.labels).toReversed());
      t.deepEqual(
        ServiceSpec.encode(normaliseSpec({ ...given, labels })),
        ServiceSpec.encode(normaliseSpec(given)),
      );
    }),
    { numRuns: 50 },
  );
});
