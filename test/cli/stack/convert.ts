/** Converts Compose projects in normal form to stacks. */
import test from 'ava';
import { DependencyCondition, EndpointMode, FailureAction, MountKind, Protocol } from '#proto';
import { RestartCondition, UpdateOrder, VolumeLossAction } from '#proto';
import type { ComposeService } from '#spec/compose/model';
import { neededPaths, stackSpecOf } from '#spec/compose/convert/stack-spec';
import type { ConvertedStack } from '#spec/compose/convert/stack-spec';
import type { LocalFile } from '#spec/compose/local-file';
import {
  aProject,
  aService,
  convert,
  folder,
  isLocal,
  one,
  started,
} from '#test/_support/compose-project';

const text = (content: string, isExecutable = false): LocalFile => ({
  kind: 'file',
  data: new TextEncoder().encode(content),
  isExecutable,
});

test('post_start and pre_stop become lifecycle hooks', (t) => {
  const hook = { command: ['./drain', '-x'], user: 'app', working_dir: '/srv' };
  const main = one({
    post_start: [{ command: ['touch', '/up'] }],
    pre_stop: [{ ...hook, environment: { A: '{{b}}', C: null } }],
  }).task?.containers[0];
  t.deepEqual(main?.postStart, [
    { command: ['touch', '/up'], user: '', workingDirectory: '', env: [] },
  ]);
  t.deepEqual(main?.preStop, [
    { command: hook.command, user: 'app', workingDirectory: '/srv', env: ['A={{"{{"}}b}}'] },
  ]);
  const privileged = { post_start: [{ command: ['a'], privileged: true }] };
  t.throws(() => one(privileged), {
    message: 'services.web.post_start[0].privileged: not supported: make the service privileged',
  });
  t.notThrows(() => one({ ...privileged, privileged: true }));
});

test('a service has the name, labels and networks of its stack', (t) => {
  const { spec } = convert(
    aProject({ web: aService({ container_name: 'front', labels: { a: 'b' } }) }),
  );
  const [service] = spec.services;
  t.is(spec.name, 'shop');
  t.is(service?.name, 'shop_web');
  t.deepEqual(service?.labels, {
    'com.docker.stack.image': 'app:1',
    'com.docker.stack.namespace': 'shop',
  });
  t.deepEqual(service?.task?.containers[0]?.labels, {
    a: 'b',
    'com.docker.compose.project': 'shop',
    'com.docker.compose.service': 'web',
    'com.docker.stack.namespace': 'shop',
  });
  t.like(service?.task?.networks[0], { network: 'shop_default', aliases: ['web', 'front'] });
  t.deepEqual(
    spec.networks.map(({ name }) => name),
    ['shop_default'],
  );
});

test('a service has no short alias on external networks', (t) => {
  const networks = {
    default: { name: 'shop_default', ipam: {} },
    proxy: { name: 'traefik', ipam: {}, external: true },
  };
  const service = one({ networks: { default: null, proxy: { aliases: ['shop'] } } }, { networks });
  t.deepEqual(
    service.task?.networks.map(({ network, aliases }) => [network, ...aliases]),
    [
      ['shop_default', 'web'],
      ['traefik', 'shop'],
    ],
  );
  t.is(convert(aProject({ web: aService() }, { networks })).spec.networks.length, 1);
});

test('a link is an alias for its target', (t) => {
  const { spec } = convert(aProject({ db: aService(), web: aService({ links: ['db:store'] }) }));
  t.deepEqual(spec.services[0]?.task?.networks[0]?.aliases, ['db', 'store']);
});

test('ports keep their address, and a random one stays random', (t) => {
  const service = one({
    ports: [
      { mode: 'ingress', host_ip: '127.0.0.1', target: 5432, published: '5432', protocol: 'tcp' },
      { mode: 'host', target: 53, published: '53', protocol: 'udp' },
      { mode: 'ingress', target: 3000, protocol: 'tcp' },
    ],
  });
  const ports = service.endpoint?.ports.map((port) => [port.hostIp, port.publishedPort, port.mode]);
  t.deepEqual(ports, [
    ['127.0.0.1', 5432, 0],
    ['', 53, 1],
    ['', 0, 0],
  ]);
  t.is(service.endpoint?.ports[1]?.protocol, Protocol.UDP);
  const own = one({
    network_mode: 'host',
    ports: [{ mode: 'ingress', target: 80, protocol: 'tcp' }],
  });
  t.is(own.endpoint, undefined);
  t.like(own.task?.networks[0], { network: 'host', aliases: [] });
});

test("network_mode can name a network; bridge means the project's default network", (t) => {
  const service = (mode: string): ComposeService => {
    const { networks: _, ...bare } = aService({ network_mode: mode });
    return bare;
  };
  const services = { web: service('bridge'), api: service('traefik'), vpn: service('none') };
  const { spec } = convert(aProject(services, { networks: {} }));
  t.deepEqual(
    spec.networks.map((network) => network.name),
    ['shop_default'],
  );
  t.deepEqual(
    spec.services.map(({ task }) =>
      task?.networks.map(({ network, aliases }) => [network, aliases]),
    ),
    [[['shop_default', ['web']]], [['traefik', []]], [['none', []]]],
  );
});

test('named volumes follow their service, unless each node needs one', (t) => {
  const volumes = { data: { name: 'shop_data' }, old: { name: 'pg', external: true } };
  const mounts = [
    { type: 'volume', source: 'data', target: '/data' },
    { type: 'volume', source: 'old', target: '/old' },
  ] as const;
  const local = convert(aProject({ db: aService({ volumes: mounts }) }, { volumes })).spec;
  t.deepEqual(
    local.services[0]?.task?.containers[0]?.mounts.map((mount) => [mount.kind, mount.source]),
    [
      [MountKind.CLUSTER, 'shop_data'],
      [MountKind.VOLUME, 'pg'],
    ],
  );
  t.true(local.services[0]?.task?.containers[0]?.mounts[1]?.isExisting);
  t.deepEqual(
    local.volumes.map(({ name }) => name),
    ['shop_data'],
  );
  const deploy = { mode: 'global', resources: {}, placement: {} };
  const all = convert(aProject({ db: aService({ deploy, volumes: mounts }) }, { volumes })).spec;
  t.is(all.services[0]?.task?.containers[0]?.mounts[0]?.kind, MountKind.VOLUME);
  t.is(all.volumes.length, 0);
  const ceph = { volumes: { data: { name: 'shop_data', driver: 'ceph' } } };
  t.throws(
    () => convert(aProject({ db: aService({ deploy, volumes: mounts.slice(0, 1) }) }, ceph)),
    {
      message: /^volumes\.data\.driver: 'ceph' is not supported/,
    },
  );
});

test('a templated volume name gives one volume per replica or per node', (t) => {
  const mounts = [{ type: 'volume', source: 'data', target: '/data' }] as const;
  const convertNamed = (name: string, init = {}): ConvertedStack['spec'] => {
    const volumes = { data: { name, ...init } };
    return convert(aProject({ db: aService({ volumes: mounts }) }, { volumes })).spec;
  };
  const kindOf = ({ services }: ConvertedStack['spec']): MountKind | undefined =>
    services[0]?.task?.containers[0]?.mounts[0]?.kind;
  for (const [name, kind] of [
    ['db-{{.Task.Slot}}', MountKind.CLUSTER],
    ['{{.Service.Name}}-{{ .Task.Slot }}', MountKind.CLUSTER],
    ['db-{{.Node.Hostname}}', MountKind.VOLUME],
    ['db-{{.Task.ID}}', MountKind.VOLUME],
  ] as const) {
    const spec = convertNamed(name);
    t.deepEqual(spec.volumes, [], name);
    t.is(kindOf(spec), kind, name);
  }
  const options = { type: 'nfs', o: 'addr=nas', device: ':/db' };
  for (const name of ['db-{{.Task.Slot}}', 'db-{{.Node.ID}}'])
    t.throws(() => convertNamed(name, { driver_opts: options }), {
      message: /^volumes\.data\.driver_opts: not supported with a template in the name/,
    });
});

test('files beside the Compose file become configs, and missing folders volumes', (t) => {
  const volumes = [
    { type: 'bind', source: `${folder}/nginx.conf`, target: '/etc/nginx.conf' },
    { type: 'bind', source: `${folder}/start.sh`, target: '/start.sh' },
    { type: 'bind', source: `${folder}/data`, target: '/data' },
    { type: 'bind', source: '/srv/media', target: '/media', read_only: true },
  ] as const;
  const project = aProject({ web: aService({ volumes }) });
  t.deepEqual(
    neededPaths(project, isLocal),
    volumes.slice(0, 3).map(({ source }) => source),
  );
  const files = {
    [`${folder}/nginx.conf`]: text('events {}'),
    [`${folder}/start.sh`]: text('#!/bin/sh', true),
  };
  const { spec } = convert(project, files);
  const container = spec.services[0]?.task?.containers[0];
  t.deepEqual(
    container?.configs.map(({ target, mode }) => [target, mode]),
    [
      ['/etc/nginx.conf', 0o444],
      ['/start.sh', 0o555],
    ],
  );
  t.deepEqual(
    container?.mounts.map(({ kind, target }) => [kind, target]),
    [
      [MountKind.CLUSTER, '/data'],
      [MountKind.BIND, '/media'],
    ],
  );
  t.deepEqual(
    spec.configs.map((config) => config.spec?.name),
    container?.configs.map(({ source }) => source),
  );
  t.is(spec.volumes[0]?.name, container?.mounts[0]?.source);
  t.deepEqual(convert(project, files).spec, spec, 'the next deployment finds the same objects');
});

test('empty files are templates without output, because no config can be empty', (t) => {
  const path = `${folder}/empty`;
  const project = aProject(
    { web: aService({ volumes: [{ type: 'bind', source: path, target: '/empty' }] }) },
    { configs: { other: { name: 'other', file: path } } },
  );
  const { configs } = convert(project, { [path]: text('') }).spec;
  const drivers = configs.map(({ spec, data }) => data.length > 0 && spec?.templateDriver);
  t.deepEqual(drivers, ['golang', 'golang']);
});

test('secrets have the content of files and variables, and keep their names in containers', (t) => {
  const { spec } = convert(
    aProject(
      {
        db: aService({
          secrets: [{ source: 'pw', target: '/run/secrets/pw' }, { source: 'shared' }],
          configs: [{ source: 'motd', uid: '5', mode: '0400' }],
        }),
      },
      {
        secrets: {
          pw: { name: 'shop_pw', file: `${folder}/pw.txt` },
          shared: { name: 'shared', external: true },
        },
        configs: {
          motd: { name: 'shop_motd', content: 'hi' },
          env: { name: 'e', environment: 'E' },
        },
      },
    ),
    { [`${folder}/pw.txt`]: text('geheim') },
    { E: 'from outside' },
  );
  const contents = [...spec.secrets, ...spec.configs].map((file) => [
    file.spec?.name,
    new TextDecoder().decode(file.data),
  ]);
  t.deepEqual(contents, [
    ['shop_pw', 'geheim'],
    ['shop_motd', 'hi'],
    ['e', 'from outside'],
  ]);
  const container = spec.services[0]?.task?.containers[0];
  t.like(container?.secrets[0], { source: 'shop_pw', target: '/run/secrets/pw' });
  t.like(container?.secrets[1], { source: 'shared', target: 'shared' });
  t.like(container?.configs[0], { source: 'shop_motd', target: 'motd', uid: 5, mode: 0o400 });
  const missing = aProject({}, { secrets: { pw: { name: 'x', file: '/none' } } });
  t.throws(() => convert(missing), { message: 'secrets.pw.file: /none: no such file' });
});

test('restart "no" is a job, but not for a server; without it, exit 0 is final', (t) => {
  const job = one({ restart: 'no' });
  t.is(job.mode?.kind, 'replicatedJob');
  t.is(job.job?.backoffLimit, 0);
  const healthcheck = { test: ['CMD-SHELL', 'true'] };
  const server = one({ restart: 'no', healthcheck });
  t.is(server.mode?.kind, 'replicated');
  t.is(server.task?.restart?.condition, RestartCondition.NONE);
  t.is(one({}).mode?.kind, 'replicated');
  t.like(one({ restart: 'on-failure:3' }).task?.restart, {
    condition: RestartCondition.ON_FAILURE,
    attemptsMax: 3,
  });
  t.like(one({}).task?.restart, { condition: RestartCondition.ON_FAILURE, attemptsMax: 0 });
  t.is(one({ restart: 'always' }).task?.restart, undefined);
  t.is(one({ deploy: { resources: {}, placement: {} } }).task?.restart, undefined);
});

test('a service that others wait on to complete is a job', (t) => {
  const needs = {
    migrate: { condition: 'service_completed_successfully', required: true },
    db: { condition: 'service_healthy', required: false, restart: true },
    off: { condition: 'service_started', required: false },
  } as const;
  const { services } = convert(
    aProject({ db: aService(), migrate: aService(), web: aService({ depends_on: needs }) }),
  ).spec;
  t.is(services[1]?.mode?.kind, 'replicatedJob');
  t.deepEqual(services[2]?.dependsOn, [
    {
      service: 'shop_migrate',
      condition: DependencyCondition.COMPLETED,
      isRestarted: false,
      isOptional: false,
    },
    {
      service: 'shop_db',
      condition: DependencyCondition.HEALTHY,
      isRestarted: true,
      isOptional: true,
    },
  ]);
});

test('deploy: and the equivalent legacy attributes mean the same', (t) => {
  const limits = { cpus: 0.5, memory: '67108864', pids: 50 };
  const deploy = { replicas: 2, resources: { limits }, placement: {} };
  const { cpus, memory: mem_limit, pids: pids_limit } = limits;
  const twins = one({ cpus, mem_limit, pids_limit, scale: 2, restart: 'always' });
  t.deepEqual(one({ deploy }), twins);
  t.like(twins.task?.resources?.limits, { cpuNano: 500_000_000, memoryBytes: 64 << 20, pids: 50 });
});

test('an old Swarm service keeps its settings', (t) => {
  const service = one({
    platform: 'linux/arm64',
    deploy: {
      mode: 'replicated',
      replicas: 3,
      labels: { tier: 'front' },
      endpoint_mode: 'dnsrr',
      update_config: { parallelism: 2, delay: '10s', order: 'start-first' },
      rollback_config: { failure_action: 'pause' },
      restart_policy: { condition: 'on-failure', delay: '5s', max_attempts: 3, window: '2m0s' },
      placement: {
        constraints: ['node.role == worker'],
        preferences: [{ spread: 'node.labels.zone' }],
        max_replicas_per_node: 1,
      },
      resources: {
        reservations: {
          generic_resources: [{ discrete_resource_spec: { kind: 'gpu', value: 2 } }],
        },
      },
    },
  });
  t.like(service, {
    labels: { tier: 'front' },
    endpoint: { mode: EndpointMode.DNSRR },
    update: { parallelism: 2, delayMs: 10_000, monitorMs: 5_000, order: UpdateOrder.START_FIRST },
    rollback: { parallelism: 1, failureAction: FailureAction.PAUSE },
  });
  t.like(service.task, {
    restart: {
      condition: RestartCondition.ON_FAILURE,
      delayMs: 5_000,
      attemptsMax: 3,
      windowMs: 120_000,
    },
    resources: { reservations: { generic: { gpu: 2 } } },
    placement: {
      constraints: ['node.role == worker'],
      preferences: ['spread=node.labels.zone'],
      replicasMaxPerNode: 1,
      platforms: [{ os: 'linux', architecture: 'arm64' }],
    },
  });
});

test('x-tessera has the fields of service files', (t) => {
  const { spec } = convert(
    aProject({
      db: aService(),
      web: aService({
        'x-tessera': {
          toleration: ['disk=slow:NoSchedule'],
          'anti-affinity': ['self@node.hostname', '50:db@node.labels.zone'],
          spread: 'node.labels.zone',
          priority: 5,
          'on-volume-loss': 'empty',
          'health-http': '8080/healthz',
          'health-header': ['Host: shop'],
          'port-map': ['80:8080', 'dns=53:5353/udp'],
          'dns-name': 'name=peers,type=headless,task-prefix=web',
        },
      }),
      backup: aService({ 'x-tessera': { schedule: '0 3 * * *' } }),
    }),
  );
  const [, web, backup] = spec.services;
  const placement = web?.task?.placement;
  t.like(placement, { priority: 5, tolerations: [{ key: 'disk', value: 'slow' }] });
  t.is(placement?.topologySpread[0]?.topologyKey, 'node.labels.zone');
  const near = placement?.antiAffinity?.preferred[0]?.term;
  t.deepEqual(near?.selector?.labels, { 'service.name': 'shop_db' });
  t.is(web?.volumeLoss, VolumeLossAction.EMPTY);
  t.like(web?.task?.containers[0]?.health?.test, { http: { headers: ['Host: shop'] } });
  t.like(web?.endpoint, {
    portMap: [
      { port: 80, targetPort: 8_080 },
      { name: 'dns', port: 53 },
    ],
    dnsNames: [{ name: 'peers', taskPrefix: 'web' }],
  });
  t.is(backup?.mode?.kind, 'replicatedJob');
  t.is(backup?.job?.schedule?.cron, '0 3 * * *');
});

test('errors in x-tessera name the service', (t) => {
  t.throws(() => one({ 'x-tessera': { tolerations: [] } }), {
    message: /^services\.web\.x-tessera: unknown field 'tolerations': did you mean 'toleration'/,
  });
  t.throws(() => one({ 'x-tessera': { priority: 'high' } }), {
    message: /^services\.web\.x-tessera: priority 'high': use an integer/,
  });
});

test('braces in variables are literal, unless they name the service, node or task', (t) => {
  const environment = { TOPIC: 'gw/{{ .GatewayID }}/x', HOST: '{{.Node.Hostname}}-{{.Task.Slot}}' };
  const container = one({ environment }).task?.containers[0];
  t.deepEqual(container?.env, [
    'TOPIC=gw/{{"{{"}} .GatewayID }}/x',
    'HOST={{.Node.Hostname}}-{{.Task.Slot}}',
  ]);
});

test('a service name may contain dots', (t) => {
  const { services } = convert(
    aProject({
      'db.example': aService(),
      web: aService({ depends_on: { 'db.example': started } }),
    }),
  ).spec;
  t.is(services[0]?.name, 'shop_db-example');
  t.deepEqual(services[0]?.task?.networks[0]?.aliases, ['db.example']);
  t.is(services[1]?.dependsOn[0]?.service, 'shop_db-example');
});

test("services on docker's bridge network use the stack's default network", (t) => {
  const onBridge = { command: null, entrypoint: null, network_mode: 'bridge' };
  const services = {
    db: { ...onBridge, image: 'db:1' },
    web: { ...onBridge, image: 'web:1', links: ['db:store'] },
  };
  const { spec } = stackSpecOf(
    { name: 'shop', services },
    { files: new Map(), env: new Map(), isLocal },
  );
  t.deepEqual(
    spec.networks.map(({ name }) => name),
    ['shop_default'],
  );
  t.like(spec.services[0]?.task?.networks[0], {
    network: 'shop_default',
    aliases: ['db', 'store'],
  });
});

test('the network with the highest gw_priority is the first, which has the default route', (t) => {
  const networks = {
    a: { gw_priority: -1 },
    b: null,
    c: { gw_priority: 1 },
    d: { aliases: ['x'] },
  };
  t.deepEqual(
    one({ networks }).task?.networks.map(({ network }) => network),
    ['shop_c', 'shop_b', 'shop_d', 'shop_a'],
  );
});

test('host-gateway resolves only where the node is reachable', (t) => {
  const extra_hosts = ['db=10.0.0.9', 'six=[::9]', 'host.docker.internal=host-gateway'];
  const { spec, warnings } = convert(aProject({ web: aService({ extra_hosts }) }));
  t.deepEqual(spec.services[0]?.task?.hosts, ['db:10.0.0.9', 'six:::9']);
  t.regex(warnings[0] ?? '', /^services\.web\.extra_hosts: host\.docker\.internal is ignored: /);
  const onNode = one({ extra_hosts, network_mode: 'host' }).task?.hosts;
  t.is(onNode?.[2], 'host.docker.internal:127.0.0.1');
});

test('x-tessera declares a volume, or a single mount, shared', (t) => {
  const shared = { 'x-tessera': { shared: true } };
  const volumes = { files: { name: 'files-{{.Task.Slot}}', ...shared }, db: { name: 'db' } };
  const web = aService({
    volumes: [
      { type: 'volume', source: 'files', target: '/files' },
      { type: 'volume', source: 'db', target: '/db' },
      { type: 'bind', source: '/var/log/web', target: '/log', ...shared },
    ],
  });
  const { spec, warnings } = convert(aProject({ web }, { volumes }));
  const mounts = spec.services[0]?.task?.containers[0]?.mounts ?? [];
  t.deepEqual(
    mounts.map(({ isShared }) => isShared),
    [true, false, true],
  );
  t.deepEqual(warnings, []);
});
