/**
 * Writes YAML with the same quotes, line breaks and key order as Helm. Charts hash this text, search it and put it into
 * files, so equal data is not enough.
 */
import { shortest } from '../../template/values.ts';
import { checkLength } from './arguments.ts';

export interface YamlStyle {
  /** A line is folded at the first space after this column. */
  readonly width: number;
  /** How far a list is indented below its key. */
  readonly listIndent: number;
}

/** Strings that YAML 1.1 would read as another type. */
const otherTypes = [
  /^(?:|~|null|Null|NULL|[yYnN]|yes|Yes|YES|no|No|NO|on|On|ON|off|Off|OFF)$/,
  /^(?:true|True|TRUE|false|False|FALSE|[-+]?\.(?:inf|Inf|INF)|\.(?:nan|NaN|NAN))$/,
  /^[-+]?\d[\d_]*(?::[0-5]?\d)+(?:\.[\d_]*)?$/,
  /^\d{4}-\d\d?-\d\d?(?:[Tt]\d\d?:\d\d?:\d\d?(?:\.\d+)?(?:Z|[-+]\d\d:\d\d)| \d\d?:\d\d?:\d\d?(?:\.\d+)?)?$/,
];

const wholeWithBase = /^[-+]?0(?:[xX][\da-fA-F]{1,16}|[bB][01]{1,64}|[oO][0-7]{1,21})$/;
const decimal = /^[-+]?(?:\.\d+|\d+(?:\.\d*)?)(?:[eE][-+]?\d+)?$/;

function looksLikeOtherType(text: string): boolean {
  if (otherTypes.some((pattern) => pattern.test(text))) return true;
  const digits = /^[-+\d]/.test(text) ? text.replaceAll('_', '') : text;
  return wholeWithBase.test(digits) || (decimal.test(digits) && Number.isFinite(Number(digits)));
}

/** Everything but printable characters of the basic plane and the line feed. */
const unprintable = /[^\n -~\u00A0-\u2027\u202A-\uD7FF\uE000-\uFEFE\uFF00-\uFFFD]/;
const notPlain = /^(?:[ #,[\]{}&*!|>'"%@`]|[-?](?: |$)|---|\.\.\.)|:(?: |$)| #| $/;

const escapes: Readonly<Record<string, string>> = {
  '\0': '0',
  '\u0007': 'a',
  '\b': 'b',
  '\t': 't',
  '\n': 'n',
  '\v': 'v',
  '\f': 'f',
  '\r': 'r',
  '\u001B': 'e',
  '"': '"',
  '\\': '\\',
  '\u0085': 'N',
  '\u2028': 'L',
  '\u2029': 'P',
};

function escape(letter: string): string {
  const code = letter.codePointAt(0) ?? 0;
  const [mark, digits] = code < 0x100 ? ['x', 2] : code < 0x10000 ? ['u', 4] : ['U', 8];
  return `\\${escapes[letter] ?? mark + code.toString(16).toUpperCase().padStart(digits, '0')}`;
}

const doubleQuoted = (text: string): string =>
  `"${text.replace(/[^ !#-[\]-~]/gu, (one) => (one < '~' || unprintable.test(one) ? escape(one) : one))}"`;

/** On one line. */
function scalar(text: string): string {
  if (text.includes('\n') || unprintable.test(text) || looksLikeOtherType(text))
    return doubleQuoted(text);
  return notPlain.test(text) ? `'${text.replaceAll("'", "''")}'` : text;
}

/** `written` starts at `column`. Only double quotes can keep several spaces at a fold. */
function folded(written: string, column: number, indent: number, width: number): string {
  const isDouble = written.startsWith('"');
  const edge = isDouble || written.startsWith("'") ? 1 : 0;
  let [output, from, start] = ['', 0, column];
  for (let at = written.indexOf(' ', edge + 1); at >= 0; at = written.indexOf(' ', at + 1)) {
    const isDoubled = written[at + 1] === ' ';
    if (start + at - from <= width || written[at - 1] === ' ' || (isDoubled && !isDouble)) continue;
    if (at >= written.length - 1 - edge) break;
    output += `${written.slice(from, at)}\n${' '.repeat(indent)}${isDoubled ? '\\' : ''}`;
    [from, start] = [at + 1, indent + Number(isDoubled)];
  }
  return output + written.slice(from);
}

function block(text: string, indent: number): string {
  const ending = text === '\n' || text.endsWith('\n\n') ? '+' : text.endsWith('\n') ? '' : '-';
  const lines = text.replace(/\n$/, '').split('\n');
  checkLength(lines.length * indent);
  const pad = ' '.repeat(indent);
  const body = lines.map((line) => (line === '' ? '' : pad + line)).join('\n');
  return `|${/^[ \n]/.test(text) ? '2' : ''}${ending}\n${body}`;
}

const isLetter = (letter: string): boolean => /\p{L}/u.test(letter);

/** `a2` comes before `a10`, and letters come after all other characters. */
function byKey(a: string, b: string): number {
  let at = 0;
  while (at < a.length && a[at] === b[at]) at++;
  const [one, other] = [a.charAt(at), b.charAt(at)];
  if (one === '' || other === '') return a.length - b.length;
  const order = one < other ? -1 : 1;
  if (isLetter(one) || isLetter(other))
    return Number(isLetter(one)) - Number(isLetter(other)) || order;
  const [first = '', second = ''] = [a, b].map((key) => /^\d*/.exec(key.slice(at))?.[0]);
  // Zeros count if they continue a number.
  const lead = (one === '0' || other === '0') && /[1-9]0*$/.test(a.slice(0, at)) ? '1' : '0';
  return Number(lead + first) - Number(lead + second) || first.length - second.length || order;
}

const isNested = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && Object.keys(value).length > 0;

/** Longer keys are written as `? KEY`. */
const keyLengthMax = 128;

/** `value` consists of plain objects, arrays and scalars. */
export function writeGoYaml(value: unknown, { width, listIndent }: YamlStyle): string {
  /** `column`: where the value starts. `indent`: where its further lines start. */
  const write = (one: unknown, column: number, indent: number): string => {
    if (typeof one === 'string') {
      const isBlock = one.includes('\n') && !unprintable.test(one) && !/ (?:\n|$)/.test(one);
      return isBlock ? block(one, indent) : folded(scalar(one), column, indent, width);
    }
    if (typeof one === 'number')
      return Number.isInteger(one) && Math.abs(one) < 2 ** 64 ? String(one) : shortest(one);
    if (!isNested(one))
      return typeof one === 'bigint' ? String(one) : (JSON.stringify(one) ?? 'null');
    const pad = `\n${' '.repeat(column)}`;
    const inner = (item: unknown): string => write(item, column + 2, column + 2);
    if (Array.isArray(one)) return one.map((item) => `- ${inner(item)}`).join(pad);
    const entry = ([key, item]: readonly [string, unknown]): string => {
      if (key.length > keyLengthMax || key.includes('\n'))
        return `? ${inner(key)}${pad}: ${inner(item)}`;
      const name = scalar(key);
      if (!isNested(item)) return `${name}: ${write(item, column + name.length + 2, column + 2)}`;
      const step = Array.isArray(item) ? listIndent : 2;
      return `${name}:${pad}${' '.repeat(step)}${write(item, column + step, column + step)}`;
    };
    return Object.entries(one)
      .sort(([a], [b]) => byKey(a, b))
      .map(entry)
      .join(pad);
  };
  return write(value, 0, 2);
}
