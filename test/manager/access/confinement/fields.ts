import test from 'ava';
import { defaultCapabilities } from '#lib';
import {
  AffinityTerm,
  ContainerSpec,
  DeviceMapping,
  DnsConfig,
  EndpointSpec,
  NetworkSpec,
  Placement,
  PortConfig,
  PublishMode,
  ResourceRequirements,
  Resources,
  Role,
  SecurityOptions,
  ServiceAffinity,
  ServiceSpec,
  SubnetConfig,
  TaskSelector,
  Toleration,
  TolerationOperator,
  VolumeBackupPolicy,
  VolumeSpec,
} from '#proto';
import { liveTasksPort } from '#agent/network/live-tasks/peer-link';
import { encryptedVxlanPort } from '#agent/network/wireguard/tunnel-address';
import { stackSpecOf } from '#spec/compose/convert/stack-spec';
import type { LocalFile } from '#spec/compose/local-file';
import { aGrant } from '../../../_support/callers.ts';
import { readFiles } from '../../../_support/compose.ts';
import {
  BIND,
  CLUSTER,
  TwoStacks,
  VOLUME,
  aStackService,
  aWholeStack,
  labelsOf,
  mounting,
  on,
  privileged,
  replicas,
  root,
} from '../../../_support/two-stacks.ts';
import type { Shape } from '../../../_support/two-stacks.ts';

const container = (init: Partial<ContainerSpec>): Shape => ({ container: init });
const security = (init: Partial<SecurityOptions>): Shape =>
  container({ security: SecurityOptions.create(init) });
const ulimit = (name: string, hard: number): Shape =>
  container({ ulimits: [{ name, soft: 0, hard }] });
const placed = (init: Partial<Placement>): Shape => ({
  task: { placement: Placement.create(init) },
});
const tolerating = (key: string): Shape =>
  placed({ tolerations: [Toleration.create({ key, operator: TolerationOperator.EXISTS })] });
const resources = (init: Partial<ResourceRequirements>): Shape => ({
  task: { resources: ResourceRequirements.create(init) },
});
const reserving = (init: Partial<Resources>): Shape =>
  resources({ reservations: Resources.create(init) });
const publishing = (publishedPort: number, more: Partial<PortConfig> = {}): Shape => {
  const ports = [PortConfig.create({ publishedPort, targetPort: 80, ...more })];
  return { ...on('a_net'), service: { endpoint: EndpointSpec.create({ ports }) } };
};
const rule = (init: Partial<AffinityTerm>): ServiceAffinity => {
  const term = { selector: TaskSelector.create(), topologyKey: 'node.hostname', ...init };
  return ServiceAffinity.create({ required: [AffinityTerm.create(term)] });
};
const second = (
  list: 'containers' | 'initContainers',
  more: Partial<ContainerSpec> = {},
): Shape => {
  const main = ContainerSpec.create({ image: 'app:1' });
  const other = { ...main, isPrivileged: true, ...more };
  return { task: { [list]: list === 'containers' ? [main, other] : [other] } };
};

/** What it is, the field that the refusal names, and the setting. */
const needingHost: readonly (readonly [string, string, Shape])[] = [
  ['a privileged container', 'containers[0].is_privileged', privileged],
  ['a privileged second container', 'containers[1].is_privileged', second('containers')],
  ['a privileged init container', 'init_containers[0].is_privileged', second('initContainers')],
  [
    'a privileged sidecar',
    'init_containers[0].is_privileged',
    second('initContainers', { isSidecar: true }),
  ],
  [
    'a device',
    'devices[0].source',
    container({ devices: [DeviceMapping.create({ source: '/dev/fuse' })] }),
  ],
  ['a read-only bind mount', 'mounts[0].source', mounting(BIND, '/srv', { isReadOnly: true })],
  [
    'a single file of a volume',
    'mounts[0].file',
    mounting(CLUSTER, 'a_data', { file: 'file', isCopyDisabled: true }),
  ],
  ['a capability', 'capability_add', container({ capabilityAdd: ['chown', 'cap_sys_admin'] })],
  ['all capabilities', 'capability_add', container({ capabilityAdd: ['ALL'] })],
  ['no seccomp', 'is_seccomp_unconfined', security({ isSeccompUnconfined: true })],
  ['an AppArmor profile', 'apparmor_profile', security({ apparmorProfile: 'unconfined' })],
  ['unmasked paths', 'are_system_paths_unconfined', security({ areSystemPathsUnconfined: true })],
  ['a sysctl', 'sysctls', container({ sysctls: { 'net/ipv4/ip_forward': '1' } })],
  ["the node's network", 'networks[0].network', on('host')],
  ['the default bridge by name', 'networks[0].network', on('bridge')],
  ['the default bridge by omission', 'task.networks', { task: { networks: [] } }],
  ...[22, 53, 2_379, 4_789, 7_377, 7_378, 24_789, encryptedVxlanPort, liveTasksPort].map(
    (port) => [`port ${port}`, 'published_port', publishing(port)] as const,
  ),
  ['port 22 with mode=host', 'published_port', publishing(22, { mode: PublishMode.HOST })],
  ['a port on a virtual IP', 'published_port', publishing(5_432, { hostIp: '10.0.1.2' })],
  ['a negative OOM score', 'oom_score_adj', container({ oomScoreAdj: -1 })],
  ['real-time priority', 'ulimits[0].hard', ulimit('rtprio', 1)],
  ['a negative nice value', 'ulimits[0].hard', ulimit('nice', 21)],
  ['unlimited open files', 'ulimits[0].hard', ulimit('nofile', -1)],
  ['a day to stop', 'stop_grace_period_ms', container({ stopGracePeriodMs: 86_400_000 })],
  ['a million processes', 'limits.pids', resources({ limits: Resources.create({ pids: 1e6 }) })],
  ['many CPU shares', 'cpu_shares', container({ cpuShares: 1_025 })],
  ['a priority', 'placement.priority', placed({ priority: 1 })],
  ['a toleration', 'tolerations[0].key', tolerating('dedicated')],
  ['a toleration of all taints', 'tolerations[0].key', tolerating('')],
  ['anti-affinity to a stack', 'stacks', placed({ antiAffinity: rule({ stacks: ['a', 'b'] }) })],
  ['anti-affinity to all', 'is_any_stack', placed({ antiAffinity: rule({ isAnyStack: true }) })],
  ['affinity to a stack', 'stacks', placed({ affinity: rule({ stacks: ['b'] }) })],
  ['a constraint to managers', 'placement', placed({ constraints: ['node.role==manager'] })],
  ['a constraint against all workers', 'placement', placed({ constraints: ['node.id!=w1'] })],
  ['501 replicas', 'spec.mode', replicas(501)],
  ['more than half of the CPUs', 'reservations', reserving({ cpuNano: 2.1e9 })],
  [
    'the same by an init container',
    'reservations',
    second('initContainers', {
      isPrivileged: false,
      resources: reserving({ cpuNano: 2.1e9 }).task?.resources,
    }),
  ],
  ['more than half of the memory', 'reservations', reserving({ memoryBytes: 2 ** 30 + 1 })],
  ['a local volume of any name', 'mounts[0].source', mounting(VOLUME, 'cache')],
  ['a local volume of another stack', 'mounts[0].source', mounting(VOLUME, 'b_cache')],
  ['a template for other names', 'mounts[0].source', mounting(VOLUME, '{{.Node.Hostname}}_x')],
  [
    'a template that changes with the slot',
    'mounts[0].source',
    mounting(CLUSTER, '{{if eq .Task.Slot "2"}}b_data{{else}}a_data{{end}}'),
  ],
  ['a cluster volume outside the stack', 'mounts[0].source', mounting(CLUSTER, 'a_missing')],
];

const refusalFor = (field: string): RegExp =>
  new RegExp(
    `^PERMISSION_DENIED: .*${RegExp.escape(field)}: .* needs the host permission: .*--host-access$`,
  );

for (const [what, field, shape] of needingHost)
  test(`${what} needs the host permission`, async (t) => {
    const world = await TwoStacks.make();
    await world.deployed(world.ann, aStackService('a_old'));
    const spec = aWholeStack('a', [aStackService('a_web', shape)]);
    t.regex(await world.create(world.ann, 'a_web', shape), refusalFor(field));
    t.regex(await world.update(world.ann, 'a_old', shape), refusalFor(field));
    t.regex(await world.ask(world.ann, 'deployStack', { spec }), refusalFor(field));
    t.is(await world.create(world.hank, 'a_web', shape), 'accepted');
  });

test('the values just within the limits need no permission', async (t) => {
  const world = await TwoStacks.make();
  await world.deployed(world.ann, aStackService('a_web'));
  for (const shape of [
    container({
      capabilityDrop: ['ALL'],
      capabilityAdd: defaultCapabilities,
      oomScoreAdj: 500,
      cpuShares: 1_024,
    }),
    container({ sysctls: { 'net.core.somaxconn': '1024' }, user: 'root' }),
    security({ noNewPrivileges: true }),
    ulimit('memlock', -1),
    ulimit('nofile', 1_048_576),
    ...[0, 80, 443, 1_024].map((port) => publishing(port)),
    publishing(8_080, { hostIp: '127.0.0.1' }),
    placed({ priority: -1, antiAffinity: rule({}), constraints: ['node.role==worker'] }),
    tolerating('node.tessera.io/unreachable'),
    replicas(500),
    reserving({ cpuNano: 2e9, memoryBytes: 2 ** 30 }),
    mounting(VOLUME, ''),
    mounting(VOLUME, 'a_cache-{{.Node.Hostname}}'),
    mounting(CLUSTER, '{{.Service.Name}}_{{ .Task.Slot }}'),
    { task: { hosts: ['b_web:10.0.0.9'], dns: DnsConfig.create({ nameservers: ['192.0.2.1'] }) } },
  ])
    t.is(await world.update(world.ann, 'a_web', shape), 'accepted', JSON.stringify(shape));
});

test('the refusal names the object, the field and the ways out', async (t) => {
  const world = await TwoStacks.make();
  t.is(
    await world.create(world.ann, 'a_web', mounting(BIND, '/srv')),
    'PERMISSION_DENIED: service a_web: spec.task.containers[0].mounts[0].source: the bind mount of "/srv"' +
      ' needs the host permission: use a volume, or ask an admin for --host-access',
  );
});

test('a field that only a newer version knows needs the host permission', async (t) => {
  const world = await TwoStacks.make();
  // Field 1000 with the value 1.
  const newer = Uint8Array.of(0xc0, 0x3e, 1);
  const spec = ServiceSpec.decode(
    Buffer.concat([ServiceSpec.encode(aStackService('a_web')), newer]),
  );
  t.regex(await world.ask(world.ann, 'createService', { spec }), refusalFor('spec'));
  t.is(await world.ask(world.hank, 'createService', { spec }), 'accepted');
});

test('a host port that another stack publishes needs the host permission', async (t) => {
  const world = await TwoStacks.make();
  await world.deployed(world.ann);
  const shape = publishing(8_080, { mode: PublishMode.HOST });
  t.is(await world.update(root, 'b_web', shape, on('b_net')), 'accepted');
  t.regex(await world.create(world.ann, 'a_web', shape), refusalFor('published_port'));
  t.is(await world.create(world.hank, 'a_web', shape), 'accepted');
});

test('in a cluster of only managers, a deployer may choose among them', async (t) => {
  const world = await TwoStacks.make();
  await world.store.update((tx) => tx.remove('node', 'w1'));
  const shape = placed({ constraints: ['node.role==manager'] });
  t.is(await world.create(world.ann, 'a_web', shape), 'accepted');
});

test('a deployer of the whole cluster needs the permission for the node, but not for other stacks', async (t) => {
  const world = await TwoStacks.make();
  const dora = await world.caller(aGrant(Role.DEPLOYER));
  t.regex(await world.create(dora, 'a_web', privileged), refusalFor('is_privileged'));
  const shapes = [on('b_net'), placed({ priority: 5 }), replicas(501), { service: { labels: {} } }];
  t.is(await world.create(dora, 'web', ...shapes), 'accepted');
});

test('the host permission on one stack does not apply to another', async (t) => {
  const world = await TwoStacks.make();
  const both = await world.caller(aGrant(Role.DEPLOYER, 'a'), aGrant(Role.DEPLOYER, 'b', true));
  t.regex(await world.create(both, 'a_web', privileged), refusalFor('is_privileged'));
  t.is(await world.create(both, 'b_agent', privileged), 'accepted');
});

const backup = (init: Partial<VolumeBackupPolicy>): Partial<VolumeSpec> => ({
  backup: VolumeBackupPolicy.create({ periodMs: 3_600_000, keep: 3, ...init }),
});

for (const [what, field, init] of [
  ['options', 'spec.options', { options: { type: 'none', o: 'bind', device: '/srv' } }],
  ['backups to a directory', 'spec.backup', backup({ nodeId: 'w1', directory: '/srv' })],
  ['backups to a URL', 'spec.backup', backup({ url: 's3://bucket/a', secret: 'a_key' })],
] as const)
  test(`a volume with ${what} needs the host permission`, async (t) => {
    const world = await TwoStacks.make();
    await world.deployed(world.ann);
    const spec = VolumeSpec.create({ name: 'a_more', labels: labelsOf('a'), ...init });
    const stack = { ...aWholeStack('a', []), volumes: [spec] };
    t.regex(await world.ask(world.ann, 'createVolume', { spec }), refusalFor(field));
    t.regex(await world.ask(world.ann, 'deployStack', { spec: stack }), refusalFor(field));
    if ('backup' in init) {
      const update = { ref: 'a_data', spec: { ...spec, name: 'a_data' } };
      t.regex(await world.ask(world.ann, 'updateVolume', update), refusalFor(field));
    }
    t.is(await world.ask(world.hank, 'createVolume', { spec }), 'accepted');
    t.is(await world.ask(world.ann, 'deployStack', { spec: stack }), 'accepted', 'it is unchanged');
  });

test('a network with a subnet of its own needs the host permission', async (t) => {
  const world = await TwoStacks.make();
  const subnets = [SubnetConfig.create({ subnet: '192.0.2.0/24' })];
  const spec = NetworkSpec.create({ name: 'a_net', labels: labelsOf('a'), subnets });
  t.regex(await world.ask(world.ann, 'createNetwork', { spec }), refusalFor('subnets[0].subnet'));
  t.is(await world.ask(world.hank, 'createNetwork', { spec }), 'accepted');
});

test('an ordinary Compose application needs no permission', async (t) => {
  const { project } = await readFiles(`
name: a
services:
  web:
    image: nginx:1.27
    ports: ['80:80', '127.0.0.1:8443:443']
    volumes: ['./nginx.conf:/etc/nginx/nginx.conf:ro', './uploads:/uploads']
    depends_on: { db: { condition: service_healthy } }
  db:
    image: postgres:17
    shm_size: 128mb
    volumes: ['db_data:/var/lib/postgresql/data']
    secrets: [db_password]
    healthcheck: { test: pg_isready }
volumes: { db_data: {} }
secrets: { db_password: { file: ./password } }
`);
  const world = await TwoStacks.make();
  for (const text of ['first', 'second']) {
    const file = { kind: 'file', data: Buffer.from(text), isExecutable: false } as const;
    const { spec } = stackSpecOf(project, {
      files: new Map<string, LocalFile>([
        ['/project/nginx.conf', file],
        ['/project/password', file],
        ['/project/uploads', { kind: 'folder', files: new Map([['logo', file]]) }],
      ]),
      env: new Map(),
      isLocal: (path) => path.startsWith('/project/'),
    });
    t.is(await world.ask(world.ann, 'deployStack', { spec }), 'accepted');
  }
  t.is(await world.ask(world.ann, 'removeStack', { ref: 'a', removesVolumes: true }), 'accepted');
});
