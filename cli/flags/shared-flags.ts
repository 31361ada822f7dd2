/** Flags and help sections that many commands share. */
import type { Command } from 'commander';
import { UsageError } from '#lib';
import { addFormatFlag } from '../output/format.ts';
import { asCalled } from './swarm-alias.ts';

/** Adds the "Examples:" section of `--help`. A line that begins with "#" describes the example below it. */
export function addExamples(command: Command, examples: readonly string[]): void {
  const lines = examples.map((line, at) => {
    const gap = line.startsWith('#') && at > 0 ? '\n' : '';
    return `${gap}${`  ${asCalled(command, line)}`.trimEnd()}`;
  });
  command.addHelpText('after', `\nExamples:\n${lines.join('\n')}`);
}

/** --format and --quiet, which every list has. `printed`: what --quiet prints. */
export function addListFlags(
  command: Command,
  examples: readonly string[],
  printed: 'IDs' | 'names' = 'IDs',
): void {
  addFormatFlag(command, 'table, json, name').option('-q, --quiet', `only print ${printed}`);
  addExamples(command, examples);
}

/** Parser for a repeatable flag: collects its values in order. */
export function collect(value: string, previous: readonly string[] | undefined): string[] {
  return [...(previous ?? []), value];
}

/** How tsctl names the fields of spec/ in messages. */
export const flagOf = (name: string): string => `--${name}`;

/** For a flag with one value, where using only the last would lose something unnoticed. */
export const once =
  (flag: string) =>
  (value: string, earlier: string | undefined): string => {
    if (earlier === undefined) return value;
    throw new UsageError(`${flag} is repeated: give it only once`);
  };

export const ignoreRolesHelp =
  'run workloads that are bound to Kubernetes roles, although there is no API for them to call';
