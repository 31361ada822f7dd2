/** Of the escape sequences in a log line, only colours have an effect. All others, and control characters, are removed. */

/** Any colour becomes the nearest of these, since the page has a readable shade of each for both themes. */
const hues = ['red', 'yellow', 'green', 'cyan', 'blue', 'magenta'] as const;
export type Colour = (typeof hues)[number] | 'grey' | '';

export interface Span {
  readonly text: string;
  readonly colour: Colour;
  readonly background: Colour;
  /** It is what the reader has searched for. */
  readonly isMatch?: true;
}

/** CSI, strings such as OSC, other escapes, and single controls except the tab (ECMA-48), and overrides of direction. */
const controls =
  // oxlint-disable-next-line no-control-regex
  /\x1b\[([0-?]*)[ -/]*([@-~]?)|\x1b[\]PX^_][^\x07\x1b]*(?:\x07|\x1b\\)?|\x1b[ -/]*[0-~]?|[\0-\x08\n-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069]/g;

export const plainText = (line: string): string => line.replace(controls, '');

/** Black and white are the page's own text colour, since one of them is its background. */
const basic: readonly Colour[] = ['', 'red', 'green', 'yellow', 'blue', 'magenta', 'cyan', ''];

function nearest([red = 0, green = 0, blue = 0]: readonly number[]): Colour {
  const [least, most] = [Math.min(red, green, blue), Math.max(red, green, blue)];
  if (most - least < 32) return most > 48 && most < 192 ? 'grey' : '';
  const angle = Math.atan2(Math.sqrt(3) * (green - blue), 2 * red - green - blue);
  return hues.at(Math.round((3 * angle) / Math.PI)) ?? '';
}

/** One of xterm's 256: 16 basic colours, a cube of 6 by 6 by 6, and 24 greys. */
function indexed(index: number): Colour {
  if (index < 16) return index === 8 ? 'grey' : (basic[index % 8] ?? '');
  if (index >= 232) return nearest([0, 0, 0].fill(8 + 10 * (index - 232)));
  const levels = [36, 6, 1].map((step) => Math.floor((index - 16) / step) % 6);
  return nearest(levels.map((level) => level && 55 + 40 * level));
}

type Pen = Pick<Span, 'colour' | 'background'>;
const noPen: Pen = { colour: '', background: '' };

/** What follows 38 or 48, which this takes from `rest`: `5;INDEX` or `2;RED;GREEN;BLUE`. */
const extended = (rest: number[]): Colour =>
  rest.shift() === 5 ? indexed(rest.shift() ?? 0) : nearest(rest.splice(0, 3));

function penAfter(before: Pen, parameters: string): Pen {
  const rest = parameters
    .replaceAll(':2::', ':2:')
    .replaceAll(/\b4:\d/g, '4')
    .split(/[;:]/)
    .map(Number)
    .slice(0, 32);
  let pen = before;
  for (let code = rest.shift(); code !== undefined; code = rest.shift()) {
    const [group, digit] = [Math.floor(code / 10), code % 10];
    const isExtended = digit === 8 && group >= 3 && group <= 5;
    const own = digit === 9 ? '' : indexed(digit + (group >= 9 ? 8 : 0));
    const colour = isExtended ? extended(rest) : own;
    if (code === 0) pen = noPen;
    else if (group === 3 || group === 9) pen = { ...pen, colour };
    else if (group === 4 || group === 10) pen = { ...pen, background: colour };
  }
  return pen;
}

/** Their texts add up to `plainText(line)`. Every line starts without a colour. */
export function colouredSpans(line: string): Span[] {
  const spans: Span[] = [];
  let [pen, from] = [noPen, 0];
  for (const { 0: whole, 1: parameters = '', 2: final, index } of line.matchAll(controls)) {
    if (index > from) spans.push({ text: line.slice(from, index), ...pen });
    from = index + whole.length;
    if (final === 'm' && /^[\d;:]*$/.test(parameters)) pen = penAfter(pen, parameters);
  }
  if (from < line.length) spans.push({ text: line.slice(from), ...pen });
  return spans;
}

/** Splits the spans where `words` occurs in one of them, in any case. */
export function withMatches(spans: readonly Span[], words: string): readonly Span[] {
  if (words === '') return spans;
  const pattern = new RegExp(`(${literalPattern(words)})`, 'i');
  return spans.flatMap((span) =>
    span.text
      .split(pattern)
      .map(
        (text, at): Span => (at % 2 === 1 ? { ...span, text, isMatch: true } : { ...span, text }),
      )
      .filter(({ text }) => text !== ''),
  );
}

/** An expression that matches this text, in RE2 as in JavaScript. */
export const literalPattern = (text: string): string =>
  text.replaceAll(/[\\^$.|?*+()[\]{}]/g, '\\$&');
