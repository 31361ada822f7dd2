/**
 * Reads the plain block style in which nearly all manifests are written, many times faster than the YAML library. It gives
 * up on anything else, mistakes included, and the library takes over.
 */
import { plainValue } from '../../compose/load/yaml-tree.ts';
import type { ComposeNode, MapNode, Place, ScalarNode } from '../../compose/node.ts';

const depthMax = 50;
const linesMax = 50_000;
/** Control characters and unusual white space. Tabs are allowed only in literal blocks. */
const special = /[^\t\n -~\u00a1-\ufefe]|[^\S\t\n ]/;
const keyPattern = /^(?:([\w./][\w./-]{0,500})|"([\w./-]{1,500})"):(?: +|$)/;
const quoted = /^(?:'((?:[^']|'')*)'|("(?:[^"\\]|\\["\\nt])*"))(?: +#.*| *)$/;
const plainStart = /^(?:[^-?:,[\]{}#&*!|>'"%@`]|[-?:][^ ])/;

/** The value of a scalar without quotes; undefined to give up. */
type ValueOf = (text: string) => ScalarNode['value'] | undefined;

class Unusual extends Error {}

class Reader {
  readonly #file: string;
  readonly #linesBefore: number;
  readonly #lines: readonly string[];
  readonly #valueOf: ValueOf;
  #row = 0;

  constructor(file: string, lines: readonly string[], linesBefore: number, valueOf: ValueOf) {
    this.#valueOf = valueOf;
    this.#file = file;
    this.#lines = lines;
    this.#linesBefore = linesBefore;
  }

  document(): readonly MapNode[] {
    const indent = this.#next();
    if (indent < 0) return [];
    const root = this.#map(indent, this.#place(indent), 0);
    if (this.#next() >= 0) throw new Unusual();
    return [root];
  }

  /** Skips empty lines and comments, and gives the indent of the line after them; -1 at the end. */
  #next(): number {
    for (; this.#row < this.#lines.length; this.#row++) {
      const line = this.#line();
      const indent = indentOf(line);
      if (indent === line.length || line[indent] === '#') continue;
      if (line.includes('\t')) throw new Unusual();
      return indent;
    }
    return -1;
  }

  #line(): string {
    return this.#lines[this.#row] ?? '';
  }

  #place(column: number): Place {
    return { file: this.#file, line: this.#linesBefore + this.#row + 1, column: column + 1 };
  }

  #isItem(column: number): boolean {
    const line = this.#line();
    return line[column] === '-' && (line[column + 1] ?? ' ') === ' ';
  }

  /** Its first key is in the current line, possibly after a dash. */
  #map(indent: number, at: Place, depth: number): MapNode {
    const entries = new Map<string, ComposeNode>();
    do {
      const match = keyPattern.exec(this.#line().slice(indent));
      const key = match?.[1] ?? match?.[2] ?? '';
      if (match === null || entries.has(key) || depth > depthMax) throw new Unusual();
      const start = indent + match[0].length;
      const isBelow = (this.#line()[start] ?? '#') === '#';
      entries.set(key, isBelow ? this.#below(indent, start, depth) : this.#scalar(indent, start));
    } while (this.#next() === indent);
    if (this.#next() > indent) throw new Unusual();
    return { kind: 'map', entries, at };
  }

  /** The value of a key that has nothing after it in its line. */
  #below(indent: number, start: number, depth: number): ComposeNode {
    const [at, end] = [this.#place(indent), this.#place(start)];
    this.#row++;
    const inner = this.#next();
    if (inner >= indent && this.#isItem(inner)) return this.#list(inner, at, depth + 1);
    if (inner <= indent) return { kind: 'scalar', value: null, text: '', at: end };
    if (keyPattern.test(this.#line().slice(inner))) return this.#map(inner, at, depth + 1);
    if (this.#line()[inner] === '|') throw new Unusual();
    return { ...this.#scalar(indent, inner), at };
  }

  #list(indent: number, at: Place, depth: number): ComposeNode {
    const items: ComposeNode[] = [];
    do {
      const line = this.#line();
      const start = indentOf(line, indent + 1);
      items.push(
        keyPattern.test(line.slice(start))
          ? this.#map(start, this.#place(start), depth + 1)
          : this.#scalar(indent, start),
      );
    } while (this.#next() === indent && this.#isItem(indent));
    if (this.#next() > indent) throw new Unusual();
    return { kind: 'list', items, at };
  }

  /** Also `{}` and simple lists in brackets. `indent` is that of the collection that contains it. */
  #scalar(indent: number, start: number): ComposeNode {
    const at = this.#place(start);
    const written = this.#line().slice(start).trimEnd();
    this.#row++;
    if (/^\|[-+]?$/.test(written)) return stringAt(this.#literal(indent, written), at);
    if (written === '{}') return { kind: 'map', entries: new Map(), at };
    if (written === '[]') return { kind: 'list', items: [], at };
    if (written.startsWith('[')) return flowList(written, at);
    if (!plainStart.test(written)) {
      const [, single, double] = (written.length < 10_000 ? quoted.exec(written) : null) ?? [];
      if (single !== undefined) return stringAt(single.replaceAll("''", "'"), at);
      if (double !== undefined) return stringAt(JSON.parse(double) as string, at);
      throw new Unusual();
    }
    const comment = written.indexOf(' #');
    const text = comment < 0 ? written : written.slice(0, comment).trimEnd();
    const value = this.#valueOf(text);
    if (value === undefined || text.includes(': ') || text.endsWith(':')) throw new Unusual();
    return { kind: 'scalar', value, text, at };
  }

  #literal(outer: number, header: string): string {
    const indent = indentOf(this.#line());
    if (indent <= outer || (this.#line()[indent] ?? '\t') === '\t') throw new Unusual();
    const lines: string[] = [];
    for (; this.#row < this.#lines.length; this.#row++) {
      const line = this.#line();
      if (indentOf(line) < Math.min(indent, line.length)) break;
      lines.push(line.slice(indent));
    }
    const end = lines.length - Number(this.#row === this.#lines.length && lines.at(-1) === '');
    while (lines.at(-1) === '') lines.pop();
    // Whether white space at the end is content has rules of its own.
    if (lines.at(-1)?.trim() === '') throw new Unusual();
    const breaks = header === '|+' ? end - lines.length + 1 : Number(header === '|');
    return lines.join('\n') + '\n'.repeat(breaks);
  }
}

function indentOf(line: string, from = 0): number {
  let column = from;
  while (line.charCodeAt(column) === 32) column++;
  return column;
}

/** As in `["sh", "-c"]`: quoted items without escapes, in one line. */
function flowList(written: string, at: Place): ComposeNode {
  const item = / *(?:"([^"\\]*)"|'([^']*)') *(,|\]$)/y;
  item.lastIndex = 1;
  const items: ComposeNode[] = [];
  for (let match = item.exec(written); match !== null; match = item.exec(written)) {
    const column = at.column + indentOf(written, match.index);
    items.push(stringAt(match[1] ?? match[2] ?? '', { ...at, column }));
    if (match[3] === ']') return { kind: 'list', items, at };
  }
  throw new Unusual();
}

const stringAt = (text: string, at: Place): ScalarNode => ({
  kind: 'scalar',
  value: text,
  text,
  at,
});

/** `text` is one document with LF line ends. None if it is empty; undefined if the library must read it. */
export function readPlainYaml(
  file: string,
  text: string,
  linesBefore: number,
  valueOf: ValueOf = plainValue,
): readonly MapNode[] | undefined {
  const lines = text.split('\n');
  if (lines.length > linesMax || special.test(text)) return undefined;
  try {
    return new Reader(file, lines, linesBefore, valueOf).document();
  } catch (error) {
    if (error instanceof Unusual) return undefined;
    throw error;
  }
}
