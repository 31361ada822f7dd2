/** Traefik's middlewares as options of a route. Anything unknown is refused: it may be what protects the service. */
import { bitsOf, cidrAt, formatCidr, parseIpAddress, UsageError } from '#lib';
import { hashVerifier } from '#proto';
import type { Route } from '#proto';
import { parseDuration } from '../../scalars/duration.ts';
import { parseInteger } from '../../scalars/integer.ts';
import { parseBoolean } from '../../scalars/key-value.ts';
import { normalPath } from '../../service/route-url.ts';
import { listOf } from './labels.ts';
import type { Options } from './labels.ts';

/** Where a middleware is applied. */
export interface Use {
  readonly route: Route;
  readonly warn: (message: string) => void;
  /** Adds a secret with this content to the stack, and returns its name. */
  readonly addSecret: (content: string) => string;
}

/** Hands out each option once, so that those which nobody has understood remain. */
class Reader {
  readonly left: Map<string, string>;

  constructor(options: Iterable<readonly [string, string]>) {
    this.left = new Map(options);
  }

  text(name: string): string | undefined {
    const value = this.left.get(name);
    this.left.delete(name);
    return value;
  }

  isOn(name: string): boolean {
    return parseBoolean(name, this.text(name) ?? 'false');
  }

  count(name: string): number {
    return parseInteger(name, this.text(name) ?? '0', 0);
  }

  /** The options under `prefix`, by the rest of their names. */
  under(prefix: string): readonly (readonly [string, string])[] {
    const names = [...this.left.keys()].filter((name) => name.startsWith(prefix));
    return names.map((name) => [name.slice(prefix.length), this.text(name) ?? '']);
  }
}

type Middleware = (options: Reader, use: Use) => Partial<Route>;
type Headers = Route['requestHeaders'];

/** Later ones replace earlier ones, whatever their case. */
const headersOf = (...lists: readonly (readonly (readonly [string, string])[])[]): Headers =>
  Object.fromEntries(new Map(lists.flat().map((one) => [one[0].toLowerCase(), one])).values());

/** Where an HTTP route sends clients to reach the same URL with HTTPS. */
export const httpsLocation = ({ host }: Route): string => `https://${host}`;

const toHttps = (route: Route, isPermanent: boolean): Partial<Route> =>
  route.isPlainHttp
    ? { redirect: { location: httpsLocation(route), keepsPath: true, isPermanent } }
    : {};

const redirectScheme: Middleware = (options, { route }) => {
  if (options.text('scheme') !== 'https' || (options.text('port') ?? '443') !== '443')
    throw new UsageError('only redirects to https on port 443 are supported');
  return toHttps(route, options.isOn('permanent'));
};

/** Only the redirect of a whole name, such as from www.example.com to example.com. */
const redirectRegex: Middleware = (options, { route }) => {
  const regex = (options.text('regex') ?? '').replaceAll(/\\(?=[./])/g, '');
  const [, scheme, host, slash] =
    /^\^?(https?|https\?):\/\/([a-z\d.-]+)(\/?)\(\.\*\)\$?$/.exec(regex) ?? [];
  const [, location, newSlash] =
    /^(https?:\/\/[^$]*?)(\/?)\$(?:1|\{1\})$/.exec(options.text('replacement') ?? '') ?? [];
  const isPermanent = options.isOn('permanent');
  if (host === undefined || location === undefined || slash !== newSlash || route.host[0] === '*')
    throw new UsageError(
      'only ^https?://HOST/(.*) to URL/${1} is supported: write a route with redirect=URL',
    );
  const isMatched =
    host === route.host && (scheme === 'https?' || (scheme === 'http') === route.isPlainHttp);
  return isMatched ? { redirect: { location, keepsPath: true, isPermanent } } : {};
};

const basicAuth: Middleware = (options, { route, warn, addSecret }) => {
  if (options.text('usersfile') !== undefined)
    throw new UsageError(
      'usersFile is not supported: put the file in a secret, and set secret=NAME',
    );
  const secret = options.text('secret');
  const users = listOf(options.text('users'));
  // The users are not repeated: one may have a password in place of its hash.
  const isValid = (line: string): boolean =>
    hashVerifier(/^[^:#]+:(.*)$/.exec(line)?.[1] ?? '') !== undefined;
  if (secret === '' || (secret === undefined) === (users.length === 0) || !users.every(isValid))
    throw new UsageError(
      "users must be USER:HASH as 'htpasswd -nB USER' prints it, with each $ doubled in a Compose file",
    );
  if (options.text('realm') !== undefined) warn('realm is ignored');
  const removed = options.isOn('removeheader') ? [['Authorization', ''] as const] : [];
  return {
    basicAuthSecret: secret ?? addSecret(`${users.join('\n')}\n`),
    requestHeaders: headersOf(Object.entries(route.requestHeaders), removed),
  };
};

const forwardAuth: Middleware = (options, { route, warn }) => {
  if (route.stripPrefix !== '')
    throw new UsageError('its server would see the path with its prefix: put stripPrefix after it');
  if (options.isOn('trustforwardheader'))
    warn(
      "trustForwardHeader is ignored: X-Forwarded headers are believed only from the addresses in 'tsctl cluster update --ingress-trusted-proxies'",
    );
  if (Object.keys(route.requestHeaders).length > 0)
    warn('its server gets the request before the headers of earlier middlewares are changed');
  const names = listOf(options.text('authresponseheaders'));
  const copied = new Map(names.map((name) => [name.toLowerCase(), name]));
  const kept = Object.entries(route.requestHeaders).filter(
    ([name]) => !copied.has(name.toLowerCase()),
  );
  return {
    forwardAuth: { url: options.text('address') ?? '', responseHeaders: [...copied.values()] },
    requestHeaders: Object.fromEntries(kept),
  };
};

/** Traefik ignores host bits. */
function subnetOf(text: string): string {
  const [, start = '', length] = /^(.*)\/(\d{1,3})$/.exec(text) ?? [];
  const address = parseIpAddress(start);
  if (address === undefined || Number(length) > bitsOf(address.family)) return text;
  return formatCidr(cidrAt(address, Number(length)));
}

const ipAllowList: Middleware = (options) => {
  const allowedAddresses = listOf(options.text('sourcerange')).map(subnetOf);
  if (allowedAddresses.length === 0) throw new UsageError('sourceRange is empty: add an address');
  return { allowedAddresses };
};

/** A burst above the average lengthens the period, which keeps both. */
const rateLimit: Middleware = (options, { warn }) => {
  const average = options.count('average');
  const requests = Math.max(average, options.count('burst'));
  const period = options.text('period') ?? '1';
  const periodMs = parseDuration('period', /^\d+$/.test(period) ? `${period}s` : period);
  if (average === 0) return {};
  const limit = { requests, periodMs: Math.round((periodMs * requests) / average) };
  warn(
    `each node admits ${requests} requests of a client in ${limit.periodMs / 1_000}s, also all at once`,
  );
  return { rateLimit: limit };
};

const buffering: Middleware = (options, { warn }) => {
  const bodyBytesMax = options.count('maxrequestbodybytes');
  const others = options.under('').map(([name]) => name);
  if (others.length > 0) warn(`${others.join(', ')} ignored: bodies are streamed`);
  if (bodyBytesMax === 0) return {};
  warn(
    'bodies are not buffered, so one of 8 KiB or more without Content-Length gets status 411: remove maxRequestBodyBytes if clients stream uploads',
  );
  return { bodyBytesMax };
};

const stripPrefix: Middleware = (options, { route, warn }) => {
  if (!parseBoolean('forceslash', options.text('forceslash') ?? 'true'))
    warn('forceSlash=false is ignored: the remaining path always begins with /');
  const prefixes = listOf(options.text('prefixes')).map(normalPath);
  const isInside = (path: string, prefix: string): boolean => `${path}/`.startsWith(`${prefix}/`);
  const [first = '', second] = prefixes.filter(
    (prefix) => isInside(route.path, prefix) || isInside(prefix, route.path),
  );
  if (second !== undefined && !isInside(route.path, first))
    throw new UsageError('a route strips one prefix: give each its own PathPrefix');
  if (!isInside(route.path, first))
    warn(`it strips ${first} from ${first}/x, but not from ${first}x`);
  return first === '' ? {} : { stripPrefix: first };
};

/** Options that switch a header on. */
const switchedHeaders = {
  framedeny: ['X-Frame-Options', 'DENY'],
  contenttypenosniff: ['X-Content-Type-Options', 'nosniff'],
  browserxssfilter: ['X-XSS-Protection', '1; mode=block'],
} as const;

/** Options that are the value of a header. */
const valueHeaders = {
  customframeoptionsvalue: 'X-Frame-Options',
  custombrowserxssvalue: 'X-XSS-Protection',
  contentsecuritypolicy: 'Content-Security-Policy',
  contentsecuritypolicyreportonly: 'Content-Security-Policy-Report-Only',
  referrerpolicy: 'Referrer-Policy',
  permissionspolicy: 'Permissions-Policy',
  featurepolicy: 'Feature-Policy',
};

const headers: Middleware = (options, { route }) => {
  const added: (readonly [string, string])[] = [];
  for (const [name, header] of Object.entries(switchedHeaders))
    if (options.isOn(name)) added.push(header);
  for (const [name, header] of Object.entries(valueHeaders)) {
    const value = options.text(name) ?? '';
    if (value !== '') added.push([header, value]);
  }
  const seconds = options.count('stsseconds');
  const subdomains = options.isOn('stsincludesubdomains') ? '; includeSubDomains' : '';
  const preload = options.isOn('stspreload') ? '; preload' : '';
  if ((options.isOn('forcestsheader') || !route.isPlainHttp) && seconds > 0)
    added.push(['Strict-Transport-Security', `max-age=${seconds}${subdomains}${preload}`]);
  const request = options.under('customrequestheaders.');
  const response = options.under('customresponseheaders.');
  return {
    ...(options.isOn('sslredirect') ? toHttps(route, true) : {}),
    requestHeaders: headersOf(Object.entries(route.requestHeaders), request),
    // Responses pass the middlewares in reverse.
    responseHeaders: headersOf(added, response, Object.entries(route.responseHeaders)),
  };
};

/** For those that change neither who may ask nor what is answered. */
const ignored =
  (why: string): Middleware =>
  (options, { warn }) => {
    options.under('');
    warn(`ignored: ${why}`);
    return {};
  };

const types: ReadonlyMap<string, Middleware> = new Map(
  Object.entries({
    basicauth: basicAuth,
    buffering,
    compress: ignored('proxies do not compress'),
    forwardauth: forwardAuth,
    headers,
    ipallowlist: ipAllowList,
    ipwhitelist: ipAllowList,
    ratelimit: rateLimit,
    redirectregex: redirectRegex,
    redirectscheme: redirectScheme,
    retry: ignored('proxies retry by themselves where that is safe'),
    stripprefix: stripPrefix,
  }),
);

/** A second value would replace the first, whereas Traefik applies both. */
const single = [
  ...(['basicAuthSecret', 'forwardAuth', 'allowedAddresses'] as const),
  ...(['rateLimit', 'bodyBytesMax', 'stripPrefix'] as const),
];

const isSet = (value: Route[keyof Route]): boolean =>
  Array.isArray(value) ? value.length > 0 : Boolean(value);

/** Not for chains. Without options, it does nothing. */
export function applyMiddleware(options: Options, use: Use): Route {
  const [type, second] = new Set([...options.keys()].map((name) => name.split('.')[0] ?? ''));
  if (type === undefined) return use.route;
  if (second !== undefined) throw new UsageError(`it is both ${type} and ${second}: use a chain`);
  const middleware = types.get(type);
  if (middleware === undefined) throw new UsageError(`the type ${type} is not supported`);
  const reader = new Reader(
    [...options].flatMap(([name, value]) =>
      name === type ? [] : [[name.slice(type.length + 1), value] as const],
    ),
  );
  const change = middleware(reader, use);
  const [unknown] = reader.left.keys();
  if (unknown !== undefined) throw new UsageError(`${type}.${unknown} is not supported`);
  if (single.some((field) => field in change && isSet(use.route[field])))
    throw new UsageError(`a route can have only one ${type}: merge them`);
  return { ...use.route, ...change };
}
