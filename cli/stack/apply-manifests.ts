/**
 * `tsctl apply -f`. As with kubectl, files add to what was applied before, so a stack keeps its objects in a secret, and
 * all of them are converted together.
 */
import { gunzipSync, gzipSync } from 'node:zlib';
import { ClusterError, UsageError } from '#lib';
import { ControlService, SecretSpec, StackSecret, StackState } from '#proto';
import type { ServiceSpec, StackSpec } from '#proto';
import type { Connection } from '#client/connection';
import { unlessMissing } from '#client/stack/deployed-stack';
import { readNamespace } from '#client/stack/namespace';
import { convertManifests, splitManifests } from '#spec/kubernetes/index';
import type { Manifest } from '#spec/kubernetes/index';
import { keepingData, withPolicies } from '#spec/kubernetes/policies';
import { limits } from '#spec/limits';
import { appliedLabel, keyLabel, kindLabel, nameLabel } from '#spec/namespace';
import { isInStack } from '#spec/stack-label';
import type { ReleaseState } from '#spec/chart/kubernetes-release';
import { withHooks } from '#spec/chart/release-hooks';
import { warner } from '../cli.ts';
import type { Cli } from '../cli.ts';

export interface ManifestFlags {
  readonly namespace?: string;
  readonly name?: string;
  readonly prune?: boolean;
  readonly ignoreRoles?: boolean;
}

interface Applied {
  /** By kind and name, as in `Deployment/web`. */
  readonly objects: Readonly<Record<string, unknown>>;
  readonly ignoresRoles: boolean;
}

const earlierFile = '(applied earlier)';

export const titleOf = ({ labels }: ServiceSpec): string =>
  `${labels[kindLabel]}/${labels[nameLabel]}`;

function recordOf(stack: string, { objects, ignoresRoles }: Applied): StackSecret {
  const sorted = Object.entries(objects).toSorted(([a], [b]) => (a < b ? -1 : 1));
  const data = gzipSync(JSON.stringify({ objects: Object.fromEntries(sorted), ignoresRoles }));
  // The byte that names the operating system.
  data[9] = 0xff;
  if (data.length > limits.secretBytesMax)
    throw new UsageError(
      `the manifests of stack ${stack} are too large: put some into another stack with --name`,
    );
  const spec = SecretSpec.create({
    name: `${stack.slice(0, 54)}_manifests`,
    labels: { [appliedLabel]: 'true' },
  });
  return StackSecret.create({ spec, data });
}

function appliedIn(stack: string, secrets: readonly StackSecret[]): Applied {
  const record = secrets.find(({ spec }) => spec?.labels[appliedLabel] !== undefined);
  try {
    const text = gunzipSync(record?.data ?? '', { maxOutputLength: 64 << 20 }).toString();
    const { objects, ignoresRoles } = JSON.parse(text) as Applied;
    return { objects: Object.fromEntries(Object.entries(objects)), ignoresRoles };
  } catch {
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `the record of what was applied to stack ${stack} is missing or damaged: apply all of its files with --prune`,
    );
  }
}

/** An earlier object without the keys that were removed by hand since. Undefined if nothing of it is left. */
function remainderOf(title: string, value: unknown, stack: string, state: ReleaseState): unknown {
  const [kind = '', name] = title.split('/');
  const { secrets, configs, volumes } = state.existing;
  const parts = { Secret: secrets, ConfigMap: configs, PersistentVolumeClaim: volumes }[kind]
    ?.map(({ labels }) => labels)
    .filter((labels) => isInStack({ labels }, stack) && labels[nameLabel] === name);
  if (parts === undefined) return value;
  if (kind === 'PersistentVolumeClaim') return parts.length > 0 ? value : undefined;
  const object = value as Readonly<Record<string, object | null>>;
  const fields = ['data', 'stringData', 'binaryData'].filter(
    (field) => Object.keys(object[field] ?? {}).length > 0,
  );
  if (fields.length > 0 && parts.length === 0) return undefined;
  const left = fields.map((field) => {
    const entries = Object.entries(object[field] ?? {});
    const kept = entries.filter(([key]) => parts.some((labels) => labels[keyLabel] === key));
    return [field, Object.fromEntries(kept)];
  });
  return { ...object, ...Object.fromEntries(left) };
}

/** The namespace of the flag, or else the one that the objects name. */
export const namespaceOf = (
  manifests: readonly Manifest[],
  given: string | undefined,
): string | undefined =>
  given ?? splitManifests(manifests).find(({ namespace }) => namespace !== '')?.namespace;

/** Prints the warnings. Hooks run as for a chart. */
export function manifestStack(
  cli: Cli,
  manifests: readonly Manifest[],
  options: Parameters<typeof convertManifests>[1],
  isDeployed = false,
): StackSpec {
  const warn = warner(cli);
  const converted = convertManifests(manifests, {
    ...options,
    warn,
    rolesFlag: '--ignore-roles',
    quietFile: earlierFile,
  });
  for (const text of converted.warnings) warn(text);
  // A deletion has only earlier objects.
  if (manifests.some(({ file }) => file !== earlierFile))
    for (const text of converted.differences) warn(text);
  const action = isDeployed ? 'upgrade' : 'install';
  const spec = withHooks(converted.spec, converted.hooks, { action, awaitsHealth: false, warn });
  return withPolicies(spec, converted, false);
}

/** What has been applied to the stack that the manifests are meant for. */
export interface AppliedStack {
  readonly connection: Connection;
  readonly stack: string;
  readonly namespace: string;
  /** For a clone: those of its originals, which the manifests may name. */
  readonly formerNamespaces: readonly string[];
  /** 0 if there is no such stack. */
  readonly revision: number;
  readonly isDeployed: boolean;
  readonly state: ReleaseState;
  /** The objects of the manifests, by kind and name. */
  readonly given: Applied['objects'];
  /** Without what was removed by hand. */
  readonly before: Applied;
}

export async function readApplied(
  cli: Cli,
  manifests: readonly Manifest[],
  flags: ManifestFlags,
): Promise<AppliedStack> {
  const objects = splitManifests(manifests);
  if (objects.length === 0) throw new UsageError('the files contain no objects');
  const named = namespaceOf(manifests, flags.namespace);
  const stack = flags.name ?? named ?? 'default';
  const connection = await cli.connect();
  const found = await unlessMissing(connection.call(ControlService.getStack, { ref: stack }));
  // A short name may be the beginning of another stack's id.
  const current = found?.stack?.name.toLowerCase() === stack.toLowerCase() ? found : undefined;
  const formerNamespaces = current?.stack?.origin?.namespaces ?? [];
  const own = current?.spec?.namespace || 'default';
  const namespace = named === undefined || formerNamespaces.includes(named) ? own : named;
  if (current?.spec !== undefined) requireApplied(current.spec, namespace);
  const { revision = 0, lastGoodRevision = 0, status, deployment } = current?.stack ?? {};
  const state = await readNamespace(connection, { stack, namespace, isDeployed: revision > 0 });
  // A first deployment that failed has left nothing.
  const isUndone =
    lastGoodRevision === 0 &&
    status?.state === StackState.FAILED &&
    deployment?.keepsFailed !== true;
  const isFresh = revision === 0 || isUndone || flags.prune === true;
  const before = isFresh ? { objects: {}, ignoresRoles: false } : appliedIn(stack, state.secrets);
  const given = Object.fromEntries(
    objects.map(({ kind, name, value }) => [`${kind}/${name}`, value]),
  );
  const running = new Set(state.existing.services?.map(({ spec }) => spec?.name));
  // Workloads that were removed since, by hand or after their time to live, do not come back.
  const gone = current?.spec?.services.filter(({ name }) => !running.has(name)).map(titleOf) ?? [];
  const left = Object.entries(before.objects)
    .filter(([title]) => !gone.includes(title))
    .map(([title, value]) => [title, remainderOf(title, value, stack, state)] as const)
    .filter(([, value]) => value !== undefined);
  const ignoresRoles = before.ignoresRoles || flags.ignoreRoles === true;
  return {
    connection,
    stack,
    namespace,
    formerNamespaces,
    revision,
    isDeployed: lastGoodRevision > 0,
    state,
    given,
    before: { objects: Object.fromEntries(left), ignoresRoles },
  };
}

/** The stack in which the given objects are replaced by `manifests`, or are deleted if there are none. */
export function stackAfter(
  cli: Cli,
  { stack, namespace, formerNamespaces, isDeployed, state, given, before }: AppliedStack,
  manifests: readonly Manifest[],
): StackSpec {
  const { ignoresRoles } = before;
  const earlier = new Map(Object.entries(before.objects).filter(([title]) => !(title in given)));
  const texts = [...earlier.values()].map((value) => ({
    file: earlierFile,
    text: JSON.stringify(value),
  }));
  const options = { stack, namespace, formerNamespaces, existing: state.existing, ignoresRoles };
  const converted = manifestStack(cli, [...manifests, ...texts], options, isDeployed);
  // Objects of other files keep their rotated data and their number of replicas.
  const spec = keepingData(
    converted,
    (type, { name, labels }) =>
      earlier.has(`${type === 'secret' ? 'Secret' : 'ConfigMap'}/${labels[nameLabel]}`) &&
      state[`${type}s`].some((one) => one.spec?.name === name),
  );
  const services = spec.services.map((one): ServiceSpec => {
    const mode = state.existing.services?.find((live) => live.spec?.name === one.name)?.spec?.mode;
    const isScaled = mode?.kind === 'replicated' && one.mode?.kind === 'replicated';
    return isScaled && earlier.has(titleOf(one)) ? { ...one, mode } : one;
  });
  const objects = { ...Object.fromEntries(earlier), ...(manifests.length > 0 && given) };
  return {
    ...spec,
    services,
    secrets: [...spec.secrets, recordOf(stack, { objects, ignoresRoles })],
  };
}

function requireApplied({ name, namespace: own, chart }: StackSpec, namespace: string): void {
  if (chart === undefined && own === namespace) return;
  const what =
    chart !== undefined
      ? 'is the release of a chart'
      : own === ''
        ? 'was deployed from Compose files'
        : `is in namespace ${own}`;
  throw new ClusterError(
    'ALREADY_EXISTS',
    `stack ${name} ${what}: choose another stack with --name`,
  );
}
