/** The pure rewriting of a stack's spec for its clone. */
import test from 'ava';
import * as proto from '#proto';
import { ContainerSpec, FileReference, Mount, MountKind, Role, Route, ServiceSpec } from '#proto';
import { StackOrigin, StackSpec, TaskSpec } from '#proto';
import { rewriteForClone } from '#manager/workloads/stacks/clone/rewrite-spec';
import { stackLabel } from '#spec/stack-label';
import { stackSecret } from '../../../_support/stack-world.ts';

const origin = StackOrigin.create({
  stack: 'shop',
  names: {
    'service shop_web': 'staging_web',
    'service shop_db': 'staging_db',
    'network shop_net': 'staging_net',
    'volume pgdata': 'staging_pgdata',
    'secret shop_key': 'staging_key',
  },
  hosts: { 'shop.example.com': 'staging.example.com' },
  ports: [8080],
  shared: ['proxy'],
});

interface Parts {
  readonly container?: Partial<ContainerSpec>;
  readonly task?: Partial<TaskSpec>;
  readonly service?: Partial<ServiceSpec>;
}

function web({ container, task, service }: Parts): ServiceSpec {
  const containers = [ContainerSpec.create(container)];
  return ServiceSpec.create({
    name: 'shop_web',
    task: TaskSpec.create({ containers, ...task }),
    ...service,
  });
}

const rewrite = (init: Partial<StackSpec>, resumed?: ReadonlySet<string>) =>
  rewriteForClone(StackSpec.create({ name: 'shop', ...init }), 'staging', origin, resumed);

const cloneOf = (parts: Parts): ServiceSpec | undefined =>
  rewrite({ services: [web(parts)] }).spec.services[0];

test('files keep their paths, and paths on the nodes are not taken for volumes', (t) => {
  const secrets = [
    FileReference.create({ source: 'an-id', name: 'shop_key' }),
    FileReference.create({ source: 'shop_key', env: 'KEY' }),
    FileReference.create({ source: 'external' }),
  ];
  const storage = proto.VolumeStorage.create({ sizeBytes: 5, standbyPeriodMs: 10 });
  const mounts = [
    Mount.create({ kind: MountKind.CLUSTER, source: 'PGdata', storage }),
    Mount.create({ kind: MountKind.SCRATCH, source: 'pgdata' }),
  ];
  t.like(cloneOf({ container: { secrets, mounts } })?.task?.containers[0], {
    secrets: [
      { source: 'staging_key', name: '', target: 'shop_key' },
      { source: 'staging_key', env: 'KEY', target: '' },
      { source: 'external', target: '' },
    ],
    mounts: [
      { source: 'staging_pgdata', storage: { sizeBytes: 5, standbyPeriodMs: 0 } },
      { source: 'pgdata' },
    ],
  });
});

test("variables get the clone's hosts, and nothing else in them changes", (t) => {
  const same = ['POSTGRES_DB=shop_db', 'A=myshop.example.com', 'B=shop.example.com.au', 'BARE'];
  const env = ['URL=https://Shop.example.com/x?password=hunter2', ...same];
  const { spec, warnings } = rewrite({
    services: [web({ container: { env } })],
    configs: [stackSecret('nginx', 'server_name shop.example.com;')],
  });
  t.deepEqual(spec.services[0]?.task?.containers[0]?.env, [
    'URL=https://staging.example.com/x?password=hunter2',
    ...same,
  ]);
  t.deepEqual(warnings, [
    "staging_web: URL names the clone's host instead of the original's",
    "config nginx names a host of the original's routes, and is not changed",
  ]);
});

test("the original's full name is an alias on the clone's networks, and a shared one gets no names", (t) => {
  const networks = ['shop_net', 'proxy'].map((network) =>
    proto.NetworkAttachmentConfig.create({ network, aliases: ['web'], addresses: ['10.9.0.5'] }),
  );
  const endpoint = proto.EndpointSpec.create({
    dnsNames: [proto.DnsName.create({ name: 'www' })],
    ports: [8080, 8081].map((publishedPort) => proto.PortConfig.create({ publishedPort })),
  });
  const clone = cloneOf({ task: { networks }, service: { endpoint } });
  t.deepEqual(
    clone?.task?.networks.map(({ network, aliases, addresses }) => [network, aliases, addresses]),
    [
      ['staging_net', ['web', 'shop_web'], []],
      ['proxy', [], []],
    ],
  );
  t.deepEqual(clone?.endpoint?.dnsNames, []);
  t.deepEqual(
    clone?.endpoint?.ports.map(({ publishedPort }) => publishedPort),
    [8081],
  );
});

test('a route keeps its guards, and loses a certificate for the other host', (t) => {
  const route = Route.create({
    host: 'shop.example.com',
    basicAuthSecret: 'shop_key',
    certificateSecret: 'tls',
    allowedAddresses: ['10.0.0.0/8'],
    forwardAuth: { url: 'http://shop_db:9/check', responseHeaders: [] },
    redirect: proto.Redirect.create({ location: 'https://shop.example.com/new' }),
  });
  t.like(cloneOf({ service: { routes: [route] } })?.routes[0], {
    host: 'staging.example.com',
    basicAuthSecret: 'staging_key',
    certificateSecret: '',
    allowedAddresses: ['10.0.0.0/8'],
    forwardAuth: { url: 'http://staging_db:9/check' },
    redirect: { location: 'https://staging.example.com/new' },
  });
});

test('a clone has no hold on the original: sockets, preemption, affinities and labels', (t) => {
  const term = proto.AffinityTerm.create({
    stacks: ['shop', 'other'],
    selector: proto.TaskSelector.create({ labels: { 'service.name': 'shop_db' } }),
  });
  const placement = proto.Placement.create({
    priority: 10,
    antiAffinity: { required: [term], preferred: [] },
  });
  const dockerSocket = { targets: ['/s'], role: Role.ADMIN, isClusterWide: true };
  const labels = { 'traefik.enable': 'true', 'com.docker.compose.project': 'shop', team: 'shop' };
  const { task } = cloneOf({ container: { dockerSocket, labels }, task: { placement } }) ?? {};
  t.like(task?.containers[0]?.dockerSocket, { role: Role.DEPLOYER, isClusterWide: false });
  t.deepEqual(task?.containers[0]?.labels, {
    'com.docker.compose.project': 'staging',
    team: 'shop',
  });
  t.like(task?.placement, {
    preemptionPolicy: proto.PreemptionPolicy.NEVER,
    antiAffinity: {
      required: [
        { stacks: ['staging', 'other'], selector: { labels: { 'service.name': 'staging_db' } } },
      ],
    },
  });
});

test('volumes lose their backups and networks their subnets; hooks and tests are rewritten too', (t) => {
  const job = web({
    service: {
      allowFrom: ['shop_db'],
      dependsOn: [proto.ServiceDependency.create({ service: 'shop_db' })],
    },
  });
  const labels = { 'tessera.io/shared-with': '*', 'helm.sh/resource-policy': 'keep' };
  const backup = proto.VolumeBackupPolicy.create({ url: 's3://backups' });
  const subnets = [proto.SubnetConfig.create({ subnet: 'fd00:1::/64' })];
  const { spec } = rewrite({
    volumes: [proto.VolumeSpec.create({ name: 'pgdata', labels, backup })],
    networks: [proto.NetworkSpec.create({ name: 'shop_net', subnets })],
    hooks: [job],
    tests: [job],
  });
  t.like(spec.volumes[0], { name: 'staging_pgdata', backup: undefined });
  t.deepEqual(spec.volumes[0]?.labels, { [stackLabel]: 'staging' });
  t.deepEqual([spec.networks[0]?.subnets, spec.networks[0]?.isIpv6], [[], true]);
  for (const [one] of [spec.hooks, spec.tests])
    t.like(one, {
      name: 'staging_web',
      allowFrom: ['staging_db'],
      dependsOn: [{ service: 'staging_db' }],
    });
});

test("a cloned claim is not offered to the original's namespace, and passwords stay with the data", (t) => {
  const policy = { 'helm.sh/resource-policy': 'keep-with-volumes' };
  const labels = { 'io.kubernetes.namespace': 'prod' };
  const secret = proto.SecretSpec.create({ name: 'shop_key', labels: policy });
  const { spec } = rewrite({
    volumes: [proto.VolumeSpec.create({ name: 'pgdata', labels })],
    secrets: [proto.StackSecret.create({ spec: secret })],
  });
  t.deepEqual(spec.volumes[0]?.labels, { [stackLabel]: 'staging' });
  t.like(spec.secrets[0]?.spec?.labels, policy);
});

test('a schedule is suspended until somebody resumes it', (t) => {
  const schedule = proto.JobSchedule.create({ cron: '@daily' });
  const services = [web({ service: { job: proto.JobConfig.create({ schedule }) } })];
  const isSuspended = (resumed: readonly string[]) =>
    rewrite({ services }, new Set(resumed)).spec.services[0]?.job?.schedule?.isSuspended;
  t.deepEqual([isSuspended([]), isSuspended(['staging_web'])], [true, false]);
});

/** By message: the fields that a clone changes or checks, and after the bar those that it keeps. */
const decided = {
  StackSpec: 'name labels services networks volumes secrets configs tests namespace hooks | chart',
  ServiceSpec: `name labels task endpoint allowFrom job dependsOn routes dockerNotes networkPolicies | replicated global
    replicatedJob globalJob update rollback disruption startOrder volumeLoss autoscale automaticUpdate`,
  EndpointSpec: 'ports dnsNames | mode sessionAffinitySeconds portMap',
  JobConfig: 'schedule | backoffLimit deadlineMs ttlMs isRestartDisabled',
  Route: `host redirect requestHeaders responseHeaders basicAuthSecret forwardAuth certificateSecret | path
    targetPort isPlainHttp protocol stripPrefix allowedAddresses rateLimit bodyBytesMax stickyCookie`,
  TaskSpec: `containers initContainers placement networks standalone | resources restart forceUpdate
    hostname dns hosts isAtMostOne fsGroup isPidShared domainName containerRestart hasServiceLinks`,
  NetworkAttachmentConfig: 'network aliases addresses | isIsolated',
  Placement: `affinity antiAffinity topologySpread preemptionPolicy | constraints preferences
    replicasMaxPerNode platforms tolerations nodeSelector nodeAffinity priority`,
  ContainerSpec: `command args env labels mounts devices dockerSocket secrets configs postStart preStop | name
    image workingDirectory user groups isReadOnly capabilityAdd capabilityDrop stopSignal
    stopGracePeriodMs tty sysctls registryAuth hasInit ulimits oomScoreAdj security isPrivileged health
    readiness isAttached isSidecar expandsVariables startup resources terminationMessagePath cpuShares`,
  Mount: `kind source isReadOnly isExisting storage | target tmpfsSizeBytes tmpfsMode isCopyDisabled content
    file isShared subpath isInMemory isOpenToAll`,
  NetworkSpec: `name labels subnets isIpv6 namespace | driver isInternal isAttachable isEncrypted isIsolated
    mtu`,
  VolumeSpec: 'name labels options backup storage | driver isShared',
  VolumeStorage: `snapshotPeriodMs snapshotKeep standbyPeriodMs copies | sizeBytes filesystem
    skipsDeploymentSnapshots resetFields comparePeriodMs access`,
} as const;

test('for each field of a spec, it has been decided what it means for a clone', (t) => {
  const codecs = { ...proto };
  for (const [type, text] of Object.entries(decided))
    t.deepEqual(
      codecs[type as keyof typeof decided].fields.map(({ name }) => name).toSorted(),
      text.split(/[\s|]+/).toSorted(),
      `handle the new field of ${type} in manager/workloads/stacks/clone if it needs that, and add it here`,
    );
});
