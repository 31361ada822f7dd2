/** Converts Kubernetes manifests to a stack. */
import { ClusterError, UsageError } from '#lib';
import { StackSpec } from '#proto';
import type { ServiceSpec } from '#proto';
import { faultOf } from '../catalogue/faults.ts';
import type { ConvertedStack } from '../compose/convert/stack-spec.ts';
import { together } from '../compose/problem.ts';
import { stackLabel } from '../stack-label.ts';
import { checkedStack, requireNoInnerConflict } from '../validation/index.ts';
import type { Context, Existing, KubernetesObject, Made, Workload } from './context.ts';
import { differenceWarnings } from './differences.ts';
import { workloadProblem } from './faults.ts';
import { checkHook, eventsOf, hookOf, isHook, isInstalledOnce, isKept, isTest } from './hooks.ts';
import type { Hook } from './hooks.ts';
import { namespaceOf, selectObjects, supportTables } from './kinds.ts';
import { convertIngresses } from './network/ingress.ts';
import { joinNamespaces } from './network/namespaces.ts';
import { convertPolicies } from './network/policies.ts';
import { reachOf, serviceWith } from './network/reach.ts';
import type { Reach } from './network/reach.ts';
import { convertServices } from './network/services.ts';
import { jsonOf } from './read/documents.ts';
import type { Manifest } from './read/documents.ts';
import { readObjects } from './read/objects.ts';
import { checkUnread } from './read/unread.ts';
import { Report } from './report.ts';
import { bindingOf } from './roles.ts';
import { convertWorkloads } from './workloads/index.ts';
import { workloadKinds } from './workloads/workload.ts';

export type { Hook } from './hooks.ts';
export type { Manifest } from './read/documents.ts';

export interface ManifestOptions {
  readonly stack: string;
  /** Unset = the one that the objects name, or `default`. */
  readonly namespace?: string | undefined;
  /** For a clone: the namespaces of its originals. Objects that name one are in `namespace`. */
  readonly formerNamespaces?: readonly string[];
  /** Unset without a cluster. */
  readonly existing?: Existing | undefined;
  /** Converts workloads that are bound to a role, although there is no Kubernetes API for them to call. */
  readonly ignoresRoles?: boolean;
  /** How the user sets `ignoresRoles`. */
  readonly rolesFlag?: string;
  /** For a chart: the value that makes a template render nothing, such as `rbac.create=false`. Asked only for refusals. */
  readonly switchOf?: (file: string) => string | undefined;
  /** A warning about only one place in this file is omitted. */
  readonly quietFile?: string;
  /** Gets the warnings of a conversion that fails. */
  readonly warn?: (text: string) => void;
}

/** A service, volume, secret or config of the stack. */
export interface PartName {
  readonly type: 'service' | 'volume' | 'secret' | 'config';
  readonly name: string;
}

export interface ConvertedManifests extends ConvertedStack {
  readonly namespace: string;
  /** Warnings for a deployment, about behaviour that the author of the manifests cannot change. */
  readonly differences: readonly string[];
  /** In the order in which Helm runs them. */
  readonly hooks: readonly Hook[];
  /** Made from objects with `helm.sh/resource-policy: keep`. */
  readonly kept: readonly PartName[];
  /** Secrets and configs that are hooks. */
  readonly hookFiles: readonly PartName[];
  /** Secrets and configs that are hooks of the installation only: an upgrade must keep their data. */
  readonly installedOnce: readonly PartName[];
}

export interface ManifestObject {
  readonly kind: string;
  readonly name: string;
  /** Empty if it names none. */
  readonly namespace: string;
  readonly file: string;
  /** Without `status` and the cluster's records of it. As JSON, it is a manifest again. */
  readonly value: unknown;
}

/** The objects that `convertManifests` would see. */
export const splitManifests = (manifests: readonly Manifest[]): readonly ManifestObject[] =>
  readObjects(manifests, new Report()).map(({ kind, name, namespace, root, annotations }) => {
    const {
      status: _,
      metadata,
      ...rest
    } = (root.node && jsonOf(root.node)) as Record<string, object>;
    const value = { ...rest, metadata: { ...metadata, annotations, managedFields: undefined } };
    return { kind, name, namespace, file: root.at.file, value };
  });

function contextOf(
  objects: readonly KubernetesObject[],
  namespace: string,
  { stack, existing }: ManifestOptions,
  { attempt }: Report,
): Context {
  const byKind = Map.groupBy(objects, ({ kind }) => kind);
  const byTitle = new Map(objects.map((object) => [object.title, object]));
  return {
    stack,
    namespace,
    existing,
    attempt,
    all: (...kinds) =>
      kinds
        .flatMap((kind) => byKind.get(kind) ?? [])
        .sort((a, b) => Number(a.name > b.name) - Number(a.name < b.name)),
    find: (kind, name) => byTitle.get(`${kind}/${name}`),
  };
}

function checkRoles(workload: Workload, context: Context, options: ManifestOptions): void {
  const bound = bindingOf(workload, context);
  if (bound === undefined) return;
  const { root } = workload.object;
  if (options.ignoresRoles === true) {
    root.note('is bound to a role, but there is no Kubernetes API: what needs it will fail');
    return;
  }
  const value = options.switchOf?.(bound.binding.root.at.file);
  const off = value === undefined ? 'remove the binding' : `set ${value}`;
  const override = options.rolesFlag === undefined ? [] : [`use ${options.rolesFlag}`];
  // The user of a chart cannot remove what no value turns off.
  const isFixed = options.switchOf !== undefined && value === undefined && override.length > 0;
  const ways = [...(isFixed ? [] : [off]), ...override].join(', or ');
  throw root.problem(
    `needs the Kubernetes API, which does not exist here (${bound.binding.title} grants ${bound.grant}): if it can do without the API, ${ways}`,
  );
}

/** Runs the managers' checks, and says which object and field their errors are about. */
function validate(spec: StackSpec, names: readonly Made<PartName>[], { reaches }: Parts): void {
  try {
    requireNoInnerConflict(checkedStack(spec));
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    const fault = faultOf(error);
    const part = names.findLast(({ made }) =>
      [`${made.type} ${made.name}`, `test ${made.name}`].includes(fault.object),
    );
    if (part === undefined) throw new UsageError(error.message);
    const reach = reaches.find(({ workload }) => workload.object === part.object);
    throw reach !== undefined && part.made.type === 'service'
      ? workloadProblem(reach.workload, fault)
      : part.object.root.problem(fault.cause);
  }
}

interface Parts {
  readonly reaches: readonly Reach[];
  readonly services: readonly Made<ServiceSpec>[];
  readonly volumes: readonly Made<StackSpec['volumes'][number]>[];
  readonly secrets: readonly Made<StackSpec['secrets'][number]>[];
  readonly configs: readonly Made<StackSpec['configs'][number]>[];
}

function convertObjects(context: Context, options: ManifestOptions, report: Report): Parts {
  const { workloads, secrets, configs, volumes } = convertWorkloads(context);
  // What selects a refused workload would only add confusing messages.
  const isComplete = context
    .all(...workloadKinds)
    .every((one) => isTest(one) || !report.hasFailed(one));
  for (const workload of workloads)
    context.attempt(workload.object, () => {
      checkRoles(workload, context, options);
      if (isHook(workload.object)) checkHook(workload.object, workload.service);
    });
  const reaches = workloads.map(reachOf);
  const network = { ...context, reaches };
  if (!isComplete)
    for (const { root } of context.all('Service', 'Ingress', 'NetworkPolicy')) root.ignore();
  const certificates = isComplete
    ? convertIngresses(network, convertServices(network), secrets)
    : [];
  if (isComplete) convertPolicies(network);
  joinNamespaces(network, { secrets, configs });
  const services = reaches.map((reach) => ({
    object: reach.workload.object,
    made: serviceWith(reach, context.namespace),
  }));
  return { reaches, services, volumes, configs, secrets: [...secrets, ...certificates] };
}

function assemble(context: Context, parts: Parts, report: Report): ConvertedManifests {
  const { stack, namespace } = context;
  for (const { object, made } of parts.services.filter((one) => isTest(one.object)))
    report.attempt(object, () => {
      const part = { object, made: { type: 'service', name: made.name } } as const;
      validate(StackSpec.create({ name: stack, tests: [made] }), [part], parts);
    });
  const services = parts.services.filter(({ object }) => !report.hasFailed(object));
  const madeOf = <T>(list: readonly Made<T>[]): readonly T[] => list.map(({ made }) => made);
  const spec = StackSpec.create({
    name: stack,
    labels: { [stackLabel]: stack },
    services: madeOf(services.filter(({ object }) => !isHook(object))),
    tests: madeOf(services.filter(({ object }) => eventsOf(object).includes('test'))),
    volumes: madeOf(parts.volumes),
    secrets: madeOf(parts.secrets),
    configs: madeOf(parts.configs),
  });
  const hooks = services
    .filter(({ object }) => isHook(object) && !isTest(object))
    .map(({ object, made }) => hookOf(object, made))
    .sort((a, b) => a.weight - b.weight || (a.service.name < b.service.name ? -1 : 1));
  const names: readonly Made<PartName>[] = [
    ...services.map(
      ({ object, made }) => ({ object, made: { type: 'service', name: made.name } }) as const,
    ),
    ...parts.volumes.map(
      ({ object, made }) => ({ object, made: { type: 'volume', name: made.name } }) as const,
    ),
    ...(['secret', 'config'] as const).flatMap((type) =>
      parts[`${type}s`].map(({ object, made }) => ({
        object,
        made: { type, name: made.spec?.name ?? '' },
      })),
    ),
  ];
  validate(
    { ...spec, services: madeOf(services.filter(({ object }) => !isTest(object))) },
    names,
    parts,
  );
  const files = names.filter(({ made }) => made.type === 'secret' || made.type === 'config');
  return {
    spec,
    warnings: report.warnings,
    differences: differenceWarnings({ ...context, reaches: parts.reaches }),
    namespace,
    hooks,
    kept: madeOf(names.filter(({ object }) => isKept(object))),
    hookFiles: madeOf(files.filter(({ object }) => isHook(object))),
    installedOnce: madeOf(files.filter(({ object }) => isInstalledOnce(object))),
  };
}

/** The result has passed `checkedStack`. Throws a usage error with all problems, each with file and line. */
export function convertManifests(
  manifests: readonly Manifest[],
  options: ManifestOptions,
): ConvertedManifests {
  const report = new Report(options.switchOf, options.quietFile);
  try {
    const objects = readObjects(manifests, report).map((one) =>
      options.formerNamespaces?.includes(one.namespace) === true ? { ...one, namespace: '' } : one,
    );
    const { converted, others } = selectObjects(objects, report);
    const namespace = namespaceOf(converted, options.namespace, report);
    const context = contextOf([...converted, ...others], namespace, options, report);
    const parts = convertObjects(context, options, report);
    for (const object of converted.filter((one) => !report.hasFailed(one)))
      context.attempt(object, () => {
        const problems = checkUnread(object.root, supportTables);
        if (problems.length > 0) throw together(problems);
      });
    report.check();
    return assemble(context, parts, report);
  } catch (error) {
    for (const warning of report.warnings) options.warn?.(warning);
    throw error;
  }
}
