import { ControlService } from '#proto';
import type { Service } from '#proto';
import { notFound, replacing } from '../http/errors.ts';
import type { DockerRequest } from '../http/route.ts';

/** For Docker's clients, a service is gone as soon as it is being removed. */
export async function findService({ connection }: DockerRequest, ref: string): Promise<Service> {
  const missing = (): Error => notFound(`service ${ref} not found`);
  const found = connection.call(ControlService.getService, { ref });
  const { service } = await replacing(found, 'NOT_FOUND', missing);
  if (service === undefined || service.isRemoving) throw missing();
  return service;
}
