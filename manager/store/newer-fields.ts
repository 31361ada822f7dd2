import type { FieldInfo, MessageCodec } from '#proto';
import { copiedParts, neededVersions } from './stored-versions.ts';

type Fields = Readonly<Record<string, unknown>>;
type Codec = MessageCodec<never>;

/** A field that needs a cluster version, or that may contain such fields. */
interface Checked {
  readonly field: FieldInfo;
  readonly key: string;
  readonly message: Codec | undefined;
}

const checkedFields = new Map<string, readonly Checked[]>();

/** `Type.field`, as in stored-versions.ts. */
export const partName = ({ typeName }: { readonly typeName: string }, field: string): string =>
  `${typeName.slice(typeName.lastIndexOf('.') + 1)}.${field}`;

function checkedOf(codec: Codec): readonly Checked[] {
  const known = checkedFields.get(codec.typeName);
  if (known !== undefined) return known;
  // Ends the recursion for types that contain themselves.
  checkedFields.set(codec.typeName, []);
  const checked = codec.fields.flatMap((field) => {
    const key = partName(codec, field.name);
    const message = field.message?.();
    const isNeeded =
      neededVersions[key] !== undefined ||
      Object.values(field.names ?? {}).some((name) => `${key}=${name}` in neededVersions) ||
      (message !== undefined && !copiedParts.has(key) && checkedOf(message).length > 0);
    return isNeeded ? [{ field, key, message }] : [];
  });
  checkedFields.set(codec.typeName, checked);
  return checked;
}

function valueOf(message: Fields, { name, oneof }: FieldInfo): unknown {
  if (oneof === undefined) return message[name];
  return (message[oneof] as Fields | undefined)?.[name];
}

function isSet(value: unknown, absent: unknown, message: Codec | undefined): boolean {
  if (value === undefined || value === absent) return false;
  if (Array.isArray(value) || ArrayBuffer.isView(value))
    return (value as { readonly length: number }).length > 0;
  if (message !== undefined) return message.encode(value as never).length > 0;
  return typeof value !== 'object' || Object.keys(value as Fields).length > 0;
}

/** The messages in a field, each with its key in a list or map. */
function messagesIn(
  value: unknown,
  shape: FieldInfo['shape'],
): readonly (readonly [string, Fields])[] {
  if (value === undefined) return [];
  return shape === 'one'
    ? [['', value as Fields]]
    : Object.entries(value as Record<string, Fields>);
}

/**
 * The name of a part of `next` that needs more than `version`, if any. Parts that are the same in `before` are
 * skipped.
 */
export function newerPart(
  codec: Codec,
  next: Fields,
  before: Fields | undefined,
  version: number,
): string | undefined {
  const isNewer = (key: string): boolean => (neededVersions[key] ?? 0) > version;
  const defaults = codec.create() as Fields;
  for (const { field, key, message } of checkedOf(codec)) {
    const value = valueOf(next, field);
    const old = before === undefined ? undefined : valueOf(before, field);
    if (value === old) continue;
    const single = field.shape === 'one' ? message : undefined;
    if (isNewer(key) && isSet(value, defaults[field.name], single)) return key;
    if (field.names !== undefined) {
      const values = (field.shape === 'one' ? [value] : Object.values(value as Fields)) as number[];
      const found = values.map((one) => `${key}=${field.names?.[one]}`).find(isNewer);
      if (found !== undefined) return found;
    }
    if (message === undefined || copiedParts.has(key)) continue;
    const olds = new Map(messagesIn(old, field.shape));
    for (const [at, one] of messagesIn(value, field.shape)) {
      const found =
        one === olds.get(at) ? undefined : newerPart(message, one, olds.get(at), version);
      if (found !== undefined) return found;
    }
  }
  return undefined;
}
