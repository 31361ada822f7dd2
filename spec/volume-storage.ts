/** The settings of a volume with a size, as flags and `x-tessera` give them. */
import { UsageError } from '#lib';
import { VolumeStorage } from '#proto';
import { shortDuration } from './units.ts';
import { parseDuration } from './scalars/duration.ts';
import { parseInteger } from './scalars/integer.ts';
import { parseBytes } from './scalars/bytes.ts';
import { parseBoolean } from './scalars/key-value.ts';
import type { NameOf } from './service/settings/setting.ts';

export interface StorageOptions {
  readonly size?: string | undefined;
  readonly filesystem?: string | undefined;
  readonly snapshotEvery?: string | undefined;
  readonly snapshotKeep?: string | undefined;
  readonly deploymentSnapshots?: boolean | undefined;
  readonly standbyEvery?: string | undefined;
  readonly copies?: string | undefined;
  readonly compareEvery?: string | undefined;
  readonly access?: string | undefined;
}

export const snapshotKeepDefault = 24;
export const snapshotKeepMax = 200;

/** Disks consist of whole blocks. */
export const roundedSize = (bytes: number): number => Math.ceil(bytes / 2 ** 20) * 2 ** 20;

/** The settings after the options are applied to `present`; undefined = a folder. */
export function volumeStorage(
  options: StorageOptions,
  present: VolumeStorage | undefined,
  nameOf: NameOf,
): VolumeStorage | undefined {
  const { size, filesystem, snapshotEvery, snapshotKeep, deploymentSnapshots, standbyEvery } =
    options;
  const others = [filesystem, snapshotEvery, snapshotKeep, deploymentSnapshots, standbyEvery];
  const { copies, compareEvery } = options;
  const isAlone =
    [...others, compareEvery].every((value) => value === undefined || value === 'none') &&
    (copies ?? '1') === '1';
  if (options.access === 'many' && (size === 'none' || (size ?? present) === undefined))
    throw new UsageError(
      `${nameOf('access')} many needs a volume with a size: add ${nameOf('size')}, such as 10G`,
    );
  if (!['one', 'many', undefined].includes(options.access))
    throw new UsageError(`${nameOf('access')} '${options.access}': use one or many`);
  if (size === 'none' && isAlone) return undefined;
  if (size === undefined && present === undefined) {
    if (isAlone) return undefined;
    throw new UsageError(
      `a file system, snapshots and copies need a volume with a size: add ${nameOf('size')}, such as 10G`,
    );
  }
  const periodOf = (name: string, text: string): number => {
    const periodMs = text === 'none' ? 0 : parseDuration(nameOf(name), text);
    if (periodMs > 0 || text === 'none') return periodMs;
    throw new UsageError(`${nameOf(name)} '${text}': use a duration, or none`);
  };
  const next = { ...VolumeStorage.create(present) };
  if (size !== undefined) next.sizeBytes = roundedSize(parseBytes(nameOf('size'), size));
  if (filesystem !== undefined) next.filesystem = filesystem;
  if (snapshotEvery !== undefined)
    next.snapshotPeriodMs = periodOf('snapshot-every', snapshotEvery);
  if (snapshotKeep !== undefined)
    next.snapshotKeep = parseInteger(nameOf('snapshot-keep'), snapshotKeep, 1, snapshotKeepMax);
  if (next.snapshotPeriodMs === 0 && snapshotKeep !== undefined)
    throw new UsageError(`${nameOf('snapshot-keep')} needs ${nameOf('snapshot-every')}`);
  next.snapshotKeep = next.snapshotPeriodMs === 0 ? 0 : next.snapshotKeep || snapshotKeepDefault;
  if (deploymentSnapshots !== undefined) next.skipsDeploymentSnapshots = !deploymentSnapshots;
  if (standbyEvery !== undefined) next.standbyPeriodMs = periodOf('standby-every', standbyEvery);
  if (copies !== undefined) next.copies = parseInteger(nameOf('copies'), copies, 1, 2);
  if (compareEvery !== undefined) next.comparePeriodMs = periodOf('compare-every', compareEvery);
  if (options.access !== undefined) next.access = options.access;
  return next;
}

/** The names of the options in files. */
export const storageFields: readonly string[] = [
  'size',
  'filesystem',
  'snapshot-every',
  'snapshot-keep',
  'deployment-snapshots',
  'standby-every',
  'copies',
  'compare-every',
  'access',
];

/**
 * The settings that a file gives; undefined = a folder. `textOf`: the value of one of `storageFields`, where an empty
 * one, as from a variable that is not set, counts as none given.
 */
export function storageInFile(
  textOf: (field: string) => string | undefined,
  nameOf: NameOf,
): VolumeStorage | undefined {
  const [
    size,
    filesystem,
    snapshotEvery,
    snapshotKeep,
    snapshots,
    standbyEvery,
    copies,
    compareEvery,
  ] = storageFields.map((field) => textOf(field) || undefined);
  const deploymentSnapshots =
    snapshots === undefined ? undefined : parseBoolean(nameOf('deployment-snapshots'), snapshots);
  const options = {
    size,
    filesystem,
    snapshotEvery,
    snapshotKeep,
    standbyEvery,
    copies,
    compareEvery,
  };
  const storage = volumeStorage(
    { ...options, deploymentSnapshots, access: textOf('access') || undefined },
    undefined,
    nameOf,
  );
  const resetFields = [
    ...(snapshotEvery === 'none' ? ['snapshot-every'] : []),
    ...(deploymentSnapshots === true ? ['deployment-snapshots'] : []),
    ...(standbyEvery === 'none' ? ['standby-every'] : []),
  ];
  return storage && { ...storage, resetFields };
}

/** As a volume or a mount has them. */
export const withoutResets = (storage: VolumeStorage | undefined): VolumeStorage | undefined =>
  storage && { ...storage, resetFields: [] };

/** The reverse of `storageInFile`, without the fields that have their default. */
export function fieldsOfStorage(
  storage: VolumeStorage | undefined,
): Readonly<Record<string, string>> {
  if (storage === undefined) return {};
  const { sizeBytes, filesystem, snapshotPeriodMs, snapshotKeep, standbyPeriodMs } = storage;
  const { copies, comparePeriodMs } = storage;
  return {
    size: sizeBytes % 2 ** 30 === 0 ? `${sizeBytes / 2 ** 30}G` : `${sizeBytes / 2 ** 20}M`,
    ...(filesystem !== '' && { filesystem }),
    ...(snapshotPeriodMs > 0 && {
      'snapshot-every': shortDuration(snapshotPeriodMs),
      'snapshot-keep': String(snapshotKeep),
    }),
    ...(storage.skipsDeploymentSnapshots && { 'deployment-snapshots': 'false' }),
    ...(standbyPeriodMs > 0 && { 'standby-every': shortDuration(standbyPeriodMs) }),
    ...(storage.access !== '' && { access: storage.access }),
    ...(copies > 0 && { copies: String(copies) }),
    ...(comparePeriodMs !== undefined && {
      'compare-every': comparePeriodMs === 0 ? 'none' : shortDuration(comparePeriodMs),
    }),
  };
}
