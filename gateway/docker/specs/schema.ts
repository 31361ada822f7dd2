/** Docker's ServiceSpec. Fields that are `refused` here are known, so that from-docker.ts can say what to use instead. */
import * as v from 'valibot';
import { integer, struct } from '../http/schema.ts';

const text = v.string();
const texts = v.array(text);
const flag = v.boolean();
const uint32 = integer(0, 0xffff_ffff);
const nanoseconds = integer(0, 1e18);
const refused = v.unknown();

/** Unlike valibot's record, it does not drop a key such as `constructor`. */
export const textMap = v.custom<Readonly<Record<string, string>>>(
  (input) =>
    typeof input === 'object' &&
    input !== null &&
    !Array.isArray(input) &&
    Object.entries(input).every(([key, value]) => key !== '__proto__' && typeof value === 'string'),
  'expected an object of strings',
);

/** As in Docker, an empty string is the default. */
const choice = <const Name extends string>(...names: Name[]) =>
  v.picklist<(Name | '')[], string>([...names, ''], `expected one of ${names.join(', ')}`);

export const driverSchema = struct({ Name: text, Options: textMap });

const mount = struct({
  Type: text,
  Source: text,
  Target: text,
  ReadOnly: flag,
  Consistency: choice('default', 'consistent', 'cached', 'delegated'),
  BindOptions: struct({
    Propagation: text,
    NonRecursive: flag,
    CreateMountpoint: flag,
    ReadOnlyNonRecursive: flag,
    ReadOnlyForceRecursive: flag,
  }),
  VolumeOptions: struct({
    NoCopy: flag,
    Labels: textMap,
    Subpath: text,
    DriverConfig: driverSchema,
  }),
  TmpfsOptions: struct({ SizeBytes: integer(), Mode: uint32, Options: refused }),
  ImageOptions: refused,
  ClusterOptions: struct({}),
});

const file = struct({ Name: text, UID: text, GID: text, Mode: uint32 });
const limit = integer(-1);

export const healthSchema = struct({
  Test: texts,
  Interval: nanoseconds,
  Timeout: nanoseconds,
  StartPeriod: nanoseconds,
  StartInterval: nanoseconds,
  Retries: uint32,
});

const container = struct({
  Image: text,
  Labels: textMap,
  Command: texts,
  Args: texts,
  Hostname: text,
  Env: texts,
  Dir: text,
  User: text,
  Groups: texts,
  Privileges: struct({
    CredentialSpec: refused,
    SELinuxContext: struct({ Disable: flag, User: text, Role: text, Type: text, Level: text }),
    Seccomp: struct({ Mode: choice('default', 'unconfined', 'custom'), Profile: refused }),
    AppArmor: struct({ Mode: choice('default', 'disabled') }),
    NoNewPrivileges: flag,
  }),
  Init: flag,
  StopSignal: text,
  TTY: flag,
  OpenStdin: flag,
  ReadOnly: flag,
  Mounts: v.array(mount),
  StopGracePeriod: nanoseconds,
  Healthcheck: healthSchema,
  Hosts: texts,
  DNSConfig: struct({ Nameservers: texts, Search: texts, Options: texts }),
  Secrets: v.array(struct({ File: file, SecretID: text, SecretName: text })),
  Configs: v.array(struct({ File: file, Runtime: refused, ConfigID: text, ConfigName: text })),
  Isolation: text,
  Sysctls: textMap,
  CapabilityAdd: texts,
  CapabilityDrop: texts,
  Ulimits: v.array(struct({ Name: text, Hard: limit, Soft: limit })),
  OomScoreAdj: integer(-1000, 1000),
});

const genericResource = struct({
  NamedResourceSpec: refused,
  DiscreteResourceSpec: struct({ Kind: text, Value: integer() }),
});

const networks = v.array(struct({ Target: text, Aliases: texts, DriverOpts: textMap }));

const task = struct({
  ContainerSpec: container,
  PluginSpec: refused,
  NetworkAttachmentSpec: refused,
  Resources: struct(
    {
      Limits: struct({ NanoCPUs: integer(), MemoryBytes: integer(), Pids: integer() }),
      Reservations: struct({
        NanoCPUs: integer(),
        MemoryBytes: integer(),
        GenericResources: v.array(genericResource),
      }),
    },
    'SwapBytes MemorySwappiness',
  ),
  RestartPolicy: struct({
    Condition: choice('any', 'on-failure', 'none'),
    Delay: nanoseconds,
    MaxAttempts: uint32,
    Window: nanoseconds,
  }),
  Placement: struct({
    Constraints: texts,
    Preferences: v.array(struct({ Spread: struct({ SpreadDescriptor: text }) })),
    MaxReplicas: uint32,
    Platforms: v.array(struct({ Architecture: text, OS: text })),
  }),
  Networks: networks,
  LogDriver: driverSchema,
  ForceUpdate: uint32,
  Runtime: text,
});

const update = struct({
  Parallelism: uint32,
  Delay: nanoseconds,
  FailureAction: choice('pause', 'continue', 'rollback'),
  Monitor: nanoseconds,
  MaxFailureRatio: v.number(),
  Order: choice('stop-first', 'start-first'),
});

export const port = struct({
  Name: text,
  Protocol: choice('tcp', 'udp', 'sctp'),
  TargetPort: uint32,
  PublishedPort: uint32,
  PublishMode: choice('ingress', 'host'),
});

export const serviceSpecSchema = struct({
  Name: text,
  Labels: textMap,
  TaskTemplate: task,
  Mode: struct({
    Replicated: struct({ Replicas: uint32 }),
    Global: struct({}),
    ReplicatedJob: struct({ MaxConcurrent: uint32, TotalCompletions: uint32 }),
    GlobalJob: struct({}),
  }),
  UpdateConfig: update,
  RollbackConfig: update,
  Networks: networks,
  EndpointSpec: struct({ Mode: choice('vip', 'dnsrr'), Ports: v.array(port) }),
});

export type DockerSpec = v.InferOutput<typeof serviceSpecSchema>;
export type DockerTask = v.InferOutput<typeof task>;
export type DockerContainer = v.InferOutput<typeof container>;
export type DockerMount = v.InferOutput<typeof mount>;
export type DockerFile = v.InferOutput<typeof file>;
export type DockerUpdate = v.InferOutput<typeof update>;
export type DockerPort = v.InferOutput<typeof port>;
