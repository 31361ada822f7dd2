import { Availability } from '#proto';
import type { Node } from '#proto';
import { taintId } from '#scheduler';

/**
 * `node`, the only manager of a restored cluster, with the settings of the lost manager with the same host name,
 * so that services that need its labels or tolerate its taints run there again. Labels and availability set on
 * `node` itself take precedence.
 */
export function withSettingsOf(node: Node, lost: readonly Node[]): Node {
  const hostname = node.description?.hostname ?? '';
  const [same, ...others] = lost.filter((one) => one.description?.hostname === hostname);
  if (same?.spec === undefined || node.spec === undefined || others.length > 0) return node;
  const { labels, taints, availability } = same.spec;
  const isDefault = node.spec.availability === Availability.ACTIVE;
  return {
    ...node,
    taintedAtMs: same.taintedAtMs,
    spec: {
      ...node.spec,
      labels: { ...labels, ...node.spec.labels },
      taints,
      availability: isDefault ? availability : node.spec.availability,
    },
  };
}

/** The command that restores the labels and taints of a node; undefined when it had none. */
export function settingsCommand({ spec, description, id }: Node): string | undefined {
  const labels = Object.entries(spec?.labels ?? {}).map(
    ([key, value]) => `--label-add ${quoted(`${key}=${value}`)}`,
  );
  const taints = (spec?.taints ?? []).map(
    ({ key, value, effect }) => `--taint ${quoted(taintId({ key: `${key}=${value}`, effect }))}`,
  );
  const flags = [...labels, ...taints];
  if (flags.length === 0) return undefined;
  return `tsctl node update ${flags.join(' ')} ${description?.hostname || id}`;
}

/** Quotes a string for the shell. */
function quoted(text: string): string {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}
