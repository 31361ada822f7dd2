/** What grants allow according to the method table, and refusals that say which role would do. */
import { ClusterError } from '#lib';
import { Role } from '#proto';
import type { Grant } from '#proto';
import { stackLabel } from '#spec/stack-label';
import { roleIn } from '../auth/grants.ts';
import type { Subject } from '../auth/subject.ts';
import { methods } from '../methods.ts';
import type { MethodDefinition } from '../methods.ts';

export type Permission = Pick<MethodDefinition, 'resource' | 'verb' | 'role' | 'isClusterWide'>;

export const roles: Readonly<Record<Permission['role'], Role>> = {
  anyone: Role.NONE,
  viewer: Role.VIEWER,
  operator: Role.OPERATOR,
  deployer: Role.DEPLOYER,
  admin: Role.ADMIN,
};

/** Any change of a service other than its replicas and a restart. */
export const specUpdate: Permission = { ...methods.updateService, role: 'deployer' };

/** What `tsctl auth can-i` and the manual list: the methods that clients call, with UpdateService in its three uses. */
export const permissions: readonly Permission[] = Object.values(methods).flatMap((one) => {
  if (one === methods.openExec) return [];
  if (one !== methods.updateService) return [one];
  return [{ ...one, verb: 'scale' }, { ...one, verb: 'restart' }, specUpdate];
});

/** Without `stack`: in at least one stack. */
export function isPermitted({ grants }: Subject, permission: Permission, stack?: string): boolean {
  const needed = roles[permission.role];
  const where = isForCluster(permission) ? '' : stack;
  if (where !== undefined) return roleIn(grants, where) >= needed;
  return needed === Role.NONE || grants.some(({ role }) => role >= needed);
}

const isForCluster = ({ role, isClusterWide }: Permission): boolean =>
  isClusterWide === true || role === 'admin';

function grantText({ role, stackPattern }: Grant): string {
  const name = Object.entries(roles).find(([, one]) => one === role)?.[0] ?? 'unknown';
  return stackPattern === '' ? name : `${name} for stack ${stackPattern}`;
}

function placeText(permission: Permission, stack: string | undefined): string {
  if (permission.role === 'admin') return '';
  if (isForCluster(permission)) return ' for the whole cluster';
  if (stack === undefined) return '';
  return stack === ''
    ? ' for the whole cluster, as the object is in no stack'
    : ` for stack ${stack}`;
}

export function refusalOf(subject: Subject, permission: Permission, stack?: string): ClusterError {
  const { kind, name, grants } = subject;
  const { resource, verb, role } = permission;
  const held = grants.length === 0 ? 'no role' : grants.map(grantText).join(', ');
  return new ClusterError(
    'PERMISSION_DENIED',
    `permission denied: '${verb} ${resource}' needs the role ${role}${placeText(permission, stack)};` +
      ` ${kind} ${name} has ${held}: ask an admin of the cluster`,
    { details: { role, ...(stack ? { stack } : {}) } },
  );
}

/** For a new object without a stack label, if the caller may create it only in stacks. */
export function missingStackLabel(
  { kind, name, grants }: Subject,
  type: string,
  object: string,
): ClusterError {
  const deployed = grants.filter(({ role }) => role >= Role.DEPLOYER);
  const prefixes = [...object.matchAll(/_/g)].map(({ index }) => object.slice(0, index));
  const patterns = [...new Set(deployed.map(({ stackPattern }) => stackPattern))];
  const [only = '*'] = patterns.length === 1 ? patterns : [];
  const fitting = prefixes.find((prefix) => roleIn(deployed, prefix) > Role.NONE);
  const stack = fitting ?? (only.includes('*') ? 'STACK' : only);
  const rename = fitting === undefined ? `, and use a name that begins with ${stack}_` : '';
  return new ClusterError(
    'PERMISSION_DENIED',
    `permission denied: ${type} ${object} would be in no stack, and ${kind} ${name} has ${deployed.map(grantText).join(', ')}:` +
      ` add --label ${stackLabel}=${stack}${rename}`,
    { details: { role: 'deployer' } },
  );
}
