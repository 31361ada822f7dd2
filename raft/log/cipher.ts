import type { ByteWriter } from './bytes.ts';
import { ByteReader } from './bytes.ts';
import { RaftError } from '../errors.ts';

/**
 * Encrypts the log and its snapshots. The log knows only the ids of keys. Several keys can be in use during a key rotation.
 *
 * Nonces: each sealer has a random salt. The actual encryption key is derived from the key and the salt, and the nonce is a
 * counter. The log creates a new sealer whenever it is opened, for each snapshot and after each key rotation, never reuses a
 * number, and writes nothing after a failed write. So a frame that was lost in a crash, and whose number is used again after the
 * restart, was encrypted with another derived key: no pair of key and nonce is reused. Random 96-bit nonces would be safe for
 * only a few weeks of writes.
 */
export interface LogCipher {
  /** Id of the current key: 16 hex digits derived from the key. May change. */
  readonly keyId: string;
  /** Creates a new sealer with the current key. */
  sealer(): Sealer;
  /** undefined if the key is unknown. */
  opener(keyId: string, salt: Uint8Array): Opener | undefined;
}

export interface Sealer {
  readonly keyId: string;
  /** 16 random bytes. */
  readonly salt: Uint8Array;
  /** Encrypts `plain` into `out`, which is `TAG_BYTES` longer; `associated` is authenticated too. */
  seal(sequence: number, associated: Uint8Array, plain: Uint8Array, out: Uint8Array): void;
}

export interface Opener {
  /** undefined if the bytes, `sequence` or `associated` differ from those that were sealed. */
  open(sequence: number, associated: Uint8Array, sealed: Uint8Array): Uint8Array | undefined;
}

/** Size overhead of sealed bytes. */
export const TAG_BYTES = 16;
const KEY_ID_BYTES = 8;
const SALT_BYTES = 16;
/** Key id and salt, stored in plain text before the sealed bytes. */
export const SEAL_HEADER_BYTES = KEY_ID_BYTES + SALT_BYTES;

export function writeSealHeader(out: ByteWriter, sealer: Sealer): void {
  out.raw(Uint8Array.fromHex(sealer.keyId));
  out.raw(sealer.salt);
}

/** Finds the key for sealed bytes by their header. Caches the last one. */
export class Unsealer {
  readonly #cipher: LogCipher | undefined;
  #header = '';
  #opener: Opener | undefined;
  /** Id of the last key; empty before the first one and for unencrypted data. */
  keyId = '';

  constructor(cipher: LogCipher | undefined) {
    this.#cipher = cipher;
  }

  /** Throws `WRONG_KEY` for unencrypted data if a cipher was given. */
  expectClear(what: string): void {
    if (this.#cipher === undefined) return;
    throw new RaftError('WRONG_KEY', `${what} is not encrypted, but a key was given`);
  }

  /** Throws `WRONG_KEY`. `header` is `SEAL_HEADER_BYTES` long. */
  openerFor(header: Uint8Array, what: string): Opener {
    const name = header.toHex();
    if (this.#opener !== undefined && name === this.#header) return this.#opener;
    const input = new ByteReader(header);
    const keyId = input.raw(KEY_ID_BYTES).toHex();
    const opener = this.#cipher?.opener(keyId, input.raw(SALT_BYTES));
    if (opener === undefined) {
      const reason = this.#cipher === undefined ? 'no key was given' : 'this key is unknown';
      throw new RaftError('WRONG_KEY', `${what} is encrypted with key ${keyId}: ${reason}`);
    }
    this.#header = name;
    this.#opener = opener;
    this.keyId = keyId;
    return opener;
  }
}
