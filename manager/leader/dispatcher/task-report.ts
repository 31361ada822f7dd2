/** Validates task reports of agents, and merges them into the stored status. */
import { TaskState, TaskStatus } from '#proto';
import type { ContainerStatus, HealthStatus, StatusBatch, Task } from '#proto';
import { printable } from '../../base/agent-requests/index.ts';
import { mayFollow } from '../../base/tasks/task-transitions.ts';

/** Maximum statuses in one batch. */
const batchUpdatesMax = 1000;
/** Maximum size of one task's report, bytes. */
const reportBytesMax = 16_384;

const reportable: ReadonlySet<number> = new Set([
  TaskState.ACCEPTED,
  TaskState.PREPARING,
  TaskState.READY,
  TaskState.STARTING,
  TaskState.RUNNING,
  TaskState.COMPLETE,
  TaskState.SHUTDOWN,
  TaskState.FAILED,
  TaskState.REJECTED,
]);

/** Why a whole batch is rejected; undefined when it is valid. */
export function batchFault({ updates }: StatusBatch): string | undefined {
  if (updates.length <= batchUpdatesMax) return undefined;
  return `a batch of ${updates.length} statuses is too large: send at most ${batchUpdatesMax}`;
}

/** Why a report is rejected, as a metric label; undefined when it is valid. */
export function reportFault(
  task: Task | undefined,
  status: TaskStatus | undefined,
  nodeId: string,
): string | undefined {
  // The task was removed, and the agent has not received the removal yet.
  if (task === undefined) return undefined;
  if (task.nodeId !== nodeId) return 'other_node';
  if (status === undefined || !reportable.has(status.state)) return 'bad_state';
  return TaskStatus.encode(status).length > reportBytesMax ? 'too_large' : undefined;
}

/**
 * Corrects the agent's times, since its clock may differ: no change is in the future, or before the previous one. How
 * long the task has run stays as reported.
 */
function correctedTimes(
  present: TaskStatus | undefined,
  report: TaskStatus,
  nowMs: number,
): Pick<TaskStatus, 'changedAtMs' | 'runningAtMs'> {
  const reported = report.changedAtMs === 0 ? nowMs : report.changedAtMs;
  const ranMs = report.runningAtMs === 0 ? 0 : Math.max(0, reported - report.runningAtMs);
  const knownAtMs = report.runningAtMs === 0 ? 0 : (present?.runningAtMs ?? 0);
  const isSameState = present !== undefined && report.state === present.state;
  const atMs = knownAtMs === 0 ? reported : knownAtMs + ranMs;
  const notBefore = present?.changedAtMs ?? 0;
  const changedAtMs = isSameState ? notBefore : Math.max(notBefore, Math.min(atMs, nowMs));
  if (report.runningAtMs === 0) return { changedAtMs, runningAtMs: 0 };
  return { changedAtMs, runningAtMs: knownAtMs || changedAtMs - ranMs };
}

/** An error at STARTING or later is FAILED; only tasks that never started are REJECTED. */
function reportedState(present: TaskState, reported: TaskState): TaskState {
  const isLate = present >= TaskState.STARTING && reported === TaskState.REJECTED;
  return isLate ? TaskState.FAILED : reported;
}

function withPrintableChecks(container: ContainerStatus): ContainerStatus {
  const { health, readiness } = container;
  const clean = (check: HealthStatus | undefined): HealthStatus | undefined =>
    check && {
      ...check,
      failures: check.failures.map((one) => ({ ...one, output: printable(one.output) })),
    };
  if (health === undefined && readiness === undefined) return container;
  return { ...container, health: clean(health), readiness: clean(readiness) };
}

/** The result of merging a report; `stale`: an earlier state, a duplicate, or the task has already finished. */
export type MergedReport =
  | { readonly kind: 'new'; readonly status: TaskStatus }
  | { readonly kind: 'stale' }
  | { readonly kind: 'forbidden' };

/** The status to store after `report`. A final state never changes. */
export function mergeReport(
  present: TaskStatus | undefined,
  report: TaskStatus,
  nowMs: number,
): MergedReport {
  const from = present?.state ?? TaskState.NEW;
  const state = reportedState(from, report.state);
  if (state < from || from >= TaskState.COMPLETE) return { kind: 'stale' };
  if (!mayFollow(from, state)) return { kind: 'forbidden' };
  const status: TaskStatus = {
    ...report,
    state,
    ...correctedTimes(present, { ...report, state }, nowMs),
    message: printable(report.message),
    error: printable(report.error),
    containers: report.containers.map(withPrintableChecks),
    imageVolumes: report.imageVolumes.map((path) => printable(path)),
    address: printable(report.address).slice(0, 64),
    localRestarts: report.localRestarts && {
      ...report.localRestarts,
      firstReason: printable(report.localRestarts.firstReason),
      lastReason: printable(report.localRestarts.lastReason),
    },
  };
  const isSame =
    present !== undefined &&
    Buffer.compare(TaskStatus.encode(present), TaskStatus.encode(status)) === 0;
  return isSame ? { kind: 'stale' } : { kind: 'new', status };
}
