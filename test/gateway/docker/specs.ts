/** The translation of service specs between Docker and Tessera. */
import test from 'ava';
import fc from 'fast-check';
import { parseWith } from '#gateway/docker/http/schema';
import { specFromDocker } from '#gateway/docker/specs/from-docker';
import { mergedSpec, withNewerFields } from '#gateway/docker/specs/merge';
import { familiarImage } from '#gateway/docker/specs/names';
import { shownSpec, withNotes, withUpdatedNotes } from '#gateway/docker/specs/notes';
import { serviceSpecSchema } from '#gateway/docker/specs/schema';
import { VolumeStorage } from '#proto';
import type { DockerContainer, DockerSpec } from '#gateway/docker/specs/schema';
import { specWithoutValues } from '#manager/access/roles/redaction';
import {
  ContainerSpec,
  DnsName,
  HealthCheck,
  MappedPort,
  Mount,
  MountKind,
  NetworkAttachmentConfig,
  Placement,
  PortConfig,
} from '#proto';
import { EndpointSpec, RestartPolicy, Route, ServiceSpec, TaskSpec, Toleration } from '#proto';
import { AutoscaleSpec, SecurityOptions, UpdateConfig, toJson } from '#proto';
import { normaliseSpec } from '#spec/validation';
import { dockerSpecs, lostFields } from '#test/_support/docker-specs';

const wire = (value: unknown): DockerSpec =>
  parseWith(serviceSpecSchema, JSON.parse(JSON.stringify(value)));
const stored = (spec: ServiceSpec): ServiceSpec =>
  ServiceSpec.decode(ServiceSpec.encode(normaliseSpec(spec)));
const created = (written: unknown): ServiceSpec =>
  stored(withNotes(specFromDocker(wire(written)), wire(written)));
const read = (spec: ServiceSpec): DockerSpec => wire(shownSpec(spec, []));
const updated = (spec: ServiceSpec, written: unknown): ServiceSpec =>
  stored(withUpdatedNotes(mergedSpec(spec, read(spec), wire(written)), read(spec), wire(written)));
const withContainer = (spec: DockerSpec, fields: DockerContainer): DockerSpec => ({
  ...spec,
  TaskTemplate: {
    ...spec.TaskTemplate,
    ContainerSpec: { ...spec.TaskTemplate?.ContainerSpec, ...fields },
  },
});

const specs = dockerSpecs({
  network: 'n'.repeat(25),
  secret: 's'.repeat(25),
  config: 'c'.repeat(25),
});

test('any spec is read back as written, and writing back what was read changes no task', (t) => {
  fc.assert(
    fc.property(specs, (written) => {
      const spec = created(written);
      t.deepEqual(lostFields(written, read(spec)), []);
      t.deepEqual(updated(spec, read(spec)).task, spec.task);
      t.deepEqual(updated(spec, written), spec);
    }),
    { numRuns: 200 },
  );
});

test('an update from any spec to another means the same as creating the other', (t) => {
  const meaning = (spec: ServiceSpec): unknown => {
    const plain = read({ ...spec, dockerNotes: undefined });
    const { Mounts = [], Ulimits = [] } = plain.TaskTemplate?.ContainerSpec ?? {};
    const sorted = (items: readonly object[]) => items.map((one) => JSON.stringify(one)).toSorted();
    return [withContainer(plain, { Mounts: [], Ulimits: [] }), sorted(Mounts), sorted(Ulimits)];
  };
  fc.assert(
    fc.property(specs, specs, (first, second) => {
      const next = updated(created(first), second);
      t.deepEqual(meaning(next), meaning(created(second)));
      t.deepEqual(
        lostFields(second, read(next)).filter((path) => !/Mounts|Ulimits/.test(path)),
        [],
      );
    }),
    { numRuns: 200 },
  );
});

test('a field that cannot be honoured is refused by name, in one line with advice', (t) => {
  const inMount = (fields: object) => ({ Mounts: [{ Type: 'bind', ...fields }] });
  const ofContainer: Readonly<Record<string, object>> = {
    Isolation: { Isolation: 'hyperv' },
    CredentialSpec: { Privileges: { CredentialSpec: { File: 'a' } } },
    SELinuxContext: { Privileges: { SELinuxContext: { Level: 's0' } } },
    'Seccomp.Profile': { Privileges: { Seccomp: { Mode: 'custom' } } },
    'Configs.Runtime': { Configs: [{ Runtime: {} }] },
    'Mounts.Type': inMount({ Type: 'npipe' }),
    Propagation: inMount({ BindOptions: { Propagation: 'rshared' } }),
    NonRecursive: inMount({ BindOptions: { NonRecursive: true } }),
    CreateMountpoint: inMount({ BindOptions: { CreateMountpoint: true } }),
    ReadOnlyNonRecursive: inMount({ BindOptions: { ReadOnlyNonRecursive: true } }),
    ReadOnlyForceRecursive: inMount({ BindOptions: { ReadOnlyForceRecursive: true } }),
    'DriverConfig.Name': inMount({ VolumeOptions: { DriverConfig: { Name: 'rexray' } } }),
    'DriverConfig.Options': inMount({ VolumeOptions: { DriverConfig: { Options: { o: 'a' } } } }),
    'TmpfsOptions.Options': inMount({ TmpfsOptions: { Options: [['exec']] } }),
    ImageOptions: inMount({ ImageOptions: { Subpath: 'a' } }),
  };
  const ofTask: Readonly<Record<string, object>> = {
    ...Object.fromEntries(
      Object.entries(ofContainer).map(([name, one]) => [name, { ContainerSpec: one }]),
    ),
    PluginSpec: { PluginSpec: { name: 'a' } },
    NetworkAttachmentSpec: { NetworkAttachmentSpec: { ContainerID: 'a' } },
    Runtime: { Runtime: 'plugin' },
    LogDriver: { LogDriver: { Name: 'syslog' } },
    'LogDriver.Options': { LogDriver: { Options: { 'syslog-address': 'a' } } },
    DriverOpts: { Networks: [{ DriverOpts: { a: '' } }] },
    NamedResourceSpec: {
      Resources: { Reservations: { GenericResources: [{ NamedResourceSpec: { Kind: 'a' } }] } },
    },
    SwapBytes: { Resources: { SwapBytes: 5 } },
  };
  for (const [name, TaskTemplate] of Object.entries(ofTask))
    t.throws(() => created({ TaskTemplate }), {
      message: new RegExp(`^Tessera does not support .*\\.${name}: .+$`),
    });
});

test("a Docker client gets Docker's defaults", (t) => {
  const spec = created({ UpdateConfig: {}, TaskTemplate: { ContainerSpec: { Image: 'a' } } });
  t.like(spec, {
    task: { restart: { delayMs: 5_000, delayMaxMs: 5_000 } },
    update: { monitorMs: 5_000, parallelism: 0 },
  });
  t.like(created({ Mode: { ReplicatedJob: {} } }), {
    mode: { replicatedJob: { maxConcurrent: 1, completions: 1 } },
    job: { backoffLimit: 1_000_000 },
  });
  const images = [
    'web',
    'docker.io/library/web:1',
    'library/a/b',
    'r.example:5000/web',
    'web@sha256:1',
  ];
  t.deepEqual(images.map(familiarImage), [
    'web:latest',
    'web:1',
    'library/a/b:latest',
    'r.example:5000/web:latest',
    'web@sha256:1',
  ]);
});

const labels = { 'com.docker.compose.project': 'shop', 'com.docker.compose.service': 'web' };
const main = ContainerSpec.create({
  name: 'web',
  image: 'web:1',
  labels,
  isSidecar: true,
  isPrivileged: true,
  security: SecurityOptions.create({ apparmorProfile: 'own' }),
  health: HealthCheck.create({ test: { kind: 'tcpPort', tcpPort: 80 } }),
  mounts: [
    Mount.create({ kind: MountKind.CLUSTER, source: 'z', target: '/z', isShared: true }),
    Mount.create({ kind: MountKind.BIND, source: '/a', target: '/a' }),
  ],
});
const rich = stored(
  ServiceSpec.create({
    name: 'shop_web',
    routes: [Route.create({ host: 'shop.example' })],
    autoscale: AutoscaleSpec.create({ min: 1, max: 3 }),
    update: UpdateConfig.create({ parallelism: 1, monitorMs: 5_000, canary: 1 }),
    endpoint: EndpointSpec.create({
      sessionAffinitySeconds: 9,
      portMap: [MappedPort.create({ port: 81, targetPort: 80 })],
      dnsNames: [DnsName.create({ name: 'www' })],
      ports: [PortConfig.create({ targetPort: 80, publishedPort: 80, hostIp: '127.0.0.1' })],
    }),
    task: TaskSpec.create({
      initContainers: [main],
      domainName: 'shop.test',
      networks: [NetworkAttachmentConfig.create({ network: 'front' })],
      containers: [ContainerSpec.create({ name: 'guest', image: 'guest:1' })],
      restart: RestartPolicy.create({ delayMs: 5_000, delayMaxMs: 90_000 }),
      placement: Placement.create({ tolerations: [Toleration.create({ key: 'gpu' })] }),
    }),
  }),
);

test('what Docker lacks survives a whole new spec, as from docker stack deploy', (t) => {
  const Mounts = read(rich).TaskTemplate?.ContainerSpec?.Mounts?.toReversed();
  const written = {
    Name: 'shop_web',
    TaskTemplate: { ContainerSpec: { Image: 'web:2', Mounts }, Networks: [{ Target: 'front' }] },
    EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 80 }] },
  };
  const task = { ...TaskSpec.create(rich.task), initContainers: [{ ...main, image: 'web:2' }] };
  t.deepEqual(
    toJson(ServiceSpec, updated(rich, written)),
    toJson(ServiceSpec, stored({ ...rich, task })),
  );
});

test('a change beside a setting that Docker lacks keeps the setting', (t) => {
  const shown = withContainer(read(rich), {
    Healthcheck: { Retries: 2 },
    Privileges: { NoNewPrivileges: true },
  });
  const task = {
    ...shown.TaskTemplate,
    RestartPolicy: { Delay: 1e9 },
    Placement: { MaxReplicas: 1 },
  };
  const next = updated(rich, { ...shown, TaskTemplate: task, UpdateConfig: { Parallelism: 2 } });
  t.like(next, {
    update: { parallelism: 2, canary: 1 },
    task: {
      restart: { delayMs: 1_000, delayMaxMs: 90_000 },
      placement: { replicasMaxPerNode: 1, tolerations: [{ key: 'gpu' }] },
      initContainers: [
        {
          health: { retries: 2, test: { tcpPort: 80 } },
          security: { noNewPrivileges: true, apparmorProfile: 'own' },
        },
      ],
    },
  });
});

test('a client of an older API does not remove the fields that it cannot know', (t) => {
  const old = wire({ TaskTemplate: { ContainerSpec: { Image: 'a' } } });
  const shown = withContainer(old, { OomScoreAdj: 5, Privileges: { NoNewPrivileges: true } });
  t.deepEqual(withNewerFields(41, shown, old), shown);
  t.deepEqual(withNewerFields(46, shown, old), old);
});

test('subpaths, sizes and scratch volumes survive an update, also by a client that does not know them', (t) => {
  const mounts = [
    Mount.create({ kind: MountKind.VOLUME, source: 'a', target: '/a', subpath: 'x' }),
    Mount.create({ kind: MountKind.SCRATCH, source: 'b', target: '/b', isInMemory: true }),
    Mount.create({ kind: MountKind.BIND, source: '/c', target: '/c', subpath: 'y' }),
    Mount.create({
      kind: MountKind.CLUSTER,
      source: 'd',
      target: '/d',
      storage: VolumeStorage.create({ sizeBytes: 2 ** 30 }),
    }),
  ];
  const containers = [ContainerSpec.create({ image: 'web:1', mounts })];
  const task = TaskSpec.create({ containers, fsGroup: 5, isPidShared: true });
  const spec = stored(ServiceSpec.create({ name: 'web', task }));
  const shown = read(spec);
  const all = shown.TaskTemplate?.ContainerSpec?.Mounts ?? [];
  t.is(all[0]?.VolumeOptions?.Subpath, 'x');
  const Mounts = all.map((mount) => ({ ...mount, VolumeOptions: undefined }));
  const written = withContainer(shown, { Image: 'web:2', Mounts });
  const next = updated(spec, withNewerFields(44, shown, written)).task;
  t.like(next, { fsGroup: 5, isPidShared: true, containers: [{ mounts }] });
  t.is(updated(spec, written).task?.containers[0]?.mounts[0]?.subpath, '');
});

test('notes cannot show anything that the service does not have, nor volume options to a viewer', (t) => {
  const VolumeOptions = { DriverConfig: { Options: { o: 'addr=hidden' } } };
  const spec = created(
    withContainer(
      {},
      {
        Image: 'a',
        Init: false,
        Mounts: [{ Type: 'volume', Source: 'v', Target: '/v', VolumeOptions }],
      },
    ),
  );
  t.regex(JSON.stringify(read(spec)), /hidden/);
  t.notRegex(JSON.stringify(specWithoutValues(spec)), /hidden/);
  const task = TaskSpec.create({ containers: [ContainerSpec.create({ hasInit: true })] });
  t.true(read({ ...spec, task }).TaskTemplate?.ContainerSpec?.Init);
  const plain = read({ ...spec, dockerNotes: undefined });
  for (const note of ['["root"]', '[5]', '{', 'null']) {
    const fields = { 'TaskTemplate.ContainerSpec.User': note };
    t.deepEqual(read({ ...spec, dockerNotes: { fields } }), plain);
  }
});

test('scaling what an operator reads changes nothing but the replicas', (t) => {
  fc.assert(
    fc.property(specs, (written) => {
      const seen = stored(specWithoutValues(created({ ...written, Mode: {} })));
      const next = updated(seen, { ...read(seen), Mode: { Replicated: { Replicas: 7 } } });
      t.deepEqual({ ...next, mode: seen.mode }, seen);
    }),
    { numRuns: 50 },
  );
});

test("a secret in a variable is the file env:NAME for Docker's clients", (t) => {
  const secret = (Name: string) => ({
    SecretID: 's'.repeat(25),
    SecretName: 'db',
    File: { Name, UID: '0', GID: '0', Mode: 0o444 },
  });
  const Secrets = [secret('env:A'), secret('env:B')];
  const spec = created(withContainer({ Name: 'web' }, { Image: 'web', Secrets }));
  t.deepEqual(read(spec).TaskTemplate?.ContainerSpec?.Secrets, Secrets);
  const next = updated(
    spec,
    withContainer(read(spec), { Secrets: [secret('env:B'), secret('db')] }),
  );
  t.deepEqual(
    next.task?.containers[0]?.secrets.map(({ env, target, mode }) => [env, target, mode]),
    [
      ['B', '', undefined],
      ['', 'db', 0o444],
    ],
  );
});
