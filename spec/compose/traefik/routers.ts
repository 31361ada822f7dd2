/** The routes of one Traefik router. */
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex } from '@noble/hashes/utils.js';
import { ClusterError, UsageError } from '#lib';
import { BackendProtocol, Route } from '#proto';
import { portMax } from '../../limits.ts';
import { parseChoice } from '../../scalars/choice.ts';
import { parseInteger } from '../../scalars/integer.ts';
import { parseBoolean } from '../../scalars/key-value.ts';
import { normalPath } from '../../service/route-url.ts';
import { defaultCookie } from '../../service/syntax/route.ts';
import { validateRoute } from '../../validation/service/validate-routes.ts';
import { runningKey } from '../convert/guests.ts';
import type { ComposeProject } from '../model.ts';
import { listOf } from './labels.ts';
import type { Definition, Definitions, Options } from './labels.ts';
import { applyMiddleware, httpsLocation } from './middlewares.ts';
import { parseRule } from './rule.ts';
import { settingsAt } from './settings.ts';
import type { EntryPoint, TraefikSettings } from './settings.ts';

export interface RouterContext {
  readonly project: ComposeProject;
  readonly definitions: Definitions;
  readonly settings: TraefikSettings;
  readonly warn: (message: string) => void;
  /** Collects the contents of secrets for basic auth, by name. */
  readonly secrets: Map<string, string>;
  /** Collects the middlewares in labels that routers name. */
  readonly usedMiddlewares: Set<Definition>;
}

export interface RouterRoute {
  readonly router: Definition;
  /** The Compose service whose tasks answer. */
  readonly key: string;
  readonly route: Route;
  /** The argument of PathPrefix. */
  readonly prefix: string;
  /** Among the routers that match a request, Traefik picks the highest. */
  readonly priority: number;
}

/** Prefixes the errors of `work`. */
export function about<T>(what: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    const isExpected = error instanceof UsageError || error instanceof ClusterError;
    throw isExpected ? new UsageError(`${what}: ${error.message}`) : error;
  }
}

/** The definitions in labels that a reference such as `auth` or `auth@docker` means. */
function named(all: readonly Definition[], reference: string): readonly Definition[] {
  const name = reference.replace(/@(?:docker|swarm)$/, '');
  return all.filter((one) => one.name === name);
}

interface NamedMiddleware {
  readonly name: string;
  readonly options: Options;
}

const middlewaresMax = 100;

/** In the order in which they run, with chains expanded. */
function middlewaresOf(context: RouterContext, names: readonly string[]): NamedMiddleware[] {
  const { definitions, settings } = context;
  const found: NamedMiddleware[] = [];
  let count = 0;
  const add = (name: string, isInShared: boolean): void => {
    if (++count > middlewaresMax)
      throw new UsageError(`more than ${middlewaresMax} middlewares: does a chain contain itself?`);
    const shared =
      settings.middlewares.get(name) ?? settings.middlewares.get(name.replace(/@.*/, ''));
    const own = isInShared && !name.includes('@') ? [] : named(definitions.middlewares, name);
    if (
      new Set(
        own.map(({ options }) =>
          JSON.stringify([...options].map((one) => one.join('=')).toSorted()),
        ),
      ).size > 1
    )
      throw new UsageError(`services define the middleware ${name} differently: rename one`);
    for (const one of own) context.usedMiddlewares.add(one);
    const options = own[0]?.options ?? shared;
    if (options === undefined)
      throw new UsageError(
        `middleware ${name} is not defined in this file, and may be a login: define it in ${settingsAt}.middlewares`,
      );
    const chain = options.size === 1 ? options.get('chain.middlewares') : undefined;
    if (chain === undefined) found.push({ name, options });
    for (const next of listOf(chain)) add(next, options === shared);
  };
  for (const name of names) add(name, false);
  return found;
}

/** The names that by convention stand for ports 80 and 443 on all addresses. */
const usualEntryPoints = new Map<string, EntryPoint>([
  ...['web', 'http'].map((name) => [name, { isPlainHttp: true, middlewares: [] }] as const),
  ...['websecure', 'web-secure', 'https'].map(
    (name) => [name, { isPlainHttp: false, middlewares: [] }] as const,
  ),
]);

/** A router that is on an HTTP and an HTTPS entry point gets HTTPS, to which port 80 redirects. */
function entryPointOf({ settings, warn }: RouterContext, router: Definition): EntryPoint {
  const { options } = router;
  const given = listOf(options.get('entrypoints'));
  const all = (given.length > 0 ? given : [...settings.entryPoints.keys()]).map((name) => {
    const found = settings.entryPoints.get(name) ?? usualEntryPoints.get(name);
    if (found !== undefined) return found;
    throw new UsageError(
      `entry point ${name} may be private, whereas routes are served on ports 80 and 443: define it in ${settingsAt}.entrypoints`,
    );
  });
  const secure = all.filter(({ isPlainHttp }) => !isPlainHttp);
  const isPlainHttp = given.length > 0 && secure.length === 0;
  const hasTls =
    [...options.keys()].some((name) => name.startsWith('tls.')) ||
    parseBoolean('tls', options.get('tls') ?? 'false');
  if (isPlainHttp && hasTls)
    throw new UsageError('it has TLS on an HTTP entry point: use the entry point websecure');
  if (!isPlainHttp && !hasTls && (all.length === 0 || secure.length < all.length))
    warn(
      `${router.at}: router ${router.name}: HTTP is redirected to HTTPS, whereas Traefik would serve it: for plain HTTP, name only the entry point web`,
    );
  const chosen = secure.length > 0 ? secure : all;
  if (new Set(chosen.map(({ middlewares }) => middlewares.join())).size > 1)
    throw new UsageError('its entry points have different middlewares: name only one of them');
  return { isPlainHttp, middlewares: chosen[0]?.middlewares ?? [] };
}

/** Traefik would also look at the image, which is not known here. */
function impliedPort({ project }: RouterContext, key: string): number {
  const { expose = [], ports = [] } = project.services[key] ?? {};
  const [port, second] = new Set([
    ...expose.flatMap((text) => (text.endsWith('/udp') ? [] : Number(text.replace('/tcp', '')))),
    ...ports.flatMap(({ protocol, target }) => (protocol === 'tcp' ? target : [])),
  ]);
  if (port !== undefined && port > 0 && second === undefined) return port;
  throw new UsageError(
    `the port is not known: add the label traefik.http.services.${key}.loadbalancer.server.port=PORT`,
  );
}

const schemes = {
  http: BackendProtocol.HTTP,
  https: BackendProtocol.HTTPS,
  h2c: BackendProtocol.H2C,
};
const cookie = 'loadbalancer.sticky.cookie';
const serviceOptions =
  /^loadbalancer\.(?:server\.(?:port|scheme)|sticky(?:\.cookie(?:\.(?:name|secure|httponly))?)?)$/;

function serviceOf({ definitions }: RouterContext, router: Definition): Definition {
  const reference = router.options.get('service');
  const [found, second] =
    reference === undefined
      ? definitions.services.filter(({ key }) => key === router.key)
      : named(definitions.services, reference);
  if (second !== undefined)
    throw new UsageError(
      reference === undefined
        ? 'there are several services: name one in its label service'
        : `${found?.key} and ${second.key} both define the service ${reference}, but a route has one: rename one`,
    );
  if (found !== undefined) return found;
  if (reference?.endsWith('@internal') === true)
    throw new UsageError(`${reference} is a part of Traefik itself: remove the router`);
  if (reference !== undefined)
    throw new UsageError(
      `service ${reference} is not defined in this file: add the label traefik.http.services.${reference.replace(/@.*/, '')}.loadbalancer.server.port=PORT`,
    );
  return { ...router, options: new Map() };
}

/** The Compose service that a router leads to, and how to talk to it. */
function targetOf(context: RouterContext, router: Definition): readonly [string, Partial<Route>] {
  const { name, key, at, options } = serviceOf(context, router);
  for (const [option, value] of options) {
    if (serviceOptions.test(option) || `${option}=${value}` === 'loadbalancer.passhostheader=true')
      continue;
    if (!/^loadbalancer\.(?!server\.url)/.test(option))
      throw new UsageError(`${option} of service ${name} is not supported`);
    context.warn(`${at}: traefik.http.services.${name}.${option} is ignored`);
  }
  const running = runningKey(context.project, key);
  const mode = context.project.services[running]?.network_mode;
  if (mode === 'host' || mode === 'none')
    throw new UsageError(`routes cannot reach a service with network_mode ${mode}: remove that`);
  const port = options.get('loadbalancer.server.port');
  const scheme = options.get('loadbalancer.server.scheme') ?? 'http';
  const isSticky = [...options].some(
    ([option, value]) =>
      option.startsWith(`${cookie}.`) ||
      (option.includes('.sticky') && parseBoolean(option, value)),
  );
  if (scheme === 'https')
    context.warn(`${at}: service ${name}: the certificates of its tasks are not verified`);
  const isOff = (flag: string): boolean =>
    !parseBoolean(flag, options.get(`${cookie}.${flag}`) ?? 'false');
  if (isSticky && (isOff('httponly') || isOff('secure')))
    context.warn(`${at}: service ${name}: its cookie is always HttpOnly, and Secure with HTTPS`);
  const target = {
    targetPort:
      port === undefined ? impliedPort(context, key) : parseInteger('port', port, 1, portMax),
    protocol: parseChoice('scheme', scheme, schemes),
    stickyCookie: isSticky ? (options.get(`${cookie}.name`) ?? defaultCookie) : '',
  };
  return [running, target];
}

/** The cluster gets the certificates by itself. */
const routerOptions =
  /^(?:rule|rulesyntax|entrypoints|middlewares|service|priority|tls|tls\.certresolver|tls\.domains\[\d+\]\.(?:main|sans))$/;

function checkOptions({ warn }: RouterContext, { name, at, options }: Definition): void {
  for (const [option, value] of options)
    if (option.startsWith('observability.'))
      warn(`${at}: traefik.http.routers.${name}.${option} is ignored`);
    else if (option === 'tls.options') {
      if (value !== 'default')
        throw new UsageError('tls.options may require client certificates, which routes cannot');
    } else if (!routerOptions.test(option))
      throw new UsageError(`its label ${option} is not supported: correct or remove it`);
}

/** The same for each deployment, and short enough for a stack of any name. */
function secretName(stack: string, middleware: string): string {
  const name = `${stack}_traefik-${middleware.replace(/@(?:docker|swarm)$/, '')}`;
  if (/^[\w-]{0,63}[a-z\d]$/.test(name)) return name;
  const digest = bytesToHex(sha256(new TextEncoder().encode(name)));
  return `${name.replaceAll(/[^\w-]/g, '-').slice(0, 55)}-${digest.slice(0, 8)}`;
}

/** Those after a redirect never run. */
function withMiddlewares(
  context: RouterContext,
  router: Definition,
  middlewares: readonly NamedMiddleware[],
  start: Route,
): Route {
  let route = start;
  for (const { name, options } of middlewares) {
    const warn = (message: string): void => {
      context.warn(`${router.at}: middleware ${name}: ${message}`);
    };
    const addSecret = (content: string): string => {
      const secret = secretName(context.project.name, name);
      if ((context.secrets.get(secret) ?? content) !== content)
        throw new UsageError('it is defined twice with different users: rename one');
      context.secrets.set(secret, content);
      return secret;
    };
    const use = { route, warn, addSecret };
    route = about(`middleware ${name}`, () => applyMiddleware(options, use));
    if (route.redirect !== undefined) break;
  }
  return route;
}

export const isHttpsRedirect = (route: Route): boolean =>
  route.isPlainHttp && route.redirect?.location === httpsLocation(route);

/** Throws a usage error if routes cannot do what the router does. */
export function routesOfRouter(context: RouterContext, router: Definition): readonly RouterRoute[] {
  const { options } = router;
  checkOptions(context, router);
  const rule = options.get('rule');
  if (rule === undefined) throw new UsageError('it has no rule: add one, or correct its name');
  const { isPlainHttp, middlewares: first } = entryPointOf(context, router);
  const middlewares = middlewaresOf(context, [...first, ...listOf(options.get('middlewares'))]);
  const priority =
    parseInteger('priority', options.get('priority') ?? '0', Number.MIN_SAFE_INTEGER) ||
    rule.length;
  return parseRule(rule).map(({ host, prefix }) => {
    const start = Route.create({ host, path: normalPath(prefix), isPlainHttp });
    const changed = withMiddlewares(context, router, middlewares, start);
    const [key, target] =
      changed.redirect === undefined
        ? targetOf(context, router)
        : [runningKey(context.project, router.key), {}];
    const route = { ...changed, ...target };
    if (!isHttpsRedirect(route)) validateRoute('', route);
    return { router, key, route, prefix, priority };
  });
}
