import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { link, lstat, mkdir, open, rename, rm, rmdir, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterError } from '#lib';
import { scriptFile } from '#lib/script-file-io';
import { WorkMirrors } from '#proto';
import { isMounted } from '../../host/mounts-io.ts';
import { readText } from '../../host/optional-files-io.ts';
import { formatDevice, mountPointOf, requireRoom, whileUnmounted } from '../sized/disk-io.ts';
import { asideName, exists, readState, setAside, syncFolder } from '../volume-folder-io.ts';
import { writeDurably, writeState } from '../volume-folder-io.ts';
import { copyFile, deviceLink, ifMissing, isCopy, metaFile } from './copy-record-io.ts';
import { openDevice, readRecord, recordFile } from './copy-record-io.ts';
import type { DrbdAccess } from './drbd-io.ts';
import type { CopyFiles } from './ports.ts';

const script = scriptFile(import.meta.url, 'copy.sh');

/** One sector, which is overwritten in place: a primary on a full disk must still be able to follow an order. */
const recordBytes = 512;

export interface CopyFilesOptions extends Pick<DrbdAccess, 'directory' | 'runDirectory' | 'run'> {
  readonly cgroupParent: string;
  /** The node's report of its volumes may have changed. */
  readonly onChange: () => void;
}

export function copyFiles(options: CopyFilesOptions): CopyFiles {
  const { directory, runDirectory, run, cgroupParent, onChange } = options;
  const at = (id: string, name = ''): string => join(directory, id, name);
  const inRun = (id: string, name: string): string => join(runDirectory, id, name);
  const ordersFile = join(runDirectory, 'orders.pb');
  const deviceOf = (id: string): string => `/dev/drbd${readText(inRun(id, 'minor')).trim()}`;
  const act = async (what: string, action: string, id: string, argument = ''): Promise<void> => {
    const argv = ['bash', '--norc', '-c', script, 'copy', action, at(id), deviceOf(id), argument];
    await run(what, argv);
  };
  const removeNames = async (id: string, names: readonly string[]): Promise<void> => {
    for (const name of names) await rm(at(id, name), { force: true });
    await syncFolder(at(id));
    onChange();
  };
  const unlink = async (id: string): Promise<void> => {
    const data = at(id, '_data');
    if (await isCopy(data))
      await whileUnmounted([data], () => removeNames(id, ['_data', 'state.json']));
  };
  const unwrap = async (id: string): Promise<void> => {
    // The record goes first: without it, the other files mean nothing.
    await removeNames(id, [recordFile, copyFile, metaFile, deviceLink]);
    await rm(join(runDirectory, id), { recursive: true, force: true });
  };
  return {
    async read(id) {
      const data = at(id, '_data');
      const copy = await lstat(at(id, copyFile)).catch(ifMissing);
      const state = (await lstat(data).catch(ifMissing))?.isFile()
        ? await readState(at(id))
        : undefined;
      return {
        held: copy && (await readRecord(at(id))),
        reservedBytes: Math.min(copy?.size ?? 0, (copy?.blocks ?? 0) * 512),
        dataEpoch: state?.phase === 'receiving' ? undefined : state?.epoch,
        isLinked: await isCopy(data),
        isOpen: (await openDevice(at(id))) !== undefined,
        isMounted: await isMounted(mountPointOf(data)),
      };
    },

    async store(id, held) {
      const text = JSON.stringify(held).padEnd(recordBytes);
      if (await exists(at(id, recordFile))) {
        await using file = await open(at(id, recordFile), 'r+');
        await file.write(text, 0);
        await file.datasync();
      } else await writeDurably(at(id), recordFile, text);
      onChange();
    },

    async create(id, sizeBytes) {
      await mkdir(directory, { recursive: true, mode: 0o700 });
      await mkdir(at(id), { recursive: true });
      await unwrap(id);
      await requireRoom(at(id, copyFile), sizeBytes);
      await act('creating the copy', 'create', id, String(sizeBytes));
    },

    wrap: (id) =>
      whileUnmounted([at(id, '_data')], async () => {
        const loops = await run('listing loop devices', [
          'losetup',
          '--associated',
          at(id, '_data'),
        ]);
        if (loops !== '')
          throw new ClusterError('UNAVAILABLE', 'a program still has files of the volume open');
        await unwrap(id);
        await link(at(id, '_data'), at(id, copyFile));
      }),

    async reserve(id, sizeBytes) {
      await requireRoom(at(id, copyFile), sizeBytes - (await lstat(at(id, copyFile))).size);
      await act('growing the copy', 'reserve', id, String(sizeBytes));
      onChange();
    },

    format: (id, filesystem) => formatDevice(deviceOf(id), filesystem, inRun(id, 'format')),

    async link(id, epoch) {
      const data = at(id, '_data');
      if (!(await isCopy(data))) {
        await setAside(at(id));
        await rmdir(data).catch(ifMissing);
        // Before the link: data without a state would count as current.
        await writeState(at(id), { epoch, phase: 'received', copy: '' });
        await link(at(id, copyFile), data);
      }
      await writeState(at(id), { epoch, phase: 'received', copy: '' });
      onChange();
    },

    unlink,
    unwrap,

    async open(id) {
      await symlink(inRun(id, 'device'), at(id, deviceLink)).catch(
        (error: NodeJS.ErrnoException) => {
          if (error.code !== 'EEXIST') throw error;
        },
      );
      await rm(inRun(id, 'device'), { force: true });
      await symlink(deviceOf(id), inRun(id, 'device'));
    },

    async close(id) {
      await rm(inRun(id, 'device'), { force: true });
      await act('unmounting the volume', 'close', id);
    },

    async killUsers(id) {
      await rm(inRun(id, 'device'), { force: true });
      await act("killing the volume's tasks", 'kill', id, cgroupParent);
    },

    async remove(id, isKept) {
      const aside = await asideName(at(id));
      await unlink(id);
      if (isKept) await rename(at(id, copyFile), at(id, aside));
      await unwrap(id);
      // It fails if the node has other data of the volume.
      await rmdir(at(id)).catch(() => undefined);
    },

    // Synchronous, so that they are written in order.
    saveOrders: (work) =>
      Promise.try(() => {
        mkdirSync(runDirectory, { recursive: true, mode: 0o700 });
        writeFileSync(`${ordersFile}.new`, WorkMirrors.encode(work));
        renameSync(`${ordersFile}.new`, ordersFile);
      }),

    loadOrders: () =>
      Promise.try(() => WorkMirrors.decode(readFileSync(ordersFile))).catch(ifMissing),
  };
}
