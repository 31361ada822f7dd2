import { ClusterError } from '#lib';
import { ImageDigest, ResolveImageResponse } from '#proto';
import { validateImage } from '#spec/validation';
import { DigestResolver, ReportedImages } from '../../images/index.ts';
import type { ImageToResolve, ResolvedImages } from '../../images/index.ts';
import { isLostManager } from '../cluster/manager-status.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';

/** Synchronous when there is nothing to resolve: the write is then queued before the call returns. */
export type ResolveImages = (
  images: readonly ImageToResolve[],
  isUnresolved: boolean | undefined,
) => ResolvedImages | Promise<ResolvedImages>;

export function imageResolver(options: ControlOptions): ResolveImages {
  const { store, managerStatus } = options;
  const names = new DigestResolver({
    ...options,
    reportedImages: options.reportedImages ?? new ReportedImages(),
    isLost: (nodeId) => store.view((tx) => isLostManager(tx, managerStatus(), nodeId)),
  });
  return (images, isUnresolved) => {
    if (images.length > 0 && isUnresolved !== true) return names.resolve(images);
    return { digests: images.map(({ image }) => ImageDigest.create({ image })), unknown: [] };
  };
}

export function resolveHandlers(
  _: ControlOptions,
  resolve: ResolveImages,
): Pick<ControlHandlers, 'resolveImage'> {
  return {
    async resolveImage({ image, auth, isLoadedOnly }) {
      validateImage('image', image);
      const { digests, unknown } = await resolve([{ image, auth, isLoadedOnly }], false);
      if (digests.length === 0)
        throw new ClusterError('NOT_FOUND', `image ${image} not found: ${unknown[0]?.why ?? ''}`);
      return ResolveImageResponse.create({ digest: digests[0] });
    },
  };
}
