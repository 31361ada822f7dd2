/** The annotations of an Ingress. One that limits access is honoured or refused, never only noted. */
import { BackendProtocol, ForwardAuth, RateLimit, Redirect } from '#proto';
import type { Route } from '#proto';
import { changeAll } from '../../compose/problem.ts';
import type { KubernetesObject } from '../context.ts';
import type { Field } from '../read/field.ts';

export interface Lookups {
  /** The name of the secret with a key of a Secret. */
  readonly secret: (name: string, key: string) => string | undefined;
  /** `HOST:PORT` by which a route reaches a host and port as a pod would name them. */
  readonly server: (field: Field, host: string, port: number) => string | undefined;
}

export interface Annotated {
  readonly options: Partial<Route>;
  /** Whether HTTP is redirected to HTTPS; undefined = if the host is in `tls`. */
  readonly redirects: boolean | undefined;
  /** Whether it asks for a certificate to be issued. */
  readonly isIssued: boolean;
  readonly rewrite: Field;
  readonly isRegex: boolean;
}

const prefixes = ['nginx.ingress.kubernetes.io/', 'ingress.kubernetes.io/'];
const issuers =
  /^(?:(?:acme\.)?cert-manager\.io\/|certmanager\.k8s\.io\/|kubernetes\.io\/tls-acme$)/;
const harmless =
  /^(?:helm\.sh\/|checksum\/|argocd\.argoproj\.io\/|kubectl\.|app\.kubernetes\.io\/)|\/(?:proxy-(?:buffer|request-buffering|http-version)[\w-]*|client-body-buffer-size|service-upstream|enable-access-log|router\.tls|websocket-services)$/;
const guards =
  /auth|(?:allow|white|deny|black|block)-?list|source-range|cidr|middleware|snippet|modsecurity|owasp|waf|security|plugin|satisfy|jwt|oidc|policies|tls\.options|verify-client|ssl-client|ip-?(?:allow|filter|restrict)/i;
const internal = /internal|private|intranet|tailscale|vpn|\blan\b/i;

type Get = (name: string) => Field;

const listOf = (field: Field): readonly string[] =>
  (field.text() ?? '').split(/[\s,]+/).filter(Boolean);

function basicAuthOf(get: Get, lookups: Lookups): string {
  if (get('auth-type').choice(['basic']) === undefined) return '';
  get('auth-realm').ignore();
  get('auth-secret-type').choice(['auth-file']);
  const name = get('auth-secret').required().replace(/^.*\//, '');
  const secret = lookups.secret(name, 'auth');
  if (secret !== undefined) return secret;
  throw get('auth-secret').problem(`there is no Secret/${name} with the key auth: add it`);
}

function forwardAuthOf(get: Get, lookups: Lookups): ForwardAuth | undefined {
  const field = get('auth-url');
  const text = field.text() ?? '';
  if (text === '') return undefined;
  const url = text.includes('$') ? null : URL.parse(text);
  if (url === null)
    throw field.problem("use a URL without nginx's variables, such as http://auth:9091/verify");
  const port = Number(url.port || (url.protocol === 'https:' ? 443 : 80));
  const server = lookups.server(field, url.hostname, port);
  if (!get('auth-signin').isEmpty)
    get('auth-signin').note("ignored: a client that is not signed in gets the server's own answer");
  get('auth-method').choice(['GET']);
  return ForwardAuth.create({
    url: server === undefined ? text : `${url.protocol}//${server}${url.pathname}${url.search}`,
    responseHeaders: listOf(get('auth-response-headers')),
  });
}

function rateLimitOf(get: Get): RateLimit | undefined {
  const [perSecond, perMinute] = [get('limit-rps').integer(), get('limit-rpm').integer()];
  if (perSecond && perMinute)
    throw get('limit-rpm').problem('a route has one rate limit: remove this one or limit-rps');
  const burst = get('limit-burst-multiplier');
  // As in nginx, which admits a burst of five times the rate by default.
  const times = burst.integer(1, 1_000) ?? 5;
  const rate = perSecond || perMinute;
  return rate
    ? RateLimit.create({ requests: rate * times, periodMs: (perSecond ? 1_000 : 60_000) * times })
    : undefined;
}

function redirectOf(get: Get): Redirect | undefined {
  const [temporal, permanent] = [get('temporal-redirect').text(), get('permanent-redirect').text()];
  const text = temporal || permanent;
  if (!text) return undefined;
  const location = text.replace(/\$request_uri$/, '');
  return Redirect.create({ location, keepsPath: location !== text, isPermanent: !temporal });
}

const protocols = {
  HTTP: BackendProtocol.HTTP,
  AUTO_HTTP: BackendProtocol.HTTP,
  HTTPS: BackendProtocol.HTTPS,
  GRPC: BackendProtocol.H2C,
  GRPCS: BackendProtocol.HTTPS,
} as const;

function protocolOf(field: Field): Partial<Route> {
  const name = field.text()?.toUpperCase();
  if (name === undefined) return {};
  if (Object.hasOwn(protocols, name))
    return { protocol: protocols[name as keyof typeof protocols] };
  throw field.problem('not supported: use HTTP, HTTPS, GRPC or GRPCS');
}

function optionsOf(get: Get, lookups: Lookups): Partial<Route> {
  const cookie = get('session-cookie-name').text() ?? 'INGRESSCOOKIE';
  const headers = {
    Host: get('upstream-vhost').text(),
    'X-Forwarded-Prefix': get('x-forwarded-prefix').text(),
  };
  const size = get('proxy-body-size');
  // It nearly always raises nginx's limit, and a route's own limit would refuse streamed uploads.
  if (size.isSet && size.text() !== '0') size.note('ignored: the size of requests is not limited');
  const allowed = get('allowlist-source-range').isSet ? 'allowlist' : 'whitelist';
  return {
    ...protocolOf(get('backend-protocol')),
    basicAuthSecret: basicAuthOf(get, lookups),
    forwardAuth: forwardAuthOf(get, lookups),
    allowedAddresses: listOf(get(`${allowed}-source-range`)),
    rateLimit: rateLimitOf(get),
    redirect: redirectOf(get),
    stickyCookie: get('affinity').choice(['cookie']) === undefined ? '' : cookie,
    requestHeaders: Object.fromEntries(
      Object.entries(headers).flatMap(([name, value]) => (value ? [[name, value]] : [])),
    ),
  };
}

/** Refuses an ingress class, entry point or scheme whose name says that it is not for everyone. */
export function checkClass(field: Field): void {
  if (internal.test(field.text() ?? ''))
    throw field.problem(
      'not supported: one proxy serves all routes to every client: remove it, and name the clients in the annotation nginx.ingress.kubernetes.io/allowlist-source-range',
    );
}

/** What charts add for WebSockets, which work without it. */
const passOn =
  /^(?:|location \/|proxy_(?:http_version|cache_bypass|buffering|\w+_timeout) \S+|proxy_set_header (?:Upgrade|Connection|Host|X-Real-IP|X-Forwarded-(?:For|Host|Port|Proto)) \S+)$/i;

const isPlainSnippet = (key: string, text: string): boolean =>
  key.includes('snippet') &&
  text.split(/[;{}]/).every((one) => passOn.test(one.trim().replaceAll(/\s+/g, ' ')));

function checkRest(key: string, field: Field): void {
  if (field.isEmpty || harmless.test(key) || issuers.test(key)) return;
  const text = field.text() ?? '';
  if (isPlainSnippet(key, text)) return;
  const isOff = /^(?:false|off|none)$/.test(text);
  if (/(?:ingress\.class|\/scheme|entrypoints)$/.test(key)) checkClass(field);
  else if (guards.test(key) && !isOff)
    throw field.problem(
      'not supported, and it may limit who has access: remove it if the application needs no such protection',
    );
  else if (/\/(?:ssl-passthrough|canary)$/.test(key) && !isOff)
    throw field.problem('not supported: remove it');
  else field.note('ignored: routes have no such option');
}

export function readAnnotations(
  { root, annotations }: KubernetesObject,
  lookups: Lookups,
): Annotated {
  const all = root.get('metadata', 'annotations');
  const asked = new Set<string>();
  const get: Get = (name) => {
    const keys = prefixes.map((prefix) => prefix + name);
    const key = keys.find((one) => Object.hasOwn(annotations, one)) ?? name;
    for (const one of keys) if (annotations[one] === annotations[key]) asked.add(one);
    return all.get(key);
  };
  const isForced = get('force-ssl-redirect').boolean() === true;
  const annotated = {
    options: optionsOf(get, lookups),
    redirects: get('ssl-redirect').boolean() === false && !isForced ? false : isForced || undefined,
    isIssued: Object.keys(annotations).some((key) => issuers.test(key)),
    rewrite: get('rewrite-target'),
    isRegex: get('use-regex').boolean() === true,
  };
  changeAll(
    Object.keys(annotations).filter((key) => !asked.has(key)),
    (key) => {
      checkRest(key, all.get(key));
    },
  );
  return annotated;
}
