/** The checks of `tsctl doctor host` for volumes with a size. */
import { humanMemory } from '#lib';
import { HostCheck } from '#proto';
import { roomForDisks } from '../disk-space-io.ts';
import { whyNoMirrors } from '../mirror/mirror-check-io.ts';
import { filesystems, unsupportedFilesystems } from './disk-io.ts';

/** What a host lacks is only a note, since it gets no such volumes. `directory`: that of the volumes. */
export async function checkDisks(directory: string): Promise<HostCheck> {
  const unsupported = await unsupportedFilesystems();
  const usable = filesystems.filter((name) => !(name in unsupported));
  const lacks = [...new Set(Object.values(unsupported))];
  const room = `${usable.join(', ')}; room for ${humanMemory(await roomForDisks(directory))}`;
  return HostCheck.create({
    name: 'sized-volumes',
    result: lacks.length === 0 ? 'ok' : 'note',
    detail: [...(usable.length > 0 ? [room] : []), ...lacks].join('; '),
  });
}

/** Likewise for volumes with two copies. */
export async function checkMirrors(): Promise<HostCheck> {
  const lack = await whyNoMirrors();
  return HostCheck.create({
    name: 'two-copies',
    result: lack === undefined ? 'ok' : 'note',
    detail: lack ?? 'DRBD 8.4',
  });
}
