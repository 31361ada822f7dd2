/** A service's `x-tessera`: settings that Compose has no attribute for, named as in service files. */
import { stringify } from 'yaml';
import { GlobalJobMode, ReplicatedJobMode } from '#proto';
import type { Route, ServiceSpec } from '#proto';
import { UsageError } from '#lib';
import { byFlag } from '../../catalogue/settings.ts';
import { namesIn } from '../../catalogue/table.ts';
import { YamlError, parseYaml } from '../../yaml/yaml-value.ts';
import { addLists, lists } from '../../service/settings/lists.ts';
import type { Heading, NameOf } from '../../service/settings/setting.ts';
import { applySettings, optionKey, settings } from '../../service/settings/settings.ts';
import type { Flags } from '../../service/settings/settings.ts';
import { containerOf, editTask } from '../../service/edit.ts';
import { describedImage } from '../../service/file-fields.ts';
import { serviceName } from './context.ts';
import type { Context, ServiceContext } from './context.ts';
import { runningKey } from './guests.ts';
import type { ComposeService } from '../model.ts';
import { parseRoute } from '../../service/syntax/route.ts';
import { SettingError } from '../../service/settings/setting.ts';
import { AttributeError } from '../problem.ts';

export const attribute = 'x-tessera';

/** Settings that Compose has attributes for must use those. */
const headings: readonly Heading[] = [
  ...(['Health', 'Resources', 'Placement', 'Restarts', 'Updates', 'Rollbacks', 'Jobs'] as const),
];
const others = [
  'docker-socket',
  'expand-env',
  'fs-group',
  'share-process-namespace',
  'session-affinity',
  'port-map',
  'dns-name',
  'domainname',
  'allow-from',
  'route',
];

const fields: readonly string[] = [
  ...[...settings, ...lists].flatMap(({ heading, name }) =>
    headings.includes(heading) ? name : [],
  ),
  ...others,
];

/** Fields that name other services, and where the name is in a value. */
const names = {
  'allow-from': /^()(.+)()$/,
  affinity: /^(\d+:)?([^@=]+)(@.*)$/,
  'anti-affinity': /^(\d+:)?([^@=]+)(@.*)$/,
};

/** `db` in the file is `shop_db` in the cluster. */
function withFullNames(context: ServiceContext, flags: Flags): Flags {
  const changed = Object.entries(names).flatMap(([field, pattern]) => {
    const key = optionKey(field);
    const texts = flags[key];
    if (!Array.isArray(texts)) return [];
    const full = (texts as readonly string[]).map((text) =>
      text.replace(pattern, (whole, before: string | undefined, name: string, after: string) =>
        Object.hasOwn(context.project.services, name)
          ? `${before ?? ''}${serviceName(context, name)}${after}`
          : whole,
      ),
    );
    return [[key, full] as const];
  });
  return { ...flags, ...Object.fromEntries(changed) };
}

/** The key of the service that has this name on the project's networks. */
function keyOfHost({ project }: Context, host: string): string | undefined {
  if (Object.hasOwn(project.services, host)) return host;
  const hasName = ({ container_name: name, networks = {} }: ComposeService): boolean =>
    name === host || Object.values(networks).some((one) => one?.aliases?.includes(host));
  return Object.entries(project.services).find(([, service]) => hasName(service))?.[0];
}

/** The same for a route's secrets and its server of forward auth. Names that the file does not have are the cluster's. */
export function withFullRouteNames(context: Context, route: Route): Route {
  const { project } = context;
  const { secrets = {} } = project;
  const secret = (key: string): string =>
    (Object.hasOwn(secrets, key) && secrets[key]?.name) || key;
  const server = (host: string): string => {
    const key = keyOfHost(context, host);
    return key === undefined ? host : serviceName(context, runningKey(project, key));
  };
  const { forwardAuth } = route;
  return {
    ...route,
    basicAuthSecret: secret(route.basicAuthSecret),
    certificateSecret: secret(route.certificateSecret),
    ...(forwardAuth && {
      forwardAuth: {
        ...forwardAuth,
        url: forwardAuth.url.replace(/(?<=^https?:\/\/)[\w.-]+/, server),
      },
    }),
  };
}

/** The secrets that the service's routes name. Empty if it has a mistake, which the conversion reports. */
export function routeSecretsOf(service: ComposeService): readonly string[] {
  const route = (service[attribute] as { readonly route?: unknown } | null | undefined)?.route;
  if (route === undefined) return [];
  try {
    const { locations } = describedImage(parseYaml(attribute, stringify({ route })).fields());
    return (locations.get('route') ?? [])
      .map(({ text }) => parseRoute('route', text))
      .flatMap(({ basicAuthSecret, certificateSecret }) => [basicAuthSecret, certificateSecret]);
  } catch (error) {
    if (error instanceof UsageError) return [];
    throw error;
  }
}

/** The settings for `withAutomaticUpdate`, from `deploy` or from here. */
export function namedUpdateSettings(service: ComposeService | undefined): Flags {
  const own = (service?.[attribute] ?? {}) as Readonly<Record<string, unknown>>;
  const { update_config: update, rollback_config: rollback } = service?.deploy ?? {};
  return {
    updateOrder: own['update-order'] ?? update?.order,
    rollbackOrder: own['rollback-order'] ?? rollback?.order,
    updateFailureAction: own['update-failure-action'] ?? update?.failure_action,
  };
}

/** `pre_start` containers have the service's variables. */
function withExpandingHooks(spec: ServiceSpec): ServiceSpec {
  if (!containerOf(spec).expandsVariables) return spec;
  return editTask(spec, (task) => ({
    ...task,
    initContainers: task.initContainers.map((one) => ({ ...one, expandsVariables: true })),
  }));
}

/** Only jobs have schedules. */
function asJob(spec: ServiceSpec): ServiceSpec {
  const { job, mode } = spec;
  if (job === undefined) return spec;
  if (mode?.kind === 'global')
    return { ...spec, mode: { kind: 'globalJob', globalJob: GlobalJobMode.create() } };
  if (mode?.kind !== 'replicated') return spec;
  const replicatedJob = ReplicatedJobMode.create({ completions: mode.replicated.replicas });
  return { ...spec, mode: { kind: 'replicatedJob', replicatedJob } };
}

/** Gives errors the attribute `at`, or the field in it that they are about. Their own line numbers refer to generated text. */
export function located<T>(at: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (error instanceof YamlError)
      throw new AttributeError(`${at}.${error.path}`, `${at}: ${error.problem}`);
    if (!(error instanceof UsageError)) throw error;
    const field = error instanceof SettingError ? `${at}.${error.setting}` : at;
    throw new AttributeError(field, `${at}: ${error.message}`);
  }
}

const nameOf: NameOf = (name) =>
  fields.includes(name) ? name : (namesIn(byFlag.get(name)?.row.compose)[0] ?? name);

export function withExtension(context: ServiceContext, spec: ServiceSpec): ServiceSpec {
  const given = context.service[attribute];
  if (given === undefined || given === null) return spec;
  const at = `services.${context.key}.${attribute}`;
  return located(at, () => {
    const described = describedImage(parseYaml(at, stringify(given)).fields(fields));
    const flags = withFullNames(context, described.flags);
    const changed = addLists(applySettings(spec, flags, nameOf), flags, {}, nameOf);
    const routes = changed.routes.map((route) => withFullRouteNames(context, route));
    return asJob({ ...withExpandingHooks(changed), routes });
  });
}
