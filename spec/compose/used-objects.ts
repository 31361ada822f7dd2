/**
 * Drops objects that no service, route or volume backup uses. Files also declare the networks, volumes, secrets and configs of
 * services in inactive profiles; those may not exist, and a cluster may not support them.
 */
import type { ComposeProject, ComposeService } from './model.ts';
import { backupSecretsOf } from './convert/backups.ts';
import { routeSecretsOf } from './convert/extension.ts';
import { traefikSecretsOf } from './traefik/settings.ts';

const kinds = ['networks', 'volumes', 'secrets', 'configs', 'models'] as const;
type Kind = (typeof kinds)[number];

/** The project objects that a service refers to, by kind. */
const namesIn: Readonly<
  Record<Kind, (service: ComposeService) => readonly (string | undefined)[]>
> = {
  networks: ({ networks = {} }) => Object.keys(networks),
  volumes: ({ volumes = [] }) =>
    volumes.flatMap(({ type, source }) =>
      type === 'volume' || type === 'cluster' ? [source] : [],
    ),
  secrets: ({ secrets = [], build }) =>
    [...secrets, ...(build?.secrets ?? [])].map(({ source }) => source),
  configs: ({ configs = [] }) => configs.map(({ source }) => source),
  models: ({ models = {} }) => Object.keys(models),
};

export function withUsedObjects(project: ComposeProject): ComposeProject {
  const services = Object.values(project.services);
  // A file without services creates objects for other stacks to share.
  if (services.length === 0) return project;
  const namesOf = (kind: Kind): ReadonlySet<string | undefined> =>
    new Set(services.flatMap(namesIn[kind]));
  const volumes = namesOf('volumes');
  const backupSecrets = Object.entries(project.volumes ?? {}).flatMap(([key, volume]) =>
    volumes.has(key) ? backupSecretsOf(volume) : [],
  );
  const secrets = [
    ...backupSecrets,
    ...services.flatMap(routeSecretsOf),
    ...traefikSecretsOf(project),
  ];
  const used = kinds.map((kind) => {
    const names = new Set([...namesOf(kind), ...(kind === 'secrets' ? secrets : [])]);
    const objects = Object.entries<object>(project[kind] ?? {}).filter(([key]) => names.has(key));
    return [kind, objects.length === 0 ? undefined : Object.fromEntries(objects)] as const;
  });
  const changed = { ...project, ...Object.fromEntries(used) };
  return Object.fromEntries(
    Object.entries(changed).filter(([, value]) => value !== undefined),
  ) as unknown as ComposeProject;
}
