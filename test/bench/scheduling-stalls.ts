/**
 * Longest event loop stall caused by the scheduling loop, on 5,000 nodes: at the start of a term with many existing tasks,
 * and with topology rules whose domains are single nodes. The store is real and commits immediately, without Raft.
 */
import { seededRandom, silentLogger, silentMetrics } from '#lib';
import { systemClock } from '#lib/clock-io';
import { TaskState } from '#proto';
import type { Task } from '#proto';
import { SchedulingLoop } from '#manager/leader/scheduling/index';
import { spreadOver, taskSelector } from '#test/_support/affinity';
import { nodeOf, taskOf, tasksOf } from '#test/_support/placement';
import { makeTestStore } from '#test/_support/test-store';
import { poll } from '#test/_support/poll';
import { withStallProbe } from './loop-stall.ts';
import type { Row } from './row.ts';

const nodeCount = 5_000;
/** Maximum time that a leader loop may block the event loop. */
const barMs = 50;
const labels = { app: 'web' };
const byHost = { topologySpread: [spreadOver('host', 1, { selector: taskSelector('app=web') })] };

interface Shape {
  readonly name: string;
  readonly tasks: readonly Task[];
  /** Expected number of tasks with a node at the end. */
  readonly expected: number;
}

const on = (at: number): string => `n${at % nodeCount}`;
const shapes: readonly Shape[] = [
  {
    name: 'start of a term with 100,000 existing tasks, one new',
    tasks: Array.from({ length: 100_001 }, (_, at) =>
      taskOf(`t${at}`, {
        service: `s${at % 100}`,
        slot: at + 1,
        ...(at === 0 ? {} : { nodeId: on(at), state: TaskState.RUNNING }),
      }),
    ),
    expected: 100_001,
  },
  {
    name: '5,000 tasks of a service, spread over hosts',
    tasks: tasksOf(5_000, { labels, placement: byHost }),
    expected: 5_000,
  },
  {
    name: '200 services of one task, spread over hosts',
    tasks: Array.from({ length: 200 }, (_, at) =>
      taskOf(`t${at}`, { service: `s${at}`, labels, placement: byHost }),
    ),
    expected: 200,
  },
  {
    name: '5,000 plain tasks',
    tasks: tasksOf(5_000, { cpus: 0.1 }),
    expected: 5_000,
  },
];

async function measure({ name, tasks, expected }: Shape): Promise<readonly Row[]> {
  const clock = systemClock();
  const { store } = makeTestStore({ clock, isFrozen: false, commitDelayMs: 1 });
  const nodes = Array.from({ length: nodeCount }, (_, at) =>
    nodeOf(`n${at}`, { labels: { host: `n${at}` } }),
  );
  await store.batch(nodes, (tx, node) => tx.create('node', node));
  await store.batch(tasks, (tx, task) => tx.create('task', task));
  const basics = { log: silentLogger, metrics: silentMetrics, random: seededRandom(1) };
  const loop = new SchedulingLoop({ ...basics, store, clock });
  let placed = tasks.filter(({ nodeId }) => nodeId !== '').length;
  store.watch(({ events }) => {
    for (const { table, object } of events)
      if (table === 'task' && (object as Task).status?.state === TaskState.ASSIGNED) placed++;
  });
  const { stallMs, tookMs } = await withStallProbe(async () => {
    loop.start();
    await poll(`${name}: all tasks are placed`, () => placed >= expected, { deadlineMs: 120_000 });
  });
  await loop.stop();
  const row = { peer: null, ratio: null, unit: 'ms' };
  return [
    {
      ...row,
      name: `${name}, longest stall`,
      ours: stallMs,
      bar: `<= ${barMs} ms`,
      ok: stallMs <= barMs,
    },
    { ...row, name: `${name}, until all tasks are placed`, ours: tookMs, bar: null, ok: null },
  ];
}

export async function bench(): Promise<readonly Row[]> {
  const rows: Row[] = [];
  for (const shape of shapes) rows.push(...(await measure(shape)));
  return rows;
}
