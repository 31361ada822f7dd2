/** Services that have no tasks, whatever their spec says. */
import type { Service } from '#proto';
import { stackOf } from '#spec/stack-label';
import { isWaiting } from './dependencies.ts';

/** Whether it runs once, and has already run with its current spec. */
export const isSkipped = ({ skippedVersion, specVersion }: Service): boolean =>
  skippedVersion > 0 && skippedVersion === specVersion;

/** Whether it is skipped, stopped with its stack, or waiting for its dependencies after a stop. */
export function isHalted(service: Service): boolean {
  if (service.isStopped || isSkipped(service)) return true;
  return service.dependencyStatus?.wasStopped === true && isWaiting(service);
}

/** For users: why a stopped service has no tasks. */
export function stoppedNote({ spec }: Service): string {
  const stack = stackOf(spec);
  return `stack ${stack} is stopped: the service gets no tasks until 'tsctl stack start ${stack}'`;
}
