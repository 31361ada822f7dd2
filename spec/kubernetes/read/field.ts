/** A value in a manifest, with its path and location. It remembers what was read, so that the rest can be reported. */
import { UsageError } from '#lib';
import type { ComposeNode, Place } from '../../compose/node.ts';
import { problemAt } from '../../compose/problem.ts';

/** What the fields of one object share. */
export interface Owner {
  /** As in `Deployment/web`. */
  readonly title: string;
  readonly note: (field: Field, cause: string) => void;
}

/** Kubernetes reads YAML 1.1, which has more words for these. */
const truths = /^(?:true|yes|on|y)$/i;
const falsehoods = /^(?:false|no|off|n)$/i;

/**
 * A field that is missing or null can be asked like any other, and answers with undefined or an empty list. A value of the
 * wrong type is a usage error with file, line and path. Errors never quote a value, which may be secret, except in `choice`.
 */
export class Field {
  readonly #owner: Owner;
  readonly #parent: Field | undefined;
  readonly #key: string | number;
  readonly node: ComposeNode | undefined;
  #children: Map<string | number, Field> | undefined;
  #isRead = false;
  #scope: string | undefined;

  constructor(owner: Owner, node: ComposeNode | undefined, parent?: Field, key: Key = '') {
    this.#owner = owner;
    this.node = node?.kind === 'scalar' && node.value === null ? undefined : node;
    this.#parent = parent;
    this.#key = key;
  }

  /** Whether it is there and not null. Asking does not count as reading. */
  get isSet(): boolean {
    return this.node !== undefined;
  }

  /** Whether it is missing, null, `""`, `[]` or `{}`. Asking does not count as reading. */
  get isEmpty(): boolean {
    const { node } = this;
    if (node === undefined) return true;
    if (node.kind === 'scalar') return node.text === '';
    return (node.kind === 'map' ? node.entries.size : node.items.length) === 0;
  }

  /** Whether all of it has been dealt with. */
  get isRead(): boolean {
    return this.#isRead;
  }

  /** Whether anything inside it has been asked for. */
  get isOpened(): boolean {
    return this.#children !== undefined;
  }

  /** Of the nearest parent, if the field is missing. */
  get at(): Place {
    return this.node?.at ?? this.#parent?.at ?? { file: '', line: 0, column: 0 };
  }

  /** As in `spec.containers[0].image`. */
  get path(): string {
    if (this.#parent === undefined) return '';
    const above = this.#parent.path;
    return typeof this.#key === 'number' ? `${above}[${this.#key}]` : joined(above, this.#key);
  }

  /** As messages name it: `Deployment/web: spec.replicas`. */
  get title(): string {
    return this.#parent === undefined ? this.#owner.title : `${this.#owner.title}: ${this.path}`;
  }

  /** Its place in the support tables: the table, and a path such as `ports[].name`. */
  get row(): readonly [table: string, path: string] {
    if (this.#scope !== undefined || this.#parent === undefined) return [this.#scope ?? '', ''];
    const [table, above] = this.#parent.row;
    return [table, typeof this.#key === 'number' ? `${above}[]` : joined(above, this.#key)];
  }

  /** Names the support table in which the fields below this one are looked up, e.g. `container`. */
  as(table: string): this {
    this.#scope = table;
    return this;
  }

  /** `get('spec', 'replicas')` is `spec.replicas`. */
  get(key: string, ...further: readonly string[]): Field {
    const child = this.#child(key, this.#entries()?.get(key));
    const [next, ...rest] = further;
    return next === undefined ? child : child.get(next, ...rest);
  }

  /** The items of a list, each of which must be read. Null items are left out. */
  items(): readonly Field[] {
    const { node } = this;
    if (node === undefined) return [];
    if (node.kind !== 'list') throw this.problem('expected a list');
    return node.items.map((item, at) => this.#child(at, item)).filter(({ isSet }) => isSet);
  }

  /** The entries of a map, each of which must be read. */
  entries(): readonly (readonly [string, Field])[] {
    return [...(this.#entries() ?? [])].map(([key, node]) => [key, this.#child(key, node)]);
  }

  /** Any scalar, as it was written. */
  text(): string | undefined {
    this.#isRead = true;
    if (this.node === undefined || this.node.kind === 'scalar') return this.node?.text;
    throw this.problem('expected a string');
  }

  /** A text that must not be missing or empty. */
  required(): string {
    const text = this.text() ?? '';
    if (text === '') throw this.problem('is required');
    return text;
  }

  integer(min = 0, max = 2 ** 31 - 1): number | undefined {
    const value = this.integerOrText();
    if (value === undefined || (typeof value === 'number' && value >= min && value <= max))
      return value;
    throw this.problem(`expected a whole number from ${min} to ${max}`);
  }

  /** A port's number or name, or a count or percentage. */
  integerOrText(): number | string | undefined {
    const text = this.text();
    const value = this.node?.kind === 'scalar' ? this.node.value : undefined;
    if (typeof value === 'number' && Number.isSafeInteger(value)) return value;
    return text !== undefined && /^-?\d{1,15}$/.test(text) ? Number(text) : text;
  }

  boolean(): boolean | undefined {
    const text = this.text();
    if (text === undefined) return undefined;
    if (truths.test(text) || falsehoods.test(text)) return truths.test(text);
    throw this.problem('expected true or false');
  }

  /** An empty text counts as missing. */
  choice<const T extends string>(words: readonly T[]): T | undefined {
    const text = this.text() ?? '';
    const word = words.find((one) => one === text);
    if (word !== undefined || text === '') return word;
    throw this.problem(`'${text.slice(0, 80)}' is not supported: use ${words.join(', ')}`);
  }

  /** A list of strings. A null item is an empty string, as in Kubernetes. */
  texts(): readonly string[] {
    this.items();
    const items = this.node?.kind === 'list' ? this.node.items : [];
    return items.map((item, at) => this.#child(at, item).text() ?? '');
  }

  /** A map of strings, such as labels. */
  pairs(): Readonly<Record<string, string>> {
    return Object.fromEntries(this.entries().map(([key, value]) => [key, value.text() ?? '']));
  }

  /** Counts it as read, with everything in it. For what is harmless in this case; otherwise add a row to a support table. */
  ignore(): void {
    this.#isRead = true;
  }

  /** Counts it as read, and tells the user. Notes about the same kind of field with the same cause become one. */
  note(cause: string): void {
    this.#isRead = true;
    this.#owner.note(this, cause);
  }

  /** To be thrown: `FILE:LINE:COLUMN: Deployment/web: spec.replicas: CAUSE`. */
  problem(cause: string): UsageError {
    this.#isRead = true;
    return problemAt(this.at, this.title, cause);
  }

  /** Runs a parser on the text, and adds the location to its usage errors. */
  parsed<T>(parse: (text: string) => T): T | undefined {
    const text = this.text();
    try {
      return text === undefined ? undefined : parse(text);
    } catch (error) {
      throw error instanceof UsageError ? this.problem(error.message) : error;
    }
  }

  #entries(): ReadonlyMap<string, ComposeNode> | undefined {
    if (this.node === undefined || this.node.kind === 'map') return this.node?.entries;
    throw this.problem('expected a map');
  }

  #child(key: Key, node: ComposeNode | undefined): Field {
    this.#children ??= new Map();
    const child = this.#children.get(key) ?? new Field(this.#owner, node, this, key);
    this.#children.set(key, child);
    return child;
  }
}

type Key = string | number;

const joined = (above: string, key: string): string => (above === '' ? key : `${above}.${key}`);
