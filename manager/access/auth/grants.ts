/** Compares grants. Pure. */
import { Grant, Role } from '#proto';
import { matchesStack } from '#spec/stack-label';

export const adminGrant: Grant = Grant.create({ role: Role.ADMIN, hasHostAccess: true });

/** The highest role in a stack; '' stands for objects outside stacks. */
export function roleIn(grants: readonly Grant[], stack: string): Role {
  let highest: Role = Role.NONE;
  for (const { role, stackPattern } of grants)
    if (role > highest && matchesStack(stackPattern, stack)) highest = role;
  return highest;
}

/** Whether `held` allows everything that `wanted` does. A `*` in the wanted pattern is matched only by a `*`. */
export function covers(held: Grant, wanted: Grant): boolean {
  return (
    held.role >= wanted.role &&
    (held.hasHostAccess || !wanted.hasHostAccess) &&
    matchesStack(held.stackPattern, wanted.stackPattern)
  );
}

/** What both lists allow. Patterns that only overlap, such as `a*` and `*b`, give nothing. */
export function commonGrants(grants: readonly Grant[], limits: readonly Grant[]): readonly Grant[] {
  return grants.flatMap((grant) => {
    if (limits.some((limit) => covers(limit, grant))) return [grant];
    return limits.flatMap((limit) => {
      const [a, b] = [grant.stackPattern, limit.stackPattern];
      if (!matchesStack(a, b) && !matchesStack(b, a)) return [];
      return Grant.create({
        role: grant.role < limit.role ? grant.role : limit.role,
        stackPattern: matchesStack(a, b) ? b : a,
        hasHostAccess: grant.hasHostAccess && limit.hasHostAccess,
      });
    });
  });
}
