/** Environment files: `.env`, and the files in `env_file`. */
import { problemAt } from '../problem.ts';
import type { Place } from '../node.ts';
import { UsageError } from '#lib';
import { substitute } from './variables.ts';

export interface EnvFile {
  /** For messages. */
  readonly name: string;
  readonly text: string;
  /** `raw`: values are taken as written, as by `docker run --env-file`. */
  readonly format?: 'raw';
}

export interface EnvFileReader {
  /** Variables from the environment, which take precedence over earlier lines of the file. */
  value(name: string): string | undefined;
  warn(message: string, at: Place): void;
}

type Variables = ReadonlyMap<string, string>;

/**
 * Returns the file's variables merged over those from `earlier` files. A name without `=` takes its value from the
 * environment, or is left unchanged.
 */
export const parseEnvFile = (
  file: EnvFile,
  reader: EnvFileReader,
  earlier: Variables = new Map(),
): Variables =>
  file.format === 'raw'
    ? rawVariables(file, reader, earlier)
    : new Parser(file, reader, earlier).variables();

function rawVariables(
  { name, text }: EnvFile,
  reader: EnvFileReader,
  earlier: Variables,
): Variables {
  const variables = new Map(earlier);
  for (const [at, line] of text.split(/\r?\n/).entries()) {
    const [, key = '', value] = /^\s*([^=]*)(?:=([^]*))?$/.exec(line) ?? [];
    if (/^(?:#|$)/.test(line.trim())) continue;
    if (key === '' || /\s/.test(key))
      throw problemAt({ file: name, line: at + 1, column: 1 }, '', 'expected NAME=VALUE');
    const given = value ?? reader.value(key);
    if (given !== undefined) variables.set(key, given);
  }
  return variables;
}

const skipped = /(?:\s+|#[^\n]*)*/y;
const nameOrMore = /(?:export[^\S\n]+)?([^=:\n]*)([=:]?)[^\S\n]*/y;
const validName = /^[\p{L}\p{N}_.[\]-]+$/u;
const doubleQuoted = /"((?:[^"\\]+|\\[^])*)"/y;
const singleQuoted = /'((?:[^'\\]+|\\[^])*)'/y;
/** Includes a trailing comment, which must follow whitespace: `COLOR=#f00` is a value. */
const unquoted = /((?:[^#\n]+|(?<!\s)#)*)[^\n]*/y;

/** Limits the total length of expanded values, since each line can double the previous one. */
const lengthMax = 4 << 20;

class Parser {
  readonly #file: EnvFile;
  readonly #reader: EnvFileReader;
  readonly #variables: Map<string, string>;
  #at = 0;
  #line = 1;
  #lengthLeft = lengthMax;

  constructor(file: EnvFile, reader: EnvFileReader, earlier: Variables) {
    this.#file = file;
    this.#reader = reader;
    this.#variables = new Map(earlier);
  }

  variables(): Variables {
    for (;;) {
      this.#take(skipped);
      if (this.#at >= this.#file.text.length) return this.#variables;
      const place = this.#place;
      const [, given = '', separator] = this.#take(nameOrMore) ?? [];
      const name = given.trim();
      if (!validName.test(name)) throw problemAt(place, '', nameProblem(name));
      const value = separator === '' ? this.#reader.value(name) : this.#value(name, place);
      if (value !== undefined) this.#variables.set(name, value);
    }
  }

  get #place(): Place {
    const column = this.#at - this.#file.text.lastIndexOf('\n', this.#at - 1);
    return { file: this.#file.name, line: this.#line, column: this.#at === 0 ? 1 : column };
  }

  /** Advances past the match. */
  #take(pattern: RegExp): RegExpExecArray | undefined {
    pattern.lastIndex = this.#at;
    const match = pattern.exec(this.#file.text) ?? undefined;
    for (const letter of match?.[0] ?? '') if (letter === '\n') this.#line++;
    this.#at += match?.[0].length ?? 0;
    return match;
  }

  #value(name: string, place: Place): string {
    const quote = this.#file.text[this.#at];
    if (quote !== '"' && quote !== "'") {
      const [, value = ''] = this.#take(unquoted) ?? [];
      return this.#expanded(name, value.trim(), place);
    }
    const quoted = this.#take(quote === '"' ? doubleQuoted : singleQuoted)?.[1];
    if (quoted === undefined) throw problemAt(place, name, `missing closing ${quote}`);
    return quote === '"'
      ? this.#expanded(name, unescaped(quoted), place)
      : quoted.replaceAll("\\'", "'");
  }

  #expanded(name: string, text: string, place: Place): string {
    try {
      return substitute(text, {
        value: (other) => {
          const found = this.#reader.value(other) ?? this.#variables.get(other);
          this.#lengthLeft -= found?.length ?? 0;
          if (this.#lengthLeft < 0)
            throw new UsageError('the expanded values in this file are too long');
          return found;
        },
        onUnset: (other) =>
          this.#reader.warn(`variable ${other} is not set: defaulting to an empty string`, {
            ...place,
            unset: [other],
          }),
      });
    } catch (error) {
      throw error instanceof UsageError ? problemAt(place, name, error.message) : error;
    }
  }
}

function nameProblem(name: string): string {
  if (name === '') return 'missing variable name: use NAME=VALUE';
  const shown = name.length > 40 ? `${name.slice(0, 40)}...` : name;
  return `'${shown}' is not a variable name: use NAME=VALUE, and quote multi-line values`;
}

const escapes: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  '\\': '\\',
  '"': '"',
  // Stays escaped for the interpolation that follows.
  $: '$$',
};

/** Unknown escapes stay as they are. */
const unescaped = (text: string): string =>
  text.replaceAll(/\\(?:0([0-7]{3})|([^]))/g, (all, octal?: string, letter = '') =>
    octal === undefined ? (escapes[letter] ?? all) : String.fromCharCode(parseInt(octal, 8)),
  );
