/** The body of `POST /containers/create`. Each `struct` ends with Docker's fields that a task cannot have. */
import * as v from 'valibot';
import { integer, struct } from '../http/schema.ts';
import { textMap } from '../specs/schema.ts';
import { consoleSize } from './exec.ts';

const [flag, text] = [v.boolean(), v.string()];
const texts = v.array(text);
/** Docker takes one string for a list of one. */
const command = v.union([
  texts,
  v.pipe(
    text,
    v.transform((one) => (one === '' ? [] : [one])),
  ),
]);
/** It is checked as a part of a service's spec. */
const asInService = v.unknown();
const keys = v.record(text, v.unknown());

const hostConfig = struct(
  {
    AutoRemove: flag,
    Binds: texts,
    Mounts: v.array(asInService),
    Tmpfs: textMap,
    NetworkMode: text,
    PortBindings: v.record(text, v.nullable(v.array(struct({ HostIp: text, HostPort: text })))),
    PublishAllPorts: flag,
    RestartPolicy: struct({ Name: text, MaximumRetryCount: integer() }),
    LogConfig: struct({ Type: text, Config: textMap }),
    ConsoleSize: consoleSize,
    CapAdd: texts,
    CapDrop: texts,
    Dns: texts,
    DnsOptions: texts,
    DnsSearch: texts,
    ExtraHosts: texts,
    GroupAdd: texts,
    Init: flag,
    IpcMode: text,
    Isolation: text,
    OomScoreAdj: integer(Number.MIN_SAFE_INTEGER),
    Privileged: flag,
    ReadonlyRootfs: flag,
    SecurityOpt: texts,
    Sysctls: textMap,
    Ulimits: asInService,
    Devices: v.array(struct({ PathOnHost: text, PathInContainer: text, CgroupPermissions: text })),
    Memory: integer(),
    MemoryReservation: integer(),
    MemorySwap: integer(-1),
    MemorySwappiness: integer(-1),
    NanoCpus: integer(),
    CpuShares: integer(),
    PidsLimit: integer(-1),
    ShmSize: integer(),
    // The client writes this file.
    ContainerIDFile: text,
  },
  `VolumeDriver VolumesFrom Annotations Links Cgroup CgroupParent CgroupnsMode PidMode UTSMode
  UsernsMode StorageOpt Runtime MaskedPaths ReadonlyPaths Capabilities CpuPeriod CpuQuota
  CpuRealtimePeriod CpuRealtimeRuntime CpusetCpus CpusetMems CpuCount CpuPercent BlkioWeight
  BlkioWeightDevice BlkioDeviceReadBps BlkioDeviceWriteBps BlkioDeviceReadIOps BlkioDeviceWriteIOps
  IOMaximumIOps IOMaximumBandwidth DeviceCgroupRules DeviceRequests KernelMemory KernelMemoryTCP
  DiskQuota OomKillDisable`,
);

const endpoint = struct(
  {
    Aliases: texts,
    IPAMConfig: struct({ IPv4Address: text }, 'IPv6Address LinkLocalIPs'),
  },
  'Links MacAddress DriverOpts GwPriority',
);

export const createSchema = struct(
  {
    Image: text,
    Cmd: command,
    Entrypoint: command,
    Env: texts,
    Labels: textMap,
    Hostname: text,
    User: text,
    WorkingDir: text,
    Tty: flag,
    OpenStdin: flag,
    StdinOnce: flag,
    AttachStdin: flag,
    AttachStdout: flag,
    AttachStderr: flag,
    ExposedPorts: keys,
    Volumes: keys,
    Healthcheck: asInService,
    StopSignal: text,
    StopTimeout: integer(0, 1e6),
    NetworkDisabled: flag,
    HostConfig: hostConfig,
    NetworkingConfig: struct({ EndpointsConfig: v.record(text, v.nullable(endpoint)) }),
  },
  'Domainname MacAddress',
);

export type CreateBody = v.InferOutput<typeof createSchema>;
