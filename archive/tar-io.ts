/** Copies files as tar archives, on nodes and for `tsctl cp`. */
export { packFiles } from './tar/pack-io.ts';
export type { PackedFiles } from './tar/pack-io.ts';
export { RootFolder } from './tar/root-folder-io.ts';
export { unpackFiles } from './tar/unpack-io.ts';
export { unpackedArchive } from './tar/volume-archive-io.ts';
