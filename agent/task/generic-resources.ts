/**
 * A host's generic resources, such as GPUs: the scheduler counts them, the agent assigns the named ones to tasks. A task's
 * resources are stored in its container labels, so that they survive an agent restart. Pure.
 */
import { ClusterError } from '#lib';
import type { ContainerState } from '../runtime/port.ts';

/** By kind, e.g. `gpu`: how many the host has, or their names. */
export type GenericResources = ReadonlyMap<string, number | readonly string[]>;

/** By kind: the names that one task holds. */
export type HeldResources = Readonly<Record<string, readonly string[]>>;

type Counts = Readonly<Record<string, number>>;

const label = 'tessera.resource.';

/** How many of each kind the host has, for its description. */
export function genericCounts(host: GenericResources): Record<string, number> {
  const counts = [...host].map(([kind, have]): [string, number] => [
    kind,
    typeof have === 'number' ? have : have.length,
  ]);
  return Object.fromEntries(counts);
}

/**
 * The first free names of each kind. LIMIT_EXCEEDED when too few are free; kinds that the host only counts, or does not
 * have, have no names.
 */
export function takeResources(
  host: GenericResources,
  requested: Counts,
  heldByOthers: Iterable<HeldResources>,
): HeldResources {
  const kinds = Object.entries(requested).filter(([, count]) => count > 0);
  const named = kinds.filter(([kind]) => typeof host.get(kind) === 'object');
  if (named.length === 0) return {};
  const others = [...heldByOthers];
  const held: Record<string, readonly string[]> = {};
  for (const [kind, count] of named) {
    const taken = new Set(others.flatMap((one) => one[kind] ?? []));
    const free = (host.get(kind) as readonly string[]).filter((name) => !taken.has(name));
    if (free.length < count)
      throw new ClusterError(
        'LIMIT_EXCEEDED',
        `insufficient ${kind}: ${count} requested, ${free.length} free on this host`,
      );
    held[kind] = free.slice(0, count);
  }
  return held;
}

/** As in Docker Swarm: `DOCKER_RESOURCE_GPU=name,name`, or the number if they have no names. */
export function resourceEnv(requested: Counts, held: HeldResources): readonly string[] {
  return Object.entries(requested)
    .filter(([, count]) => count > 0)
    .map(([kind, count]) => {
      const name = kind.toUpperCase().replaceAll(/[^A-Z0-9_-]/g, '_');
      return `DOCKER_RESOURCE_${name}=${held[kind]?.join(',') ?? count}`;
    });
}

export function resourceLabels(held: HeldResources): Readonly<Record<string, string>> {
  const labels = Object.entries(held).map(([kind, names]) => [label + kind, names.join(',')]);
  return Object.fromEntries(labels) as Record<string, string>;
}

/** From the labels of a task's containers; undefined if they have none. */
export function heldBy(containers: Iterable<ContainerState>): HeldResources | undefined {
  for (const { labels } of containers) {
    const held = Object.entries(labels)
      .filter(([name]) => name.startsWith(label))
      .map(([name, names]) => [name.slice(label.length), names.split(',')] as const);
    if (held.length > 0) return Object.fromEntries(held);
  }
  return undefined;
}
