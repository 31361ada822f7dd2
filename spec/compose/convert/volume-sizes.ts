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

/** Undefined = a folder. */
export function storageOf(
  key: string,
  volume: ComposeVolume | undefined,
): VolumeStorage | undefined {
  const extension = volume?.[attribute];
  if (extension === undefined || extension === null) return undefined;
  const at = `volumes.${key}.${attribute}`;
  return located(at, allVolumeFields, plainName, () => {
    const given = parseYaml(at, stringify(extension)).fields(allVolumeFields);
    const storage = storageInFile((field) => given.get(field)?.text(), plainName);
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
