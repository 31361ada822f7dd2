/** Keeps untrusted text from controlling the terminal: names, labels and errors may contain escape sequences. */
import type { Terminal } from '../cli.ts';

const controls = /(?![\n\t])\p{Cc}/gu;

/** Without control characters other than line feeds and tabs. */
export const printable = (text: string): string => text.replace(controls, ' ');

/** The same characters as `\u001b`, which keeps their meaning in the strings of JSON and YAML. */
const escaped = (text: string): string =>
  text.replace(controls, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`);

/**
 * Keeps control characters out of strings, also in a pipe, which may end in `grep`, `tee` or a CI log. Bytes pass through
 * unchanged: they are program output or tsctl's own escape sequences.
 */
export function safeTerminal(terminal: Terminal): Terminal {
  return {
    ...terminal,
    out: (text) => terminal.out(typeof text === 'string' ? escaped(text) : text),
    err: (text) => terminal.err(typeof text === 'string' ? printable(text) : text),
  };
}

/** Prints text that programs read, such as the result of a template: unchanged, except on a terminal. */
export function printData(terminal: Terminal, text: string): void {
  terminal.out(terminal.isTty ? text : Buffer.from(text));
}

/** Draws `lines` over the last `drawnCount` ones, and clears what is below. */
export function redrawn(drawnCount: number, lines: readonly string[]): Uint8Array {
  const up = drawnCount === 0 ? '' : `\u001b[${drawnCount}A`;
  return Buffer.from(
    `${up}${lines.map((line) => `${printable(line)}\u001b[K\n`).join('')}\u001b[J`,
  );
}

/** Draws `lines` from the top of a terminal with this many rows; if they overflow, the last line says by how many. */
export function screen(lines: readonly string[], rows: number): Uint8Array {
  const room = rows - 1;
  const isFitting = lines.length <= room;
  const shown = isFitting
    ? lines
    : [...lines.slice(0, room - 1), `${lines.length - room + 1} more lines do not fit`];
  const text = shown.map((line) => `${printable(line)}\u001b[K\n`).join('');
  return Buffer.from(`\u001b[H${text}\u001b[J`);
}
