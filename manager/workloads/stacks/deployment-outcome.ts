/** The outcome of the current deployment of a stack. Pure. */
import type { Ms } from '#lib';
import { StackState, TaskState, UpdateState } from '#proto';
import type { Service, Stack, StackRevision, StackServiceState } from '#proto';
import { revisionOf } from '../../base/objects/revisions.ts';
import { progressOf } from '../../leader/orchestrator/service-progress.ts';
import type { ReadTransaction } from '../../store/types.ts';
import { isWaiting } from '../../base/tasks/dependencies.ts';
import { byAge } from '../../base/tasks/slot.ts';
import { hasCrashed, isWanted, stateOf } from '../../base/tasks/task-state.ts';
import { updateStateOf } from '../../base/tasks/update-state.ts';
import { diskWait } from './stack-disks.ts';

export type Verdict =
  | { readonly kind: 'done' }
  /** `recheckAtMs`: when it may change without an event. */
  | { readonly kind: 'under-way'; readonly recheckAtMs: Ms }
  | {
      readonly kind: 'failed';
      readonly message: string;
      readonly service: string;
      readonly taskId: string;
    };

export const isInProgress = ({ status }: Stack): boolean =>
  status?.state === StackState.DEPLOYING || status?.state === StackState.ROLLING_BACK;

function isRolledBack(service: Service): boolean {
  const state = updateStateOf(service);
  return (
    state === UpdateState.ROLLBACK_STARTED ||
    state === UpdateState.ROLLBACK_PAUSED ||
    state === UpdateState.ROLLBACK_COMPLETED
  );
}

/**
 * The service, unless it was changed or removed outside the stack since the deployment: then it is not rolled back.
 * If the service rolled itself back, it is still returned, since that fails the deployment. Forced updates and rotations
 * of secrets are no such change: its tasks still have the spec that was deployed.
 */
export function deployedService(
  tx: ReadTransaction,
  { id, specVersion, revision }: StackServiceState,
): Service | undefined {
  const service = tx.get('service', id);
  if (service === undefined || service.isRemoving || specVersion === 0) return undefined;
  const isSame = service.specVersion === specVersion || revisionOf(service).number === revision;
  return isSame || isRolledBack(service) ? service : undefined;
}

export function deploymentOutcome(
  tx: ReadTransaction,
  stack: Stack,
  revision: StackRevision,
  nowMs: Ms,
): Verdict {
  const { status, deployment } = stack;
  const deadlineAtMs = deployment?.deadlineAtMs || Infinity;
  let recheckAtMs = deadlineAtMs;
  const disks = diskWait(tx, revision, status?.startedAtMs ?? 0);
  if (disks !== undefined && (disks.hasFailed || nowMs >= deadlineAtMs))
    return { kind: 'failed', message: disks.message, service: '', taskId: '' };
  const late: Service[] = [];
  for (const state of revision.services) {
    // Also if it was updated by hand meanwhile: a deployment has succeeded only once its services work.
    const service = tx.get('service', state.id);
    if (service === undefined || service.isRemoving || state.specVersion === 0) continue;
    const progress = progressOf({
      service,
      tasks: tx.tasksOfService(service.id),
      nowMs,
      sinceMs: status?.startedAtMs ?? 0,
      // A rollback that began before the deployment does not fail it.
      isRollback: revision.restoredRevision > 0 || service.specVersion === state.specVersion,
      isMonitored: true,
      node: (id) => tx.get('node', id),
      nodes: () => tx.list('node'),
    });
    const name = service.spec?.name ?? '';
    if (progress.kind === 'failed')
      return {
        kind: 'failed',
        message: progress.message,
        service: name,
        taskId: progress.task?.id ?? '',
      };
    if (progress.kind === 'done') continue;
    const missing = missingDependency(tx, service);
    if (missing !== undefined)
      return {
        kind: 'failed',
        message: `it is waiting for service ${missing}, which does not exist`,
        service: name,
        taskId: '',
      };
    late.push(service);
    recheckAtMs = Math.min(recheckAtMs, progress.recheckAtMs);
  }
  // Services that wait for dependencies are not the cause of the delay.
  const cause = late.find((service) => !isWaiting(service)) ?? late[0];
  if (cause === undefined) return disks ? { kind: 'under-way', recheckAtMs } : { kind: 'done' };
  if (nowMs < deadlineAtMs) return { kind: 'under-way', recheckAtMs };
  const tasks = [...tx.tasksOfService(cause.id)]
    .filter(({ specVersion }) => specVersion === cause.specVersion)
    .sort(byAge);
  const failure = tasks.findLast(hasCrashed);
  const pending = tasks.findLast((task) => isWanted(task) && stateOf(task) === TaskState.PENDING);
  const why = (failure ?? pending)?.status?.error || '';
  return {
    kind: 'failed',
    message: `it was not ready by the deployment's deadline${why === '' ? '' : `: ${why}`}`,
    service: cause.spec?.name ?? '',
    taskId: failure?.id ?? '',
  };
}

/** A removed service that this one is still waiting for. */
function missingDependency(
  tx: ReadTransaction,
  { spec, dependencyStatus }: Service,
): string | undefined {
  const waitingFor = new Set(dependencyStatus?.waitingFor);
  return spec?.dependsOn.find(
    ({ service, isOptional }) =>
      !isOptional && waitingFor.has(service) && tx.serviceByName(service) === undefined,
  )?.service;
}
