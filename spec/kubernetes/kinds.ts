/** What happens to each kind of object, and which objects take part in the conversion. */
import { placeText } from '../compose/problem.ts';
import { nearest } from '../suggest.ts';
import { networkTables } from './network/support.ts';
import type { ReadObject } from './read/objects.ts';
import type { Report } from './report.ts';
import { idle, ignored, refused, translated } from './support.ts';
import type { Support, SupportTable, SupportTables } from './support.ts';
import { workloadTables } from './workloads/support.ts';

export const supportTables: SupportTables = { ...workloadTables, ...networkTables };

const noApi = 'there is no Kubernetes API';
const roles = idle('a workload that is bound to a role with rules is refused');
const endpoints = refused('use a Service with a selector, or of type ExternalName');

/** Kinds without a table of fields. A name with a dot is an API group, with all its kinds. */
export const otherKinds: SupportTable = {
  Namespace: translated('the network that the stacks of this namespace share'),
  ServiceAccount: idle(noApi),
  Role: roles,
  ClusterRole: roles,
  RoleBinding: roles,
  ClusterRoleBinding: roles,
  PodSecurityPolicy: idle('roles decide what a stack may do'),
  ControllerRevision: idle(),
  Event: idle(),
  StorageClass: ignored(
    'tessera-btrfs, tessera-ext4 and tessera-shared are built in, and other classes are folders',
  ),
  LimitRange: ignored('set requests and limits on the containers'),
  ResourceQuota: ignored('namespaces have no quotas'),
  'monitoring.coreos.com': ignored('no Prometheus operator reads it'),
  'cert-manager.io': ignored('routes get their certificates from the cluster'),
  'autoscaling.k8s.io': ignored('requests stay as they are written'),
  Endpoints: endpoints,
  EndpointSlice: endpoints,
  IngressClass: refused('the cluster has its own proxy, which serves every Ingress'),
  CustomResourceDefinition: refused(noApi),
  'admissionregistration.k8s.io': refused(noApi),
  'apiregistration.k8s.io': refused(noApi),
  'snapshot.storage.k8s.io': refused(
    "use 'tsctl volume snapshot', or the claim's annotation tessera.io/snapshot-every",
  ),
  'gateway.networking.k8s.io': refused('use an Ingress'),
};

const ownGroup =
  /^(?:|apps|batch|autoscaling|policy|extensions|(?:networking|rbac\.authorization|scheduling|storage|discovery|events|apiextensions)\.k8s\.io)$/;

/** Undefined for a kind that has a table. */
function supportOf({ kind, group }: ReadObject): Support | undefined {
  const rowOf = (key: string): Support | undefined =>
    Object.hasOwn(otherKinds, key) ? otherKinds[key] : undefined;
  if (!ownGroup.test(group)) return rowOf(group) ?? refused(`${noApi} for the kinds of ${group}`);
  const kinds = Object.keys(supportTables).filter((name) => /^[A-Z]/.test(name));
  if (kinds.includes(kind)) return undefined;
  const meant = nearest(kind.slice(0, 100), kinds);
  return rowOf(kind) ?? refused(meant === undefined ? 'remove it' : `did you mean ${meant}?`);
}

export interface Selected {
  /** Those with a table of fields. */
  readonly converted: readonly ReadObject[];
  /** Those that have no effect of their own, such as roles. */
  readonly others: readonly ReadObject[];
}

/** Notes or refuses the other objects. */
export function selectObjects(objects: readonly ReadObject[], report: Report): Selected {
  const converted = new Map<string, ReadObject>();
  const others: ReadObject[] = [];
  for (const object of objects) {
    const { root, title } = object;
    const { level, note } = supportOf(object) ?? { level: 'yes', note: '' };
    const first = converted.get(title);
    if (level === 'refused') report.fail(object, root.problem(`not supported: ${note}`));
    else if (level === 'ignored') root.note(`ignored: ${note}`);
    else if (level !== 'yes') others.push(object);
    else if (first === undefined) converted.set(title, object);
    else if (
      first.namespace === object.namespace ||
      first.namespace === '' ||
      object.namespace === ''
    )
      report.fail(object, root.problem(`is also at ${placeText(first.root.at)}: remove one`));
    else report.fail(object, otherNamespace(object, first.namespace));
  }
  return { converted: [...converted.values()], others };
}

const otherNamespace = ({ root, namespace }: ReadObject, own: string) =>
  root
    .get('metadata', 'namespace')
    .problem(
      `is '${namespace}', but the stack's namespace is '${own}': deploy the objects of each namespace separately`,
    );

/** The one that was asked for, or else the one that the objects name. */
export function namespaceOf(
  objects: readonly ReadObject[],
  given: string | undefined,
  report: Report,
): string {
  const named = objects.find(({ namespace }) => namespace !== '');
  const own = given ?? named?.namespace ?? 'default';
  for (const object of objects)
    if (object.namespace !== '' && object.namespace !== own)
      report.fail(object, otherNamespace(object, own));
  return own;
}
