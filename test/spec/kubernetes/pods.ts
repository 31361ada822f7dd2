import test from 'ava';
import { Node, NodeDescription, PublishMode, UpdateOrder } from '#proto';
import { satisfiesPlacement } from '#scheduler';
import { convert, object, refusal } from '../../_support/manifests.ts';
import { web, webContainer, webService, webTask } from '../../_support/pods.ts';

test("a plain pod gets Kubernetes' defaults and no note", (t) => {
  const converted = convert([
    web({ command: ['run'], args: ['it'], imagePullPolicy: 'IfNotPresent' }),
  ]);
  t.like(webContainer(converted), {
    command: ['run'],
    args: ['it'],
    user: '',
    stopGracePeriodMs: 30_000,
    health: { test: { kind: 'isDisabled' } },
  });
  t.deepEqual(webTask(converted).dns?.search, [
    'default.svc.cluster.local',
    'svc.cluster.local',
    'cluster.local',
  ]);
  t.deepEqual(converted.warnings, []);
  t.is(webContainer(convert([web({}, { terminationGracePeriodSeconds: 0 })])).stopGracePeriodMs, 0);
});

test('probes have the defaults of Kubernetes, and find ports by name', (t) => {
  const httpHeaders = [{ name: 'Host', value: 'shop.example' }];
  const container = {
    ports: [{ name: 'http', containerPort: 8443 }],
    env: [{ name: 'USER', value: 'me' }],
    livenessProbe: { httpGet: { port: 'http', path: 'up now', scheme: 'HTTPS', httpHeaders } },
    readinessProbe: { exec: { command: ['check', '$(USER)', '$(id -u) $$'] }, successThreshold: 2 },
    startupProbe: {
      grpc: { port: 9000 },
      initialDelaySeconds: 5,
      periodSeconds: 0,
      failureThreshold: 30,
    },
  };
  const defaults = { intervalMs: 10_000, timeoutMs: 1_000, retries: 3, initialDelayMs: undefined };
  const headers = ['User-Agent: kube-probe/1.36', 'Host: shop.example'];
  const http = { port: 8443, path: '/up%20now', isHttps: true, headers, followsRedirects: true };
  t.like(webContainer(convert([web(container)])), {
    health: { ...defaults, test: { http } },
    readiness: {
      ...defaults,
      successes: 2,
      test: { command: { args: ['check', 'me', '$(id -u) $'] } },
    },
    startup: { ...defaults, initialDelayMs: 5_000, retries: 30, test: { grpc: { port: 9000 } } },
  });
  t.regex(refusal([web({ livenessProbe: { tcpSocket: { port: 'db' } } })]), /no port named 'db'/);
});

test('quantities are read as Kubernetes reads them', (t) => {
  const limitsOf = (limits: object) =>
    webTask(convert([web({ resources: { limits } })])).resources?.limits;
  for (const [cpu, milli] of [
    ['250m', 250],
    [0.07, 70],
    ['1.0001', 1001],
    ['100u', 1],
    [2, 2000],
  ] as const)
    t.is(limitsOf({ cpu })?.cpuNano, milli * 1e6, String(cpu));
  // The last four are the same amount in Kubernetes' documentation.
  const sizes = {
    '1.5Gi': 1.5 * 2 ** 30,
    '129e6': 129e6,
    '129M': 129e6,
    '128974848000m': 128_974_848,
    '123Mi': 128_974_848,
  };
  for (const [memory, bytes] of Object.entries(sizes))
    t.is(limitsOf({ memory })?.memoryBytes, bytes, memory);
  t.regex(
    refusal([web({ resources: { limits: { memory: '1GB' } } })]),
    /memory: expected a quantity/,
  );
});

test('each container has its own resources, and a limit is the default request', (t) => {
  const containers = [
    {
      name: 'web',
      image: 'app:1',
      resources: { limits: { cpu: 1, memory: '1Gi' }, requests: { cpu: 0 } },
    },
    { name: 'logs', image: 'app:1' },
  ];
  const initContainers = [
    {
      name: 'proxy',
      image: 'app:1',
      restartPolicy: 'Always',
      resources: { requests: { memory: '1Mi' } },
    },
  ];
  t.like(webTask(convert([web({}, { containers, initContainers })])), {
    resources: { limits: { cpuNano: 1e9 }, reservations: { cpuNano: 0, memoryBytes: 2 ** 30 } },
    containers: [{ resources: undefined }, { name: 'logs', resources: { limits: undefined } }],
    initContainers: [{ isSidecar: true, resources: { reservations: { memoryBytes: 4 << 20 } } }],
  });
});

test("a container's security context overrides the pod's field by field", (t) => {
  const pod = {
    securityContext: {
      runAsUser: 1,
      runAsGroup: 2,
      runAsNonRoot: true,
      fsGroup: 0,
      supplementalGroups: [7],
    },
  };
  const securityContext = {
    runAsUser: 0,
    runAsNonRoot: false,
    allowPrivilegeEscalation: false,
    capabilities: { drop: ['all'] },
  };
  t.like(webTask(convert([web({ securityContext }, pod)])), {
    fsGroup: 0,
    containers: [
      {
        user: '0:2',
        groups: ['7'],
        capabilityDrop: ['ALL'],
        security: { isNonRoot: false, noNewPrivileges: true },
      },
    ],
  });
  t.like(webContainer(convert([web({}, pod)])), { user: '1:2', security: { isNonRoot: true } });
  t.is(webContainer(convert([web({ securityContext: { runAsGroup: 5 } })])).user, ':5');
});

test("the well-known labels of nodes select the scheduler's nodes", (t) => {
  const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'NotIn', values: ['b'] }];
  const nodeAffinity = {
    requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions }] },
  };
  const nodeSelector = { 'kubernetes.io/os': 'linux', 'kubernetes.io/arch': 'amd64' };
  const { placement } = webTask(convert([web({}, { nodeSelector, affinity: { nodeAffinity } })]));
  const fits = (hostname: string, architecture: string): boolean =>
    satisfiesPlacement(
      Node.create({
        description: NodeDescription.create({ hostname, platform: { os: 'linux', architecture } }),
      }),
      placement,
    );
  t.deepEqual([fits('a', 'amd64'), fits('b', 'amd64'), fits('a', 'arm64')], [true, false, false]);
});

test('an affinity to pods of other manifests looks at the whole namespace', (t) => {
  const term = (app: string) => ({
    topologyKey: 'kubernetes.io/hostname',
    labelSelector: { matchLabels: { app } },
  });
  const podAffinity = { requiredDuringSchedulingIgnoredDuringExecution: [term('web'), term('db')] };
  t.like(webTask(convert([web({}, { affinity: { podAffinity } })])).placement?.affinity?.required, [
    { topologyKey: 'node.hostname', isAnyStack: false },
    {
      isAnyStack: true,
      selector: { expressions: [{ key: 'io.kubernetes.namespace', values: ['default'] }] },
    },
  ]);
});

test('a priority comes from its class', (t) => {
  const high = {
    ...object('PriorityClass', 'high', { value: 100 }),
    apiVersion: 'scheduling.k8s.io/v1',
  };
  const pod = web({}, { priorityClassName: 'high' });
  t.is(webTask(convert([high, pod])).placement?.priority, 100);
  t.regex(convert([pod]).warnings.join(), /priorityClassName: is ignored/);
});

test('a task that has a port of its host is stopped before it is replaced', (t) => {
  const ports = [{ containerPort: 80, hostPort: 8080 }];
  t.like(webService(convert([web({ ports })])), {
    endpoint: { ports: [{ targetPort: 80, publishedPort: 8080, mode: PublishMode.HOST }] },
    update: { order: UpdateOrder.STOP_FIRST },
  });
  t.like(webService(convert([web({ ports }, { hostNetwork: true })])), {
    task: { networks: [{ network: 'host' }], dns: undefined },
    update: { order: UpdateOrder.STOP_FIRST },
  });
});

test('new annotations of a pod change its task', (t) => {
  const taskWith = (annotations: object) => {
    const template = {
      metadata: { annotations },
      spec: { containers: [{ name: 'web', image: 'app:1' }] },
    };
    return webTask(convert([web({}, {}, { spec: { template } })]));
  };
  t.deepEqual(taskWith({ a: '1', b: '2' }), taskWith({ b: '2', a: '1' }));
  t.notDeepEqual(taskWith({ a: '1' }), taskWith({ a: '2' }));
});

test('what cannot work is refused with its line, and what is ignored gets one note', (t) => {
  const message = refusal([
    web({ volumeDevices: [{ name: 'a' }], comand: ['x'] }, { hostPID: true }),
  ]);
  t.regex(
    message,
    /a\.yaml:\d+:\d+: Deployment\/web: spec\.template\.spec\.hostPID: not supported/,
  );
  t.regex(message, /volumeDevices: not supported/);
  t.regex(message, /comand: unknown field: did you mean command/);
  const containers = ['a', 'b'].map((name) => ({
    name,
    image: 'app:1',
    imagePullPolicy: 'Always',
  }));
  t.is(convert([web({}, { containers, hostPID: false })]).warnings.length, 1);
});
