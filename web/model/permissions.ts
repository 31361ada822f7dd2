/** A browser sees neither modes, owners nor empty folders. What the stack has is kept where the cluster reveals it. */
import type { ContainerSpec, FileReference, ServiceSpec, StackSpec } from '#proto';

/** A mounted path that gets default permissions if a plan writes this object. */
export interface Guess {
  readonly type: 'config' | 'secret';
  readonly name: string;
  /** As in "/etc/key in shop_web". */
  readonly place: string;
}

const containersOf = ({ task }: ServiceSpec): readonly ContainerSpec[] => [
  ...(task?.containers ?? []),
  ...(task?.initContainers ?? []),
];

const filesOf = (services: readonly ServiceSpec[]): readonly FileReference[] =>
  services.flatMap(containersOf).flatMap(({ configs }) => configs);

const isPrivate = ({ mode = 0o444 }: FileReference): boolean => (mode & 0o004) === 0;

/**
 * Gives each file that is mounted read-only the mode and owner that it has in `deployed`. `declared`: the names of the
 * configs of the Compose file, which states their modes itself. The content of a volume is a secret and cannot be read.
 */
export function withDeployedPermissions(
  spec: StackSpec,
  deployed: readonly ServiceSpec[],
  declared: ReadonlySet<string>,
): { readonly spec: StackSpec; readonly guesses: readonly Guess[] } {
  const guesses: Guess[] = [];
  const all = filesOf(deployed);
  const services = spec.services.map((service) => {
    const own = filesOf(deployed.filter(({ name }) => name === service.name));
    const placeOf = (target: string): string => `${target} in ${service.name}`;
    const keptFile = (file: FileReference): FileReference => {
      const { source, target } = file;
      if (declared.has(source)) return file;
      // The same file at the same place, a private one that it replaces, or the same file elsewhere.
      const elsewhere = all.filter(({ name }) => name === source);
      const old =
        own.find((one) => one.target === target && (one.name === source || isPrivate(one))) ??
        elsewhere.find(isPrivate) ??
        elsewhere[0];
      if (old !== undefined) return { ...file, mode: old.mode, uid: old.uid, gid: old.gid };
      guesses.push({ type: 'config', name: source, place: placeOf(target) });
      return file;
    };
    const kept = (container: ContainerSpec): ContainerSpec => {
      for (const { content, target } of container.mounts)
        if (content !== '') guesses.push({ type: 'secret', name: content, place: placeOf(target) });
      return { ...container, configs: container.configs.map(keptFile) };
    };
    const { task } = service;
    if (task === undefined) return service;
    const [containers, initContainers] = [task.containers.map(kept), task.initContainers.map(kept)];
    return { ...service, task: { ...task, containers, initContainers } };
  });
  return { spec: { ...spec, services }, guesses };
}
