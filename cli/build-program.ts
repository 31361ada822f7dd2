/** Builds the command tree that commander parses and prints help for. */
import { Command } from 'commander';
import { addOpposites } from './flags/boolean-flags.ts';
import type { Cli } from './cli.ts';
import { commandSections, commandTree } from './command-tree.ts';
import { aliasesOf, isGroup } from './command.ts';
import type { CommandNode, LeafCommand } from './command.ts';
import { globalFlagsWithValue, readGlobals } from './flags/global-flags.ts';
import type { GlobalOptions } from './flags/global-flags.ts';
import { dockerAdvice } from './docker-commands.ts';
import { fullName, helpLayout } from './help.ts';
import { nearest } from '#spec/suggest';

/** Creates the `Cli` for the global options when the command first uses it. */
export type CliFactory = (globals: GlobalOptions) => Cli;

/** Where help and errors are printed before there is a `Cli`. */
export type Printer = Pick<Cli['terminal'], 'out' | 'err'>;

/** The index of the first word after the global flags. */
function commandIndex(args: readonly string[]): number {
  let index = 0;
  while (index < args.length) {
    const word = args[index] ?? '';
    if (!word.startsWith('-')) break;
    index += globalFlagsWithValue.has(word) ? 2 : 1;
  }
  return index;
}

function find(nodes: readonly CommandNode[], word: string | undefined): CommandNode | undefined {
  if (word === undefined) return undefined;
  return nodes.find(
    (node) => node.name === word || (!isGroup(node) && aliasesOf(node).includes(word)),
  );
}

/** The deepest command or group that `args` name, and the index of the first word after its name. */
export function findNode(args: readonly string[]): {
  readonly node: CommandNode | undefined;
  readonly end: number;
} {
  let node: CommandNode | undefined;
  let end = commandIndex(args);
  for (let nodes = commandTree; ; end++) {
    const next = find(nodes, args[end]);
    if (next === undefined) return { node, end };
    node = next;
    nodes = isGroup(next) ? next.commands : [];
  }
}

/** The command that `args` run; undefined for help, a group without a command, or an unknown name. */
export function findCommand(args: readonly string[]): LeafCommand | undefined {
  const { node } = findNode(args);
  return node === undefined || isGroup(node) ? undefined : node;
}

/** Drops the flags after an unknown command, so that the error is about the command. */
export function withoutUnknownFlags(args: readonly string[]): string[] {
  const { end } = findNode(args);
  const word = args[end];
  if (word === undefined || word.startsWith('-') || args.includes('--help')) return [...args];
  return [...args.slice(0, end), ...args.slice(end).filter((each) => !each.startsWith('-'))];
}

/** Adds the node and those below it to `parent` and to `made`. */
function addNode(
  parent: Command,
  node: CommandNode,
  printer: Printer,
  made: Map<CommandNode, Command>,
): void {
  if (!isGroup(node)) {
    made.set(node, addLeaf(parent, node, printer));
    return;
  }
  const command = configureCommon(parent.command(node.name).summary(node.summary), printer);
  command.description(node.summary).allowExcessArguments(true);
  made.set(node, command);
  for (const child of node.commands) addNode(command, child, printer, made);
  command.action(() => {
    const unknown = command.args[0];
    if (unknown !== undefined) command.error(unknownCommand(command, unknown));
    command.outputHelp();
  });
}

function addLeaf(parent: Command, leaf: LeafCommand, printer: Printer): Command {
  const command = configureCommon(parent.command(leaf.name).summary(leaf.summary), printer);
  command.description(leaf.summary).allowExcessArguments(false);
  command.aliases(aliasesOf(leaf));
  return command;
}

/** Commander must not exit the process, and its messages are printed by `runProgram`. */
function configureCommon(command: Command, printer: Printer): Command {
  return command
    .exitOverride()
    .configureOutput({ writeOut: (text) => printer.out(text), writeErr: () => undefined })
    .configureHelp(helpLayout)
    .helpOption('--help', 'print usage')
    .helpCommand(false);
}

function unknownCommand(parent: Command, word: string): string {
  const path = fullName(parent);
  const known = dockerAdvice([...path.split(' ').slice(1), ...parent.args]);
  if (known !== undefined) return `error: '${word}' is not a ${path} command: ${known}`;
  const near = nearest(
    word,
    parent.commands.map((command) => command.name()),
  );
  const advice = near === undefined ? `see '${path} --help'` : `did you mean '${path} ${near}'?`;
  return `error: '${word}' is not a ${path} command: ${advice}`;
}

/** The whole program; only the commands in `chosen` have their flags and actions. */
export async function buildProgram(
  makeCli: CliFactory,
  chosen: readonly LeafCommand[],
  printer: Printer,
): Promise<{ readonly program: Command; readonly made: ReadonlyMap<CommandNode, Command> }> {
  const program = configureCommon(new Command('tsctl'), printer);
  program.description('Run and manage services on a cluster of hosts.').enablePositionalOptions();
  program.allowExcessArguments(true);
  readGlobals(program);
  program.option('-v, --version', 'print version information');
  const made = new Map<CommandNode, Command>();
  for (const [heading, nodes] of Object.entries(commandSections)) {
    program.commandsGroup(heading);
    for (const node of nodes) addNode(program, node, printer, made);
  }
  program.action(() => {
    const unknown = program.args[0];
    if (unknown !== undefined) program.error(unknownCommand(program, unknown));
    program.outputHelp();
  });
  for (const leaf of chosen) {
    const command = made.get(leaf);
    if (command === undefined) continue;
    const module = (await leaf.load()).command;
    module.configure(
      command,
      lazyCli(() => makeCli(program.opts<GlobalOptions>())),
    );
    addOpposites(command);
  }
  return { program, made };
}

/** Defers `make` until the first use, when the global options have been parsed. */
function lazyCli(make: () => Cli): Cli {
  let made: Cli | undefined;
  return new Proxy({} as Cli, {
    get: (_, key) => {
      made ??= make();
      return made[key as keyof Cli];
    },
  });
}
