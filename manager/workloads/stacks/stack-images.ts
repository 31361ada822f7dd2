/** The image digests of a stack's services. An image has the same digest in the whole stack until it is updated. */
import type { ImageDigest, Service, ServiceSpec } from '#proto';
import { keepCredentials } from '../services/normalise-spec.ts';
import { digestsAfter, imagesToResolve, knownImages } from '../../images/index.ts';
import type { ImageToResolve } from '../../images/index.ts';

/** The images that are new to the stack; all images with `isImageUpdated`. `present`: its services. */
export function stackImagesToResolve(
  services: readonly ServiceSpec[],
  present: readonly Service[],
  isImageUpdated: boolean,
): readonly ImageToResolve[] {
  // Images that could not be resolved before do not get a digest now: that would replace their tasks.
  const known = isImageUpdated ? [] : present.flatMap(knownImages);
  const found = new Map<string, ImageToResolve>();
  for (const spec of services) {
    const before = present.find((one) => one.spec?.name === spec.name)?.spec;
    const { task } = before === undefined ? spec : keepCredentials(spec, before);
    const change = { spec: task, present: known, isReplacing: true };
    for (const one of imagesToResolve(change)) if (!found.has(one.image)) found.set(one.image, one);
  }
  return [...found.values()];
}

/** The digests for one service: resolved ones, its own, or those of other services in the stack. */
export function serviceDigests(
  { task }: ServiceSpec,
  own: readonly ImageDigest[],
  present: readonly Service[],
  found: readonly ImageDigest[],
): readonly ImageDigest[] {
  const shared = present.flatMap(({ imageDigests }) => imageDigests);
  return digestsAfter(task, [...shared, ...own], found);
}
