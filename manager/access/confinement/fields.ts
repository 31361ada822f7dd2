/**
 * What each field of the specs that users write gives access to: nothing, the node, other stacks, or another object.
 * Pure. A field that is missing here needs the host permission, and fails test/manager/access/confinement/fields.ts.
 */
import * as proto from '#proto';
import { MountKind, unknownNumbers } from '#proto';
import type {
  FieldInfo,
  FileReference,
  MessageCodec,
  Mount,
  NetworkAttachmentConfig,
  Placement,
  PortConfig,
  Ulimit,
  VolumeBackupPolicy,
} from '#proto';
import { unreachableTaintKey } from '#scheduler';
import { quoted } from '#spec/validation';
import { sharingLabel } from './sharing.ts';
import { authServerOf } from '../../store/route-keys.ts';

/** A setting that needs the host permission. */
export interface Need {
  /** `stacks`: it affects only other stacks, so a deployer of the whole cluster may use it too. */
  readonly kind: 'node' | 'stacks';
  /** The subject of "... needs the host permission". Never names an object that the spec does not name. */
  readonly what: string;
  /** How to do without the permission; default: remove the setting. */
  readonly remedy?: string;
}

/** A setting whose effect depends on the state of the cluster. */
export type Reference =
  | { readonly kind: 'secret' | 'config'; readonly file: FileReference }
  | { readonly kind: 'network'; readonly attachment: NetworkAttachmentConfig }
  | { readonly kind: 'volume'; readonly mount: Mount }
  | { readonly kind: 'socket'; readonly socket: proto.DockerSocket }
  | {
      readonly kind: 'image' | 'service' | 'stack' | 'nameserver' | 'dnsName';
      readonly name: string;
    }
  | { readonly kind: 'port'; readonly port: PortConfig }
  | { readonly kind: 'placement'; readonly placement: Placement }
  | { readonly kind: 'backup'; readonly backup: VolumeBackupPolicy };

export interface Use {
  /** E.g. `spec.task.containers[0].is_privileged`. */
  readonly field: string;
  readonly access: Need | Reference;
}

type Found = Need | Reference | false;
type Rules<T> = {
  readonly [K in keyof T]?: (value: NonNullable<T[K]>, message: T) => Found | readonly Found[];
};

/** A field with a message as its value needs no entry: that message's own fields are classified. */
export interface Classification {
  readonly harmless: readonly string[];
  /** Fields that the rule of another field, or the check of the whole object, takes into account. */
  readonly checkedElsewhere: readonly string[];
  readonly rules: Readonly<
    Record<string, (value: never, message: never) => Found | readonly Found[]>
  >;
}

const words = (text: string): readonly string[] => text.split(/\s+/).filter((one) => one !== '');

function fields<T>(
  { typeName }: MessageCodec<T>,
  harmless: string,
  rules: Rules<T> = {},
  checkedElsewhere = '',
): readonly [string, Classification] {
  const own = rules as Classification['rules'];
  return [
    typeName,
    { harmless: words(harmless), checkedElsewhere: words(checkedElsewhere), rules: own },
  ];
}

export const onNode = (what: string, remedy?: string): Need => ({
  kind: 'node',
  what,
  ...(remedy === undefined ? {} : { remedy }),
});
export const onStacks = (what: string, remedy?: string): Need => ({
  ...onNode(what, remedy),
  kind: 'stacks',
});

/** Every container has these, so they can be added again after `--cap-drop ALL`. */
const defaultCapabilities = words(`AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD
  NET_BIND_SERVICE NET_RAW SETFCAP SETGID SETPCAP SETUID SYS_CHROOT`);

/** They affect only the task's own namespaces: Kubernetes' baseline list, and the length of listen queues. */
const safeSysctls = words(`kernel.shm_rmid_forced net.core.somaxconn net.ipv4.ip_local_port_range
  net.ipv4.ip_local_reserved_ports net.ipv4.ip_unprivileged_port_start net.ipv4.ping_group_range
  net.ipv4.tcp_fin_timeout net.ipv4.tcp_keepalive_intvl net.ipv4.tcp_keepalive_probes
  net.ipv4.tcp_keepalive_time net.ipv4.tcp_rmem net.ipv4.tcp_syncookies net.ipv4.tcp_wmem`);

/** Limits on what a task's cgroup does not confine: scheduling classes, and tables that the whole node shares. */
const ulimitsMax: Readonly<Record<string, number>> = {
  rtprio: 0,
  // RLIMIT_NICE counts down from 20: this allows no negative nice value.
  nice: 20,
  nofile: 1_048_576,
  msgqueue: 819_200,
  sigpending: 65_536,
};
const pidsMax = 16_384;
/** A longer one would hold up the drain of a node. */
const gracePeriodMsMax = 3_600_000;

function ulimitNeed({ name, hard }: Ulimit): Found {
  const max = ulimitsMax[name];
  const isAbove = max !== undefined && (hard < 0 || hard > max);
  return isAbove && onNode(`--ulimit ${name} above ${max}`, 'lower it');
}

function mountAccess(mount: Mount): Found {
  const { kind, source } = mount;
  if (kind === MountKind.BIND) return onNode(`the bind mount of ${quoted(source)}`, 'use a volume');
  const isOwn = kind === MountKind.TMPFS || kind === MountKind.SCRATCH;
  return !isOwn && source !== '' && { kind: 'volume', mount };
}

const defaultBridge = onStacks(
  'the default bridge, on which the tasks of all stacks reach each other,',
  "add a network of the stack with --network NAME (see 'tsctl network ls'), or use --network none",
);

function networkAccess(attachment: NetworkAttachmentConfig): Found {
  const { network } = attachment;
  if (network === 'host') return onNode('--network host', 'publish a port');
  if (network === 'bridge') return defaultBridge;
  return network !== 'none' && { kind: 'network', attachment };
}

const routeSecret = (name: string): Found =>
  name !== '' && { kind: 'secret', file: proto.FileReference.create({ name }) };

/** Proxies run in the network namespace of their node. */
function authAccess({ url }: proto.ForwardAuth, route: proto.Route): Found {
  const name = authServerOf(route)?.name;
  return name === undefined
    ? onNode(`forward auth to ${quoted(url)}`, 'ask a service of the stack')
    : { kind: 'service', name };
}

const sharing = (labels: Readonly<Record<string, string>>): Found =>
  sharingLabel in labels &&
  onNode(`the label ${sharingLabel}=${quoted(labels[sharingLabel] ?? '')}`);

/** By the name of the message type. The names of objects, and the stack in their labels, are checked in changes.ts. */
export const classifications: ReadonlyMap<string, Classification> = new Map([
  fields(proto.StackSpec, 'labels', {}, 'name namespace'),
  fields(proto.StackSecret, 'isKept', {}, 'data'),
  fields(proto.StackConfig, 'isKept', {}, 'data'),
  fields(proto.ChartRelease, 'name version appVersion values'),

  // Templates read only the files and the environment of their own container.
  fields(proto.SecretSpec, 'templateDriver', { labels: sharing }, 'name'),
  fields(proto.ConfigSpec, 'templateDriver', { labels: sharing }, 'name'),

  fields(
    proto.NetworkSpec,
    'driver isIpv6 isInternal isAttachable isEncrypted isIsolated mtu namespace',
    { labels: sharing },
    'name',
  ),
  fields(proto.SubnetConfig, 'gateway ipRange', {
    // Nodes get a route to it, which would divert their own traffic to these addresses.
    subnet: (subnet) => onNode(`--subnet ${subnet}`, 'omit it to get a free subnet'),
  }),

  fields(
    proto.VolumeSpec,
    'driver isShared',
    {
      labels: sharing,
      options: (options) =>
        Object.keys(options).length > 0 && onNode('--opt, which mounts storage of the node,'),
      backup: (backup) => ({ kind: 'backup', backup }),
    },
    'name',
  ),
  fields(
    proto.VolumeStorage,
    `sizeBytes filesystem snapshotPeriodMs snapshotKeep skipsDeploymentSnapshots standbyPeriodMs
     resetFields access copies comparePeriodMs`,
  ),
  fields(
    proto.VolumeBackupPolicy,
    '',
    {},
    `periodMs keep nodeId directory url secret format passwordSecret checkPeriodMs command
    commandTimeoutMs`,
  ),

  // allowFrom only opens the service itself to others.
  fields(proto.ServiceSpec, 'allowFrom startOrder volumeLoss', {}, 'name labels'),
  fields(proto.AutomaticUpdate, 'updateOrder rollbackOrder failureAction'),
  // Who owns a name is checked for every caller, in ingress/route-conflicts.ts.
  fields(
    proto.Route,
    'targetPort isPlainHttp protocol stripPrefix requestHeaders responseHeaders allowedAddresses bodyBytesMax stickyCookie',
    { basicAuthSecret: routeSecret, certificateSecret: routeSecret, forwardAuth: authAccess },
    'host path',
  ),
  fields(proto.Redirect, 'location keepsPath isPermanent'),
  fields(proto.ForwardAuth, 'responseHeaders', {}, 'url'),
  fields(proto.RateLimit, 'requests periodMs'),
  fields(proto.DockerNotes, 'fields'),
  fields(proto.ReplicatedMode, '', {}, 'replicas'),
  // Quotas count the maximum.
  fields(proto.AutoscaleSpec, 'min requests idleMs downWindowMs upWindowMs', {}, 'max'),
  fields(proto.AutoscaleTarget, 'percent amount'),
  fields(proto.AutoscaleSchedule, 'start end timezone min'),
  fields(proto.ReplicatedJobMode, '', {}, 'completions maxConcurrent'),
  fields(proto.GlobalMode, ''),
  fields(proto.GlobalJobMode, ''),
  fields(proto.JobConfig, 'backoffLimit deadlineMs ttlMs isRestartDisabled'),
  fields(proto.Standalone, 'hasOpenInput removesVolumes createdBinds isForCopying'),
  fields(
    proto.JobSchedule,
    'cron timezone concurrency startingDeadlineMs isSuspended completedRunsKept failedRunsKept',
  ),
  fields(
    proto.UpdateConfig,
    'parallelism delayMs failureAction monitorMs maxFailureRatio order canary canaryPercent startTimeoutMs partition',
  ),
  // An admin can drain a node regardless of it.
  fields(proto.DisruptionConfig, 'count percent'),
  fields(proto.ServiceDependency, 'condition isRestarted isOptional', {
    service: (name) => ({ kind: 'service', name }),
  }),
  fields(proto.EndpointSpec, 'mode sessionAffinitySeconds'),
  fields(proto.MappedPort, 'name protocol port targetPort'),
  // The target is resolved with the rights of the task that asks.
  fields(proto.DnsName, 'kind taskPrefix target slot', {
    name: (name) => ({ kind: 'dnsName', name }),
  }),
  // A policy only takes connections away from its own service.
  fields(proto.NetworkPolicy, 'name'),
  fields(proto.PolicyRules, ''),
  fields(proto.PolicyRule, ''),
  fields(proto.PolicyPeer, 'cidr except'),
  fields(proto.PolicyPort, 'protocol port endPort'),
  fields(
    proto.PortConfig,
    'name targetPort',
    { publishedPort: (_, port) => ({ kind: 'port', port }) },
    'protocol mode hostIp',
  ),

  // The host name and the host entries are written to the task's own files.
  fields(
    proto.TaskSpec,
    'forceUpdate hasServiceLinks domainName hostname hosts isAtMostOne fsGroup isPidShared',
    {
      networks: (networks) => networks.length === 0 && defaultBridge,
      placement: (placement) => ({ kind: 'placement', placement }),
    },
  ),
  fields(
    proto.NetworkAttachmentConfig,
    'isIsolated',
    { network: (_, attachment) => networkAccess(attachment) },
    'aliases addresses',
  ),
  fields(proto.DnsConfig, 'search options', {
    // The agent forwards the queries, from the node.
    nameservers: (list) => list.map((name) => ({ kind: 'nameserver', name })),
  }),
  fields(proto.RestartPolicy, 'condition delayMs delayMaxMs attemptsMax windowMs'),
  fields(proto.ResourceRequirements, 'memorySwapBytes'),
  fields(
    proto.Resources,
    '',
    { pids: (pids) => pids > pidsMax && onStacks(`--limit-pids above ${pidsMax}`, 'lower it') },
    'cpuNano memoryBytes generic',
  ),

  fields(
    proto.ContainerSpec,
    // The agent drops the labels that it or containerd would interpret.
    `name command args env labels workingDirectory user groups isReadOnly capabilityDrop stopSignal tty
     hasInit isAttached isSidecar expandsVariables terminationMessagePath`,
    {
      image: (name) => ({ kind: 'image', name }),
      secrets: (files) => files.map((file) => ({ kind: 'secret', file })),
      configs: (files) => files.map((file) => ({ kind: 'config', file })),
      dockerSocket: (socket) => ({ kind: 'socket', socket }),
      isPrivileged: (isSet) => isSet && onNode('--privileged'),
      capabilityAdd: (names) =>
        names.map(
          (name) =>
            !defaultCapabilities.includes(name.replace(/^CAP_/, '')) && onNode(`--cap-add ${name}`),
        ),
      sysctls: (sysctls) =>
        Object.keys(sysctls).map(
          (name) => !safeSysctls.includes(name) && onNode(`--sysctl ${name}`),
        ),
      oomScoreAdj: (score) => score < 0 && onNode('a negative --oom-score-adj'),
      stopGracePeriodMs: (ms) =>
        ms > gracePeriodMsMax && onNode('--stop-grace-period above 1h', 'shorten it'),
    },
  ),
  fields(proto.DockerSocket, 'targets', {}, 'role isClusterWide'),
  fields(proto.RegistryAuth, 'username password identityToken'),
  fields(proto.FileReference, 'target uid gid mode env', {}, 'source name'),
  fields(proto.Ulimit, 'soft', { hard: (_, ulimit) => ulimitNeed(ulimit) }, 'name'),
  fields(proto.DeviceMapping, 'target access', {
    source: (source) => onNode(`--device ${quoted(source)}`),
  }),
  fields(proto.SecurityOptions, 'noNewPrivileges isNonRoot', {
    isSeccompUnconfined: (isSet) => isSet && onNode('--security-opt seccomp=unconfined'),
    apparmorProfile: (name) => name !== '' && onNode(`--security-opt apparmor=${name}`),
    areSystemPathsUnconfined: (isSet) => isSet && onNode('--security-opt systempaths=unconfined'),
  }),
  fields(
    proto.Mount,
    // Content is copied, and a subpath is opened, without following links.
    `target isReadOnly tmpfsSizeBytes tmpfsMode isExisting isCopyDisabled content isShared subpath
     isInMemory isOpenToAll`,
    {
      source: (_, mount) => mountAccess(mount),
      // Another container could replace the file with a link, which the runtime would follow on the node.
      file: (file) =>
        file !== '' &&
        onNode('mounting a single file of a volume', 'mount its directory, or make it read-only'),
    },
    'kind',
  ),
  // Hooks and commands run in the container; the other probes connect from the task's network to the task.
  fields(proto.LifecycleHook, 'command user workingDirectory env'),
  fields(
    proto.HealthCheck,
    'tcpPort isDisabled intervalMs timeoutMs startPeriodMs startIntervalMs retries initialDelayMs successes usesTaskAddress',
  ),
  fields(proto.HealthCommand, 'args isShell'),
  fields(proto.HttpHealthTest, 'port path isHttps headers followsRedirects'),
  fields(proto.GrpcHealthTest, 'port service'),

  fields(
    proto.Placement,
    'preferences replicasMaxPerNode preemptionPolicy',
    { priority: (priority) => priority > 0 && onStacks('a --priority above 0') },
    'constraints nodeSelector',
  ),
  fields(proto.Platform, 'os architecture'),
  fields(proto.Toleration, 'operator value effect seconds', {
    // Tolerating a lost node only delays the replacement of the service's own tasks.
    key: (key) =>
      key !== unreachableTaintKey &&
      onNode(key === '' ? 'tolerating all taints' : `tolerating the taint ${key}`),
  }),
  fields(proto.NodeAffinity, ''),
  fields(proto.NodeTerms, ''),
  fields(proto.NodeTerm, ''),
  fields(proto.PreferredNodeTerm, 'weight'),
  fields(proto.Expression, '', {}, 'key operator values'),
  fields(proto.ServiceAffinity, ''),
  fields(proto.PreferredAffinityTerm, 'weight'),
  fields(proto.TaskSelector, 'labels'),
  // Affinity rules also apply to the tasks that they select.
  fields(proto.AffinityTerm, 'topologyKey matchLabelKeys mismatchLabelKeys', {
    stacks: (names) => names.map((name) => ({ kind: 'stack', name })),
    isAnyStack: (isSet) => isSet && onStacks('an affinity rule for the tasks of all stacks'),
  }),
  // It counts only tasks of the same stack.
  fields(
    proto.TopologySpread,
    'maxSkew topologyKey action minDomains isNodeAffinityIgnored areTaintsHonoured matchLabelKeys',
  ),
]);

type Message = Readonly<Record<string, unknown>>;

function valueOf(message: Message, { name, oneof }: FieldInfo): unknown {
  return oneof === undefined ? message[name] : (message[oneof] as Message | undefined)?.[name];
}

const snakeCase = (name: string): string =>
  name.replace(/[A-Z]/g, (one) => `_${one.toLowerCase()}`);

/** Whether a field has a value other than its default. */
const isSet = (value: unknown): boolean =>
  typeof value === 'object' ? Object.keys(value ?? {}).length > 0 : Boolean(value);

function* walk(codec: MessageCodec<never>, message: Message, at: string): Generator<Use> {
  // A node with a newer version might understand them.
  if (unknownNumbers(message).length > 0)
    yield { field: at, access: onNode('a setting that this manager does not know') };
  const {
    harmless = [],
    checkedElsewhere = [],
    rules = {},
  } = classifications.get(codec.typeName) ?? {};
  for (const info of codec.fields) {
    const { name, shape } = info;
    const value = valueOf(message, info);
    if (value === undefined || harmless.includes(name) || checkedElsewhere.includes(name)) continue;
    const field = `${at}.${snakeCase(name)}`;
    const [rule, inner] = [rules[name], info.message?.()];
    for (const access of [rule?.(value as never, message as never) ?? false].flat())
      if (access !== false) yield { field, access };
    if (inner === undefined) {
      if (rule === undefined && isSet(value)) yield { field, access: onNode('this setting') };
    } else if (shape === 'one') yield* walk(inner, value as Message, field);
    else
      for (const [key, one] of Object.entries(value as Readonly<Record<string, Message>>))
        yield* walk(inner, one, `${field}[${key}]`);
  }
}

/** Everything in a spec that is not harmless, in the order of its fields. */
export function usesOf<T extends object>(codec: MessageCodec<T>, spec: T | undefined): Use[] {
  if (spec === undefined) return [];
  return [...walk(codec as unknown as MessageCodec<never>, spec as Message, 'spec')];
}
