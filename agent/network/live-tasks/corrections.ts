/** How the endpoints that the managers sent last differ from what their nodes say now. Pure. */
import { HealthState, LiveTasks, TaskState, hasFailedContainer } from '#proto';
import type { Endpoint } from '#proto';
import type { TaskView } from '../../task/task-record.ts';
import { goalOf, isFinal } from '../../task/task-spec.ts';
import { endpointKey, serviceKey } from '../view/view.ts';
import type { Change } from '../view/view.ts';

/** By `endpointKey`. */
type Endpoints = ReadonlyMap<string, Endpoint>;

/** What is known about the tasks of a node. */
export type Finding = LiveTasks | 'silent';

/** By the same rules as the managers' `Endpoint.is_serving` and `is_started`. */
export function liveTasksOf(nodeId: string, tasks: readonly TaskView[]): LiveTasks {
  const started = tasks.filter(
    ({ task, isDropped, status: { state } }) =>
      state >= TaskState.STARTING && !isFinal(state) && !isDropped && goalOf(task) === 'run',
  );
  const isServing = ({ task, status, health, readiness }: TaskView): boolean =>
    status.state === TaskState.RUNNING &&
    status.localRestarts?.isStarting !== true &&
    !hasFailedContainer(task.spec, status) &&
    [...health.values(), ...readiness.values()].every(
      ({ state }) => state !== HealthState.UNHEALTHY,
    );
  return LiveTasks.create({
    nodeId,
    servingIds: started.filter(isServing).map(({ task }) => task.id),
    startedIds: started.filter((view) => !isServing(view)).map(({ task }) => task.id),
  });
}

/**
 * The endpoints that differ. `findings`: by node. Silence proves little, so the tasks of a silent node keep their
 * connections if the service has no others.
 */
export function correctionsOf(
  endpoints: Endpoints,
  findings: ReadonlyMap<string, Finding>,
): Endpoints {
  const corrections = new Map<string, Endpoint>();
  const served = new Set<string>();
  const serviceOf = (one: Endpoint): string => serviceKey(one.networkId, one.serviceId);
  for (const [key, endpoint] of endpoints) {
    const now = corrected(endpoint, findings.get(endpoint.nodeId));
    if (now.isServing) served.add(serviceOf(now));
    if (now !== endpoint) corrections.set(key, now);
  }
  for (const [key, endpoint] of corrections)
    if (findings.get(endpoint.nodeId) === 'silent' && !served.has(serviceOf(endpoint)))
      corrections.delete(key);
  return corrections;
}

function corrected(endpoint: Endpoint, finding: Finding | undefined): Endpoint {
  // One that is not started may be about to stop.
  if (finding === undefined || !(endpoint.isStarted || endpoint.isServing)) return endpoint;
  const live = finding === 'silent' ? undefined : finding;
  const isServing = live?.servingIds.includes(endpoint.taskId) === true;
  const isStarted = isServing || live?.startedIds.includes(endpoint.taskId) === true;
  if (isStarted && isServing === endpoint.isServing) return endpoint;
  return { ...endpoint, isServing, isStarted, isLost: !isStarted };
}

/**
 * The changes for a consumer that has the corrections `before` and is to have `after`. `changes`: those of the managers,
 * which have led to `endpoints`.
 */
export function correctedChanges(
  endpoints: Endpoints,
  changes: readonly Change<Endpoint>[],
  before: Endpoints,
  after: Endpoints,
): readonly Change<Endpoint>[] {
  if (before.size === 0 && after.size === 0) return changes;
  const olds = new Map<string, Endpoint | undefined>();
  for (const { old, now } of changes) {
    const named = now ?? old;
    if (named !== undefined) olds.set(endpointKey(named.networkId, named.taskId), old);
  }
  for (const [key, old] of before) olds.set(key, old);
  for (const key of after.keys()) if (!olds.has(key)) olds.set(key, endpoints.get(key));
  return [...olds]
    .map(([key, old]) => ({ old, now: after.get(key) ?? endpoints.get(key) }))
    .filter(({ old, now }) => JSON.stringify(old) !== JSON.stringify(now));
}
