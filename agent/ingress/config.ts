/** HAProxy's files, from a plan. Pure. A process that starts from them serves the plan without the agent. */
import type { ProxySettings } from '#proto';
import { heldTable, holdFrontendRules, holdIdFormat, holdSocket } from './hold-rules.ts';
import { holdSuccessorServer } from './hold-rules.ts';
import type { HoldLimits } from './hold-rules.ts';
import { fixedBackends } from './plan.ts';
import type { Plan, PlannedBackend } from './plan.ts';
import { hasBadEscape, ownName, subnetAcl } from './route-rules.ts';

/** What the configuration needs to know about the host. */
export interface ProxySetup {
  /** Only root can enter it. Letters, digits and `_./-` only. */
  readonly directory: string;
  readonly addresses: readonly string[];
  readonly httpPort: number;
  readonly httpsPort: number;
  readonly threads: number;
  /** The processes that serve requests run as this user, confined to the folder `jail`. Undefined = unconfined. */
  readonly user: { readonly uid: number; readonly gid: number } | undefined;
  readonly lua: string;
  readonly hold: HoldLimits;
}

export const files = {
  config: 'haproxy.cfg',
  map: 'routes.map',
  list: 'certificates.list',
  lua: 'actions.lua',
} as const;
export const certificateFile = (name: string): string => `${name}.pem`;

/** HAProxy cannot add backends while it runs. New routes without rules take a spare one, until the next reload. */
const spareBackends = 256;
export const isSpare = (backend: string): boolean => backend.startsWith('spare_');
/** For the checks of balancers, which ask by address. */
const healthPath = '/healthz';
/** Balancers in a row whose X-Forwarded-For is followed back to the client. */
const trustedHopsMax = 4;
/** Of an answer of forward auth, which must fit into one buffer with its headers. */
const authBodyBytesMax = 16_000;

const section = (title: string, lines: readonly string[] = []): string =>
  `${title}\n${lines.map((line) => `  ${line}\n`).join('')}`;
const answer = (status: number, text: string): string =>
  `http-request return status ${status} content-type text/plain string "${text}\\n"`;

/** A socket of the proxy, as its worker sees it. */
const socketOf = ({ directory, user }: ProxySetup, name: string): string =>
  `unix@${user === undefined ? `${directory}/jail` : ''}/${name}.sock`;

/** The part that does not depend on routes. */
export function baseConfig(setup: ProxySetup, settings: ProxySettings): string {
  const { directory, user } = setup;
  const jail = `${directory}/jail`;
  const socket = (name: string): string => socketOf(setup, name);
  const bindSocket = (name: string): string =>
    `bind unix@${jail}/${name}.sock mode 600${user === undefined ? '' : ` uid ${user.uid}`}`;
  const lookup = `map_beg(${directory}/${files.map})`;
  const tls = `ssl strict-sni crt-list ${directory}/${files.list} alpn h2,http/1.1`;
  const balancers = subnetAcl('balancer', 'src', settings.proxyProtocolFrom);
  return [
    section('global', [
      ...(user === undefined ? [] : [`chroot ${jail}`, `uid ${user.uid}`, `gid ${user.gid}`]),
      `stats socket ${directory}/runtime.sock mode 600 level admin`,
      `nbthread ${setup.threads}`,
      'fd-hard-limit 131072',
      // Otherwise the ports could be shared with another HAProxy of the host, and no error would say so.
      'noreuseport',
      'expose-experimental-directives',
      'tune.bufsize 32768',
      'tune.maxrewrite 8192',
      'tune.lua.maxmem 128',
      'ssl-load-extra-files none',
      'ssl-default-bind-options ssl-min-ver TLSv1.2',
      'ssl-default-bind-ciphers ECDHE+AESGCM:ECDHE+CHACHA20',
      // Lua's client only talks to the frontend `auth`, so it need not load the system's roots.
      'httpclient.ssl.verify none',
      `set-var proc.auth_socket str(${socket('auth')})`,
      `lua-load ${directory}/${files.lua}`,
    ]),
    section('defaults', [
      'mode http',
      'balance roundrobin',
      'http-reuse always',
      'option idle-close-on-response',
      'option tcpka',
      'retries 3',
      'option redispatch 1',
      'retry-on conn-failure empty-response',
      'timeout connect 2s',
      'timeout http-request 20s',
      'timeout http-keep-alive 75s',
      'timeout client 5m',
      'timeout client-fin 30s',
      'timeout server 1h',
      'timeout tunnel 24h',
    ]),
    section('frontend web', [
      ...setup.addresses.flatMap((address, at) => {
        const only = address.includes(':') ? ' v6only' : '';
        return [
          `bind ${address}:${setup.httpPort} name http-${at}${only}`,
          `bind ${address}:${setup.httpsPort} name https-${at}${only} ${tls}`,
        ];
      }),
      ...['http', 'https'].map(
        (scheme) => `${bindSocket(scheme)} name ${scheme}-late accept-proxy`,
      ),
      holdIdFormat,
      ...balancers,
      ...(balancers.length > 0 ? ['tcp-request connection expect-proxy layer4 if balancer'] : []),
      'http-request set-var(txn.scheme) so_name,field(1,-)',
      // A task that has closed the connection may have acted on the request.
      'http-request disable-l7-retry unless METH_GET',
      // After a reload, this process has old rules and tasks. It passes the requests of its open connections on.
      'http-request set-var(txn.backend) str(successor_),concat(,txn.scheme) if { stopping }',
      'http-request allow if { var(txn.backend) -m found }',
      ...routingRules(lookup),
      ...forwardingRules(settings.trustedProxies),
      'use_backend %[var(txn.backend)]',
      `default_backend ${fixedBackends.closed}`,
    ]),
    section('frontend auth', [
      bindSocket('auth'),
      'http-request set-var(txn.name) req.hdr(x-tessera-backend)',
      `http-request set-var(txn.backend) str(backend:),concat(,txn.name,/),${lookup}`,
      'http-request del-header x-tessera-backend',
      'http-request set-uri %[pathq]',
      // Lua's client would keep a body of any size, and in HAProxy 2.6 stalls on a large one. Status 304 drops the body.
      `http-response wait-for-body time 5s at-least ${authBodyBytesMax}`,
      'http-response del-header x-tessera-status',
      `http-response set-header x-tessera-status %[status] if { res.body_size ge ${authBodyBytesMax} }`,
      'http-response set-status 304 if { res.hdr(x-tessera-status) -m found }',
      'use_backend %[var(txn.backend)]',
      `default_backend ${fixedBackends.closed}`,
    ]),
    section('frontend hold', [
      `${bindSocket('hold')} accept-proxy`,
      ...holdFrontendRules(setup.hold),
    ]),
    ...['http', 'https', 'hold'].map((name) =>
      section(`backend successor_${name}`, [
        'http-reuse never',
        'option http-server-close',
        'retry-on conn-failure',
        'timeout connect 30s',
        name === 'hold'
          ? holdSuccessorServer(socket(name))
          : `server successor ${socket(name)} send-proxy-v2`,
      ]),
    ),
    section(`backend ${fixedBackends.none}`, [answer(404, 'No route matches this name and path')]),
    section(`backend ${fixedBackends.closed}`, [answer(503, 'This route is not available')]),
    section(`backend ${fixedBackends.toHttps}`, [
      'http-request redirect location https://%[var(txn.host)]%[pathq] code 308',
    ]),
    section(`backend ${heldTable}`, [
      'stick-table type string len 64 size 100k store conn_cur,gpc0,gpc1',
    ]),
    section('backend logins', ['stick-table type string len 64 size 100k expire 10m store gpt0']),
    section('backend failed_logins', [
      'stick-table type ipv6 size 100k expire 1m store gpc0_rate(10s)',
    ]),
  ].join('');
}

/**
 * Sets `txn.path` to the normal form of the path, and leaves the request as it came, since signed URLs depend on each
 * byte. HAProxy can normalize only the request itself, and would include the query.
 */
const normalizingRules = [
  'acl respelled var(txn.sent) -m found',
  'http-request set-var(txn.sent) pathq if { path -m sub % /. }',
  'http-request set-var(txn.sent_path) path if respelled',
  'http-request set-pathq %[path] if respelled',
  // Without `strict`, HAProxy 2.6 applies another normalizer to a rule that has a condition.
  `http-request normalize-uri percent-decode-unreserved strict if respelled !${hasBadEscape}`,
  `http-request normalize-uri percent-to-uppercase strict if respelled !${hasBadEscape}`,
  'http-request set-var(txn.has_dots) bool(1) if respelled { path,concat(/) -m sub /./ /../ }',
  'http-request normalize-uri path-strip-dot if respelled',
  'http-request normalize-uri path-strip-dotdot full if respelled',
  'http-request set-var(txn.path) path',
  'http-request set-pathq %[var(txn.sent)] if respelled',
];

/** Only Host and path choose a route, and with it the rules: the name in the TLS handshake only chooses a certificate. */
function routingRules(lookup: string): string[] {
  const bad = answer(400, 'Invalid name or path');
  const find = `http-request set-var(txn.target) var(txn.site),concat(,txn.path,/),${lookup}`;
  return [
    // A slash in Host would become part of the path that is looked up.
    `${bad} unless { req.fhdr_cnt(host) eq 1 } { req.fhdr(host) -m reg '^([A-Za-z0-9_][A-Za-z0-9_.-]*|\\[[0-9A-Fa-f:.]+\\])(:[0-9]*)?$' }`,
    `${bad} unless { url -m beg / http:// https:// } { path -m beg / }`,
    "http-request normalize-uri fragment-strip if { url -m sub '#' }",
    ...normalizingRules,
    // A task that accepted this would then get requests that no rule has seen.
    'http-request del-header upgrade if { req.hdr(upgrade) -i -m beg h2 }',
    'http-request set-var(txn.host) req.fhdr(host),field(1,:),lower,rtrim(.)',

    `http-request set-var(txn.thumbprint) str(acme/),${lookup} if { path_beg /.well-known/acme-challenge/ }`,
    `http-request return status 200 content-type text/plain lf-string %[path,field(4,/)].%[var(txn.thumbprint)] if { var(txn.thumbprint) -m found } { path_reg '^/[^/]+/[^/]+/[A-Za-z0-9_-]{1,256}$' }`,

    'acl routed var(txn.target) -m found',
    'http-request set-var(txn.site) var(txn.scheme),concat(://,txn.host)',
    find,
    'http-request set-var-fmt(txn.site) %[var(txn.scheme)]://*.%[var(txn.host),field(2,.,0)] unless routed',
    `${find} unless routed`,
    `${answer(200, 'OK')} if !routed { path ${healthPath} }`,
    `http-request set-var(txn.target) str(${fixedBackends.none}) unless routed`,
    'http-request set-var(txn.backend) var(txn.target),field(1,+)',

    // Applications may read /ADMIN, //admin, /admin;x or /a/..%2Fadmin as /admin.
    'acl checked var(txn.target) -m end +checked',
    `${bad} if checked ${hasBadEscape}`,
    // A task that reads the path as it is written must not find another route's path in it.
    `http-request set-var(txn.literal) var(txn.site),concat(,txn.sent_path,/),${lookup} if checked respelled`,
    'http-request set-path %[var(txn.path)] if checked respelled !{ var(txn.literal),strcmp(txn.target) eq 0 } || checked { var(txn.has_dots) -m found }',
    String.raw`http-request set-var(txn.loose) 'var(txn.path),concat(/),url_dec,lower,regsub(;[^/]*,,g),regsub([/\x5c]+,/,g)' if checked`,
    `${bad} if checked !{ var(txn.loose) -m found } || checked { var(txn.loose) -m sub /./ /../ } || checked { path -m sub %00 }`,
    'http-request set-var(txn.loose) var(txn.loose),hex if checked',
    `http-request set-var(txn.guard) str(loose:),concat(,txn.site,/),concat(,txn.loose),${lookup} if checked`,
    `${bad} if { var(txn.guard) -m found } !{ var(txn.guard) -m str ${fixedBackends.none} } !{ var(txn.guard),strcmp(txn.backend) eq 0 }`,
  ];
}

/** Sets `txn.client`: the nearest address that is not a trusted proxy. */
function forwardingRules(trustedProxies: readonly string[]): string[] {
  const trusted = subnetAcl('trusted', 'src', trustedProxies);
  const hops = Array.from({ length: trusted.length > 0 ? trustedHopsMax : 0 }, (_, at) => {
    const isReached =
      at === 0
        ? ''
        : ` { req.hdr_ip(x-forwarded-for,-${at}) -m found } { var(txn.hops) -m int eq ${at} }`;
    return [
      `http-request set-var(txn.hops) int(${at + 1}) if client_trusted${isReached}`,
      `http-request set-var(txn.client) req.hdr_ip(x-forwarded-for,-${at + 1}) if { var(txn.hops) -m int eq ${at + 1} }`,
    ];
  });
  return [
    ...(trusted.length > 0 ? trusted : ['acl trusted always_false']),
    ...subnetAcl('client_trusted', 'var(txn.client)', trustedProxies),
    'http-request set-var(txn.client) src',
    ...hops.flat(),
    "http-request del-header '^(x.forwarded.|forwarded$|x.real.ip$|proxy$)' -m reg unless trusted",
    "http-request del-header '^(x[^-]forwarded.|x-forwarded[^-]|x.real.ip$|proxy$)' -m reg if trusted",
    'http-request set-header x-forwarded-for "%[req.fhdr(x-forwarded-for)], %[src]" if { req.fhdr(x-forwarded-for) -m found }',
    'http-request set-header x-forwarded-for %[src] unless { req.fhdr(x-forwarded-for) -m found }',
    'http-request set-header x-forwarded-proto %[var(txn.scheme)] unless { req.fhdr(x-forwarded-proto) -m found }',
    'http-request set-header x-forwarded-host %[req.fhdr(host)] unless { req.fhdr(x-forwarded-host) -m found }',
    'http-request set-header x-real-ip %[var(txn.client)]',
  ];
}

function backendSections(backend: PlannedBackend, holdAddress: string): string {
  const { name, rules, users, servers } = backend;
  const lines = rules.map((rule) => rule.replace(ownName, name).replace(holdSocket, holdAddress));
  for (const [server, { target, weight }] of servers)
    lines.push(`server ${server} ${target} weight ${weight}`);
  return (
    section(`backend ${name}`, lines) + (users.length > 0 ? section(`userlist ${name}`, users) : '')
  );
}

/** `marker`: names an empty backend, by which the agent recognizes a process that has this base. */
export function configFile(setup: ProxySetup, base: string, marker: string, plan: Plan): string {
  const backends = [...plan.backends.values()];
  const resolves = backends.some(({ rules }) => rules[0]?.includes(' resolvers dns '));
  return [
    base,
    section(`backend ${marker}`),
    resolves ? section('resolvers dns', ['parse-resolv-conf', 'timeout resolve 10s']) : '',
    ...Array.from({ length: spareBackends }, (_, at) => section(`backend spare_${at}`)),
    ...backends.map((backend) => backendSections(backend, socketOf(setup, 'hold'))),
  ].join('');
}

/** The backend that an error of HAProxy is about, if any. */
export function blamedBackend(config: string, alert: string): string | undefined {
  const [, line] = /haproxy\.cfg:(\d+)/.exec(alert) ?? [];
  if (line === undefined) return /\b[bh]_[0-9a-f]+/.exec(alert)?.[0];
  const title = config.split('\n', Number(line)).findLast((text) => !text.startsWith(' '));
  return /^\w+ ([bh]_[0-9a-f]+)$/.exec(title ?? '')?.[1];
}

/**
 * The map that routes requests. `placeOf`: the backend of the running process that stands for a planned one. The entries
 * "backend:NAME/" record this, for forward auth and for the next agent.
 */
export function mapEntries(
  plan: Plan,
  placeOf: (backend: string) => string | undefined,
): Map<string, string> {
  const entries = new Map<string, string>();
  for (const [key, { backend, isChecked }] of plan.targets) {
    const place = plan.backends.has(backend) ? (placeOf(backend) ?? fixedBackends.closed) : backend;
    entries.set(key, isChecked ? `${place}+checked` : place);
  }
  for (const name of plan.backends.keys()) {
    const place = placeOf(name);
    if (place !== undefined) entries.set(`backend:${name}/`, place);
  }
  if (plan.acmeThumbprint !== '') entries.set('acme/', plan.acmeThumbprint);
  return entries;
}

export const mapLines = (entries: ReadonlyMap<string, string>): string[] =>
  Array.from(entries, ([key, value]) => `${key} ${value}\n`);
