/** The part of a stack that some of its services need. */
import type { StackSpec } from '#proto';
import { UsageError } from '#lib';

/** The name in the cluster, for a name in a Compose file or in the cluster. Names in the file take precedence. */
export function fullName(stack: string, given: string, known: readonly string[]): string {
  const name = `${stack}_${given.replaceAll('.', '-')}`;
  return known.includes(name) ? name : given;
}

/** These services, with the networks, volumes, secrets and configs that they use. `flag` names `only` in errors. */
export function withOnlyServices(
  spec: StackSpec,
  flag: string,
  only: readonly string[],
): StackSpec {
  const known = spec.services.map(({ name }) => name);
  const names = only.map((given) => fullName(spec.name, given, known));
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) {
    const keys = known.map((name) => name.slice(spec.name.length + 1));
    throw new UsageError(
      `${flag} ${unknown}: no such service: the files have ${keys.join(', ') || 'none'}`,
    );
  }
  const services = spec.services.filter(({ name }) => names.includes(name));
  const tasks = services.flatMap(({ task }) => task ?? []);
  const containers = tasks.flatMap((task) => [...task.containers, ...task.initContainers]);
  const sourcesOf = (kind: 'mounts' | 'secrets' | 'configs'): readonly string[] =>
    containers.flatMap((container) => container[kind].map(({ source }) => source));
  const networks = tasks.flatMap((task) => task.networks.map(({ network }) => network));
  const [mounts, configs] = [sourcesOf('mounts'), sourcesOf('configs')];
  const volumes = spec.volumes.filter(({ name }) => mounts.includes(name));
  const secrets = [
    ...sourcesOf('secrets'),
    ...volumes.flatMap(({ backup }) => (backup ? [backup.secret, backup.passwordSecret] : [])),
  ];
  return {
    ...spec,
    services,
    volumes,
    networks: spec.networks.filter(({ name }) => networks.includes(name)),
    secrets: spec.secrets.filter((one) => secrets.includes(one.spec?.name ?? '')),
    configs: spec.configs.filter((one) => configs.includes(one.spec?.name ?? '')),
  };
}
