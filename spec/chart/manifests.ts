/** The objects of a rendered Kubernetes chart, split and ordered as `helm template` prints them. */
import { readChartYaml } from './chart.ts';
import type { RenderedFile } from './render-chart.ts';
import { isValues, valueAt } from './values.ts';
import type { Values } from './values.ts';

export interface Manifest extends RenderedFile {
  /** The events of `helm.sh/hook`; none for an ordinary object. */
  readonly hooks: readonly string[];
}

/** Other kinds follow, by name. */
const installOrder =
  `PriorityClass Namespace NetworkPolicy ResourceQuota LimitRange PodSecurityPolicy
  PodDisruptionBudget ServiceAccount Secret SecretList ConfigMap StorageClass PersistentVolume PersistentVolumeClaim
  CustomResourceDefinition ClusterRole ClusterRoleList ClusterRoleBinding ClusterRoleBindingList Role RoleList
  RoleBinding RoleBindingList Service DaemonSet Pod ReplicationController ReplicaSet Deployment
  HorizontalPodAutoscaler StatefulSet Job CronJob IngressClass Ingress APIService MutatingWebhookConfiguration
  ValidatingWebhookConfiguration`.split(/\s+/);

const rankOf = (kind: string): number =>
  installOrder.includes(kind) ? installOrder.indexOf(kind) : installOrder.length;

const compare = (a: string, b: string): number => (a < b ? -1 : Number(a > b));

function objectIn(path: string, text: string, linesBefore: number): Values {
  try {
    return readChartYaml(path, text, { mayRepeatKeys: true });
  } catch {
    // Fails again, with the right line number.
    return readChartYaml(path, '\n'.repeat(linesBefore) + text, { mayRepeatKeys: true });
  }
}

/** Hooks come last. INVALID_ARGUMENT for a document that is not YAML. */
export function manifestsOf(documents: readonly RenderedFile[]): readonly Manifest[] {
  const all = documents.flatMap(({ path, text: whole }) => {
    let lines = 0;
    return whole.split(/^---/m).flatMap((part) => {
      const object = objectIn(path, part, lines);
      lines += part.split('\n').length - 1;
      const annotations = valueAt(object, 'metadata.annotations');
      const hook = isValues(annotations) ? annotations['helm.sh/hook'] : undefined;
      const hooks = typeof hook === 'string' ? hook.split(',').map((one) => one.trim()) : [];
      const kind = typeof object['kind'] === 'string' ? object['kind'] : '';
      return part.trim() === '' ? [] : [{ path, text: part.trim(), hooks, kind }];
    });
  });
  return all.sort(
    (a, b) =>
      Math.sign(a.hooks.length) - Math.sign(b.hooks.length) ||
      rankOf(a.kind) - rankOf(b.kind) ||
      compare(a.kind, b.kind) ||
      compare(a.path, b.path),
  );
}
