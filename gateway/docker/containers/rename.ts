/** `docker rename`. */
import { isStandalone } from '#proto';
import { badRequest, conflict, replacing, unsupported } from '../http/errors.ts';
import { empty } from '../http/reply.ts';
import type { DockerRequest, Routes } from '../http/route.ts';
import { afterRemovals } from '../objects/after-removals.ts';
import { findContainer } from './find.ts';
import { updateJob } from './update-job.ts';

/** Waits for a container or service of this name that is being removed. */
export function takingName<T>(
  request: DockerRequest,
  name: string,
  write: () => Promise<T>,
): Promise<T> {
  const written = afterRemovals(
    request,
    ({ spec }) => spec?.name.toLowerCase() === name.toLowerCase(),
    write,
  );
  return replacing(written, 'ALREADY_EXISTS', () =>
    conflict(
      `Conflict. The container name "/${name}" is already in use by container or service ${name}: remove that, or choose another name`,
    ),
  );
}

export const renameRoutes: Routes = {
  async 'POST /containers/{ref}/rename'(request) {
    const name = request.query.text('name').replace(/^\//, '');
    const container = await findContainer(request);
    if (!isStandalone(container.spec))
      throw unsupported(
        'renaming a task, or a container from before cluster version 6',
        'create another one',
      );
    if (name === '' || name === container.name)
      throw badRequest('the new name of the container must differ from its current name');
    await takingName(request, name, () =>
      updateJob(request, container, (spec) => ({ ...spec, name })),
    );
    return empty(204);
  },
};
