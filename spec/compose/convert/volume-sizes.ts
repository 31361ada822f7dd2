/** A volume's `x-tessera`: its size, snapshots and standby copy. */
import { stringify } from 'yaml';
import type { VolumeStorage } from '#proto';
import { plainName } from '../../service/settings/setting.ts';
import { requireValidStorage } from '../../validation/validate-volume.ts';
import { storageFields, storageInFile } from '../../volume-storage.ts';
import { parseYaml } from '../../yaml/yaml-value.ts';
import type { ComposeVolume } from '../model.ts';
import { volumeFields } from './backups.ts';
import { attribute, located } from './extension.ts';

export const allVolumeFields = [...volumeFields, ...storageFields];

/** Undefined = a folder. Docker's local driver takes the size from `driver_opts`. */
export function storageOf(
  key: string,
  volume: ComposeVolume | undefined,
): VolumeStorage | undefined {
  const [extension, size] = [volume?.[attribute], volume?.driver_opts?.['size']];
  if ((extension ?? size) === undefined) return undefined;
  const at = `volumes.${key}.${extension ? attribute : 'driver_opts'}`;
  return located(at, () => {
    const given = parseYaml(at, stringify(extension ?? {})).fields(allVolumeFields);
    const storage = storageInFile(
      (field) => given.get(field)?.text() ?? (field === 'size' ? size : undefined),
      plainName,
    );
    if (storage !== undefined) requireValidStorage(storage, plainName);
    return storage;
  });
}

/** The volume without these fields. */
export function withoutStorage(volume: ComposeVolume): ComposeVolume {
  const given = volume[attribute];
  if (typeof given !== 'object' || given === null) return volume;
  const others = Object.entries(given).filter(([field]) => !storageFields.includes(field));
  return { ...volume, [attribute]: others.length === 0 ? undefined : Object.fromEntries(others) };
}
