/** Reads Kubernetes manifests from files, folders and standard input. */
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { UsageError, messageOf } from '#lib';
import { readTextFile } from '#lib/text-file-io';
import type { Manifest } from '#spec/kubernetes/index';

const bytesMax = 32 << 20;
const filesMax = 5_000;

/** A Compose file has no `apiVersion` at its top level. */
export const looksLikeManifest = (text: string): boolean =>
  /^apiVersion:/m.test(text) || /^\s*\{\s*"(?:apiVersion|kind)"/.test(text);

/** Undefined unless it is a folder. */
async function filesIn(path: string, isRecursive: boolean): Promise<readonly string[] | undefined> {
  const options = { withFileTypes: true, recursive: isRecursive } as const;
  const entries = await readdir(path, options).catch((error: unknown) => {
    if (['ENOTDIR', 'ENOENT'].includes((error as NodeJS.ErrnoException).code ?? ''))
      return undefined;
    throw error;
  });
  const files = entries
    ?.filter((one) => !one.isDirectory() && /^[^.].*\.(?:ya?ml|json)$/.test(one.name))
    .map((one) => join(one.parentPath, one.name));
  if (files?.length === 0) throw new UsageError(`${path} has no .yaml, .yml or .json files`);
  return files?.toSorted();
}

export async function readManifestFiles(
  paths: readonly string[],
  isRecursive: boolean,
  signal: AbortSignal,
): Promise<readonly Manifest[]> {
  const manifests: Manifest[] = [];
  let length = 0;
  try {
    for (const given of new Set(paths)) {
      if (/^https?:\/\//.test(given))
        throw new UsageError('manifests are not downloaded: save the file first, or pipe it to -');
      const found = given === '-' ? undefined : await filesIn(given, isRecursive);
      for (const path of found ?? [given]) {
        const text = await readTextFile(path, { bytesMax, signal });
        length += text.length;
        if (length > bytesMax || manifests.length >= filesMax)
          throw new UsageError(
            `manifests are limited to ${filesMax} files and ${bytesMax >> 20} MiB`,
          );
        manifests.push({ file: path === '-' ? 'standard input' : path, text });
      }
    }
  } catch (error) {
    signal.throwIfAborted();
    throw new UsageError(messageOf(error));
  }
  return manifests;
}
