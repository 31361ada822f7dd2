/** Routes as people write them: the short form, `x-tessera`, and Traefik's labels. */
import test from 'ava';
import { Route } from '#proto';
import { stackSpecOf } from '#spec/compose/convert/stack-spec';
import type { ConvertedStack } from '#spec/compose/convert/stack-spec';
import { withUsedObjects } from '#spec/compose/used-objects';
import { parseRoute, routeText } from '#spec/service/syntax/route';
import { validateRoute } from '#spec/validation/service/validate-routes';
import { specWithoutValues } from '#manager/access/roles/redaction';
import { checkedServiceSpec } from '#spec/validation';
import { readFiles } from '../_support/compose.ts';

function checked(text: string): Route {
  const route = parseRoute('route', text);
  validateRoute('route', route);
  return route;
}

test('the short form sets every field of a route, and is printed as it is read', (t) => {
  const text =
    'https://a.example/api=8080,protocol=h2c,strip-prefix,redirect=https://b.example/x,keep-path,permanent,' +
    'request-header=Cookie:,"response-header=Vary:a, ""b""",basic-auth=staff,forward-auth=http://sso:9091/v?a=b,' +
    'forward-auth-header=User,allow=10.0.0.0/8,allow=::1,rate-limit=5/10m,max-body=10m,sticky,certificate=own';
  t.deepEqual(checked(text), {
    host: 'a.example',
    path: '/api',
    targetPort: 8080,
    isPlainHttp: false,
    protocol: 1,
    stripPrefix: '/api',
    redirect: { location: 'https://b.example/x', keepsPath: true, isPermanent: true },
    requestHeaders: { Cookie: '' },
    responseHeaders: { Vary: 'a, "b"' },
    basicAuthSecret: 'staff',
    forwardAuth: { url: 'http://sso:9091/v?a=b', responseHeaders: ['User'] },
    allowedAddresses: ['10.0.0.0/8', '::1'],
    rateLimit: { requests: 5, periodMs: 600_000 },
    bodyBytesMax: 10_485_760,
    stickyCookie: 'tessera_task',
    certificateSecret: 'own',
  });
  t.is(routeText(checked(text)), text);
});

test('a URL has one spelling', (t) => {
  for (const [text, normal] of Object.entries({
    'App.Example.com./=80': 'https://app.example.com=80',
    'HTTP://*.Bücher.example/ä b/=80': 'http://*.xn--bcher-kva.example/%C3%A4%20b=80',
    'a.test/%61pi/%c3%a4=80': 'https://a.test/api/%C3%A4=80',
    'a.test,redirect=https://a.test/app': 'https://a.test,redirect=https://a.test/app',
    'a.test/k=v=80': 'https://a.test/k=v=80',
  }))
    t.is(routeText(checked(text)), normal);
});

test('mistakes in a route are refused with what to write', (t) => {
  for (const [text, message] of Object.entries({
    'a.test': /add the container's port, e.g. a.test=8080/,
    'a.test:8080': /HOST=PORT/,
    'a.test=0': /1 to 65535/,
    'tcp://a.test=1': /use https/,
    '192.0.2.1=80': /not an address/,
    'a.*.test=80': /whole first label/,
    'a_b.test=80': /use - instead/,
    'ü@evil.test=80': /invalid name/,
    'a.test/x?y=80': /query/,
    'a.test/a/%2e%2e/b=80': /\.\. segments/,
    'a.test//a=80': /empty/,
    'a.test/admin/*=80,basic-auth=staff': /cannot have a \*.* write .\/admin.$/,
    'a.test/*=80': /leave the path out/,
    'a.test=80,allow=::1,10.0.0.0/8': /repeat allow=/,
    'a.test=80,"allow=::1,::2"': /repeat allow=/,
    'a.test/x,redirect=https://A.test:443/x/?y': /route itself/,
    'a.test/x,redirect=https://a.test,keep-path': /route itself/,
    'a.test,redirect=https://b.test/?x=1,keep-path': /query or fragment/,
    'a.test=80,basic-auth=': /has no value/,
    'a.test=80,basic-auth=ann:$2y$05$x': /name of a secret/,
    'a.test=80,alow=::1': /did you mean allow/,
    'a.test=80,allow=10.0.0.1/8': /without host bits/,
    'a.test=80,permanent': /redirect needs a URL/,
    'a.test=80,forward-auth=http://ann:pw@sso': /without a user name/,
    'a.test=80,request-header=Content-Length:1': /cannot be changed/,
    'a.test=80,request-header=a:1,request-header=A:2': /twice/,
    'a.test=80,rate-limit=0/s': /from 1/,
    'http://a.test=80,certificate=own': /needs https/,
  }))
    t.throws(() => checked(text), { message }, text);
});

test('no text field of a route can hold a line break, a NUL or text outside ASCII', (t) => {
  const routesWith = (bad: string): readonly Partial<Route>[] => [
    { host: `a${bad}.test` },
    { host: `a.test${bad}` },
    { path: `/a${bad}` },
    { stripPrefix: `/a${bad}` },
    { redirect: { location: `https://b.test/${bad}`, keepsPath: false, isPermanent: false } },
    { requestHeaders: { [`a${bad}`]: 'b' } },
    { responseHeaders: { a: `b${bad}` } },
    { basicAuthSecret: `a${bad}` },
    { certificateSecret: `a${bad}` },
    { forwardAuth: { url: `http://a/${bad}`, responseHeaders: [] } },
    { forwardAuth: { url: 'http://a/', responseHeaders: [`a${bad}`] } },
    { allowedAddresses: [`::1${bad}`] },
    { stickyCookie: `a${bad}` },
  ];
  const check = (fields: Partial<Route>): void =>
    validateRoute('route', Route.create({ host: 'a.test', targetPort: 80, ...fields }));
  for (const fields of routesWith('')) t.notThrows(() => check(fields));
  for (const fields of ['\n', '\r', '\0', '\u2028', 'x'.repeat(5000)].flatMap(routesWith))
    t.throws(() => check(fields), { code: 'INVALID_SPEC' }, JSON.stringify(fields).slice(0, 80));
});

async function convert(file: object): Promise<ConvertedStack> {
  const text = JSON.stringify(file).replaceAll('$', '$$$$');
  const { project } = await readFiles(text, { name: 'shop' });
  return stackSpecOf(withUsedObjects(project), {
    files: new Map(),
    env: new Map([['USERS', 'ann:x']]),
    isLocal: () => false,
    proxies: { supportsRoutes: true, ownProxy: undefined, earlierLabels: undefined },
  });
}

const routesIn = ({ spec }: ConvertedStack): readonly string[] =>
  spec.services.flatMap(({ routes }) => routes.map(routeText));

test('x-tessera takes both forms, with the names that the file gives to secrets and services', async (t) => {
  const long = {
    url: 'a.test/admin',
    port: 81,
    'basic-auth': 'staff',
    'forward-auth': 'http://sso.v2:9091/v',
    allow: ['::1', '10.0.0.0/8'],
    'response-header': { Vary: 'a, b' },
    sticky: false,
  };
  const stack = await convert({
    services: {
      web: { image: 'web', 'x-tessera': { route: ['a.test=80,certificate=other', long] } },
      'sso.v2': { image: 'sso' },
    },
    secrets: { staff: { environment: 'USERS' }, unused: { environment: 'USERS' } },
  });
  t.deepEqual(routesIn(stack), [
    'https://a.test=80,certificate=other',
    'https://a.test/admin=81,"response-header=Vary:a, b",basic-auth=shop_staff,' +
      'forward-auth=http://shop_sso-v2:9091/v,allow=::1,allow=10.0.0.0/8',
  ]);
  t.deepEqual(
    stack.spec.secrets.map(({ spec }) => spec?.name),
    ['shop_staff'],
  );
});

test('viewers do not see the tokens in a route, and what they see cannot be written back', async (t) => {
  for (const option of ['request-header=X-Key:s3cret', 'forward-auth=http://a.test/?k=s3cret']) {
    const web = { image: 'web', 'x-tessera': { route: `a.test=80,${option}` } };
    const seen = (await convert({ services: { web } })).spec.services.map(specWithoutValues);
    t.notRegex(JSON.stringify(seen), /s3cret/);
    t.throws(() => seen.map(checkedServiceSpec), { message: /in place of a value/ });
  }
});

test('a service with routes records the update settings that its file leaves open', async (t) => {
  const open = async (extension: object, deploy = {}) => {
    const web = { image: 'web', 'x-tessera': extension, deploy };
    const { spec } = await convert({ services: { web } });
    const automatic = Object.entries(spec.services[0]?.automaticUpdate ?? {});
    return automatic.flatMap(([name, isOpen]) => (isOpen ? name : [])).join(' ');
  };
  const route = 'a.test=80';
  const all = 'updateOrder rollbackOrder failureAction';
  t.is(await open({ route }, { update_config: { parallelism: 2 } }), all);
  t.is(await open({ route }, { update_config: { order: 'stop-first' } }), 'failureAction');
  t.is(await open({ route, 'update-order': 'start-first' }), 'rollbackOrder failureAction');
  t.is(await open({ route, 'update-failure-action': 'pause' }), 'updateOrder rollbackOrder');
  t.is(await open({ route: 'a.test,redirect=https://b.test' }), '');
});

const kinds: Readonly<Record<string, string>> = { r: 'routers', s: 'services', m: 'middlewares' };

/** Lines such as `r.web.rule=...` stand for `traefik.http.routers.web.rule=...`. */
const labelsOf = (lines: string): readonly string[] => [
  'traefik.enable=true',
  ...lines
    .trim()
    .split(/\n\s*/)
    .map((line) => line.replace(/^([rsm])\./, (_, kind: string) => `traefik.http.${kinds[kind]}.`)),
];

const labelled = (lines: string, traefik: object = {}, others = {}): Promise<ConvertedStack> =>
  convert({
    services: { web: { image: 'web', expose: [80], labels: labelsOf(lines) }, ...others },
    'x-tessera': { traefik },
  });

const host = 'r.a.rule=Host(`a.test`)';
const hash = '$apr1$01234567$0123456789012345678901';

test("Traefik's rules, entry points and services become routes", async (t) => {
  const cases: Readonly<Record<string, readonly string[]>> = {
    [host]: ['https://a.test=80'],
    [`${host}\nr.a.entryPoints=web`]: ['http://a.test=80'],
    [`${host}\nr.a.entrypoints=web, websecure`]: ['https://a.test=80'],
    'r.a.rule=Host(`a.test`, "B.test") && (PathPrefix(`/x`) || PathPrefix(`/y/`))': [
      ...['a.test/x', 'a.test/y', 'b.test/x', 'b.test/y'].map((url) => `https://${url}=80`),
    ],
    'r.a.rule=Host(`a.test`) || Host(`b.test`) && PathPrefix(`/x`)': [
      'https://a.test=80',
      'https://b.test/x=80',
    ],
    'r.a.rule=HostRegexp(`{sub:[a-z0-9-]+}.a.test`) || HostRegexp(`^[^.]+\\.b\\.test$`)': [
      'https://*.a.test=80',
      'https://*.b.test=80',
    ],
    [`${host}\ns.x.loadBalancer.server.port=9\ns.x.loadbalancer.server.scheme=h2c
      s.x.loadbalancer.sticky.cookie.name=id`]: ['https://a.test=9,protocol=h2c,sticky=id'],
    [`${host}\nr.a.entrypoints=http\nr.a.middlewares=up\nm.up.redirectscheme.scheme=https
      r.b.rule=Host(\`a.test\`)\nr.b.entrypoints=https\nr.b.tls.certresolver=le`]: [
      'https://a.test=80',
    ],
    [`${host}\nr.a.entrypoints=http\nr.a.middlewares=up\nm.up.redirectscheme.scheme=https`]: [
      'http://a.test,redirect=https://a.test,keep-path',
    ],
    // Traefik never reaches the second router, so it must not open the path.
    [`${host}\nr.a.priority=99\nr.a.middlewares=lan\nm.lan.ipwhitelist.sourcerange=10.1.2.3/8
      r.b.rule=Host(\`a.test\`) && PathPrefix(\`/x\`)`]: ['https://a.test=80,allow=10.0.0.0/8'],
  };
  for (const [lines, routes] of Object.entries(cases))
    t.deepEqual(routesIn(await labelled(lines)), routes, lines);
});

test('a label that behaves differently than in Traefik gets a warning', async (t) => {
  const secure = `${host}\nr.a.entrypoints=websecure`;
  const using = (middleware: string): string => `${secure}\nr.a.middlewares=m\nm.m.${middleware}`;
  const differences = async (lines: string): Promise<string> =>
    (await labelled(lines)).warnings.filter((one) => !one.includes('labels expose')).join('\n');
  const cases = [
    [secure, /^$/],
    [`${host}\nr.a.tls=true`, /^$/],
    [host, /HTTP is redirected to HTTPS/],
    [`${host}\nr.a.entrypoints=web,websecure`, /HTTP is redirected to HTTPS/],
    [using('buffering.maxrequestbodybytes=1000000'), /without Content-Length gets status 411/],
    [using('ratelimit.average=5'), /each node admits 5 requests of a client in 1s/],
    [using('stripprefix.prefixes=/api'), /but not from .apix/],
    [
      using('forwardauth.address=http://sso.test\nm.m.forwardauth.trustforwardheader=true'),
      /trustForwardHeader is ignored/,
    ],
    [`${secure}\ns.x.loadbalancer.server.scheme=https`, /are not verified/],
    [`${secure}\ns.x.loadbalancer.sticky.cookie=true`, /always HttpOnly/],
  ] as const;
  for (const [lines, warning] of cases) t.regex(await differences(lines), warning, lines);
});

test("Traefik's middlewares become options, wherever the file defines them", async (t) => {
  const sso = {
    image: 'sso',
    container_name: 'authelia',
    deploy: {
      labels: labelsOf(`m.sso.forwardAuth.address=http://authelia:9091/v
        m.sso.forwardAuth.authResponseHeaders=User`),
    },
  };
  const shared = {
    middlewares: {
      secured: { chain: { middlewares: ['safe', 'sso@docker'] } },
      safe: { headers: { stsSeconds: 9, customRequestHeaders: { User: '', 'X-Env': 'live' } } },
      office: { ipAllowList: { sourceRange: ['10.0.0.0/8', '::1'] } },
    },
    entrypoints: { lan: { scheme: 'https', middlewares: ['office'] } },
  };
  const stack = await labelled(
    `r.a.rule=Host(\`a.test\`) && PathPrefix(\`/x\`)\nr.a.entrypoints=lan
    r.a.middlewares=secured@file, staff, strip, slow, small, zip
    m.staff.basicauth.users=ann:${hash},bob:${hash}\nm.strip.stripprefix.prefixes=/y,/x
    m.slow.ratelimit.average=10\nm.slow.ratelimit.burst=50
    m.small.buffering.maxRequestBodyBytes=2048\nm.zip.compress=true\nm.idle.compress=true
    r.www.rule=Host(\`www.a.test\`)\nr.www.entrypoints=https\nr.www.middlewares=bare
    m.bare.redirectregex.regex=^https?://www\\.a\\.test/(.*)\nm.bare.redirectregex.replacement=https://a.test/\${1}
    traefik.tcp.routers.db.rule=HostSNI(\`*\`)`,
    shared,
    { sso },
  );
  t.deepEqual(routesIn(stack), [
    'https://a.test/x=80,strip-prefix,request-header=X-Env:live,response-header=Strict-Transport-Security:max-age=9,' +
      'basic-auth=shop_traefik-staff,forward-auth=http://shop_sso:9091/v,forward-auth-header=User,' +
      'allow=10.0.0.0/8,allow=::1,rate-limit=50/5s,max-body=2k',
    'https://www.a.test,redirect=https://a.test,keep-path',
  ]);
  t.is(new TextDecoder().decode(stack.spec.secrets[0]?.data), `ann:${hash}\nbob:${hash}\n`);
  t.notRegex(JSON.stringify(stack.spec.services), /apr1/);
  t.deepEqual(stack.warnings.join().match(/\w+(?= has no effect, because no router)/g), ['idle']);
  for (const word of ['middleware zip: ignored', 'traefik.tcp.routers.db.rule', 'PathPrefix(`/x`)'])
    t.true(stack.warnings.join().includes(word), word);
});

test('labels are refused where routes would expose more than Traefik', async (t) => {
  const uses = `${host}\nr.a.middlewares=m`;
  for (const [lines, message] of Object.entries({
    [uses]: /middleware m is not defined/,
    [`${uses}@file\nm.m.compress=true`]: /middleware m@file is not defined/,
    [`${uses}\nm.m.plugin.crowdsec.enabled=true`]: /type plugin is not supported/,
    [`${uses}\nm.m.chain.middlewares=m`]: /contain itself/,
    [`${uses}\nm.m.basicauth.users=`]: /USER:HASH/,
    [`${uses}\nm.m.basicauth.users=ann:s3cret`]: /^(?!.*s3cret).*USER:HASH/s,
    [`${uses}\nm.m.ipallowlist.sourcerange=`]: /sourceRange is empty/,
    [`${uses}\nm.m.ipallowlist.sourcerange=::1\nm.m.ipallowlist.ipstrategy.depth=2`]: /ipstrategy/,
    [`${uses},n\nm.m.ipallowlist.sourcerange=::1\nm.n.ipallowlist.sourcerange=::/0`]: /only one/,
    [`${uses}\nm.m.forwardauth.trustforwardheader=true`]: /forward-auth needs a URL/,
    [`${uses}\nm.m.headers.allowedhosts=a`]: /headers.allowedhosts is not supported/,
    [`${host}\nr.a.middleware=m`]: /label middleware is not supported/,
    [`${host}\nr.b.middlewares=m`]: /router b: it has no rule/,
    [`${host}\ntraefik.http.router.a.middlewares=m`]: /not a label of Traefik/,
    [`${host}\ntraefik.https.routers.a.middlewares=m`]: /may be a login/,
    [`${host}\ntreafik.http.routers.a.middlewares=m`]: /may be a login/,
    [`${host}\ntraefik.tcp.routers.a.middlewares=m`]: /may be a login/,
    [`${host}\ntraefik.frontend.auth.basic.users=ann:s3cret`]: /^(?!.*s3cret).*may be a login/s,
    [`${host}\ntraefik.frontend.whiteList.sourceRange=::1`]: /may be a login/,
    [`${host}\nr.b.rule=Host(\`a.test\`) && PathPrefix(\`/admin/*\`)\nr.b.middlewares=m
      m.m.basicauth.users=ann:${hash}`]: /cannot have a \*/,
    [`${host}\nr.a.entrypoints=vpn`]: /entry point vpn may be private/,
    [`${host}\nr.a.tls.options=mtls@file`]: /client certificates/,
    [`${host}\nr.a.service=api@internal`]: /part of Traefik itself/,
    [`${host} && !PathPrefix(\`/admin\`)`]: /negation/,
    [`${host} && Path(\`/health\`)`]: /matcher Path/,
    [`${host} && ClientIP(\`::1\`)`]: /ipAllowList/,
    [`${host} Host(\`b.test\`)`]: /malformed/,
    [`r.a.rule=${'('.repeat(100_000)}`]: /malformed/,
    'r.a.rule=PathPrefix(`/`)': /matches every name/,
    'r.a.rule=Host(``)': /variable not set/,
    'r.a.rule=HostRegexp(`{s:[a-z]+}.a.test`)': /other names than a wildcard/,
    [`${uses}\nm.m.ipallowlist.sourcerange=::1\nr.b.rule=Host(\`a.test\`)`]: /also serves/,
    [`${host}\nr.b.rule=Host(\`a.test\`) && PathPrefix(\`/admin\`)\nr.b.middlewares=m
      m.m.basicauth.users=ann:${hash}`]: /also protects paths such as \/admin.php/,
    [`${host}\nr.b.rule=Host(\`*.test\`) && PathPrefix(\`/admin/\`)\nr.b.middlewares=m
      m.m.basicauth.users=ann:${hash}`]: /would win over its wildcard/,
  }))
    await t.throwsAsync(labelled(lines), { message }, lines.slice(0, 200));
});

test('a service gets no route from its labels unless it is enabled, has a known port and no route of its own', async (t) => {
  const routesWith = async (web: object): Promise<readonly string[]> =>
    routesIn(await convert({ services: { web: { image: 'web', ...web } } }));
  const [, rule = ''] = labelsOf(host);
  const labels = labelsOf(host);
  t.deepEqual(await routesWith({ labels, ports: ['81:82', '53/udp'] }), ['https://a.test=82']);
  t.deepEqual(await routesWith({ labels: [rule], expose: [80] }), []);
  t.deepEqual(await routesWith({ labels: [rule, 'traefik.enable=false'], expose: [80] }), []);
  t.deepEqual(await routesWith({ labels, 'x-tessera': { route: 'b.test=1' } }), [
    'https://b.test=1',
  ]);
  for (const expose of [[], [80, 81]])
    await t.throwsAsync(routesWith({ labels, expose }), { message: /port is not known/ });
});

test('what viewers do not see of a route is not left in its labels', async (t) => {
  const stack = await labelled(
    `r.a.rule=Host(\`a.test\`)\nr.a.middlewares=key,sso
    m.key.headers.customrequestheaders.X-Key=geheim\nm.sso.forwardauth.address=http://10.0.0.1/?t=geheim`,
  );
  const text = JSON.stringify(stack, (key, value: unknown) => (key === 'routes' ? [] : value));
  t.regex(JSON.stringify(stack), /geheim/);
  t.notRegex(text, /geheim/);
});
