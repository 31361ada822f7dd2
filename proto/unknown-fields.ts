/**
 * Fields that only newer versions know. A message keeps them when it is decoded, copied with `{ ...message }` and
 * encoded again, so that an older manager does not lose them.
 */
import type protobuf from 'protobufjs';
import { Reader } from './codec.ts';

/** The property with the unknown fields of a message; absent if there are none. */
export const unknownFields: unique symbol = Symbol('unknownFields');

/** What every message may have besides its own fields. */
export interface Extended {
  [unknownFields]?: UnknownFields | undefined;
}

/** Encoded fields with their tags. Immutable once the message is decoded. */
export class UnknownFields {
  #bytes = new Uint8Array(64);
  #length = 0;

  get bytes(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  add(bytes: Uint8Array): void {
    const length = this.#length + bytes.length;
    if (length > this.#bytes.length) {
      const larger = new Uint8Array(Math.max(length, this.#bytes.length * 2));
      larger.set(this.bytes);
      this.#bytes = larger;
    }
    this.#bytes.set(bytes, this.#length);
    this.#length = length;
  }
}

/** Each field with its number. */
function* fieldsOf(fields: UnknownFields | undefined): Generator<readonly [number, Uint8Array]> {
  const reader = Reader.create(fields?.bytes ?? new Uint8Array(0));
  while (reader.pos < reader.len) {
    const from = reader.pos;
    const tag = reader.uint32();
    reader.skipType(tag & 7);
    yield [tag >>> 3, reader.raw(from, reader.pos)];
  }
}

/** For messages with secrets: unknown fields may contain secrets too. */
export function withoutUnknown<T extends object>(message: T): T {
  return unknownFields in message ? { ...message, [unknownFields]: undefined } : message;
}

/** The numbers of the unknown fields of a message. */
export function unknownNumbers(message: object): readonly number[] {
  return [
    ...new Set([...fieldsOf((message as Extended)[unknownFields])].map(([number]) => number)),
  ];
}

/** The unknown fields of `before`, with those in `changed` replaced by the ones of `next`. */
export function changedUnknown(
  before: object,
  next: object,
  changed: readonly number[],
): UnknownFields | undefined {
  const current = (before as Extended)[unknownFields];
  const added = (next as Extended)[unknownFields];
  const kept = [...fieldsOf(current)].filter(([number]) => !changed.includes(number));
  if (added === undefined && kept.length === 0) return undefined;
  const merged = new UnknownFields();
  for (const [, bytes] of [...kept, ...fieldsOf(added)]) merged.add(bytes);
  return merged;
}

/** Reads the field after `tag` into the unknown fields of `message`. */
export function keepUnknown(message: Extended, reader: protobuf.Reader, tag: number): void {
  const from = reader.pos;
  reader.skipType(tag & 7);
  message[unknownFields] ??= new UnknownFields();
  const fields = message[unknownFields];
  fields.add(varint(tag));
  fields.add(reader.raw(from, reader.pos));
}

function varint(value: number): Uint8Array {
  const bytes: number[] = [];
  let rest = value;
  for (; rest > 0x7f; rest >>>= 7) bytes.push((rest & 0x7f) | 0x80);
  return Uint8Array.of(...bytes, rest);
}
