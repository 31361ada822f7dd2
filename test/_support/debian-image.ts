/** Builds images from programs installed from Debian packages on this machine, without a registry. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { busyboxImage } from '../../scripts/busybox-image.ts';
import { buildImage } from '../../scripts/image-archive.ts';
import type { BuiltImage, LayerEntry } from '../../scripts/image-archive.ts';
import { foldersOf, librariesOf } from './redis-image.ts';

export interface DebianSoftware {
  /** Copied with their libraries, to the same paths in the image. */
  readonly programs: readonly string[];
  /** Other files and folders. */
  readonly paths?: readonly string[];
  /** Files to skip inside folders. */
  readonly without?: RegExp;
  readonly entries?: readonly LayerEntry[];
  readonly config: Readonly<Record<string, unknown>>;
}

function filesIn(path: string, without: RegExp | undefined): readonly string[] {
  if (!statSync(path).isDirectory()) return [path];
  return readdirSync(path, { withFileTypes: true })
    .map((entry) => join(path, entry.name))
    .filter((one) => without?.test(one) !== true)
    .flatMap((one) => filesIn(one, without));
}

/** The shell's image with one more layer. */
export async function debianImage(name: string, software: DebianSoftware): Promise<BuiltImage> {
  const { programs, paths = [], without, entries = [], config } = software;
  const files = paths.flatMap((path) => filesIn(path, without));
  const binaries = [...programs, ...files.filter((path) => /\.so(?:\.|$)/.test(path))];
  const all = new Set([...binaries.flatMap(librariesOf), ...programs, ...files]);
  const base = busyboxImage([name]);
  // /usr/bin is a link in the shell's image.
  const placeOf = (path: string): string => path.slice(1).replace(/^usr\/s?bin\//, 'bin/');
  const known = new Set(base.layers.flat().map(({ path }) => path));
  const own = new Set(entries.map(({ path }) => path));
  const folders = new Set(
    [...all].flatMap((path) => foldersOf(`/${placeOf(path)}`)).filter((path) => !known.has(path)),
  );
  const layer: readonly LayerEntry[] = [
    ...[...folders].map((path): LayerEntry => ({ kind: 'directory', path })),
    ...[...all]
      .filter((path) => !own.has(placeOf(path)))
      .map(
        (path): LayerEntry => ({
          kind: 'file',
          path: placeOf(path),
          content: readFileSync(path),
          mode: 0o755,
        }),
      ),
    ...entries,
  ];
  const image = { ...base, layers: [...base.layers, layer], compression: 'zstd' as const };
  return await buildImage({ ...image, config: { ...base.config, ...config } });
}
