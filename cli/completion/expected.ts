/** Determines what can be completed at the cursor from the flags and arguments of the commands. */
import type { Argument, Command, Option } from 'commander';
import { findNode } from '../build-program.ts';
import { commandTree } from '../command-tree.ts';
import { isGroup } from '../command.ts';
import type { CommandNode, LeafCommand } from '../command.ts';
import { globalFlagsWithValue } from '../flags/global-flags.ts';

/** Kinds of names that are read from the cluster or from this machine. */
export const liveKinds = [
  'service',
  'node',
  'network',
  'secret',
  'config',
  'image',
  'registry',
  'route',
  'stack',
  'volume',
  'task',
  'context',
  'alert',
  'silence',
  'channel',
  'zone',
  'kind',
] as const;
export type LiveKind = (typeof liveKinds)[number];

export interface Candidate {
  readonly text: string;
  /** One-line description. */
  readonly help?: string;
}

export interface Expected {
  readonly candidates: readonly Candidate[];
  readonly live: readonly LiveKind[];
  /** Prefix of each candidate: `--node=` if flag and value are one word. */
  readonly before: string;
  /** Suffix of each live name: `=` if a value follows. */
  readonly behind: string;
  readonly isFile: boolean;
  /** Operands that are already on the line. */
  readonly given: readonly string[];
}

const nothing: Expected = {
  candidates: [],
  live: [],
  before: '',
  behind: '',
  isFile: false,
  given: [],
};

/** "active, pause or drain" from "availability of the node: active, pause or drain (default active)". */
const wordList = /: ([a-z][a-z0-9-]*(?:(?:, | or )[a-z][a-z0-9:-]*)+)(?=$|;| \(|, \.\.\.)/;
/** "json" from "output format: json, or a Go template". */
const onlyFormat = /: ([a-z]+), or a Go template$/;

function listedWords(help: string): readonly Candidate[] {
  const list = (onlyFormat.exec(help) ??
    wordList.exec(help.replace(/, or a Go template$/, '')))?.[1];
  return (list?.split(/, | or /) ?? []).map((text) => ({ text }));
}

/** Derived from the placeholder in the help text: `<node>`, `SERVICE=REPLICAS`, `<on|off>`. */
function expectedValue(name: string, help: string): Expected {
  const [kind = '', more] = name.toLowerCase().split('=');
  const kinds = kind.split('|').map((one) => one.replace(/^volume@.*/, 'volume'));
  const live = liveKinds.filter((one) => kinds.includes(one));
  if (live.length > 0) return { ...nothing, live, behind: more === undefined ? '' : '=' };
  if (/^(?:file|dir)$/.test(kind)) return { ...nothing, isFile: true };
  if (name === 'key=value' && help.startsWith('filter by '))
    return { ...nothing, candidates: [...help.matchAll(/[\w.-]+=/g)].map(([text]) => ({ text })) };
  const words = kinds.length > 1 && /^[a-z|]+$/.test(name) ? kinds : undefined;
  return { ...nothing, candidates: words?.map((text) => ({ text })) ?? listedWords(help) };
}

const valueName = (option: Option): string => /<([^>]+)>/.exec(option.flags)?.[1] ?? '';

const flagsOf = (options: readonly Option[]): Candidate[] =>
  options
    .filter(({ hidden, long }) => !hidden && long !== undefined)
    .map(({ long = '', description }) => ({ text: long, help: description }));

const ofNodes = (nodes: readonly CommandNode[]): Candidate[] =>
  nodes.map(({ name, summary }) => ({ text: name, help: summary }));

/** `words`: after "tsctl", up to the cursor. `describe` returns a command with its flags. */
export async function expectedAt(
  words: readonly string[],
  describe: (leaf: LeafCommand | undefined) => Promise<Command>,
): Promise<Expected> {
  const current = words.at(-1) ?? '';
  const before = words.slice(0, -1);
  let start = 0;
  while (start < before.length && before[start]?.startsWith('-') === true)
    start += globalFlagsWithValue.has(before[start] ?? '') ? 2 : 1;
  const { node, end } = findNode(before);
  if (start >= before.length || node === undefined || isGroup(node)) {
    const program = await describe(undefined);
    if (start > before.length) return ofValue(program, before.at(-1) ?? '', '');
    if (current.startsWith('-')) return { ...nothing, candidates: flagsOf(program.options) };
    if (start >= before.length) return { ...nothing, candidates: ofNodes(commandTree) };
    const isKnown = node !== undefined && isGroup(node) && end === before.length;
    return isKnown ? { ...nothing, candidates: ofNodes(node.commands) } : nothing;
  }
  return ofCommand(await describe(node), before.slice(end), current, node.passesThrough === true);
}

const findOption = (command: Command, word: string): Option | undefined =>
  command.options.find(({ short, long }) => short === word || long === word);

function ofValue(command: Command, flag: string, prefix: string): Expected {
  const given = findOption(command, flag);
  // -o has the values of --format.
  const option = given?.attributeName() === 'format' ? findOption(command, '--format') : given;
  if (option === undefined) return nothing;
  const name = option.attributeName() === 'context' ? 'context' : valueName(option);
  return { ...expectedValue(name, option.description), before: prefix };
}

function ofCommand(
  command: Command,
  words: readonly string[],
  current: string,
  passesThrough: boolean,
): Expected {
  const operands: string[] = [];
  let isOperandsOnly = false;
  for (let at = 0; at < words.length; at++) {
    const word = words[at] ?? '';
    if (isOperandsOnly || !word.startsWith('-') || word === '-') operands.push(word);
    else if (word === '--') isOperandsOnly = true;
    else if (findOption(command, word)?.required === true && ++at === words.length)
      return ofValue(command, word, '');
    // The command in the container, or on the lab host, is unknown.
    if (passesThrough && operands.length > 0) return { ...nothing, isFile: true };
  }
  const [, flag = ''] = /^(--[^=]+)=/.exec(current) ?? [];
  if (!isOperandsOnly && flag !== '') return ofValue(command, flag, `${flag}=`);
  if (!isOperandsOnly && current.startsWith('-'))
    return { ...nothing, candidates: flagsOf(command.options) };
  const known = command.registeredArguments;
  const last = known.at(-1);
  const argument: Argument | undefined =
    known[operands.length] ?? (last?.variadic === true ? last : undefined);
  if (argument === undefined || argument.description.startsWith('name of the new ')) return nothing;
  return { ...expectedValue(argument.name(), argument.description), given: operands };
}
