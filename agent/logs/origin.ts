import { LogOrigin } from '#proto';
import type { Task } from '#proto';
import { stackOf } from '#spec/stack-label';

export function originOf(task: Task): LogOrigin {
  return LogOrigin.create({
    serviceId: task.serviceId,
    serviceName: task.serviceName,
    stack: stackOf(task),
    slot: task.slot,
    hasSeveralContainers: (task.spec?.containers.length ?? 1) > 1,
  });
}

/** The parts of `<task id>.<container name>`. */
export function namesIn(containerId: string): { taskId: string; containerName: string } {
  const dot = containerId.indexOf('.');
  return { taskId: containerId.slice(0, dot), containerName: containerId.slice(dot + 1) };
}
