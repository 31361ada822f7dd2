import { bytesOf, durationOf, proxyError, proxyFromEnvironment } from '#lib';
import type { Ms } from '#lib';
import type { GenericResources } from '#agent';
import type { ProxySettings } from '#lib';
import { parseGenericResources } from './generic-resources.ts';
import { invalid, parseStore } from './store-option.ts';
import type { StoreChoice } from './store-option.ts';

/** The validated options of `tesserad`. All of them have defaults. */
export interface Options {
  /** Used by one daemon at a time. */
  readonly dataDirectory: string;
  /** Directory of the local socket `tessera.sock`. */
  readonly runDirectory: string;
  /** Its members may use the local socket, if it exists; undefined = only root. */
  readonly socketGroup: string | undefined;
  /** Path of the socket for Docker's clients; undefined = none. */
  readonly dockerSocket: string | undefined;
  readonly containerdSocket: string;
  readonly containerdNamespace: string;
  readonly logLevel: 'debug' | 'info' | 'warn' | 'error';
  /** host:port for metrics and health checks; undefined = disabled. */
  readonly metricsAddress: string | undefined;
  /** Parent cgroup of all containers. */
  readonly cgroupParent: string;
  /** Name or path of the OCI runtime; empty = crun if it is installed and works, else runc. */
  readonly ociRuntime: string;
  /** IPv4 CIDR of the host's default task network; undefined = an unused one. */
  readonly taskSubnet: string | undefined;
  /** How often this host's key for encrypted networks is rotated. */
  readonly networkKeyPeriodMs: Ms;
  /** Generic resources that tasks can reserve. */
  readonly genericResources: GenericResources;
  /** Kept from the reservations of tasks. */
  readonly systemReserve: { readonly cpuNano: number; readonly memoryBytes: number };
  /** Whether containers may be privileged and use any device. */
  readonly allowsPrivileged: boolean;
  /** Devices, or directories of devices, that containers may use. */
  readonly allowedDevices: readonly string[];
  /** Whether managers may install Tessera packages on this host. */
  readonly allowsUpgrades: boolean;
  /** Where managers store the cluster's state. */
  readonly store: StoreChoice;
  /** Proxy for registries: from the flags, else from the environment. */
  readonly proxy: ProxySettings;
  /** Node name; empty = the host name. */
  readonly hostname: string;
  /** `simulated` runs no containers: for tests and scale benchmarks. */
  readonly runtime: 'containerd' | 'simulated';
}

/** The parsed command line. */
export type Invocation =
  | { readonly kind: 'run'; readonly given: Given; readonly configFile: string | undefined }
  | { readonly kind: 'help' }
  | { readonly kind: 'version' };

export type Env = Readonly<Record<string, string | undefined>>;

/** Option name -> raw value, from the flags or the configuration file. */
export type Given = Readonly<Record<string, string>>;

export interface OptionInfo {
  /** Value placeholder in the help. */
  readonly value: string;
  /** Default; empty = none. */
  readonly standard: string;
  readonly help: string;
  readonly isHidden?: boolean;
  /** Repeated values are joined with commas. */
  readonly isList?: boolean;
}

const keyPeriodMinMs: Ms = 10_000;
const keyPeriodMaxMs: Ms = 720 * 3_600_000;

const infos: Readonly<Record<string, OptionInfo>> = {
  'data-dir': {
    value: 'DIR',
    standard: '/var/lib/tessera',
    help: 'root directory of persistent state',
  },
  'run-dir': {
    value: 'DIR',
    standard: '/run/tessera',
    help: 'directory of the local API socket tessera.sock',
  },
  'socket-group': {
    value: 'NAME',
    standard: 'tessera',
    help: "group whose members may use the local socket as admins, or 'none'",
  },
  'docker-socket': {
    value: 'PATH',
    standard: '',
    help: "socket for Docker's clients, or 'none'; default docker.sock in --run-dir",
  },
  containerd: {
    value: 'SOCKET',
    standard: '/run/containerd/containerd.sock',
    help: 'containerd gRPC socket',
  },
  'containerd-namespace': {
    value: 'NAME',
    standard: 'tessera',
    help: 'containerd namespace for containers and images',
  },
  'log-level': {
    value: 'LEVEL',
    standard: 'info',
    help: 'logging level: debug, info, warn or error',
  },
  metrics: {
    value: 'HOST:PORT',
    standard: '127.0.0.1:7378',
    help: "address to serve /metrics and /healthz on, or 'none'",
  },
  'cgroup-parent': { value: 'PATH', standard: '/tessera', help: 'parent cgroup of containers' },
  'oci-runtime': {
    value: 'NAME|PATH',
    standard: '',
    help: 'OCI runtime for containers; default crun if usable, else runc',
  },
  'task-subnet': {
    value: 'CIDR',
    standard: '',
    help: 'subnet of the default task network; default an unused one of 10.200.0.0/16 to 10.219.0.0/16',
  },
  'network-key-period': {
    value: 'TIME',
    standard: '24h',
    help: 'rotation period of the key for encrypted networks, 10s to 720h',
  },
  'node-generic-resource': {
    value: 'KIND=N|NAME',
    standard: '',
    help: 'advertise a generic resource, e.g. gpu=2 or gpu=uuid1; may be repeated',
    isList: true,
  },
  'system-memory': {
    value: 'SIZE',
    standard: '384M',
    help: 'memory that tasks cannot reserve, kept for the daemons and other programs',
  },
  'system-cpus': { value: 'NUMBER', standard: '0', help: 'CPUs that tasks cannot reserve' },
  'allow-privileged': {
    value: 'true|false',
    standard: 'false',
    help: 'allow privileged containers, which have root access to this host, and any device',
  },
  'allow-device': {
    value: 'PATH',
    standard: '',
    help: 'device or directory of devices that containers may use, e.g. /dev/fuse; may be repeated',
    isList: true,
  },
  'allow-upgrades': {
    value: 'true|false',
    standard: 'true',
    help: "allow managers to upgrade Tessera on this host with 'tsctl upgrade'",
  },
  store: {
    value: 'STORE',
    standard: 'raft',
    help: "store for the cluster's state: raft, or etcd://HOST:PORT[,...][/PREFIX]",
  },
  'store-ca': { value: 'FILE', standard: '', help: 'CA certificate of etcd (PEM)' },
  'store-cert': { value: 'FILE', standard: '', help: 'client certificate for etcd (PEM)' },
  'store-key': { value: 'FILE', standard: '', help: 'key of the client certificate (PEM)' },
  'store-auth': {
    value: 'FILE',
    standard: '',
    help: 'file with USER:PASSWORD, if etcd requires authentication',
  },
  'https-proxy': {
    value: 'URL',
    standard: '',
    help: 'proxy for pulling images over HTTPS; default $HTTPS_PROXY',
  },
  'http-proxy': {
    value: 'URL',
    standard: '',
    help: 'proxy for pulling images over HTTP; default $HTTP_PROXY',
  },
  'no-proxy': {
    value: 'HOST,...',
    standard: '',
    help: 'registries to reach without a proxy: hosts, domains, CIDRs; default $NO_PROXY',
  },
  hostname: { value: 'NAME', standard: '', help: 'name of this node; default the host name' },
  runtime: { value: 'NAME', standard: 'containerd', help: '', isHidden: true },
};

/** Options shown to users, in the order of the help. */
export const documentedOptions: readonly (OptionInfo & { readonly name: string })[] =
  Object.entries(infos)
    .filter(([, info]) => info.isHidden !== true)
    .map(([name, info]) => ({ name, ...info }));

/** Column of the descriptions in the help. */
const helpColumn = 39;

/** Parses the command line. INVALID_ARGUMENT (exit code 2) for unknown flags and missing values. */
export function parseFlags(argv: readonly string[]): Invocation {
  const given: Record<string, string> = {};
  let configFile: string | undefined;
  for (let i = 0; i < argv.length; i++) {
    const text = argv[i] ?? '';
    if (text === '--help' || text === '-h') return { kind: 'help' };
    if (text === '--version' || text === '-v') return { kind: 'version' };
    const match = /^--([a-z-]+)(?:=(.*))?$/s.exec(text);
    const [, name = '', inline] = match ?? [];
    if (name !== 'config' && !Object.hasOwn(infos, name))
      throw invalid(`unknown flag: ${text}: see 'tesserad --help'`);
    const value = inline ?? argv[++i];
    if (value === undefined) throw invalid(`flag needs an argument: --${name}`);
    if (name === 'config') configFile = value;
    else given[name] = joined(name, given[name], value);
  }
  return { kind: 'run', given, configFile };
}

/** Reads the content of a configuration file: a mapping of long option names to values. */
export function parseConfig(content: unknown, path: string): Given {
  if (content === null || content === undefined) return {};
  if (typeof content !== 'object' || Array.isArray(content))
    throw invalid(`${path}: expected a mapping such as 'log-level: debug'`);
  const given: Record<string, string> = {};
  for (const [name, value] of Object.entries(content)) {
    if (!Object.hasOwn(infos, name))
      throw invalid(`${path}: unknown option '${name}': see 'tesserad --help'`);
    const isList = infos[name]?.isList === true && Array.isArray(value);
    const values: readonly unknown[] = isList ? value : [value];
    for (const one of values) {
      if (!['string', 'number', 'boolean'].includes(typeof one))
        throw invalid(`${path}: ${name}: expected a string`);
      given[name] = joined(name, given[name], String(one));
    }
  }
  return given;
}

/** A repeated option replaces the previous value, except for lists. */
function joined(name: string, before: string | undefined, value: string): string {
  return infos[name]?.isList === true && before !== undefined ? `${before},${value}` : value;
}

/** Precedence: flags, configuration file, environment, defaults. Validates everything. */
export function resolveOptions(flags: Given, file: Given, env: Env = {}): Options {
  const text = (name: string): string => flags[name] ?? file[name] ?? infos[name]?.standard ?? '';
  const metrics = text('metrics');
  return {
    dataDirectory: absolute('data-dir', text('data-dir')),
    runDirectory: absolute('run-dir', text('run-dir')),
    socketGroup:
      text('socket-group') === 'none'
        ? undefined
        : matching('socket-group', text('socket-group'), /^\w[\w.@-]*$/, "a group name or 'none'"),
    dockerSocket: dockerSocket(text('docker-socket') || `${text('run-dir')}/docker.sock`),
    containerdSocket: absolute('containerd', text('containerd')),
    containerdNamespace: matching(
      'containerd-namespace',
      text('containerd-namespace'),
      /^[A-Za-z0-9]+(?:[._-][A-Za-z0-9]+)*$/,
      'letters, digits, dots and dashes',
    ),
    logLevel: oneOf('log-level', text('log-level'), ['debug', 'info', 'warn', 'error']),
    metricsAddress:
      metrics === 'none'
        ? undefined
        : matching('metrics', metrics, /^\S+:\d{1,5}$/, "HOST:PORT or 'none'"),
    cgroupParent: absolute('cgroup-parent', text('cgroup-parent')),
    ociRuntime: ociRuntime(text('oci-runtime')),
    taskSubnet: subnet(text('task-subnet')),
    networkKeyPeriodMs: keyPeriod(text('network-key-period')),
    genericResources: genericResources(text('node-generic-resource')),
    systemReserve: systemReserve(text),
    allowsPrivileged:
      oneOf('allow-privileged', text('allow-privileged'), ['true', 'false']) === 'true',
    allowedDevices: devicePaths(text('allow-device')),
    allowsUpgrades: oneOf('allow-upgrades', text('allow-upgrades'), ['true', 'false']) === 'true',
    store: parseStore({
      store: text('store'),
      ca: text('store-ca'),
      certificate: text('store-cert'),
      key: text('store-key'),
      auth: text('store-auth'),
    }),
    proxy: proxySettings(text, env),
    hostname: text('hostname'),
    runtime: oneOf('runtime', text('runtime'), ['containerd', 'simulated']),
  };
}

/** What `tesserad --help` prints. */
export function helpText(): string {
  const line = (flag: string, help: string): string => `  ${flag.padEnd(helpColumn - 2)}${help}`;
  const lines = documentedOptions.map(({ name, value, standard, help }) =>
    line(`--${name} ${value}`, standard === '' ? help : `${help} (default ${standard})`),
  );
  return `Usage: tesserad [OPTIONS]

The Tessera daemon. It runs an agent on every node, and a manager on nodes with that role.
To create or join a cluster, run 'tsctl init' or 'tsctl join' on this host.

Options:
${lines.join('\n')}
${line('--config FILE', 'YAML configuration file with the same option names; flags take precedence')}
${line('--version', 'print version information and quit')}
${line('--help', 'print this help')}

Examples:
  tesserad
  tesserad --data-dir /srv/tessera --log-level debug
  tesserad --store etcd://10.0.0.1:2379,10.0.0.2:2379 --store-ca /etc/tessera/etcd-ca.pem
  tesserad --config /etc/tessera/tesserad.yaml --metrics 127.0.0.1:9100
`;
}

function absolute(name: string, value: string): string {
  return matching(name, value, /^\/[^\0]*$/, 'an absolute path');
}

function dockerSocket(value: string): string | undefined {
  if (value === 'none') return undefined;
  return matching('docker-socket', value, /^\/[^\0]*$/, "an absolute path or 'none'");
}

function devicePaths(value: string): readonly string[] {
  return value
    .split(',')
    .filter((path) => path !== '')
    .map((path) =>
      matching('allow-device', path, /^\/(?!.*\.\.)[^\0]+$/, 'an absolute path such as /dev/fuse'),
    );
}

function matching(name: string, value: string, pattern: RegExp, expected: string): string {
  if (!pattern.test(value)) throw invalid(`--${name}: '${value}' is not valid: use ${expected}`);
  return value;
}

function ociRuntime(value: string): string {
  if (value === '') return '';
  return matching(
    'oci-runtime',
    value,
    /^(?:[\w.-]+|\/[^\0]*)$/,
    'a name such as runc, or an absolute path',
  );
}

function subnet(value: string): string | undefined {
  if (value === '') return undefined;
  return matching(
    'task-subnet',
    value,
    /^\d{1,3}(\.\d{1,3}){3}\/(?:[89]|1\d|2[0-8])$/,
    'an IPv4 subnet of /8 to /28 such as 10.200.0.0/16',
  );
}

function proxySettings(text: (name: string) => string, env: Env): ProxySettings {
  const found = proxyFromEnvironment(env);
  for (const name of ['https-proxy', 'http-proxy']) {
    // The value may contain a password, so it is not part of the error.
    const fault = proxyError(text(name));
    if (fault !== undefined) throw invalid(`--${name}: ${fault}`);
  }
  return {
    https: text('https-proxy') || found.https,
    http: text('http-proxy') || found.http,
    except: text('no-proxy') || found.except,
  };
}

function keyPeriod(value: string): Ms {
  const ms = durationOf(value, /^\d{1,6}[smh]$/) ?? 0;
  if (ms >= keyPeriodMinMs && ms <= keyPeriodMaxMs) return ms;
  throw invalid(`--network-key-period: '${value}' is not valid: use 10s to 720h, e.g. 12h`);
}

function systemReserve(text: (name: string) => string): Options['systemReserve'] {
  const cpus = matching(
    'system-cpus',
    text('system-cpus'),
    /^\d{1,4}(?:\.\d+)?$/,
    'a number such as 0.5',
  );
  const memoryBytes = Math.round(bytesOf(text('system-memory')));
  if (Number.isSafeInteger(memoryBytes))
    return { cpuNano: Math.round(Number(cpus) * 1e9), memoryBytes };
  throw invalid(
    `--system-memory: '${text('system-memory')}' is not valid: use a size such as 512M, or 0`,
  );
}

function genericResources(value: string): GenericResources {
  const parsed = parseGenericResources(value);
  if (parsed !== undefined) return parsed;
  throw invalid(
    `--node-generic-resource: '${value}' is not valid: use KIND=NUMBER once per kind, e.g. gpu=2, or KIND=NAME for each resource, e.g. gpu=uuid1`,
  );
}

function oneOf<const T extends string>(name: string, value: string, choices: readonly T[]): T {
  const found = choices.find((choice) => choice === value);
  if (found === undefined)
    throw invalid(`--${name}: '${value}' is not valid: use ${choices.join(', ')}`);
  return found;
}
