/** Finds the workloads that expect the Kubernetes API: those with the token of an account that may do something. */
import type { Context, KubernetesObject, Workload } from './context.ts';
import type { Field } from './read/field.ts';

/** Such a rule only admits the pod. */
const isAdmission = (rule: Field): boolean =>
  rule
    .get('verbs')
    .texts()
    .every((verb) => verb === 'use');

/** What the binding allows, as in `pods, secrets`; undefined if nothing. */
function grantOf(binding: KubernetesObject, { find }: Context): string | undefined {
  const ref = binding.root.get('roleRef');
  const [kind, name] = [ref.get('kind').required(), ref.get('name').required()];
  const role = find(kind, name)?.root;
  if (role === undefined || role.get('aggregationRule').isSet) return `${kind}/${name}`;
  const rules = role
    .get('rules')
    .items()
    .filter((rule) => !isAdmission(rule));
  const resources = [...new Set(rules.flatMap((rule) => rule.get('resources').texts()))];
  const listed = resources.length > 3 ? [...resources.slice(0, 3), '...'] : resources;
  return rules.length === 0 ? undefined : listed.join(', ') || `${kind}/${name}`;
}

function isSubject(subject: Field, account: string, namespace: string): boolean {
  const [kind, name] = [subject.get('kind').text(), subject.get('name').text()];
  if (kind === 'ServiceAccount')
    return name === account && (subject.get('namespace').text() || namespace) === namespace;
  return (
    name === `system:serviceaccounts:${namespace}` ||
    name === `system:serviceaccount:${namespace}:${account}`
  );
}

export interface Bound {
  readonly binding: KubernetesObject;
  readonly grant: string;
}

const accountOf = ({ pod }: Workload): string =>
  [pod.get('serviceAccountName').text(), pod.get('serviceAccount').text()].find(Boolean) ??
  'default';

/** Whether Kubernetes would give its pods the files of their service account. */
export function mountsToken(workload: Workload, { find }: Context): boolean {
  const key = 'automountServiceAccountToken';
  const account = find('ServiceAccount', accountOf(workload));
  return workload.pod.get(key).boolean() ?? account?.root.get(key).boolean() ?? true;
}

export function bindingOf(workload: Workload, context: Context): Bound | undefined {
  if (!mountsToken(workload, context)) return undefined;
  const account = accountOf(workload);
  for (const binding of context.all('RoleBinding', 'ClusterRoleBinding')) {
    const subjects = binding.root.get('subjects').items();
    if (!subjects.some((subject) => isSubject(subject, account, context.namespace))) continue;
    const grant = grantOf(binding, context);
    if (grant !== undefined) return { binding, grant };
  }
  return undefined;
}
