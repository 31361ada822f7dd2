import { shortId } from '#lib';
import type { Ms } from '#lib';
import {
  DependencyCondition,
  ExplainPlacementResponse,
  JobRunState,
  NodeState,
  TaskState,
  UpdateState,
  localRestartsText,
} from '#proto';
import type { JobRun, PlacementExplanation, Service, ServiceDependency, Task } from '#proto';
import { explainInSlices } from '#scheduler';
import { judgeGlobal } from '../../../leader/orchestrator/global.ts';
import { isHalted, isSkipped, stoppedNote } from '../../../base/tasks/halted.ts';
import { isJob, scheduleOf } from '../../../base/tasks/job-config.ts';
import { isGlobal, replicasOf } from '../../../base/tasks/service-config.ts';
import { bySuccession, slotKeyOf } from '../../../base/tasks/slot.ts';
import { isRunning, isWaitingForNode, isWanted, stateOf } from '../../../base/tasks/task-state.ts';
import { explainTask } from './explain-task.ts';
import { canaryText } from '#spec/service/canary-text';
import { canaryPercentOf } from '../../../base/tasks/canary.ts';
import { updateStateOf } from '../../../base/tasks/update-state.ts';
import type { ClusterSnapshot } from '../../../base/objects/cluster-snapshot.ts';
import { judgeDependency } from '../../../leader/orchestrator/dependencies.ts';
import { restartDetails } from './describe-restarts.ts';
import { describeState } from './describe-state.ts';
import type { TaskInSlot } from './describe-state.ts';
import { volumeDetails } from './describe-volumes.ts';

/** Maximum reasons in one answer; a note counts the others. */
const reasonsMax = 20;
/** Maximum running tasks whose restarts are explained. */
const restartedMax = 5;

type TaskGroup = [Task, ...Task[]];

const isComplete = (task: Task): boolean => stateOf(task) === TaskState.COMPLETE;

const isOnLostNode = (snapshot: ClusterSnapshot, { nodeId }: Task): boolean =>
  snapshot.node(nodeId)?.status?.state === NodeState.DOWN;

/** Explains why tasks of the service are not running, grouped by reason, largest group first. O(its tasks + nodes). */
export async function explainService(
  snapshot: ClusterSnapshot,
  service: Service,
): Promise<ExplainPlacementResponse> {
  const slots = isHalted(service) ? new Map<string, Task[]>() : slotsOf(snapshot, service);
  const groups = new Map<string, TaskGroup>();
  const restarted: TaskInSlot[] = [];
  /** About the volumes of running tasks, which get no explanation of their own. */
  const ofVolumes = new Set<string>();
  let running = 0;
  let wanted = 0;
  for (const slot of slots.values()) {
    if (isJob(service) && slot.some(isComplete)) continue;
    const live = slot.filter(isWanted);
    if (live.length > 0) wanted++;
    const serving = live.find((task) => isRunning(task) && !isOnLostNode(snapshot, task));
    if (serving !== undefined) {
      running++;
      if (ofVolumes.size < reasonsMax)
        for (const line of volumeDetails(snapshot, serving)) ofVolumes.add(line);
      if (serving.restartCount > 0) restarted.push({ task: serving, slot });
    } else {
      const newest = slot[slot.length - 1];
      if (newest !== undefined) addTo(groups, reasonKey(snapshot, newest, slot), newest);
    }
  }
  const sorted = [...groups.values()].sort((a, b) => b.length - a.length);
  const explanations: PlacementExplanation[] = [];
  for (const group of sorted.slice(0, reasonsMax)) {
    const [task] = group;
    const slot = slots.get(slotKeyOf(task)) ?? [task];
    explanations.push(await explainTask(snapshot, task, { alike: group, slot }));
  }
  const notes = [
    ...(await notesOn(snapshot, service)),
    ...restartNotes(snapshot, restarted),
    ...ofVolumes,
  ];
  if (sorted.length > reasonsMax)
    notes.push(`${sorted.length - reasonsMax} more reasons are not shown`);
  return ExplainPlacementResponse.create({
    serviceId: service.id,
    serviceName: service.spec?.name ?? '',
    explanations,
    isService: true,
    desired:
      isGlobal(service) || isJob(service) || service.isStopped || isSkipped(service)
        ? wanted
        : replicasOf(service),
    running,
    notes,
  });
}

/** About running tasks that follow failures, those with the most first. */
function restartNotes(snapshot: ClusterSnapshot, all: readonly TaskInSlot[]): readonly string[] {
  const notes = all
    .toSorted((a, b) => b.task.restartCount - a.task.restartCount || a.task.slot - b.task.slot)
    .slice(0, restartedMax)
    .flatMap(({ task, slot }) =>
      restartDetails(task, slot, false).map((text) => `task ${snapshot.taskName(task)}: ${text}`),
    );
  const more = all.length - restartedMax;
  const see = `see 'tsctl service ps ${all[0]?.task.serviceName}'`;
  return more > 0 ? [...notes, `more restarted tasks: ${more}; ${see}`] : notes;
}

/** The slots that should have a task, each with its tasks, oldest first. */
function slotsOf(
  snapshot: ClusterSnapshot,
  service: Service,
): ReadonlyMap<string, readonly Task[]> {
  const slots = new Map<string, Task[]>();
  const run = service.jobStatus?.lastRun ?? 0;
  for (const task of snapshot.image.tasksOfService(service.id)) {
    if (task.jobRun !== run) continue;
    const key = slotKeyOf(task);
    const slot = slots.get(key);
    if (slot === undefined) slots.set(key, [task]);
    else slot.push(task);
  }
  const replicas = isGlobal(service) ? Infinity : replicasOf(service);
  for (const [key, slot] of slots) {
    slot.sort(bySuccession);
    // Slots removed by scaling down only have tasks that are stopping.
    if (!slot.some(isWanted) && Number(slot[0]?.slot) > replicas) slots.delete(key);
  }
  return slots;
}

function addTo(groups: Map<string, TaskGroup>, key: string, task: Task): void {
  const present = groups.get(key);
  if (present === undefined) groups.set(key, [task]);
  else present.push(task);
}

/** Pending tasks of one spec version have the same reasons; others are grouped by their description. */
function reasonKey(snapshot: ClusterSnapshot, task: Task, slot: readonly Task[]): string {
  if (isWaitingForNode(task)) return `node/${task.specVersion}/${task.nodeId}`;
  return `state/${describeState(snapshot, { task, slot }).reason}`;
}

function conditionOf({ service, condition }: ServiceDependency): string {
  if (condition === DependencyCondition.STARTED) return `service ${service} has been started`;
  if (condition === DependencyCondition.COMPLETED) return `job ${service} has completed`;
  return `service ${service} is running and healthy`;
}

/** What the service's first tasks are waiting for, one line per dependency. */
function dependencyNotes(
  { image, nowMs }: ClusterSnapshot,
  { spec, dependencyStatus }: Service,
): readonly string[] {
  return (dependencyStatus?.waitingFor ?? []).flatMap((name) => {
    const dependency = spec?.dependsOn.find(({ service }) => service === name);
    if (dependency === undefined) return [];
    const progress = judgeDependency(image, dependency, nowMs);
    const why = progress.kind === 'failed' ? progress.message : `see 'tsctl why ${name}'`;
    return [`new tasks wait until ${conditionOf(dependency)}: ${why}`];
  });
}

const minuteMs: Ms = 60_000;

/** What a job is currently doing, and when it runs next. */
function jobNotes({ spec, jobStatus }: Service, nowMs: Ms): readonly string[] {
  if (jobStatus === undefined) return [];
  const schedule = scheduleOf(spec);
  const last = jobStatus.runs.at(-1);
  const notes = last === undefined ? ['the job has not run yet'] : [runNote(last)];
  const { skippedAtMs, skippedReason, nextStartAtMs } = jobStatus;
  if (skippedAtMs > (last?.startedAtMs ?? 0))
    notes.push(`the last scheduled run was skipped: ${skippedReason}`);
  if (schedule?.isSuspended === true) notes.push('its schedule is suspended');
  else if (nextStartAtMs > 0) {
    const minutes = Math.max(0, Math.ceil((nextStartAtMs - nowMs) / minuteMs));
    notes.push(`the next run starts in ${minutes} min`);
  }
  return notes;
}

function runNote({ number, state, completed, message, isSkipped }: JobRun): string {
  if (isSkipped) return 'a rollback restored the job without running it';
  if (state === JobRunState.RUNNING) return `run ${number} is in progress`;
  return state === JobRunState.COMPLETE
    ? `run ${number} is complete: ${completed} tasks completed`
    : `run ${number} failed: ${message}`;
}

function canaryNotes(service: Service): readonly string[] {
  const counts = service.updateStatus?.canaryCounts;
  const state = updateStateOf(service);
  if (state >= UpdateState.ROLLBACK_STARTED)
    return counts ? [`the update was rolled back, because ${canaryText(counts)}`] : [];
  const percent = canaryPercentOf(service);
  if (percent === 0 || state === UpdateState.NONE) return [];
  const seen = counts ? `so far ${canaryText(counts)}` : 'none have been counted yet';
  return [`the canary tasks get ${percent}% of the requests: ${seen}`];
}

async function notesOn(snapshot: ClusterSnapshot, service: Service): Promise<string[]> {
  if (service.isStopped) return [stoppedNote(service)];
  if (isSkipped(service))
    return [
      `a rollback restored a spec that has already run: 'tsctl service update --force ${service.spec?.name ?? ''}' runs it again`,
    ];
  const notes: string[] = [];
  if (service.isRemoving) notes.push('the service is being removed');
  const { state, message } = service.updateStatus ?? {};
  if (state === UpdateState.PAUSED || state === UpdateState.ROLLBACK_PAUSED)
    notes.push(message ?? 'the update is paused');
  notes.push(...canaryNotes(service));
  notes.push(...dependencyNotes(snapshot, service));
  notes.push(...jobNotes(service, snapshot.nowMs));
  notes.push(...localRestartNotes(snapshot, service));
  if (!isGlobal(service)) {
    const next = service.spec?.autoscale === undefined ? '' : ': the next request starts it';
    if (replicasOf(service) === 0) notes.push(`the service is scaled to 0 replicas${next}`);
    return notes;
  }
  const left = new Set<string>();
  for (const node of snapshot.image.list('node'))
    if (judgeGlobal(service, node) !== 'run') left.add(node.id);
  if (left.size > 0)
    notes.push(
      `${left.size} of ${snapshot.view.nodeCount} nodes cannot run a task of this global service` +
        (await whyNot(snapshot, service, left)),
    );
  return notes;
}

/** For running tasks, which get no explanation of their own. */
function localRestartNotes(snapshot: ClusterSnapshot, service: Service): readonly string[] {
  return [...snapshot.image.tasksOfService(service.id)]
    .filter((task) => task.status?.localRestarts !== undefined && isWanted(task) && isRunning(task))
    .slice(0, reasonsMax)
    .map(
      ({ id, nodeId, status }) =>
        `task ${shortId(id)} on ${snapshot.nodeName(nodeId)} was ${localRestartsText(status)}`,
    );
}

/** Counts why these nodes reject a task of the service; empty when the service has no task to try. */
async function whyNot(
  snapshot: ClusterSnapshot,
  service: Service,
  nodeIds: ReadonlySet<string>,
): Promise<string> {
  const counts = new Map<string, number>();
  for (const task of snapshot.image.tasksOfService(service.id)) {
    const free = { ...task, nodeId: '', spec: service.spec?.task };
    const { meter } = snapshot;
    const { refused } = await snapshot.inSlices(explainInSlices(snapshot.view, free, { meter }));
    for (const { nodeId, refusal } of refused)
      if (nodeIds.has(nodeId))
        for (const reason of refusal.reasons) counts.set(reason, (counts.get(reason) ?? 0) + 1);
    break;
  }
  const parts = [...counts].map(([reason, count]) => `${count} ${reason}`);
  return parts.length === 0 ? '' : `: ${parts.toSorted().join(', ')}`;
}
