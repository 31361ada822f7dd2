/** The commands of `tsctl` with their number of arguments and flags. */
import type { Argument, Command, Option } from 'commander';
import type { Cli } from '#cli/cli';
import { commandTree } from '#cli/command-tree';
import { leavesOf } from '#cli/command';
import { buildProgram } from '#cli/build-program';

/** The command tree with the flags of every command. */
export async function wholeProgram(): Promise<Command> {
  const leaves = leavesOf(commandTree);
  const printer = { out: () => undefined, err: () => undefined };
  const { program } = await buildProgram(() => ({}) as Cli, leaves, printer);
  return program;
}

/** A command and all its subcommands. */
export const withCommands = (command: Command): readonly Command[] => [
  command,
  ...command.commands.flatMap(withCommands),
];

/** "tsctl service ls" */
export const pathOf = (command: Command): string =>
  command.parent === null ? command.name() : `${pathOf(command.parent)} ${command.name()}`;

/** One string for each accepted number of arguments, so that accepting one more changes no existing line. */
function operands(given: readonly Argument[]): readonly string[] {
  const required = given.filter((argument) => argument.required).length;
  const words = given.map(() => 'WORD');
  const forms = [...words.keys(), words.length]
    .filter((count) => count >= required)
    .map((count) => words.slice(0, count).join(' '));
  return given.at(-1)?.variadic === true ? [...forms, [...words, 'WORD...'].join(' ')] : forms;
}

function flags({ short, long, required, optional }: Option): readonly string[] {
  const names = [short, long].filter((name) => name !== undefined);
  return names.flatMap((name) => [
    ...(required ? [] : [name]),
    ...(required || optional ? [`${name} VALUE`] : []),
  ]);
}

export async function readCommandPromises(): Promise<readonly string[]> {
  return withCommands(await wholeProgram()).flatMap((command) => {
    const path = pathOf(command);
    return [
      ...operands(command.registeredArguments).map((words) => `${path} ${words}`.trimEnd()),
      ...(command.options.some(({ mandatory }) => mandatory) ? [] : [`${path} needs no flags`]),
      ...command.aliases().map((alias) => `${path} = ${path.replace(/\S+$/, alias)}`),
      ...command.options.flatMap(flags).map((flag) => `${path} ${flag}`),
    ];
  });
}
