/**
 * Parses and runs a command line. Only the module of the given command is loaded, to keep the start-up time short.
 */
import type { Command } from 'commander';
import { buildProgram, findCommand, findNode, withoutUnknownFlags } from './build-program.ts';
import type { CliFactory, Printer } from './build-program.ts';
import type { LeafCommand } from './command.ts';
import { describeFailure, exitOk } from './failure.ts';
import { fullName } from './help.ts';
import { normaliseSwitches } from './flags/boolean-flags.ts';
import { printable, safeTerminal } from './output/safe-terminal.ts';

/** The arguments with `--flag=false` rewritten to a form that commander accepts. */
function normalised(args: readonly string[], leaf: LeafCommand, command: Command): string[] {
  const { end: start } = findNode(args);
  const words = normaliseSwitches(command, args.slice(start), leaf.passesThrough === true);
  return [...args.slice(0, start), ...words];
}

const asksForVersion = (given: readonly string[]): boolean =>
  given.length === 1 && (given[0] === '--version' || given[0] === '-v');

/** As in docker: `tsctl -v`, and `tsctl help service create`. */
function withAliases(given: readonly string[]): readonly string[] {
  if (asksForVersion(given)) return ['version'];
  return given[0] === 'help' ? [...given.slice(1), '--help'] : given;
}

/** Runs the command line `given` (without node and script), prints errors, and returns the exit code. */
export async function runProgram(
  given: readonly string[],
  makeCli: CliFactory,
  printer: Printer,
): Promise<number> {
  const args = withAliases(given);
  let signal: AbortSignal | undefined;
  let name = 'tsctl';
  const makeWatched: CliFactory = (globals) => {
    const cli = makeCli(globals);
    ({ signal } = cli);
    return { ...cli, terminal: safeTerminal(cli.terminal) };
  };
  try {
    if (given[0] === '__complete') {
      const { complete } = await import('./completion/complete.ts');
      printer.out(await complete(given[1] ?? '', makeCli));
      return exitOk;
    }
    const leaf = findCommand(args);
    const { program, made } = await buildProgram(
      makeWatched,
      leaf === undefined ? [] : [leaf],
      printer,
    );
    const command = leaf === undefined ? undefined : made.get(leaf);
    const words =
      leaf === undefined || command === undefined
        ? withoutUnknownFlags(args)
        : normalised(args, leaf, command);
    if (command !== undefined) name = fullName(command);
    await program.parseAsync(words, { from: 'user' });
    return exitOk;
  } catch (error) {
    const { lines, code } = describeFailure(error, name, signal);
    for (const line of lines) printer.err(printable(`tsctl: ${line}\n`));
    return code;
  }
}
