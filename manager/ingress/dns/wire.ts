/** The parts of DNS messages (RFC 1035), and their signatures by TSIG (RFC 8945). */
import { hmac } from '@noble/hashes/hmac.js';
import { sha256, sha384, sha512 } from '@noble/hashes/sha2.js';
import { concatBytes, utf8ToBytes } from '@noble/hashes/utils.js';
import type { Ms } from '#lib';

const hashes = { 'hmac-sha256': sha256, 'hmac-sha384': sha384, 'hmac-sha512': sha512 } as const;
export const classes = { internet: 1, none: 254, any: 255 } as const;
export const tsigType = 250;
const fudgeSeconds = 300;

export interface TsigKey {
  readonly algorithm: keyof typeof hashes;
  readonly name: string;
  readonly secret: Uint8Array;
}

/** From ALGORITHM:NAME:SECRET, or from the output of BIND's tsig-keygen. */
export function parseTsigKey(text: string): TsigKey | undefined {
  const statement = [/algorithm\s+"?([\w-]+)/, /key\s+"?([\w.-]+)"?\s*\{/, /secret\s+"([^"]+)"/];
  const [given = '', name = '', secret = ''] = text.includes('{')
    ? statement.map((pattern) => pattern.exec(text)?.[1])
    : text.trim().split(':');
  const algorithm = given.toLowerCase();
  const isBase64 = /^(?:[a-z\d+/]{4})+(?:[a-z\d+/]{2}==|[a-z\d+/]{3}=)?$/i.test(secret);
  const isName = name.length < 254 && /^[\w-]{1,63}(?:\.[\w-]{1,63})*\.?$/.test(name);
  if (!Object.hasOwn(hashes, algorithm) || !isName || !isBase64) return undefined;
  const bytes = Uint8Array.from(atob(secret), (one) => one.charCodeAt(0));
  return { algorithm: algorithm as TsigKey['algorithm'], name, secret: bytes };
}

/** HOST, HOST:PORT or [ADDRESS]:PORT. */
export function parseDnsServer(text: string): { host: string; port: number } | undefined {
  const [, name, address, port = '53'] =
    /^(?:([\w.-]{1,253})|\[([\da-f:.]{2,45})\])(?::(\d+))?$/i.exec(text) ?? [];
  const host = name ?? address;
  return host !== undefined && Number(port) > 0 && Number(port) < 65_536
    ? { host, port: Number(port) }
    : undefined;
}

export const words = (...values: number[]): Uint8Array =>
  Uint8Array.from(values.flatMap((value) => [(value >>> 8) & 255, value & 255]));

export const counted = (text: string): Uint8Array =>
  concatBytes(Uint8Array.of(text.length), utf8ToBytes(text));

export const nameBytes = (name: string): Uint8Array =>
  concatBytes(...[...name.toLowerCase().replace(/\.$/, '').split('.'), ''].map(counted));

export const record = (
  name: string,
  type: number,
  klass: number,
  ttl: number,
  data: Uint8Array,
): Uint8Array =>
  concatBytes(nameBytes(name), words(type, klass, ttl >>> 16, ttl, data.length), data);

/** `signing`: the algorithm, time and fudge. `rest`: the error and other data. */
export function macOf(
  key: TsigKey,
  text: Uint8Array,
  signing: Uint8Array,
  rest: Uint8Array,
): Uint8Array {
  const variables = concatBytes(nameBytes(key.name), words(classes.any, 0, 0), signing, rest);
  return hmac(hashes[key.algorithm], key.secret, concatBytes(text, variables));
}

/** `counts`: the flags, and the sizes of the first three sections. Each message has its own connection, and id 0. */
export function signed(
  key: TsigKey,
  nowMs: Ms,
  counts: readonly number[],
  body: Uint8Array,
): { readonly bytes: Uint8Array; readonly mac: Uint8Array } {
  const seconds = Math.floor(nowMs / 1000);
  const signing = concatBytes(
    nameBytes(key.algorithm),
    words(0, seconds >>> 16, seconds, fudgeSeconds),
  );
  const mac = macOf(key, concatBytes(words(0, ...counts, 0), body), signing, words(0, 0));
  const data = concatBytes(signing, words(mac.length), mac, words(0, 0, 0));
  const signature = record(key.name, tsigType, classes.any, 0, data);
  return { bytes: concatBytes(words(0, ...counts, 1), body, signature), mac };
}

export const wordAt = (bytes: Uint8Array, at: number): number =>
  ((bytes[at] ?? 0) << 8) | (bytes[at + 1] ?? 0);
