/** Warnings about the differences from Kubernetes that belong to no single field. */
import { DnsNameKind, MountKind, PublishMode, RestartCondition, writtenMountsOf } from '#proto';
import type { ServiceSpec } from '#proto';
import { manifestLabel } from '../namespace.ts';
import type { Context, Workload } from './context.ts';
import { eventsOf, isTest } from './hooks.ts';
import { isJob, serviceWith } from './network/reach.ts';
import type { NetworkContext, Reach } from './network/reach.ts';
import { metadataLabel } from './pod/task.ts';
import { jsonOf } from './read/documents.ts';
import { mountsToken } from './roles.ts';
import { liveOf } from './workloads/live-values.ts';

const containersOf = ({ service: { task } }: Workload) => [
  ...(task?.containers ?? []),
  ...(task?.initContainers ?? []).filter(({ isSidecar }) => isSidecar),
];

/** Whether the value has one of these keys, at any depth. */
const hasKey = (value: unknown, keys: readonly string[]): boolean =>
  typeof value === 'object' &&
  value !== null &&
  Object.entries(value).some(([key, inner]) => keys.includes(key) || hasKey(inner, keys));

const refersTo = ({ pod: { node } }: Workload, keys: readonly string[]): boolean =>
  hasKey(node && jsonOf(node), keys);

const configVariables = ['configMapRef', 'configMapKeyRef'];
const dataKeys = [...configVariables, 'secretRef', 'secretKeyRef', 'configMap', 'secret'];

/** Such a directory is a tmpfs. A file with `subPath` has none, and no link in Kubernetes either. */
function mountsFiles(workload: Workload): boolean {
  const folders = containersOf(workload).flatMap(({ mounts }) => mounts);
  return folders.some(({ kind }) => kind === MountKind.TMPFS);
}

/** The name of the pod's shared memory has a dot. */
const hasEmptyDir = ({ service }: Workload): boolean =>
  service.task?.containers.some(({ mounts }) =>
    mounts.some(({ kind, source }) => kind === MountKind.SCRATCH && !source.includes('.')),
  ) === true;

const keepsRunning = (workload: Workload): boolean => !isJob(workload);

/** In the order of "What differs" in docs/guides/kubernetes.md. */
const differences: Readonly<Record<string, (reach: Reach, context: Context) => boolean>> = {
  'selectors cover only this stack': ({ names, policies }) => names.length + policies.length > 0,
  'Services forward all ports': ({ names }) =>
    names.some(({ kind }) => kind === DnsNameKind.VIP || kind === DnsNameKind.OWN_VIP),
  'changed ConfigMaps and Secrets replace pods': ({ workload }) =>
    keepsRunning(workload) && refersTo(workload, dataKeys),
  'a partition keeps the old ones': ({ workload }) =>
    workload.service.update?.partition !== undefined && refersTo(workload, dataKeys),
  'shorter back-off': ({ workload }) =>
    keepsRunning(workload) &&
    workload.service.task?.containerRestart?.condition !== RestartCondition.NONE,
  'a reboot or failed start clears emptyDirs': ({ workload }) => hasEmptyDir(workload),
  'readiness waits for liveness': ({ workload }) =>
    containersOf(workload).some(
      ({ health }) => health?.intervalMs !== undefined && health.initialDelayMs === undefined,
    ),
  'no shared System V IPC': ({ workload }) => containersOf(workload).length > 1,
  'no ..data links': ({ workload }) => mountsFiles(workload),
  'no service account files': ({ workload }, context) => mountsToken(workload, context),
  'one writer per claim': ({ workload: { object, service } }) =>
    object.kind === 'Deployment' && writtenMountsOf(service.task).some(({ isShared }) => !isShared),
  'faster failover': ({ workload }) =>
    keepsRunning(workload) && workload.object.kind !== 'DaemonSet',
  'pods stop if cut off from the managers': ({ workload }) =>
    workload.service.task?.isAtMostOne === true,
};

const isReachedFromOutside = ({ endpoint, routes }: ServiceSpec): boolean =>
  endpoint?.ports.some(({ mode }) => mode === PublishMode.INGRESS) === true ||
  routes.some(({ redirect }) => redirect === undefined);

const metadataOf = ({ task }: ServiceSpec): string | undefined =>
  task?.containers[0]?.labels[metadataLabel];

/** Why this deployment replaces running pods that Kubernetes would leave alone. */
function replacementOf(reach: Reach, context: Context): string | undefined {
  const { object } = reach.workload;
  const [live, next] = [liveOf(context, object)?.spec, serviceWith(reach, context.namespace)];
  if (live === undefined || isJob(reach.workload)) return undefined;
  if (isReachedFromOutside(next) && !isReachedFromOutside(live))
    return 'a first published port or route';
  const isSamePod =
    object.kind === 'Pod' && live.labels[manifestLabel] === next.labels[manifestLabel];
  return isSamePod && metadataOf(live) !== metadataOf(next)
    ? 'a change of labels or annotations'
    : undefined;
}

function warningsOf(reach: Reach, context: Context): readonly string[] {
  const { workload } = reach;
  const { title } = workload.object;
  const cause = replacementOf(reach, context);
  const loss = hasEmptyDir(workload) ? ', and clears their emptyDirs' : '';
  const isEarly =
    eventsOf(workload.object).includes('pre-rollback') && refersTo(workload, configVariables);
  return [
    cause && `${title}: unlike in Kubernetes, ${cause} replaces its running pods${loss}`,
    isEarly &&
      `${title}: variables from ConfigMaps will have the values of the restored revision; with Helm a pre-rollback hook gets the present ones`,
  ].filter((text) => typeof text === 'string');
}

/** The last line names all lasting differences to which the workloads are exposed. */
export function differenceWarnings(context: NetworkContext): readonly string[] {
  const reaches = context.reaches.filter(({ workload }) => !isTest(workload.object));
  const names = Object.entries(differences)
    .filter(([, applies]) => reaches.some((reach) => applies(reach, context)))
    .map(([name]) => name);
  return [
    ...reaches.flatMap((reach) => warningsOf(reach, context)),
    ...(names.length === 0
      ? []
      : [`differs from Kubernetes: ${names.join(', ')} (docs/guides/kubernetes.md#what-differs)`]),
  ];
}
