/** Which services a service waits for before its first tasks. */
import type { Service } from '#proto';

/** Whether the service is waiting for its dependencies: until they are met, no task gets the current spec. */
export function isWaiting({ dependencyStatus }: Pick<Service, 'dependencyStatus'>): boolean {
  return dependencyStatus !== undefined && dependencyStatus.waitingFor.length > 0;
}
