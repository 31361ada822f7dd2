/** When a task's published ports are checked: before RUNNING, and before its stop signal. */
import test from 'ava';
import { TaskState } from '#proto';
import { nextStep } from '#agent/task/next-step';
import type { TaskView } from '#agent/task/task-record';
import { container, textOf, viewOf } from '#test/_support/task-views';
import type { Known } from '#test/_support/task-views';

const { STARTING, RUNNING, SHUTDOWN } = TaskState;
const created = container('created');
const running = container('running');

/** At 100,000 ms, a running container whose port was first checked `forMs` ago. */
const checked = (
  reason: 'start' | 'stop',
  forMs: number,
  seen: { readonly closed?: readonly string[]; readonly waiting?: number; readonly agoMs?: number },
): Partial<TaskView> => ({
  targets: ['80/tcp'],
  portCheck: {
    reason,
    firstAtMs: 100_000 - forMs,
    atMs: 100_000 - (seen.agoMs ?? 0),
    closed: seen.closed ?? [],
    waiting: seen.waiting ?? 0,
  },
});
const closed = ['80/tcp'];
const starting = { state: STARTING, containers: [running] };
const stopping = { state: RUNNING, desired: SHUTDOWN, containers: [running] };

const cases: readonly (readonly [string, Known, string])[] = [
  [
    'the ports of a started task are checked',
    { ...starting, view: { targets: closed } },
    'look start',
  ],
  [
    'but not before its container has started',
    { state: STARTING, containers: [created], view: { targets: closed } },
    'start main',
  ],
  [
    'the task is RUNNING once all ports listen',
    { ...starting, view: checked('start', 0, {}) },
    'status RUNNING',
  ],
  ['until then it waits', { ...starting, view: checked('start', 0, { closed }) }, 'wait 100005'],
  [
    'checks become less frequent over time',
    { ...starting, view: checked('start', 800, { closed, agoMs: 10 }) },
    'wait 100088.75',
  ],
  [
    'a port is checked again after the pause',
    { ...starting, view: checked('start', 800, { closed, agoMs: 100 }) },
    'look start',
  ],
  [
    'after ten seconds the task is RUNNING even if some ports are closed',
    {
      ...starting,
      view: { ...checked('start', 10_000, { closed, agoMs: 100 }), targets: ['80/tcp', '81/tcp'] },
    },
    'status RUNNING',
  ],
  [
    'but not if all are closed: it would refuse every connection',
    { ...starting, view: checked('start', 29_000, { closed, agoMs: 100 }) },
    'wait 100100',
  ],
  [
    'after thirty seconds it is RUNNING even then',
    { ...starting, view: checked('start', 30_000, { closed, agoMs: 100 }) },
    'status RUNNING',
  ],
  [
    'a task whose container exits meanwhile fails',
    {
      state: STARTING,
      containers: [container('exited', 'main', 3)],
      view: checked('start', 5, { closed }),
    },
    'status FAILED: non-zero exit (3)',
  ],
  [
    'a task that is stopped meanwhile gets the check for a stop',
    { ...stopping, state: STARTING, view: checked('start', 5, { closed }) },
    'look stop',
  ],
  [
    'pending connections are accepted before a stop',
    { ...stopping, view: checked('stop', 0, { waiting: 2 }) },
    'wait 100005',
  ],
  [
    'then the stop signal is sent',
    { ...stopping, view: checked('stop', 20, {}) },
    'signal main SIGQUIT',
  ],
  [
    'after a second the signal is sent even if connections are pending',
    { ...stopping, view: checked('stop', 1_000, { waiting: 2 }) },
    'signal main SIGQUIT',
  ],
  [
    'a host that was offline updates its network rules before a stop',
    { ...stopping, view: { ...checked('stop', 20, {}), mayReceiveTraffic: true } },
    'idle',
  ],
  [
    'also before it removes a dropped task',
    { ...stopping, view: { mayReceiveTraffic: true, isDropped: true } },
    'idle',
  ],
  [
    'but not if the signal was sent already',
    { ...stopping, view: { mayReceiveTraffic: true, signalledAtMs: new Map([['main', 99_000]]) } },
    'wait 109000',
  ],
  [
    'nor if no container runs',
    { ...stopping, containers: [container('exited')], view: { mayReceiveTraffic: true } },
    'status SHUTDOWN',
  ],
  [
    'after the signal ports are not checked again',
    {
      ...stopping,
      view: { ...checked('start', 9_000, {}), signalledAtMs: new Map([['main', 99_000]]) },
    },
    'wait 109000',
  ],
];

for (const [title, known, expected] of cases)
  test(title, (t) => {
    t.is(textOf(nextStep(viewOf(known), 100_000)), expected);
  });

test('the status message of a task names ports on which nothing listens', (t) => {
  const step = nextStep(
    viewOf({ ...starting, view: checked('start', 30_000, { closed }) }),
    100_000,
  );
  t.is(
    step.kind === 'status' && step.status.message,
    'started; nothing listens on 80/tcp after 30 s',
  );
});
