/** `.Capabilities` of Kubernetes charts: the version of Kubernetes that Tessera claims, and the kinds that it reads. */
import { ClusterError, version } from '#lib';
import { TemplateObject } from '../template/index.ts';
import { matchesVersion } from './chart-functions-io.ts';
import type { ChartMetadata } from './chart.ts';

/** Charts choose between old and new fields by these versions. */
export const kubeVersion = 'v1.36.0';
const helmVersion = 'v4.2.0';

const kindsByVersion: Readonly<Record<string, readonly string[]>> = {
  v1: [
    ...['ConfigMap', 'Namespace', 'PersistentVolumeClaim', 'Pod', 'ReplicationController'],
    ...['Secret', 'Service', 'ServiceAccount'],
  ],
  'apps/v1': ['DaemonSet', 'Deployment', 'ReplicaSet', 'StatefulSet'],
  'autoscaling/v1': ['HorizontalPodAutoscaler'],
  'autoscaling/v2': ['HorizontalPodAutoscaler'],
  'batch/v1': ['CronJob', 'Job'],
  'networking.k8s.io/v1': ['Ingress', 'NetworkPolicy'],
  'policy/v1': ['PodDisruptionBudget'],
  // Charts that do not find this one write an older version instead of leaving their roles out.
  'rbac.authorization.k8s.io/v1': ['ClusterRole', 'ClusterRoleBinding', 'Role', 'RoleBinding'],
};

/** For anything else `APIVersions.Has` is false, so that charts leave out what they can do without. */
export const apiVersions: readonly string[] = Object.entries(kindsByVersion).flatMap(
  ([group, kinds]) => [group, ...kinds.map((kind) => `${group}/${kind}`)],
);

/** For rendering as another cluster would. */
export interface CapabilityOptions {
  /** Such as `v1.30.2`. */
  readonly kubeVersion?: string | undefined;
  /** In addition to Tessera's. */
  readonly apiVersions?: readonly string[] | undefined;
}

function structure(text: string, fields: Readonly<Record<string, unknown>>): TemplateObject {
  const made = new TemplateObject({ String: () => text }, text);
  for (const [name, value] of Object.entries(fields)) made.set(name, value);
  return made;
}

/** FAILED_PRECONDITION if the chart's `kubeVersion` excludes the version. */
export function capabilitiesFor(chart: ChartMetadata, options: CapabilityOptions): TemplateObject {
  const claimed = (options.kubeVersion ?? kubeVersion).replace(/^v?/, 'v');
  const [core, Major, Minor] = /^v(\d+)\.(\d+)(?:\.\d+)?/.exec(claimed) ?? [];
  if (core === undefined)
    throw new ClusterError(
      'INVALID_ARGUMENT',
      `${claimed} is not a version such as ${kubeVersion}`,
    );
  if (chart.kubeVersion && !matchesVersion(chart.kubeVersion, core))
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `chart ${chart.name} requires kubeVersion ${chart.kubeVersion}, but is rendered for Kubernetes ${claimed}: use another version of the chart`,
    );
  const known = [...apiVersions, ...(options.apiVersions ?? [])];
  const methods = { Has: (name: unknown) => known.some((one) => one === name) };
  const helm = `{${helmVersion}   }`;
  // Some charts search this text, which is how Go prints the structure.
  return structure(`&{{${claimed} ${Major} ${Minor}} [${known.join(' ')}] ${helm}}`, {
    KubeVersion: structure(core, { Version: claimed, GitVersion: claimed, Major, Minor }),
    APIVersions: Object.assign(known, { methods }),
    HelmVersion: structure(helm, {
      Version: helmVersion,
      GitCommit: '',
      GitTreeState: '',
      GoVersion: '',
    }),
    TesseraVersion: version,
  });
}
