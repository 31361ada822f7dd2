import { RaftError } from '../errors.ts';

/** The format version of segments and snapshots. */
const FORMAT_VERSION = 2;

/** The first four bytes of files: 'ra', the kind of file, the format version. */
export const magics = {
  frame: magicOf('L'),
  sealedFrame: magicOf('E'),
  snapshot: magicOf('S'),
  sealedSnapshot: magicOf('T'),
} as const;

const known: ReadonlySet<number> = new Set(Object.values(magics).map((magic) => magic >>> 8));

function magicOf(kind: string): number {
  const [r = 0, a = 0, letter = 0] = new TextEncoder().encode(`ra${kind}`);
  return ((r << 24) | (a << 16) | (letter << 8) | FORMAT_VERSION) >>> 0;
}

/** Throws `UNKNOWN_FORMAT` if the bytes were written by another version of this library. */
export function refuseOtherFormat(bytes: Uint8Array, path: string): void {
  const [r = 0, a = 0, letter = 0, version = FORMAT_VERSION] = bytes;
  if (version === FORMAT_VERSION || !known.has((r << 16) | (a << 8) | letter)) return;
  throw new RaftError(
    'UNKNOWN_FORMAT',
    `${path} has format ${version}, but this version supports only ${FORMAT_VERSION} ` +
      '(or the file is damaged): use the version of the program that wrote it',
  );
}
