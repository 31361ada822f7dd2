/** Selects the capabilities of a container. Pure. */
import { ClusterError, allCapabilities, defaultCapabilities, findCapability } from '#lib';

function normalize(name: string): string {
  const found = findCapability(name);
  if (found !== undefined) return found;
  throw new ClusterError(
    'INVALID_SPEC',
    `unknown capability '${name}': use names as in capabilities(7), e.g. NET_ADMIN, or ALL`,
  );
}

/** Parses a hexadecimal set from /proc. */
export function capabilitiesOf(mask: string): readonly string[] {
  const bits = BigInt(`0x${mask}`);
  return allCapabilities.filter((_, bit) => ((bits >> BigInt(bit)) & 1n) === 1n);
}

/**
 * The defaults, minus `drop`, plus `add`; `add` overrides `drop`, as in Docker. Names with or
 * without CAP_, any case, or ALL for everything that this host supports (`all`). INVALID_SPEC.
 */
export function capabilitySet(
  add: readonly string[],
  drop: readonly string[],
  all: readonly string[] = allCapabilities,
): readonly string[] {
  const added = new Set(add.map(normalize));
  const dropped = new Set(drop.map(normalize));
  const start = added.has('ALL') ? all : defaultCapabilities;
  const kept = dropped.has('ALL') && !added.has('ALL') ? [] : start;
  const wanted = new Set(kept.filter((name) => !dropped.has(name) || added.has(name)));
  for (const name of added) if (name !== 'ALL') wanted.add(name);
  return allCapabilities.filter((name) => wanted.has(name));
}
