import type { ImageDigest } from '#proto';

/** The image with the digest that tasks run, e.g. web:1@sha256:..., if there is one. */
export function imageWithDigest(image: string, digests: readonly ImageDigest[]): string {
  const digest = digests.find((known) => known.image === image)?.digest ?? '';
  return digest === '' ? image : `${image}@${digest}`;
}
