/** Keeps untrusted text from controlling the terminal: names, labels and errors may contain escape sequences. */
import type { Terminal } from '../cli.ts';

/** Without control characters other than line feeds and tabs. */
export const printable = (text: string): string => text.replace(/(?![\n\t])\p{Cc}/gu, ' ');

/**
 * Strips control characters from strings. Bytes pass through unchanged: they are program output or tsctl's own escape
 * sequences. Standard output is not filtered when it is not a terminal.
 */
export function safeTerminal(terminal: Terminal): Terminal {
  return {
    ...terminal,
    out: (text) =>
      terminal.out(typeof text === 'string' && terminal.isTty ? printable(text) : text),
    err: (text) => terminal.err(typeof text === 'string' ? printable(text) : text),
  };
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
