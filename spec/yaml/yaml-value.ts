/**
 * Strict parser for user-supplied YAML files. Values keep their original text (`1.10`, `0755`, `+49`) and are interpreted
 * by the parser of each field. Every usage error includes file, line and column.
 */
import { LineCounter, isAlias, isMap, isScalar, isSeq, parseAllDocuments } from 'yaml';
import type { Document, Node } from 'yaml';
import { UsageError } from '#lib';
import { nearest } from '../suggest.ts';
import { exceededExpansion, exceededLimit, positionIn } from './yaml-limits.ts';
import type { Excess } from './yaml-limits.ts';
import { findYamlMistake } from './yaml-mistakes.ts';

/** Errors list the known fields only if there are at most this many. */
const namesMax = 12;

interface File {
  readonly name: string;
  readonly lines: LineCounter;
  readonly document: Document;
}

/** A value in a file and its location: "web.yaml:3:7". */
export interface LocatedText {
  readonly text: string;
  readonly location: string;
}

/** An error about a value in a file. */
export class YamlError extends UsageError {
  /** As `YamlValue.at`. */
  readonly path: string;
  /** The message without the location. */
  readonly problem: string;

  constructor(location: string, path: string, problem: string) {
    super(`${location}: ${problem}`);
    this.path = path;
    this.problem = problem;
  }
}

/** Parses a file that must contain exactly one document. */
export function parseYaml(name: string, text: string): YamlValue {
  const refuse = (excess: Excess | undefined): void => {
    if (excess === undefined) return;
    const { line, column } = positionIn(text, excess.offset);
    throw new YamlError(`${name}:${line}:${column}`, '', excess.cause);
  };
  refuse(exceededLimit(text));
  const lines = new LineCounter();
  const options = { lineCounter: lines, prettyErrors: false, stringKeys: true } as const;
  // In the failsafe schema, all scalars are strings.
  const documents = parseAllDocuments(text, { ...options, schema: 'failsafe' });
  refuse(exceededExpansion(documents));
  const locationOf = (offset: number): string => {
    const { line, col } = lines.linePos(offset);
    return `${name}:${line}:${col}`;
  };
  for (const document of documents) {
    const wrong = document.errors[0] ?? document.warnings[0];
    if (wrong === undefined) continue;
    const { offset, message } = findYamlMistake(text, document, wrong);
    throw new UsageError(`${locationOf(offset)}: not valid YAML: ${message}`);
  }
  const [document, second] = documents.filter(({ contents }) => !isNothing(contents));
  if (document === undefined) throw new UsageError(`${name}: the file is empty`);
  if (second !== undefined)
    throw new UsageError(
      `${locationOf(second.contents?.range?.[0] ?? 0)}: the file has more than one document: split it`,
    );
  return new YamlValue({ name, lines, document }, '', document.contents);
}

const isNothing = (node: unknown): boolean =>
  node === null || (isScalar(node) && node.type === 'PLAIN' && nothing.test(String(node.source)));

/** The values that YAML interprets as null. */
const nothing = /^(?:|~|null|Null|NULL)$/;

export class YamlValue {
  /** Path of the value, e.g. "services[0].env"; empty for the document. */
  readonly at: string;
  readonly #file: File;
  readonly #node: Node | null;
  readonly #offset: number;

  /** `offset`: the position if `node` is missing. */
  constructor(file: File, at: string, node: unknown, offset = 0) {
    this.#file = file;
    this.at = at;
    this.#offset = (node as Node | null)?.range?.[0] ?? offset;
    const found = isAlias(node) ? node.resolve(file.document) : node;
    this.#node = (found ?? null) as Node | null;
  }

  get location(): string {
    return this.#locationOf(this.#offset);
  }

  get isMapping(): boolean {
    return isMap(this.#node);
  }

  get isList(): boolean {
    return isSeq(this.#node);
  }

  #locationOf(offset: number): string {
    const { line, col } = this.#file.lines.linePos(offset);
    return `${this.#file.name}:${line}:${col}`;
  }

  fail(problem: string): UsageError {
    return new YamlError(this.location, this.at, `${this.at}${this.at && ': '}${problem}`);
  }

  /** Parses the text with `parse` and adds the location to its usage errors. */
  as<T>(parse: (name: string, text: string) => T, text = this.text()): T {
    try {
      return parse(this.at, text);
    } catch (error) {
      throw error instanceof UsageError
        ? new YamlError(this.location, this.at, error.message)
        : error;
    }
  }

  /** The value's text as written, without quotes. */
  text(): string {
    const node = this.#node;
    this.#checkGiven();
    if (isScalar(node)) return String(node.source ?? node.value);
    throw this.fail('expected a single value: use quotes if it has special characters');
  }

  /** The text of a number. 010 is 8 in YAML 1.1 and 10 in YAML 1.2, so it is an error. */
  number(): string {
    const text = this.text();
    if (/^[+-]?0[0-7]{2,}$/.test(text))
      throw this.fail(`'${text}' is ambiguous (octal or decimal): remove the leading zero`);
    return text;
  }

  #checkGiven(): void {
    if (isNothing(this.#node))
      throw this.fail('value missing: use "" for an empty string, or remove the line');
  }

  /**
   * Fields by name, in the order of the file. With `known`, other names are errors; `others` maps names of other tools to
   * known ones, for suggestions.
   */
  fields(
    known?: readonly string[],
    others: Readonly<Record<string, string>> = {},
  ): ReadonlyMap<string, YamlValue> {
    this.#checkGiven();
    const node = this.#node;
    if (!isMap(node)) throw this.fail(`expected a mapping, e.g. 'name: value'`);
    const fields = new Map<string, YamlValue>();
    for (const { key, value } of node.items) {
      const name = isScalar(key) ? String(key.source ?? key.value) : '';
      const offset = (key as Node | null)?.range?.[0] ?? this.#offset;
      const at = this.at === '' ? name : `${this.at}.${name}`;
      const wrong = (problem: string): UsageError =>
        new YamlError(this.#locationOf(offset), at, `${this.at}${this.at && ': '}${problem}`);
      if (name === '<<') throw wrong("merge keys ('<<') are not supported: repeat the values");
      if (known !== undefined && !known.includes(name))
        throw wrong(`unknown field '${name}'${advice(name, known, others)}`);
      fields.set(name, new YamlValue(this.#file, at, value, offset));
    }
    return fields;
  }

  items(): readonly YamlValue[] {
    this.#checkGiven();
    const node = this.#node;
    if (!isSeq(node)) throw this.fail('expected a list');
    return node.items.map(
      (item, at) => new YamlValue(this.#file, `${this.at}[${at}]`, item, this.#offset),
    );
  }

  /** The values of a list. A single value is a list of one, a mapping is a list of NAME=VALUE. */
  texts(): readonly LocatedText[] {
    if (isMap(this.#node))
      return [...this.fields()].map(([name, value]) => ({
        text: `${name}=${value.text()}`,
        location: value.location,
      }));
    const items = isSeq(this.#node) ? this.items() : [this];
    return items.map((item) => ({ text: item.text(), location: item.location }));
  }

  pairs(): Readonly<Record<string, string>> {
    return Object.fromEntries([...this.fields()].map(([name, value]) => [name, value.text()]));
  }
}

/** Lists the known names; if there are many, only the most similar one. */
function advice(
  unknown: string,
  known: readonly string[],
  others: Readonly<Record<string, string>>,
): string {
  if (known.length <= namesMax) return `: use ${known.join(', ')}`;
  const other = Object.hasOwn(others, unknown) ? others[unknown] : undefined;
  const near = other !== undefined && known.includes(other) ? other : nearest(unknown, known);
  return near === undefined ? '' : `: did you mean '${near}'?`;
}
