/**
 * How each attribute of a Compose file is converted. The compiler finds attributes that are missing here, so that none is
 * dropped silently.
 */
import type {
  ComposeConfig,
  ComposeDeploy,
  ComposeIpamPool,
  ComposeMount,
  ComposeMountBind,
  ComposeNetwork,
  ComposePort,
  ComposeProject,
  ComposeResource,
  ComposeSecret,
  ComposeService,
  ComposeServiceNetwork,
  ComposeVolume,
} from './model.ts';

/**
 * `no effect`: as expected, e.g. for development settings. `ignored`: the application may notice, so each one causes a
 * warning.
 */
export type Level = 'yes' | 'translated' | 'no effect' | 'ignored' | 'refused';

export interface Support {
  readonly level: Level;
  /** What it becomes, why it is not supported, or what to use instead. */
  readonly note: string;
  /** Selects the affected values; all others are fine. Undefined = all. */
  readonly applies?: (value: unknown, owner: Readonly<Record<string, unknown>>) => boolean;
}

/** Without `x-` attributes, which belong to the user. */
type Attributes<T> = Readonly<Record<Exclude<keyof T, `x-${string}`>, Support>>;

const yes: Support = { level: 'yes', note: '' };
const idle = (note = ''): Support => ({ level: 'no effect', note });
const translated = (note: string): Support => ({ level: 'translated', note });
const ignored = (note: string, applies?: Support['applies']): Support => ({
  level: 'ignored',
  note,
  ...(applies === undefined ? {} : { applies }),
});
const refused = (note: string, applies?: Support['applies']): Support => ({
  ...ignored(note, applies),
  level: 'refused',
});

const isOneOf =
  (...words: readonly unknown[]) =>
  (value: unknown): boolean =>
    words.includes(value);
const isNot =
  (...words: readonly unknown[]) =>
  (value: unknown): boolean =>
    !words.includes(value);

const namespaces = 'containers have their own namespaces';
const cpuPinning = 'containers cannot be pinned to CPUs: use deploy.resources and constraints';
const addresses = 'the cluster assigns it';
const gpus = 'reserve deploy.resources.reservations.generic_resources, and list the devices';

const service: Attributes<ComposeService> = {
  annotations: translated('container labels'),
  attach: idle(),
  blkio_config: ignored('disk I/O cannot be limited'),
  build: yes,
  cap_add: yes,
  cap_drop: yes,
  cgroup: ignored(namespaces, isOneOf('host')),
  cgroup_parent: ignored('it is a tesserad option that applies to all containers on a node'),
  command: yes,
  configs: yes,
  container_name: translated('a network alias for the service'),
  cpu_count: ignored('use cpus'),
  cpu_percent: ignored('use cpus'),
  cpu_period: translated('a CPU limit, with cpu_quota'),
  cpu_quota: translated('a CPU limit'),
  cpu_rt_period: ignored('real-time scheduling is not supported'),
  cpu_rt_runtime: ignored('real-time scheduling is not supported'),
  cpu_shares: yes,
  cpus: translated('deploy.resources.limits.cpus'),
  cpuset: ignored(cpuPinning),
  credential_spec: refused('nodes run Linux'),
  depends_on: yes,
  deploy: yes,
  develop: idle(),
  device_cgroup_rules: ignored('list the devices in devices'),
  devices: yes,
  dns: yes,
  dns_opt: yes,
  dns_search: yes,
  domainname: translated('part of the host name'),
  entrypoint: yes,
  environment: yes,
  expose: idle('services on the same network can reach all ports'),
  external_links: ignored('attach both services to the same external network'),
  extra_hosts: yes,
  gpus: refused(gpus),
  group_add: yes,
  healthcheck: yes,
  hostname: yes,
  image: yes,
  init: yes,
  ipc: ignored(namespaces, isNot('private', 'shareable', 'none')),
  isolation: refused('nodes run Linux', isNot('default')),
  labels: yes,
  links: translated('a network alias for the linked service'),
  logging: ignored(
    "logs stay on the nodes: see 'tsctl stack logs STACK'",
    (value) => !['', 'json-file', 'local', 'journald'].includes(driverOf(value)),
  ),
  mac_address: ignored(addresses),
  mem_limit: translated('deploy.resources.limits.memory'),
  mem_reservation: translated('deploy.resources.reservations.memory'),
  mem_swappiness: ignored('use memswap_limit'),
  memswap_limit: yes,
  models: refused("set the model's address in environment"),
  network_mode: refused(
    'use host, none, service:NAME or networks',
    (value) => typeof value === 'string' && value.startsWith('container:'),
  ),
  networks: yes,
  oom_kill_disable: ignored('use oom_score_adj'),
  oom_score_adj: yes,
  pid: ignored(
    'only the containers of one task can share it, with x-tessera.share-process-namespace',
  ),
  pids_limit: translated('deploy.resources.limits.pids'),
  platform: translated('placement on nodes of this platform'),
  ports: yes,
  post_start: yes,
  pre_start: translated('init containers, in each task'),
  pre_stop: yes,
  privileged: yes,
  profiles: yes,
  provider: refused('run the program yourself, and connect to the result'),
  pull_policy: idle("see 'tsctl stack deploy --resolve-image MODE'"),
  pull_refresh_after: idle("see 'tsctl stack deploy --resolve-image MODE'"),
  read_only: yes,
  restart: yes,
  runtime: ignored('it is a tesserad option that applies to all containers on a node'),
  scale: translated('deploy.replicas'),
  secrets: yes,
  security_opt: yes,
  shm_size: translated('a tmpfs on /dev/shm'),
  stdin_open: ignored(
    'standard input is empty: use tty to keep a shell open',
    (value, { tty }) => value === true && tty !== true,
  ),
  stop_grace_period: yes,
  stop_signal: yes,
  storage_opt: ignored('container size cannot be limited'),
  sysctls: yes,
  tmpfs: yes,
  tty: yes,
  ulimits: yes,
  use_api_socket: refused('mount /var/run/docker.sock instead'),
  user: yes,
  userns_mode: ignored(namespaces),
  uts: ignored(namespaces, isOneOf('host')),
  volumes: yes,
  volumes_from: translated('the same volumes'),
  working_dir: yes,
};

const driverOf = (value: unknown): string => (value as { readonly driver?: string }).driver ?? '';

const deploy: Attributes<ComposeDeploy> = {
  endpoint_mode: yes,
  labels: yes,
  mode: yes,
  placement: yes,
  replicas: yes,
  resources: yes,
  restart_policy: yes,
  rollback_config: yes,
  update_config: yes,
};

const resource: Attributes<ComposeResource> = {
  cpus: yes,
  devices: refused(gpus),
  generic_resources: yes,
  memory: yes,
  pids: yes,
};

const serviceNetwork: Attributes<ComposeServiceNetwork> = {
  aliases: yes,
  driver_opts: ignored('set them on the network'),
  gw_priority: translated('the order of networks: the first one has the default route'),
  interface_name: ignored(addresses),
  ipv4_address: yes,
  ipv6_address: ignored(
    'a replica has one fixed address on a network',
    (_, { ipv4_address: other }) => other !== undefined,
  ),
  link_local_ips: ignored(addresses),
  mac_address: ignored(addresses),
  priority: ignored('use gw_priority for the default route'),
};

const port: Attributes<ComposePort> = {
  app_protocol: idle(),
  host_ip: yes,
  mode: yes,
  name: yes,
  protocol: yes,
  published: yes,
  target: yes,
};

const mount: Attributes<ComposeMount> = {
  bind: yes,
  consistency: idle(),
  image: refused("copy the files into the service's image"),
  read_only: yes,
  source: yes,
  target: yes,
  tmpfs: yes,
  type: yes,
  volume: yes,
};

const mountBind: Attributes<ComposeMountBind> = {
  create_host_path: translated('the directory must already exist on the node'),
  propagation: ignored('mounts are private', isNot('private', 'rprivate')),
  recursive: ignored('submounts are always included', isNot('enabled')),
  selinux: idle('files are not relabelled'),
};

const network: Attributes<ComposeNetwork> = {
  attachable: yes,
  driver: yes,
  driver_opts: yes,
  enable_ipv4: ignored('IPv4 is always enabled', isOneOf(false)),
  enable_ipv6: yes,
  external: yes,
  internal: yes,
  ipam: yes,
  labels: yes,
  name: yes,
};

const ipamPool: Attributes<ComposeIpamPool> = {
  aux_addresses: ignored('use ip_range to keep addresses free'),
  gateway: yes,
  ip_range: yes,
  subnet: yes,
};

const volume: Attributes<ComposeVolume> = {
  driver: yes,
  driver_opts: yes,
  external: yes,
  labels: yes,
  name: yes,
};

const secret: Attributes<ComposeSecret> = {
  driver: refused('use file or environment'),
  driver_opts: refused('use file or environment'),
  environment: yes,
  external: yes,
  file: yes,
  labels: yes,
  name: yes,
  template_driver: yes,
};

const config: Attributes<ComposeConfig> = { ...secret, content: yes };

const project: Attributes<ComposeProject> = {
  configs: yes,
  models: refused("set the model's address in environment"),
  name: yes,
  networks: yes,
  secrets: yes,
  services: yes,
  volumes: yes,
};

/** Keyed by the attributes' path in a file; `*` is any name. */
export const supportTables = {
  '': project,
  'services.*': service,
  'services.*.deploy': deploy,
  'services.*.deploy.resources.*': resource,
  'services.*.networks.*': serviceNetwork,
  'services.*.ports[]': port,
  'services.*.volumes[]': mount,
  'services.*.volumes[].bind': mountBind,
  'networks.*': network,
  'networks.*.ipam.config[]': ipamPool,
  'volumes.*': volume,
  'secrets.*': secret,
  'configs.*': config,
} as const satisfies Readonly<Record<string, Readonly<Record<string, Support>>>>;
