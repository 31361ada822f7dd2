/** Names and output of tasks, made fit for one line of a message. */

/** At most `lengthMax` UTF-16 units, without characters that control a terminal, break a line or reorder text. */
export function plainLine(text: string, lengthMax: number): string {
  const plain = text.replace(/[\p{C}\p{Z}]+/gu, ' ').trim();
  return plain.length > lengthMax ? `${plain.slice(0, lengthMax - 1).toWellFormed()}…` : plain;
}
