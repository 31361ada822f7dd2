/** The job for `docker create`. It has no completions until it is started. Pure. */
import { ContainerSpec, DeviceMapping, JobConfig, NetworkAttachmentConfig } from '#proto';
import { EndpointMode, RestartCondition, RestartPolicy, Standalone } from '#proto';
import { EndpointSpec, PortConfig, PublishMode, ResourceRequirements } from '#proto';
import { SecurityOptions, TaskSpec, terminalLabel } from '#proto';
import type { ServiceSpec } from '#proto';
import { stackLabel, stackOf } from '#spec/stack-label';
import { volumeForm } from '#spec/scalars/volumes';
import { badRequest, unsupported } from '../http/errors.ts';
import { isZero, parseWith } from '../http/schema.ts';
import { unlessZero } from '../specs/container-from-docker.ts';
import { specFromDocker } from '../specs/from-docker.ts';
import { networkOfId, protocols } from '../specs/names.ts';
import { withNotes } from '../specs/notes.ts';
import { plainFromDocker } from '../specs/plain.ts';
import { refuse } from '../specs/refuse.ts';
import { serviceSpecSchema } from '../specs/schema.ts';
import type { DockerSpec } from '../specs/schema.ts';
import type { CreateBody } from './create-schema.ts';
import { terminalSizeOf } from './exec.ts';
import { runLabel } from './ids.ts';

type HostConfig = NonNullable<CreateBody['HostConfig']>;

function refuseFields({ HostConfig: host = {}, ...given }: CreateBody): void {
  const { MemorySwappiness = -1, NetworkMode = '' } = host;
  refuse('HostConfig.PublishAllPorts', host.PublishAllPorts, 'publish each port with -p');
  refuse('this HostConfig.IpcMode', (host.IpcMode || 'private') !== 'private', 'use private');
  refuse('HostConfig.MemorySwappiness', MemorySwappiness > 0, 'use --memory-swap');
  refuse(
    'the network of another container',
    NetworkMode.startsWith('container:'),
    'put both on one network',
  );
  refuse(
    'an empty Entrypoint without a command',
    given.Entrypoint?.[0] === '' && !given.Cmd?.length,
    'give the command',
  );
}

function bindMount(text: string): object {
  const form = volumeForm(text);
  if (form === undefined) throw badRequest(`invalid volume specification: '${text}'`);
  const { source: Source, target: Target, readOnly: ReadOnly, noCopy: NoCopy } = form;
  if (Source === undefined) return { Type: 'volume', Target };
  // Containers get no SELinux labels, and the others have no effect on Linux.
  const known = /^(?:|ro|rw|nocopy|z|Z|rprivate|cached|delegated|consistent)$/;
  const other = form.options.find((word) => !known.test(word));
  refuse(`the volume option ${other}`, other, 'use ro, rw or nocopy');
  const Type = Source.startsWith('/') ? 'bind' : 'volume';
  return { Type, Source, Target, ReadOnly, VolumeOptions: { NoCopy } };
}

function tmpfsMount([Target, options]: readonly [string, string]): object {
  const mount = { Type: 'tmpfs', Target, ReadOnly: false, TmpfsOptions: { SizeBytes: 0, Mode: 0 } };
  for (const word of options.split(',').filter(Boolean)) {
    const [, count, unit = ''] = /^size=(\d+)([kmg]?)$/i.exec(word) ?? [];
    if (count !== undefined)
      mount.TmpfsOptions.SizeBytes = Number(count) * 1024 ** ' kmg'.indexOf(unit.toLowerCase());
    else if (/^mode=[0-7]{1,4}$/.test(word))
      mount.TmpfsOptions.Mode = Number.parseInt(word.slice(5), 8);
    else if (word === 'ro' || word === 'rw') mount.ReadOnly = word === 'ro';
    else throw unsupported(`the tmpfs option ${word}`, 'use size, mode, ro or rw');
  }
  return mount;
}

function mountsOf({ HostConfig: host = {}, Volumes = {} }: CreateBody): readonly unknown[] {
  const shared = host.ShmSize ? [['/dev/shm', `size=${host.ShmSize}`] as const] : [];
  const mounts = [
    ...(host.Binds ?? []).map(bindMount),
    ...[...Object.entries(host.Tmpfs ?? {}), ...shared].map(tmpfsMount),
    ...(host.Mounts ?? []),
  ];
  const targets = new Set(mounts.map((one) => (one as { Target?: unknown } | null)?.Target));
  const anonymous = Object.keys(Volumes).filter((target) => !targets.has(target));
  return [...mounts, ...anonymous.map((Target) => ({ Type: 'volume', Target }))];
}

/** What a container and a service have in common, so that both are checked and translated alike. */
export function asService(given: CreateBody): DockerSpec {
  refuseFields(given);
  const { HostConfig: host = {}, Entrypoint = [], Cmd = [] } = given;
  const isReset = Entrypoint[0] === '';
  return parseWith(serviceSpecSchema, {
    TaskTemplate: {
      ContainerSpec: {
        Image: given.Image,
        Command: isReset ? Cmd : Entrypoint,
        Args: isReset ? [] : Cmd,
        // A name alone is a variable that the client does not have.
        Env: given.Env?.filter((line) => line.includes('=')),
        Labels: given.Labels,
        Hostname: given.Hostname,
        User: given.User,
        Dir: given.WorkingDir,
        TTY: given.Tty,
        Healthcheck: given.Healthcheck,
        StopSignal: given.StopSignal,
        StopGracePeriod: given.StopTimeout && given.StopTimeout * 1e9,
        Mounts: mountsOf(given),
        Groups: host.GroupAdd,
        Isolation: host.Isolation,
        CapabilityAdd: host.CapAdd?.map((name) => name.toUpperCase()),
        CapabilityDrop: host.CapDrop?.map((name) => name.toUpperCase()),
        Sysctls: host.Sysctls,
        Ulimits: host.Ulimits,
        DNSConfig: { Nameservers: host.Dns, Search: host.DnsSearch, Options: host.DnsOptions },
      },
      Resources: {
        Limits: {
          NanoCPUs: host.NanoCpus,
          MemoryBytes: host.Memory,
          Pids: Math.max(0, host.PidsLimit ?? 0),
        },
        Reservations: { MemoryBytes: host.MemoryReservation },
      },
      RestartPolicy: { Condition: 'none' },
      LogDriver: { Name: host.LogConfig?.Type, Options: host.LogConfig?.Config },
    },
    Mode: { ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 0 } },
  });
}

export function securityOf({ SecurityOpt = [] }: HostConfig): SecurityOptions | undefined {
  let security = SecurityOptions.create();
  for (const option of SecurityOpt) {
    const [, key, value = 'true'] = /^([^=:]*)(?:[=:](.*))?$/s.exec(option) ?? [];
    if (key === 'no-new-privileges') security = { ...security, noNewPrivileges: value !== 'false' };
    else if (key === 'apparmor') security = { ...security, apparmorProfile: value };
    else if (key === 'seccomp' && value === 'unconfined')
      security = { ...security, isSeccompUnconfined: true };
    else if (key !== 'label' || value !== 'disable')
      throw unsupported(
        `this HostConfig.SecurityOpt ${key}`,
        'use no-new-privileges, apparmor=PROFILE or seccomp=unconfined',
      );
  }
  return unlessZero(security);
}

export function portsOf({ PortBindings = {} }: HostConfig): readonly PortConfig[] {
  return Object.entries(PortBindings).flatMap(([key, bindings]) => {
    const [, port, protocol = 'tcp'] = /^(\d{1,5})(?:\/(tcp|udp|sctp))?$/.exec(key) ?? [];
    if (port === undefined) throw badRequest(`invalid port '${key}': use PORT/PROTOCOL`);
    return (bindings ?? []).map(({ HostIp = '', HostPort = '' }) => {
      refuse(`the host port '${HostPort}'`, !/^\d{0,5}$/.test(HostPort), 'give one port, or none');
      return PortConfig.create({
        protocol: protocols[protocol as keyof typeof protocols],
        targetPort: Number(port),
        publishedPort: Number(HostPort),
        mode: PublishMode.HOST,
        hostIp: HostIp === '0.0.0.0' ? '' : HostIp,
      });
    });
  });
}

function networksOf(given: CreateBody): readonly NetworkAttachmentConfig[] {
  const { EndpointsConfig: endpoints = {} } = given.NetworkingConfig ?? {};
  const first = given.NetworkDisabled ? 'none' : (given.HostConfig?.NetworkMode ?? '');
  return [...new Set([first, ...Object.keys(endpoints)])].flatMap((name) => {
    const { Aliases = [], IPAMConfig: { IPv4Address = '' } = {} } = endpoints[name] ?? {};
    const isDefault = name === '' || name === 'default';
    if (isDefault && Aliases.length === 0 && IPv4Address === '') return [];
    return NetworkAttachmentConfig.create({
      network: isDefault ? 'bridge' : networkOfId(name),
      aliases: Aliases,
      addresses: IPv4Address === '' ? [] : [IPv4Address],
    });
  });
}

/** As in Docker, the delay before a restart doubles from 100 ms to a minute. */
function restartsOf({ RestartPolicy: given = {}, AutoRemove }: HostConfig) {
  const { Name: name = '', MaximumRetryCount: count = 0 } = given;
  const { ANY, NONE, ON_FAILURE } = RestartCondition;
  const conditions = {
    '': NONE,
    no: NONE,
    'on-failure': ON_FAILURE,
    always: ANY,
    'unless-stopped': ANY,
  };
  const condition = new Map(Object.entries(conditions)).get(name);
  if (condition === undefined)
    throw badRequest(
      `invalid restart policy: unknown policy '${name}'; use one of 'no', 'always', 'on-failure', or 'unless-stopped'`,
    );
  if (count !== 0 && name !== '' && condition !== ON_FAILURE)
    throw badRequest(
      "invalid restart policy: maximum retry count can only be used with 'on-failure'",
    );
  if (condition === NONE) return { restart: RestartPolicy.create({ condition }), backoffLimit: 0 };
  if (AutoRemove) throw badRequest("can't create 'AutoRemove' container with restart policy");
  const restart = RestartPolicy.create({ condition, delayMs: 100, delayMaxMs: 60_000 });
  return { restart, backoffLimit: count || undefined };
}

/** Unlike `--mount`, `-v` creates a directory that is missing on the host. */
function createdBindsOf({ Binds = [] }: HostConfig): readonly string[] {
  return Binds.filter((text) => text.startsWith('/')).flatMap(
    (text) => (text.includes(':') && volumeForm(text)?.target) || [],
  );
}

/** `common`: from `asService`. */
export function jobSpec(name: string, given: CreateBody, common: DockerSpec): ServiceSpec {
  const { HostConfig: host = {} } = given;
  const { LogDriver } = common.TaskTemplate ?? {};
  const spec = withNotes(
    specFromDocker(common),
    isZero(LogDriver) ? {} : { TaskTemplate: { LogDriver } },
  );
  const task = TaskSpec.create(spec.task);
  const main = ContainerSpec.create(task.containers[0]);
  const isUnlessStopped = host.RestartPolicy?.Name === 'unless-stopped';
  const flags = [
    given.OpenStdin && 'stdin',
    host.AutoRemove && 'rm',
    isUnlessStopped && 'unless-stopped',
  ]
    .filter(Boolean)
    .join(',');
  const size = given.Tty ? terminalSizeOf(host.ConsoleSize) : undefined;
  const container: ContainerSpec = {
    ...main,
    ...plainFromDocker('HostConfig', host),
    labels: {
      ...main.labels,
      [runLabel]: flags,
      ...(size && { [terminalLabel]: `${size.columns}x${size.rows}` }),
    },
    security: securityOf(host),
    devices: (host.Devices ?? []).map((one) =>
      DeviceMapping.create({
        source: one.PathOnHost ?? '',
        target: one.PathInContainer ?? '',
        access: one.CgroupPermissions ?? '',
      }),
    ),
  };
  const stack = stackOf(main);
  const { restart, backoffLimit } = restartsOf(host);
  return {
    ...spec,
    name,
    labels: stack === '' ? {} : { [stackLabel]: stack },
    task: {
      ...task,
      containers: [container],
      restart,
      standalone: Standalone.create({
        // A terminal never ends.
        hasOpenInput: given.OpenStdin === true && !given.Tty,
        removesVolumes: host.AutoRemove === true,
        createdBinds: createdBindsOf(host),
      }),
      networks: networksOf(given),
      hosts: (host.ExtraHosts ?? []).map((line) => line.replace(/^([^:=]*)=/, '$1:')),
      resources: host.MemorySwap
        ? ResourceRequirements.create({ ...task.resources, memorySwapBytes: host.MemorySwap })
        : task.resources,
    },
    job: JobConfig.create({ backoffLimit }),
    // Its names lead to its own address.
    endpoint: EndpointSpec.create({ ports: portsOf(host), mode: EndpointMode.DNSRR }),
  };
}
