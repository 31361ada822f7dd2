/** Finds the command lines of `tsctl` in the strings of a source file and in a page of the manual. */
import { parseSync } from 'oxc-parser';

/** Stands for text that is known only at run time. */
export const unknownText = '§';

export interface NamedCommand {
  /** After `tsctl`, without quotes, and up to the first operator of the shell. */
  readonly words: readonly string[];
  /** It is meant to be typed as it stands. Otherwise it may name a command or a flag without their arguments. */
  readonly isWhole: boolean;
}

const word =
  /(?:'[^']*'|"(?:\\.|[^"\\])*"|\$\([^)]*\)|\$\{\{.*?\}\}|<[A-Z_a-z-]+>|\\.|[^\s'"\\;&|<>)])(?:\|(?=\w))?/;
const words = new RegExp(`[ \\t]*(?!#|\\d>)((?:${word.source})+)`, 'gy');

const wordsOf = (line: string): readonly string[] =>
  [...line.matchAll(words)].map(([, one = '']) => one.replaceAll(/['"]/g, ''));

/** At the start of a line, or after an operator, a prompt, `sudo`, a variable or a key of YAML. */
const inShell =
  /(?:^\s*(?:[$-] |run: )?|[;&|] |\$\(|\bsudo |\b[A-Z_]+=\S+ |\bssh \S+ )tsctl (?=(.*))/gm;

const inScript = (script: string, isWhole: boolean): readonly NamedCommand[] =>
  [...script.replaceAll(/\\\n/g, ' ').matchAll(inShell)].map(([, line = '']) => ({
    words: wordsOf(line),
    isWhole,
  }));

/** `groups`: the manual also names their commands without `tsctl`, as in `service ls`. */
export function commandsInPage(page: string, groups: readonly string[]): readonly NamedCommand[] {
  const short = new RegExp(`^(?=(?:${groups.join('|')}) [a-z-]+(?:$| [^a-z]))`);
  const withoutUsage = (block: string): string =>
    block.replaceAll(/^ *tsctl (?:.*(?:\[OPTIONS\]|, tsctl )|─).*/gm, '');
  return page.split(/^ *```.*$/m).flatMap((part, at) =>
    at % 2 === 1
      ? [...inScript(withoutUsage(part), true), ...inQuotes(part)]
      : [...part.matchAll(/`([^`]+)`/g)].flatMap(([, span = '']) => {
          const line = span.replaceAll(/\s+/g, ' ').replaceAll('\\|', '|');
          return inScript(line.replace(short, 'tsctl '), false);
        }),
  );
}

/** A quote ends before a space or a punctuation mark, so that it can contain quoted arguments. */
const quotedCommand =
  /(\b(?:run|see|try) )?'((?:sudo |[^'\n]*\| )?tsctl (?:[^']|(?<=[ =])'[^' ][^']*')*)'/gi;

const inQuotes = (text: string): readonly NamedCommand[] =>
  [...text.matchAll(quotedCommand)].flatMap(([, verb, line = '']) =>
    inScript(line.replaceAll(/\s+/g, ' '), verb !== undefined),
  );

type Operand = 'left' | 'right' | 'consequent' | 'alternate' | 'expression' | 'callee';

/** The fields of ESTree's nodes that matter here. */
interface Syntax extends Readonly<Record<Operand, Syntax>> {
  readonly type?: string;
  readonly name?: string;
  readonly operator?: string;
  readonly value?: unknown;
  readonly expressions: readonly Syntax[];
  readonly children: readonly Syntax[];
  readonly quasis: readonly { readonly value: { readonly cooked: string | null } }[];
}

const variantsMax = 16;

const joined = (parts: readonly (readonly string[])[]): readonly string[] =>
  parts.reduce(
    (heads, tails) =>
      heads.flatMap((head) => tails.map((tail) => head + tail)).slice(0, variantsMax),
    [''],
  );

/** The texts that an expression can have. Those of the expressions that it cannot follow are added to `found`. */
function textsOf(node: Syntax, found: string[]): readonly string[] {
  const of = (child: unknown): readonly string[] => textsOf(child as Syntax, found);
  const { type, value, operator, callee } = node;
  if (typeof value === 'string')
    return [type === 'JSXText' ? value.replaceAll(/\s+/g, ' ') : value];
  if (type === 'BinaryExpression' && operator === '+')
    return joined([of(node.left), of(node.right)]);
  if (type === 'ConditionalExpression') return [...of(node.consequent), ...of(node.alternate)];
  if (type === 'ParenthesizedExpression' || type === 'JSXExpressionContainer')
    return of(node.expression);
  if (type === 'TemplateLiteral') {
    const { expressions, quasis } = node;
    return joined(
      quasis.flatMap(({ value: { cooked } }, at) => [
        [cooked ?? ''],
        at < expressions.length ? of(expressions[at]) : [''],
      ]),
    );
  }
  if (type === 'JSXElement') found.push(...joined(node.children.map(of)));
  const isExamples = type === 'CallExpression' && callee.name === 'addExamples';
  for (const [field, child] of Object.entries(node))
    if (typeof child === 'object' && child !== null && field !== 'children' && !isExamples)
      found.push(...of(child));
  return [unknownText];
}

/** A sentence whose subject is the program. */
const aboutProgram = /^tsctl (?:is|was|has|on|cannot|needs) /;

/** The examples of `--help` are left out: the reference in the manual has them as they are printed. */
export function commandsInSource(path: string, source: string): readonly NamedCommand[] {
  const found: string[] = [];
  textsOf(parseSync(path, source).program as unknown as Syntax, found);
  return found
    .filter((text) => text.includes('tsctl '))
    .flatMap((text) => [
      ...inQuotes(text),
      ...(aboutProgram.test(text) ? [] : inScript(text, false)),
    ]);
}
