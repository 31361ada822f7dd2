/** The fields that say what a user or token may do. They mean what the flags of `tsctl` mean. */
import { Grant, Role, RoleNames } from '#proto';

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
export function grantsIn(form: GrantForm): Grant[] {
  const role = Role[form.role.toUpperCase() as keyof typeof Role];
  const patterns = role === Role.ADMIN ? [] : (form.stacks.match(/[^\s,]+/g) ?? []);
  const hasHostAccess = role === Role.DEPLOYER && form.hasHostAccess;
  return [...new Set(patterns.length === 0 ? [''] : patterns)].map((stackPattern) =>
    Grant.create({ role, stackPattern, hasHostAccess }),
  );
}

/** `isUpdate`: a flag that is left out would keep what the user has. */
export function grantFlags(form: GrantForm, isUpdate: boolean): string[] {
  const grants = grantsIn(form);
  const stacks = grants.flatMap(({ stackPattern }) =>
    stackPattern ? ['--stack', stackPattern] : [],
  );
  const isReset = isUpdate && form.role === 'deployer';
  return [
    '--role',
    form.role,
    ...(isUpdate && stacks.length === 0 ? ['--all-stacks'] : stacks),
    ...(grants[0]?.hasHostAccess ? ['--host-access'] : isReset ? ['--host-access=false'] : []),
  ];
}
