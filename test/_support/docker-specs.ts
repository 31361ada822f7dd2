/** Random service specs with every field of Docker's API 1.51, and what it means that one has survived. */
import fc from 'fast-check';
import { isZero } from '#gateway/docker/http/schema';

type Fields = Readonly<Record<string, unknown>>;

const some = (model: Readonly<Record<string, fc.Arbitrary<unknown>>>, ...requiredKeys: string[]) =>
  fc.record(model, { requiredKeys, noNullPrototype: true });
const of = (...values: unknown[]) => fc.constantFrom(...values);
const subset = (...values: unknown[]) => fc.shuffledSubarray(values);
const flag = fc.boolean();
const count = fc.nat(9);
const duration = of(0, 1_500_000, 1e9, 5e9, 10e9, 3600e9, 200 * 86_400e9);
const labels = of({}, { a: '' }, { 'com.example.b': 'é "x"', constructor: '1' });

/** A list whose items differ in `key`. */
const distinct = (key: string, item: fc.Arbitrary<Fields>) =>
  fc.uniqueArray(item, { maxLength: 3, selector: (one) => JSON.stringify(one[key]) });

const mountOf = (Type: string, more: Readonly<Record<string, fc.Arbitrary<unknown>>>) =>
  some(
    {
      Type: of(Type),
      Target: of('/a', '/b.c', '/d[0]/e'),
      ReadOnly: flag,
      Consistency: of('', 'default', 'cached'),
      ...more,
    },
    ...['Type', 'Target', ...(Type === 'bind' ? ['Source'] : [])],
  );

const mount = fc.oneof(
  mountOf('bind', { Source: of('/srv'), BindOptions: some({ Propagation: of('', 'rprivate') }) }),
  mountOf('volume', {
    Source: of('', 'data', 'data-{{.Task.Slot}}'),
    VolumeOptions: some({ NoCopy: flag, Labels: labels, DriverConfig: of({}, { Name: 'local' }) }),
  }),
  mountOf('tmpfs', { TmpfsOptions: some({ SizeBytes: of(0, 1 << 20), Mode: of(0, 0o1777) }) }),
);

/** The objects that the specs refer to. */
export interface SpecObjects {
  readonly network: string;
  readonly secret: string;
  readonly config: string;
}

const files = (kind: string, id: string) =>
  fc.array(
    some(
      {
        File: some({
          Name: of('key', '/etc/key'),
          UID: of('0', '007'),
          GID: of('5'),
          Mode: of(0, 0o400),
        }),
        [`${kind}ID`]: of(id),
        [`${kind}Name`]: of('file'),
      },
      ...['File', `${kind}ID`, `${kind}Name`],
    ),
    { maxLength: 1 },
  );

const container = ({ secret, config }: SpecObjects) =>
  some(
    {
      Image: of(
        'web',
        'web:1',
        'docker.io/library/web:1',
        `r.example/web:1@sha256:${'a'.repeat(64)}`,
      ),
      Labels: labels,
      Command: subset('sh', '-c', ''),
      Args: subset('a b', '--x'),
      Hostname: of('', 'web', '{{.Node.Hostname}}'),
      Env: subset('A=1', 'B=', 'C=a=b'),
      Dir: of('', '/srv'),
      User: of('', '1:2', 'www'),
      Groups: subset('1', 'audio'),
      Privileges: some({
        CredentialSpec: of(null),
        SELinuxContext: of(null, { Disable: true }),
        Seccomp: some({ Mode: of('default', 'unconfined') }),
        AppArmor: some({ Mode: of('default', 'disabled') }),
        NoNewPrivileges: flag,
      }),
      Init: flag,
      StopSignal: of('', 'SIGINT', 'sigquit'),
      TTY: flag,
      OpenStdin: flag,
      ReadOnly: flag,
      Mounts: distinct('Target', mount),
      StopGracePeriod: duration,
      Healthcheck: some({
        Test: of([], ['NONE'], ['CMD', 'true', 'x'], ['CMD-SHELL', 'a | b']),
        ...Object.fromEntries(
          ['Interval', 'Timeout', 'StartPeriod', 'StartInterval'].map((name) => [
            name,
            of(0, 1_500_000, 1e9),
          ]),
        ),
        Retries: count,
      }),
      Hosts: subset('10.0.0.1 a', '::1  b c'),
      DNSConfig: some({
        Nameservers: subset('10.0.0.2'),
        Search: subset('a.example'),
        Options: subset('ndots:2'),
      }),
      Secrets: files('Secret', secret),
      Configs: files('Config', config).map((list) =>
        list.map((one) => ({ ...one, File: { ...(one['File'] as Fields), Name: '/config' } })),
      ),
      Isolation: of('', 'default'),
      Sysctls: of({}, { 'net.core.somaxconn': '9' }),
      CapabilityAdd: subset('CAP_NET_ADMIN', 'sys_time'),
      CapabilityDrop: subset('ALL'),
      Ulimits: subset({ Name: 'nofile', Soft: 0, Hard: 2 }, { Name: 'core', Soft: -1, Hard: -1 }),
      OomScoreAdj: of(0, -5, 1000),
    },
    'Image',
  );

const update = some({
  Parallelism: count,
  Delay: duration,
  FailureAction: of('', 'pause', 'continue'),
  Monitor: duration,
  MaxFailureRatio: of(0, 0.1, 1),
  Order: of('', 'stop-first', 'start-first'),
});

const task = (objects: SpecObjects) =>
  some(
    {
      ContainerSpec: container(objects),
      Resources: some({
        Limits: some({ NanoCPUs: of(0, 2e9), MemoryBytes: of(0, 1 << 30), Pids: count }),
        Reservations: some({
          NanoCPUs: of(0, 1e8),
          MemoryBytes: of(0, 1 << 23),
          GenericResources: subset({ DiscreteResourceSpec: { Kind: 'gpu', Value: 2 } }),
        }),
      }),
      RestartPolicy: some({
        Condition: of('', 'any', 'none', 'on-failure'),
        Delay: duration,
        MaxAttempts: count,
        Window: duration,
      }),
      Placement: some({
        Constraints: subset('node.role == worker', 'node.labels.a!=b'),
        Preferences: subset({ Spread: { SpreadDescriptor: 'node.labels.zone' } }),
        MaxReplicas: count,
        Platforms: subset({ Architecture: 'amd64', OS: 'linux' }, { OS: 'linux' }),
      }),
      Networks: fc.array(some({ Target: of(objects.network), Aliases: subset('db') }, 'Target'), {
        maxLength: 1,
      }),
      LogDriver: of(
        { Name: 'json-file' },
        { Name: 'local', Options: {} },
        { Options: { 'max-size': '1m' } },
      ),
      ForceUpdate: count,
      Runtime: of('', 'container'),
    },
    'ContainerSpec',
  );

const port = some(
  {
    Name: of('', 'http'),
    Protocol: of('', 'tcp', 'udp'),
    TargetPort: of(80, 81),
    PublishMode: of('', 'ingress', 'host'),
  },
  'TargetPort',
);

/** Specs without a name, whose fields Tessera supports one by one. The managers refuse some combinations. */
export const dockerSpecs = (objects: SpecObjects): fc.Arbitrary<Fields> =>
  some(
    {
      Labels: labels,
      TaskTemplate: task(objects),
      Mode: fc.oneof(
        { weight: 5, arbitrary: some({ Replicated: some({ Replicas: of(0, 1) }) }) },
        of(
          { Global: {} },
          { GlobalJob: {} },
          { ReplicatedJob: { MaxConcurrent: 2, TotalCompletions: 1 } },
        ),
      ),
      UpdateConfig: update,
      RollbackConfig: update,
      EndpointSpec: some({
        Mode: of('', 'vip', 'vip', 'dnsrr'),
        Ports: distinct('TargetPort', port),
      }),
    },
    'TaskTemplate',
  );

/** Pointers in Go, whose zero value is sent and means something. */
const pointers = /\.(?:Init|StopGracePeriod|Replicas|RestartPolicy\.(?:Delay|MaxAttempts|Window))$/;
const maps = /\.(?:Labels|Sysctls|Options)$/;

/** The paths of the fields in `written` that `read` does not have with that value. Go cannot tell a zero value from none. */
export function lostFields(written: unknown, read: unknown, path = ''): readonly string[] {
  // Swarm does not keep these either.
  if (path.endsWith('.Consistency') || (path.endsWith('.BindOptions') && isZero(written)))
    return [];
  if (typeof written !== 'object' || written === null) {
    // Docker, too, fills in the default for an empty string.
    const isUnset = !written && !pointers.test(path) && (!read || written === '');
    return written === read || isUnset ? [] : [path];
  }
  const entries = Object.entries(written);
  const isCollection = Array.isArray(written) || maps.test(path);
  if (isCollection && Object.keys(read ?? []).length !== entries.length) return [path];
  if (!isCollection && read === undefined) return [path];
  return entries.flatMap(([key, value]) =>
    lostFields(value, (read as Fields)[key], `${path}.${key}`),
  );
}
