/** Structures in Compose files, in short and long forms. */
import type { ComposeExample } from './compose-examples.ts';

export const structureExamples: readonly ComposeExample[] = [
  // Resources that services use.
  [
    'ports: [3000, "80:8080/UDP", "[::1]:9000-9001:90-91"]',
    {
      ports: [
        { mode: 'ingress', target: 3000, protocol: 'tcp' },
        { mode: 'ingress', target: 8080, published: '80', protocol: 'udp' },
        { mode: 'ingress', host_ip: '::1', target: 90, published: '9000', protocol: 'tcp' },
        { mode: 'ingress', host_ip: '::1', target: 91, published: '9001', protocol: 'tcp' },
      ],
    },
  ],
  [
    'ports: [{name: www, target: 80, published: 8080, host_ip: 127.0.0.1, protocol: udp, mode: host, app_protocol: http}]',
    {
      ports: [
        {
          name: 'www',
          mode: 'host',
          host_ip: '127.0.0.1',
          target: 80,
          published: '8080',
          protocol: 'udp',
          app_protocol: 'http',
        },
      ],
    },
  ],
  [
    'ports: [{target: "80", published: 8000-8010}]',
    { ports: [{ mode: 'ingress', target: 80, published: '8000-8010', protocol: 'tcp' }] },
  ],
  [
    'volumes: [/cache, "./static/:/www/:ro,z", "data:/var/lib/data:nocopy", "~/x:/x"]',
    {
      volumes: [
        { type: 'volume', target: '/cache', volume: {} },
        {
          type: 'bind',
          source: '/project/static',
          target: '/www',
          read_only: true,
          bind: { selinux: 'z' },
        },
        { type: 'volume', source: 'data', target: '/var/lib/data', volume: { nocopy: true } },
        { type: 'bind', source: '/root/x', target: '/x', bind: {} },
      ],
    },
  ],
  [
    `volumes:
  - {type: bind, source: ., target: /a, read_only: true, consistency: cached, bind: {propagation: rslave, create_host_path: false, recursive: disabled, selinux: Z}}
  - {type: volume, source: data, target: /b, volume: {nocopy: true, subpath: x, labels: {a: b}}}
  - {type: tmpfs, target: /c, tmpfs: {size: 10k, mode: 0700}}
  - {type: image, source: nginx, target: /d, image: {subpath: etc}}`,
    {
      volumes: [
        {
          type: 'bind',
          source: '/project',
          target: '/a',
          read_only: true,
          consistency: 'cached',
          bind: {
            selinux: 'Z',
            propagation: 'rslave',
            create_host_path: false,
            recursive: 'disabled',
          },
        },
        {
          type: 'volume',
          source: 'data',
          target: '/b',
          volume: { labels: { a: 'b' }, nocopy: true, subpath: 'x' },
        },
        { type: 'tmpfs', target: '/c', tmpfs: { size: '10240', mode: 0o700 } },
        { type: 'image', source: 'nginx', target: '/d', image: { subpath: 'etc' } },
      ],
    },
  ],
  [
    'volumes_from: [db:ro]',
    {
      volumes_from: ['db:ro'],
      depends_on: { db: { condition: 'service_started', required: true } },
    },
  ],
  [
    'devices: [/dev/ttyUSB0, "/dev/a:/dev/b:r", {source: /dev/c, target: /dev/d, permissions: w}]',
    {
      devices: [
        { source: '/dev/ttyUSB0', target: '/dev/ttyUSB0', permissions: 'rwm' },
        { source: '/dev/a', target: '/dev/b', permissions: 'r' },
        { source: '/dev/c', target: '/dev/d', permissions: 'w' },
      ],
    },
  ],
  [
    'secrets: [key, {source: key, target: k, uid: "103", gid: 104, mode: 0440}]',
    {
      secrets: [
        { source: 'key', target: '/run/secrets/key' },
        { source: 'key', target: 'k', uid: '103', gid: '104', mode: '0440' },
      ],
    },
  ],
  [
    'configs: [site, {source: site, target: /etc/site, uid: "1", gid: "2", mode: "440"}]',
    {
      configs: [
        { source: 'site' },
        { source: 'site', target: '/etc/site', uid: '1', gid: '2', mode: '0440' },
      ],
    },
  ],
  ['models: [llm]', { models: { llm: null } }],
  [
    'models: {llm: {endpoint_var: URL, model_var: NAME}}',
    { models: { llm: { endpoint_var: 'URL', model_var: 'NAME' } } },
  ],
  ['networks: [front, default]', { networks: { default: null, front: null } }],
  [
    `networks:
  front:
    aliases: [www]
    driver_opts: {a: 1}
    ipv4_address: 10.0.0.2
    ipv6_address: "fd00::2"
    link_local_ips: [169.254.1.2]
    mac_address: "02:42:ac:11:65:43"
    interface_name: eth0
    priority: 100
    gw_priority: -1`,
    {
      networks: {
        front: {
          aliases: ['www'],
          driver_opts: { a: '1' },
          gw_priority: -1,
          interface_name: 'eth0',
          ipv4_address: '10.0.0.2',
          ipv6_address: 'fd00::2',
          link_local_ips: ['169.254.1.2'],
          mac_address: '02:42:ac:11:65:43',
          priority: 100,
        },
      },
    },
  ],
  ['networks: []', { networks: { default: null } }],
  ['network_mode: host', { network_mode: 'host', networks: undefined }],
  // Start order.
  ['depends_on: [db]', { depends_on: { db: { condition: 'service_started', required: true } } }],
  [
    'depends_on: {db: {condition: service_healthy, restart: true, required: false}}',
    { depends_on: { db: { condition: 'service_healthy', restart: true, required: false } } },
  ],
  [
    'links: ["db:sql"]',
    {
      depends_on: { db: { condition: 'service_started', restart: true, required: true } },
      links: ['db:sql'],
    },
  ],
  [
    'links: [db, "db:sql"]\nnetwork_mode: service:proxy',
    {
      depends_on: {
        db: { condition: 'service_started', restart: true, required: true },
        proxy: { condition: 'service_started', restart: true, required: true },
      },
      links: ['db', 'db:sql'],
      network_mode: 'service:proxy',
      networks: undefined,
    },
  ],
  ['restart: no', { restart: 'no' }],
  [
    'restart: on-failure:3\npull_policy: if_not_present',
    { pull_policy: 'missing', restart: 'on-failure:3' },
  ],
  ['pull_policy: every_12h', { pull_policy: 'every_12h' }],
  // Hooks.
  [
    `pre_start:
  - {command: migrate, per_replica: true, user: root, privileged: true, working_dir: /app, environment: [A=1]}
  - {image: alpine}
post_start: [{command: [touch, /up], user: a, privileged: true, working_dir: /, environment: {B: 2}}]
pre_stop: [{command: ./drain, user: a, privileged: true, working_dir: /, environment: {B: 2}}]`,
    {
      pre_start: [
        {
          command: ['migrate'],
          image: 'app',
          user: 'root',
          privileged: true,
          working_dir: '/app',
          environment: { A: '1' },
          per_replica: true,
        },
        { command: null, image: 'alpine' },
      ],
      post_start: [
        {
          command: ['touch', '/up'],
          user: 'a',
          privileged: true,
          working_dir: '/',
          environment: { B: '2' },
        },
      ],
      pre_stop: [
        {
          command: ['./drain'],
          user: 'a',
          privileged: true,
          working_dir: '/',
          environment: { B: '2' },
        },
      ],
    },
  ],
  // Hardware.
  ['gpus: all', { gpus: [{ count: -1 }] }],
  [
    'gpus: [{driver: nvidia, count: 2, capabilities: [gpu], options: {a: b}}, {device_ids: [0, "3"]}, {driver: amd}]',
    {
      gpus: [
        { capabilities: ['gpu'], driver: 'nvidia', count: 2, options: { a: 'b' } },
        { device_ids: ['0', '3'] },
        { driver: 'amd', count: -1 },
      ],
    },
  ],
  [
    `blkio_config:
  weight: 300
  weight_device: [{path: /dev/sda, weight: 400}]
  device_read_bps: [{path: /dev/sda, rate: 12mb}]
  device_read_iops: [{path: /dev/sda, rate: 120}]
  device_write_bps: [{path: /dev/sda, rate: 1024k}]
  device_write_iops: [{path: /dev/sda, rate: 30}]`,
    {
      blkio_config: {
        weight: 300,
        weight_device: [{ path: '/dev/sda', weight: 400 }],
        device_read_bps: [{ path: '/dev/sda', rate: '12582912' }],
        device_read_iops: [{ path: '/dev/sda', rate: '120' }],
        device_write_bps: [{ path: '/dev/sda', rate: '1048576' }],
        device_write_iops: [{ path: '/dev/sda', rate: '30' }],
      },
    },
  ],
  [
    'credential_spec: {config: a, file: b, registry: c}',
    { credential_spec: { config: 'a', file: 'b', registry: 'c' } },
  ],
  // Deployment.
  [
    'deploy: {restart_policy: {condition: always}}',
    { deploy: { resources: {}, restart_policy: { condition: 'any' }, placement: {} } },
  ],
  ['deploy: {}', { deploy: { resources: {}, placement: {} } }],
  [
    `deploy:
  mode: replicated
  replicas: "6"
  endpoint_mode: dnsrr
  labels: [a=b]
  update_config: {parallelism: 0, delay: 10s, failure_action: continue, monitor: 60s, max_failure_ratio: "0.3", order: start-first}
  rollback_config: {parallelism: 2, delay: 0s, failure_action: continue, monitor: 1m, max_failure_ratio: 0, order: start-first}
  resources:
    limits: {cpus: "0.50", memory: 50M, pids: 100}
    reservations:
      cpus: 0.25
      memory: 20M
      generic_resources: [{discrete_resource_spec: {kind: gpu, value: 2}}]
      devices: [{capabilities: [gpu], driver: nvidia, count: all, device_ids:, options: {a: b}}]
  restart_policy: {condition: on-failure, delay: 5s, max_attempts: 3, window: 120s}
  placement:
    constraints: [node.role == worker]
    preferences: [{spread: node.labels.zone}]
    max_replicas_per_node: 2`,
    {
      deploy: {
        mode: 'replicated',
        replicas: 6,
        labels: { a: 'b' },
        update_config: {
          parallelism: 0,
          delay: '10s',
          failure_action: 'continue',
          monitor: '1m0s',
          max_failure_ratio: 0.3,
          order: 'start-first',
        },
        rollback_config: {
          parallelism: 2,
          failure_action: 'continue',
          monitor: '1m0s',
          order: 'start-first',
        },
        resources: {
          limits: { cpus: 0.5, memory: '52428800', pids: 100 },
          reservations: {
            cpus: 0.25,
            memory: '20971520',
            devices: [{ capabilities: ['gpu'], driver: 'nvidia', count: -1, options: { a: 'b' } }],
            generic_resources: [{ discrete_resource_spec: { kind: 'gpu', value: 2 } }],
          },
        },
        restart_policy: { condition: 'on-failure', delay: '5s', max_attempts: 3, window: '2m0s' },
        placement: {
          constraints: ['node.role == worker'],
          preferences: [{ spread: 'node.labels.zone' }],
          max_replicas_per_node: 2,
        },
        endpoint_mode: 'dnsrr',
      },
    },
  ],
  // Images.
  ['build: ./dir', { build: { context: '/project/dir', dockerfile: 'Dockerfile' } }],
  [
    'build: https://example.com/app.git#main:web',
    { build: { context: 'https://example.com/app.git#main:web', dockerfile: 'Dockerfile' } },
  ],
  [
    'build: {dockerfile_inline: FROM a}',
    { build: { context: '/project', dockerfile_inline: 'FROM a' } },
  ],
  [
    `build:
  context: dir
  dockerfile: Dockerfile.alt
  args: {A: 1, HOME: , UNSET: }
  ssh: [default, key=id_rsa]
  labels: [a=b]
  cache_from: [a]
  cache_to: [b]
  no_cache: true
  no_cache_filter: test
  additional_contexts: {src: ../src, db: service:db, img: "docker-image://x"}
  pull: true
  extra_hosts: ["a:10.0.0.1"]
  isolation: default
  network: host
  target: prod
  secrets: [key, {source: key, target: k, uid: "1", gid: "2", mode: 0400}]
  shm_size: 1k
  tags: [a, b]
  ulimits: {nofile: {soft: 1, hard: 2}}
  platforms: [linux/amd64]
  privileged: true
  provenance: true
  sbom: false
  entitlements: [network.host]`,
    {
      build: {
        context: '/project/dir',
        dockerfile: 'Dockerfile.alt',
        entitlements: ['network.host'],
        args: { A: '1', HOME: '/root' },
        provenance: 'true',
        sbom: 'false',
        ssh: ['default', 'key=/project/id_rsa'],
        labels: { a: 'b' },
        cache_from: ['a'],
        cache_to: ['b'],
        no_cache: true,
        no_cache_filter: ['test'],
        additional_contexts: { db: 'service:db', img: 'docker-image://x', src: '/src' },
        pull: true,
        extra_hosts: ['a=10.0.0.1'],
        isolation: 'default',
        network: 'host',
        target: 'prod',
        secrets: [
          { source: 'key' },
          { source: 'key', target: 'k', uid: '1', gid: '2', mode: '0400' },
        ],
        shm_size: '1024',
        tags: ['a', 'b'],
        ulimits: { nofile: { soft: 1, hard: 2 } },
        platforms: ['linux/amd64'],
        privileged: true,
      },
    },
  ],
  [
    `develop:
  watch:
    - {path: src, action: sync+exec, target: /src, include: a, ignore: [b], initial_sync: true, exec: {command: make, user: a, privileged: true, working_dir: /, environment: {B: 2}}}`,
    {
      develop: {
        watch: [
          {
            path: '/project/src',
            action: 'sync+exec',
            target: '/src',
            exec: {
              command: ['make'],
              user: 'a',
              privileged: true,
              working_dir: '/',
              environment: { B: '2' },
            },
            include: ['a'],
            ignore: ['b'],
            initial_sync: true,
          },
        ],
      },
    },
  ],
  [
    'provider: {type: cloud, options: {a: 1, b: [x, 2]}}',
    { networks: undefined, provider: { type: 'cloud', options: { a: ['1'], b: ['x', '2'] } } },
  ],
  ['env_file: a.env', { environment: { A: '1' } }],
  [
    'env_file: [a.env, {path: no.env, required: false}, {path: a.env, format: raw}]',
    { environment: { A: '1' } },
  ],
  ['label_file: a.env\nlabels: {A: own}', { labels: { A: 'own' } }],
  ['extends: db', { build: { context: '/project', dockerfile: 'Dockerfile' } }],
  ['image: app', {}],
  // User extensions.
  ['x-b: {c: [1, null], a: true}\nx-a: 1', { 'x-a': 1, 'x-b': { a: true, c: [1, null] } }],
];
