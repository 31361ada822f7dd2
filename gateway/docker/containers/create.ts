/** `docker create`: stores a job that does not run yet. */
import { clusterImages, findImage, imagesNamed } from '#client/images/cluster-images';
import { ClusterError, hasCode } from '#lib';
import { ControlService, Placement, RestartCondition, TaskSpec, isStandalone } from '#proto';
import type { ServiceSpec } from '#proto';
import { checkedServiceSpec } from '#spec/validation';
import { badRequest, notFound, replacing, unlessRefused } from '../http/errors.ts';
import { json } from '../http/reply.ts';
import type { Reply } from '../http/reply.ts';
import type { DockerRequest } from '../http/route.ts';
import { createMountedVolumes } from '../objects/volumes.ts';
import { warningsOf } from '../specs/from-docker.ts';
import { createSchema } from './create-schema.ts';
import { differencesOf } from './differences.ts';
import { containerIdOf } from './ids.ts';
import { settingsOfImage } from './image-settings.ts';
import { asService, jobSpec } from './job-spec.ts';
import { constraintsFor } from './place.ts';
import { takingName } from './rename.ts';
import { withWritten } from './written.ts';

const runsOnce =
  'the container cannot be started again or renamed, and its anonymous volumes end with it: update tesserad on all managers';

async function placed(request: DockerRequest, spec: ServiceSpec): Promise<ServiceSpec> {
  const [os = '', architecture = '', variant] = request.query.text('platform').split('/');
  if (variant !== undefined) throw badRequest('invalid platform: use OS/ARCHITECTURE');
  const platforms = os === '' ? [] : [{ os, architecture }];
  const constraints = await constraintsFor(request, spec);
  if (platforms.length + constraints.length === 0) return spec;
  const placement = Placement.create({ platforms, constraints });
  return { ...spec, task: TaskSpec.create({ ...spec.task, placement }) };
}

/**
 * The image that nodes have under this name or ID, and a name for it in a spec. One that was pulled is named with its digest, so
 * that no registry is asked, and the container keeps it when its tag is pulled again. The managers pin all others.
 */
async function knownImage({ connection }: DockerRequest, ref: string) {
  const all = (await unlessRefused(clusterImages(connection))) ?? [];
  const [named] = imagesNamed(all, ref);
  const id = `sha256:${ref.replace(/^sha256:/, '')}`;
  const isId = id.length > 10 && all.some(({ digest }) => digest.startsWith(id));
  if (named?.loadedAtMs === 0 && !ref.includes('@'))
    return { known: named, Image: `${ref}@${named.digest}` };
  if (named !== undefined || !isId) return { known: named, Image: ref };
  const known = findImage(all, ref);
  return { known, Image: `${known.name.replace(/@.*/, '')}@${known.digest}` };
}

/** 404 if no node can get the image: the client then pulls it, with its own credentials. */
async function requirePullable(request: DockerRequest, image: string): Promise<void> {
  if (image.includes('@')) return;
  try {
    await unlessRefused(request.connection.call(ControlService.resolveImage, { image }));
  } catch (error) {
    if (request.signal.aborted || hasCode(error, 'INVALID_ARGUMENT')) throw error;
    throw notFound(`No such image: ${image}`);
  }
}

export async function createContainer(request: DockerRequest): Promise<Reply> {
  const given = await request.json(createSchema);
  const name = request.query.text('name').replace(/^\//, '');
  const { known, Image } = await knownImage(request, given.Image ?? '');
  const common = asService({ ...given, Image });
  const wanted = jobSpec(name, given, common);
  const check = (): unknown => checkedServiceSpec({ ...wanted, name: name || 'unnamed' });
  check();
  if (known === undefined) await requirePullable(request, Image);
  const image = known === undefined ? {} : await settingsOfImage(request, known);
  await createMountedVolumes(request, common.TaskTemplate?.ContainerSpec?.Mounts ?? [], check);
  const spec = await placed(request, withWritten(wanted, { given, image }));
  const create = (one: ServiceSpec) =>
    request.connection.call(ControlService.createService, { spec: one });
  const created = takingName(request, name, () =>
    create(spec).catch((error: unknown) => {
      const isTooNew = error instanceof ClusterError && error.details['needed'] === '6';
      if (!isTooNew || spec.task?.restart?.condition !== RestartCondition.NONE) throw error;
      if (spec.task.standalone?.hasOpenInput && !given.AttachStdin) throw error;
      return create({ ...spec, task: { ...spec.task, standalone: undefined } });
    }),
  );
  // With 404, the client would pull the image.
  const { service, warnings } = await replacing(created, 'NOT_FOUND', ({ message }) =>
    badRequest(message),
  );
  const upgrading = isStandalone(service?.spec?.task) ? [] : [runsOnce];
  return json(
    {
      Id: containerIdOf(service?.id ?? ''),
      Warnings: [...warningsOf(common), ...differencesOf(given), ...warnings, ...upgrading],
    },
    201,
  );
}
