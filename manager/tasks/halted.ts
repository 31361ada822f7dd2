/** Services that have no tasks, whatever their spec says. */
import type { Service } from '#proto';
import { isWaiting } from './dependencies.ts';

/** Whether it runs once, and has already run with its current spec. */
export const isSkipped = ({ skippedVersion, specVersion }: Service): boolean =>
  skippedVersion > 0 && skippedVersion === specVersion;

/** Whether it is skipped, stopped with its stack, or waiting for its dependencies after a stop. */
export function isHalted(service: Service): boolean {
  if (service.isStopped || isSkipped(service)) return true;
  return service.dependencyStatus?.wasStopped === true && isWaiting(service);
}
