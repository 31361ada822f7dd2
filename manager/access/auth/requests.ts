/** Checks of requests for users and tokens. Pure. */
import { ClusterError } from '#lib';
import type { Ms } from '#lib';
import { Credential, Grant, Role } from '#proto';
import { quoted } from '#spec/validation';
import { covers } from './grants.ts';
import { expiryOf } from './subject.ts';

const grantCountMax = 64;
const nameSyntax = /^[a-zA-Z0-9][\w.@+-]{0,127}$/;
const patternSyntax = /^[\w.*-]{1,128}$/;

const invalid = (message: string): ClusterError => new ClusterError('INVALID_ARGUMENT', message);

export function requireName(what: 'user' | 'token', name: string): void {
  if (!nameSyntax.test(name))
    throw invalid(
      `${what} name ${quoted(name)} is not valid: use 1 to 128 of a-z, A-Z, 0-9 and '_.@+-', starting with a letter or digit`,
    );
  if (name.toLowerCase() === 'root')
    throw invalid(`the name ${name} stands for root on a manager: choose another one`);
}

/** The grants as they are stored. INVALID_ARGUMENT; PERMISSION_DENIED if they exceed `held`, those of the caller. */
export function checkedGrants(grants: readonly Grant[], held: readonly Grant[]): readonly Grant[] {
  if (grants.length === 0 || grants.length > grantCountMax)
    throw invalid(`expected 1 to ${grantCountMax} grants, got ${grants.length}`);
  return grants.map(({ role, stackPattern, hasHostAccess }) => {
    if (role < Role.VIEWER || role > Role.ADMIN)
      throw invalid('role: use viewer, operator, deployer or admin');
    if (stackPattern !== '' && !patternSyntax.test(stackPattern))
      throw invalid(
        `stack pattern ${quoted(stackPattern)} is not valid: use the name of a stack, with * for any text`,
      );
    if (role === Role.ADMIN && stackPattern !== '')
      throw invalid('the role admin cannot be limited to stacks: use the role deployer');
    if (hasHostAccess && role < Role.DEPLOYER)
      throw invalid('host access needs the role deployer: lower roles cannot change what runs');
    const grant = Grant.create({
      role,
      stackPattern,
      hasHostAccess: hasHostAccess || role === Role.ADMIN,
    });
    if (held.some((own) => covers(own, grant))) return grant;
    throw new ClusterError(
      'PERMISSION_DENIED',
      "you cannot grant more than you hold: 'tsctl auth whoami' shows your role and stacks",
    );
  });
}

/** `lifeMs`, or the default for 0. INVALID_ARGUMENT. */
export function checkedLife(
  lifeMs: Ms,
  days: { readonly default: number; readonly max: number },
): Ms {
  const dayMs = 24 * 60 * 60 * 1000;
  if (lifeMs > days.max * dayMs) throw invalid(`the expiry can be at most ${days.max} days away`);
  return lifeMs === 0 ? days.default * dayMs : lifeMs;
}

/** What the API returns: only fields that are known to be public. */
export function redactCredential(stored: Credential): Credential {
  const { id, meta, kind, name, userId, grants, issuedAtMs } = stored;
  const expiresAtMs = expiryOf(stored);
  return Credential.create({ id, meta, kind, name, userId, grants, expiresAtMs, issuedAtMs });
}

/** The one with this id or name, or else with this id prefix. NOT_FOUND, AMBIGUOUS_NAME. */
export function findAmong<T extends { readonly id: string; readonly name: string }>(
  what: 'user' | 'device' | 'token',
  all: Iterable<T>,
  ref: string,
  listCommand: string,
): T {
  const list = ref === '' ? [] : [...all];
  const exact = list.filter(
    ({ id, name }) => id === ref || name.toLowerCase() === ref.toLowerCase(),
  );
  // A shorter prefix could be a name that no longer exists, and would revoke somebody else.
  const [found, other] =
    exact.length > 0 || ref.length < 6 ? exact : list.filter(({ id }) => id.startsWith(ref));
  const advice = `see 'tsctl ${listCommand}'`;
  if (found === undefined)
    throw new ClusterError('NOT_FOUND', `${what} ${quoted(ref)} not found: ${advice}`);
  if (other !== undefined)
    throw new ClusterError(
      'AMBIGUOUS_NAME',
      `${what} ${quoted(ref)} is ambiguous: use an ID, ${advice}`,
    );
  return found;
}
