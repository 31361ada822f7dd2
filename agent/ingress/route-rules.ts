/**
 * The options of a route as lines of an HAProxy backend. Pure. The route has passed `routeError`, and its text is encoded
 * on top of that: as `\xNN` escapes where HAProxy takes a word as it is, and in hexadecimal or Base64 where it would
 * interpret it.
 */
import { hashVerifier } from '#proto';
import type { ForwardAuth, RateLimit, Redirect, Route } from '#proto';
import { normalizePath, parseAuthUrl, parseSubnet } from './route-checks.ts';

/** Stands for the name of the backend, which is a digest of these lines. */
export const ownName = '<backend>';

/** A body without a declared length is measured in the proxy's buffer, which must hold it and the headers. */
const measuredBodyBytesMax = 8_192;
const measuredHeaderBytesMax = 12_000;
/** Per client in 10 s. Verifying a password takes milliseconds, in which a thread serves nobody else. */
const failedLoginsMax = 10;

const hex = (text: string): string => Buffer.from(text).toString('hex');
const word = (text: string): string =>
  text.replaceAll(/[^\w-]+/g, (part) => hex(part).replaceAll(/../g, String.raw`\x$&`));
const sample = (text: string): string => `str(${Buffer.from(text).toString('base64')}),b64dec`;
const refuse = (status: number, text: string, more = ''): string =>
  `http-request return status ${status} content-type text/plain string "${text}\\n"${more}`;

/** A condition: the path has a % without two digits, which servers read in different ways. */
export const hasBadEscape = "{ path -m reg '%(.?$|[^0-9A-Fa-f]|.[^0-9A-Fa-f])' }";

/** Lines that define an ACL. Invalid subnets are left out. */
export const subnetAcl = (name: string, fetch: string, subnets: readonly string[]): string[] =>
  subnets
    .flatMap((text) => parseSubnet(text) ?? [])
    .map((one) => `acl ${name} ${fetch} -m ip ${one}`);

export interface RuleInputs {
  readonly route: Route;
  readonly users: Readonly<Record<string, string>>;
  /** The backend that forward auth asks. */
  readonly authBackend: string;
  /** Hexadecimal. */
  readonly cookieKey: string;
}

/** Empty for a route without options. */
export function routeRules({ route, users, authBackend, cookieKey }: RuleInputs): string[] {
  const { allowedAddresses, rateLimit, bodyBytesMax, forwardAuth, redirect, stickyCookie } = route;
  const logins = Object.entries(users).toSorted(([a], [b]) => (a < b ? -1 : 1));
  const hasLogin = route.basicAuthSecret !== '' || logins.length > 0;
  const rules: string[] = [];
  if (allowedAddresses.length > 0)
    rules.push(
      ...subnetAcl('allowed', 'var(txn.client)', allowedAddresses),
      `${refuse(403, 'Forbidden')} unless allowed`,
    );
  if (rateLimit !== undefined) rules.push(...rateRules(rateLimit));
  if (hasLogin) rules.push(...loginRules(logins));
  if (forwardAuth !== undefined) rules.push(...forwardAuthRules(forwardAuth, authBackend));
  if (bodyBytesMax > 0) rules.push(...sizeRules(bodyBytesMax));
  if (route.stripPrefix !== '') rules.push(...stripRules(normalizePath(route.stripPrefix)));
  if (redirect !== undefined) rules.push(...redirectRules(redirect));
  rules.push(
    ...spellingRules(Object.keys(route.requestHeaders)),
    ...headerRules('http-request', route.requestHeaders),
    ...headerRules('http-after-response', route.responseHeaders),
  );
  if (stickyCookie !== '')
    rules.push(
      `cookie ${word(stickyCookie)} insert indirect nocache dynamic httponly${route.isPlainHttp ? '' : ' secure'}`,
      `dynamic-cookie-key ${cookieKey}`,
    );
  return rules;
}

/** The users whose hashes crypt(3) verifies, as lines of a `userlist` with the name of the backend. */
export const userLines = (users: Readonly<Record<string, string>>): string[] =>
  Object.entries(users)
    .filter(([, hash]) => hashVerifier(hash) === 'crypt')
    .map(([user, hash]) => `user ${word(user)} password ${word(hash)}`)
    .toSorted();

/** Refused requests do not count, so a client that is too fast still gets its share. */
const rateRules = ({ requests, periodMs }: RateLimit): string[] => [
  `stick-table type ipv6 size 100k expire ${2 * periodMs - 1}ms store gpc0_rate(${periodMs}ms)`,
  'http-request track-sc0 var(txn.client)',
  `${refuse(429, 'Too many requests', ` hdr retry-after ${Math.ceil(periodMs / 1_000)}`)} unless { sc0_gpc0_rate lt ${requests} }`,
  'http-request sc-inc-gpc0(0)',
];

/** A successful login is remembered by its digest, so that the slow hash is not computed for each request. */
function loginRules(logins: readonly (readonly [string, string])[]): string[] {
  const ofLua = logins.filter(([, hash]) => hashVerifier(hash) === 'lua');
  const challenge = refuse(
    401,
    'Unauthorized',
    ` hdr www-authenticate 'Basic realm="Restricted", charset="UTF-8"'`,
  );
  return [
    'acl logged_in var(txn.logged_in) -m found',
    `${challenge} unless { req.fhdr_cnt(authorization) eq 1 }`,
    `http-request set-var(txn.login) req.fhdr(authorization),concat(${ownName}),sha2(256),hex`,
    'http-request set-var(txn.logged_in) bool(1) if { var(txn.login),table_gpt0(logins) eq 1 }',
    'http-request track-sc2 var(txn.client) table failed_logins unless logged_in',
    `${refuse(429, 'Too many failed logins', ' hdr retry-after 10')} if !logged_in { sc2_gpc0_rate ge ${failedLoginsMax} }`,
    ...(ofLua.length < logins.length
      ? [`http-request set-var(txn.logged_in) bool(1) if !logged_in { http_auth(${ownName}) }`]
      : []),
    ...ofLua.map(
      ([user, hash]) =>
        `http-request lua.verify_password ${hex(hash)} if !logged_in { http_auth_user,hex,lower -m str ${hex(user)} }`,
    ),
    'http-request sc-inc-gpc0(2) unless logged_in',
    `${challenge} unless logged_in`,
    'http-request track-sc1 var(txn.login) table logins',
    'http-request sc-set-gpt0(1) 1',
  ];
}

/** HAProxy goes on after an error in Lua, so the second rule decides. */
const forwardAuthRules = ({ url, responseHeaders }: ForwardAuth, backend: string): string[] => [
  // The server may have rules for paths, so it and the task get the same normal form.
  `${refuse(400, 'Invalid name or path')} if ${hasBadEscape}`,
  'http-request set-path %[var(txn.path)]',
  `http-request lua.forward_auth ${backend} ${hex(parseAuthUrl(url)?.plain ?? '')} ${hex(` ${responseHeaders.join(' ').toLowerCase()}`)}`,
  `${refuse(503, 'The authentication server does not answer')} unless { var(txn.admitted) -m found }`,
];

function sizeRules(bytesMax: number): string[] {
  const tooLarge = refuse(413, 'The request body is too large');
  const noLength = refuse(411, 'This request needs a Content-Length');
  return [
    'acl has_length req.hdr(content-length) -m found',
    `${tooLarge} if { req.hdr_val(content-length) gt ${bytesMax} }`,
    `${noLength} if !has_length { req.hdrs,length gt ${measuredHeaderBytesMax} }`,
    `http-request wait-for-body time 30s at-least ${measuredBodyBytesMax} unless has_length`,
    `${tooLarge} if !has_length { req.body_len gt ${bytesMax} }`,
    `${noLength} if !has_length { req.body_len ge ${measuredBodyBytesMax} }`,
  ];
}

const stripRules = (prefix: string): string[] => [
  `acl has_prefix var(txn.path),concat(/),hex,lower -m beg ${hex(`${prefix}/`)}`,
  `http-request set-header x-forwarded-prefix %[${sample(prefix)}] if has_prefix`,
  // The rest keeps its spelling if it can.
  `acl has_plain_prefix path,concat(/),hex,lower -m beg ${hex(`${prefix}/`)}`,
  'http-request set-path %[var(txn.path)] if has_prefix !has_plain_prefix || has_prefix { var(txn.has_dots) -m found }',
  `http-request set-path /%[path,regsub(^.{${prefix.length}}/?,)] if has_prefix`,
];

/** 307 and 308 keep the method and the body. */
function redirectRules({ location, keepsPath, isPermanent }: Redirect): string[] {
  const target = keepsPath
    ? `%[${sample(location.replace(/\/$/, ''))}]%[pathq]`
    : `%[${sample(location)}]`;
  return [
    `http-request redirect location ${target} code ${isPermanent ? 301 : 302} if METH_GET`,
    `http-request redirect location ${target} code ${isPermanent ? 308 : 307}`,
  ];
}

/** CGI and its heirs read X_User and X.User as X-User, so a client could supply a header that the route controls. */
const spellingRules = (names: readonly string[]): string[] =>
  names
    .filter((name) => /[^a-z\d]/i.test(name))
    .map((name) => name.toLowerCase().replaceAll(/[^a-z\d]/g, '[^a-z0-9]'))
    .map((pattern) => `http-request del-header '^${pattern}$' -m reg`)
    .toSorted();

const headerRules = (phase: string, headers: Readonly<Record<string, string>>): string[] =>
  Object.entries(headers)
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, value]) =>
      value === ''
        ? `${phase} del-header ${word(name)}`
        : `${phase} set-header ${word(name)} %[${sample(value)}]`,
    );
