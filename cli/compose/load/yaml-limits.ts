/** Rejects YAML that would be too expensive to parse: each token costs time, and each nesting level a stack frame. */
import { Lexer } from 'yaml';

/** Roughly the number of tokens in a file of 100 000 lines. */
const tokensMax = 600_000;
const depthMax = 100;

/** Synthetic lexer tokens that mark a document, a scalar, or the end of a flow collection. */
const marks = ['\u0002', '\u001F', '\u0018'];

/** Describes the limit that the text exceeds, if any. */
export function exceededLimit(
  text: string,
): { readonly cause: string; readonly offset: number } | undefined {
  let [offset, tokens, brackets, dashes] = [0, 0, 0, 0];
  for (const token of new Lexer().lex(text)) {
    if (++tokens > tokensMax) return { cause: 'the file is too large: split it', offset };
    if (token === '[' || token === '{') brackets++;
    if (token === ']' || token === '}') brackets--;
    // Lists of lists can be written in one line: "- - - a".
    if (token === '-' || token === '?') dashes++;
    if (token.startsWith('\n') || token.startsWith('\r')) dashes = 0;
    if (brackets + dashes > depthMax)
      return { cause: `more than ${depthMax} levels of nesting`, offset };
    if (!marks.includes(token)) offset += token.length;
  }
  return undefined;
}
