/** Decodes text files that users edit. Encodings are detected by their byte-order mark, never guessed. */

/** Why the bytes cannot be decoded, and in which line (from 1). */
export interface TextProblem {
  readonly problem: string;
  readonly line: number;
}

const lineFeed = 10;

interface Encoding {
  readonly mark: readonly number[];
  readonly label: string;
}

/** Longer byte-order marks first. */
const marked: readonly Encoding[] = [
  { mark: [0xff, 0xfe, 0, 0], label: 'utf-32' },
  { mark: [0, 0, 0xfe, 0xff], label: 'utf-32' },
  { mark: [0xff, 0xfe], label: 'utf-16le' },
  { mark: [0xfe, 0xff], label: 'utf-16be' },
];

const decode = (bytes: Uint8Array, label: string): string | undefined => {
  try {
    return new TextDecoder(label, { fatal: true }).decode(bytes);
  } catch {
    return undefined;
  }
};

/**
 * Accepts UTF-8, or UTF-16 with a byte-order mark; the mark is removed. NUL characters are rejected, since text files
 * have none. Lines end in LF or CRLF.
 */
export function decodeText(bytes: Uint8Array): string | TextProblem {
  const encoding = marked.find(({ mark }) => mark.every((byte, at) => bytes[at] === byte));
  if (encoding?.label === 'utf-32')
    return { problem: 'the file is UTF-32: save it as UTF-8', line: 1 };
  const text = decode(bytes, encoding?.label ?? 'utf-8');
  if (text === undefined)
    return encoding === undefined
      ? firstInvalidLine(bytes)
      : { problem: 'invalid UTF-16: the file is damaged', line: 1 };
  const nul = text.indexOf('\0');
  // Classic Mac OS ends lines in CR.
  if (nul < 0) return text.includes('\n') ? text : text.replaceAll('\r', '\n');
  const line = text.slice(0, nul).split('\n').length;
  return text.slice(0, 64).split('\0').length > 16
    ? { problem: 'the file looks like UTF-16 without a byte-order mark: save it as UTF-8', line }
    : { problem: 'NUL character: is this a text file?', line };
}

function firstInvalidLine(bytes: Uint8Array): TextProblem {
  let [start, line] = [0, 1];
  for (;;) {
    const found = bytes.indexOf(lineFeed, start);
    const end = found < 0 ? bytes.length : found;
    const part = bytes.subarray(start, end);
    if (decode(part, 'utf-8') === undefined || found < 0) {
      const column = new TextDecoder().decode(part).indexOf('\uFFFD') + 1;
      const problem = `invalid UTF-8 at character ${column}: save the file as UTF-8`;
      return { problem, line };
    }
    [start, line] = [end + 1, line + 1];
  }
}
