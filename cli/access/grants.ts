/** The flags that say what a user or token may do. */
import type { Command } from 'commander';
import { collect } from '../flags/shared-flags.ts';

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
