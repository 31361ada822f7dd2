/** Ingresses become routes of the workloads behind their Services. */
import { ClusterError } from '#lib';
import { BackendProtocol, Protocol, Route, SecretSpec, StackSecret } from '#proto';
import { changeAll } from '../../compose/problem.ts';
import { keyLabel, nameLabel, namespaceLabel, typeLabel } from '../../namespace.ts';
import { isInStack } from '../../stack-label.ts';
import { asciiHost, normalPath, routeUrl } from '../../service/route-url.ts';
import { validateRoute } from '../../validation/service/validate-routes.ts';
import type { KubernetesObject, Made } from '../context.ts';
import type { Field } from '../read/field.ts';
import { handMadeNames, isMadeFrom, partLabels } from '../storage/part-names.ts';
import { checkClass, readAnnotations } from './annotations.ts';
import type { Annotated, Lookups } from './annotations.ts';
import { isJob } from './reach.ts';
import type { NetworkContext } from './reach.ts';
import { requireAllPods } from './services.ts';
import type { ServicePorts, Target } from './services.ts';

interface IngressContext extends NetworkContext {
  readonly services: ServicePorts;
  readonly secrets: readonly Made<StackSecret>[];
  /** A chain and its key in one secret, by the name of the Secret. */
  readonly certificates: Map<string, Made<StackSecret>>;
  /** By URL. */
  readonly routes: Map<string, { readonly title: string; readonly key: string }>;
}

interface Backend extends Target {
  readonly protocol: BackendProtocol;
}

const appProtocols: Readonly<Record<string, BackendProtocol>> = {
  'kubernetes.io/h2c': BackendProtocol.H2C,
  'kubernetes.io/wss': BackendProtocol.HTTPS,
  grpc: BackendProtocol.H2C,
  https: BackendProtocol.HTTPS,
};

/** Undefined if the Service has been refused. */
function backendOf(
  field: Field,
  name: string,
  wanted: number | string,
  { services }: IngressContext,
): Backend | undefined {
  if (!services.has(name)) throw field.problem(`there is no Service/${name} in this stack: add it`);
  const ports = services.get(name)?.filter(({ protocol }) => protocol === Protocol.TCP);
  if (ports === undefined) return undefined;
  const port = ports.find((one) => one.port === wanted || one.name === wanted);
  const [target, second] = port?.targets ?? [];
  if (port === undefined || target === undefined || isJob(target.reach.workload))
    throw field.problem(`port ${wanted} of Service/${name} leads to no workload of this stack`);
  if (second !== undefined)
    throw field.problem(
      `a route leads to one workload, but Service/${name} selects several: narrow its selector`,
    );
  requireAllPods(field, target);
  const isKnown = Object.hasOwn(appProtocols, port.appProtocol);
  return {
    ...target,
    protocol: (isKnown ? appProtocols[port.appProtocol] : undefined) ?? BackendProtocol.HTTP,
  };
}

function backendAt(field: Field, context: IngressContext): Backend | undefined {
  if (field.get('resource').isSet)
    throw field.get('resource').problem('not supported: use a Service');
  const service = field.get('service');
  const name = service.get('name').required();
  const wanted = service.get('port', 'number').integer() || service.get('port', 'name').required();
  return backendOf(service, name, wanted, context);
}

const keyOf = (
  { secrets }: IngressContext,
  name: string,
  key: string,
): Made<StackSecret> | undefined =>
  secrets.find(({ object, made }) => object.name === name && made.spec?.labels[keyLabel] === key);

function lookupsOf(context: IngressContext): Lookups {
  const { existing, namespace } = context;
  return {
    secret: (name, key) => {
      if (context.find('Secret', name) !== undefined)
        return keyOf(context, name, key)?.made.spec?.name;
      if (existing === undefined) return `${name}.${key}`;
      return existing.secrets.find(
        ({ name: own, labels }) =>
          [`${name}.${key}`, `${namespace}_${name}.${key}`].includes(own) ||
          (labels[namespaceLabel] === namespace &&
            labels[nameLabel] === name &&
            labels[keyLabel] === key),
      )?.name;
    },
    server: (field, host, port) => {
      const [, name = '', space = namespace] =
        /^([^.]+)(?:\.([^.]+)(?:\.svc(?:\.cluster\.local)?\.?)?)?$/.exec(host) ?? [];
      if (name === '' || (space !== namespace && !host.includes('.svc'))) return undefined;
      if (space !== namespace)
        throw field.problem('the server must be in this stack, or outside the cluster');
      const backend = backendOf(field, name, port, context);
      return backend && `${backend.reach.workload.service.name}:${backend.port}`;
    },
  };
}

/** Adds a secret with the chain and the key of a Secret in the manifests, and returns its name. */
function addCertificate(name: string, context: IngressContext): string | undefined {
  const [chain, key] = ['tls.crt', 'tls.key'].map((one) => keyOf(context, name, one));
  if (chain?.made.spec?.templateDriver !== '' || key?.made.spec?.templateDriver !== '')
    return undefined;
  const spec = SecretSpec.create({
    name: `${key.made.spec.name.replace(/\.key$/, '').slice(0, 60)}.pem`,
    labels: partLabels(context, name, {}),
  });
  const data = Uint8Array.from([...chain.made.data, 0x0a, ...key.made.data]);
  context.certificates.set(name, { object: key.object, made: StackSecret.create({ spec, data }) });
  return spec.name;
}

/** The name of a secret with chain and key; empty if the cluster gets a certificate. */
function certificateOf(field: Field, isIssued: boolean, context: IngressContext): string {
  const name = field.text() ?? '';
  const found =
    addCertificate(name, context) ??
    context.existing?.secrets.find(
      ({ name: own, labels }) =>
        handMadeNames(context, name).includes(own) ||
        (isMadeFrom(context, name, labels) &&
          !(keyLabel in labels) &&
          !isInStack({ labels }, context.stack)),
    )?.name;
  if (found === undefined && name !== '' && !isIssued)
    field.note(
      'there is no such Secret in this namespace, so the cluster gets a certificate itself',
    );
  return found ?? '';
}

const hostsOf = ({ root }: KubernetesObject): readonly string[] =>
  root
    .get('spec', 'rules')
    .items()
    .map((rule) => asciiHost(rule.get('host').text() ?? ''));

/** A path with its pattern for "and everything below" removed, and whether the application gets only that rest. */
function pathOf(
  entry: Field,
  { rewrite, isRegex }: Annotated,
): Pick<Route, 'path' | 'stripPrefix'> {
  const field = entry.get('path');
  const written = field.text() ?? '';
  const type = entry.get('pathType');
  if (type.choice(['Prefix', 'Exact', 'ImplementationSpecific']) === 'Exact')
    type.note('a route also serves the paths below its own');
  const [, start = '', rest = ''] =
    /^\^?(.*?)(\(\/\|\$\)\(\.\*\)|\/?\??\(\.[*+]\)|\/?\.?\*)?\$?$/s.exec(written.slice(0, 2_000)) ??
    [];
  const target = rewrite.text() ?? '';
  if (/[*?|[\]\\^]/.test(start) || ((isRegex || target !== '') && /[()+$]/.test(start)))
    throw field.problem('not supported: a path is a prefix, not a pattern');
  const path = normalPath(start);
  if (target === '') return { path, stripPrefix: '' };
  const groups = rest.split('(').length - 1;
  if (target !== (groups === 0 ? '/' : `/$${groups}`))
    throw rewrite.problem(
      'not supported: only the removal of the path is, as with /api(/|$)(.*) and /$2',
    );
  if (groups === 0 && path !== '')
    rewrite.note("the rule's path is removed, and the rest of a request's path is kept");
  return { path, stripPrefix: path };
}

function addRoute(
  field: Field,
  route: Route,
  { reach }: Backend,
  { routes }: IngressContext,
): void {
  try {
    validateRoute('', route);
  } catch (error) {
    throw error instanceof ClusterError ? field.problem(error.message) : error;
  }
  const url = routeUrl(route);
  const key = JSON.stringify([reach.workload.service.name, route]);
  const first = routes.get(url);
  if (first !== undefined && first.key !== key)
    throw field.problem(`${url} is also served by ${first.title}: remove one`);
  if (first === undefined) reach.routes.push(route);
  routes.set(url, { title: field.title, key });
}

/** The certificates' secrets by host. As in ingress-nginx, they apply to all Ingresses with that host. */
type Secured = ReadonlyMap<string, string>;

function convertIngress(
  { root }: KubernetesObject,
  annotated: Annotated,
  secured: Secured,
  context: IngressContext,
): void {
  const spec = root.get('spec');
  const add = (
    field: Field,
    host: string,
    where: Partial<Route>,
    backend: Backend | undefined,
  ): void => {
    if (backend === undefined) return;
    const certificateSecret = secured.get(host) ?? secured.get(host.replace(/^[^.]+/, '*'));
    const { protocol, port: targetPort } = backend;
    const route = Route.create({ host, targetPort, protocol, ...annotated.options, ...where });
    const isSecure = certificateSecret !== undefined || annotated.redirects === true;
    if (isSecure)
      addRoute(field, { ...route, certificateSecret: certificateSecret ?? '' }, backend, context);
    if (!isSecure || annotated.redirects === false)
      addRoute(field, { ...route, isPlainHttp: true }, backend, context);
  };
  const noHost =
    'not supported: a route needs a name: add a rule with a host, such as app.example.com';
  const rules = spec.get('rules').items();
  const rooted = new Set<string>();
  changeAll(rules, (rule) => {
    const host = asciiHost(rule.get('host').text() ?? '');
    if (host === '') throw rule.problem(noHost);
    for (const entry of rule.get('http', 'paths').items()) {
      const where = pathOf(entry, annotated);
      if (where.path === '') rooted.add(host);
      add(entry, host, where, backendAt(entry.get('backend'), context));
    }
  });
  const fallback = spec.get('defaultBackend');
  if (fallback.isEmpty) return;
  if (rules.length === 0) throw fallback.problem(noHost);
  const backend = backendAt(fallback, context);
  fallback.note('serves only the hosts of the rules');
  for (const rule of rules) {
    const host = asciiHost(rule.get('host').required());
    if (!rooted.has(host)) add(fallback, host, {}, backend);
  }
}

/** Returns the secrets that the routes need besides those of the manifests. */
export function convertIngresses(
  given: NetworkContext,
  services: ServicePorts,
  secrets: readonly Made<StackSecret>[],
): readonly Made<StackSecret>[] {
  const context: IngressContext = {
    ...given,
    services,
    secrets,
    certificates: new Map(),
    routes: new Map(),
  };
  // For the Ingresses of other stacks, which cannot read the keys.
  for (const { object, made } of secrets)
    if (made.spec?.labels[typeLabel] === 'kubernetes.io/tls') addCertificate(object.name, context);
  const secured = new Map<string, string>();
  const read = (object: KubernetesObject): Annotated => {
    const { root } = object;
    if (root.get('apiVersion').text() !== 'networking.k8s.io/v1')
      throw root.get('apiVersion').problem('not supported: use networking.k8s.io/v1');
    checkClass(root.get('spec', 'ingressClassName'));
    const annotated = readAnnotations(object, lookupsOf(context));
    for (const entry of root.get('spec', 'tls').items()) {
      const secret = certificateOf(entry.get('secretName'), annotated.isIssued, context);
      const hosts = entry.get('hosts').texts().map(asciiHost);
      for (const host of hosts.length > 0 ? hosts : hostsOf(object))
        secured.set(host, secured.get(host) || secret);
    }
    return annotated;
  };
  const all = context
    .all('Ingress')
    .map((object) => [object, context.attempt(object, () => read(object))] as const);
  for (const [object, annotated] of all)
    context.attempt(object, () => {
      if (annotated !== undefined) convertIngress(object, annotated, secured, context);
    });
  return [...context.certificates.values()];
}
