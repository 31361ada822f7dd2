/** Every command that a message or the manual names is checked against the real commands, flags and arguments. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import type { Command } from 'commander';
import { findCommand } from '#cli/build-program';
import { pathOf, wholeProgram } from '#test/_support/compatibility/command-promises';
import { commandsInPage, commandsInSource, unknownText } from '#test/_support/named-commands';
import type { NamedCommand } from '#test/_support/named-commands';

const project = join(import.meta.dirname, '../..');
const program = await wholeProgram();
const groups = program.commands.filter((one) => one.commands.length > 0).map((one) => one.name());

/** It may stand for any number of words. */
const isOpen = (word: string): boolean =>
  word.startsWith(unknownText) || /^(?:\.\.\.|…|\[.*|FLAGS|OPTIONS)$/.test(word);

/** Takes the flag and its value from `rest`. Returns what is wrong with it. */
function takeFlag(command: Command, word: string, rest: string[], isWhole: boolean): string {
  const [name = '', value] = word.split('=');
  if (name === '--help' || name.includes(unknownText)) return '';
  const names = name.startsWith('--')
    ? [name]
    : name
        .slice(1)
        .split('')
        .map((one) => `-${one}`);
  for (const one of names) {
    const option = command.options.find(({ long, short }) => long === one || short === one);
    if (option === undefined) return `${pathOf(command)} has no flag ${one}`;
    if (!option.required) continue;
    const hasValue = value !== undefined || one !== names.at(-1) || rest.shift() !== undefined;
    return hasValue || !isWhole ? '' : `${one} needs a value`;
  }
  return '';
}

function faultOfLeaf(command: Command, { words, isWhole }: NamedCommand): string {
  const passesThrough = findCommand(pathOf(command).split(' ').slice(1))?.passesThrough === true;
  const rest = [...words];
  const operands: string[] = [];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    if (word === '--') operands.push(...rest.splice(0));
    // It may be a flag with a value.
    else if (word === unknownText && rest.length > 1) operands.push(word, `[${rest.shift()}]`);
    else if (/^-./.test(word)) {
      const fault = takeFlag(command, word, rest, isWhole);
      if (fault !== '') return fault;
    } else operands.push(word, ...(passesThrough && !isOpen(word) ? rest.splice(0) : []));
  }
  const declared = command.registeredArguments;
  const isVariadic = declared.some(({ variadic }) => variadic);
  const certain = operands.filter((one) => !isOpen(one));
  if (certain.length > declared.length && !isVariadic) return 'too many arguments';
  const isNameOnly = !isWhole && operands.length === 0;
  const isElided = operands.some((one) => isOpen(one) && !one.startsWith(unknownText));
  if (isNameOnly || isElided || words.includes('--help')) return '';
  const missing = declared.filter(({ required }) => required)[operands.length];
  return missing === undefined ? '' : `${missing.name()} is missing`;
}

/** What keeps the command from being typed; empty if nothing does. */
function faultOf(named: NamedCommand, command = program): string {
  if (command.commands.length === 0) return faultOfLeaf(command, named);
  const [word, ...rest] = named.words;
  if (word === undefined || word === 'help' || /^[A-Z]+$|^\.\.\.$/.test(word)) return '';
  if (word.startsWith('-'))
    return (
      takeFlag(command, word, rest, named.isWhole) || faultOf({ ...named, words: rest }, command)
    );
  const faultIn = (child: Command): string => faultOf({ ...named, words: rest }, child);
  if (word.includes(unknownText)) {
    const fits = rest.length === 0 || command.commands.some((child) => faultIn(child) === '');
    return fits ? '' : `no command of ${pathOf(command)} fits`;
  }
  const faults = word.split('|').map((name) => {
    const child = command.commands.find((one) => [one.name(), ...one.aliases()].includes(name));
    return child === undefined ? `${pathOf(command)} has no command ${name}` : faultIn(child);
  });
  return faults.find((fault) => fault !== '') ?? '';
}

const faultsOf = (commands: readonly NamedCommand[]): readonly string[] =>
  commands.flatMap((named) => {
    const fault = faultOf(named);
    return fault === '' ? [] : `tsctl ${named.words.join(' ')}: ${fault}`;
  });

function check(
  patterns: readonly string[],
  find: (path: string, text: string) => readonly NamedCommand[],
): { readonly count: number; readonly faults: readonly string[] } {
  const files = globSync(patterns, { cwd: project }).map((path) => {
    const text = readFileSync(join(project, path), 'utf8');
    return { path, commands: text.includes('tsctl') ? find(path, text) : [] };
  });
  const faults = files.flatMap(({ path, commands }) =>
    faultsOf(commands).map((fault) => `${path}: ${fault}`),
  );
  return { count: files.flatMap(({ commands }) => commands).length, faults: [...new Set(faults)] };
}

test('the commands in messages can be typed', (t) => {
  const modules = 'agent,archive,cli,client,daemon,gateway,lib,manager,scheduler,spec,web';
  const { count, faults } = check([`{${modules}}/**/*.{ts,tsx}`], commandsInSource);
  t.deepEqual(faults, []);
  t.true(count > 500, `only ${count} commands were found`);
});

test('the commands in the manual and the examples of --help can be typed', (t) => {
  const patterns = ['README.md', 'docs/**/*.md', 'charts/**/*.md'];
  const { count, faults } = check(patterns, (path, text) =>
    // Those pages name the commands of docker.
    commandsInPage(text, /\/docker(?:-api)?\.md$/.test(path) ? ['stack'] : groups),
  );
  t.deepEqual(faults, []);
  t.true(count > 1000, `only ${count} commands were found`);
});

test('wrong commands, flags and numbers of arguments are found', (t) => {
  const page =
    'See `cluster inspect` and `tsctl why`.\n```\ntsctl node ls \\\n  --wide | cat\ntsctl node rm # it\n```';
  t.deepEqual(faultsOf(commandsInPage(page, groups)), [
    'tsctl cluster inspect: tsctl cluster has no command inspect',
    'tsctl node ls --wide: tsctl node ls has no flag --wide',
    'tsctl node rm: NODE is missing',
  ]);
  const source = `
    fail("run 'tsctl service " + \`\${isOld ? 'undo' : 'rollback'} \${name}'\`);
    fail("see 'tsctl service logs', or use 'tsctl info all'");
    const view = <p><code>tsctl volume {'lst'}</code></p>;`;
  t.deepEqual(faultsOf(commandsInSource('a.tsx', source)), [
    'tsctl service undo §: tsctl service has no command undo',
    'tsctl service logs: SERVICE|TASK is missing',
    'tsctl info all: too many arguments',
    'tsctl volume lst: tsctl volume has no command lst',
  ]);
});
