/** Which images a stack may run. Pure. */
import { defaultRegistry, registryName } from '#proto';
import type { ContainerSpec, Service, ServiceSpec } from '#proto';
import { parseImageReference, stackRegistry } from '#spec/validation';
import { stackOf } from '#spec/stack-label';
import { clusterOf } from '../../base/objects/refs.ts';
import { onStacks } from '#spec/catalogue/table';
import type { Need } from '#spec/catalogue/table';
import type { Rights } from './rights.ts';

export interface Image {
  readonly registry: string;
  /** Without `library/` on Docker Hub. */
  readonly path: string;
  /** Registry and path. */
  readonly repository: string;
  readonly digest: string;
}

/** `name` has been validated. */
export function imageOf(name: string): Image {
  const parsed = parseImageReference(name);
  const parts = typeof parsed === 'string' ? { registry: '', path: name, digest: '' } : parsed;
  const registry = registryName(parts.registry) ?? parts.registry;
  const path = registry === defaultRegistry ? parts.path.replace(/^library\//, '') : parts.path;
  return { registry, path, repository: `${registry}/${path}`, digest: parts.digest };
}

export const containersOf = (spec: ServiceSpec | undefined): readonly ContainerSpec[] => [
  ...(spec?.task?.containers ?? []),
  ...(spec?.task?.initContainers ?? []),
];

/** The stack in a name such as tessera.internal/shop/web; undefined for other images. */
export function stackOfImage(
  { tx, subject }: Rights,
  { registry, path }: Image,
): string | undefined {
  if (registry !== stackRegistry) return undefined;
  const [lower = ''] = path.split('/');
  const granted = subject.grants.find(({ stackPattern }) => stackPattern.toLowerCase() === lower);
  return tx.byName('stack', lower)?.name ?? granted?.stackPattern ?? lower;
}

const isOfficial = ({ registry, path }: Image): boolean =>
  registry === defaultRegistry && !path.includes('/');

/** The images of a service that only its stack should have: pushed for it, built for it, or pulled with its credentials. */
function privateImages({ spec, imageDigests }: Service): readonly Image[] {
  const stack = stackOf(spec).toLowerCase();
  return containersOf(spec).flatMap(({ image: name, registryAuth }) => {
    const image = imageOf(name);
    const isBuilt = image.digest !== '' && stack !== '' && image.path.startsWith(`${stack}-`);
    const isPrivate = isOfficial(image)
      ? isBuilt
      : image.registry === stackRegistry || registryAuth !== undefined;
    const digest = image.digest || (imageDigests.find((one) => one.image === name)?.digest ?? '');
    return isPrivate ? { ...image, digest } : [];
  });
}

/** `stackSpecs`: the stack's services so far. It keeps the repositories that it has, since somebody has allowed them. */
export function imageNeed(
  rights: Rights,
  name: string,
  stackSpecs: readonly (ServiceSpec | undefined)[],
): Need | undefined {
  const image = imageOf(name);
  const known = stackSpecs
    .flatMap(containersOf)
    .map((container) => imageOf(container.image))
    .filter(({ repository }) => repository === image.repository);
  if (known.some(({ digest }) => image.digest === '' || digest === image.digest)) return undefined;
  const isNew = known.length === 0;
  const owner = stackOfImage(rights, image);
  const foreign = onStacks(`the image ${name}, which is not this stack's,`, 'use another image');
  if (isNew && owner !== undefined && !rights.deploys(owner)) return foreign;
  // Nodes find an image by its digest under any name. Two stacks may have pushed the same one.
  const isPushed =
    owner !== undefined && rights.pushedDigest(name.split('@')[0] ?? '') === image.digest;
  const isSame = ({ repository, digest }: Image): boolean =>
    repository === image.repository
      ? isNew && owner === undefined
      : image.digest !== '' && digest === image.digest && !isPushed;
  for (const service of rights.services)
    if (!rights.deploys(stackOf(service.spec)) && privateImages(service).some(isSame))
      return foreign;
  const login = clusterOf(rights.tx).registryLogins.find((one) => one.registry === image.registry);
  if (!isNew || login === undefined || login.isShared || isOfficial(image)) return undefined;
  return onStacks(
    `pulling ${name} with the cluster's login for ${image.registry}`,
    `have an admin run 'tsctl login --shared ${image.registry}'`,
  );
}
