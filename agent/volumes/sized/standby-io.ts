/**
 * `_standby` in a volume's folder: a btrfs disk with snapshots from another node, and no `data`. It is apart from `_data`,
 * so receiving never touches a copy that tasks have used. `standby.json` has its `StandbyState`. A full update that
 * does not fit beside the last complete state goes to a second disk, which replaces the first once it is complete.
 */
import { readFile, rm, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterError, hasCode, requireKnownFormat } from '#lib';
import { CopyPhase, HeldCopy, VolumeSendMode } from '#proto';
import type { RemoveStandby, UseStandby, WorkReceiveVolume } from '#proto';
import { ignoreMissing } from '../leftovers-io.ts';
import {
  asideName,
  exists,
  nextStandbyFile,
  readState,
  setAside,
  standbyFile,
  standbyStateFile,
  syncFolder,
  writeDurably,
  writeState,
} from '../volume-folder-io.ts';
import { isInTheWay, receiving } from '../volume-state.ts';
import {
  createDisk,
  growDisk,
  readDisk,
  removeDisk,
  renameDisk,
  whileUnmounted,
} from './disk-io.ts';
import { headAmong, missingSnapshot, requireSnapshot, standbyFate } from './snapshot-rules.ts';
import type { StandbyState } from './snapshot-rules.ts';
import { baseOf, receiveSnapshots } from './snapshot-stream-io.ts';
import type { Manifest } from './snapshot-stream-io.ts';
import { Subvolumes } from './subvolumes-io.ts';

async function readStandby(path: string): Promise<StandbyState | undefined> {
  const file = join(path, standbyStateFile);
  const text = await readFile(file, 'utf8').catch(ignoreMissing);
  if (typeof text !== 'string' || !(await exists(join(path, standbyFile)))) return undefined;
  const state = JSON.parse(text) as StandbyState;
  requireKnownFormat(file, state);
  return state;
}

const writeStandby = (path: string, state: StandbyState): Promise<void> =>
  writeDurably(path, standbyStateFile, JSON.stringify(state));

/** For the node's report. */
export async function describeStandby(
  path: string,
  volumeId: string,
): Promise<HeldCopy | undefined> {
  const state = await readStandby(path);
  if (state === undefined) return undefined;
  return HeldCopy.create({
    volumeId,
    epoch: state.head === '' ? 0 : state.epoch,
    phase: CopyPhase.STANDBY,
    folder: standbyFile,
    disk: await readDisk(join(path, standbyFile)),
  });
}

/** Gives the disk its `data`, from this snapshot; empty = the head. Returns the id that it has used. */
async function makeUsable(path: string, state: StandbyState, wanted = ''): Promise<string> {
  await removeDisk(join(path, nextStandbyFile));
  const disk = await Subvolumes.of(join(path, standbyFile));
  const complete = await disk.listComplete();
  const head = headAmong(complete, state);
  if (!complete.includes(head))
    throw new ClusterError('DATA_LOSS', 'this node has no complete standby copy');
  const id = wanted || head;
  if (!complete.includes(id)) throw missingSnapshot(requireSnapshot(id));
  await deleteOthers(disk, complete);
  await disk.stage(id);
  await disk.useStaged();
  return id;
}

async function deleteOthers(disk: Subvolumes, kept: readonly string[]): Promise<boolean> {
  const others = (await disk.list()).snapshots.filter(({ id }) => !kept.includes(id));
  await disk.delete(others.map(({ id }) => id));
  return others.length > 0;
}

async function setStandbyAside(path: string, state: StandbyState): Promise<void> {
  await makeUsable(path, state);
  await renameDisk(join(path, standbyFile), join(path, await asideName(path, state.epoch)));
}

/** Whether the last pass of this move has been made before, and only its answer was lost. */
async function headIfDone(path: string, request: WorkReceiveVolume): Promise<string | undefined> {
  const state = await readState(path);
  // It refuses a request that is outdated.
  receiving(state, request.epoch);
  const isDone = state?.phase === 'received' && state.epoch === request.epoch && state.copy !== '';
  const isFinal = request.mode === VolumeSendMode.FINAL;
  return isFinal && isDone && (await exists(join(path, '_data'))) ? state.copy : undefined;
}

/** Creates or grows the disk. Returns the `base` for the sender. */
export async function prepareStandby(path: string, request: WorkReceiveVolume): Promise<string> {
  const done = await headIfDone(path, request);
  if (done !== undefined) return baseOf({ ids: [], head: done, isDone: true });
  const { disk: wanted = { sizeBytes: 0, filesystem: '' }, lineage } = request;
  const file = join(path, standbyFile);
  const next = { epoch: request.epoch - 1, lineage };
  const before = await readStandby(path);
  const fate = before && standbyFate(before, next);
  if (fate === 'outdated request')
    throw new ClusterError('FAILED_PRECONDITION', 'the request is outdated');
  if (before !== undefined && fate === 'set aside') await setStandbyAside(path, before);
  if (before === undefined || fate === 'set aside') {
    await rm(join(path, standbyStateFile), { force: true });
    await createDisk(file, wanted);
  }
  const state = fate === 'replace' && before?.head ? before : { ...next, head: '' };
  // The epoch is that of the head, until there is a new one.
  if (state.head === '') await writeStandby(path, state);
  await removeDisk(join(path, nextStandbyFile));
  await growDisk(file, wanted.sizeBytes);
  const ids = await (await Subvolumes.of(file)).listComplete();
  return baseOf({ ids, head: headAmong(ids, state), isDone: false });
}

/** The disk that the update goes to. The last complete state, `head`, stays in any case. DISK_FULL. */
async function diskFor(path: string, head: string, manifest: Manifest): Promise<Subvolumes> {
  const file = join(path, standbyFile);
  const disk = await Subvolumes.of(file);
  const common = (await disk.listComplete()).filter((id) => manifest.ids.includes(id));
  const hasDeleted = await deleteOthers(disk, [...common, head]);
  const fits = async (): Promise<boolean> => {
    const { bavail, bsize } = await statfs(disk.root);
    return manifest.usedBytes <= bavail * bsize;
  };
  if (common.length > 0 || (await fits())) return disk;
  if (hasDeleted) await disk.awaitFreedSpace();
  const size = await readDisk(file);
  if (head === '' || size === undefined || (await fits())) return disk;
  await createDisk(join(path, nextStandbyFile), size).catch((cause: unknown) => {
    if (!hasCode(cause, 'DISK_FULL')) throw cause;
    const text =
      "everything must be sent again, and the node has no room for that beside its last complete copy: free the volume's size on its disk";
    throw new ClusterError('DISK_FULL', text, { cause });
  });
  return Subvolumes.of(join(path, nextStandbyFile));
}

/** The last pass of a move makes the copy the volume's data. */
export async function receiveStandby(
  path: string,
  request: WorkReceiveVolume,
  chunks: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): Promise<void> {
  if ((await headIfDone(path, request)) !== undefined) {
    // The sender fails if its data differs.
    for await (const _ of chunks) signal.throwIfAborted();
    return;
  }
  const next = { epoch: request.epoch - 1, lineage: request.lineage };
  const state = await readStandby(path);
  if (state === undefined || standbyFate(state, next) !== 'replace')
    throw new ClusterError('FAILED_PRECONDITION', 'the volume is not prepared for a copy');
  const [file, second] = [join(path, standbyFile), join(path, nextStandbyFile)];
  const before = headAmong(await (await Subvolumes.of(file)).listComplete(), state);
  try {
    const choose = (manifest: Manifest): Promise<Subvolumes> => diskFor(path, before, manifest);
    const { ids, head } = await receiveSnapshots(choose, chunks, signal);
    if (await exists(second)) {
      await writeStandby(path, { ...state, head: before, nextHead: head });
      await renameDisk(second, file);
      await syncFolder(path);
    }
    await writeStandby(path, { ...next, head });
    if (request.mode !== VolumeSendMode.FINAL) await deleteOthers(await Subvolumes.of(file), ids);
    // Unmounting takes longer with every file that was written, and the last pass does it while the tasks are down.
    if (request.mode === VolumeSendMode.AHEAD)
      await whileUnmounted([file], () => Promise.resolve()).catch(() => undefined);
  } finally {
    await removeDisk(second);
  }
}

/** The copy becomes `_data`, which no task has used yet. */
export async function useStandby(
  path: string,
  { epoch, snapshot }: Omit<UseStandby, 'volumeId'>,
): Promise<void> {
  const data = join(path, '_data');
  const present = await readState(path);
  const hasEpoch = present?.epoch === epoch && present.phase !== 'receiving';
  const standby = await readStandby(path);
  if (hasEpoch && standby === undefined && (await exists(data))) return;
  receiving(present, epoch);
  if (standby === undefined) throw new ClusterError('DATA_LOSS', 'this node has no standby copy');
  const copy = await makeUsable(path, standby, snapshot);
  if (isInTheWay(present, epoch)) await setAside(path);
  await removeDisk(data);
  // In this order, the disk never has the state of other data.
  await writeState(path, { epoch, phase: 'received', copy });
  await renameDisk(join(path, standbyFile), data);
  await syncFolder(path);
  await rm(join(path, standbyStateFile));
}

export async function removeStandby(path: string, request: RemoveStandby): Promise<void> {
  const state = await readStandby(path);
  const fate = state && standbyFate(state, request);
  if (fate === 'outdated request') return;
  if (state !== undefined && fate === 'set aside') await setStandbyAside(path, state);
  for (const name of [nextStandbyFile, standbyFile]) await removeDisk(join(path, name));
  await rm(join(path, standbyStateFile), { force: true });
}
