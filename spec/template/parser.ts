import { parseNumber, unquote } from './constants.ts';
import type { Pipeline, TemplateCommand, TemplateNode, Term } from './nodes.ts';
import { templateError } from './source.ts';
import type { Source } from './source.ts';
import { tokensOf } from './tokens.ts';
import type { Token } from './tokens.ts';

/** Maximum nesting depth of blocks and parentheses. */
const depthMax = 100;

const keywords = new Set([
  ...['if', 'else', 'end', 'range', 'with', 'define', 'template', 'block', 'break', 'continue'],
]);

type Nodes = readonly TemplateNode[];

/** What ended a list of nodes: `{{end}}`, or `{{else`, whose rest is not parsed yet. */
type ListEnd = 'end' | 'else';

/** Parses a template; `definitions` contains its named templates. */
export class Parser {
  readonly definitions = new Map<string, Nodes>();
  readonly #source: Source;
  readonly #hasFunction: (name: string) => boolean;
  readonly #tokens: readonly Token[];
  #at = 0;
  #depth = 0;
  #rangeDepth = 0;
  #variables: string[] = ['$'];

  constructor(source: Source, hasFunction: (name: string) => boolean) {
    this.#source = source;
    this.#hasFunction = hasFunction;
    this.#tokens = tokensOf(source);
  }

  parse(): Nodes {
    const nodes: TemplateNode[] = [];
    while (this.#peek().kind !== 'end of the template') {
      if (this.#peekKeyword() === 'define') this.#define();
      else {
        const node = this.#node();
        if (typeof node === 'string')
          throw this.#error(this.#peek(-1), `unexpected {{${node}}}: no block is open`);
        nodes.push(...node);
      }
    }
    return nodes;
  }

  #peek(ahead = 0): Token {
    const token = this.#tokens[Math.min(this.#at + ahead, this.#tokens.length - 1)];
    if (token === undefined) throw new RangeError('a template without its last token');
    return token;
  }

  #next(): Token {
    const token = this.#peek();
    this.#at++;
    return token;
  }

  #error(token: Token, message: string): Error {
    return templateError(this.#source, token.offset, message);
  }

  #unexpected(token: Token = this.#peek(), where = ''): Error {
    const what =
      token.kind === 'end of the template' ? token.kind : (JSON.stringify(token.text) ?? '');
    const missing =
      token.kind === 'end of the template' && where === '' ? ": '{{end}}' is missing" : '';
    return this.#error(token, `unexpected ${what}${where}${missing}`);
  }

  #isMark(text: string, token = this.#peek()): boolean {
    return token.kind === 'mark' && token.text === text;
  }

  /** The keyword of the next action, if any. */
  #peekKeyword(): string | undefined {
    const word = this.#peek(1);
    const isKeyword = this.#peek().kind === 'open' && word.kind === 'word';
    return isKeyword && keywords.has(word.text) ? word.text : undefined;
  }

  #close(where: string): void {
    if (this.#peek().kind !== 'close') throw this.#unexpected(this.#peek(), ` in ${where}`);
    this.#at++;
  }

  #deeper<T>(read: () => T): T {
    if (++this.#depth > depthMax)
      throw this.#error(this.#peek(), `blocks nested deeper than ${depthMax}`);
    try {
      return read();
    } finally {
      this.#depth--;
    }
  }

  /** The next node (none for an empty definition), or the end of the current list. */
  #node(): Nodes | ListEnd {
    const keyword = this.#peekKeyword();
    const first = this.#next();
    if (first.kind === 'text') return [{ kind: 'text', text: first.text }];
    if (first.kind !== 'open') throw this.#unexpected(first);
    if (keyword === undefined) {
      const pipeline = this.#pipeline('command');
      this.#close('command');
      return [{ kind: 'action', pipeline }];
    }
    const word = this.#next();
    switch (keyword) {
      case 'end':
        this.#close('end');
        return 'end';
      case 'else':
        return 'else';
      case 'if':
      case 'with':
      case 'range':
        return [this.#deeper(() => this.#control(keyword))];
      case 'break':
      case 'continue':
        if (this.#rangeDepth === 0) throw this.#error(word, `{{${keyword}}} outside {{range}}`);
        this.#close(keyword);
        return [{ kind: keyword }];
      case 'template':
        return [this.#call(word)];
      case 'block':
        return [this.#deeper(() => this.#block(word))];
      default:
        throw this.#unexpected(word, ': definitions must not be inside a block');
    }
  }

  #list(): { readonly nodes: Nodes; readonly end: ListEnd } {
    const nodes: TemplateNode[] = [];
    for (;;) {
      if (this.#peek().kind === 'end of the template') throw this.#unexpected();
      const node = this.#node();
      if (typeof node === 'string') return { nodes, end: node };
      nodes.push(...node);
    }
  }

  #control(kind: 'if' | 'with' | 'range'): TemplateNode {
    const outer = this.#variables.length;
    const pipeline = this.#pipeline(kind);
    this.#close(kind);
    if (kind === 'range') this.#rangeDepth++;
    const { nodes: body, end } = this.#list();
    if (kind === 'range') this.#rangeDepth--;
    let otherwise: Nodes = [];
    if (end === 'else') {
      const next = this.#peek();
      const isChained = next.kind === 'word' && next.text === kind && kind !== 'range';
      if (isChained) {
        // {{else if}} has no {{end}} of its own.
        this.#at++;
        otherwise = [this.#deeper(() => this.#control(kind))];
      } else {
        this.#close('else');
        const rest = this.#list();
        if (rest.end === 'else')
          throw this.#unexpected(this.#tokens[this.#at - 1], ' after {{else}}');
        otherwise = rest.nodes;
      }
    }
    this.#variables.length = outer;
    return { kind, pipeline, body, otherwise };
  }

  #name(where: string): string {
    const token = this.#next();
    const name = token.kind === 'string' ? unquote(token.text) : undefined;
    if (name === undefined) throw this.#unexpected(token, ` in ${where}: a quoted name is needed`);
    return name;
  }

  #call(word: Token): TemplateNode {
    const name = this.#name('template');
    const pipeline = this.#peek().kind === 'close' ? undefined : this.#pipeline('template');
    const written = this.#written(word);
    this.#close('template');
    return { kind: 'template', name, pipeline, offset: word.offset, written };
  }

  #define(): void {
    this.#at += 2;
    const name = this.#name('define');
    this.#close('define');
    this.#definition(name, 'define');
  }

  #block(word: Token): TemplateNode {
    const name = this.#name('block');
    const pipeline = this.#pipeline('block');
    const written = this.#written(word);
    this.#close('block');
    this.#definition(name, 'block');
    return { kind: 'template', name, pipeline, offset: word.offset, written };
  }

  /** The body up to `{{end}}`, without access to outer variables. */
  #definition(name: string, where: string): void {
    const first = this.#peek(-1);
    const [variables, rangeDepth] = [this.#variables, this.#rangeDepth];
    [this.#variables, this.#rangeDepth] = [['$'], 0];
    const { nodes, end } = this.#list();
    if (end === 'else') throw this.#unexpected(this.#tokens[this.#at - 1], ` in ${where}`);
    [this.#variables, this.#rangeDepth] = [variables, rangeDepth];
    const isEmpty = (list: Nodes): boolean =>
      list.every((node) => node.kind === 'text' && node.text.trim() === '');
    const known = this.definitions.get(name) ?? [];
    if (!isEmpty(known) && !isEmpty(nodes))
      throw this.#error(first, `multiple definition of template "${name}"`);
    // As in Go, an empty definition does not replace a non-empty one.
    if (isEmpty(known)) this.definitions.set(name, nodes);
  }

  /** The source text from `first` to the next token. */
  #written(first: Token): string {
    const last = this.#tokens[this.#at - 1] ?? first;
    return this.#source.text.slice(first.offset, last.offset + last.text.length);
  }

  #pipeline(where: string): Pipeline {
    const first = this.#peek();
    const { variables, isAssignment } = this.#declaration(where);
    const commands: TemplateCommand[] = [];
    do commands.push(this.#command(where, commands.length > 0));
    while (
      // As in Go, a pipe at the end is allowed.
      this.#isMark('|') &&
      this.#next() &&
      this.#peek().kind !== 'close'
    );
    if (isAssignment) {
      for (const name of variables) this.#checkVariable(name, first);
    } else this.#variables.push(...variables);
    return {
      variables,
      isAssignment,
      commands,
      offset: first.offset,
      written: this.#written(first),
    };
  }

  #declaration(where: string): Pick<Pipeline, 'variables' | 'isAssignment'> {
    const names: string[] = [];
    let ahead = 0;
    while (this.#peek(ahead).kind === 'variable') {
      names.push(this.#peek(ahead).text);
      const mark = this.#peek(ahead + 1);
      if (this.#isMark(':=', mark) || this.#isMark('=', mark)) {
        if (names.length > (where === 'range' ? 2 : 1))
          throw this.#error(this.#peek(), `too many declarations in ${where}`);
        this.#at += ahead + 2;
        return { variables: names, isAssignment: mark.text === '=' };
      }
      if (!this.#isMark(',', mark)) break;
      ahead += 2;
    }
    return { variables: [], isAssignment: false };
  }

  #command(where: string, isPiped: boolean): TemplateCommand {
    const first = this.#peek();
    const terms: Term[] = [];
    for (;;) {
      const token = this.#peek();
      if (token.kind === 'close' || this.#isMark(')') || this.#isMark('|')) break;
      if (terms.length > 0 && !token.isSpaced) throw this.#unexpected(token, ' in operand');
      terms.push(this.#operand());
    }
    const head = terms[0];
    if (head === undefined)
      throw first.kind === 'close' && !isPiped
        ? this.#error(first, `missing value for ${where}`)
        : this.#unexpected(first, ` in ${where}: a value is missing`);
    const isValue = head.kind === 'constant' || head.kind === 'nil' || head.kind === 'dot';
    if (isPiped && isValue) throw this.#error(first, `cannot pipe to a value: ${head.written}`);
    return { terms, offset: first.offset, written: this.#written(first) };
  }

  /** A term with the fields that follow it without a space. */
  #operand(): Term {
    const first = this.#peek();
    const term = this.#term();
    const names: string[] = [];
    const next = this.#peek();
    while (this.#peek().kind === 'field' && !this.#peek().isSpaced)
      names.push(this.#next().text.slice(1));
    if (names.length === 0) return term;
    if (term.kind === 'constant' || term.kind === 'nil' || term.kind === 'dot')
      throw this.#unexpected(next, ` after ${term.written}`);
    const written = this.#written(first);
    const isField = term.kind === 'fields';
    return {
      kind: 'fields',
      of: isField ? term.of : term,
      names: isField ? [...term.names, ...names] : names,
      offset: next.offset,
      written,
    };
  }

  #term(): Term {
    const token = this.#next();
    const { offset, text: written } = token;
    switch (token.kind) {
      case 'dot':
        return { kind: 'dot', offset, written };
      case 'field':
        return {
          kind: 'fields',
          of: { kind: 'dot', offset, written },
          names: [token.text.slice(1)],
          offset,
          written,
        };
      case 'variable':
        this.#checkVariable(token.text, token);
        return { kind: 'variable', name: token.text, offset, written };
      case 'string':
      case 'character':
      case 'number':
        return { kind: 'constant', value: this.#constant(token), offset, written };
      case 'word':
        return this.#word(token);
      default:
        if (this.#isMark('(', token)) return this.#group(token);
        throw this.#unexpected(token, ' in operand');
    }
  }

  #constant(token: Token): string | number | bigint {
    if (token.kind === 'number') {
      const value = parseNumber(token.text);
      if (value === undefined) throw this.#error(token, `bad number syntax: ${token.text}`);
      return value;
    }
    const text = unquote(token.text);
    if (text === undefined) throw this.#error(token, `bad escape in ${token.text}`);
    if (token.kind === 'string') return text;
    const [only, ...more] = text;
    if (only === undefined || more.length > 0)
      throw this.#error(
        token,
        `${token.text} is not a single character: use double quotes for strings`,
      );
    return only.codePointAt(0) ?? 0;
  }

  #word(token: Token): Term {
    const { text: name, offset } = token;
    const written = name;
    if (name === 'nil') return { kind: 'nil', offset, written };
    if (name === 'true' || name === 'false')
      return { kind: 'constant', value: name === 'true', offset, written };
    if (keywords.has(name)) throw this.#unexpected(token, ' in operand');
    if (!this.#hasFunction(name))
      throw this.#error(token, `function ${JSON.stringify(name)} not defined`);
    return { kind: 'function', name, offset, written };
  }

  #group(open: Token): Term {
    const pipeline = this.#deeper(() => this.#pipeline('parenthesized pipeline'));
    if (!this.#isMark(')')) throw this.#error(open, 'unclosed left paren');
    this.#at++;
    return { kind: 'pipeline', pipeline, offset: open.offset, written: this.#written(open) };
  }

  #checkVariable(name: string, token: Token): void {
    if (!this.#variables.includes(name)) throw this.#error(token, `undefined variable "${name}"`);
  }
}
