/** Validates a stack on its own, before anything is resolved or written. */
import { ClusterError } from '#lib';
import { ChartRelease, StackSpec } from '#proto';
import type { ContainerFile, StackSecret } from '#proto';
import { namespaceNetwork } from '../namespace.ts';
import { stackLabel } from '../stack-label.ts';
import { invalid, quoted, requireCount } from './invalid.ts';
import { limits } from '../limits.ts';
import { validateLabels } from './validate-labels.ts';
import { checkedNetworkSpec } from './validate-network.ts';
import { validateName } from './service/validate-service.ts';
import { checkedVolumeSpec } from './validate-volume.ts';
import { checkedFile } from './validate-files.ts';
import { checkedServiceSpec } from './checked-service.ts';
import { requireUnredacted } from './unredacted.ts';

/** Maximum encoded size of the chart, including its values. */
const chartBytesMax = 262_144;

interface Labelled {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
}

/** Runs `work`, whose errors are about the object `what`, as in `service shop_web`. Their details and their text say so. */
export function within<T>(what: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    const details = { ...error.details, object: what };
    throw new ClusterError(error.code, `${what}: ${error.message}`, { details, cause: error });
  }
}

/** Shorter than in Kubernetes, because it is part of the name of a network. */
const namespaceLengthMax = limits.nameLengthMax - namespaceNetwork('').length;

function validateNamespace(name: string): void {
  if (name.length > namespaceLengthMax || !/^[a-z0-9](?:[a-z0-9-]*[a-z0-9])?$/.test(name))
    throw invalid(
      'spec.namespace',
      `invalid namespace ${quoted(name)}: use lower-case letters and digits, with - between them, at most ${namespaceLengthMax} characters`,
    );
}

/** Adds the stack's label to each part, and validates it with `check`. */
function checkedParts<T extends Labelled, R>(
  stack: string,
  type: string,
  parts: readonly (T | undefined)[],
  check: (spec: T, at: number) => R,
): R[] {
  const names = new Set<string>();
  return parts.map((given, at) => {
    if (given === undefined) throw invalid(`spec.${type}s`, `a ${type} of the stack has no spec`);
    const what = `${type} ${quoted(given.name)}`;
    const owner = given.labels[stackLabel] ?? stack;
    if (owner !== stack)
      throw invalid(
        `spec.${type}s`,
        `${what} has the label ${stackLabel}=${quoted(owner)}: omit it`,
      );
    const key = given.name.toLowerCase();
    if (names.has(key)) throw invalid(`spec.${type}s`, `${what} is in the stack twice`);
    names.add(key);
    const spec = { ...given, labels: { ...given.labels, [stackLabel]: stack } };
    return within(`${type} ${given.name || '""'}`, () => check(spec, at));
  });
}

/** The spec with its defaults, and with the stack's label on every object. INVALID_SPEC, UNIMPLEMENTED. */
export function checkedStack(given: StackSpec | undefined): StackSpec {
  const spec = StackSpec.create(given);
  const { name, labels, services, networks, volumes, secrets, configs, chart, tests } = spec;
  validateName('spec.name', 'stack name', name);
  if (spec.namespace !== '') validateNamespace(spec.namespace);
  validateLabels('spec.labels', '--label', labels);
  requireCount('spec.services', 'services per stack', services, limits.stackServicesMax);
  requireCount('spec.tests', 'tests per stack', tests, limits.stackServicesMax);
  requireCount('spec.hooks', 'hooks per stack', spec.hooks, limits.stackServicesMax);
  for (const [type, list] of Object.entries({ networks, volumes, secrets, configs }))
    requireCount(`spec.${type}`, `${type} per stack`, list, limits.stackObjectsMax);
  requireUnredacted('spec.chart', [chart?.values ?? '']);
  if (chart !== undefined && ChartRelease.encode(chart).length > chartBytesMax)
    throw invalid('spec.chart', `the chart's values exceed ${chartBytesMax} bytes`);
  const files = [...secrets, ...configs].reduce((sum, { data }) => sum + data.length, 0);
  if (files > limits.stackFileBytesMax)
    throw invalid(
      'spec.configs',
      `the stack's secrets and configs total ${files} bytes, more than ${limits.stackFileBytesMax}:` +
        " create the largest with 'tsctl config create', and declare them as external",
    );
  // Secrets and configs have the same fields.
  const filesOf = (
    kind: ContainerFile['kind'],
    list: readonly StackSecret[],
  ): readonly StackSecret[] =>
    checkedParts(
      name,
      kind,
      list.map((one) => one.spec),
      (file, at) => {
        const data = list[at]?.data ?? new Uint8Array(0);
        return { spec: checkedFile(kind, file, data), data, isKept: false };
      },
    );
  return {
    ...spec,
    services: checkedParts(name, 'service', services, checkedServiceSpec),
    tests: checkedParts(name, 'test', tests, checkedServiceSpec),
    hooks: checkedParts(name, 'hook', spec.hooks, checkedServiceSpec),
    networks: checkedParts(name, 'network', networks, checkedNetworkSpec),
    volumes: checkedParts(name, 'volume', volumes, checkedVolumeSpec),
    secrets: filesOf('secret', secrets),
    configs: filesOf('config', configs),
  };
}
