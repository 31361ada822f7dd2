/** Numbers, times and commands as the page shows them. */

const numbers = new Intl.NumberFormat('en');

export const numberText = (value: number): string => numbers.format(value);

/** "1 task", "1,200 tasks". */
export const counted = (count: number, noun: string, plural = `${noun}s`): string =>
  `${numberText(count)} ${count === 1 ? noun : plural}`;

/** Orders `web.2` before `web.10`. */
export const compareNames: (a: string, b: string) => number = new Intl.Collator('en', {
  numeric: true,
}).compare;

/** "12s", "5m", "3h", "9d": only the largest unit, for narrow columns. */
export function ageText(durationMs: number): string {
  const seconds = Math.max(0, Math.floor(durationMs / 1000));
  if (seconds < 60) return `${seconds}s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)}m`;
  if (seconds < 48 * 3600) return `${Math.floor(seconds / 3600)}h`;
  return `${Math.floor(seconds / 86_400)}d`;
}

/** "5m ago" or "in 3h". The clocks of the browser and the cluster differ, so the next few seconds count as now. */
export function relativeText(nowMs: number, atMs: number): string {
  if (Math.abs(nowMs - atMs) < 5000) return 'just now';
  return atMs > nowMs ? `in ${ageText(atMs - nowMs)}` : `${ageText(nowMs - atMs)} ago`;
}

/** "0.05", "1.5", "12": a number of CPUs. */
export const cpuText = (cpuNano: number): string =>
  String(Number((cpuNano / 1e9).toFixed(cpuNano < 1e8 ? 3 : cpuNano < 1e10 ? 2 : 0)));

/** "512 MiB", "1.5 GiB". */
export function memoryText(bytes: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  const power = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  const value = bytes / 1024 ** power;
  return `${Number(value.toFixed(value < 100 ? 1 : 0))} ${units[power]}`;
}

export const percentText = (part: number, whole: number): string =>
  `${whole === 0 ? 0 : Math.round((100 * part) / whole)}%`;

/** With a capital and a full stop. Use it only for text that does not begin with a name. */
export const sentence = (text: string): string =>
  text === ''
    ? ''
    : `${text.charAt(0).toUpperCase()}${text.slice(1)}${/[.?!]$/.test(text) ? '' : '.'}`;

export const withoutDigest = (image: string): string => image.replace(/@sha256:[0-9a-f]+$/, '');

/** A command that is safe to paste into a shell, whatever the names contain. */
export const tsctl = (...words: readonly (string | number)[]): string =>
  ['tsctl', ...words.map(String)]
    .map((word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`))
    .join(' ');

export interface TextPart {
  readonly text: string;
  readonly isCommand: boolean;
}

/** Finds the commands in a message of the cluster, which puts them in single quotes. */
export const splitCommands = (message: string): readonly TextPart[] =>
  message
    .split(/'((?:tsctl|systemctl|journalctl) [^']*)'/)
    .map((text, at) => ({ text, isCommand: at % 2 === 1 }))
    .filter(({ text }) => text !== '');
