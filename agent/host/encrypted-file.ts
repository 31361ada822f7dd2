/**
 * Encrypted files of the agent. Layout: "TSSEALED" | format, 1 byte | ciphertext. Files without this header are in plain
 * text, as older versions wrote them: they are still read, and are encrypted on the next write.
 */
import { newerFormat } from '#lib';

/** Encrypts and decrypts with a key of this node; real: `FileKey` of the daemon's keyring. */
export interface FileCipher {
  /** Decrypting needs the same `purpose`. */
  seal(purpose: string, plain: Uint8Array): Uint8Array;
  /** undefined if it was encrypted with another key, or is damaged. */
  unseal(purpose: string, sealed: Uint8Array): Uint8Array | undefined;
}

const magic = new TextEncoder().encode('TSSEALED');
const format = 1;
export const headerBytes = magic.length + 1;

export function encryptFile(cipher: FileCipher, purpose: string, plain: Uint8Array): Uint8Array {
  const sealed = cipher.seal(purpose, plain);
  const bytes = new Uint8Array(headerBytes + sealed.length);
  bytes.set(magic);
  bytes[magic.length] = format;
  bytes.set(sealed, headerBytes);
  return bytes;
}

export interface OpenedFile {
  /** undefined if it cannot be decrypted. */
  readonly plain: Uint8Array | undefined;
  readonly wasEncrypted: boolean;
}

const isEncrypted = (bytes: Uint8Array): boolean => magic.every((byte, at) => bytes[at] === byte);

/** NEWER_FORMAT, with the path, if a newer version wrote the file. The header is enough. */
export function requireKnownFormat(path: string, bytes: Uint8Array): void {
  const found = isEncrypted(bytes) ? (bytes[magic.length] ?? 0) : format;
  if (found > format) throw newerFormat(path, `format ${found}`, `format ${format}`);
}

/** NEWER_FORMAT like `requireKnownFormat`. */
export function decryptFile(
  cipher: FileCipher,
  purpose: string,
  path: string,
  bytes: Uint8Array,
): OpenedFile {
  requireKnownFormat(path, bytes);
  if (!isEncrypted(bytes)) return { plain: bytes, wasEncrypted: false };
  return { plain: cipher.unseal(purpose, bytes.subarray(headerBytes)), wasEncrypted: true };
}
