/** Reads the answer of a DNS server (RFC 1035), and verifies its signature (RFC 8945). */
import { bytesToHex, concatBytes } from '@noble/hashes/utils.js';
import { macOf, nameBytes, tsigType, wordAt, words } from './wire.ts';
import type { TsigKey } from './wire.ts';

export interface WireRecord {
  readonly name: string;
  readonly type: number;
  readonly ttlSeconds: number;
  readonly data: Uint8Array;
  /** Of a CNAME or NS record. */
  readonly target: string;
  /** Where it begins in the message. */
  readonly at: number;
}

export interface Answer {
  readonly bytes: Uint8Array;
  readonly code: number;
  readonly isAuthoritative: boolean;
  readonly answers: readonly WireRecord[];
  readonly last: WireRecord | undefined;
}

/** The name, and where it ends. The number of steps is limited, since pointers can form a loop. */
function nameAt(bytes: Uint8Array, start: number): readonly [string, number] {
  const labels: string[] = [];
  let [at, end] = [start, Infinity];
  for (let step = 0; step < 256 && (bytes[at] ?? 0) > 0; step++) {
    const length = bytes[at] ?? 0;
    if (length >= 0xc0) {
      if (end === Infinity) end = at + 2;
      at = wordAt(bytes, at) & 0x3fff;
    } else {
      labels.push(String.fromCharCode(...bytes.subarray(at + 1, at + 1 + length)));
      at += 1 + length;
    }
  }
  return [labels.join('.').toLowerCase(), end === Infinity ? at + 1 : end];
}

/** Undefined if it is cut off. */
export function parseAnswer(bytes: Uint8Array): Answer | undefined {
  const [flags = 0, questions = 0, answerCount = 0, ...others] = [2, 4, 6, 8, 10].map((at) =>
    wordAt(bytes, at),
  );
  let at = 12;
  for (let left = questions; left > 0 && at <= bytes.length; left--) at = nameAt(bytes, at)[1] + 4;
  const records: WireRecord[] = [];
  const count = others.reduce((sum, one) => sum + one, answerCount);
  while (records.length < count && at <= bytes.length) {
    const [name, fixed] = nameAt(bytes, at);
    const [type, end] = [wordAt(bytes, fixed), fixed + 10 + wordAt(bytes, fixed + 8)];
    const ttlSeconds = wordAt(bytes, fixed + 4) * 65_536 + wordAt(bytes, fixed + 6);
    const target = type === 2 || type === 5 ? nameAt(bytes, fixed + 10)[0] : '';
    records.push({ name, type, ttlSeconds, data: bytes.subarray(fixed + 10, end), target, at });
    at = end;
  }
  if (at > bytes.length) return undefined;
  return {
    bytes,
    code: flags & 15,
    isAuthoritative: (flags & (1 << 10)) !== 0,
    answers: records.slice(0, answerCount),
    last: records.at(-1),
  };
}

/** The signature covers that of the request, so an answer cannot be used for another. */
export function isSignedBy({ bytes, last }: Answer, key: TsigKey, requestMac: Uint8Array): boolean {
  if (last?.type !== tsigType) return false;
  const { data } = last;
  const macAt = nameBytes(key.algorithm).length + 10;
  const macEnd = macAt + wordAt(data, macAt - 2);
  const message = concatBytes(
    words(requestMac.length),
    requestMac,
    bytes.subarray(0, 10),
    words(wordAt(bytes, 10) - 1),
    bytes.subarray(12, last.at),
  );
  const expected = macOf(key, message, data.subarray(0, macAt - 2), data.subarray(macEnd + 2));
  return bytesToHex(expected) === bytesToHex(data.subarray(macAt, macEnd));
}
