/** The folder of one cluster volume: its state, its data, and data that was set aside. */
import {
  access,
  mkdir,
  open,
  opendir,
  readFile,
  readdir,
  rename,
  rm,
  rmdir,
} from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { requireKnownFormat } from '#lib';
import { CopyPhase, HeldCopy, VolumeReport } from '#proto';
import { ignoreMissing, keepData } from './leftovers-io.ts';
import { copyPhases, missingData } from './volume-state.ts';
import type { VolumeState } from './volume-state.ts';

const asidePattern = /^_data\.(\d{1,9})(?:-\d+)?$/;

async function exists(path: string): Promise<boolean> {
  return (await access(path).then(() => true, ignoreMissing)) === true;
}

async function hasFiles(path: string): Promise<boolean> {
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

/** Resolves when the state and the folder are durable. */
export async function writeState(path: string, state: VolumeState): Promise<void> {
  await mkdir(path, { recursive: true });
  const temporary = join(path, 'state.new');
  const file = await open(temporary, 'w', 0o600);
  try {
    await file.writeFile(JSON.stringify(state));
    await file.sync();
  } finally {
    await file.close();
  }
  await rename(temporary, join(path, 'state.json'));
  for (const name of [path, dirname(path)]) {
    const folder = await open(name, 'r');
    try {
      await folder.sync();
    } finally {
      await folder.close();
    }
  }
}

/** DATA_LOSS if the data is missing. An empty `_data` without a state is no data: it may be a mount point. */
export async function requireData(path: string): Promise<void> {
  await keepData(path);
  const data = join(path, '_data');
  if (!(await exists(data)) || (await readState(path)) === undefined) throw missingData(data);
}

/** An unused name in the folder for its present data. */
export async function asideName(path: string): Promise<string> {
  const first = `_data.${(await readState(path))?.epoch ?? 0}`;
  let name = first;
  for (let count = 2; await exists(join(path, name)); count++) name = `${first}-${count}`;
  return name;
}

/** Renames `_data`, if it has any files. */
export async function setAside(path: string): Promise<void> {
  await keepData(path);
  const data = join(path, '_data');
  if (await hasFiles(data)) await rename(data, join(path, await asideName(path)));
}

/** Deletes everything but the data that was set aside. Needs no free space, and can be repeated. */
export async function removeData(path: string): Promise<void> {
  const removed = join(path, '_removed');
  await rm(removed, { recursive: true, force: true });
  // Renamed first, so that an interrupted removal leaves nothing that looks like a complete copy.
  await rename(join(path, '_data'), removed).catch(ignoreMissing);
  for (const name of await namesIn(path))
    if (!asidePattern.test(name)) await rm(join(path, name), { recursive: true, force: true });
  // Fails if something was set aside.
  await rmdir(path).catch(() => undefined);
}

async function namesIn(path: string): Promise<readonly string[]> {
  return ((await readdir(path).catch(ignoreMissing)) ?? []).toSorted();
}

/** The copies in all folders under `directory`. */
export async function reportOf(directory: string): Promise<VolumeReport> {
  const copies: HeldCopy[] = [];
  for (const volumeId of await namesIn(directory)) {
    if (!/^[a-z0-9]+$/.test(volumeId)) continue;
    const path = join(directory, volumeId);
    const names = await namesIn(path);
    const state = await readState(path);
    if (state !== undefined && (state.phase === 'receiving' || names.includes('_data')))
      copies.push(
        HeldCopy.create({ volumeId, epoch: state.epoch, phase: copyPhases[state.phase] }),
      );
    for (const folder of names) {
      const epoch = asidePattern.exec(folder)?.[1];
      if (epoch !== undefined)
        copies.push({ volumeId, epoch: Number(epoch), phase: CopyPhase.SET_ASIDE, folder });
    }
  }
  return VolumeReport.create({ directory, copies });
}
