/** The `--help` output of tsctl, for its man page and the command reference. */
import type { Command } from 'commander';
import { buildProgram } from '#cli/build-program';
import { commandTree } from '#cli/command-tree';
import { leavesOf } from '#cli/command';
import { fullName } from '#cli/help';
import type { Cli } from '#cli/cli';

export interface CommandHelp {
  /** "tsctl service ls" */
  readonly name: string;
  readonly text: string;
}

/** `tsctl` first, then all commands. Lines are wrapped at `width`. */
export async function tsctlHelp(width = Number.MAX_SAFE_INTEGER): Promise<readonly CommandHelp[]> {
  let printed = '';
  const printer = { out: (text: string) => (printed += text), err: () => undefined };
  const noCli = (): Cli => {
    throw new Error('--help needs no connection');
  };
  const leaves = leavesOf(commandTree);
  const { program, made } = await buildProgram(noCli, leaves, printer);
  return [program, ...made.values()].map((command: Command) => {
    printed = '';
    command.configureOutput({ getOutHelpWidth: () => width });
    command.outputHelp();
    return { name: fullName(command), text: printed };
  });
}
