/** Converts an object that runs pods to a service. */
import { sha256 } from '@noble/hashes/sha2.js';
import { EndpointSpec, GlobalMode, ReplicatedMode, ServiceSpec, StartOrder } from '#proto';
import { writtenMountsOf } from '#proto';
import { limits } from '../../limits.ts';
import { kindLabel, manifestLabel } from '../../namespace.ts';
import type { Context, KubernetesObject, Workload } from '../context.ts';
import type { PodScope } from '../pod/scope.ts';
import { convertPod } from '../pod/task.ts';
import type { ConvertedPod } from '../pod/task.ts';
import { jsonOf } from '../read/documents.ts';
import type { Field } from '../read/field.ts';
import type { Claim, Claims } from '../storage/claims.ts';
import { partLabels, shortened } from '../storage/part-names.ts';
import type { Labels } from '../storage/part-names.ts';
import { jobOf, singlePodOf } from './jobs.ts';
import { noteReplacedPods, replicasIn } from './live-values.ts';
import { updateOf } from './updates.ts';

/** Of objects with the same name, the one whose kind is listed first gives it to its service. */
export const workloadKinds = [
  ...['StatefulSet', 'Deployment', 'DaemonSet', 'ReplicaSet', 'ReplicationController'],
  ...['CronJob', 'Job', 'Pod'],
];

/** The part of a workload that is known before any pod is converted. */
export interface Outline extends Pick<PodScope, 'object' | 'pod' | 'labels' | 'annotations'> {
  /** What has the pod's template: for a CronJob, the `spec` of its jobs. */
  readonly spec: Field;
  /** Of a StatefulSet, by the name of their template. */
  readonly ownClaims: ReadonlyMap<string, Claim>;
  /** 1 for kinds without replicas. */
  readonly replicas: number;
}

const isJob = (kind: string): boolean => kind === 'Job' || kind === 'CronJob';

/** Kubernetes adds them to the template of a Job; all but the name differ each time that it is created. */
function jobLabels(name: string, given: Labels): Labels {
  const own = Object.entries(given).filter(
    ([key]) => !/^(?:batch\.kubernetes\.io\/)?controller-uid$/.test(key),
  );
  return { ...Object.fromEntries(own), 'job-name': name, 'batch.kubernetes.io/job-name': name };
}

export function outlineOf(context: Context, object: KubernetesObject, claims: Claims): Outline {
  const { kind, root, name } = object;
  const ownClaims = new Map<string, Claim>();
  const spec = kind === 'CronJob' ? root.get('spec', 'jobTemplate', 'spec') : root.get('spec');
  if (kind === 'Pod') {
    const { labels, annotations } = object;
    return { object, spec, pod: spec.as('pod'), labels, annotations, ownClaims, replicas: 1 };
  }
  if (isJob(kind)) spec.as('job');
  const replicas = isJob(kind) || kind === 'DaemonSet' ? 1 : replicasIn(context, object);
  for (const template of kind === 'StatefulSet' ? spec.get('volumeClaimTemplates').items() : [])
    ownClaims.set(
      template.get('metadata', 'name').required(),
      claims.addTemplate(object, template, replicas),
    );
  const metadata = spec.get('template', 'metadata');
  const [labels, annotations] = [
    metadata.get('labels').pairs(),
    metadata.get('annotations').pairs(),
  ];
  metadata.ignore();
  const pod = spec.get('template', 'spec').as('pod');
  return {
    object,
    spec,
    pod,
    labels: kind === 'Job' ? jobLabels(name, labels) : labels,
    annotations,
    ownClaims,
    replicas,
  };
}

/** `STACK_NAME`, if that is valid and free. */
function serviceNameOf(context: Context, { kind, name, title }: KubernetesObject): string {
  const earlier = workloadKinds.slice(0, workloadKinds.indexOf(kind));
  const isTaken = earlier.some((other) => context.find(other, name) !== undefined);
  const plain = `${context.stack}_${name}`;
  return !isTaken && plain.length <= limits.nameLengthMax && !name.includes('.')
    ? plain
    : shortened(plain.replaceAll('.', '-'), limits.nameLengthMax, title);
}

/** A volume on one node already keeps a second task from starting, and lets the first run on without managers. */
function identityOf({ spec, ownClaims }: Outline, { task }: ConvertedPod): Partial<ServiceSpec> {
  const policy = spec.get('podManagementPolicy').choice(['OrderedReady', 'Parallel']);
  const written = writtenMountsOf(task).map(({ source }) => source);
  const isPinned = [...ownClaims.values()].some(
    (one) => one.isOnOneNode && written.includes(one.source),
  );
  return {
    startOrder: policy === 'Parallel' ? StartOrder.PARALLEL : StartOrder.ORDERED,
    task: { ...task, isAtMostOne: !isPinned },
  };
}

function settingsOf(
  context: Context,
  outline: Outline,
  converted: ConvertedPod,
): Partial<ServiceSpec> {
  const { object, spec, pod, replicas } = outline;
  const { kind } = object;
  if (kind === 'Pod') return singlePodOf(object, pod, converted.task);
  if (isJob(kind)) return jobOf(context, object, spec, pod, converted.task);
  pod.get('restartPolicy').choice(['Always']);
  noteReplacedPods(context, object);
  const update = updateOf(kind, spec, converted, replicas);
  return {
    task: converted.task,
    mode:
      kind === 'DaemonSet'
        ? { kind: 'global', global: GlobalMode.create() }
        : { kind: 'replicated', replicated: ReplicatedMode.create({ replicas }) },
    update,
    rollback: update,
    ...(kind === 'StatefulSet' ? identityOf(outline, converted) : {}),
  };
}

/** Whatever the order of its keys. */
function digestOf({ node }: Field): string {
  const sorted = (_: string, value: unknown): unknown =>
    typeof value === 'object' && value !== null && !Array.isArray(value)
      ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
      : value;
  const text = JSON.stringify(node && jsonOf(node), sorted);
  return sha256(new TextEncoder().encode(text)).toHex().slice(0, 16);
}

export function workloadOf(
  outline: Outline,
  shared: Pick<PodScope, 'context' | 'data' | 'claims' | 'allLabels'>,
): Workload {
  const { object, spec, pod, labels } = outline;
  const { kind, name } = object;
  const isSet = kind === 'StatefulSet';
  const isIndexed =
    isSet ||
    (isJob(kind) && spec.get('completionMode').choice(['NonIndexed', 'Indexed']) === 'Indexed');
  const own = pod.get('subdomain').text() ?? '';
  const subdomain = isSet ? (spec.get('serviceName').text() ?? '') : own;
  const converted = convertPod({ ...shared, ...outline, isIndexed, subdomain });
  const { ports, hostPorts } = converted;
  const digest = kind === 'Job' || kind === 'Pod' ? { [manifestLabel]: digestOf(spec) } : {};
  const service = ServiceSpec.create({
    name: serviceNameOf(shared.context, object),
    labels: partLabels(shared.context, name, { ...labels, ...digest, [kindLabel]: kind }),
    endpoint: hostPorts.length === 0 ? undefined : EndpointSpec.create({ ports: hostPorts }),
    ...settingsOf(shared.context, outline, converted),
  });
  return { object, service, pod, sources: { job: spec }, podLabels: labels, ports, subdomain };
}
