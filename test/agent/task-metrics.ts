import test from 'ava';
import { prometheusMetrics } from '#lib/metrics-io';
import { TaskState, TaskStatus } from '#proto';
import type { ContainerStats } from '../../agent/runtime/port.ts';
import type { TaskView } from '../../agent/task/task-record.ts';
import { observeTasks } from '../../agent/task/task-metrics.ts';
import { aTask } from '../_support/objects.ts';
import { VirtualClock } from '../_support/virtual-clock.ts';

test('each unfinished task has a metric, and only as long as it exists', async (t) => {
  const metrics = prometheusMetrics();
  const view = (id: string, state: TaskState): TaskView =>
    ({
      task: aTask({ id, serviceName: 'web', slot: 2 }),
      status: TaskStatus.create({ state }),
      containers: new Map([['main', { id, phase: state === TaskState.RUNNING ? 'running' : '' }]]),
    }) as unknown as TaskView;
  const stats = () => ({ cpuUs: 1_500_000, memoryBytes: 42 }) as ContainerStats;
  let views = [
    view('a', TaskState.RUNNING),
    view('b', TaskState.PREPARING),
    view('c', TaskState.COMPLETE),
  ];
  const clock = new VirtualClock();
  observeTasks({ metrics, runtime: { stats }, clock }, () => views);
  const lines = async (): Promise<readonly string[]> =>
    (await metrics.render()).split('\n').filter((line) => line.startsWith('tessera_agent_task'));
  t.deepEqual(await lines(), [
    'tessera_agent_tasks 3',
    'tessera_agent_task_running{service="web",slot="2",task="a"} 1',
    'tessera_agent_task_running{service="web",slot="2",task="b"} 0',
    'tessera_agent_task_cpu_seconds_total{service="web",slot="2",task="a"} 1.5',
    'tessera_agent_task_memory_bytes{service="web",slot="2",task="a"} 42',
  ]);
  views = [];
  await clock.advance(1_000);
  t.deepEqual(await lines(), ['tessera_agent_tasks 0']);
});
