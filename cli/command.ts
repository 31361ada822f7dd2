/** The types of a command: its module in commands/ and its entry in the command tree. */
import type { Command } from 'commander';
import type { Cli } from './cli.ts';

/** Exported as `command` by each file in commands/: adds arguments, flags, examples and the action. */
export interface CommandModule {
  configure(command: Command, cli: Cli): void;
}

export interface LeafCommand {
  readonly name: string;
  readonly alias?: string | readonly string[];
  readonly summary: string;
  /** All arguments after the first operand are operands, including flags. */
  readonly passesThrough?: boolean;
  readonly load: () => Promise<{ readonly command: CommandModule }>;
}

export interface CommandGroup {
  readonly name: string;
  readonly summary: string;
  readonly commands: readonly CommandNode[];
}

export type CommandNode = LeafCommand | CommandGroup;

export const aliasesOf = ({ alias = [] }: LeafCommand): readonly string[] =>
  typeof alias === 'string' ? [alias] : alias;

export const isGroup = (node: CommandNode): node is CommandGroup => 'commands' in node;

export const leavesOf = (nodes: readonly CommandNode[]): readonly LeafCommand[] =>
  nodes.flatMap((node) => (isGroup(node) ? leavesOf(node.commands) : node));

export const leaf = (
  name: string,
  summary: string,
  load: LeafCommand['load'],
  alias?: LeafCommand['alias'],
): LeafCommand => (alias === undefined ? { name, summary, load } : { name, summary, load, alias });
