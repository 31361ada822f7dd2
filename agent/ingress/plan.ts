/** What HAProxy should serve, from the cluster's state. Pure. */
import { formatIpAddress, parseIpAddress } from '#lib';
import { BackendProtocol } from '#proto';
import type {
  Endpoint,
  GatewayTarget,
  HostProblem,
  Route,
  RoutedService,
  ServedCertificate,
  ServedRoute,
} from '#proto';
import { bundleOf, planCertificates } from './certificates.ts';
import type { Bundle, PlannedCertificate } from './certificates.ts';
import { gatewayRules } from './gateway-rules.ts';
import { holdingPrefix, holdingRules, isHolding, withHold } from './hold-rules.ts';
import { certificateProblem, routeProblem } from './problems.ts';
import type { ProxyState } from './proxy-port.ts';
import {
  isGuarded,
  isHost,
  isPath,
  normalizePath,
  parseAuthUrl,
  routeError,
} from './route-checks.ts';
import { routeRules, userLines } from './route-rules.ts';

/** The tasks of a service at one port, behind one set of rules. */
interface BackendSpec {
  /** A digest of the rest: a route never reaches tasks through the rules of another route, or through its older ones. */
  readonly name: string;
  /** Empty for the HTTP API, and for a server of forward auth outside the cluster. */
  readonly serviceId: string;
  /** 0 = no tasks. */
  readonly port: number;
  readonly protocol: BackendProtocol;
  readonly rules: readonly string[];
  readonly users: readonly string[];
}

export interface PlannedServer {
  /** Address and options, as in a `server` line. */
  readonly target: string;
  readonly weight: number;
}

export interface PlannedBackend extends BackendSpec {
  /** The serving tasks, by "TASK:ADDRESS". */
  readonly servers: ReadonlyMap<string, PlannedServer>;
}

/** Where the requests for a prefix of URLs go. */
export interface Target {
  /** A planned backend, or one of `fixedBackends`. */
  readonly backend: string;
  /** Other spellings of the path must not lead around a guarded route of this host. */
  readonly isChecked: boolean;
}

export interface Plan {
  readonly backends: ReadonlyMap<string, PlannedBackend>;
  /** By "SCHEME://HOST/PATH/", and by `looseKey`. */
  readonly targets: ReadonlyMap<string, Target>;
  readonly certificates: ReadonlyMap<string, PlannedCertificate>;
  readonly acmeThumbprint: string;
  readonly lostTaskIds: ReadonlySet<string>;
  readonly problems: readonly HostProblem[];
}

/** They answer 404, 503, and with a redirect to HTTPS. */
export const fixedBackends = { none: 'none', closed: 'closed', toHttps: 'to_https' } as const;

export const taskOfServer = (server: string): string => server.split(':')[0] ?? '';

const weightMax = 256;
/** Shorter than the timeout in auth.lua, after which HAProxy would ask again. */
const authTimeout = 'timeout server 10s';
const protocolOptions: Readonly<Record<number, string>> = {
  [BackendProtocol.H2C]: ' proto h2',
  [BackendProtocol.HTTPS]: ' ssl verify none alpn h2,http/1.1 sni req.hdr(host),field(1,:)',
};
/**
 * Before HAProxy 3.0, a server that is added without these reuses no connections. Each delay closes half of the unused
 * ones, so the last goes within a second: before the task closes it, which could lose a request that cannot be repeated.
 */
const poolOptions = 'pool-max-conn 1000 pool-purge-delay 50ms';

interface CompiledRoute {
  readonly route: Route;
  /** Normalized; undefined if the name or path is invalid. */
  readonly path: string | undefined;
  /** The route's own comes first. Empty with `error`. */
  readonly backends: readonly BackendSpec[];
  readonly error?: string;
}

/** Remembers what it has derived from each object of the state. */
export class Planner {
  readonly #digest: (text: string) => string;
  readonly #directory: string;
  readonly #bundles = new WeakMap<ServedCertificate, Bundle | string>();
  #routes = new WeakMap<RoutedService, readonly CompiledRoute[]>();
  #cookieKey = '';
  /** By service: the holding backends of its last update. They stay for the requests that still wait when it ends. */
  #holding = new Map<string, readonly BackendSpec[]>();

  /** `digest`: a cryptographic hash in hexadecimal. `directory`: of the proxy's files. */
  constructor(digest: (text: string) => string, directory: string) {
    this.#directory = directory;
    this.#digest = digest;
  }

  /** `rejected`: why HAProxy has refused backends, by name. Their routes answer 503. */
  plan(state: ProxyState, rejected: ReadonlyMap<string, string>): Plan {
    const { cookieKey = '', acmeThumbprint = '' } = state.settings ?? {};
    if (cookieKey !== this.#cookieKey) this.#routes = new WeakMap();
    this.#cookieKey = cookieKey;
    const problems: HostProblem[] = [];
    const specs = new Map<string, BackendSpec>();
    const claims: Claim[] = [];
    const earlier = this.#holding;
    this.#holding = new Map();
    for (const service of state.services) {
      const compiled = this.#routes.getOrInsertComputed(service, () => this.#compileAll(service));
      const holding =
        service.holdMs > 0
          ? compiled.flatMap(({ backends }) => backends.filter(({ name }) => isHolding(name)))
          : earlier.get(service.serviceId);
      if (holding !== undefined) this.#holding.set(service.serviceId, holding);
      for (const spec of holding ?? []) if (!rejected.has(spec.name)) specs.set(spec.name, spec);
      // Its requests would reach the same tasks through a shorter path.
      const unguarded = compiled.filter(
        ({ route, path }) => path === undefined && isGuarded(route),
      );
      for (const { route, path, backends, error: ownError } of compiled) {
        const error = ownError ?? backends.map(({ name }) => rejected.get(name)).find(Boolean);
        if (error !== undefined) problems.push(routeProblem(route, error));
        if (path === undefined) continue;
        const isClosed =
          error !== undefined || unguarded.some((one) => one.route.host === route.host);
        if (!isClosed) for (const spec of backends) specs.set(spec.name, spec);
        claims.push({
          route,
          path,
          backend: (isClosed ? undefined : backends[0]?.name) ?? fixedBackends.closed,
        });
      }
    }
    const bundles = new Map<string, Bundle>();
    for (const one of state.certificates) {
      const bundle = this.#bundles.getOrInsertComputed(one, () => bundleOf(one, this.#digest));
      if (typeof bundle === 'string') problems.push(certificateProblem(one.host, bundle));
      else bundles.set(one.host, bundle);
    }
    return {
      backends: withServers(specs, state),
      targets: planTargets(claims, problems),
      certificates: planCertificates(bundles, this.#digest),
      acmeThumbprint: /^[\w-]{1,128}$/.test(acmeThumbprint) ? acmeThumbprint : '',
      lostTaskIds: new Set(
        state.endpoints.filter(({ isLost }) => isLost).map(({ taskId }) => taskId),
      ),
      problems,
    };
  }

  #compileGateway(gateway: GatewayTarget, route: Route): CompiledRoute {
    const path = isHost(route.host) ? '' : undefined;
    const rules = gatewayRules(gateway, route.targetPort, this.#directory);
    if (rules === undefined) return { route, path, backends: [], error: 'its key is invalid' };
    const spec = { serviceId: '', port: 0, protocol: route.protocol, rules, users: [] };
    // HAProxy reads the roots only when it loads the backend.
    return { route, path, backends: [this.#named(spec, gateway.caPem.toHex())] };
  }

  #compileAll(service: RoutedService): CompiledRoute[] {
    const { routes, gateway } = service;
    if (gateway !== undefined)
      return routes.flatMap(({ route }) => (route ? [this.#compileGateway(gateway, route)] : []));
    return routes.flatMap((served) =>
      served.route === undefined ? [] : [this.#compile(service, served.route, served)],
    );
  }

  #compile(
    { serviceId, isAutoscaled, holdMs }: RoutedService,
    route: Route,
    served: ServedRoute,
  ): CompiledRoute {
    const path = isHost(route.host) && isPath(route.path) ? normalizePath(route.path) : undefined;
    const error = routeError(route, served);
    if (error !== undefined) return { route, path, backends: [], error };
    const auth = this.#authBackend(route, served);
    const { users } = served;
    const cookieKey = route.stickyCookie === '' ? '' : this.#digest(this.#cookieKey);
    const rules = routeRules({ route, users, authBackend: auth?.name ?? '', cookieKey });
    const port = route.redirect === undefined ? route.targetPort : 0;
    // Each route counts its own rate.
    const scope = route.rateLimit === undefined ? '' : `${route.host}${path}`;
    const tasks = { serviceId, port, protocol: route.protocol };
    const holding =
      isAutoscaled && port !== 0
        ? this.#named({ ...tasks, rules: holdingRules(rules), users: [] }, '', holdingPrefix)
        : undefined;
    const ownRules = holding
      ? withHold(rules, holding.name, this.#digest(serviceId), holdMs)
      : rules;
    const own = this.#named({ ...tasks, rules: ownRules, users: userLines(users) }, scope);
    return { route, path, backends: [own, auth, holding].filter((one) => one !== undefined) };
  }

  #authBackend(
    { forwardAuth }: Route,
    { forwardAuthServiceId: serviceId }: ServedRoute,
  ): BackendSpec | undefined {
    const url = forwardAuth === undefined ? undefined : parseAuthUrl(forwardAuth.url);
    if (url === undefined) return undefined;
    const { host, port, isTls } = url;
    const protocol = isTls ? BackendProtocol.HTTPS : BackendProtocol.HTTP;
    if (serviceId !== '')
      return this.#named({ serviceId, port, protocol, rules: [authTimeout], users: [] }, 'auth');
    const bare = host.replaceAll(/[[\]]/g, '');
    // DNS servers need not know localhost.
    const address = host === 'localhost' ? '127.0.0.1' : host;
    const isName = address === bare && parseIpAddress(bare) === undefined;
    const lookup = isName ? ' resolvers dns resolve-prefer ipv4 init-addr libc,none' : '';
    const tls = isTls
      ? ` ssl verify required ca-file @system-ca verifyhost ${bare} sni str(${bare})`
      : '';
    const rules = [`server outside ${address}:${port}${lookup}${tls}`, authTimeout];
    return this.#named({ serviceId, port: 0, protocol, rules, users: [] }, 'auth');
  }

  #named(spec: Omit<BackendSpec, 'name'>, scope: string, prefix = 'b_'): BackendSpec {
    return { ...spec, name: `${prefix}${this.#digest(JSON.stringify([spec, scope]))}` };
  }
}

function withServers(
  specs: ReadonlyMap<string, BackendSpec>,
  state: ProxyState,
): Map<string, PlannedBackend> {
  const services = new Map(state.services.map((service) => [service.serviceId, service]));
  const serving = Map.groupBy(
    state.endpoints.filter(
      ({ isServing, isLost, taskId }) => isServing && !isLost && /^[\w-]{1,64}$/.test(taskId),
    ),
    ({ serviceId }) => serviceId,
  );
  const backends = new Map<string, PlannedBackend>();
  for (const [name, spec] of specs) {
    const endpoints = spec.port === 0 ? [] : (serving.get(spec.serviceId) ?? []);
    const weightOf = weights(endpoints, services.get(spec.serviceId));
    const servers = new Map<string, PlannedServer>();
    for (const { taskId, address: text } of endpoints) {
      const parsed = parseIpAddress(text.split('/')[0] ?? '');
      if (parsed?.family !== 4) continue;
      const address = formatIpAddress(parsed);
      const target = `${address}:${spec.port} ${poolOptions}${protocolOptions[spec.protocol] ?? ''}`;
      servers.set(`${taskId}:${address}`, { target, weight: weightOf(taskId) });
    }
    backends.set(name, { ...spec, servers });
  }
  return backends;
}

/** The canary tasks together get their share. Nobody gets 0, so that either version serves when the other fails. */
function weights(
  endpoints: readonly Endpoint[],
  service: RoutedService | undefined,
): (taskId: string) => number {
  if (service === undefined || service.canaryPercent === 0) return () => weightMax;
  const canaries = new Set(service.canaryTaskIds);
  const count = endpoints.filter(({ taskId }) => canaries.has(taskId)).length;
  if (count === 0 || count === endpoints.length) return () => weightMax;
  const percent = Math.min(service.canaryPercent, 100);
  const [ofCanary, ofOther] = [percent / count, (100 - percent) / (endpoints.length - count)];
  const scale = weightMax / Math.max(ofCanary, ofOther);
  return (taskId) => Math.max(1, Math.round(scale * (canaries.has(taskId) ? ofCanary : ofOther)));
}

interface Claim {
  readonly route: Route;
  readonly path: string;
  readonly backend: string;
}

/** The most lenient reading of a path that an application may have. config.ts computes the same for requests. */
function looseKey(site: string, path: string): string {
  const loose = `${path}/`
    .replaceAll(/%(..)/g, (_, digits: string) => String.fromCodePoint(Number.parseInt(digits, 16)))
    .replaceAll(/[A-Z]/g, (letter) => letter.toLowerCase())
    .replaceAll(/;[^/]*/g, '')
    .replaceAll(/[/\\]+/g, '/');
  return `loose:${site}/${Buffer.from(loose, 'latin1').toString('hex').toUpperCase()}`;
}

function planTargets(claims: readonly Claim[], problems: HostProblem[]): Map<string, Target> {
  const targets = new Map<string, Target>();
  for (const [host, ofHost] of Map.groupBy(claims, ({ route }) => route.host)) {
    const isChecked = ofHost.length > 1 && ofHost.some(({ route }) => isGuarded(route));
    const set = (key: string, backend: string): unknown => targets.set(key, { backend, isChecked });
    const siteOf = ({ route }: Claim): string =>
      `${route.isPlainHttp ? 'http' : 'https'}://${host}`;
    // A name with routes of its own never falls to a wildcard, which may belong to somebody else.
    set(`http://${host}/`, fixedBackends.none);
    set(`https://${host}/`, fixedBackends.none);
    for (const { route, path } of ofHost)
      if (!route.isPlainHttp) set(`http://${host}${path}/`, fixedBackends.toHttps);
    for (const [key, same] of Map.groupBy(ofHost, (claim) => `${siteOf(claim)}${claim.path}/`)) {
      const [first] = same;
      if (first === undefined) continue;
      const isAgreed = same.every(({ backend }) => backend === first.backend);
      if (!isAgreed)
        problems.push(routeProblem(first.route, 'another route has the same name and path'));
      set(key, isAgreed ? first.backend : fixedBackends.closed);
    }
    if (!isChecked) continue;
    // Guarded routes come last, and so win among paths that read the same. `none` = no guard.
    for (const claim of ofHost.toSorted(
      (a, b) => Number(isGuarded(a.route)) - Number(isGuarded(b.route)),
    ))
      for (const site of new Set([siteOf(claim), `http://${host}`])) {
        const backend = isGuarded(claim.route)
          ? targets.get(`${site}${claim.path}/`)?.backend
          : undefined;
        targets.set(looseKey(site, claim.path), {
          backend: backend ?? fixedBackends.none,
          isChecked: false,
        });
      }
  }
  return targets;
}
