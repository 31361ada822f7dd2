/** Tasks and updates with marker strings in what other stacks and viewers must not see. */
import { Task, TaskState, TaskStatus, UpdateState, UpdateStatus } from '#proto';
import type { Service } from '#proto';
import { completed } from './every-method.ts';

/** A running task, and one that was preempted by the other stack and has printed something. */
export function tasksOf({ id, spec, specVersion }: Service, stack: string, other: string): Task[] {
  const { name = '', labels = {}, task } = spec ?? {};
  const base = {
    serviceId: id,
    serviceName: name,
    labels,
    spec: task,
    specVersion,
    nodeId: 'n1',
    slot: 1,
  };
  const output = `${stack}-output`;
  const health = {
    state: 2,
    failingStreak: 1,
    startedAtMs: 0,
    failures: [
      { atMs: 0, output },
      { atMs: 1, output },
    ],
  };
  const stopReason = `preempted by ${other}_web.1`;
  const status = (init: object) => completed(TaskStatus, init) as TaskStatus;
  const container = {
    name: 'main',
    containerId: '',
    pid: 0,
    isOutOfMemory: false,
    health,
    readiness: health,
  };
  return [
    Task.create({
      ...base,
      id: `${stack}0old`.padEnd(25, '0'),
      desiredState: TaskState.SHUTDOWN,
      stopReason,
      preemptedBy: {
        taskId: `${other}1new`.padEnd(25, '0'),
        taskName: `${other}_web.1`,
        priority: 1,
      },
      status: status({
        state: TaskState.FAILED,
        message: stopReason,
        error: `unhealthy: ${output}`,
        localRestarts: { count: 1, firstReason: output, lastReason: output },
      }),
    }),
    Task.create({
      ...base,
      id: `${stack}1new`.padEnd(25, '0'),
      desiredState: TaskState.RUNNING,
      restartCount: 1,
      status: status({ state: TaskState.RUNNING, containers: [container] }),
    }),
  ];
}

/** Every field that can quote a task does. */
export function pausedUpdateOf(
  { specVersion }: Service,
  stack: string,
  other: string,
): UpdateStatus {
  const failure = `${stack}-output, preempted by ${other}_web.1`;
  return UpdateStatus.create({
    state: UpdateState.PAUSED,
    specVersion,
    message: `update paused after a failure: ${failure}`,
    cause: failure,
    pause: { isByUser: false, failure },
  });
}
