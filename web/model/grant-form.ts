/** The fields that say what a user or token may do. They mean what the flags of `tsctl` mean. */
import { Role, RoleNames } from '#proto';
import type { Grant } from '#proto';
import type { GrantOptions } from '#spec/grants';

export interface GrantForm {
  readonly role: string;
  /** Patterns, separated by commas or spaces; empty = the whole cluster. */
  readonly stacks: string;
  readonly hasHostAccess: boolean;
}

export function formOf(grants: readonly Grant[]): GrantForm {
  const { role = Role.VIEWER, hasHostAccess = false } = grants[0] ?? {};
  const patterns = grants.map(({ stackPattern }) => stackPattern);
  return {
    role: (RoleNames[role || Role.VIEWER] ?? '').toLowerCase(),
    stacks: patterns.includes('') ? '' : patterns.join(', '),
    hasHostAccess: hasHostAccess && role === Role.DEPLOYER,
  };
}

/** Fields that the role does not have are ignored, as the form hides them. */
export function optionsOf({
  role,
  stacks,
  hasHostAccess,
}: GrantForm): Required<Pick<GrantOptions, 'role' | 'hostAccess'>> & GrantOptions {
  const stack = role === 'admin' ? [] : stacks.split(/[\s,]+/).filter((one) => one !== '');
  return {
    role,
    hostAccess: role === 'deployer' && hasHostAccess,
    ...(stack.length > 0 ? { stack } : { allStacks: true }),
  };
}

/** `isUpdate`: a flag that is left out would keep what the user has. */
export function grantFlags(form: GrantForm, isUpdate: boolean): string[] {
  const { role, stack = [], hostAccess } = optionsOf(form);
  const isReset = isUpdate && role === 'deployer';
  return [
    ...['--role', role],
    ...stack.flatMap((pattern) => ['--stack', pattern]),
    ...(isUpdate && stack.length === 0 ? ['--all-stacks'] : []),
    ...(hostAccess ? ['--host-access'] : isReset ? ['--host-access=false'] : []),
  ];
}
