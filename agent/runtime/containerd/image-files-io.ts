/**
 * Reads small files of an image without mounting it, by searching its overlay layers from the top. Links are resolved
 * inside the image only.
 */
import { lstat, readFile, readlink } from 'node:fs/promises';
import type { Stats } from 'node:fs';
import { join } from 'node:path';
import type { Mount } from '#proto/containerd';

/** Larger files count as missing. */
const fileBytesMax = 1 << 20;
const linkHopsMax = 16;

/** The layers of a snapshot's mount, topmost first; empty for mounts other than overlay and bind. */
export function layersOf(mounts: readonly Mount[]): readonly string[] {
  const [mount] = mounts;
  if (mounts.length !== 1 || mount === undefined) return [];
  if (mount.type === 'bind') return [mount.source];
  if (mount.type !== 'overlay') return [];
  const option = (name: string): string =>
    mount.options.find((text) => text.startsWith(`${name}=`))?.slice(name.length + 1) ?? '';
  return [option('upperdir'), ...option('lowerdir').split(':')].filter((path) => path !== '');
}

async function statOf(path: string): Promise<Stats | undefined> {
  try {
    return await lstat(path);
  } catch {
    return undefined;
  }
}

/** The entry in the topmost layer that has it; only the last part may be a link. */
async function find(
  layers: readonly string[],
  parts: readonly string[],
): Promise<{ readonly path: string; readonly stat: Stats } | undefined> {
  for (const layer of layers) {
    const path = join(layer, ...parts);
    const stat = await statOf(path);
    // A character device is a whiteout: an upper layer deleted the file.
    if (stat?.isCharacterDevice()) return undefined;
    if (stat !== undefined) return { path, stat };
    // So is one in place of a parent folder.
    for (let n = 1; n < parts.length; n++)
      if ((await statOf(join(layer, ...parts.slice(0, n))))?.isCharacterDevice()) return undefined;
  }
  return undefined;
}

export interface ImagePath {
  /** Path segments from the image's root, with links resolved. */
  readonly parts: readonly string[];
  /** Path on the host, in one of the layers. */
  readonly path: string;
  readonly stat: Stats;
}

/** Resolves `path`, absolute in the image; undefined if it does not exist, and for the root itself. */
export async function locateInImage(
  layers: readonly string[],
  path: string,
): Promise<ImagePath | undefined> {
  let todo = path.split('/').filter((part) => part !== '');
  let done: string[] = [];
  for (let hops = 0; hops <= linkHopsMax; ) {
    const part = todo.shift();
    if (part === undefined) {
      const found = done.length === 0 ? undefined : await find(layers, done);
      return found && { parts: done, ...found };
    }
    if (part === '..') done.pop();
    if (part === '..' || part === '.') continue;
    const found = await find(layers, [...done, part]);
    if (found === undefined) return undefined;
    if (found.stat.isSymbolicLink()) {
      hops++;
      const target = await readlink(found.path);
      if (target.startsWith('/')) done = [];
      todo = [...target.split('/').filter((one) => one !== ''), ...todo];
    } else done.push(part);
  }
  return undefined;
}

/** The text of a regular file of the image, or undefined. `path` is absolute in the image. */
export async function readImageFile(
  layers: readonly string[],
  path: string,
): Promise<string | undefined> {
  const found = await locateInImage(layers, path);
  if (found === undefined || !found.stat.isFile() || found.stat.size > fileBytesMax)
    return undefined;
  return await readFile(found.path, 'utf8');
}
