/**
 * The file that `tsctl cluster backup` writes. Layout: magic (8 bytes) | header length u32 | header
 * (`BackupHeader`) | frames (length u32 | bytes) | end mark (u32 0) | SHA-256 of all preceding bytes. Numbers
 * are little-endian. The frames together are an image of the store; with a key each is AES-256-GCM.
 */
import { createCipheriv, createDecipheriv, createHash, hkdfSync, randomBytes } from 'node:crypto';
import { ClusterError, hasCode, newerFormat } from '#lib';
import { BackupHeader } from './gen/tessera.ts';

/** Current format version. */
export const backupFormat = 1;
/** Maximum image data per frame, so that the chunks of `packBackup` are smaller than 256 KiB. */
const frameBytesMax = 128 << 10;
const magic = new TextEncoder().encode('TSBACKUP');
const headerBytesMax = 64 << 10;
const digestBytes = 32;
const tagBytes = 16;
const algorithm = 'aes-256-gcm';

function u32(value: number): Uint8Array {
  const bytes = new Uint8Array(4);
  new DataView(bytes.buffer).setUint32(0, value, true);
  return bytes;
}

/** Derives the key of a file; the salt is in its header. */
function keyOf(secret: Uint8Array, salt: Uint8Array): Uint8Array {
  return new Uint8Array(hkdfSync('sha256', secret, salt, 'tessera backup', 32));
}

/** The nonce is the frame number, since each key is used for one file only. */
function nonceOf(frame: number): Uint8Array {
  const nonce = new Uint8Array(12);
  new DataView(nonce.buffer).setUint32(0, frame, true);
  return nonce;
}

function encrypted(key: Uint8Array, frame: number, plain: Uint8Array): Uint8Array {
  const cipher = createCipheriv(algorithm, key, nonceOf(frame));
  const body = cipher.update(plain);
  cipher.final();
  return Buffer.concat([body, cipher.getAuthTag()]);
}

/** Undefined if the key is wrong or the data is damaged. */
function decrypted(key: Uint8Array, frame: number, bytes: Uint8Array): Uint8Array | undefined {
  const decipher = createDecipheriv(algorithm, key, nonceOf(frame));
  decipher.setAuthTag(bytes.subarray(bytes.length - tagBytes));
  try {
    const plain = decipher.update(bytes.subarray(0, bytes.length - tagBytes));
    decipher.final();
    return plain;
  } catch {
    return undefined;
  }
}

function wrongKey(): ClusterError {
  return new ClusterError(
    'PERMISSION_DENIED',
    'wrong unlock key: use the one that the cluster had when the backup was created',
  );
}

/**
 * Streams the content of a backup file. `image`: the store image, in chunks of any size. `secret`: the unlock key; if given, the
 * image is encrypted.
 */
export async function* packBackup(
  header: BackupHeader,
  image: AsyncIterable<Uint8Array>,
  secret?: Uint8Array,
): AsyncGenerator<Uint8Array> {
  const encryptionSalt = secret === undefined ? new Uint8Array(0) : randomBytes(32);
  const key = secret === undefined ? undefined : keyOf(secret, encryptionSalt);
  const head = BackupHeader.encode({ ...header, format: backupFormat, encryptionSalt });
  const hash = createHash('sha256');
  const hashed = (bytes: Uint8Array): Uint8Array => {
    hash.update(bytes);
    return bytes;
  };
  yield hashed(Buffer.concat([magic, u32(head.length), head]));
  let frame = 0;
  for await (const chunk of image) {
    for (let at = 0; at < chunk.length; at += frameBytesMax) {
      const plain = chunk.subarray(at, at + frameBytesMax);
      const body = key === undefined ? plain : encrypted(key, frame++, plain);
      yield hashed(Buffer.concat([u32(body.length), body]));
    }
  }
  yield hashed(u32(0));
  yield hash.digest();
}

function damaged(what: string): ClusterError {
  return new ClusterError(
    'DATA_LOSS',
    `the backup is damaged (${what}): use another copy or an older backup`,
  );
}

/** Reads pieces of given sizes from a stream and hashes them. */
class Pieces {
  readonly #source: AsyncIterator<Uint8Array>;
  readonly #hash = createHash('sha256');
  #left: Uint8Array = new Uint8Array(0);

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.#source = chunks[Symbol.asyncIterator]();
  }

  async take(lengthBytes: number, isHashed = true): Promise<Buffer> {
    const parts: Uint8Array[] = [];
    for (let missing = lengthBytes; missing > 0; ) {
      if (this.#left.length === 0 && !(await this.#more())) throw damaged('unexpected end of file');
      const part = this.#left.subarray(0, missing);
      this.#left = this.#left.subarray(part.length);
      missing -= part.length;
      parts.push(part);
    }
    const piece = Buffer.concat(parts);
    if (isHashed) this.#hash.update(piece);
    return piece;
  }

  async takeLength(): Promise<number> {
    const bytes = await this.take(4);
    return new DataView(bytes.buffer, bytes.byteOffset).getUint32(0, true);
  }

  /** Verifies the checksum, and that there is no further data. */
  async finish(): Promise<Uint8Array> {
    const digest = this.#hash.digest();
    const stored = await this.take(digestBytes, false);
    if (!digest.equals(stored)) throw damaged('wrong checksum');
    if (this.#left.length > 0 || (await this.#more())) throw damaged('unexpected data at the end');
    return digest;
  }

  async close(): Promise<void> {
    await this.#source.return?.();
  }

  async #more(): Promise<boolean> {
    while (this.#left.length === 0) {
      const next = await this.#source.next();
      if (next.done === true) return false;
      this.#left = next.value;
    }
    return true;
  }
}

async function readHeader(pieces: Pieces): Promise<BackupHeader> {
  const first = await pieces.take(magic.length).catch((error: unknown) => {
    if (hasCode(error, 'DATA_LOSS')) return Buffer.alloc(0);
    throw error;
  });
  if (!Buffer.from(magic).equals(first))
    throw new ClusterError('INVALID_ARGUMENT', 'not a backup of a cluster');
  const length = await pieces.takeLength();
  if (length > headerBytesMax) throw damaged('header too long');
  const bytes = await pieces.take(length);
  let header: BackupHeader;
  try {
    header = BackupHeader.decode(bytes);
  } catch (error) {
    throw new ClusterError('DATA_LOSS', damaged('invalid header').message, {
      cause: error,
    });
  }
  if (header.format === backupFormat) return header;
  if (header.format < backupFormat) throw damaged(`invalid format ${header.format}`);
  throw newerFormat(
    'the backup',
    `format ${header.format} of version ${header.tesseraVersion}`,
    `format ${backupFormat}`,
  );
}

export interface BackupRead {
  readonly header: BackupHeader;
  /** The SHA-256 checksum at the end of the file, in hexadecimal. */
  readonly digest: string;
}

/**
 * Reads and verifies a whole backup. `onImage` gets the image before the checksum is verified: do not use it until this resolves.
 * Errors: DATA_LOSS for a damaged file, INVALID_ARGUMENT for other files, NEWER_FORMAT, and PERMISSION_DENIED for a wrong
 * `secret`. Without a secret, an encrypted backup is only verified.
 */
export async function readBackup(
  chunks: AsyncIterable<Uint8Array>,
  options: {
    readonly secret?: Uint8Array | undefined;
    readonly onImage?: (bytes: Uint8Array) => Promise<void> | void;
  } = {},
): Promise<BackupRead> {
  const pieces = new Pieces(chunks);
  try {
    const header = await readHeader(pieces);
    const isPlain = header.encryptionSalt.length === 0;
    const { secret } = options;
    const key = isPlain || secret === undefined ? undefined : keyOf(secret, header.encryptionSalt);
    let isWrongKey = false;
    for (let frame = 0; ; frame++) {
      const length = await pieces.takeLength();
      if (length === 0) break;
      if (length > frameBytesMax + tagBytes) throw damaged('frame too long');
      const bytes = await pieces.take(length);
      if (isPlain) await options.onImage?.(bytes);
      else if (key !== undefined && !isWrongKey) {
        const plain = decrypted(key, frame, bytes);
        if (plain === undefined) isWrongKey = true;
        else await options.onImage?.(plain);
      }
    }
    // Check for damage first, since damaged data would look like a wrong key.
    const digest = Buffer.from(await pieces.finish()).toString('hex');
    if (isWrongKey) throw wrongKey();
    return { header, digest };
  } finally {
    await pieces.close();
  }
}
