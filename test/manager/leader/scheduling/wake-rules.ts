import test from 'ava';
import { Availability, NodeRole, NodeState, TaskState } from '#proto';
import type { Node, Task } from '#proto';
import { filterNames } from '#scheduler/filters/refusal';
import { couldHelp, nodeWakes, taskWakes } from '#manager/leader/scheduling/wake-rules';
import type { WakeEvent } from '#manager/leader/scheduling/wake-rules';
import { nodeOf, taskOf } from '#test/_support/placement';

/** Which events wake which tasks. */
const helped: Readonly<Record<WakeEvent, readonly string[]>> = {
  'node-added': filterNames,
  'node-available': ['availability'],
  'node-taints': ['taints', 'topology-spread'],
  'node-labels': [
    'node-affinity',
    'constraints',
    'platform',
    'privileges',
    'topology-spread',
    'service-affinity',
  ],
  'node-resources': ['resources'],
  'node-volumes': ['volumes'],
  'volume-moved': filterNames,
  'node-removed': ['topology-spread', 'service-affinity'],
  'task-placed': ['topology-spread', 'service-affinity'],
  'task-stopping': ['replicas-per-node', 'topology-spread'],
  'task-left': ['ports', 'resources', 'replicas-per-node', 'topology-spread', 'service-affinity'],
};

test('queueing hints: an event wakes only tasks that it could make schedulable', (t) => {
  for (const [event, filters] of Object.entries(helped))
    for (const filter of filterNames)
      t.is(
        couldHelp(event as WakeEvent, new Set([filter])),
        filters.includes(filter),
        `${event} and ${filter}`,
      );
  t.true(couldHelp('node-added', new Set()), 'the cluster had no nodes');
  t.false(couldHelp('task-left', new Set()));
});

const node = nodeOf('n', { cpus: 4, labels: { a: '1' } });
const changes: readonly (readonly [string, Partial<Node>, readonly WakeEvent[]])[] = [
  ['nothing', {}, []],
  ['a heartbeat', { status: { ...node.status, state: NodeState.READY } as Node['status'] }, []],
  ['labels', { spec: nodeOf('n', { labels: { a: '2' } }).spec }, ['node-labels']],
  [
    'taints',
    { spec: nodeOf('n', { labels: { a: '1' }, taints: ['k:NoSchedule'] }).spec },
    ['node-taints'],
  ],
  ['resources', { description: nodeOf('n', { cpus: 8 }).description }, ['node-resources']],
  [
    'its platform',
    {
      description: nodeOf('n', { cpus: 4, platform: { os: 'linux', architecture: 'arm64' } })
        .description,
    },
    ['node-labels'],
  ],
  [
    'its volumes',
    { description: nodeOf('n', { cpus: 4, volumes: ['data'] }).description },
    ['node-volumes'],
  ],
  ['its role', { role: NodeRole.MANAGER }, ['node-labels']],
];
for (const [name, change, expected] of changes)
  test(`events of a node change: ${name}`, (t) => {
    t.deepEqual(nodeWakes(node, { ...node, ...change }), expected);
  });

test('a node that becomes available wakes tasks, one that becomes unavailable does not', (t) => {
  for (const other of [
    nodeOf('n', { labels: { a: '1' }, state: NodeState.DOWN }),
    nodeOf('n', { labels: { a: '1' }, availability: Availability.DRAIN }),
    nodeOf('n', { labels: { a: '1' }, availability: Availability.PAUSE }),
  ]) {
    t.deepEqual(nodeWakes(other, node), ['node-available']);
    t.deepEqual(nodeWakes(node, other), []);
  }
});

const at = (state: TaskState, desired: TaskState = TaskState.RUNNING): Task =>
  taskOf('t', { nodeId: state < TaskState.ASSIGNED ? '' : 'n', state, desired });
const moves: readonly (readonly [
  string,
  Task | undefined,
  Task | undefined,
  readonly WakeEvent[],
])[] = [
  ['it is created', undefined, at(TaskState.PENDING), []],
  ['it is assigned', at(TaskState.PENDING), at(TaskState.ASSIGNED), ['task-placed']],
  ['it starts', at(TaskState.ASSIGNED), at(TaskState.RUNNING), []],
  [
    'it should stop',
    at(TaskState.RUNNING),
    at(TaskState.RUNNING, TaskState.SHUTDOWN),
    ['task-stopping'],
  ],
  [
    'it should be removed after its stop',
    at(TaskState.RUNNING, TaskState.SHUTDOWN),
    at(TaskState.RUNNING, TaskState.REMOVE),
    [],
  ],
  [
    'it stops',
    at(TaskState.RUNNING, TaskState.SHUTDOWN),
    at(TaskState.SHUTDOWN, TaskState.SHUTDOWN),
    ['task-left'],
  ],
  ['it fails', at(TaskState.RUNNING), at(TaskState.FAILED), ['task-left']],
  ['its record is deleted', at(TaskState.FAILED), undefined, []],
  ['it is deleted with its node', at(TaskState.RUNNING), undefined, ['task-left']],
];
for (const [name, old, task, expected] of moves)
  test(`events of a task change: ${name}`, (t) => {
    t.deepEqual(taskWakes(old, task), expected);
  });
