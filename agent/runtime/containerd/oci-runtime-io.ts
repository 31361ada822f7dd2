/**
 * Selects the OCI runtime that containerd's shim uses. crun starts containers several times as fast as runc; it is used if
 * it is installed and works on this host.
 */
import { accessSync, constants, readFileSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { ClusterError } from '#lib';

/** Search path for programs: the daemon's own PATH may be short. */
const programFolders = [
  '/usr/local/sbin',
  '/usr/local/bin',
  '/usr/sbin',
  '/usr/bin',
  '/sbin',
  '/bin',
];
const controlGroups = '/sys/fs/cgroup';

/**
 * `wanted`: a name, an absolute path, or empty for the default. Returns a path, or undefined for containerd's own default
 * (runc). FAILED_PRECONDITION if it is not installed.
 */
export function chooseOciRuntime(
  wanted: string,
  folders: readonly string[] = programFolders,
  groups: string = controlGroups,
): string | undefined {
  if (wanted === 'runc') return undefined;
  if (wanted === '') return canUseCrun(groups) ? findProgram('crun', folders) : undefined;
  const found = isAbsolute(wanted) ? whenExecutable(wanted) : findProgram(wanted, folders);
  if (found !== undefined) return found;
  throw new ClusterError(
    'FAILED_PRECONDITION',
    `--oci-runtime: program '${wanted}' not found on this host: install it, or omit the option`,
  );
}

/** crun refuses hosts with controllers in both cgroup v1 and v2. */
function canUseCrun(groups: string): boolean {
  try {
    return readFileSync(join(groups, 'unified/cgroup.controllers'), 'utf8').trim() === '';
  } catch {
    return true;
  }
}

/** The path of a program; undefined if it is not found. */
export const findProgram = (
  name: string,
  folders: readonly string[] = programFolders,
): string | undefined =>
  folders.map((folder) => join(folder, name)).find((path) => whenExecutable(path) !== undefined);

function whenExecutable(path: string): string | undefined {
  try {
    accessSync(path, constants.X_OK);
    return path;
  } catch {
    return undefined;
  }
}
