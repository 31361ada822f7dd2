const textLengthMax = 1024;

/** Text from a node, safe to show on a terminal: without control characters, at most 1024 characters. */
export function printable(text: string): string {
  return text.slice(0, textLengthMax).replaceAll(/\p{Cc}/gu, ' ');
}
