/** The flags that say what a user or token may do. */
import type { Command } from 'commander';
import { UsageError } from '#lib';
import { Grant, Role } from '#proto';
import { parseChoice } from '#spec/scalars/choice';
import { collect } from '../flags/shared-flags.ts';

export interface GrantOptions {
  readonly role?: string;
  readonly stack?: readonly string[];
  readonly hostAccess?: boolean;
  readonly allStacks?: boolean;
}

const roles = {
  viewer: Role.VIEWER,
  operator: Role.OPERATOR,
  deployer: Role.DEPLOYER,
  admin: Role.ADMIN,
} as const;

export function addGrantFlags(command: Command): Command {
  return command
    .option('--role <role>', 'role: viewer, operator, deployer or admin')
    .option(
      '--stack <pattern>',
      "limit the role to these stacks; '*' matches any text (repeatable)",
      collect,
    )
    .option('--host-access', 'let a deployer use settings that amount to root on a node');
}

/** The grants that the flags describe. What they leave open is taken from `present`. */
export function grantsOf(options: GrantOptions, present: readonly Grant[] = []): readonly Grant[] {
  const role = options.role === undefined ? undefined : parseChoice('--role', options.role, roles);
  const [first = Grant.create()] = present;
  if (role === undefined && present.length === 0)
    throw new UsageError('--role is required: use viewer, operator, deployer or admin');
  // An unset shell variable must not widen a role to the whole cluster.
  if (options.stack?.includes('') === true)
    throw new UsageError("--stack '': use the name of a stack, with * for any text");
  if (options.stack !== undefined && options.allStacks === true)
    throw new UsageError('use either --stack or --all-stacks');
  const patterns = options.allStacks === true ? [''] : options.stack;
  const kept = present.length === 0 ? [first] : present;
  const scoped =
    patterns && [...new Set(patterns)].map((stackPattern) => ({ ...first, stackPattern }));
  if (
    role === Role.ADMIN &&
    scoped === undefined &&
    kept.some(({ stackPattern }) => stackPattern !== '')
  )
    throw new UsageError(
      'the role admin cannot be limited to stacks, as the present role is: add --all-stacks',
    );
  return (scoped ?? kept).map((grant) => {
    const next = role ?? grant.role;
    // An admin's host access came with the role, and goes with it.
    const keepsHostAccess = grant.hasHostAccess && grant.role === next;
    return { ...grant, role: next, hasHostAccess: options.hostAccess ?? keepsHostAccess };
  });
}
