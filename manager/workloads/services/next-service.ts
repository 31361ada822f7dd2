import { CanaryState, UpdateConfig, UpdateState } from '#proto';
import type { ImageDigest, Service, ServiceSpec, UpdateStatus } from '#proto';
import { areSameDigests, isSame } from '../../base/tasks/task-comparer.ts';
import { isPausedByUser, updateStateOf } from '../../base/tasks/update-state.ts';
import { isTaskChanged } from './normalise-spec.ts';
import { withAutoscaleOf } from '../../base/objects/live-count.ts';

function isUpdateConfigChanged(a: ServiceSpec, b: ServiceSpec): boolean {
  const bytes = (config: UpdateConfig | undefined): Uint8Array =>
    config === undefined ? new Uint8Array(0) : UpdateConfig.encode(config);
  return (
    Buffer.compare(bytes(a.update), bytes(b.update)) !== 0 ||
    Buffer.compare(bytes(a.rollback), bytes(b.rollback)) !== 0
  );
}

/** Turning autoscaling on or off may also set the number of replicas. */
function isOnlyAutoscaled(a: ServiceSpec, b: ServiceSpec): boolean {
  if ((a.autoscale ?? b.autoscale) === undefined) return false;
  return isSame({ ...a, autoscale: b.autoscale, mode: b.mode }, { ...b, autoscale: b.autoscale });
}

/**
 * What a rollback would restore after this change. During an update, a change that replaces no tasks keeps the spec
 * from before the update, with the current replica count. An update that failed or was never promoted is skipped, too.
 * A change of autoscaling alone is never what a rollback undoes.
 */
function previousOf(
  current: Service,
  spec: ServiceSpec,
  { isReplacing, isRollback }: { readonly isReplacing: boolean; readonly isRollback: boolean },
): Pick<Service, 'previousSpec' | 'previousImageDigests'> {
  const { previousSpec, previousImageDigests, updateStatus } = current;
  const state = updateStateOf(current);
  const isUnfinished = state === UpdateState.UPDATING || state === UpdateState.PAUSED;
  const isUnproven =
    (current.spec?.update?.canary ?? 0) > 0 && updateStatus?.canary !== CanaryState.PROMOTED;
  const hasFailed = state === UpdateState.PAUSED && !isPausedByUser(current);
  const isScaling = !isRollback && !isReplacing && isOnlyAutoscaled(current.spec ?? spec, spec);
  if (isScaling && previousSpec === undefined) return { previousSpec, previousImageDigests };
  // A rollback can be undone.
  const isKept =
    isScaling || (!isRollback && isUnfinished && (!isReplacing || isUnproven || hasFailed));
  // Autoscaling that came with the update may need its reservations or routes.
  const scaled = isSame(spec.autoscale, current.spec?.autoscale) ? previousSpec : spec;
  return isKept && previousSpec !== undefined
    ? {
        previousSpec: { ...withAutoscaleOf(previousSpec, scaled), mode: spec.mode },
        previousImageDigests,
      }
    : { previousSpec: current.spec ?? spec, previousImageDigests: current.imageDigests };
}

/**
 * The service with a new spec. Its `spec_version` changes only when its tasks must be replaced. `rollback`: the status
 * of an update that is a rollback.
 */
export function withSpec(
  current: Service,
  spec: ServiceSpec,
  imageDigests: readonly ImageDigest[],
  rollback?: UpdateStatus,
): Service {
  const old = current.spec ?? spec;
  const before = current.imageDigests;
  const isReplacing = isTaskChanged(old, spec) || !areSameDigests(before, imageDigests);
  const specVersion = isReplacing
    ? Math.max(current.specVersion, current.meta?.version ?? 0) + 1
    : current.specVersion;
  const isStatusReset = isReplacing || isUpdateConfigChanged(old, spec);
  const reset = isReplacing ? rollback : undefined;
  const updateStatus = isStatusReset ? reset : current.updateStatus;
  const previous = previousOf(current, spec, { isReplacing, isRollback: rollback !== undefined });
  return { ...current, spec, ...previous, imageDigests, specVersion, updateStatus };
}
