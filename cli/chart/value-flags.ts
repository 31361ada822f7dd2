/** `-f`, `--set` and its variants, shared by all commands that render a chart. */
import type { Command } from 'commander';
import { UsageError, decodeText, messageOf } from '#lib';
import type { Cli } from '../cli.ts';
import { readFileData, readInput } from '../files/input-file-io.ts';
import { collect, flagOf } from '../flags/shared-flags.ts';
import { assign, assignAll, assignmentsIn } from '#spec/chart/assignments';
import type { AssignmentKind } from '#spec/chart/assignments';
import { readChartYaml } from '#spec/chart/chart';
import { overlay } from '#spec/chart/values';
import type { Values } from '#spec/chart/values';
import type { ChartEnvironment } from '#spec/chart/chart-functions-io';
import { certificateFunctions } from '#spec/chart/functions/certificates-io';
import { digestFunctions } from '#spec/chart/functions/digests-io';
import { passwordFunctions } from '#spec/chart/functions/passwords-io';

export interface ValueFlags {
  readonly values?: readonly string[];
  readonly set?: readonly string[];
  readonly setString?: readonly string[];
  readonly setFile?: readonly string[];
  readonly setJson?: readonly string[];
  readonly setLiteral?: readonly string[];
}

export function addValueFlags(command: Command): void {
  command
    .option(
      '-f, --values <file>',
      'read values from a YAML file, - for standard input (repeatable)',
      collect,
    )
    .option('--set <key=value>', 'set values, e.g. a=1,b.c=x,list={x,y} (repeatable)', collect)
    .option(
      '--set-string <key=value>',
      'like --set, but values are always strings (repeatable)',
      collect,
    )
    .option('--set-file <key=file>', 'set a value to the content of a file (repeatable)', collect)
    .option('--set-json <key=json>', 'like --set, but values are JSON (repeatable)', collect)
    .option(
      '--set-literal <key=value>',
      'set a value to the literal string after = (repeatable)',
      collect,
    );
}

/** As in Helm, `--set` takes precedence over files, and the last value wins. */
export async function readValues(cli: Cli, flags: ValueFlags): Promise<Values> {
  let values: Values = {};
  for (const path of flags.values ?? []) {
    const text = await readInput(cli, '--values', path);
    try {
      values = overlay(values, readChartYaml(path, text));
    } catch (error) {
      throw new UsageError(messageOf(error));
    }
  }
  const change = <T>(flag: string, read: () => T): T => {
    try {
      return read();
    } catch (error) {
      throw new UsageError(`${flag} ${messageOf(error)}`);
    }
  };
  const add = (flag: string, texts: readonly string[] | undefined, kind: AssignmentKind): void => {
    for (const text of texts ?? []) values = change(flag, () => assign(values, text, kind));
  };
  add('--set-json', flags.setJson, 'json');
  add('--set', flags.set, 'typed');
  add('--set-string', flags.setString, 'string');
  for (const text of flags.setFile ?? [])
    for (const { path, value } of change('--set-file', () => assignmentsIn(text, 'string')))
      values = assignAll(values, [{ path, value: await contentOf(cli, value) }]);
  add('--set-literal', flags.setLiteral, 'literal');
  return values;
}

/** For a list of files, returns the list of their contents. */
async function contentOf(cli: Cli, file: unknown): Promise<unknown> {
  if (Array.isArray(file)) return await Promise.all(file.map((one) => contentOf(cli, one)));
  const path = String(file);
  if (path === '') throw new UsageError('--set-file requires a file: use KEY=FILE');
  const content = decodeText(await readFileData(cli, path));
  if (typeof content === 'string') return content;
  throw new UsageError(`${path}: ${content.problem}`);
}

export const chartEnvironment: ChartEnvironment = {
  functions: digestFunctions,
  slowFunctions: { ...certificateFunctions, ...passwordFunctions },
  nameOf: flagOf,
};
