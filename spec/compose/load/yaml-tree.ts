/** Turns the text of a YAML file into trees, one per document. Anchors and merge keys (`<<`) are resolved. */
import { LineCounter, isAlias, isMap, isScalar, isSeq, parseAllDocuments } from 'yaml';
import type { Node, Pair, Scalar } from 'yaml';
import { exceededExpansion, exceededLimit, positionIn } from '../../yaml/yaml-limits.ts';
import type { Excess } from '../../yaml/yaml-limits.ts';
import { findYamlMistake } from '../../yaml/yaml-mistakes.ts';
import { problemAt } from '../problem.ts';
import type { ComposeNode, MapNode, Place, ScalarNode } from '../node.ts';

/** Resolves plain YAML scalars like Compose's parser, which follows neither YAML 1.1 nor 1.2. */
const integer = /^[-+]?(?:0b[01_]+|0o?[0-7_]+|0x[0-9a-fA-F_]+|[0-9][0-9_]*)$/;
const float = /^[-+]?(?:\.[0-9]+|[0-9][0-9_]*(?:\.[0-9_]*)?)(?:[eE][-+]?[0-9]+)?$/;
const infinity = /^([-+]?)\.(?:inf|Inf|INF)$/;

const words: ReadonlyMap<string, ScalarNode['value']> = new Map([
  ...['', '~', 'null', 'Null', 'NULL'].map((text) => [text, null] as const),
  ...['true', 'True', 'TRUE'].map((text) => [text, true] as const),
  ...['false', 'False', 'FALSE'].map((text) => [text, false] as const),
]);

/** `yes`, `no`, `on`, `off`, `22:22` and dates are strings; `0440` and `0o440` are octal. */
export function plainValue(text: string): ScalarNode['value'] {
  const word = words.get(text);
  if (word !== undefined) return word;
  if (!/^[-+.0-9]/.test(text)) return text;
  if (integer.test(text)) return integerOf(text);
  if (float.test(text)) return Number(text.replaceAll('_', ''));
  const sign = infinity.exec(text)?.[1];
  if (sign !== undefined) return sign === '-' ? -Infinity : Infinity;
  return /^\.(?:nan|NaN|NAN)$/.test(text) ? NaN : text;
}

function integerOf(text: string): number {
  const digits = text.replaceAll('_', '').replace(/^[-+]/, '');
  const size = /^0[0-7]+$/.test(digits) ? parseInt(digits, 8) : Number(digits);
  return text.startsWith('-') ? -size : size;
}

/** Attribute names from the root, as in ["services", "web", "ports"]. */
export type Path = readonly string[];

export interface YamlDocument {
  readonly root: MapNode;
  /** Attributes tagged `!reset` or `!override`: their values from earlier files are discarded. */
  readonly cleared: readonly Path[];
}

interface Built {
  /** Undefined for `!reset`. */
  readonly node: ComposeNode | undefined;
  /** Relative to the node. */
  readonly cleared: readonly Path[];
}

/** How a kind of file differs from a Compose file. */
export interface Dialect {
  /** The lines of the file that precede the text. */
  readonly linesBefore: number;
  /** What a document should be. */
  readonly expected: string;
  /** Whether the last of several equal keys counts. Otherwise they are an error. */
  readonly allowsDuplicates: boolean;
}

const compose: Dialect = {
  linesBefore: 0,
  expected: 'a map with top-level attributes such as services:',
  allowsDuplicates: false,
};

export function parseDocuments(
  file: string,
  text: string,
  warn: (message: string, at: Place) => void,
  { linesBefore, expected, allowsDuplicates } = compose,
): readonly YamlDocument[] {
  const lines = new LineCounter();
  const placeOf = (offset: number): Place => {
    const { line, col } = lines.linePos(offset);
    return { file, line: line + linesBefore, column: col };
  };
  const refuse = (excess: Excess | undefined): void => {
    if (excess === undefined) return;
    const { line, column } = positionIn(text, excess.offset);
    throw problemAt({ file, line: line + linesBefore, column }, '', excess.cause);
  };
  refuse(exceededLimit(text));
  // The failsafe schema leaves scalars as strings. The library's unique key check takes quadratic time.
  const options = { schema: 'failsafe', lineCounter: lines, prettyErrors: false } as const;
  const documents = parseAllDocuments(text, { ...options, uniqueKeys: false, logLevel: 'silent' });
  refuse(exceededExpansion(documents));
  return documents.flatMap((document) => {
    const { errors, contents } = document;
    const [error] = errors;
    if (error !== undefined) {
      const { offset, message } = findYamlMistake(text, document, error);
      throw problemAt(placeOf(offset), '', `not valid YAML: ${message}`);
    }
    if (contents === null || (isScalar(contents) && contents.source === '')) return [];
    const builder = new TreeBuilder(placeOf, warn, allowsDuplicates);
    const { node, cleared } = builder.build(contents, undefined);
    if (node?.kind !== 'map')
      throw problemAt(placeOf(contents.range?.[0] ?? 0), '', `expected ${expected}`);
    return [{ root: node, cleared }];
  });
}

class TreeBuilder {
  readonly #placeOf: (offset: number) => Place;
  readonly #warn: (message: string, at: Place) => void;
  readonly #anchors = new Map<string, Built>();
  readonly #allowsDuplicates: boolean;

  constructor(
    placeOf: (offset: number) => Place,
    warn: (message: string, at: Place) => void,
    allowsDuplicates: boolean,
  ) {
    this.#allowsDuplicates = allowsDuplicates;
    this.#placeOf = placeOf;
    this.#warn = warn;
  }

  /** `key` is the location of the value's key, if it has one. */
  build(given: unknown, key: Place | undefined): Built {
    const node = given as Node | null;
    const start =
      node?.range === undefined || node.range === null ? key : this.#placeOf(node.range[0]);
    // A value that starts below its key is reported at the key.
    const at = key !== undefined && start?.line !== key.line ? key : start;
    if (at === undefined) throw new Error('YAML node has no source location');
    if (isAlias(node)) return this.#aliased(node.source, at);
    const built = this.#content(node, at);
    const anchor = isScalar(node) || isMap(node) || isSeq(node) ? node.anchor : undefined;
    const tagged = this.#tagged(node?.tag, built);
    if (anchor !== undefined) this.#anchors.set(anchor, tagged);
    return tagged;
  }

  #aliased(name: string, at: Place): Built {
    const built = this.#anchors.get(name);
    if (built === undefined)
      throw problemAt(at, '', `alias *${name} has no preceding anchor &${name} in this document`);
    return built.node === undefined ? built : { ...built, node: { ...built.node, at } };
  }

  #tagged(tag: string | undefined, built: Built): Built {
    if (tag === '!reset') return { node: undefined, cleared: [[]] };
    return tag === '!override' ? { ...built, cleared: [[]] } : built;
  }

  #content(node: Node | null, at: Place): Built {
    if (isMap(node)) return this.#map(node.items, at);
    if (isSeq(node)) return this.#list(node.items, at);
    const text = isScalar(node) ? textOf(node) : '';
    const isPlain = !isScalar(node) || node.type === 'PLAIN';
    const value = isPlain && node?.tag !== 'tag:yaml.org,2002:str' ? plainValue(text) : text;
    return { node: { kind: 'scalar', value, text, at }, cleared: [] };
  }

  #list(items: readonly unknown[], at: Place): Built {
    const parts = items.map((item) => this.build(item, undefined));
    if (parts.some(({ cleared }) => cleared.some((path) => path.length === 0)))
      this.#warn('!reset and !override have no effect on list items: tag the whole list', at);
    const nodes = parts.flatMap(({ node }) => (node === undefined ? [] : [node]));
    return { node: { kind: 'list', items: nodes, at }, cleared: [] };
  }

  #map(pairs: readonly Pair[], at: Place): Built {
    const entries = new Map<string, ComposeNode>();
    const places = new Map<string, Place>();
    const merged: Built[] = [];
    const cleared: Path[] = [];
    for (const { key, value } of pairs) {
      const start = this.#placeOf((key as Node | null)?.range?.[0] ?? 0);
      if (!isScalar(key)) throw problemAt(start, '', 'expected a key before the colon');
      const name = textOf(key);
      const first = places.get(name);
      if (first !== undefined && !this.#allowsDuplicates)
        throw problemAt(
          start,
          '',
          `duplicate key '${name}', already defined at line ${first.line}: remove one`,
        );
      places.set(name, start);
      const built = this.build(value, start);
      if (name === '<<' && key.type === 'PLAIN') {
        merged.push(...mapsOf(built, start));
        continue;
      }
      if (first !== undefined && !isSameScalar(entries.get(name), built.node))
        this.#warn(`duplicate key '${name}': the one at line ${first.line} is ignored`, start);
      for (const path of built.cleared) cleared.push([name, ...path]);
      if (built.node !== undefined) entries.set(name, built.node);
    }
    for (const { node, cleared: paths } of merged) {
      cleared.push(...paths.filter(([name = '']) => !places.has(name)));
      if (node?.kind !== 'map') continue;
      for (const [name, value] of node.entries)
        if (!places.has(name) && !entries.has(name)) entries.set(name, value);
    }
    return { node: { kind: 'map', entries, at }, cleared };
  }
}

const isSameScalar = (a: ComposeNode | undefined, b: ComposeNode | undefined): boolean =>
  a?.kind === 'scalar' && b?.kind === 'scalar' && a.text === b.text;

/** What `<<` merges: a map, or a list of maps where the first takes precedence. */
function mapsOf(built: Built, at: Place): readonly Built[] {
  const { node } = built;
  if (node?.kind === 'map') return [built];
  if (node?.kind === 'list' && node.items.every(({ kind }) => kind === 'map'))
    return node.items.map((item) => ({ node: item, cleared: [] }));
  throw problemAt(
    at,
    '',
    "'<<' can only merge maps: write the anchored values as NAME: VALUE, not as a list",
  );
}

/** In the failsafe schema all values are strings, except the key `!!merge <<`, which some tools write. */
const textOf = ({ value, source }: Scalar): string =>
  typeof value === 'string' ? value : (source ?? '');
