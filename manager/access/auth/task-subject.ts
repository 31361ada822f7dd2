/** What a task may do through its socket for Docker's API. Pure. */
import { ClusterError } from '#lib';
import { Grant, Role, TaskState, dockerSocketsOf } from '#proto';
import type { Caller, DockerSocket, Task } from '#proto';
import { stackOf } from '#spec/stack-label';
import type { ReadTransaction } from '../../store/types.ts';
import { adminGrant } from './grants.ts';

export type TaskCaller = Extract<Caller, { readonly kind: 'task' }>;

/** Undefined for the socket of a stack if `stack` names none: as a pattern, it would match others. */
export function socketGrant({ role, isClusterWide }: DockerSocket, stack: string) {
  if (isClusterWide) return role === Role.ADMIN ? adminGrant : Grant.create({ role });
  if (stack === '' || stack.includes('*') || role > Role.DEPLOYER) return undefined;
  return Grant.create({ role, stackPattern: stack });
}

/** Its processes run before the node reports RUNNING, which waits for init containers and health checks. */
const isMeantToRun = ({ desiredState, status }: Task): boolean =>
  desiredState >= TaskState.RUNNING &&
  desiredState <= TaskState.COMPLETE &&
  (status?.state ?? TaskState.NEW) <= TaskState.RUNNING;

/** Undefined unless the task has a socket, and runs on the node that calls for it. */
export function taskSubject(tx: ReadTransaction, { taskId, nodeId }: TaskCaller) {
  const task = tx.get('task', taskId);
  if (task?.nodeId !== nodeId || !isMeantToRun(task)) return undefined;
  const { serviceId, serviceName, slot } = task;
  const service = tx.get('service', serviceId);
  if (service === undefined || service.isRemoving) return undefined;
  const stack = stackOf(service.spec);
  const grants = dockerSocketsOf(task.spec).flatMap((one) => socketGrant(one, stack) ?? []);
  if (grants.length === 0) return undefined;
  const name = `${serviceName}.${slot || nodeId}.${taskId}`;
  return { kind: 'task', name, grants, serviceId } as const;
}

export const endedTask = (): ClusterError =>
  new ClusterError(
    'UNAUTHENTICATED',
    "this socket belongs to a task that is not running on this node: see 'tsctl service ps SERVICE'",
  );
