import test from 'ava';
import {
  CanaryState,
  ContainerStatus,
  DependencyStatus,
  HealthState,
  HealthStatus,
  JobRun,
  JobRunState,
  JobStatus,
  NodeState,
  NodeStatus,
  RestartCondition,
  RestartPolicy,
  Task,
  TaskState,
  TaskStatus,
  UpdateState,
  UpdateStatus,
} from '#proto';
import type { Service } from '#proto';
import { progressOf } from '#manager/leader/orchestrator/service-progress';
import type { ProgressInput } from '#manager/leader/orchestrator/service-progress';
import { aNode } from '#test/_support/objects';
import { aServiceOf } from '#test/_support/orchestration';

const startMs = 1_000_000;
const nodes = ['n1', 'n2', 'lost'].map((id) =>
  aNode(id, {
    status: NodeStatus.create({ state: id === 'lost' ? NodeState.DOWN : NodeState.READY }),
  }),
);

interface Shape {
  readonly slot?: number;
  readonly state: TaskState;
  readonly nodeId?: string;
  /** Since the start. */
  readonly atMs?: number;
  readonly restartCount?: number;
  readonly isChecked?: boolean;
  readonly desiredState?: TaskState;
  readonly specVersion?: number;
}

let made = 0;
function aTask(shape: Shape): Task {
  const { slot = 1, state, nodeId = 'n1', atMs = 0, isChecked = false } = shape;
  const health = isChecked ? HealthStatus.create({ state: HealthState.HEALTHY }) : undefined;
  const changedAtMs = startMs + atMs;
  return Task.create({
    id: `t${++made}`,
    slot,
    nodeId,
    specVersion: shape.specVersion ?? 1,
    desiredState: shape.desiredState ?? TaskState.RUNNING,
    restartCount: shape.restartCount ?? 0,
    meta: { version: made, createdAtMs: startMs, updatedAtMs: changedAtMs },
    status: TaskStatus.create({
      state,
      changedAtMs,
      runningAtMs: state === TaskState.RUNNING ? changedAtMs : 0,
      error: state === TaskState.FAILED ? 'exit code 1' : '',
      containers: [ContainerStatus.create({ health })],
    }),
  });
}

function progress(
  service: Service,
  tasks: readonly Shape[],
  atMs: number,
  init: Partial<ProgressInput> = {},
): string {
  const found = progressOf({
    service,
    tasks: tasks.map(aTask),
    nowMs: startMs + atMs,
    sinceMs: startMs,
    isRollback: false,
    isMonitored: true,
    node: (id) => nodes.find((node) => node.id === id),
    nodes: () => nodes,
    ...init,
  });
  if (found.kind === 'failed') return `failed: ${found.message.replace(/task \w+/, 'task ID')}`;
  if (found.kind === 'done' || found.recheckAtMs === Infinity) return found.kind;
  return `under-way until ${found.recheckAtMs - startMs}`;
}

const { RUNNING, FAILED, PENDING, COMPLETE, SHUTDOWN } = TaskState;
const web = (init: Partial<Service> = {}, replicas = 1): Service => ({
  ...aServiceOf('web', { replicas }),
  ...init,
});
const withUpdate = (state: UpdateState, init: Partial<UpdateStatus> = {}): Service =>
  web({ updateStatus: UpdateStatus.create({ state, specVersion: 1, message: 'why', ...init }) });

for (const [what, found, expected] of [
  ['no task yet', () => progress(web(), [], 0), 'under-way'],
  [
    'a new task is monitored',
    () => progress(web(), [{ state: RUNNING }], 0),
    'under-way until 5000',
  ],
  ['and has run long enough', () => progress(web(), [{ state: RUNNING }], 5_000), 'done'],
  [
    'a health check has passed',
    () => progress(web(), [{ state: RUNNING, isChecked: true }], 0),
    'done',
  ],
  ['one of two replicas', () => progress(web({}, 2), [{ state: RUNNING }], 9_000), 'under-way'],
  [
    'slots have gaps after scaling down',
    () => progress(web(), [{ state: RUNNING, slot: 7 }], 9_000),
    'done',
  ],
  [
    'a task on a lost node',
    () => progress(web(), [{ state: RUNNING, nodeId: 'lost' }], 9_000),
    'under-way until 600000',
  ],
  [
    'no node for two minutes',
    () => progress(web(), [{ state: PENDING, nodeId: '' }], 120_000),
    'failed: did not start in time: task ID: ended',
  ],
  [
    'a few failures may be the start of something else',
    () => progress(web(), [{ state: FAILED, restartCount: 2 }], 5_000),
    'under-way until 60000',
  ],
  [
    'but not for long',
    () => progress(web(), [{ state: FAILED, restartCount: 2 }], 60_000),
    'failed: its tasks have failed 3 times; the last: task ID: exit code 1',
  ],
  [
    'it waits for others',
    () =>
      progress(
        web({ dependencyStatus: DependencyStatus.create({ waitingFor: ['db'] }) }),
        [],
        900_000,
      ),
    'under-way',
  ],
  [
    'old tasks are about to be replaced',
    () => progress(web({ specVersion: 2 }), [{ state: RUNNING }], 9_000),
    'under-way',
  ],
  [
    'an update in progress',
    () => progress(withUpdate(UpdateState.UPDATING), [{ state: RUNNING }], 9_000),
    'under-way',
  ],
  [
    'a failed update',
    () => progress(withUpdate(UpdateState.PAUSED), [{ state: RUNNING }], 9_000),
    'failed: why',
  ],
  [
    'a user has paused it',
    () =>
      progress(withUpdate(UpdateState.PAUSED, { message: 'update paused by the user' }), [], 9_000),
    'under-way',
  ],
  [
    'a canary',
    () => progress(withUpdate(UpdateState.PAUSED, { canary: CanaryState.WAITING }), [], 9_000),
    'done',
  ],
  [
    'its own rollback',
    () => progress(withUpdate(UpdateState.ROLLBACK_STARTED), [], 9_000),
    'failed: why',
  ],
  [
    'an intended rollback',
    () => progress(withUpdate(UpdateState.ROLLBACK_STARTED), [], 9_000, { isRollback: true }),
    'under-way',
  ],
] as const)
  test(`a service: ${what}`, (t) => t.is(found(), expected));

test('a task that is not restarted counts as failed immediately, unless it has completed', (t) => {
  const restart = RestartPolicy.create({ condition: RestartCondition.NONE });
  const once = aServiceOf('once', { task: { restart } });
  t.is(
    progress(once, [{ state: FAILED }], 10),
    'failed: task ID: exit code 1, and it is not restarted',
  );
  t.is(progress(once, [{ state: COMPLETE }], 10), 'done');
});

test('a global service needs a task on each ready node', (t) => {
  const service = aServiceOf('agent', { isGlobal: true });
  const one = { slot: 0, state: RUNNING, atMs: -9_000 };
  t.is(progress(service, [one], 0), 'under-way');
  t.is(progress(service, [one, { ...one, nodeId: 'n2' }], 0), 'done');
});

test('a global service waits for the nodes that a new leader has not heard from', (t) => {
  const service = aServiceOf('agent', { isGlobal: true });
  const silent = aNode('n1', { status: NodeStatus.create({ state: NodeState.UNKNOWN }) });
  const cluster = { node: () => silent, nodes: () => [silent] };
  t.is(progress(service, [], 0, cluster), 'under-way');
  t.is(progress(service, [{ slot: 0, state: RUNNING, atMs: -9_000 }], 0, cluster), 'done');
});

test('a job is done when its newest run has completed', (t) => {
  const job = (state: JobRunState): Service => {
    const runs = [JobRun.create({ number: 1, state, message: 'too many' })];
    const mode = {
      kind: 'replicatedJob',
      replicatedJob: { completions: 1, maxConcurrent: 0 },
    } as const;
    const service = aServiceOf('job', { spec: { mode } });
    return { ...service, jobStatus: JobStatus.create({ lastRun: 1, runs }) };
  };
  t.is(progress(job(JobRunState.RUNNING), [], 0), 'under-way');
  t.is(progress(job(JobRunState.COMPLETE), [{ state: SHUTDOWN }], 0), 'done');
  t.is(progress(job(JobRunState.FAILED), [], 0), 'failed: the job failed: too many');
});
