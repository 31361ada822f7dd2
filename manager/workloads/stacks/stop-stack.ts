/**
 * Stops and starts stacks. A stopped service keeps its spec, and with it its replica count, ports and volumes. The API
 * stores what the user wants, and the leader takes the steps.
 */
import { ClusterError } from '#lib';
import type { Ms } from '#lib';
import { DependencyStatus, NodeState, Service, Stack, StackRevision } from '#proto';
import { StackRunState, StackRunStatus, StackState, StackStatus, TaskState } from '#proto';
import { withNewTasks } from '../services/write-service.ts';
import { jobStatusAtStart } from '../../leader/orchestrator/job-runs.ts';
import { isGivenUp } from '../../leader/orchestrator/restart.ts';
import { hasFinished } from '../../leader/orchestrator/run-once.ts';
import { filledSlots } from '../../leader/orchestrator/service-progress.ts';
import type { ReadTransaction, WriteTransaction } from '../../store/types.ts';
import { isJob } from '../../base/tasks/job-config.ts';
import { restartConfigOf } from '../../base/tasks/service-config.ts';
import { isOnNode, isWanted, stateOf } from '../../base/tasks/task-state.ts';
import { isUpdatePaused, isUpdating } from '../../base/tasks/update-state.ts';
import { servicesOfStack } from './apply-stack.ts';
import { deploymentOutcome, isInProgress } from './deployment-outcome.ts';
import { serviceStateOf } from './stack-revisions.ts';

const { STARTED, STOPPING, STOPPED, RESTARTING, STARTING } = StackRunState;

/** Maximum bytes of encoded services in one transaction. The last service may exceed the limit. */
const bytesPerStep = 500_000;

export const runStateOf = (stack: Stack | undefined): StackRunState =>
  stack?.runStatus?.state ?? STARTED;

/** Whether the user wants it not to run. */
export const isStackStopped = (stack: Stack | undefined): boolean =>
  runStateOf(stack) === STOPPING || runStateOf(stack) === STOPPED;

/** Whether the leader has steps left to take. */
export const isStoppingOrStarting = (stack: Stack): boolean =>
  runStateOf(stack) !== STARTED &&
  runStateOf(stack) !== STOPPED &&
  stack.status?.state !== StackState.REMOVING;

export const withRunState = (stack: Stack, state: StackRunState, nowMs: Ms): Stack => ({
  ...stack,
  runStatus: StackRunStatus.create({ state, changedAtMs: nowMs }),
});

/** `state`: STOPPING, RESTARTING or STARTING. FAILED_PRECONDITION during a removal, and for a stop during a deployment. */
export function requestRunState(
  tx: WriteTransaction,
  stack: Stack,
  state: StackRunState,
  nowMs: Ms,
): void {
  const { name } = stack;
  if (stack.status?.state === StackState.REMOVING)
    throw new ClusterError('FAILED_PRECONDITION', `stack ${name} is being removed`);
  if (state !== STARTING && isInProgress(stack))
    throw new ClusterError(
      'FAILED_PRECONDITION',
      `a deployment of stack ${name} is in progress: wait until it ends, or undo it with 'tsctl stack rollback ${name}'`,
    );
  tx.update('stack', withRunState(stack, state, nowMs));
}

const runningOf = (tx: ReadTransaction, stack: string): readonly Service[] =>
  servicesOfStack(tx, stack).filter(({ isStopped, isRemoving }) => !isStopped && !isRemoving);

export const stoppedOf = (tx: ReadTransaction, stack: string): readonly Service[] =>
  servicesOfStack(tx, stack).filter(({ isStopped, isRemoving }) => isStopped && !isRemoving);

function stopService(tx: WriteTransaction, service: Service): void {
  const jobStatus = service.jobStatus && { ...service.jobStatus, nextStartAtMs: 0 };
  tx.update('service', { ...service, isStopped: true, jobStatus });
}

/** Stops all services at once, before they get tasks with the specs that this transaction has written. */
export function stopServices(tx: WriteTransaction, stack: string): void {
  for (const service of runningOf(tx, stack)) stopService(tx, service);
}

/** The service with what makes its slots start afresh. One that runs once and has finished stays as it is. */
function renewed(tx: ReadTransaction, service: Service, nowMs: Ms): Service {
  if (isJob(service)) return { ...service, jobStatus: jobStatusAtStart(service, nowMs) };
  const { spec, meta } = service;
  const tasks = [...tx.tasksOfService(service.id)];
  if (spec === undefined || hasFinished(service, tasks)) return service;
  const restart = restartConfigOf(spec.task);
  const isOver = filledSlots(tasks)
    .values()
    .some((members) => members.slice(-1).some((last) => isGivenUp(members, last, restart)));
  // A new version forgets earlier failures, but also the state of an update.
  if (!isOver && (isUpdating(service) || isUpdatePaused(service))) return service;
  const specVersion = Math.max(service.specVersion, meta?.version ?? 0) + 1;
  return { ...service, specVersion, spec: isOver ? withNewTasks(spec) : spec };
}

/** Its tasks start once its dependencies are met. */
export function startService(tx: WriteTransaction, service: Service, nowMs: Ms): void {
  const waitingFor = (service.spec?.dependsOn ?? [])
    .map((one) => one.service)
    .filter((name) => tx.serviceByName(name)?.isRemoving === false);
  const dependencyStatus =
    waitingFor.length === 0 ? undefined : DependencyStatus.create({ waitingFor, wasStopped: true });
  tx.update('service', { ...renewed(tx, service, nowMs), isStopped: false, dependencyStatus });
}

/** Tasks on DOWN nodes do not count: their nodes stop them when they return. */
function hasTasks(tx: ReadTransaction, { id }: Service): boolean {
  for (const task of tx.tasksOfService(id)) {
    if (isWanted(task) && stateOf(task) < TaskState.COMPLETE) return true;
    const node = isOnNode(task) ? tx.get('node', task.nodeId) : undefined;
    if (node !== undefined && node.status?.state !== NodeState.DOWN) return true;
  }
  return false;
}

export type RunStep =
  | { readonly kind: 'wait'; readonly recheckAtMs: Ms }
  | { readonly kind: 'stop' | 'start'; readonly services: readonly Service[] }
  | { readonly kind: 'status'; readonly status: StackRunStatus };

/** A service stops once the services of its stack that depend on it have no tasks left. */
function stopStep(tx: ReadTransaction, stack: Stack, nowMs: Ms): RunStep {
  const live = servicesOfStack(tx, stack.name).filter((one) => !one.isStopped || hasTasks(tx, one));
  if (live.length === 0) {
    const sinceMs = stack.runStatus?.changedAtMs ?? 0;
    const volumes = [...tx.list('volume')];
    // A rollback restores their data. The services must not start with only a part of it.
    if (volumes.some(({ operation }) => operation?.stack === stack.name))
      return { kind: 'wait', recheckAtMs: Infinity };
    const isFailed = volumes.some(
      ({ failedOperation: failed }) =>
        failed?.stack === stack.name && failed.startedAtMs === sinceMs,
    );
    const state = runStateOf(stack) === RESTARTING && !isFailed ? STARTING : STOPPED;
    return { kind: 'status', status: StackRunStatus.create({ state, changedAtMs: nowMs }) };
  }
  const needed = new Set(
    live.flatMap(({ spec }) => spec?.dependsOn.map(({ service }) => service.toLowerCase()) ?? []),
  );
  const services = runningOf(tx, stack.name).filter(
    ({ spec }) => !needed.has((spec?.name ?? '').toLowerCase()),
  );
  return services.length > 0 ? { kind: 'stop', services } : { kind: 'wait', recheckAtMs: Infinity };
}

/** A start ends like a deployment, but nothing is undone after a failure. */
function startStep(tx: ReadTransaction, stack: Stack, nowMs: Ms): RunStep {
  const services = stoppedOf(tx, stack.name);
  if (services.length > 0) return { kind: 'start', services };
  const status = StackStatus.create({ startedAtMs: stack.runStatus?.changedAtMs ?? 0 });
  const revision = StackRevision.create({
    services: runningOf(tx, stack.name).map(serviceStateOf),
  });
  const verdict = deploymentOutcome(tx, Stack.create({ status }), revision, nowMs);
  if (verdict.kind === 'under-way') return { kind: 'wait', recheckAtMs: verdict.recheckAtMs };
  const failure =
    verdict.kind === 'failed'
      ? { failedService: verdict.service, failedTaskId: verdict.taskId, message: verdict.message }
      : {};
  return { kind: 'status', status: StackRunStatus.create({ changedAtMs: nowMs, ...failure }) };
}

/** For a stack that `isStoppingOrStarting`. */
export const nextRunStep = (tx: ReadTransaction, stack: Stack, nowMs: Ms): RunStep =>
  runStateOf(stack) === STARTING ? startStep(tx, stack, nowMs) : stopStep(tx, stack, nowMs);

/** Takes the next step, or as much of it as fits in a transaction. */
export function takeRunStep(tx: WriteTransaction, stack: Stack, nowMs: Ms): void {
  const step = nextRunStep(tx, stack, nowMs);
  if (step.kind === 'wait') return;
  if (step.kind === 'status') {
    tx.update('stack', { ...stack, runStatus: step.status });
    return;
  }
  let bytes = 0;
  for (const service of step.services) {
    if (bytes >= bytesPerStep) return;
    bytes += Service.encode(service).length;
    if (step.kind === 'stop') stopService(tx, service);
    else startService(tx, service, nowMs);
  }
}
