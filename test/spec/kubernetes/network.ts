import test from 'ava';
import { DnsNameKind } from '#proto';
import type { PolicyRules } from '#proto';
import { routeUrl } from '#spec/service/route-url';
import { dnsNameSummary } from '#spec/service/syntax/names';
import { routeOptions } from '#spec/service/syntax/route';
import { convert, object, refusal, service, serviceOf, workload } from '#test/_support/manifests';

const web = [workload('web'), service('web')];

test('Services become names and mapped ports of the workloads that they select', (t) => {
  const headless = { selector: { app: 'db' }, clusterIP: 'None', publishNotReadyAddresses: true };
  const result = convert([
    workload('db', { kind: 'StatefulSet', spec: { serviceName: 'peers' } }),
    service('db', { sessionAffinity: 'ClientIP' }),
    service('peers', { ...headless, ports: [{ name: 'gossip', port: 7000 }] }),
    object('Service', 'mail', {
      spec: { type: 'ExternalName', externalName: 'Mail.example.com.' },
    }),
  ]);
  t.deepEqual(result.warnings, []);
  t.like(serviceOf(result, 'db')?.endpoint, {
    dnsNames: [
      { name: 'db', kind: DnsNameKind.VIP, taskPrefix: '' },
      { name: 'mail', kind: DnsNameKind.EXTERNAL, target: 'mail.example.com' },
      {
        name: 'peers',
        kind: DnsNameKind.HEADLESS_ALL,
        taskPrefix: 'db',
        ports: [{ name: 'gossip', port: 7000, targetPort: 7000 }],
      },
    ],
    portMap: [{ port: 80, targetPort: 8080 }],
    sessionAffinitySeconds: 10_800,
  });
  const other = service('admin', {
    selector: { app: 'web' },
    ports: [{ port: 80, targetPort: 81 }],
  });
  t.like(serviceOf(convert([...web, other]), 'web')?.endpoint, {
    dnsNames: [
      { name: 'admin', kind: DnsNameKind.VIP },
      { name: 'web', kind: DnsNameKind.OWN_VIP, ports: [{ port: 80, targetPort: 8080 }] },
    ],
    portMap: [{ port: 80, targetPort: 81 }],
  });
});

test('each Service that selects nothing is named in a warning', (t) => {
  const { warnings } = convert([service('a'), service('b'), service('c', { selector: null })]);
  t.deepEqual(
    warnings.map((one) => /selects no workload.* the name (\w) does not/.exec(one)?.[1]),
    ['a', 'b', 'c'],
  );
});

test('a Service selects one pod by the labels that Kubernetes derives from its index', (t) => {
  const db = workload('db', { kind: 'StatefulSet', spec: { replicas: 2 } });
  const job = workload('job', {
    kind: 'Job',
    spec: { completionMode: 'Indexed', completions: 3 },
    pod: { restartPolicy: 'Never', subdomain: 'one' },
  });
  const outcome = (selector: object): string => {
    const { spec, warnings } = convert([db, job, workload('web'), service('one', { selector })]);
    const names = spec.services.flatMap(({ name, endpoint }) =>
      (endpoint?.dnsNames ?? []).map((one) => `${name}: ${dnsNameSummary(one)}`),
    );
    return [...names, ...warnings].join('\n');
  };
  const [name, index] = ['statefulset.kubernetes.io/pod-name', 'apps.kubernetes.io/pod-index'];
  t.is(outcome({ [name]: 'db-0' }), 'shop_db: own-vip, slot 1, 80:8080/tcp');
  t.is(outcome({ app: 'db', [index]: '1' }), 'shop_db: own-vip, slot 2, 80:8080/tcp');
  t.is(
    outcome({ 'batch.kubernetes.io/job-completion-index': '2' }),
    'shop_job: own-vip, slot 3, 80:8080/tcp, tasks job-N.one',
  );
  t.regex(outcome({ [name]: 'db-2' }), /selects pod 2 of StatefulSet\/db, which does not have/);
  for (const selector of [
    { [name]: 'web-0' },
    { [name]: 'db-01' },
    { [name]: 'db-0', [index]: '1' },
    { app: 'web', [index]: '0' },
  ])
    t.regex(outcome(selector), /^a\.yaml.* selects no workload/);
  t.regex(
    refusal([db, service('one', { selector: { [name]: 'db-0' }, type: 'NodePort' })]),
    /the Service selects one/,
  );
});

test("a job with the labels of a server does not get the server's name", (t) => {
  const job = workload('web', {
    kind: 'Job',
    pod: { restartPolicy: 'Never' },
    metadata: { name: 'seed' },
  });
  t.deepEqual(serviceOf(convert([...web, job]), 'seed')?.endpoint?.dnsNames, []);
});

const path = (at = '/', pathType = 'Prefix') => ({
  path: at,
  pathType,
  backend: { service: { name: 'web', port: { number: 80 } } },
});

function ingress(
  notes: Readonly<Record<string, string>> = {},
  spec: object = {},
  paths = [path()],
) {
  const annotations = Object.fromEntries(
    Object.entries(notes).map(([key, value]) => [
      key.includes('/') ? key : `nginx.ingress.kubernetes.io/${key}`,
      value,
    ]),
  );
  const rules = [{ host: 'Shop.example.com', http: { paths } }];
  return object('Ingress', 'in', { spec: { rules, ...spec } }, { annotations });
}

test('load balancers and node ports are published, unless they are meant for few', (t) => {
  const published = (spec: object, ...more: readonly object[]) =>
    serviceOf(
      convert([workload('web'), service('web', spec), ...more]),
      'web',
    )?.endpoint?.ports.map(({ publishedPort, targetPort }) => `${publishedPort}:${targetPort}`);
  const type = 'LoadBalancer';
  t.deepEqual(published({}), []);
  t.deepEqual(published({ type }), ['80:8080']);
  t.deepEqual(published({ type }, ingress()), ['0:8080']);
  t.deepEqual(published({ type: 'NodePort', ports: [{ port: 81, nodePort: 30_081 }] }), [
    '30081:81',
  ]);
  for (const limited of [
    service('web', { type, loadBalancerSourceRanges: ['10.0.0.0/8'] }),
    service(
      'web',
      { type },
      { annotations: { 'networking.gke.io/load-balancer-type': 'Internal' } },
    ),
    service(
      'web',
      { type },
      { annotations: { 'service.beta.kubernetes.io/azure-load-balancer-internal': 'true' } },
    ),
  ])
    t.regex(refusal([workload('web'), limited]), /published ports are open to every client/);
});

const routesOf = (...objects: readonly object[]): readonly string[] =>
  (serviceOf(convert([...web, ...objects]), 'web')?.routes ?? []).map((route) =>
    [`${routeUrl(route)}=${route.targetPort}`, ...routeOptions(route)].join(),
  );

test('an Ingress becomes routes, with HTTPS for the hosts under tls', (t) => {
  const tls = { tls: [{ hosts: ['*.example.com'], secretName: 'cert' }] };
  const secret = object('Secret', 'cert', { stringData: { 'tls.crt': 'CHAIN', 'tls.key': 'KEY' } });
  const issued = ingress({ 'cert-manager.io/cluster-issuer': 'le' }, tls);
  t.deepEqual(routesOf(ingress({}, {}, [path('/api/'), path('/*', 'ImplementationSpecific')])), [
    'http://shop.example.com/api=8080',
    'http://shop.example.com=8080',
  ]);
  t.deepEqual(routesOf(issued), ['https://shop.example.com=8080']);
  t.deepEqual(convert([...web, issued]).warnings, []);
  t.deepEqual(routesOf(ingress({ 'ssl-redirect': 'false' }, tls), secret), [
    'https://shop.example.com=8080,certificate=shop_cert.tls.pem',
    'http://shop.example.com=8080',
  ]);
  t.is(
    new TextDecoder().decode(convert([...web, issued, secret]).spec.secrets.at(-1)?.data),
    'CHAIN\nKEY',
  );
  t.regex(
    refusal([...web, ingress({}, { rules: [{ http: { paths: [path()] } }] })]),
    /a route needs a name/,
  );
  t.regex(refusal([workload('web'), ingress()]), /there is no Service\/web/);
});

test("ingress-nginx's annotations become options of the routes", (t) => {
  const users = object('Secret', 'users', { stringData: { auth: 'a:{SHA}x' } });
  const cases: readonly (readonly [Readonly<Record<string, string>>, string, string?])[] = [
    [{ 'backend-protocol': 'GRPC' }, 'protocol=h2c'],
    [{ 'rewrite-target': '/$2' }, 'strip-prefix', '/api(/|$)(.*)'],
    [{ 'auth-type': 'basic', 'auth-secret': 'users' }, 'basic-auth=shop_users.auth'],
    [
      { 'auth-url': 'http://web.default.svc.cluster.local/ok' },
      'forward-auth=http://shop_web:8080/ok',
    ],
    [{ 'auth-url': 'https://sso.example/ok' }, 'forward-auth=https://sso.example/ok'],
    [{ 'whitelist-source-range': '10.0.0.0/8, 192.0.2.7' }, 'allow=10.0.0.0/8,allow=192.0.2.7'],
    [
      {
        affinity: 'cookie',
        'server-snippet': 'location / {\n proxy_set_header Upgrade $http_upgrade; }',
      },
      'sticky=INGRESSCOOKIE',
    ],
    [{ 'limit-rps': '10' }, 'rate-limit=50/5s'],
    [{ affinity: 'cookie', 'session-cookie-name': 'id' }, 'sticky=id'],
  ];
  for (const [annotations, options, at = '/api'] of cases)
    t.deepEqual(routesOf(ingress(annotations, {}, [path(at)]), users), [
      `http://shop.example.com/api=8080,${options}`,
    ]);
  t.regex(
    convert([...web, ingress({ 'enable-cors': 'true' })]).warnings.join(),
    /enable-cors: ignored/,
  );
});

test('what limits access to an Ingress, and cannot be honoured, is refused', (t) => {
  const cases: readonly Readonly<Record<string, string>>[] = [
    { 'auth-type': 'digest', 'auth-secret': 'users' },
    { 'auth-secret': 'users' },
    { 'auth-url': 'https://$host/oauth2/auth' },
    { 'auth-url': 'http://sso.other.svc/auth' },
    { 'auth-tls-secret': 'default/ca' },
    { 'denylist-source-range': '192.0.2.0/24' },
    { 'allowlist-source-range': '10.0.0.0/8', 'whitelist-source-range': '10.1.0.0/16' },
    { 'server-snippet': 'location /admin { deny all; }' },
    { 'traefik.ingress.kubernetes.io/router.middlewares': 'default-sso@kubernetescrd' },
    { 'alb.ingress.kubernetes.io/scheme': 'internal' },
    { 'alb.ingress.kubernetes.io/inbound-cidrs': '10.0.0.0/8' },
    { 'haproxy.org/allow-list': '10.0.0.0/8' },
    { 'kubernetes.io/ingress.class': 'nginx-internal' },
    { 'rewrite-target': '/public/$1' },
  ];
  for (const annotations of cases)
    t.regex(
      refusal([...web, ingress(annotations)]),
      /^a\.yaml:\d+:\d+: Ingress\/in: metadata\.annotations/,
      JSON.stringify(annotations),
    );
  t.regex(
    refusal([...web, ingress({}, { ingressClassName: 'private' })]),
    /ingressClassName: not supported/,
  );
  t.regex(refusal([...web, ingress({}, {}, [path('/v[12]')])]), /a path is a prefix/);
  const open = { ...ingress(), metadata: { name: 'open' } };
  t.regex(
    refusal([...web, open, ingress({ 'whitelist-source-range': '10.0.0.0/8' })]),
    /is also served by/,
  );
});

const policy = (spec: object) =>
  object('NetworkPolicy', 'p', { spec: { podSelector: { matchLabels: { app: 'db' } }, ...spec } });
const pods = [workload('db'), workload('web'), workload('other')];
const fromWeb = { podSelector: { matchLabels: { app: 'web' } } };

const rulesText = ({ rules }: PolicyRules): string =>
  rules
    .map(({ peers, ports }) => {
      const who = peers.map(({ cidr, except, labels }) =>
        [cidr, ...except, ...labels.map(({ values }) => values.join('|'))]
          .filter(Boolean)
          .join(' '),
      );
      return `[${who.join()}]:[${ports.map(({ port, endPort }) => (endPort ? `${port}-${endPort}` : port)).join()}]`;
    })
    .join(' ');

function limitsOf(spec: object): readonly (string | undefined)[] {
  const result = convert([...pods, policy(spec)]);
  const [{ ingress, egress } = {}] = serviceOf(result, 'db')?.networkPolicies ?? [];
  return [ingress, egress].map((one) => one && rulesText(one));
}

const inNamespace = (labels: object) => ({ namespaceSelector: { matchLabels: labels } });

test('a NetworkPolicy limits the directions that it names, or has rules for', (t) => {
  t.deepEqual(limitsOf({}), ['', undefined]);
  t.deepEqual(limitsOf({ egress: [{}] }), ['', '[]:[]']);
  t.deepEqual(limitsOf({ policyTypes: ['Egress'], ingress: [{}] }), [undefined, '']);
});

test('a rule whose peers or ports match nothing allows nothing', (t) => {
  const admitted = (rule: object) => limitsOf({ ingress: [rule] })[0];
  t.is(
    admitted({ from: [fromWeb], ports: [{ port: 'http' }, { port: 1, endPort: 3 }] }),
    '[default web]:[8080,1-3]',
  );
  t.is(
    admitted({ from: [{ ...fromWeb, ...inNamespace({ 'kubernetes.io/metadata.name': 'ops' }) }] }),
    '[ops web]:[]',
  );
  t.is(
    admitted({ from: [{ ipBlock: { cidr: '10.1.2.3/8', except: ['10.1.0.0/16'] } }] }),
    '[10.0.0.0/8 10.1.0.0/16]:[]',
  );
  t.is(admitted({ from: [inNamespace({ team: 'ops' })] }), '');
  t.is(admitted({ ports: [{ port: 'missing' }] }), '');
  const reached = (port: string) => limitsOf({ egress: [{ to: [fromWeb], ports: [{ port }] }] })[1];
  t.is(reached('http'), '[Deployment web default]:[8080]');
  t.is(reached('missing'), '');
});

test('what a NetworkPolicy cannot do here is reported, and an invalid one is refused', (t) => {
  const notes = (spec: object, ...more: readonly object[]) =>
    convert([...pods, policy(spec), ...more]).warnings.join('\n');
  t.is(notes({ ingress: [{ ports: [{ port: 1 }] }], egress: [{ to: [fromWeb] }] }), '');
  t.regex(notes({ podSelector: {} }), /applies to this stack only/);
  t.regex(notes({ podSelector: { matchLabels: { app: 'gone' } } }), /selects no workload/);
  t.regex(notes({ ingress: [{ from: [inNamespace({ team: 'ops' })] }] }), /have no label team/);
  t.regex(notes(fromWeb, service('web'), ingress()), /through an Ingress/);
  t.is(
    notes({ ...fromWeb, ingress: [{ ports: [{ port: 'http' }] }] }, service('web'), ingress()),
    '',
  );
  const cases: readonly (readonly [object, RegExp])[] = [
    [{ form: [fromWeb] }, /did you mean from/],
    [{ from: [{}] }, /needs a podSelector/],
    [{ from: [{ ipBlock: { cidr: '10.0.0.0/33' } }] }, /expected a range/],
    [{ from: [{ ipBlock: { cidr: '10.0.0.0/8', except: ['11.0.0.0/9'] } }] }, /must be a part/],
    [{ ports: [{ port: 'http', endPort: 9 }] }, /needs a port with a number/],
    [{ ports: Array.from({ length: 1_025 }, (_, at) => ({ port: at + 1 })) }, /more than 1024/],
  ];
  for (const [rule, message] of cases)
    t.regex(refusal([...pods, policy({ ingress: [rule] })]), message);
});

test('a workload joins the namespaces that its settings name, if the user can see them', (t) => {
  const existing = {
    secrets: [],
    configs: [],
    volumes: [],
    namespaces: ['default', 'prod', 'ops'],
  };
  const joined = (value: string, annotations = {}): string => {
    const containers = [{ name: 'c', image: 'app:1', envFrom: [{ secretRef: { name: 's' } }] }];
    const secret = object('Secret', 's', { stringData: { URL: value } });
    const result = convert(
      [workload('web', { pod: { containers }, metadata: { annotations } }), secret],
      { existing },
    );
    const networks = serviceOf(result, 'web')?.task?.networks ?? [];
    return [...networks.slice(1).map(({ network }) => network), ...result.warnings].join();
  };
  for (const value of [
    'db.prod.svc',
    'db-0.db.prod.svc.cluster.local',
    'pg://u:p@db.prod/app',
    'db.prod:5432',
  ])
    t.is(joined(value), 'prod_namespace', value);
  for (const value of [
    'db.default.svc',
    'settings.prod',
    'https://db.prod.example.com',
    'kube-dns.kube-system.svc',
  ])
    t.is(joined(value), '', value);
  t.regex(joined('db.hidden.svc'), /^a\.yaml.*cannot reach the namespace hidden/);
  t.is(joined('db.prod.svc', { 'tessera.io/namespaces': 'ops' }), 'ops_namespace');
  t.is(joined('db.prod.svc', { 'tessera.io/namespaces': '' }), '');
});

test('an Ingress uses the certificate that another stack of the namespace has', (t) => {
  const stringData = { 'tls.crt': 'chain', 'tls.key': 'key' };
  const { secrets } = convert(
    [object('Secret', 'tls', { type: 'kubernetes.io/tls', stringData })],
    { stack: 'keys' },
  ).spec;
  const existing = { secrets: secrets.flatMap(({ spec }) => spec ?? []), configs: [], volumes: [] };
  const defaultBackend = { service: { name: 'web', port: { number: 80 } } };
  const spec = { defaultBackend, rules: [{ host: 'a.example' }], tls: [{ secretName: 'tls' }] };
  const converted = convert([workload('web'), service('web'), object('Ingress', 'web', { spec })], {
    existing,
  });
  const used = serviceOf(converted, 'web')?.routes[0]?.certificateSecret;
  t.is(
    Buffer.from(secrets.find((one) => one.spec?.name === used)?.data ?? []).toString(),
    'chain\nkey',
  );
});

test('a load balancer asks for floating addresses with its field or an annotation', (t) => {
  const annotations = { 'metallb.io/loadBalancerIPs': '192.0.2.8, 2001:DB8::8' };
  const spec = { type: 'LoadBalancer', loadBalancerIP: '192.0.2.7' };
  const result = convert([workload('web'), service('web', spec, { annotations })]);
  t.deepEqual(result.warnings, []);
  t.is(serviceOf(result, 'web')?.labels['tessera.io/addresses'], '192.0.2.7,192.0.2.8,2001:db8::8');
});
