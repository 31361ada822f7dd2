/** Reads the arguments of template functions, with Go's errors for wrong types. */
import { ClusterError } from '#lib';
import { format, isList, isMap, isNil, typeName } from '../../template/values.ts';

export type Dict = Record<string, unknown>;

/** Maximum length of the strings and lists that functions produce. */
export const lengthMax = 10_000_000;

export function checkLength(length: number): void {
  if (length > lengthMax)
    throw new ClusterError('LIMIT_EXCEEDED', `the result is longer than ${lengthMax}`);
}

function wrongType(value: unknown, expected: string): TypeError {
  if (isNil(value)) return new TypeError(`invalid value; expected ${expected}`);
  return new TypeError(`wrong type for value; expected ${expected}; got ${typeName(value)}`);
}

export function text(value: unknown): string {
  if (typeof value !== 'string') throw wrongType(value, 'string');
  return value;
}

/** Any value as a string. Bytes, such as the content of files, are decoded. */
export const printed = (value: unknown): string =>
  value instanceof Uint8Array ? new TextDecoder().decode(value) : format(value);

export function list(value: unknown): readonly unknown[] {
  if (!isList(value)) throw wrongType(value, 'list');
  return Array.isArray(value) ? value : Array.from(value);
}

export function dict(value: unknown): Dict {
  if (!isMap(value) || value instanceof Map) throw wrongType(value, 'map');
  return value as Dict;
}

/** A map that is only read: as in Go, nil is an empty one. */
export const dictOrNil = (value: unknown): Dict => (isNil(value) ? {} : dict(value));

/**
 * Go's strings can hold any bytes. Those that are not UTF-8 become the lone surrogates U+DC80 to U+DCFF here, which
 * `bytesOf` turns back, so that a binary key survives `b64dec | b64enc`.
 */
export function textOfBytes(bytes: Uint8Array): string {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return Array.from(bytes, (byte) =>
      String.fromCharCode(byte < 0x80 ? byte : 0xdc00 + byte),
    ).join('');
  }
}

export function bytesOf(value: unknown): Uint8Array {
  if (value instanceof Uint8Array) return value;
  const encoder = new TextEncoder();
  if (text(value).isWellFormed()) return encoder.encode(text(value));
  const parts = text(value).split(/([\uDC80-\uDCFF])/u);
  return Uint8Array.from(
    parts.flatMap((part, at) => (at % 2 === 0 ? [...encoder.encode(part)] : [part.charCodeAt(0)])),
  );
}

/** Truncates to an integer; 0 for non-numeric strings, as in sprig. */
export function integer(value: unknown): number {
  const number = decimal(value);
  return Math.trunc(number) + 0;
}

export function decimal(value: unknown): number {
  const number =
    typeof value === 'string' ? (value.trim() === '' ? 0 : Number(value)) : plainNumber(value);
  return Number.isFinite(number) ? number : 0;
}

const plainNumber = (value: unknown): number =>
  typeof value === 'object' && value !== null ? 0 : Number(value ?? 0);

/** An int argument, to which Go converts no other type. */
export function count(value: unknown): number {
  if (typeof value !== 'number' || !Number.isInteger(value)) throw wrongType(value, 'int');
  return value;
}

/** Sets a key, even one such as `__proto__`, which plain assignment would not set. */
export function put(target: object, key: string, value: unknown): void {
  if (key !== '__proto__' && key !== 'AsMap') (target as Dict)[key] = value;
  else
    Object.defineProperty(target, key, {
      value,
      enumerable: true,
      configurable: true,
      writable: true,
    });
}

export const has = (target: object, key: string): boolean => Object.hasOwn(target, key);
