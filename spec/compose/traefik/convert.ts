/** Decides whether the Traefik labels of a project become routes, and adds those to its stack (docs/guides/traefik.md). */
import { UsageError } from '#lib';
import { Protocol, SecretSpec, StackSecret } from '#proto';
import type { ContainerSpec, ServiceSpec, StackSpec } from '#proto';
import { limits } from '../../limits.ts';
import { routeUrl } from '../../service/route-url.ts';
import { serviceName, stackLabels } from '../convert/context.ts';
import type { Context } from '../convert/context.ts';
import { attribute, withFullRouteNames } from '../convert/extension.ts';
import type { ComposeProject } from '../model.ts';
import { changeAll, problemsIn, together } from '../problem.ts';
import { definitionsOf, hasRouters } from './labels.ts';
import type { Definition } from './labels.ts';
import { chosenRoutes } from './precedence.ts';
import { about, routesOfRouter } from './routers.ts';
import type { RouterRoute } from './routers.ts';
import { settingsAt, traefikSettingsOf } from './settings.ts';
import type { TraefikSettings } from './settings.ts';

/** On a stack whose labels have become routes. */
export const convertedLabel = 'tessera.io/traefik-labels';

/** Whether the service runs Traefik, or anything else on the ports of routes. */
export function isOwnProxy({ task, endpoint }: ServiceSpec): boolean {
  const isTraefik = ({ image }: ContainerSpec): boolean =>
    /(?:^|\/)traefik(?:[:@][^/]*)?$/.test(image);
  return (
    (task?.containers ?? []).some(isTraefik) ||
    (endpoint?.ports ?? []).some(
      ({ protocol, publishedPort }) =>
        protocol === Protocol.TCP && [80, 443].includes(publishedPort),
    )
  );
}

/** Why the labels stay labels unless the file says otherwise; undefined if they become routes. */
function reasonToLeave({ proxies }: Context, { services }: StackSpec): string | undefined {
  if (proxies?.earlierLabels === 'converted') return undefined;
  const proxy = services.find(isOwnProxy)?.name ?? proxies?.ownProxy;
  if (proxy !== undefined) return `service ${proxy} runs Traefik or publishes port 80 or 443`;
  if (proxies?.supportsRoutes === false) return 'not all managers support routes yet';
  return proxies?.earlierLabels === 'left' ? 'the stack is deployed without them' : undefined;
}

interface Converted {
  readonly routes: readonly RouterRoute[];
  /** Contents by name. */
  readonly secrets: ReadonlyMap<string, string>;
  readonly warnings: readonly string[];
}

/** All routers or none: without one of them, its requests could reach the service through another. */
export function convertLabels(project: ComposeProject, settings: TraefikSettings): Converted {
  const warnings = new Set<string>();
  const warn = (message: string): void => {
    warnings.add(message);
  };
  const definitions = definitionsOf(project, warn);
  const context = {
    project,
    definitions,
    settings,
    warn,
    secrets: new Map<string, string>(),
    usedMiddlewares: new Set<Definition>(),
  };
  let count = 0;
  const all = changeAll(definitions.routers, (router) => {
    const { key, at, name } = router;
    const extension = project.services[key]?.[attribute] as
      | { readonly route?: unknown }
      | null
      | undefined;
    if (extension?.route !== undefined) {
      warn(`${at}: Traefik's routers are ignored, because the service has ${attribute}.route`);
      return [];
    }
    const routes = about(`${at}: router ${name}`, () => routesOfRouter(context, router));
    count += routes.length;
    if (count <= limits.routesMax) return routes;
    throw new UsageError(
      `${settingsAt}: the labels have more than ${limits.routesMax} routes: split the stack`,
    );
  });
  for (const { at, name } of definitions.middlewares.filter(
    (one) => !context.usedMiddlewares.has(one),
  ))
    warn(
      `${at}: middleware ${name} has no effect, because no router uses it: name it in traefik.http.routers.NAME.middlewares`,
    );
  const routes = chosenRoutes(all.flat(), warn);
  for (const { router, route, prefix } of routes)
    if (route.path !== '')
      warn(
        `${router.at}: PathPrefix(\`${prefix}\`) matches exactly ${route.path} and the paths below it`,
      );
  const used = new Set(routes.map(({ route }) => route.basicAuthSecret));
  const secrets = new Map([...context.secrets].filter(([name]) => used.has(name)));
  return { routes, secrets, warnings: [...warnings] };
}

/** Everybody who may see a service sees its labels, but not the same values in its routes and secrets. */
function withoutCredentials<T extends Pick<ServiceSpec, 'labels'>>(object: T): T {
  const labels = Object.entries(object.labels).filter(
    ([label, value]) =>
      !/^traefik\.http\.middlewares\.[^.]+\.(?:basicauth\.users$|headers\.customrequestheaders\.)/i.test(
        label,
      ) && !(/\.forwardauth\.address$/i.test(label) && /[?@]/.test(value)),
  );
  return { ...object, labels: Object.fromEntries(labels) };
}

const routeNote = ({ route }: RouterRoute): string =>
  `${routeUrl(route)} (${route.redirect ? 'redirect' : `port ${route.targetPort}`})`;

function withRoutes(context: Context, spec: StackSpec, converted: Converted): StackSpec {
  const byService = Map.groupBy(converted.routes, ({ key }) => serviceName(context, key));
  const services = spec.services.map((service): ServiceSpec => {
    const own = byService.get(service.name) ?? [];
    if (own[0] !== undefined)
      context.warnings.add(
        `${own[0].router.at}: Traefik's labels expose ${own.map(routeNote).join(', ')}`,
      );
    const { task } = service;
    return {
      ...withoutCredentials(service),
      task: task && {
        ...task,
        containers: task.containers.map(withoutCredentials),
        initContainers: task.initContainers.map(withoutCredentials),
      },
      routes: [...service.routes, ...own.map(({ route }) => withFullRouteNames(context, route))],
    };
  });
  for (const warning of converted.warnings) context.warnings.add(warning);
  const secrets = [...converted.secrets].map(([name, content]) =>
    StackSecret.create({
      spec: SecretSpec.create({ name, labels: stackLabels(context) }),
      data: new TextEncoder().encode(content),
    }),
  );
  const mark = converted.routes.length === 0 ? {} : { [convertedLabel]: 'converted' };
  const labels = stackLabels(context, { ...spec.labels, ...mark });
  return { ...spec, labels, services, secrets: [...spec.secrets, ...secrets] };
}

export function withTraefikRoutes(context: Context, spec: StackSpec): StackSpec {
  const { project, proxies, warnings } = context;
  if (!hasRouters(project)) return spec;
  const settings = traefikSettingsOf(project);
  if (settings.convert === false) return spec;
  const reason = settings.convert === true ? undefined : reasonToLeave(context, spec);
  if (reason !== undefined) {
    warnings.add(
      `Traefik's labels do not become routes, because ${reason}: set ${settingsAt}.convert to true to expose their names, or to false to hide this warning`,
    );
    return spec;
  }
  try {
    return withRoutes(context, spec, convertLabels(project, settings));
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    if (settings.convert === true) throw error;
    const advice = `set ${settingsAt}.convert to false to deploy without routes from Traefik's labels`;
    if (proxies !== undefined) throw together([error, new UsageError(advice)]);
    // Without the cluster it is not known whether they would be converted.
    for (const { message } of problemsIn(error)) warnings.add(message);
    warnings.add(`a cluster without its own Traefik refuses this as a new stack: ${advice}`);
    return spec;
  }
}
