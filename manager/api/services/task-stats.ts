/** Resource usage of running tasks, read from their nodes on demand. */
import { ClusterError, hasCode, mapBounded, messageOf } from '#lib';
import type { Ms } from '#lib';
import { GetTaskStatsResponse, NodeState, TaskState, WorkReadStats } from '#proto';
import type { Node, Task, TaskStats } from '#proto';
import { untilConnected } from '../../base/agent-requests/index.ts';
import type { ReadTransaction } from '../../store/types.ts';
import { stateOf } from '../../base/tasks/task-state.ts';
import { firstAnswer } from '../../base/agent-requests/first-answer.ts';
import { hostnameOf } from '../images/image-progress.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';
import { findScope } from '../../base/objects/refs.ts';

/** Maximum tasks per call: the response is not paginated. */
const tasksMax = 10_000;
const refsMax = 100;
const concurrentNodesMax = 64;
const timeoutMs: Ms = 5_000;

const isStarted = (task: Task): boolean =>
  stateOf(task) >= TaskState.STARTING && stateOf(task) <= TaskState.RUNNING;

function tasksOf(tx: ReadTransaction, refs: readonly string[]): readonly Task[] {
  if (refs.length > refsMax)
    throw new ClusterError('INVALID_ARGUMENT', `specify at most ${refsMax} services and tasks`);
  const scopes = refs.map((ref) => findScope(tx, ref));
  const found =
    refs.length === 0
      ? [...tx.list('task')]
      : scopes.flatMap(({ service, task }) =>
          service === undefined ? (task ?? []) : [...tx.tasksOfService(service.id)],
        );
  const started = [...new Set(found.filter(isStarted))];
  if (started.length > tasksMax)
    throw new ClusterError(
      'LIMIT_EXCEEDED',
      `${started.length} tasks are running: specify services with at most ${tasksMax} tasks in total`,
    );
  return started;
}

interface OnNode {
  readonly node: Node;
  readonly tasks: ReadonlyMap<string, Task>;
}

function byNode(tx: ReadTransaction, tasks: readonly Task[]): readonly OnNode[] {
  return [...Map.groupBy(tasks, ({ nodeId }) => nodeId)].flatMap(([nodeId, own]) => {
    const node = tx.get('node', nodeId);
    return node === undefined ? [] : [{ node, tasks: new Map(own.map((task) => [task.id, task])) }];
  });
}

const isDown = ({ status }: Node): boolean => status?.state === NodeState.DOWN;

/** Keeps only the tasks that the node was asked about, and adds their names from the store. */
function labelled(stats: readonly TaskStats[], { node, tasks }: OnNode): readonly TaskStats[] {
  const totalBytes = node.description?.resources?.memoryBytes ?? 0;
  return stats.flatMap((one) => {
    const task = tasks.get(one.taskId);
    if (task === undefined) return [];
    const { serviceName, slot, nodeId } = task;
    const memoryLimitBytes = one.memoryLimitBytes || totalBytes;
    const names = { serviceName, slot, nodeId, nodeHostname: hostnameOf(node) };
    return [{ ...one, ...names, memoryLimitBytes }];
  });
}

export function statsHandlers(options: ControlOptions): Pick<ControlHandlers, 'getTaskStats'> {
  const { store, work, clock } = options;
  const read = async (
    part: OnNode,
    signal: AbortSignal,
  ): Promise<readonly TaskStats[] | string> => {
    if (isDown(part.node)) return 'the node is down';
    const readStats = WorkReadStats.create({ taskIds: [...part.tasks.keys()] });
    const limits = { what: 'reading the statistics', timeoutMs, signal };
    try {
      const kind = { kind: 'readStats', readStats } as const;
      const answer = await firstAnswer(options, part.node.id, kind, limits);
      if (answer?.kind === 'nodeTaskStats') return labelled(answer.nodeTaskStats.tasks, part);
      return 'the node returned no statistics';
    } catch (error) {
      if (signal.aborted || hasCode(error, 'NOT_LEADER')) throw error;
      return messageOf(error);
    }
  };
  return {
    async getTaskStats({ refs }, { signal }) {
      await store.readBarrier(signal);
      const parts = store.view((tx) => byNode(tx, tasksOf(tx, refs)));
      const nodes = parts.map(({ node }) => node);
      await untilConnected(work, clock, nodes);
      const answers = await mapBounded(parts, concurrentNodesMax, (part) => read(part, signal));
      const tasks: TaskStats[] = [];
      const errors: Record<string, string> = {};
      for (const [at, { node }] of parts.entries()) {
        const answer = answers[at] ?? [];
        if (typeof answer === 'string') errors[hostnameOf(node)] = answer;
        else tasks.push(...answer);
      }
      return GetTaskStatsResponse.create({ tasks, errors });
    },
  };
}
