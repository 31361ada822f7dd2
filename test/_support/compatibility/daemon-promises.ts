/** The options of `tesserad` and their defaults. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { hasCode } from '#lib';
import { helpText, parseConfig, parseFlags } from '#daemon/options/options';
import type { Given } from '#daemon/options/options';

const source = join(import.meta.dirname, '../../../daemon/options/options.ts');

/** Undefined for rejected values. */
function accepted<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (hasCode(error, 'INVALID_ARGUMENT')) return undefined;
    throw error;
  }
}

function flagPromises(flag: string): readonly string[] {
  const alone = accepted(() => parseFlags([flag]));
  if (alone !== undefined) return [`${flag}: ${alone.kind}`];
  const twice = accepted(() => parseFlags([flag, 'one', flag, 'two']));
  if (twice?.kind !== 'run') return [];
  if (twice.configFile !== undefined) return [`${flag} FILE`];
  return [`${flag} VALUE${manyWords(twice.given)}`];
}

const manyWords = (given: Given): string =>
  Object.values(given).includes('one,two') ? ' (repeatable)' : '';

function keyPromises(key: string): readonly string[] {
  const given = accepted(() => parseConfig({ [key]: 'one' }, 'file'));
  if (given === undefined) return [];
  const isList = accepted(() => parseConfig({ [key]: ['one', 'two'] }, 'file')) !== undefined;
  return [`${key}: VALUE${isList ? ' (or a list)' : ''}`];
}

function defaultPromises(): readonly string[] {
  const lines = helpText().matchAll(/^ {2}--([a-z-]+) .*\(default (.*)\)$/gm);
  return [...lines].map(([, name, value]) => `${name} is ${value} by default`);
}

/** Tries every word in the source file of the options, to find hidden ones, too. */
export function readDaemonPromises(): readonly string[] {
  const words = [...new Set(readFileSync(source, 'utf8').match(/[a-z][a-z-]*/g))];
  return [
    ...words.flatMap((word) => flagPromises(`--${word}`)),
    ...words.filter((word) => word.length === 1).flatMap((word) => flagPromises(`-${word}`)),
    ...words.flatMap(keyPromises),
    ...defaultPromises(),
  ];
}
