import { ClusterError, UsageError, humanMemory } from '#lib';
import { VolumeSpec } from '#proto';
import type { VolumeBackupPolicy, VolumeStorage } from '#proto';
import { parseStoreUrl } from './store-url.ts';
import { invalid, quoted, requireDuration, requireRange } from './invalid.ts';
import { limits } from '../limits.ts';
import { roundedSize, snapshotKeepMax, storageFields } from '../volume-storage.ts';
import type { NameOf } from '../service/settings/setting.ts';
import { validateLabels } from './validate-labels.ts';
import { requireUnredacted } from './unredacted.ts';

export const volumeNamePattern = /^[a-zA-Z0-9][a-zA-Z0-9_.-]{0,127}$/;

const backupPeriodMsMin = 60_000;
const backupsMax = 10_000;

/** File systems that a node mounts itself, and that need no local device. */
const mountTypes = ['none', 'bind', 'nfs', 'nfs4', 'tmpfs'];

/** The options of docker's local driver: type, o and device. */
function validateOptions(options: Readonly<Record<string, string>>): void {
  const field = 'spec.options';
  for (const [key, value] of Object.entries(options)) {
    if (!['type', 'o', 'device'].includes(key))
      throw invalid(field, `unknown --opt ${quoted(key)}: use type, o and device`);
    if (value.length > limits.pathLengthMax || /\p{Cc}/u.test(value))
      throw invalid(field, `invalid --opt ${key}: use at most ${limits.pathLengthMax} characters`);
  }
  if (Object.keys(options).length === 0) return;
  const { type = 'none', o = '', device = '' } = options;
  if (!mountTypes.includes(type))
    throw invalid(
      field,
      `--opt type=${quoted(type)} is not supported: use nfs, tmpfs, or none with o=bind; mount other file systems on the nodes and bind them`,
    );
  const isBind =
    type === 'bind' || o.split(',').some((word) => word === 'bind' || word === 'rbind');
  if (type === 'none' && !isBind)
    throw invalid(field, '--opt type=none requires --opt o=bind and --opt device=/PATH');
  if (isBind && !/^\/(?!.*(?:^|\/)\.\.(?:\/|$))/.test(device))
    throw invalid(field, `--opt device=${quoted(device)} is not an absolute path`);
  if (type.startsWith('nfs') && !/^[^/]*:\//.test(device))
    throw invalid(
      field,
      `--opt device=${quoted(device)}: use :/PATH with o=addr=SERVER, or SERVER:/PATH`,
    );
}

const commandLengthMax = 8_192;
const commandTimeoutMsMax = 86_400_000;

function validateBackupMethod(policy: VolumeBackupPolicy): void {
  const field = 'spec.backup';
  const { format, passwordSecret, checkPeriodMs, command, commandTimeoutMs } = policy;
  if (!['', 'restic'].includes(format))
    throw invalid(
      field,
      `--backup-format ${quoted(format)}: use restic, or leave it empty for tar`,
    );
  if (format === '' ? passwordSecret !== '' || checkPeriodMs !== 0 : passwordSecret === '')
    throw invalid(field, 'restic needs --backup-password-secret, and tar has no password or check');
  if (checkPeriodMs !== 0)
    requireDuration(
      field,
      '--backup-check-every',
      checkPeriodMs,
      backupPeriodMsMin,
      limits.durationMsMax,
    );
  if (command === '') return;
  requireUnredacted('spec.backup.command', command);
  if (command.length > commandLengthMax || command.includes('\0'))
    throw invalid(field, `--backup-command: use at most ${commandLengthMax} characters of text`);
  requireDuration(field, '--backup-command-timeout', commandTimeoutMs, 1_000, commandTimeoutMsMax);
}

function validateBackup({ periodMs, keep, directory, url }: VolumeBackupPolicy): void {
  const field = 'spec.backup';
  requireDuration(field, '--backup-every', periodMs, backupPeriodMsMin, limits.durationMsMax);
  requireRange(field, '--backup-keep', keep, 1, backupsMax);
  if (url !== '') {
    if (parseStoreUrl(url).path.endsWith('.tar'))
      throw invalid(field, `--backup-to ${quoted(url)}: use a directory, e.g. s3://BUCKET/FOLDER`);
    return;
  }
  if (!/^\/(?!.*(?:^|\/)\.\.(?:\/|$))./.test(directory) || directory.length > limits.pathLengthMax)
    throw invalid(field, `--backup-to ${quoted(directory)}: use NODE:/PATH`);
}

/** btrfs needs about 100 MiB for itself. ext4, which most hosts have, has no larger files than 16 TiB. */
export const sizeBytesMin = 256 * 2 ** 20;
const sizeBytesMax = 2 ** 44 - 2 ** 20;
const snapshotPeriodMsMin = 60_000;
const standbyPeriodMsMin = 1_000;
const comparePeriodMsMin = 60_000;

export function validateStorage(field: string, storage: VolumeStorage): void {
  const { sizeBytes, filesystem, snapshotPeriodMs, snapshotKeep, standbyPeriodMs } = storage;
  if (sizeBytes < sizeBytesMin || sizeBytes > sizeBytesMax || sizeBytes !== roundedSize(sizeBytes))
    throw invalid(field, `--size ${humanMemory(sizeBytes)}: use whole MiB, from 256M to below 16T`);
  if (!['', 'btrfs', 'ext4'].includes(filesystem))
    throw invalid(field, `--filesystem ${quoted(filesystem)}: use btrfs or ext4`);
  if (filesystem === 'ext4' && snapshotPeriodMs + standbyPeriodMs > 0)
    throw invalid(field, 'ext4 has no snapshots: --snapshot-every and --standby-every need btrfs');
  if (!['', 'one', 'many'].includes(storage.access))
    throw invalid(field, `--access ${quoted(storage.access)}: use one or many`);
  if (filesystem === 'ext4' && storage.access === 'many')
    throw invalid(field, '--access many needs btrfs, whose backups do not have to pause the tasks');
  const { resetFields } = storage;
  if (resetFields.length > 3 || resetFields.some((one) => !storageFields.includes(one)))
    throw invalid(field, 'reset_fields: use snapshot-every, deployment-snapshots or standby-every');
  const { durationMsMax } = limits;
  if (snapshotPeriodMs !== 0) {
    requireDuration(
      field,
      '--snapshot-every',
      snapshotPeriodMs,
      snapshotPeriodMsMin,
      durationMsMax,
    );
    requireRange(field, '--snapshot-keep', snapshotKeep, 1, snapshotKeepMax);
  }
  if (standbyPeriodMs !== 0)
    requireDuration(field, '--standby-every', standbyPeriodMs, standbyPeriodMsMin, durationMsMax);
  const { copies, comparePeriodMs = 0 } = storage;
  if (copies !== 0) requireRange(field, '--copies', copies, 1, 2);
  if (comparePeriodMs !== 0)
    requireDuration(field, '--compare-every', comparePeriodMs, comparePeriodMsMin, durationMsMax);
}

/** The same as a UsageError, with the names that the settings have in a file. */
export function requireValidStorage(storage: VolumeStorage, nameOf: NameOf): void {
  try {
    validateStorage('storage', storage);
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    throw new UsageError(
      error.message.replaceAll(/--([a-z-]+)/g, (_, name: string) => nameOf(name)),
    );
  }
}

/** INVALID_SPEC for the first invalid field. */
export function checkedVolumeSpec(spec: VolumeSpec | undefined): VolumeSpec {
  const given = VolumeSpec.create(spec);
  const { name, labels, options } = given;
  if (!volumeNamePattern.test(name))
    throw invalid(
      'spec.name',
      `invalid volume name ${quoted(name)}: use letters, digits, _ . -, at most 128 characters`,
    );
  validateLabels('spec.labels', '--label', labels);
  const driver = given.driver || 'local';
  if (driver !== 'local')
    throw invalid('spec.driver', `volume driver ${quoted(driver)} is not supported: use local`);
  requireUnredacted('spec.options', Object.values(options));
  validateOptions(options);
  if (given.backup !== undefined) {
    if (Object.keys(options).length > 0)
      throw invalid('spec.backup', '--backup-every cannot be combined with --opt');
    validateBackup(given.backup);
    validateBackupMethod(given.backup);
  }
  if (given.storage !== undefined) {
    if (Object.keys(options).length > 0)
      throw invalid('spec.storage', '--size cannot be combined with --opt');
    validateStorage('spec.storage', given.storage);
    if (given.storage.access === 'many' && given.backup?.command)
      throw invalid('spec.backup', '--backup-command cannot be combined with --access many');
  }
  return { ...given, driver };
}
