import { ClusterError, shortId } from '#lib';
import type { Clock } from '#lib';
import { ExecStart, NodeState, OpenExecResponse, StreamHello } from '#proto';
import { TaskState, TaskStateNames, isForCopying } from '#proto';
import type { Node, Task } from '#proto';
import type { ReadTransaction } from '../../store/types.ts';
import { openStream } from '../../base/streams/open-stream.ts';
import { untilConnected } from '../../base/agent-requests/index.ts';
import type { AgentRequestRouter } from '../../base/agent-requests/index.ts';
import { ownSidecar } from '../../base/objects/find-guest.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';
import { isRunning as isServing, stateOf } from '../../base/tasks/task-state.ts';
import { findScope, findTask, requireLongPrefix } from '../../base/objects/refs.ts';

const streamKind = 'exec';

/** A task is STARTING while its init containers run, and until its checks have passed. */
const mayHaveContainers = ({ status }: Task): boolean =>
  status?.state === TaskState.STARTING || status?.state === TaskState.RUNNING;

const isRunning = (task: Task): boolean =>
  mayHaveContainers(task) && task.desiredState <= TaskState.RUNNING;

/** A global service has one slot per node. */
const isSameSlot = (a: Task, b: Task): boolean =>
  a.slot === b.slot && (a.slot > 0 || a.nodeId === b.nodeId);

/**
 * Resolves `ref` to a running task: the task itself, the running task in its slot, or any running task of a service,
 * preferably one that is ready.
 * FAILED_PRECONDITION if there is none; other errors as in `findScope`.
 */
export function runningTask(tx: ReadTransaction, ref: string): Task {
  const { service, task: named } = findScope(tx, ref);
  if (service?.spec?.name !== ref)
    requireLongPrefix(service ? 'service' : 'task', ref, (service ?? named)?.id ?? '');
  if (named !== undefined && ((isRunning(named) && isServing(named)) || named.id.startsWith(ref)))
    return requireRunning(named);
  const all = [...tx.tasksOfService(service?.id ?? named?.serviceId ?? '')]
    .filter((task) => named === undefined || isSameSlot(task, named))
    .toSorted((a, b) => a.slot - b.slot);
  const started = all.filter(isRunning);
  const running =
    started.find(isServing) ??
    started.find((one) => stateOf(one) === TaskState.RUNNING) ??
    started[0];
  if (running !== undefined) return running;
  if (named !== undefined) return requireRunning(named);
  throw new ClusterError(
    'FAILED_PRECONDITION',
    `no task of service ${service?.spec?.name ?? ref} is running: see 'tsctl service ps ${service?.spec?.name ?? ref}'`,
  );
}

function requireRunning(task: Task): Task {
  const { state = TaskState.NEW } = task.status ?? {};
  if (mayHaveContainers(task)) return task;
  throw new ClusterError(
    'FAILED_PRECONDITION',
    `task ${shortId(task.id)} is not running (${TaskStateNames[state]}): see 'tsctl service ps ${task.serviceName}'`,
  );
}

function copyingTask(tx: ReadTransaction, { ref, action }: ExecStart): Task | undefined {
  const isCopy = action?.kind === 'readFiles' || action?.kind === 'writeFiles';
  const task = isCopy ? tx.get('task', ref) : undefined;
  return isForCopying(task?.spec) ? task : undefined;
}

/** Errors name the node by its host name, if it has one. */
async function requireConnected(
  node: Node | undefined,
  nodeId: string,
  work: AgentRequestRouter,
  clock: Clock,
): Promise<void> {
  const name = node?.description?.hostname || nodeId;
  if (node?.status?.state === NodeState.DOWN)
    throw new ClusterError('UNAVAILABLE', `node ${name} is down`);
  if (node !== undefined) await untilConnected(work, clock, [node]);
  if (!work.isConnected(nodeId))
    throw new ClusterError('UNAVAILABLE', `node ${name} is not connected: is tesserad running?`);
  if (!work.servesStreams(nodeId, streamKind))
    throw new ClusterError(
      'UNIMPLEMENTED',
      `node ${name} runs an older version of Tessera: upgrade it to use this command`,
    );
}

/** The leader's part of Exec; `exec-relay.ts` is the part that runs on the manager the client called. */
export function execHandlers(options: ControlOptions): Pick<ControlHandlers, 'exec' | 'openExec'> {
  const { store, work, clock, managerAddress } = options;
  return {
    exec: () => {
      throw new ClusterError('UNIMPLEMENTED', 'Exec needs the TLS port of a manager');
    },
    async openExec({ start = ExecStart.create(), streamId, managerId }, { signal }) {
      await store.readBarrier(signal);
      const { task, node } = store.view((tx) => {
        const isOfTask = start.action?.kind === 'attach' || start.action?.kind === 'signal';
        const found = isOfTask
          ? findTask(tx, start.ref)
          : (copyingTask(tx, start) ?? runningTask(tx, start.ref));
        return { task: found, node: tx.get('node', found.nodeId) };
      });
      options.confinement?.requireExec(task);
      const address = managerAddress(managerId);
      if (address === undefined)
        throw new ClusterError('INVALID_ARGUMENT', `${managerId} is not a manager`);
      const { nodeId } = task;
      await requireConnected(node, nodeId, work, clock);
      const containerName = start.containerName || ownSidecar(task);
      const request = ExecStart.encode({ ...start, containerName, ref: task.id });
      const hello = StreamHello.create({ streamId });
      await openStream(work, { nodeId, kind: streamKind, request }, address, hello);
      return OpenExecResponse.create({ taskId: task.id, nodeId });
    },
  };
}
