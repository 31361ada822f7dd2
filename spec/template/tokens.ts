/** Splits a template into text and the tokens of its actions. */
import { templateError } from './source.ts';
import type { Source } from './source.ts';

export type TokenKind =
  | 'text'
  | 'open'
  | 'close'
  | 'string'
  | 'character'
  | 'number'
  | 'field'
  | 'dot'
  | 'variable'
  | 'word'
  | 'mark'
  | 'end of the template';

export interface Token {
  readonly kind: TokenKind;
  /** Source text; for `text` tokens after trimming. */
  readonly text: string;
  readonly offset: number;
  /** Whether it follows white space, and so starts a new operand. */
  readonly isSpaced: boolean;
}

/** In order of precedence, and otherwise the most frequent first. */
const patterns: readonly { readonly kind: TokenKind; readonly pattern: RegExp }[] = [
  { kind: 'word', pattern: /[\p{L}_][\p{L}\p{Nd}_]*/uy },
  { kind: 'field', pattern: /\.[\p{L}_][\p{L}\p{Nd}_]*/uy },
  { kind: 'variable', pattern: /\$[\p{L}\p{Nd}_]*/uy },
  { kind: 'string', pattern: /"[^"\\\n]*(?:\\.[^"\\\n]*)*"|`[^`]*`/y },
  { kind: 'mark', pattern: /:=|[=|(),]/y },
  { kind: 'character', pattern: /'[^'\\\n]*(?:\\.[^'\\\n]*)*'/y },
  { kind: 'number', pattern: /[+-]?\.?\d(?:[eEpP][+-]\d|[\w.])*/y },
  { kind: 'dot', pattern: /\./y },
];

const comment = /\/\*[\s\S]*?\*\/([ \t\r\n]+-)?\}\}/y;

function matchAt(pattern: RegExp, text: string, offset: number): RegExpExecArray | null {
  pattern.lastIndex = offset;
  return pattern.exec(text);
}

function blanksAt(text: string, offset: number): number {
  let end = offset;
  while (end < text.length && ' \t\r\n'.includes(text.charAt(end))) end++;
  return end - offset;
}

const trimStart = (text: string): string => text.slice(blanksAt(text, 0));
function trimEnd(text: string): string {
  let end = text.length;
  while (end > 0 && ' \t\r\n'.includes(text.charAt(end - 1))) end--;
  return text.slice(0, end);
}

/** All tokens, followed by one of kind 'end of the template'. */
export function tokensOf(source: Source): Token[] {
  const { text } = source;
  const tokens: Token[] = [];
  let offset = 0;
  let isTrimmed = false;
  for (;;) {
    const open = text.indexOf('{{', offset);
    const trimsBefore = open >= 0 && /^-[ \t\r\n]/.test(text.slice(open + 2, open + 4));
    let plain = text.slice(offset, open < 0 ? text.length : open);
    if (isTrimmed) plain = trimStart(plain);
    if (trimsBefore) plain = trimEnd(plain);
    if (plain !== '') tokens.push({ kind: 'text', text: plain, offset, isSpaced: false });
    if (open < 0) break;
    ({ offset, isTrimmed } = readAction(source, open, open + (trimsBefore ? 3 : 2), tokens));
  }
  tokens.push({
    kind: 'end of the template',
    text: '',
    offset: text.length,
    isSpaced: false,
  });
  return tokens;
}

/** Adds the tokens of the action at `open`; returns the offset after it. */
function readAction(
  source: Source,
  open: number,
  start: number,
  tokens: Token[],
): { readonly offset: number; readonly isTrimmed: boolean } {
  const { text } = source;
  const first = start + blanksAt(text, start);
  if (text.startsWith('/*', first)) {
    const found = matchAt(comment, text, first);
    if (found !== null)
      return { offset: first + found[0].length, isTrimmed: found[1] !== undefined };
    const isEnded = text.includes('*/', first + 2);
    throw templateError(
      source,
      open,
      isEnded ? "a comment must end right before '}}'" : 'unclosed comment',
    );
  }
  tokens.push({ kind: 'open', text: '{{', offset: open, isSpaced: false });
  let offset = start;
  for (;;) {
    const skipped = blanksAt(text, offset);
    offset += skipped;
    const isSpaced = skipped > 0;
    const isTrimmed = isSpaced && text.startsWith('-}}', offset);
    if (isTrimmed || text.startsWith('}}', offset)) {
      tokens.push({ kind: 'close', text: '}}', offset, isSpaced });
      return { offset: offset + (isTrimmed ? 3 : 2), isTrimmed };
    }
    const token = readToken(source, offset, isSpaced, open);
    tokens.push(token);
    offset += token.text.length;
  }
}

function readToken(source: Source, offset: number, isSpaced: boolean, open: number): Token {
  const { text } = source;
  const found = patterns.find(({ pattern }) => {
    pattern.lastIndex = offset;
    return pattern.test(text);
  });
  if (found !== undefined)
    return {
      kind: found.kind,
      text: text.slice(offset, found.pattern.lastIndex),
      offset,
      isSpaced,
    };
  if (offset >= text.length) throw templateError(source, open, "unclosed action: '}}' is missing");
  const wrong = String.fromCodePoint(text.codePointAt(offset) ?? 0);
  if ('"`\''.includes(wrong)) throw templateError(source, offset, 'unterminated quoted string');
  throw templateError(source, offset, `unexpected ${JSON.stringify(wrong)} in an action`);
}
