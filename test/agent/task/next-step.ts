import test from 'ava';
import { ContainerSpec, LifecycleHook, Resources, TaskSpec, TaskState } from '#proto';
import type { ContainerState } from '#agent';
import { nextStep } from '#agent/task/next-step';
import { container, image, textOf, viewOf } from '#test/_support/task-views';
import type { Known } from '#test/_support/task-views';

const { ACCEPTED, PREPARING, READY, STARTING, RUNNING, COMPLETE, SHUTDOWN, FAILED } = TaskState;
const created = container('created');
const running = container('running');
const lost = container('lost');
const lostAgain = { ...lost, labels: { 'tessera.start.attempt': '3' } };
const pod = {
  spec: TaskSpec.create({
    initContainers: [
      ContainerSpec.create({ name: 'init1', image: 'web:1' }),
      ContainerSpec.create({ name: 'init2', image: 'web:1' }),
    ],
    containers: [
      ContainerSpec.create({ name: 'a', image: 'web:1' }),
      ContainerSpec.create({ name: 'b', image: 'web:1' }),
    ],
  }),
};
const podCreated = ['init1', 'init2', 'a', 'b'].map((name) => container('created', name));
/** The pod with some of its containers in other phases. */
const podWith = (...changed: readonly ContainerState[]): readonly ContainerState[] =>
  podCreated.map(
    (state) => changed.find(({ containerName }) => containerName === state.containerName) ?? state,
  );
const podRunning = podWith(
  container('exited', 'init1', 0),
  container('exited', 'init2', 0),
  container('running', 'a'),
  container('running', 'b'),
);

const proxied = {
  spec: TaskSpec.create({
    initContainers: [ContainerSpec.create({ name: 'proxy', image: 'web:1', isSidecar: true })],
    containers: [ContainerSpec.create({ name: 'a', image: 'web:1' })],
  }),
};
const hooks = [LifecycleHook.create({ command: ['x'] })];
const hooked = {
  spec: TaskSpec.create({
    containers: ['a', 'b'].map((name) =>
      ContainerSpec.create({ name, image: 'web:1', postStart: hooks, preStop: hooks }),
    ),
  }),
};
const begun = { postStarted: new Set(['a']) };
const proxyRuns = container('running', 'proxy');
const aRuns = container('running', 'a');

const killed = { ...container('exited', 'main', 137), isOutOfMemory: true };
const limited = TaskSpec.create({
  containers: [ContainerSpec.create({ image: 'web:1' })],
  resources: { limits: Resources.create({ memoryBytes: 64 << 20 }), reservations: undefined },
});

const gone = 'container is gone: the host or its container runtime was restarted';

const table: readonly (readonly [string, Known, string])[] = [
  [
    'a sidecar starts before the other containers',
    {
      task: proxied,
      state: STARTING,
      containers: ['proxy', 'a'].map((n) => container('created', n)),
    },
    'start proxy',
  ],
  [
    'these start while it runs',
    { task: proxied, state: STARTING, containers: [proxyRuns, container('created', 'a')] },
    'start a',
  ],
  [
    'a task with a sidecar is complete when the others have ended',
    { task: proxied, state: RUNNING, containers: [proxyRuns, container('exited', 'a', 0)] },
    'status COMPLETE',
  ],
  [
    'a sidecar that ends by itself fails the task: first the others are stopped',
    { task: proxied, state: RUNNING, containers: [container('exited', 'proxy', 0), aRuns] },
    'signal a SIGQUIT',
  ],
  [
    'then the task is FAILED, whatever their exit code',
    {
      task: proxied,
      state: RUNNING,
      containers: [container('exited', 'proxy', 0), container('exited', 'a', 0)],
      view: { signalledAtMs: new Map([['a', 0]]) },
    },
    'status FAILED: sidecar proxy: exited too early',
  ],
  [
    'a sidecar runs until the others have stopped',
    { task: proxied, state: RUNNING, desired: SHUTDOWN, containers: [proxyRuns, aRuns] },
    'signal a SIGQUIT',
  ],
  [
    'and stops then',
    {
      task: proxied,
      state: RUNNING,
      desired: SHUTDOWN,
      containers: [proxyRuns, container('exited', 'a', 0)],
    },
    'signal proxy SIGQUIT',
  ],
  [
    'commands run after the start of their container',
    { task: hooked, state: STARTING, containers: [aRuns, container('created', 'b')] },
    'post-start a',
  ],
  [
    'then the next container starts',
    { task: hooked, state: STARTING, containers: [aRuns, container('created', 'b')], view: begun },
    'start b',
  ],
  [
    'if one fails, so does the task: first its containers are stopped, without further commands',
    {
      task: hooked,
      state: STARTING,
      containers: [aRuns],
      view: { ...begun, hookError: 'post_start x' },
    },
    'signal a SIGQUIT',
  ],
  [
    'then the task is FAILED, and says why',
    {
      task: hooked,
      state: STARTING,
      containers: [container('exited', 'a', 0)],
      view: { ...begun, hookError: 'post_start x' },
    },
    'status FAILED: post_start x',
  ],
  [
    'they do not run again in a running task that a new agent finds',
    { task: hooked, state: RUNNING, containers: [aRuns, container('running', 'b')] },
    'idle',
  ],
  [
    'before the stop signal commands run in the running containers',
    {
      task: hooked,
      state: RUNNING,
      desired: SHUTDOWN,
      containers: [aRuns, container('exited', 'b', 0)],
    },
    'pre-stop a',
  ],
  [
    'then the containers are stopped',
    {
      task: hooked,
      state: RUNNING,
      desired: SHUTDOWN,
      containers: [aRuns],
      view: { preStopMs: new Map() },
    },
    'signal a SIGQUIT',
  ],
  [
    'the grace period includes the commands',
    {
      task: hooked,
      state: RUNNING,
      desired: SHUTDOWN,
      containers: [aRuns],
      view: { preStopMs: new Map([['a', 4_000]]), signalledAtMs: new Map([['a', 99_000]]) },
    },
    'wait 105000',
  ],
  ['a new task is accepted', { isBare: true }, 'status ACCEPTED'],
  ['an accepted task is prepared', { isBare: true, state: ACCEPTED }, 'status PREPARING'],
  ['first the image is pulled', { isBare: true, state: PREPARING }, 'image main'],
  [
    'then volumes are created',
    {
      state: PREPARING,
      isBare: true,
      view: { images: new Map([['web:1', { ...image, volumes: ['/data'] }]]) },
    },
    'volumes',
  ],
  ['then the network is attached', { state: PREPARING, view: { network: undefined } }, 'attach'],
  ['then its files are written', { state: PREPARING, view: { files: undefined } }, 'files'],
  ['then its container is created', { state: PREPARING }, 'create main'],
  ['then the task is READY', { state: PREPARING, containers: [created] }, 'status READY'],
  [
    'a task with desired state READY waits there',
    { state: READY, desired: READY, containers: [created] },
    'idle',
  ],
  [
    'a READY task whose container is gone is prepared again',
    { state: READY, desired: READY },
    'create main',
  ],
  [
    'a READY task with desired state RUNNING starts',
    { state: READY, containers: [created] },
    'status STARTING',
  ],
  [
    'a STARTING task starts its container',
    { state: STARTING, containers: [created] },
    'start main',
  ],
  [
    'a task whose container runs is RUNNING',
    { state: STARTING, containers: [running] },
    'status RUNNING',
  ],
  ['a RUNNING task needs nothing', { state: RUNNING, containers: [running] }, 'idle'],
  [
    'a container found running is not prepared again',
    { state: ACCEPTED, isBare: true, containers: [running] },
    'status STARTING',
  ],
  [
    'containers of a network namespace that no longer exists are re-created',
    { state: PREPARING, containers: [created], view: { network: undefined } },
    'remove main',
  ],
  [
    'also while the task is STARTING',
    { state: STARTING, containers: [created], view: { network: undefined } },
    'remove main',
  ],
  [
    'exit code 0 completes the task',
    { state: RUNNING, containers: [container('exited', 'main', 0)] },
    'status COMPLETE',
  ],
  [
    'any other exit code fails it',
    { state: RUNNING, containers: [container('exited', 'main', 137)] },
    'status FAILED: non-zero exit (137)',
  ],
  [
    'an out-of-memory kill is named in the error',
    { state: RUNNING, containers: [killed] },
    'status FAILED: non-zero exit (137): out of memory',
  ],
  [
    'with the memory limit if there is one',
    { state: RUNNING, containers: [killed], task: { spec: limited } },
    'status FAILED: non-zero exit (137): out of memory (limit 64 MiB)',
  ],
  [
    'an exit that is reported before the start counts too',
    { state: STARTING, containers: [container('exited', 'main', 1)] },
    'status FAILED: non-zero exit (1)',
  ],
  ['a RUNNING task whose container is gone fails', { state: RUNNING }, `status FAILED: ${gone}`],
  [
    'a RUNNING task whose container does not run after a reboot fails',
    { state: RUNNING, containers: [created] },
    `status FAILED: ${gone}`,
  ],
  [
    'a container whose start was interrupted is re-created',
    { state: STARTING, containers: [lost] },
    'remove main',
  ],
  [
    'also by an agent that knows only the assignment',
    { state: ACCEPTED, isBare: true, containers: [lost] },
    'remove main',
  ],
  [
    'but only three times',
    { state: STARTING, containers: [lostAgain] },
    'status FAILED: container was lost 3 times while it was being started',
  ],
  [
    'the other containers of its task keep running',
    {
      state: STARTING,
      task: pod,
      containers: podRunning.map((state) =>
        state.containerName === 'b' ? container('lost', 'b') : state,
      ),
    },
    'remove b',
  ],
  [
    'a RUNNING task whose container was lost fails',
    { state: RUNNING, containers: [lost] },
    `status FAILED: ${gone}`,
  ],
  [
    'a task whose container was lost is SHUTDOWN when it is stopped',
    { state: STARTING, desired: SHUTDOWN, containers: [lost] },
    'status SHUTDOWN',
  ],
  [
    'a task is stopped with the signal of its image',
    { state: RUNNING, desired: SHUTDOWN, containers: [running] },
    'signal main SIGQUIT',
  ],
  [
    'the signal of the spec overrides that of the image',
    {
      state: RUNNING,
      desired: SHUTDOWN,
      containers: [running],
      task: {
        spec: TaskSpec.create({
          containers: [ContainerSpec.create({ image: 'web:1', stopSignal: 'SIGUSR1' })],
        }),
      },
    },
    'signal main SIGUSR1',
  ],
  [
    'the signal stored at creation overrides both',
    {
      state: RUNNING,
      desired: SHUTDOWN,
      containers: [
        {
          ...running,
          labels: { 'tessera.stop.signal': 'SIGINT', 'tessera.stop.grace-ms': '5' },
        },
      ],
    },
    'signal main SIGINT',
  ],
  [
    'the grace period follows the signal',
    {
      state: RUNNING,
      desired: SHUTDOWN,
      containers: [running],
      view: { signalledAtMs: new Map([['main', 95_000]]) },
    },
    'wait 105000',
  ],
  [
    'after the grace period the container is killed',
    {
      state: RUNNING,
      desired: SHUTDOWN,
      containers: [running],
      view: { signalledAtMs: new Map([['main', 90_000]]) },
    },
    'signal main SIGKILL',
  ],
  [
    'and killed again if it does not end',
    {
      state: RUNNING,
      desired: SHUTDOWN,
      containers: [running],
      view: {
        signalledAtMs: new Map([['main', 10_000]]),
        killedAtMs: new Map([['main', 90_000]]),
      },
    },
    'signal main SIGKILL',
  ],
  [
    'a stopped task is SHUTDOWN whatever the exit code',
    { state: RUNNING, desired: SHUTDOWN, containers: [container('exited', 'main', 143)] },
    'status SHUTDOWN',
  ],
  ['a task that never started is SHUTDOWN at once', { desired: SHUTDOWN }, 'status SHUTDOWN'],
  [
    'a finished task first stops its containers',
    { state: FAILED, containers: [running], view: { isStatusSaved: false } },
    'signal main SIGQUIT',
  ],
  ['then its status is saved', { state: FAILED, view: { isStatusSaved: false } }, 'save'],
  [
    'then its containers are removed',
    { state: SHUTDOWN, containers: [container('exited', 'main', 0)] },
    'remove main',
  ],
  ['then its network is detached', { state: COMPLETE }, 'detach'],
  ['then there is nothing to do', { state: COMPLETE, view: { network: undefined } }, 'idle'],
  [
    'a dropped task is stopped with its grace period',
    { state: RUNNING, containers: [running], view: { isDropped: true } },
    'signal main SIGQUIT',
  ],
  ['its logs are removed last', { view: { isDropped: true, network: undefined } }, 'clean'],
  [
    'then the task is forgotten',
    { view: { isDropped: true, network: undefined, isCleaned: true } },
    'forget',
  ],
  [
    'all containers of a task are created before any starts',
    { state: PREPARING, task: pod },
    'create init1',
  ],
  [
    'the first init container starts',
    { state: STARTING, task: pod, containers: podCreated },
    'start init1',
  ],
  [
    'the next one waits until it has ended',
    { state: STARTING, task: pod, containers: podWith(container('running', 'init1')) },
    'idle',
  ],
  [
    'then the second init container starts',
    { state: STARTING, task: pod, containers: podWith(container('exited', 'init1', 0)) },
    'start init2',
  ],
  [
    'the main containers start after the init containers',
    {
      state: STARTING,
      task: pod,
      containers: podWith(container('exited', 'init1', 0), container('exited', 'init2', 0)),
    },
    'start a',
  ],
  [
    'an init container that fails, fails the task',
    { state: STARTING, task: pod, containers: podWith(container('exited', 'init1', 9)) },
    'status FAILED: init container init1: non-zero exit (9)',
  ],
  [
    'a task is RUNNING when all its main containers run',
    { state: STARTING, task: pod, containers: podRunning },
    'status RUNNING',
  ],
  [
    'when one container fails the others are stopped',
    {
      state: RUNNING,
      task: pod,
      containers: podRunning.map((state) =>
        state.containerName === 'b' ? container('exited', 'b', 2) : state,
      ),
    },
    'signal a SIGQUIT',
  ],
  [
    'when one container completes the others keep running',
    {
      state: RUNNING,
      task: pod,
      containers: podRunning.map((state) =>
        state.containerName === 'b' ? container('exited', 'b', 0) : state,
      ),
    },
    'idle',
  ],
];

for (const [title, known, expected] of table)
  test(title, (t) => {
    t.is(textOf(nextStep(viewOf(known), 100_000)), expected);
  });

test('a state never goes down, whatever the host has', (t) => {
  const states = Object.values(TaskState);
  const phases = [[], [created], [running], [lost], [container('exited', 'main', 0)]];
  const wishes = [READY, RUNNING, SHUTDOWN, TaskState.REMOVE];
  for (const state of states)
    for (const containers of phases)
      for (const desired of wishes)
        for (const isBare of [true, false]) {
          const step = nextStep(viewOf({ state, containers, desired, isBare }), 0);
          if (step.kind === 'status') t.true(step.status.state > state);
        }
});
