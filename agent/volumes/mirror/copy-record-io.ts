/** What the rest of the agent has to know about a copy, without loading the code that steers it. `path`: the volume's folder. */
import { lstat, readFile, readlink } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterError, requireKnownFormat } from '#lib';
import { CopyPhase, HeldCopy, HeldMirror } from '#proto';

export const copyFile = '_copy';
export const metaFile = 'copy.meta';
export const recordFile = 'copy.json';
/** A link to a link in a folder that ends with the boot. That one names the DRBD device while tasks may mount it. */
export const deviceLink = 'copy.device';
export const copyNames: readonly string[] = [recordFile, copyFile, metaFile, deviceLink];

export function ifMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT' && error.code !== 'ENOTDIR') throw error;
}

/** NEWER_FORMAT if a newer version has written it. */
export async function readRecord(path: string): Promise<HeldMirror | undefined> {
  const file = join(path, recordFile);
  const text = await readFile(file, 'utf8').catch(ifMissing);
  if (text === undefined) return undefined;
  const record = JSON.parse(text) as HeldMirror;
  requireKnownFormat(file, record);
  return HeldMirror.create(record);
}

/** Whether `file` is a second name of the copy in its folder. */
export async function isCopy(file: string): Promise<boolean> {
  const found = await lstat(file).catch(ifMissing);
  if (found === undefined || !found.isFile() || found.nlink < 2) return false;
  const [copy, record] = await Promise.all(
    [copyFile, recordFile].map((name) => lstat(join(file, '..', name)).catch(ifMissing)),
  );
  return record !== undefined && copy?.ino === found.ino;
}

/** Undefined unless tasks may mount it. */
export async function openDevice(path: string): Promise<string | undefined> {
  const link = await readlink(join(path, deviceLink)).catch(ifMissing);
  return link && (await readlink(link).catch(ifMissing));
}

export const notOpen = (): ClusterError =>
  new ClusterError('UNAVAILABLE', "this node's copy is not the one in use yet");

export async function describeCopy(path: string, volumeId: string): Promise<HeldCopy | undefined> {
  const mirror = await readRecord(path);
  const sizeBytes = (await lstat(join(path, copyFile)).catch(ifMissing))?.size;
  if (mirror === undefined || sizeBytes === undefined) return undefined;
  const disk = { sizeBytes, filesystem: '' };
  return HeldCopy.create({ volumeId, phase: CopyPhase.MIRROR, folder: copyFile, disk, mirror });
}
