/** Scratch volumes, subpaths, and the group of a task's volumes. */
import { MountKind } from '#proto';
import type { Mount, TaskSpec } from '#proto';
import { limits } from '../../limits.ts';
import { byteLength, invalid, quoted } from '../invalid.ts';
import { volumeNamePattern } from '../validate-volume.ts';

/** The kernel's limit for one part of a path. */
const nameBytesMax = 255;

export function validateSubpath(at: string, { kind, source, target, subpath, file }: Mount): void {
  if (subpath === '') return;
  const wrong = (why: string): Error =>
    invalid(`${at}.subpath`, `--mount ${quoted(target)}: volume-subpath ${why}`);
  if (kind === MountKind.TMPFS || source === '' || file !== '')
    throw wrong('requires a named volume, a scratch volume or a bind mount');
  const parts = subpath.split('/');
  if (subpath.includes('\0') || parts.some((part) => ['', '.', '..'].includes(part)))
    throw wrong(`is ${quoted(subpath)}: use a relative path without '.' and '..', such as a/b`);
  const isLong = parts.some((part) => byteLength(part) > nameBytesMax);
  if (isLong || byteLength(subpath) > limits.pathLengthMax)
    throw wrong(
      `is too long: use at most ${limits.pathLengthMax} bytes, and ${nameBytesMax} for each part`,
    );
}

export function validateScratch(at: string, mount: Mount): void {
  const wrong = (why: string): Error => invalid(at, `--mount ${quoted(mount.target)}: ${why}`);
  if (mount.kind !== MountKind.SCRATCH) {
    if (mount.isInMemory) throw wrong('medium=memory requires type=scratch');
    return;
  }
  if (!volumeNamePattern.test(mount.source))
    throw wrong('name the scratch volume with source=NAME: use letters, digits, _ . -');
  if (mount.tmpfsMode !== 0) throw wrong('tmpfs-mode requires type=tmpfs');
  if (mount.tmpfsSizeBytes !== 0 && !mount.isInMemory)
    throw wrong('the size of a scratch volume on disk cannot be limited: add medium=memory');
}

export function validateTaskMounts(at: string, task: TaskSpec): void {
  const first = new Map<string, Mount>();
  for (const { mounts } of [...task.initContainers, ...task.containers])
    for (const mount of mounts.filter(({ kind }) => kind === MountKind.SCRATCH)) {
      const other = first.get(mount.source) ?? mount;
      if (other.isInMemory !== mount.isInMemory || other.tmpfsSizeBytes !== mount.tmpfsSizeBytes)
        throw invalid(
          `${at}.containers.mounts`,
          `the mounts of scratch volume ${quoted(mount.source)} at ${quoted(other.target)} and ${quoted(mount.target)} differ in medium or size: give both the same`,
        );
      first.set(mount.source, other);
    }
}
