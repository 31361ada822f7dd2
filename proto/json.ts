import type { FieldInfo, MessageCodec } from './codec.ts';

type Json = string | number | boolean | null | readonly Json[] | { readonly [key: string]: Json };

function valueToJson(field: FieldInfo, value: unknown): Json {
  if (field.names !== undefined) return field.names[value as number] ?? (value as number);
  if (field.message !== undefined)
    return toJson(field.message() as MessageCodec<unknown>, value as never);
  return value instanceof Uint8Array ? value.toBase64() : (value as Json);
}

function fieldOf(message: unknown, { name, oneof }: FieldInfo): unknown {
  const source = message as Readonly<Record<string, unknown>>;
  const holder = oneof === undefined ? source : source[oneof];
  return (holder as Readonly<Record<string, unknown>> | undefined)?.[name];
}

/**
 * Converts a message for JSON and YAML output: enums by name, bytes in base64, a oneof as the field that is set. Empty lists, maps
 * and strings are omitted.
 */
export function toJson<T>(codec: MessageCodec<T>, message: T): Json {
  const out: Record<string, Json> = {};
  for (const field of codec.fields) {
    const value = fieldOf(message, field);
    if (value === undefined || value === '') continue;
    if (field.shape === 'list') {
      const list = value as readonly unknown[];
      if (list.length > 0) out[field.name] = list.map((item) => valueToJson(field, item));
    } else if (field.shape === 'map') {
      const entries = Object.entries(value as Record<string, unknown>);
      if (entries.length > 0)
        out[field.name] = Object.fromEntries(
          entries.map(([key, item]) => [key, valueToJson(field, item)]),
        );
    } else out[field.name] = valueToJson(field, value);
  }
  return out;
}

/**
 * Converts a message for templates. Like `toJson`, but with non-enumerable properties ('', [], an empty `Map` or null)
 * for omitted fields, and with `Map`s for map fields.
 */
export function toFields<T>(codec: MessageCodec<T>, message: T): object {
  const out = {};
  for (const field of codec.fields) {
    const value = fieldOf(message, field);
    const item = (one: unknown): unknown =>
      field.message === undefined
        ? valueToJson(field, one)
        : toFields(field.message() as MessageCodec<unknown>, one);
    const items = Object.entries((field.shape === 'one' ? undefined : value) ?? {});
    const isEmpty =
      value === undefined || value === '' || (field.shape !== 'one' && items.length === 0);
    Object.defineProperty(out, field.name, {
      enumerable: !isEmpty,
      value:
        field.shape === 'list'
          ? items.map(([, one]) => item(one))
          : field.shape === 'map'
            ? new Map(items.map(([key, one]) => [key, item(one)]))
            : isEmpty
              ? (value ?? null)
              : item(value),
    });
  }
  return out;
}
