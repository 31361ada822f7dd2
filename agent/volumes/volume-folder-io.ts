/** The folder of one cluster volume: its state, its data, and data that was set aside. */
import { access, mkdir, open, opendir, readFile, readdir, rename, rmdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { requireKnownFormat } from '#lib';
import { CopyPhase, HeldCopy, VolumeReport } from '#proto';
import { ignoreMissing, keepData, removeCopies } from './leftovers-io.ts';
import { copyNames, describeCopy, recordFile } from './mirror/copy-record-io.ts';
import { flushDisk, readDisk, removeDisk, renameDisk } from './sized/disk-io.ts';
import { missingData, reportedPhase } from './volume-state.ts';
import type { VolumeState } from './volume-state.ts';

const asidePattern = /^_data\.(\d{1,9})(?:-\d+)?$/;

export const standbyFile = '_standby';
export const nextStandbyFile = '_standby.next';
export const standbyStateFile = 'standby.json';

export async function exists(path: string): Promise<boolean> {
  return (await access(path).then(() => true, ignoreMissing)) === true;
}

async function hasFiles(path: string): Promise<boolean> {
  if ((await readDisk(path)) !== undefined) return true;
  const folder = await opendir(path).catch(ignoreMissing);
  if (!folder) return false;
  try {
    return (await folder.read()) !== null;
  } finally {
    await folder.close();
  }
}

/** Files without a state, e.g. put back by hand, have epoch 0. NEWER_FORMAT if a newer version has written it. */
export async function readState(path: string): Promise<VolumeState | undefined> {
  const file = join(path, 'state.json');
  const text = await readFile(file, 'utf8').catch(ignoreMissing);
  if (typeof text !== 'string')
    return (await hasFiles(join(path, '_data')))
      ? { epoch: 0, phase: 'open', copy: '' }
      : undefined;
  const state = JSON.parse(text) as VolumeState;
  requireKnownFormat(file, state);
  return state;
}

export async function syncFolder(path: string): Promise<void> {
  await using folder = await open(path, 'r');
  await folder.sync();
}

/** Resolves when the file and the folder are durable. */
export async function writeDurably(path: string, name: string, text: string): Promise<void> {
  await mkdir(path, { recursive: true });
  const temporary = join(path, name.replace(/json$/, 'new'));
  {
    await using file = await open(temporary, 'w', 0o600);
    await file.writeFile(text);
    await file.sync();
  }
  await rename(temporary, join(path, name));
  await syncFolder(path);
  await syncFolder(dirname(path));
}

export const writeState = (path: string, state: VolumeState): Promise<void> =>
  writeDurably(path, 'state.json', JSON.stringify(state));

/** DATA_LOSS if the data is missing. An empty `_data` without a state is no data: it may be a mount point. */
export async function requireData(path: string): Promise<void> {
  await keepData(path);
  const data = join(path, '_data');
  if (!(await exists(data)) || (await readState(path)) === undefined) throw missingData(data);
}

/** An unused name in the folder for data of this epoch, by default its present data. */
export async function asideName(path: string, epoch?: number): Promise<string> {
  const first = `_data.${epoch ?? (await readState(path))?.epoch ?? 0}`;
  let name = first;
  for (let count = 2; await exists(join(path, name)); count++) name = `${first}-${count}`;
  return name;
}

/** Renames `_data`, if it has any files. */
export async function setAside(path: string): Promise<void> {
  await keepData(path);
  const data = join(path, '_data');
  if (await hasFiles(data)) await renameDisk(data, join(path, await asideName(path)));
}

/** `_new` becomes `_data`, durably. `old`: the name for the present data, which is deleted if that is `_old`. */
export async function replaceData(path: string, old: string): Promise<void> {
  const [staged, data] = [join(path, '_new'), join(path, '_data')];
  await flushDisk(staged);
  if (await exists(data)) await renameDisk(data, join(path, old));
  await renameDisk(staged, data);
  await syncFolder(path);
  await removeDisk(join(path, '_old'));
}

/** Deletes everything but the data that was set aside, a standby copy, and the copy of a mirror. Needs no free space, and can be repeated. */
export async function removeData(path: string): Promise<void> {
  const removed = join(path, '_removed');
  await removeDisk(removed);
  // Renamed first, so that an interrupted removal leaves nothing that looks like a complete copy.
  await renameDisk(join(path, '_data'), removed).catch(ignoreMissing);
  await removeCopies(path);
  const names = await namesIn(path);
  const spared = names.includes(recordFile) ? copyNames : [];
  for (const name of names)
    if (!asidePattern.test(name) && !/^_?standby/.test(name) && !spared.includes(name))
      await removeDisk(join(path, name));
  // Fails if something was set aside.
  await rmdir(path).catch(() => undefined);
}

export async function namesIn(path: string): Promise<readonly string[]> {
  return ((await readdir(path).catch(ignoreMissing)) ?? []).toSorted();
}

/** The copies in all folders under `directory`. */
export async function reportOf(
  directory: string,
  describeStandby: (path: string, volumeId: string) => Promise<HeldCopy | undefined>,
): Promise<VolumeReport> {
  const copies: HeldCopy[] = [];
  for (const volumeId of await namesIn(directory)) {
    if (!/^[a-z0-9]+$/.test(volumeId)) continue;
    const path = join(directory, volumeId);
    const names = await namesIn(path);
    const state = await readState(path);
    if (state !== undefined && (state.phase === 'receiving' || names.includes('_data')))
      copies.push(HeldCopy.create({ volumeId, epoch: state.epoch, phase: reportedPhase(state) }));
    for (const folder of names) {
      const epoch = asidePattern.exec(folder)?.[1];
      if (epoch !== undefined)
        copies.push(
          HeldCopy.create({ volumeId, epoch: Number(epoch), phase: CopyPhase.SET_ASIDE, folder }),
        );
    }
    const standby = names.includes(standbyFile) ? await describeStandby(path, volumeId) : undefined;
    if (standby !== undefined) copies.push(standby);
    const mirrored = names.includes(recordFile) ? await describeCopy(path, volumeId) : undefined;
    if (mirrored !== undefined) copies.push(mirrored);
  }
  return VolumeReport.create({ directory, copies });
}
