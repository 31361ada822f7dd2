/**
 * Docker removes a service at once, so scripts go on to remove its network or to reuse its name. Tessera keeps the service
 * until its tasks have stopped, and such a request waits for that.
 */
import { listServices } from '#client/lists';
import { hasCode, sleep } from '#lib';
import type { Ms } from '#lib';
import type { ContainerSpec, Service } from '#proto';
import type { DockerRequest } from '../http/route.ts';

const waitMsMax: Ms = 60_000;
const pauseMsMax: Ms = 1_000;

export const containersOf = ({ spec }: Service): readonly ContainerSpec[] => [
  ...(spec?.task?.containers ?? []),
  ...(spec?.task?.initContainers ?? []),
];

/** Repeats a refused `attempt` while all services that are in its way are being removed. */
export async function afterRemovals<T>(
  { connection, clock, signal }: DockerRequest,
  isInTheWay: (service: Service) => boolean,
  attempt: () => Promise<T>,
): Promise<T> {
  const untilMs = clock.monotonic() + waitMsMax;
  let isLast = false;
  for (let pauseMs = 50; ; pauseMs = Math.min(2 * pauseMs, pauseMsMax)) {
    try {
      return await attempt();
    } catch (error) {
      const isRefused = hasCode(error, 'FAILED_PRECONDITION') || hasCode(error, 'ALREADY_EXISTS');
      if (!isRefused || isLast || clock.monotonic() > untilMs) throw error;
      const users = (await listServices(connection)).services.filter(isInTheWay);
      if (users.some(({ isRemoving }) => !isRemoving)) throw error;
      // The last one may have gone since the attempt.
      isLast = users.length === 0;
    }
    if (!isLast) await sleep(clock, pauseMs, signal);
  }
}
