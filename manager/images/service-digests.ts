/** The image digests of a service, and when to resolve them again. Pure. */
import { ImageDigest } from '#proto';
import type { RegistryAuth, Service, TaskSpec } from '#proto';

export interface ImageToResolve {
  /** As in the spec. */
  readonly image: string;
  readonly auth: RegistryAuth | undefined;
  /** No registry is asked. */
  readonly isLoadedOnly?: boolean;
}

/** Each image of the spec once, without those that include a digest. */
function imagesOf(spec: TaskSpec | undefined): readonly ImageToResolve[] {
  const found = new Map<string, ImageToResolve>();
  for (const { image, registryAuth } of [
    ...(spec?.containers ?? []),
    ...(spec?.initContainers ?? []),
  ])
    if (!image.includes('@') && !found.has(image)) found.set(image, { image, auth: registryAuth });
  return [...found.values()];
}

export interface SpecChange {
  readonly spec: TaskSpec | undefined;
  /** The service's current digests. */
  readonly present: readonly ImageDigest[];
  /** All tasks are replaced anyway, so images without a digest can get one. */
  readonly isReplacing: boolean;
  /** The image that the client specified, even if its name is unchanged. */
  readonly updatedImage?: string | undefined;
}

export function imagesToResolve(change: SpecChange): readonly ImageToResolve[] {
  const { spec, present, isReplacing, updatedImage } = change;
  const known = new Set(present.map(({ image }) => image));
  return imagesOf(spec).filter(({ image }) => {
    if (!known.has(image)) return isReplacing;
    return image === updatedImage;
  });
}

/** The images of a service that are not resolved again: also those that could not be resolved before. */
export const knownImages = ({ spec, imageDigests }: Service): readonly ImageDigest[] => [
  ...imageDigests,
  ...imagesOf(spec?.task).map(({ image }) => ImageDigest.create({ image })),
];

/** The digests for the images of `spec`: newly resolved ones, or else the current ones. */
export function digestsAfter(
  spec: TaskSpec | undefined,
  present: readonly ImageDigest[],
  found: readonly ImageDigest[],
): readonly ImageDigest[] {
  const known = new Map([...present, ...found].map((one) => [one.image, one]));
  return imagesOf(spec).flatMap(({ image }) => known.get(image) ?? []);
}

/** The warning for an unresolved image; `present` has its digest if tasks keep the current one. */
export function unresolvedWarning(
  { image, why }: { readonly image: string; readonly why: string },
  present: readonly ImageDigest[],
): string {
  const digest = present.find((one) => one.image === image)?.digest ?? '';
  const outcome =
    digest === ''
      ? 'so each node may run a different version'
      : `so the service stays at ${digest.slice(0, 19)}`;
  return `image ${image} could not be resolved to a digest, ${outcome} (${why})`;
}
