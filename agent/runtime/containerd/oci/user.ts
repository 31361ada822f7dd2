/** Resolves a container's user: `user[:group]` by name or number, with the image's own files. Pure. */
import { ClusterError } from '#lib';
import type { OciUser } from './oci-types.ts';

/** The image's /etc/passwd and /etc/group; empty if missing. */
export interface UserFiles {
  readonly passwd: string;
  readonly group: string;
}

const idMax = 2 ** 31 - 1;

interface PasswdEntry {
  readonly name: string;
  readonly uid: number;
  readonly gid: number;
}
interface GroupEntry {
  readonly name: string;
  readonly gid: number;
  readonly members: readonly string[];
}

function lines(text: string): readonly (readonly string[])[] {
  return text
    .split('\n')
    .filter((line) => line !== '' && !line.startsWith('#'))
    .map((line) => line.split(':'));
}

function parsePasswd(text: string): readonly PasswdEntry[] {
  return lines(text).flatMap(([name = '', , uid = '', gid = '']) =>
    name !== '' && /^\d+$/.test(uid) && /^\d+$/.test(gid)
      ? [{ name, uid: Number(uid), gid: Number(gid) }]
      : [],
  );
}

function parseGroup(text: string): readonly GroupEntry[] {
  return lines(text).flatMap(([name = '', , gid = '', members = '']) =>
    name !== '' && /^\d+$/.test(gid)
      ? [{ name, gid: Number(gid), members: members.trim().split(',') }]
      : [],
  );
}

function asNumber(text: string): number | undefined {
  if (!/^\d+$/.test(text)) return undefined;
  const value = Number(text);
  if (value > idMax)
    throw new ClusterError('INVALID_SPEC', `user or group id ${text} is above ${idMax}`);
  return value;
}

function groupId(text: string, groups: readonly GroupEntry[]): number {
  const id = groups.find((group) => group.name === text)?.gid ?? asNumber(text);
  if (id !== undefined) return id;
  throw new ClusterError(
    'INVALID_SPEC',
    `unable to find group ${text}: no matching entries in the image's /etc/group`,
  );
}

/**
 * `user` empty = root. A user in /etc/passwd gets its own groups unless a group is specified; `extraGroups` are
 * added. INVALID_SPEC for a name that the image does not have.
 */
export function resolveUser(
  user: string,
  extraGroups: readonly string[],
  files: UserFiles,
): OciUser {
  const groups = parseGroup(files.group);
  const [userText = '', groupText] = user.split(':', 2);
  const wanted = userText === '' ? '0' : userText;
  const users = parsePasswd(files.passwd);
  const number = asNumber(wanted);
  const entry = users.find((one) => one.name === wanted) ?? users.find((one) => one.uid === number);
  const uid = entry?.uid ?? number;
  if (uid === undefined)
    throw new ClusterError(
      'INVALID_SPEC',
      `unable to find user ${wanted}: no matching entries in the image's /etc/passwd`,
    );
  const isGroupNamed = groupText !== undefined && groupText !== '';
  const gid = isGroupNamed ? groupId(groupText, groups) : (entry?.gid ?? 0);
  const memberships = isGroupNamed
    ? []
    : groups.filter((group) => entry !== undefined && group.members.includes(entry.name));
  const additional = [
    ...memberships.map((group) => group.gid),
    ...extraGroups.map((name) => groupId(name, groups)),
  ];
  // Includes the primary group, so that a process that changes its group keeps access to its files.
  return { uid, gid, additionalGids: [...new Set([gid, ...additional])] };
}

/** The OCI runtime sets HOME from /etc/passwd. For a user who is not in it, runc sets `/`, and crun nothing. */
export function withHome(env: readonly string[], uid: number, files: UserFiles): readonly string[] {
  const isKnown = parsePasswd(files.passwd).some((one) => one.uid === uid);
  return isKnown || env.some((one) => one.startsWith('HOME=')) ? env : [...env, 'HOME=/'];
}
