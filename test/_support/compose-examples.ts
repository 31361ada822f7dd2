/** Single values, lists and maps in Compose files. */
/** Attributes of a service as written, and in normal form. */
export type ComposeExample = readonly [written: string, normal: Readonly<Record<string, unknown>>];

export const valueExamples: readonly ComposeExample[] = [
  // Text, words, numbers, booleans.
  ['hostname: a\ndomainname: b', { domainname: 'b', hostname: 'a' }],
  ['hostname: ""', {}],
  ['user: "1000:1000"\nworking_dir: /app', { user: '1000:1000', working_dir: '/app' }],
  ['stop_signal: SIGINT\nisolation: default', { isolation: 'default', stop_signal: 'SIGINT' }],
  ['runtime: runc\nplatform: linux/arm64', { platform: 'linux/arm64', runtime: 'runc' }],
  ['ipc: host\npid: host\nuts: host', { ipc: 'host', pid: 'host', uts: 'host' }],
  ['cgroup: private\ncgroup_parent: m', { cgroup_parent: 'm', cgroup: 'private' }],
  [
    'userns_mode: host\nmac_address: "02:42:ac:11:65:43"',
    { mac_address: '02:42:ac:11:65:43', userns_mode: 'host' },
  ],
  ['container_name: shop_web', { container_name: 'shop_web' }],
  [
    'tty: true\nstdin_open: yes\nread_only: "true"',
    { read_only: true, stdin_open: true, tty: true },
  ],
  ['tty: false\nprivileged: off', {}],
  [
    'privileged: on\noom_kill_disable: Y\nuse_api_socket: TRUE',
    { oom_kill_disable: true, privileged: true, use_api_socket: true },
  ],
  ['init: false\nattach: false', { attach: false, init: false }],
  ['init: true\npids_limit: 100', { init: true, pids_limit: 100 }],
  ['stdin_open: true', { stdin_open: true }],
  ['scale: 0', { scale: 0 }],
  ['scale: "3"', { scale: 3 }],
  ['cpus: "0.5"\ncpuset: 0-1\ncpu_shares: 73', { cpus: 0.5, cpuset: '0-1', cpu_shares: 73 }],
  ['cpu_count: 2\ncpu_percent: 12.5', { cpu_count: 2, cpu_percent: 12.5 }],
  ['cpu_period: 50000\ncpu_quota: 25000', { cpu_period: 50_000, cpu_quota: 25_000 }],
  ['cpu_rt_period: 1400\ncpu_rt_runtime: 400', { cpu_rt_period: 1400, cpu_rt_runtime: 400 }],
  ['oom_score_adj: -500\npids_limit: -1', { oom_score_adj: -500, pids_limit: -1 }],
  // Sizes and durations.
  [
    'mem_limit: 1g\nmem_reservation: 512M',
    { mem_limit: '1073741824', mem_reservation: '536870912' },
  ],
  ['memswap_limit: -1\nmem_swappiness: 0', { memswap_limit: '-1', mem_swappiness: '0' }],
  ['mem_limit: 1g\nmemswap_limit: 2g', { mem_limit: '1073741824', memswap_limit: '2147483648' }],
  ['shm_size: 64mb', { shm_size: '67108864' }],
  ['shm_size: 1000', { shm_size: '1000' }],
  [
    'stop_grace_period: 90s\npull_refresh_after: 1d',
    { pull_refresh_after: '24h0m0s', stop_grace_period: '1m30s' },
  ],
  // Lists.
  ['cap_add: [ALL, ALL]\ncap_drop: [NET_ADMIN]', { cap_add: ['ALL'], cap_drop: ['NET_ADMIN'] }],
  ['cap_add: []', {}],
  [
    'dns: 8.8.8.8\ndns_search: [a, b]\ndns_opt: [use-vc]',
    { dns: ['8.8.8.8'], dns_opt: ['use-vc'], dns_search: ['a', 'b'] },
  ],
  ['tmpfs: /run:size=64m', { tmpfs: ['/run:size=64m'] }],
  ['expose: [3000, "8000-8010/udp"]', { expose: ['3000', '8000-8010/udp'] }],
  [
    'group_add: [mail, 1000]\nsecurity_opt: [label:disable]',
    { group_add: ['mail', '1000'], security_opt: ['label:disable'] },
  ],
  [
    'device_cgroup_rules: ["c 1:3 mr"]\nprofiles: [debug]',
    { profiles: ['debug'], device_cgroup_rules: ['c 1:3 mr'] },
  ],
  ['external_links: [other:db]', { external_links: ['other:db'] }],
  // Maps.
  ['labels: {a: 1, b: true, c: 1.10, d:}', { labels: { a: '1', b: 'true', c: '1.10', d: '' } }],
  [
    'labels: [b=2, a]\nannotations: [x=y=z]',
    { annotations: { x: 'y=z' }, labels: { a: '', b: '2' } },
  ],
  [
    'environment: {ZIP: 01234, EMPTY: "", HOME: , UNSET: }',
    { environment: { EMPTY: '', HOME: '/root', UNSET: null, ZIP: '01234' } },
  ],
  [
    'environment: [B=1, A=, HOME, UNSET, B=2]',
    { environment: { A: '', B: '2', HOME: '/root', UNSET: null } },
  ],
  ['sysctls: {net.core.somaxconn: 1024}', { sysctls: { 'net.core.somaxconn': '1024' } }],
  ['sysctls: [net.core.somaxconn=1024]', { sysctls: { 'net.core.somaxconn': '1024' } }],
  ['storage_opt: {size: 1G}', { storage_opt: { size: '1G' } }],
  [
    'ulimits: {nproc: 65535, nofile: {soft: 20000, hard: "40000"}}',
    { ulimits: { nofile: { soft: 20_000, hard: 40_000 }, nproc: 65_535 } },
  ],
  [
    'logging: {driver: syslog, options: {max-size: 10, tag: null}}',
    { logging: { driver: 'syslog', options: { 'max-size': '10', tag: '' } } },
  ],
  [
    'extra_hosts: ["b:10.0.0.1", "a=[::1]", "h=host-gateway"]',
    { extra_hosts: ['a=::1', 'b=10.0.0.1', 'h=host-gateway'] },
  ],
  [
    'extra_hosts: {b: 10.0.0.1, a: [10.0.0.2, "::1"]}',
    { extra_hosts: ['a=10.0.0.2', 'a=::1', 'b=10.0.0.1'] },
  ],
  // Commands.
  [`command: bundle exec "thin -p" 3000`, { command: ['bundle', 'exec', 'thin -p', '3000'] }],
  ['command: [sleep, 10]\nentrypoint: []', { command: ['sleep', '10'], entrypoint: [] }],
  ['command: ""\nentrypoint: null', { command: [] }],
  [
    'healthcheck: {test: curl -f localhost}',
    { healthcheck: { test: ['CMD-SHELL', 'curl -f localhost'] } },
  ],
  [
    `healthcheck:
  test: [CMD, "true"]
  interval: 60s
  timeout: 500ms
  retries: "5"
  start_period: 0s
  start_interval: 1.5s`,
    {
      healthcheck: {
        test: ['CMD', 'true'],
        timeout: '500ms',
        interval: '1m0s',
        retries: 5,
        start_period: '0s',
        start_interval: '1.5s',
      },
    },
  ],
  ['healthcheck: {disable: true}', { healthcheck: { disable: true } }],
];

const surroundings = `
  db: {image: db, build: .}
  proxy: {image: proxy}
networks: {front: }
volumes: {data: }
secrets: {key: {file: key}}
configs: {site: {file: site}}
models: {llm: {model: a/b}}
`;

/** A project whose service `web` has these attributes. */
export const exampleFiles = (written: string): Readonly<Record<string, string>> => ({
  'compose.yaml': `services:
  web:
    image: app
${written.replaceAll(/^/gm, '    ').replace(/^ {4}image: .*$/m, '')}${surroundings}`,
  'a.env': 'A=1\n',
});
