/** Container images: names, manifests and archives, as nodes and `tsctl` read them. */
export { planArchive } from './images/archive-images.ts';
export type { ArchiveImage, ArchivePlan } from './images/archive-images.ts';
export { ArchiveReader, digestOf, viewOf } from './images/archive-io.ts';
export type * from './images/blob-sink.ts';
export {
  choosePlatform,
  documentBytesMax,
  mediaTypes,
  parseImageDocument,
  parseTarget,
  platformNames,
} from './images/manifest.ts';
export type {
  BlobDescriptor,
  HealthDocument,
  ImageDocument,
  Manifest,
} from './images/manifest.ts';
export { packImage, partsOfImage } from './images/pack-image-io.ts';
export type { StoredImage } from './images/pack-image-io.ts';
export {
  familiarName,
  formatReference,
  isDigestName,
  isRegistryHost,
  nameByDigest,
  parseReference,
  recordName,
} from './images/reference.ts';
export type { ImageReference } from './images/reference.ts';
