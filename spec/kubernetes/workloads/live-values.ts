/** Fields that commands change too. As with kubectl and Helm, one that a manifest omits keeps its value in the cluster. */
import { replicasOf } from '#proto';
import type { Service } from '#proto';
import { limits } from '../../limits.ts';
import { kindLabel } from '../../namespace.ts';
import type { Context, KubernetesObject } from '../context.ts';
import { isMadeFrom } from '../storage/part-names.ts';

export const liveOf = (context: Context, { kind, name }: KubernetesObject): Service | undefined =>
  context.existing?.services?.find(
    ({ spec }) => spec?.labels[kindLabel] === kind && isMadeFrom(context, name, spec.labels),
  );

export function replicasIn(context: Context, object: KubernetesObject): number {
  const spec = object.root.get('spec');
  const given = spec.get('replicas').integer(0, limits.replicasMax);
  const live = liveOf(context, object);
  if (given !== undefined || live?.spec?.mode?.kind !== 'replicated') return given ?? 1;
  const isAutoscaled = context.all('HorizontalPodAutoscaler').some(({ root }) => {
    const target = root.get('spec', 'scaleTargetRef');
    return `${target.get('kind').text()}/${target.get('name').text()}` === object.title;
  });
  // The live count would change the spec with every deployment.
  if (isAutoscaled) return live.spec.autoscale === undefined ? replicasOf(live) : 1;
  const kept = replicasOf(live);
  if (kept !== 1) spec.note(`has no replicas, so the present number stays (${kept})`);
  return kept;
}

/** Kubernetes leaves the running pods of a ReplicaSet or ReplicationController alone. */
export function noteReplacedPods(context: Context, object: KubernetesObject): void {
  if (object.kind.startsWith('Replica') && liveOf(context, object) !== undefined)
    object.root.note('unlike in Kubernetes, a changed template replaces the running pods');
}

export const isSuspendedIn = (context: Context, cronJob: KubernetesObject): boolean =>
  cronJob.root.get('spec', 'suspend').boolean() ??
  liveOf(context, cronJob)?.spec?.job?.schedule?.isSuspended === true;
